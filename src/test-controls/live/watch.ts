/** Wraps the handlers to learn which clients are running, and what they use. */

import {
  asOffset,
  asTimestamp,
  type CreateTopicsRequest,
  type CreateTopicsResponse,
  ErrorCode,
  type FetchRequest,
  type FindCoordinatorRequest,
  type HeartbeatResponse,
  type LeaveGroupRequest,
  type ListOffsetsRequest,
  type ListOffsetsResponse,
  type MetadataRequest,
  type OffsetCommitRequest,
  type OffsetFetchRequest,
  type OffsetFetchResponse,
} from '../../../protocol';
import {
  earliestTimestamp,
  latestTimestamp,
  partitionKey,
  type TopicPartition,
} from '../../client/admin/offsets';
import { IN_PROCESS_LISTENER } from '../../config/in-process-listener';
import type { Handled, Handler, RequestContext } from '../../handlers/common/handler';
import { arrivingNow, findTopic } from '../../handlers/common/topics';
import { handledLater, withPromise } from '../../handlers/common/with-promise';
import type { TopicImage } from '../../metadata/types';
import { isControlRequest, SEED_CLIENT_ID } from '../common/control-client';
import { withResponse } from '../common/responses';
import { Key } from './api-keys';
import { withoutCachedEpochs } from './cached-epochs';
import { Consumers, type MemberRequest } from './consumers';
import { KeptTopics } from './kept-topics';
import { LateStarts } from './late-starts';
import { type Link, Links } from './links';
import { type LiveGroup, Members } from './members';
import type { Operations } from './operations';
import { Positions } from './positions';
import { asRebalance } from './rejoin';
import { Setup } from './setup';
import { StalePositions } from './stale-positions';
import { TopicIds } from './topic-ids';

const WATCHED_KEYS: ReadonlySet<number> = new Set(Object.values(Key));
/** A consumer that polls sends its next fetch within this time after a response. */
const FETCH_GAP_MS = 1_000;
const GROUP_KEY_TYPE = 0;

interface WriterRequest {
  readonly acks?: number;
  readonly transactionalId?: string | null;
  readonly v3AndBelowTransactionalId?: string;
}

type MemberResponse = HeartbeatResponse & { readonly assignment?: unknown; readonly activeTasks?: unknown };

export class ClientWatch {
  readonly links: Links;
  readonly members: Members;
  readonly positions: Positions;
  readonly setup: Setup;
  readonly consumers: Consumers;
  readonly lateStarts: LateStarts;
  readonly keptTopics: KeptTopics;
  readonly stalePositions = new StalePositions(() => this.links.nowMs());
  readonly topicIds = new TopicIds();
  /** By id: topics as they were before the first request that could alter them. */
  originals: ReadonlyMap<string, TopicImage> = new Map();
  #gate: PromiseWithResolvers<void> | null = null;

  /** @param clears  Also watch what only a clear needs. */
  constructor(
    private readonly operations: Operations,
    nowMs: () => number,
    readonly clears: boolean,
    warn: (message: string) => void,
  ) {
    this.links = new Links(nowMs);
    this.members = new Members(this.links);
    this.positions = new Positions(this.links, this.members, operations);
    this.keptTopics = new KeptTopics(operations, this.topicIds);
    this.setup = new Setup(operations, this.links, (name) => this.consumers.hasAnyOf(name));
    this.consumers = new Consumers(this.setup, this.links, operations, clears, warn);
    this.lateStarts = new LateStarts(operations);
  }

  /** Clients' requests wait until `releaseRequests`. */
  holdRequests(): void {
    this.#gate = Promise.withResolvers();
  }

  releaseRequests(): void {
    this.#gate?.resolve();
    this.#gate = null;
  }

  /** Like `Setup.settingsOf`, but a topic in use loses its settings only if it is known to be a leak. */
  keptSettingsOf(topic: TopicImage, groups: readonly LiveGroup[]): TopicImage['configs'] | undefined {
    const declared = this.setup.settingsOf(topic, groups);
    if (this.setup.isLeakedTopic(topic)) return declared;
    return declared ?? (this.originals.get(topic.id) ?? topic).configs;
  }

