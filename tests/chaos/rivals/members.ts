/**
 * A member keeps committing while another one takes its partition: with the same `group.instance.id`, or after an
 * administrator has removed it. Each kind runs with both group protocols.
 */
import { committedOffsets } from '../../../src/client/admin/groups';
import type { SeededRandom } from '../../sim/random';
import { createTopic, persist } from '../clients';
import { removeMembers } from '../exactly-once/applications';
import { until } from '../exactly-once/pipeline';
import { CLIENTS, type Client, type Instance } from './clients';
import { type GroupEvent, memberProblems } from './members-check';
import { ErrorCounts, type Outcome, type Scenario, type Setting } from './scenario';

const TOPIC = 'assigned';

interface Kind {
  readonly protocol: 'classic' | 'consumer';
  readonly isStatic: boolean;
}

const KINDS: readonly Kind[] = [
  { protocol: 'classic', isStatic: true },
  { protocol: 'classic', isStatic: false },
  { protocol: 'consumer', isStatic: true },
  { protocol: 'consumer', isStatic: false },
];

interface Member {
  readonly number: number;
  readonly instance: Instance;
}

class Group {
  readonly name: string;
  acceptedCount = 0;
  replacementCount = 0;
  readonly #history: GroupEvent[] = [];
  readonly #canDisplace: boolean;
  readonly #random: SeededRandom;
  #memberCount = 0;
  #lastOffset = 0;

  constructor(
    private readonly setting: Setting,
    private readonly kind: Kind,
    private readonly errors: ErrorCounts,
  ) {
    this.name = `${kind.isStatic ? 'static' : 'removed'}-${kind.protocol}`;
    this.#canDisplace = kind.isStatic && kind.protocol === 'classic';
    this.#random = setting.random.split();
  }

  get problems(): string[] {
    return memberProblems(this.#history, this.#canDisplace).map((problem) => `${this.name}: ${problem}`);
  }

  async run(wantedCount: number): Promise<void> {
    let owner = await this.#takeOver(CLIENTS[0]);
    while (this.replacementCount < wantedCount || this.setting.hasFaultsLeft()) {
      const client = CLIENTS[(this.replacementCount + 1) % CLIENTS.length]!;
      // A client that was refused once may refuse further commits by itself, so every other owner waits for its successor.
      owner = await this.#replace(owner, client, this.replacementCount % 2 === 0);
      this.replacementCount++;
      if (this.problems.length > 0) break;
    }
    await stop(owner);
  }

  async #replace(owner: Member, client: Client, isRacing: boolean): Promise<Member> {
    let isReplaced = false;
    const race = async (): Promise<void> => {
      while (isRacing && !isReplaced && (await this.#commit(owner)));
    };
    const replace = async (): Promise<Member> => {
      // With the consumer protocol, a second member with a live instance id must be refused.
      const intruder =
        this.kind.isStatic && !this.#canDisplace ? await this.#join(this.#random.pick(CLIENTS)) : null;
      const successor = intruder ?? (await this.#takeOver(client));
      await this.#commitUntilAccepted(successor);
      isReplaced = true;
      return successor;
    };
    const [successor] = await Promise.all([replace(), race()]);
    await this.#commit(owner);
    await this.#readOffset();
    // The request with which it leaves must not remove its successor.
    await stop(owner);
    await this.#commitUntilAccepted(successor);
    return successor;
  }

  #takeOver(client: Client): Promise<Member> {
    const attempt = async (): Promise<Member | null> => {
      if (!this.#canDisplace) {
        this.#history.push({ kind: 'removal' });
        await removeMembers(this.setting.cluster, this.name);
      }
      return this.#join(client);
    };
    return until(`a new member of ${this.name} (${client})`, attempt, { state: () => `${this.errors}` });
  }

  async #join(client: Client): Promise<Member | null> {
    const number = this.#memberCount++;
    const command = `join ${TOPIC} ${this.name} ${this.kind.protocol}${this.kind.isStatic ? ' only' : ''}`;
    const instance = this.setting.clients.start(client, `${this.name}/${number}`, command);
    const { detail, kind } = await instance.next();
    if (kind === 'ended') {
      this.errors.add(client, detail);
      return null;
    }
    this.#history.push({ kind: 'assigned', member: number });
    return { number, instance };
  }

  async #commit({ instance, number: member }: Member): Promise<boolean> {
    const offset = ++this.#lastOffset;
    this.#history.push({ kind: 'committing', member, offset });
    instance.send(`commit ${offset}`);
    const { detail, kind } = await instance.next();
    if (kind === 'ended') this.setting.fail(new Error(`${instance.name} has ended: ${detail}`));
    if (kind !== 'accepted') {
      this.errors.add(instance.client, detail);
      return false;
    }
    this.#history.push({ kind: 'accepted', member, offset });
    this.acceptedCount++;
    return true;
  }

  async #commitUntilAccepted(member: Member): Promise<void> {
    const { client, name } = member.instance;
    await until(`a commit of ${name} (${client})`, () => this.#commit(member), {
      state: () => `${this.errors}`,
    });
  }

  async #readOffset(): Promise<void> {
    const [stored] = await persist(() => committedOffsets(this.setting.cluster, this.name));
    this.#history.push({ kind: 'stored', offset: stored?.offset ?? null });
  }
}

async function stop({ instance }: Member): Promise<void> {
  instance.send('stop');
  await instance.next();
}

export class Members implements Scenario {
  readonly #errors = new ErrorCounts();
  readonly #groups: readonly Group[];

  /** @param wantedCount  Replacements in each group. */
  constructor(
    private readonly setting: Setting,
    private readonly wantedCount: number,
  ) {
    this.#groups = KINDS.map((kind) => new Group(setting, kind, this.#errors));
  }

  progress(): number {
    return this.#groups.reduce((sum, { acceptedCount }) => sum + acceptedCount, 0);
  }

  async run(): Promise<Outcome> {
    await persist(() => createTopic(this.setting.cluster, TOPIC, 1));
    await Promise.all(this.#groups.map((group) => group.run(this.wantedCount)));
    const counts = this.#groups.map(({ name, replacementCount }) => `${replacementCount} in ${name}`);
    return {
      summary: `replacements: ${counts.join(', ')}; ${this.progress()} commits${this.#errors}`,
      problems: this.#groups.flatMap(({ problems }) => problems),
    };
  }
}
