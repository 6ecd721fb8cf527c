/** The running clients of one broker, and the records that each of them must handle. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { waitUntil } from '../../support/wait';
import type { CrowdBroker } from './broker';
import { type Client, ClientProcess, type Tally } from './clients';
import type { ClientKind, Topic } from './mix';

/** Only ends a run that hangs. */
const TIMEOUT_MS = 400_000;
const STARTING_CLIENTS_MAX = 24;

export interface Member {
  readonly client: Client;
  readonly topic: Topic;
  readonly expected: Tally;
}

export class Crowd {
  readonly failures: string[] = [];
  readonly members: Member[] = [];
  /** The processes of the clients that pause. */
  readonly pausing = new Map<string, ClientProcess>();
  readonly #steady = new Map<string, ClientProcess>();
  readonly #sent = new Map<Topic, Tally>();

  constructor(private readonly broker: CrowdBroker) {
    void broker.process.exited.then(({ code, signal }) =>
      this.failures.unshift(`the broker exited with ${code ?? signal}`),
    );
  }

  /** Resolves when all of them are ready. */
  async start(role: 'consume' | 'produce', kinds: readonly ClientKind[]): Promise<Member[]> {
    const members: Member[] = [];
    const starting = (): number => members.filter(({ client }) => !client.isReady).length;
    for (const kind of kinds) {
      await this.until('clients to start', () => starting() < STARTING_CLIENTS_MAX);
      const { hasTls, library, topic } = kind;
      const protocol = hasTls ? 'SSL' : 'PLAINTEXT';
      const client = this.#processOf(kind).add(
        [library, protocol, role, topic, this.members.length].join('-'),
      );
      client.command(`${role} ${this.broker.address(hasTls)} ${protocol} ${topic}`);
      const expected = role === 'consume' ? this.#sentTo(topic) : { count: 0, checksum: 0 };
      for (const list of [members, this.members]) list.push({ client, topic, expected });
    }
    await this.until('clients to start', () => starting() === 0);
    return members;
  }

  /** Keys are unique, except in the compacted topic. */
  send({ client, expected, topic }: Member, count: number, sizeBytes: number): void {
    const sent = this.#sentTo(topic);
    const firstKey = topic === 'compacted' ? 0 : sent.count;
    client.command(`send ${firstKey} ${count} ${sizeBytes}`);
    for (const tally of [expected, sent]) {
      tally.count += count;
      tally.checksum += count * (firstKey + sizeBytes + (count - 1) / 2);
    }
  }

  /** Waits until every record is acknowledged, and each consumer has received those of its topic once. */
  async settle(): Promise<void> {
    await this.until('all records to arrive', () => this.#behind().length === 0);
    for (const { client, expected } of this.members)
      assert.deepEqual(client.handled, expected, `${client.name} has duplicates or wrong records`);
  }

  /** Throws as soon as a client or the broker has failed. */
  async until(description: string, check: () => boolean | Promise<boolean>, intervalMs = 20): Promise<void> {
    await waitUntil(description, () => this.failures.length > 0 || check(), {
      timeoutMs: TIMEOUT_MS,
      intervalMs,
      state: () => this.#behind().slice(0, 10),
    });
    if (this.failures.length > 0) throw new Error(`The run ended while it waited for ${description}.`);
  }

  kill(): void {
    for (const one of [...this.#steady.values(), ...this.pausing.values()]) one.kill();
  }

  #behind(): readonly Member[] {
    return this.members.filter(
      ({ client, expected }) => !client.isReady || client.handled.count < expected.count,
    );
  }

  #sentTo(topic: Topic): Tally {
    if (!this.#sent.has(topic)) this.#sent.set(topic, { count: 0, checksum: 0 });
    return this.#sent.get(topic)!;
  }

  #processOf({ library, pauses }: ClientKind): ClientProcess {
    const processes = pauses ? this.pausing : this.#steady;
    const logFile = join(this.broker.options.folder, 'clients.log');
    if (!processes.has(library))
      processes.set(library, new ClientProcess(library, logFile, (reason) => this.failures.push(reason)));
    return processes.get(library)!;
  }
}
