/**
 * Carries running consumers over a `reset` or `restore` that replaces the data, so that they get every record that is
 * sent afterwards. Their topics exist again, their groups have offsets, and their old positions are rejected.
 */
import { ErrorCode } from '../../../protocol';
import { type LogRange, offsetsByKey, partitionKey, partitionName } from '../../client/admin/offsets';
import { moveShareGroup, shareOffsets } from '../../client/admin/share-groups';
import type { TopicImage } from '../../metadata/types';
import { withControlClient } from '../common/control-client';
import { clientsOf, type LiveGroup, needsTopic } from './members';
import { type Operations, TIMEOUT_MS } from './operations';
import { lostSettings } from './setup';
import type { OldPosition } from './stale-positions';
import type { ClientWatch } from './watch';

/** Together, these two stay below the 5 s that jest allows a hook. */
const RETURN_MS_MAX = 3_000;
const RESUME_MS_MAX = 750;
/** A member learns that it must join again from its next heartbeat, by default within 5 s. */
const REJOIN_MS_MAX = 12_000;
/** The consumer of a finished test may never poll again. */
const TEST_REJOIN_MS_MAX = 6_000;

export class Rewind {
  /** The topics that running consumers use, as they were before. */
  readonly topics: readonly TopicImage[];
  readonly warnings: string[] = [];
  readonly #groups: readonly LiveGroup[];
  readonly #positions: OldPosition[] = [];

  /** Call before the brokers stop. */
  constructor(
    private readonly watch: ClientWatch,
    private readonly operations: Operations,
  ) {
    this.#groups = watch.members
      .survey(operations.brokers())
      .filter(({ members }) => [...members.values()].some(({ link }) => !link.isInProcess));
    this.#notePositions();
    const read = new Set(this.#positions.map(({ topic }) => topic));
    this.topics = operations
      .topics()
      .filter(({ name }) => read.has(name) || this.#groups.some((group) => needsTopic(group, name)));
    const written = watch.links.writtenTopics();
    watch.topicIds.forgetExisting(operations.metadata.image);
    watch.topicIds.keep([...this.topics, ...operations.topics().filter(({ name }) => written.has(name))]);
  }

  /** The running consumers, or those of one topic. */
  clients(topic?: string): readonly string[] {
    const groups = this.#groups.filter(({ topics }) => topic === undefined || topics.includes(topic));
    const readers = this.#positions.filter((one) => one.topic === (topic ?? one.topic));
    return [...new Set([...clientsOf(groups), ...readers.map(({ link }) => link.client)])];
  }

  #notePositions(): void {
    const { links, stalePositions } = this.watch;
    const nowMs = links.nowMs();
    for (const position of stalePositions.carriedOver())
      if (links.hasClient(position.link.client)) this.#positions.push(position);
    const all = links.live().filter(({ isInProcess }) => !isInProcess);
    const { topicsByName } = this.operations.metadata.image;
    for (const link of all)
      for (const [key, { activeUntilMs, offset, partition, topic }] of link.readings) {
        const leader = this.operations.leaderOf(topicsByName.get(topic)?.id ?? '', partition);
        const leaderId = leader?.broker.nodeId;
        const hasFollowedLeader =
          link.nodeId !== leaderId &&
          all.some(
            ({ client, nodeId, readings }) =>
              client === link.client && nodeId === leaderId && readings.has(key),
          );
        if (hasFollowedLeader) continue;
        const offsetMax = Math.max(offset, leader?.log.highWatermark ?? Number.POSITIVE_INFINITY);
        const state = nowMs < (activeUntilMs ?? link.activeUntilMs) ? 'polling' : 'idle';
        this.#positions.push({ link, topic, partition, offsetMin: offset, offsetMax, state });
      }
  }

  /** Call when the brokers run on the new data, before they serve clients. */
  async prepare(): Promise<void> {
    const { keptTopics, links, stalePositions } = this.watch;
    stalePositions.clear();
    keptTopics.ids.clear();
    for (const link of links.live()) link.readings.clear();
    if (this.topics.length === 0) return;
    if (!this.operations.hasWholeCluster)
      return this.#warn(this.clients(), 'some brokers run in other processes');
    const prepared = await Promise.all(
      this.topics.map((topic) => this.#prepareTopic(topic).catch(this.#failed)),
    );
    const logs = new Map(prepared.flat().map((log) => [partitionKey(log), log]));
    for (const position of this.#positions) {
      const log = logs.get(partitionKey(position));
      if (log !== undefined) stalePositions.add(position, log);
    }
    await Promise.all(
      this.#groups.map((group) => {
        const read = [...logs.values()].filter(({ topic }) => group.topics.includes(topic));
        return this.#commitMissing(group, read).catch(this.#failed);
      }),
    );
  }

