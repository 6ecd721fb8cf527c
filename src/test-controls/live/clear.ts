/** `reset` with `--live-clients`: empties the brokers by ordinary operations, so that no client has to recover. */
import { ErrorCode } from '../../../protocol';
import { offsetsByKey } from '../../client/admin/offsets';
import { CONSUMER_OFFSETS_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME } from '../../metadata/internal-topics';
import type { MetadataImage, TopicImage } from '../../metadata/types';
import { TestControlError } from '../common/errors';
import type { Reseeding } from '../common/reseeding';
import { removeAccess, restoreConfigs, restoreQuotas } from './clear-settings';
import { type LiveGroup, needsTopic } from './members';
import { type Operations, type PartitionOffset, TIMEOUT_MS } from './operations';
import { lostSettings } from './setup';
import type { ClientWatch } from './watch';

/** How long a connected producer has to end its transaction. Kafka Streams commits every 100 ms. */
const TRANSACTION_MS_MAX = 1_000;
/** How long a consumer may take from fetching its group's offsets to fetching records. */
const STARTING_MS_MAX = 2_000;
const UNFINISHED = { states: ['Ongoing', 'PrepareCommit', 'PrepareAbort'], producerIds: [], durationMs: -1 };

const TOPICS_SHOWN = 5;

/** The warning for topics from before the first reset that have lost their last client. */
function lostTopics(topics: readonly TopicImage[]): string[] {
  if (topics.length === 0) return [];
  const names = topics.slice(0, TOPICS_SHOWN).map(({ name }) => name);
  const more = topics.length > TOPICS_SHOWN ? ` and ${topics.length - TOPICS_SHOWN} more` : '';
  return [
    `reset deleted topics from before the first reset (${names.join(', ')}${more}), because no setup is marked and their clients have closed. To keep them, call end-setup after creating them`,
  ];
}

export class Clearing {
  /** By topic id and partition: see `Host.clearedOffset`. */
  readonly offsets = new Map<string, number[]>();
  /** The `#fingerprint` of each topic that holds just its seed data, at the original offsets. */
  #seeded: ReadonlySet<string> = new Set();
  readonly #initial: MetadataImage;

  constructor(
    private readonly watch: ClientWatch,
    private readonly operations: Operations,
    private readonly seeds: Reseeding | null,
  ) {
    this.#initial = operations.metadata.image;
  }

  /** The data was replaced. */
  forget(): void {
    this.offsets.clear();
    this.#seeded = new Set();
  }

  /** See `Setup.endAtReset`. Records in a topic that no running client uses are the work of a finished test. */
  declarations(): (topic: TopicImage) => TopicImage | null {
    const { operations, watch } = this;
    const used = this.#usedTopics(watch.members.survey(operations.brokers()));
    return (topic) => {
      if (operations.isEmpty(topic)) return topic;
      return used.includes(topic) ? (watch.originals.get(topic.id) ?? topic) : null;
    };
  }