  handler(inner: Handler): Handler {
    if (!WATCHED_KEYS.has(inner.apiKey)) return inner;
    return {
      ...inner,
      handle: (body, context) => {
        const { connection, header, lease } = context;
        if (header.clientId === SEED_CLIENT_ID || isControlRequest(context))
          return inner.handle(body, context);
        if (this.#gate === null || connection.listenerName === IN_PROCESS_LISTENER)
          return this.#handle(inner, body, context);
        lease.retain();
        return handledLater(
          this.#gate.promise
            .then(() => this.#handle(inner, body, arrivingNow(context)))
            .finally(() => lease.release()),
        );
      },
    };
  }

  #handle(inner: Handler, body: unknown, context: RequestContext): Handled<unknown> {
    switch (inner.apiKey) {
      case Key.fetch:
        return inner.handle(this.#fetch(body as FetchRequest, context), context);
      case Key.listOffsets:
        return this.#listOffsets(body as ListOffsetsRequest, context, inner.handle(body, context));
      case Key.metadata:
        this.links.of(context).noteTopics((body as MetadataRequest).topics ?? []);
        this.setup.noteLookUp((body as MetadataRequest).topics);
        break;
      case Key.createTopics:
        this.links.of(context).noteTopics((body as CreateTopicsRequest).topics);
        for (const { name } of (body as CreateTopicsRequest).topics) this.setup.noteCreation(name);
        if (this.keptTopics.ids.size === 0) break;
        return withResponse<CreateTopicsResponse>(inner.handle(body, context), (response) =>
          this.keptTopics.adopt(
            body as CreateTopicsRequest,
            response,
            async (request) =>
              (await withPromise(inner.handle(request, context)).response) as CreateTopicsResponse,
          ),
        );
      case Key.deleteTopics:
        this.topicIds.forgetExisting(context.broker.metadata.image);
        break;
      case Key.joinGroup:
      case Key.syncGroup:
      case Key.heartbeat:
      case Key.consumerGroupHeartbeat:
      case Key.shareGroupHeartbeat:
      case Key.streamsGroupHeartbeat: {
        const response = this.#noteMember(inner.apiKey, body as MemberRequest, this.links.of(context));
        return response === null ? this.#ofMember(inner, body as MemberRequest, context) : { response };
      }
      case Key.offsetCommit: {
        this.consumers.commits(body as MemberRequest, this.links.of(context));
        const request = withoutCachedEpochs(
          body as OffsetCommitRequest,
          context,
          this.links,
          this.operations,
        );
        return this.#ofMember(inner, request as object as MemberRequest, context);
      }
      case Key.findCoordinator: {
        const { coordinatorKeys, key, keyType } = body as FindCoordinatorRequest;
        for (const groupId of context.header.apiVersion < 4 ? [key] : coordinatorKeys)
          if (keyType === GROUP_KEY_TYPE) this.consumers.lookedUp(groupId, this.links.of(context));
        break;
      }
      case Key.leaveGroup: {
        const request = body as LeaveGroupRequest;
        for (const { memberId } of context.header.apiVersion < 3 ? [request] : request.members)
          this.#noteLeave(request.groupId, memberId, this.links.of(context));
        break;
      }
      case Key.offsetFetch:
        return this.#offsetFetch(body as OffsetFetchRequest, context, inner.handle(body, context));
      case Key.alterConfigs:
      case Key.incrementalAlterConfigs:
        if (this.clears) this.#noteOriginals(context);
        break;
      default:
        this.#noteWriter(body as WriterRequest, context);
    }
    return inner.handle(body, context);
  }

  #ofMember(inner: Handler, request: MemberRequest, context: RequestContext): Handled<unknown> {
    const handled = inner.handle(request, context);
    const mustKeepId = this.consumers.mustKeepId(request, this.links.of(context));
    return withResponse<MemberResponse>(handled, (response) => {
      const hasJoined = inner.apiKey === Key.joinGroup && response.errorCode === ErrorCode.NONE;
      if (hasJoined || (request.memberEpoch !== undefined && (response.assignment ?? response.activeTasks)))
        this.members.assigned(request.groupId);
      return mustKeepId ? asRebalance(response) : response;
    });
  }

  /** See `Consumers.intercept`. */
  #noteMember(apiKey: number, request: MemberRequest, link: Link): object | null {
    const { groupId, memberEpoch, memberId, subscribedTopicNames } = request;
    if ((memberEpoch ?? 0) < 0) {
      this.#noteLeave(groupId, memberId, link);
      return null;
    }
    this.members.seen(groupId, memberId, memberEpoch === undefined ? Key.heartbeat : apiKey, link);
    if (apiKey === Key.shareGroupHeartbeat && memberEpoch === 0)
      this.lateStarts.joinsShareGroup(groupId, subscribedTopicNames ?? []);
    return this.consumers.intercept(apiKey, request, link);
  }