  /**
   * Waits for the consumers that were polling. Later they are recognized only by their client id, which a consumer of
   * the next test may share.
   */
  async awaitConsumers(): Promise<void> {
    const atRisk = (...states: readonly string[]): readonly OldPosition[] =>
      this.#positions.filter(
        (one) =>
          states.includes(one.state) && !one.link.isClientUnique && this.watch.stalePositions.isAtRisk(one),
      );
    await this.operations.until(() => atRisk('polling').length === 0, RETURN_MS_MAX);
    // A consumer whose position has been rejected is known by its connection, but not every client chooses another.
    await this.operations.until(() => !atRisk('polling').some(({ link }) => link.isOpen), RESUME_MS_MAX);
    const late = atRisk('polling', 'idle').filter(({ link, state }) => !link.isOpen || state === 'polling');
    for (const position of late) position.state = 'reported';
    for (const [client, position] of new Map(late.map((one) => [one.link.client, one])))
      this.#warn(
        [client],
        position.isRejected === true
          ? `it got OFFSET_OUT_OF_RANGE for ${partitionName(position)}, and has not continued at another offset yet`
          : `it has not fetched ${partitionName(position)} again yet, and can be told from new consumers only if its client.id is unique`,
      );
  }

  /** A member that reads a new record before it has joined again would read it a second time afterwards. */
  async awaitMembers(): Promise<void> {
    const late = (): readonly LiveGroup[] => {
      const views = this.operations.brokers().flatMap(({ services }) => [...services.groups.views()]);
      const live = this.watch.members.live();
      return this.#groups.filter((group) => {
        const view = views.find(({ groupId }) => groupId === group.groupId);
        return live.includes(group) && (view?.state !== 'Stable' || view.memberCount < group.memberCount);
      });
    };
    const isOfTests = ({ groupId }: LiveGroup): boolean => this.watch.consumers.isOfTests(groupId);
    await this.operations.until(() => late().length === 0, TEST_REJOIN_MS_MAX);
    await this.operations.until(() => late().every(isOfTests), REJOIN_MS_MAX - TEST_REJOIN_MS_MAX);
    for (const group of late())
      this.warnings.push(
        `Group ${group.groupId} has not formed again within ${(isOfTests(group) ? TEST_REJOIN_MS_MAX : REJOIN_MS_MAX) / 1000} s, so its consumers (${clientsOf([group]).join(', ')}) may get records twice`,
      );
  }

  async #prepareTopic(old: TopicImage): Promise<readonly LogRange[]> {
    const { id, name, partitions } = old;
    const { operations, watch } = this;
    const find = (): TopicImage | undefined => operations.metadata.image.topicsByName.get(name);
    if (find() === undefined) {
      const configs = watch.keptSettingsOf(old, this.#groups);
      await operations.createTopic({ ...old, configs: configs ?? new Map() });
      watch.keptTopics.ids.add(id);
      if (configs === undefined) this.warnings.push(...lostSettings(old));
    }
    const topic = find()!;
    if (topic.id !== id || topic.partitions.length < partitions.length)
      this.#warn(this.clients(name), `topic ${name} has another id or fewer partitions now`);
    return operations.rangesOf(topic);
  }

  /** Where a group has no valid offset, it gets the one that `auto.offset.reset` would choose at this moment. */
  async #commitMissing(
    { groupId, isShare, startsAtEarliest }: LiveGroup,
    logs: readonly LogRange[],
  ): Promise<void> {
    const { operations } = this;
    // Any other policy starts a share group before the new records by itself.
    if (logs.length === 0 || (isShare && !operations.startsSharesAtLatest(groupId))) return;
    // The response shows that the coordinator has loaded the group.
    const request = { groupId, memberId: null, memberEpoch: -1, requireStable: false, topics: [] };
    await operations.onCoordinator(
      'read the offsets of',
      groupId,
      (groups, done) => groups.fetchOffsets(request, (response) => done([response])),
      [ErrorCode.GROUP_ID_NOT_FOUND],
    );
    if (isShare)
      return withControlClient(operations.brokers(), TIMEOUT_MS, async (cluster) => {
        const known = offsetsByKey(operations.groupView(groupId) ? await shareOffsets(cluster, groupId) : []);
        const ends = logs.flatMap((log) =>
          known.has(partitionKey(log)) ? [] : { ...log, offset: log.endOffset },
        );
        if (ends.length > 0) await moveShareGroup(cluster, groupId, ends);
      });
    const known = offsetsByKey(operations.committedOffsets(groupId));
    const offsets = logs
      .filter((log) => {
        const offset = known.get(partitionKey(log)) ?? -1;
        return offset < log.startOffset || offset > log.endOffset;
      })
      .map((log) => ({ ...log, offset: startsAtEarliest ? log.startOffset : log.endOffset }));
    await this.operations.commit(groupId, offsets);
  }

  /** The data has been replaced as requested, so the command still succeeds. */
  readonly #failed = (error: Error): [] => {
    this.#warn(this.clients(), error.message);
    return [];
  };

  #warn(clients: readonly string[], reason: string): void {
    for (const client of clients) this.warnings.push(`Consumer ${client} may miss records: ${reason}`);
  }
}