  /** All nodes must be running without faults. Returns warnings. */
  async run(): Promise<readonly string[]> {
    const { operations, seeds, watch } = this;
    await this.#coordinatorsLoaded();
    const warnings = await this.#endTransactions();
    const groups = watch.members.survey(operations.brokers());
    const liveGroupIds = new Set(groups.map(({ groupId }) => groupId));
    const seedNames = (await seeds?.topicNames()) ?? new Set();
    const used = this.#usedTopics(groups);
    const isPristine = (topic: TopicImage): boolean => seedNames.has(topic.name) && this.#isPristine(topic);
    const links = watch.links.live();
    const hasClient = (name: string): boolean =>
      used.some((topic) => topic.name === name) ||
      links.some(({ namedTopics }) => namedTopics.has(name)) ||
      // An application may create its topics with a client that it closes again.
      watch.consumers.hasAnyAfter(name);
    const declaredBefore = watch.setup.topics;
    watch.setup.withdraw((name, isMarked) => !isMarked && !hasClient(name));
    const declared = watch.setup.topics;
    const stays = (topic: TopicImage): boolean =>
      used.includes(topic) ||
      isPristine(topic) ||
      topic.partitions.length === declared.get(topic.name)?.partitions.length;
    const abandoned = operations
      .topics()
      .filter((topic) => declaredBefore.has(topic.name) && !declared.has(topic.name) && !stays(topic));
    await Promise.all([
      this.#deleteGroups(liveGroupIds),
      this.deleteTopics(operations.topics().filter((topic) => !stays(topic))),
    ]);
    await Promise.all(Array.from(declared.values(), (topic) => this.#restoreDeclared(topic)));
    const usedIds = new Set(used.map(({ id }) => id));
    const kept = operations.topics().filter(({ id, name }) => usedIds.has(id) || declared.has(name));
    const ofTests = kept.filter((topic) => watch.keptSettingsOf(topic, groups) === undefined);
    const settingsOf = (topic: TopicImage) => watch.keptSettingsOf(topic, groups) ?? new Map();
    await restoreConfigs(operations, this.#initial, settingsOf, liveGroupIds);
    await restoreQuotas(operations, this.#initial);
    await removeAccess(operations, this.#initial, this.#principals());
    const starts = (await Promise.all(kept.map((topic) => this.#deleteRecords(topic)))).flat();
    // Without an offset, a rebalance would move a consumer past the next test's records.
    await Promise.all(
      groups
        .filter(({ isShare }) => !isShare)
        .map(({ groupId, topics }) =>
          operations.commit(
            groupId,
            starts.filter(({ topic }) => topics.includes(topic)),
          ),
        ),
    );
    // A consumer that has just found no committed offset would look up the latest one after the test has sent.
    const isStarting = (group: LiveGroup): boolean =>
      watch.links.nowMs() <= group.startedMs + STARTING_MS_MAX &&
      watch.positions.missing(group, false).length > 0;
    await operations.until(() => !groups.some(isStarting), STARTING_MS_MAX);
    await seeds?.reapply(operations.brokers()[0]!, { starts: offsetsByKey(starts), liveGroupIds });
    watch.keptTopics.ids = new Set(kept.filter(({ name }) => !seedNames.has(name)).map(({ id }) => id));
    watch.keptTopics.irreplaceableIds = new Set(
      [...usedIds].filter((id) => !ofTests.some((one) => one.id === id)),
    );
    const touched = new Set([...kept, ...this.#usedTopics(groups)].map(({ id }) => id));
    const untouched = operations.topics().filter(({ id }) => !touched.has(id));
    this.#seeded = new Set(untouched.map((topic) => this.#fingerprint(topic)));
    for (const id of this.offsets.keys()) if (!touched.has(id)) this.offsets.delete(id);
    // They would appear in the explanation of a later test's failure.
    for (const { services } of operations.brokers()) {
      services.events.forgetFailures();
      services.problems.clear();
    }
    return [
      ...warnings,
      ...ofTests.flatMap(lostSettings),
      ...(watch.setup.isExplicit ? [] : lostTopics(abandoned)),
    ];
  }

  /**
   * The topics that have outlived the last reset only for a setup that has since been released. The next setup might
   * find them, and so not declare them.
   */
  released(): readonly TopicImage[] {
    const { operations, watch } = this;
    const released = operations
      .topics()
      .filter(({ id, name }) => watch.keptTopics.ids.has(id) && watch.setup.isReleased(name));
    if (released.length === 0) return [];
    const used = this.#usedTopics(watch.members.survey(operations.brokers()));
    return released.filter((topic) => !used.includes(topic));
  }

  /** A test may have deleted the topic, and a client may have created it again with the default partitions. */
  async #restoreDeclared(declared: TopicImage): Promise<void> {
    const { name, partitions } = declared;
    const topic = this.operations.metadata.image.topicsByName.get(name);
    if (topic === undefined) await this.operations.createTopic(declared);
    else if (topic.partitions.length < partitions.length)
      await this.operations.addPartitions(name, partitions.length);
  }

  /** After a failover, groups and transactions would otherwise be overlooked. */
  async #coordinatorsLoaded(): Promise<void> {
    const { operations } = this;
    for (const name of [CONSUMER_OFFSETS_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME]) {
      const topic = operations.metadata.image.topicsByName.get(name);
      if (topic?.partitions.some(({ index }) => operations.leaderOf(topic.id, index) === undefined))
        await operations.rangesOf(topic);
    }
    for (const { services } of operations.brokers())
      await operations.run('load the groups and transactions', (done) =>
        services.groups.list({ states: [], types: [] }, (groups) =>
          done([groups, ...services.transactions.list(UNFINISHED)]),
        ),
      );
  }

  /** An open transaction would hide the next test's records from `read_committed` consumers. */
  async #endTransactions(): Promise<readonly string[]> {
    const { operations, watch } = this;
    const unfinished = () =>
      operations
        .brokers()
        .flatMap(({ services: { transactions } }) =>
          transactions.unfinished().map((transaction) => ({ ...transaction, transactions })),
        );
    const outcomes = unfinished().map(async ({ startMs, transactionalId }) => {
      const current = () =>
        unfinished().find((one) => one.transactionalId === transactionalId && one.startMs === startMs);
      const producer = watch.links.live().find((link) => link.transactionalId === transactionalId);
      if (
        await operations.until(() => current() === undefined, producer === undefined ? 0 : TRANSACTION_MS_MAX)
      )
        return [];
      const wasOpen = current()?.state === 'Ongoing';
      const hasEnded = await operations.until(() => {
        const transaction = current();
        transaction?.transactions.abort(transaction, { type: 'abort', reason: 'reset' });
        return transaction === undefined;
      });
      if (!hasEnded)
        throw new TestControlError(
          `cannot end the transaction of ${transactionalId} within ${TIMEOUT_MS} ms`,
        );
      return producer !== undefined && wasOpen
        ? `reset aborted the open transaction of ${transactionalId}, so producer ${producer.client} is fenced as after a timeout`
        : [];
    });
    return (await Promise.all(outcomes)).flat();
  }

  #usedTopics(groups: readonly LiveGroup[]): readonly TopicImage[] {
    const { links, stalePositions } = this.watch;
    const names = links.writtenTopics();
    for (const { groupId } of groups)
      names.add(this.operations.groupSetting(groupId, 'errors.deadletterqueue.topic.name') ?? '');
    for (const { link, topic } of stalePositions.all()) if (link.isLive(links.nowMs())) names.add(topic);
    for (const { readings } of links.live()) for (const { topic } of readings.values()) names.add(topic);
    return this.operations
      .topics()
      .filter(({ name }) => names.has(name) || groups.some((group) => needsTopic(group, name)));
  }

  #principals(): ReadonlySet<string> {
    const principals = this.watch.links.live().map(({ connection }) => connection.session.principal);
    return new Set(principals.map(({ name, type }) => `${type}:${name}`));
  }

  /** Creating this seeded topic again would change nothing but its id. */
  #isPristine(topic: TopicImage): boolean {
    const { id, partitions } = topic;
    if (this.#seeded.has(this.#fingerprint(topic))) return true;
    const isInitial = this.#initial.topicsById.get(id)?.partitions.length === partitions.length;
    return (
      isInitial && partitions.every(({ index }) => this.operations.leaderOf(id, index)?.log.endOffset === 0)
    );
  }

  /** Compaction changes only the size of a log. */
  #fingerprint({ id, partitions }: TopicImage): string {
    const logs = partitions.map(({ index }) => this.operations.leaderOf(id, index)?.log);
    return JSON.stringify([id, logs.map((log) => [log?.startOffset, log?.endOffset, log?.sizeBytes])]);
  }

  /** Members that ended without leaving go too, since the next test would have to wait for their sessions. */
  async #deleteGroups(liveGroupIds: ReadonlySet<string>): Promise<void> {
    const { operations, watch } = this;
    const groupIds = operations.brokers().flatMap(({ services: { groups } }) => {
      groups.expireMembers((member) => watch.members.find(member) === undefined);
      return Array.from(groups.views(), ({ groupId }) => groupId).filter((id) => !liveGroupIds.has(id));
    });
    // A group is not empty if a client has joined it just now.
    const harmless = [ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.NON_EMPTY_GROUP];
    await Promise.all(
      groupIds.map((id) =>
        operations.onCoordinator('delete', id, (groups, done) => groups.deleteGroups([id], done), harmless),
      ),
    );
  }

  async deleteTopics(unused: readonly TopicImage[]): Promise<void> {
    if (unused.length === 0) return;
    this.watch.topicIds.forgetExisting(this.operations.metadata.image);
    await this.operations.deleteTopics(unused);
  }

  /** Returns the new start of each partition. */
  async #deleteRecords(topic: TopicImage): Promise<readonly PartitionOffset[]> {
    const offsets = this.offsets.getOrInsert(topic.id, []);
    const ends: number[] = [];
    await this.operations.onLeaders('delete the records of', topic, (log, { upkeep }, done) => {
      // Records that are appended but not committed yet must go too. A new leader may lack some.
      const end = Math.min(ends[log.index] ?? log.endOffset, log.endOffset);
      ends[log.index] = end;
      if (log.highWatermark < end) return done([{ errorCode: ErrorCode.NOT_ENOUGH_REPLICAS }]);
      offsets[log.index] = log.highWatermark;
      upkeep.deleteAllRecords(log, (errorCode) => done([{ errorCode }]));
    });
    return offsets.flatMap((offset, partition) => ({ topic: topic.name, partition, offset }));
  }
}