  #noteLeave(groupId: string, memberId: string, link: Link): void {
    this.members.left(groupId, memberId);
    this.consumers.left(groupId, memberId, link);
  }

  #noteOriginals({ broker }: RequestContext): void {
    const topics = [...broker.metadata.image.topicsById];
    this.originals = new Map(topics.map(([id, topic]) => [id, this.originals.get(id) ?? topic]));
  }

  /** The topics that it writes are in the activity of its connection. */
  #noteWriter(request: WriterRequest, context: RequestContext): void {
    const link = this.links.of(context);
    link.transactionalId =
      request.transactionalId ?? request.v3AndBelowTransactionalId ?? link.transactionalId;
    if (request.acks === 0) link.isUnacknowledged = true;
  }

  /** Returns the request to serve, in which stale positions are out of range. */
  #fetch(request: FetchRequest, context: RequestContext): FetchRequest {
    // A client that does not wait for records only inspects the log.
    if (request.maxWaitMs <= 0) return request;
    const link = this.links.of(context);
    link.fetchedMs = this.links.nowMs();
    link.activeUntilMs = link.fetchedMs + request.maxWaitMs + FETCH_GAP_MS;
    if (request.sessionEpoch <= 0) link.fullFetchMs = link.fetchedMs;
    const activeUntilMs = request.sessionEpoch >= 0 ? null : link.activeUntilMs;
    for (const forgotten of request.forgottenTopicsData) {
      const topic = findTopic(context, forgotten)?.name ?? '';
      for (const partition of forgotten.partitions) {
        const reading = link.readings.get(partitionKey({ topic, partition }));
        if (reading !== undefined) reading.activeUntilMs = link.activeUntilMs;
      }
    }
    const stale: unknown[] = [];
    for (const named of request.topics) {
      const topic = findTopic(context, named);
      for (const requested of named.partitions) {
        const { fetchOffset, partition } = requested;
        if (topic?.partitions[partition] === undefined) continue;
        const key = partitionKey({ topic: topic.name, partition });
        const beganWithoutEpoch =
          link.readings.get(key)?.beganWithoutEpoch ?? requested.currentLeaderEpoch < 0;
        const reading = {
          topic: topic.name,
          partition,
          offset: asOffset(fetchOffset),
          atMs: link.fetchedMs,
          beganWithoutEpoch,
          activeUntilMs,
        };
        if (!link.readings.has(key)) this.lateStarts.beganReading(link, reading);
        if (link.readings.has(key) || this.stalePositions.admits(link, key, reading.offset))
          this.links.noteReading(link, key, reading);
        else stale.push(requested);
      }
    }
    if (stale.length === 0) return request;
    const topics = request.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((one) => (stale.includes(one) ? { ...one, fetchOffset: -1 } : one)),
    }));
    return { ...request, topics };
  }

  #offsetFetch(
    { groupId, groups }: OffsetFetchRequest,
    context: RequestContext,
    handled: Handled<unknown>,
  ): Handled<unknown> {
    const link = this.links.of(context);
    const id = groups[0]?.groupId ?? groupId;
    const fill = <Topic extends OffsetFetchResponse['topics'][number]>(topic: Topic): Topic => ({
      ...topic,
      partitions: topic.partitions.map((one) => {
        if (one.committedOffset >= 0 || one.errorCode !== ErrorCode.NONE) return one;
        const { name, topicId = '' }: { name: string; topicId?: string } = topic;
        const known = name || context.broker.metadata.image.topicsById.get(topicId)?.name;
        const partition = { topic: known ?? '', partition: one.partitionIndex };
        return { ...one, committedOffset: this.#firstOffset(id, link, partition) };
      }),
    });
    return withResponse<Partial<OffsetFetchResponse>>(handled, (response) => {
      const [first, ...others] = response.groups ?? [];
      const stored = first?.topics ?? response.topics ?? [];
      const topics = this.consumers.isMember(id, link) ? stored.map(fill) : stored;
      const hasFoundAll =
        topics.length > 0 &&
        topics.every(({ partitions }) => partitions.every((one) => one.committedOffset >= 0));
      this.members.fetchedOffsets(id, link, hasFoundAll);
      if (topics.length === 0) return response;
      return first === undefined
        ? { ...response, topics }
        : { ...response, groups: [{ ...first, topics }, ...others] };
    });
  }

  /** An application that was still starting at the reset gets the offset that the reset would have committed for it. */
  #firstOffset(groupId: string, link: Link, partition: TopicPartition): number {
    if (this.clears && this.consumers.isLate(groupId))
      return this.operations.logOf(partition)?.startOffset ?? -1;
    this.lateStarts.foundNoOffset(groupId, link, partition);
    return -1;
  }

  #listOffsets(
    request: ListOffsetsRequest,
    context: RequestContext,
    handled: Handled<unknown>,
  ): Handled<unknown> {
    const link = this.links.of(context);
    const first = request.topics[0]?.partitions[0];
    this.members.listedOffsets(link, asTimestamp(first?.timestamp ?? 0) === earliestTimestamp);
    const latest = new Map<string, number | undefined>();
    for (const { name, partitions } of request.topics)
      for (const { partitionIndex, timestamp } of partitions) {
        const key = partitionKey({ topic: name, partition: partitionIndex });
        if (asTimestamp(timestamp) === latestTimestamp)
          latest.set(key, this.stalePositions.latestFor(link, key));
      }
    return withResponse<ListOffsetsResponse>(handled, (response) => ({
      ...response,
      topics: response.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map((one) => {
          if (one.errorCode !== ErrorCode.NONE) return one;
          const key = partitionKey({ topic: name, partition: one.partitionIndex });
          link.lookUpsMs.set(key, this.links.nowMs());
          const offset = latest.get(key);
          if (offset === undefined) return one;
          return context.header.apiVersion === 0 ? { ...one, oldStyleOffsets: [offset] } : { ...one, offset };
        }),
      })),
    }));
  }
}
