/** Applications that stay connected to one cluster, and the checks of what they receive. */
import { findGroup } from '../../src/client/admin/group-descriptions';
import { groupOffsets } from '../../src/client/admin/lag';
import { Producer } from '../../src/client/produce/producer';
import { waitUntil } from '../../tests/support/wait';
import type { Brokers } from './brokers';
import { hasGroup } from './clients';
import type { Application } from './runtimes';

const START_TIMEOUT_MS = 240_000;

type Backlogs = ReadonlyMap<Application, readonly string[]>;

const listed = (values: readonly string[]): string =>
  `${values.slice(0, 6).join(', ')}${values.length > 6 ? ', …' : ''}`;

export class Scenario {
  /** The first problem of each application. It takes no part in later steps, where it would only time out. */
  readonly problems = new Map<Application, string>();
  /** The values that may arrive only once with `--live-clients`. */
  #unique = new Map<Application, string[]>();
  #valueCount = 0;
  /** The longest wait for records, until the caller clears it. */
  slowest = { name: '', waitMs: 0 };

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

  /** Runs one of the waits of the test controls for each group. */
  async waitForGroups(command: string, timeout = this.timeoutMs): Promise<void> {
    await this.forAll(async (application) => {
      if (hasGroup(application.client))
        await this.brokers.control(command, { group: application.name, timeout });
    });
  }

  /**
   * Share locks time out, so a record that has arrived but is not acknowledged yet would rightly come again. Without
   * `--live-clients` sessions end too, and a member without a commit would rightly begin at the latest offset again.
   */
  async advance(duration: string): Promise<void> {
    const { brokers, timeoutMs } = this;
    await this.forAll(async (application) => {
      const { client, name } = application;
      if (!brokers.options.isLive) await this.#waitForOffsets(application);
      else if (client.protocol === 'share')
        await brokers.control('wait-for-zero-lag', { group: name, timeout: timeoutMs });
    });
    await brokers.control('advance', { duration });
  }

  async waitUntilConsuming(): Promise<void> {
    await this.waitForGroups('wait-for-stable-group', START_TIMEOUT_MS);
    // A group must get the very next records.
    await this.forAll(async (application) => {
      if (!hasGroup(application.client)) await this.#waitForPositions(application);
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
    });
  }

  /** A member that has lost its place repeats records only once it has joined again, and before it gets newer ones. */
  async checkRepeats(): Promise<void> {
    await this.waitForGroups('wait-for-stable-group');
    // On a busy machine, `restore` may give up waiting for a group.
    for (const application of this.applications)
      if (
        this.brokers.warnings.some((warning) =>
          warning.startsWith(`Group ${application.name} has not formed`),
        )
      )
        this.#unique.delete(application);
    await this.sendAndReceive();
    await this.forAll(async (application) => {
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

  /** The records so far may arrive again, because their commits were undone or could not be sent. */
  allowRepeats(): void {
    this.#unique.clear();
  }

  /**
   * Calls `save` while each consumer has a backlog, and lets the consumers work through that and `lostCount` further
   * records in each partition. Going back to what was saved loses the results of that work.
   */
  async saveWithBacklog(save: () => Promise<unknown>, lostCount: number): Promise<Backlogs> {
    const backlogs = new Map<Application, string[]>();
    await this.forAll((application) => this.#waitForOffsets(application));
    await this.forAll(async (application) => {
      await this.expect(application, [this.send(application, 'pause')]);
      backlogs.set(application, await this.#write(application, 'backlog', 5));
    });
    await save();
    await this.forAll(async (application) => {
      application.command('resume');
      const lost = await this.#write(application, 'lost', lostCount);
      await this.expect(application, [...backlogs.get(application)!, ...lost]);
    });
    this.allowRepeats();
    for (const { received } of this.applications) received.clear();
    return backlogs;
  }

  /** Only a group has an offset to return to. */
  async expectAgain(backlogs: Backlogs): Promise<void> {
    await this.forAll((application) =>
      this.expect(application, hasGroup(application.client) ? backlogs.get(application)! : []),
    );
  }

  /**
   * Sends `count` records to each partition of a cluster that was restored while it was down, and so knows nothing of
   * the positions in its consumers' memory. One without a group may miss them, but must continue.
   */
  async sendAfterLoss(count: number): Promise<void> {
    await this.forAll(async (application) => {
      const values = await this.#write(application, 'test', count);
      await (hasGroup(application.client)
        ? this.expect(application, values)
        : this.#waitForPositions(application));
    });
  }

  async expect(application: Application, values: readonly string[], intervalMs = 50): Promise<void> {
    const missing = (): string[] => values.filter((value) => !application.received.has(value));
    const startMs = performance.now();
    // Each record restarts the timeout: while a node is down, kafkajs may take seconds for each.
    for (let count = values.length; count > 0 && application.failure === null; count = missing().length)
      await waitUntil('its records', () => application.failure !== null || missing().length < count, {
        timeoutMs: this.timeoutMs,
        intervalMs,
        state: () => `missed ${missing().length} of ${values.length}: ${listed(missing())}`,
      });
    if (application.failure !== null) throw new Error(application.failure);
    const waitMs = performance.now() - startMs;
    if (waitMs > this.slowest.waitMs) this.slowest = { name: application.client.name, waitMs };
  }

  /** A consumer that begins at the latest offset has a position in each partition once a whole round arrives. */
  async #waitForPositions(application: Application): Promise<void> {
    const rounds: string[][] = [];
    const isConsuming = async (): Promise<boolean> => {
      if (application.failure !== null) return true;
      if (rounds.some((round) => round.every((value) => application.received.has(value)))) return true;
      rounds.push(await this.#write(application, 'first', 1));
      return false;
    };
    await waitUntil('its first records', isConsuming, { timeoutMs: START_TIMEOUT_MS, intervalMs: 1000 });
    await this.expect(application, rounds.at(-1) ?? []);
  }

  /** A group that begins at the latest offset has no backlog before its first commit. */
  async #waitForOffsets({ client, name }: Application): Promise<void> {
    if (client.offsetReset === 'earliest' || !hasGroup(client)) return;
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
