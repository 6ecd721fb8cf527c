/** Each transactional id is taken over again and again, while its previous instance still writes without a pause. */
import { createTopic, persist } from '../clients';
import { CLIENTS, type Client, type Instance } from './clients';
import { readCommitted } from './committed-records';
import { ErrorCounts, type Outcome, type Scenario, type Setting } from './scenario';
import { PARTITIONS, takeoverProblems } from './takeovers-check';

const TOPIC = 'orders';
/**
 * For each id, the clients that take turns. Most are franz-go's, which takes over many times faster than the others. The
 * mixed ones also alternate between transaction versions, because librdkafka has only the first.
 */
const TURNS: readonly (readonly Client[])[] = [
  ...Array.from({ length: 10 }, () => ['franz-go'] as const),
  ['java'],
  ['librdkafka'],
  CLIENTS,
  [...CLIENTS].reverse(),
];
/** Each id goes through all its clients, however few takeovers were asked for. */
const TAKEOVERS_PER_ID_MIN = CLIENTS.length;
/** An instance is taken over after at most this many commits. */
const COMMITS_MAX = 5;
const FAILED_STARTS_MAX = 200;

interface Producer {
  readonly instance: Instance;
  /** Whether it has made the commits that it was started for. Otherwise it has ended. */
  readonly hasWorked: Promise<boolean>;
  readonly endReason: Promise<string>;
  isRunning: boolean;
}

export class Takeovers implements Scenario {
  readonly #commits = new Map<string, 'committing' | 'committed'>();
  readonly #errors = new ErrorCounts();
  /** By the client that was taken over. */
  readonly #counts = new Map(CLIENTS.map((client) => [client, 0]));
  #commitCount = 0;

  constructor(
    private readonly setting: Setting,
    private readonly wantedCount: number,
  ) {}

  progress(): number {
    return this.#commitCount;
  }

  async run(): Promise<Outcome> {
    const { bootstrap, cluster } = this.setting;
    await persist(() => createTopic(cluster, TOPIC, PARTITIONS));
    const writing = Promise.all(TURNS.map((clients, at) => this.#contend(`id${at}`, clients)));
    const reads = {
      'during the run': await readCommitted(bootstrap, TOPIC, writing),
      afterwards: await readCommitted(bootstrap, TOPIC),
    };
    const problems = Object.entries(reads).flatMap(([when, records]) =>
      takeoverProblems(this.#commits, records).map((problem) => `read ${when}: ${problem}`),
    );
    const byClient = [...this.#counts].map(([client, count]) => `${count} from ${client}`).join(', ');
    const summary = `${this.#count} takeovers (${byClient}), ${this.#commitCount} commits${this.#errors}`;
    return { summary, problems };
  }

  get #count(): number {
    return [...this.#counts.values()].reduce((sum, count) => sum + count);
  }

  async #contend(id: string, clients: readonly Client[]): Promise<void> {
    const random = this.setting.random.split();
    let previous: Producer | null = null;
    for (let number = 0, ownCount = 0, failedStarts = 0; ; number++) {
      const rival = previous?.isRunning ? previous.instance.client : null;
      const client = clients[number % clients.length]!;
      const current = this.#start(client, id, number, random.between(1, COMMITS_MAX));
      const hasWorked = await current.hasWorked;
      if (previous !== null) await stop(previous);
      previous = current;
      failedStarts = hasWorked ? 0 : failedStarts + 1;
      if (failedStarts === FAILED_STARTS_MAX)
        throw new Error(`${failedStarts} instances of ${id} have failed in a row${this.#errors}`);
      if (!hasWorked || rival === null) continue;
      this.#counts.set(rival, this.#counts.get(rival)! + 1);
      if (this.#count % 1000 === 0) console.log(`  ${this.#count} takeovers`);
      if (++ownCount < TAKEOVERS_PER_ID_MIN || this.#count < this.wantedCount) continue;
      // The last instance must stop by itself, so that it leaves no open transaction.
      if (!this.setting.hasFaultsLeft() && (await stop(current)) === 'stopped') return;
    }
  }

  #start(client: Client, id: string, number: number, commitCount: number): Producer {
    const instance = this.setting.clients.start(client, `${id}/${number}`, `produce ${TOPIC} ${id}`);
    const follow = async (count: number): Promise<string | null> => {
      for (let left = count; left > 0;) {
        const { detail, kind } = await instance.next();
        if (kind === 'ended') {
          producer.isRunning = false;
          if (detail !== 'stopped') this.#errors.add(client, detail);
          return detail;
        }
        this.#commits.set(`${instance.name}/${detail}`, kind as 'committing' | 'committed');
        if (kind !== 'committed') continue;
        this.#commitCount++;
        left--;
      }
      return null;
    };
    const earlyEnd = follow(commitCount);
    const endReason = earlyEnd.then(async (reason) => reason ?? (await follow(Number.POSITIVE_INFINITY))!);
    endReason.catch(this.setting.fail);
    const hasWorked = earlyEnd.then((reason) => reason === null);
    const producer: Producer = { instance, hasWorked, endReason, isRunning: true };
    return producer;
  }
}

function stop({ endReason, instance }: Producer): Promise<string> {
  instance.send('stop');
  return endReason;
}
