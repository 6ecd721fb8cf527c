/** Applications that stay connected to one cluster, and the checks of what they receive. */
import { findGroup } from '../../src/client/admin/group-descriptions';
import { groupOffsets } from '../../src/client/admin/lag';
import { Producer } from '../../src/client/produce/producer';
import { waitUntil } from '../../tests/support/wait';
import type { Brokers } from './brokers';
import type { Application } from './runtimes';

const START_TIMEOUT_MS = 300_000;

const listed = (values: readonly string[]): string =>
  `${values.slice(0, 6).join(', ')}${values.length > 6 ? ', …' : ''}`;

export class Scenario {
  /** The first problem of each application. It takes no part in later steps, where it would only time out. */
  readonly problems = new Map<Application, string>();
  /** The values that may arrive only once with `--live-clients`. */
  #unique = new Map<Application, string[]>();
  #valueCount = 0;

  constructor(
    readonly brokers: Brokers,
    private readonly all: readonly Application[],
    readonly timeoutMs: number,
  ) {}

  get applications(): readonly Application[] {
    return this.all.filter((application) => !this.problems.has(application));
  }

  /** Runs `work` for all applications at once. An error is a problem of that application alone. */
  async forAll(work: (application: Application) => Promise<unknown>): Promise<void> {
    await Promise.all(
      this.applications.map((application) =>
        work(application).catch((error: Error) => this.problems.set(application, error.message)),
      ),
    );
  }

  /** A consumer that begins at the latest offset has a position in each partition once a whole round arrives. */
  async waitUntilConsuming(): Promise<void> {
    await this.forAll(async (application) => {
      const { name, received } = application;
      await this.brokers.control('wait-for-stable-group', { group: name, timeout: START_TIMEOUT_MS });
      const rounds: string[][] = [];
      const isConsuming = async (): Promise<boolean> => {
        if (application.failure !== null) return true;
        if (rounds.some((round) => round.every((value) => received.has(value)))) return true;
        rounds.push(await this.#write(application, 'first', 1));
        return false;
      };
      await waitUntil('its first records', isConsuming, { timeoutMs: START_TIMEOUT_MS, intervalMs: 1000 });
      await this.expect(application, rounds.at(-1) ?? []);
    });
  }

  /**
   * What a test does: sends `count` records to each partition with a new producer, which is the fastest, and one with the
   * application's own, and waits for them.
   */
  async sendAndReceive(count = 1): Promise<void> {
    await this.forAll(async (application) => {
      const values = await this.#write(application, 'test', count);
      // The application's producer need not be idempotent, so its record may be in the log twice.
      this.#unique.set(application, [...(this.#unique.get(application) ?? []), ...values]);
      await this.expect(application, [...values, this.send(application, 'own')]);
      if (!this.brokers.options.isLive) return;
      const repeated = this.#unique.get(application)!.filter((value) => application.received.get(value)! > 1);
      if (repeated.length > 0)
        throw new Error(`received ${repeated.length} records twice: ${listed(repeated)}`);
    });
  }

  /** Sends a new value with the application's producer. */
  send(application: Application, prefix: string): string {
    const value = `${prefix}-${this.#valueCount++}`;
    application.command(`send ${value}`);
    return value;
  }

  /** The records so far may arrive again, because their commits have been undone. */
  allowRepeats(): void {
    this.#unique.clear();
  }

  /**
   * Calls `save` while each consumer has a backlog, lets the consumers work through that and further records, and calls
   * `restore`. The results of that work are then lost, so the backlog must arrive again.
   */
  async rewindToBacklog(
    save: () => Promise<unknown>,
    restore: () => Promise<unknown>,
    count: number,
  ): Promise<void> {
    const backlogs = new Map<Application, string[]>();
    await this.forAll((application) => this.#waitForOffsets(application));
    await this.forAll(async (application) => {
      await this.expect(application, [this.send(application, 'pause')]);
      backlogs.set(application, await this.#write(application, 'backlog', 5));
    });
    await save();
    this.allowRepeats();
    await this.forAll(async (application) => {
      application.command('resume');
      // Without further records, the consumer's position is still valid in the restored log.
      const lost = await this.#write(application, 'lost', count);
      await this.expect(application, [...backlogs.get(application)!, ...lost]);
    });
    for (const { received } of this.applications) received.clear();
    await restore();
    await this.sendAndReceive(count + 1);
    await this.forAll((application) => this.expect(application, backlogs.get(application)!));
  }

  async expect(application: Application, values: readonly string[], intervalMs = 50): Promise<void> {
    const missing = (): string[] => values.filter((value) => !application.received.has(value));
    await waitUntil('its records', () => application.failure !== null || missing().length === 0, {
      timeoutMs: this.timeoutMs,
      intervalMs,
      state: () => `missed ${missing().length} of ${values.length}: ${listed(missing())}`,
    });
    if (application.failure !== null) throw new Error(application.failure);
  }

  /** A group that begins at the latest offset has no backlog before its first commit. */
  async #waitForOffsets({ client, name }: Application): Promise<void> {
    if (client.offsetReset === 'earliest') return;
    await this.brokers.withClient(async (cluster) => {
      const { partitions } = await cluster.topic(name);
      const group = await findGroup(cluster, name);
      const hasOffsets = async () => (await groupOffsets(cluster, name, group)).length === partitions.length;
      await waitUntil('its first commit', hasOffsets, { timeoutMs: this.timeoutMs, intervalMs: 250 });
    });
  }

  /** Writes `count` new values to each partition. */
  #write({ name }: Application, prefix: string, count: number): Promise<string[]> {
    return this.brokers.withClient(async (cluster) => {
      const producer = new Producer(cluster, {
        topic: name,
        partition: null,
        acks: -1,
        compression: 0,
        allowAutoTopicCreation: true,
      });
      await producer.start();
      const { partitionCount } = producer;
      const values = Array.from({ length: count * partitionCount }, () => `${prefix}-${this.#valueCount++}`);
      await producer.write(
        values.map((value, index) => ({
          partition: index % partitionCount,
          timestamp: Date.now(),
          key: null,
          value: Buffer.from(value),
        })),
      );
      return values;
    });
  }
}
