/**
 * Reads partitions from some offset on and checks the records against the ledger;
 * at the end reads everything.
 */
import {
  ErrorCode,
  FetchRequest,
  FetchResponse,
  ListOffsetsRequest,
  ListOffsetsResponse,
} from '../../../protocol';
import { check } from '../violation';
import { accept, ResponseError, SimulatedClient, type TopicView } from './client';
import { LostError } from './connection';
import { type PartitionLedger, SequenceCheck } from './ledger';
import { topicNamesOf } from './plan';
import { MarkerCheck } from './transactions';

const EARLIEST = -2;
const LATEST = -1;
const WAIT_MS_MAX = 200;
const TOPIC_ID_VERSION = 13;
const COMMITTED_ONLY = 1;

export interface Position {
  readonly topicName: string;
  readonly topicId: string;
  readonly index: number;
  /** The broker that is asked. */
  readonly node: number;
  readonly ledger: PartitionLedger;
  /** A follower: it learns of a new log start later than the client that asked for it. */
  readonly mayLag?: boolean;
}

export interface Fetched {
  readonly nextOffset: number;
  readonly startOffset: number;
  readonly highWatermark: number;
  readonly records: Buffer;
}

interface Bounds {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly batches: readonly Buffer[];
}

export class Reader extends SimulatedClient {
  /** The bounds each node last told this client for each partition: they never go back. */
  readonly #seen = new Map<string, { startOffset: number; highWatermark: number }>();

  async play(): Promise<void> {
    while (this.scene.phase === 'storm') {
      const topicName = this.random.pick(topicNamesOf(this.scene.plan));
      await this.insist(() => this.#readSome(topicName));
      await this.scene.rest(this.scene.plan.restMs);
    }
  }

  async #readSome(topicName: string): Promise<void> {
    const view = await this.view(topicName);
    if (view === null) return;
    const at = this.positionIn(topicName, view, this.random.below(view.leaders.length));
    const isSteady = this.scene.plan.topics.some(({ name }) => name === topicName);
    let offset = isSteady ? await this.listOffset(at, this.random.chance(0.7) ? EARLIEST : LATEST) : 0;
    for (let count = this.random.between(1, 10); count > 0 && this.scene.phase === 'storm'; count--) {
      const fetched = await this.fetch(at, offset, this.random.below(WAIT_MS_MAX));
      if (fetched === null) return;
      offset = fetched.nextOffset;
    }
  }

  /** Ends when this broker names a leader for each partition of a permanent topic. */
  async findLeaders(topicName: string, nodeId: number): Promise<void> {
    await this.insist(async () => {
      const view = await this.view(topicName, nodeId);
      if (view?.leaders.every((leaderId) => leaderId >= 0) !== true)
        throw new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, `${topicName} at node ${nodeId}`);
    });
  }

  /** @throws ResponseError  The partition has no leader. */
  positionIn(topicName: string, { topicId, leaders }: TopicView, index: number): Position {
    const node = leaders[index]!;
    if (node < 0) throw new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, topicName);
    const ledger = this.scene.ledger.partition(topicName, { topicId, index });
    return { topicName, topicId, index, node, ledger };
  }

  /** @throws LostError, ResponseError */
  async listOffset({ node, topicName, index }: Position, timestamp: number): Promise<number> {
    const exchange = { request: ListOffsetsRequest, response: ListOffsetsResponse };
    const body = {
      replicaId: -1,
      topics: [{ name: topicName, partitions: [{ partitionIndex: index, timestamp }] }],
    };
    const { topics } = await this.request(node, exchange, body);
    const { errorCode, offset } = topics[0]!.partitions[0]!;
    accept(errorCode, `ListOffsets of ${topicName}-${index}`);
    return offset;
  }

  /** null: the topic is gone, or the log starts at a higher offset. @throws LostError, ResponseError */
  async fetch(
    at: Position,
    offset: number,
    waitMs: number,
    isCommittedOnly = this.random.chance(this.scene.plan.features === undefined ? 0.3 : 0.7),
    partitionMaxBytes = 200_000,
  ): Promise<Fetched | null> {
    const { index, topicId, topicName, ledger } = at;
    const exchange = { request: FetchRequest, response: FetchResponse };
    const body = {
      maxWaitMs: waitMs,
      minBytes: 1,
      maxBytes: 1 << 20,
      isolationLevel: isCommittedOnly ? COMMITTED_ONLY : 0,
      topics: [
        {
          topic: topicName,
          topicId,
          partitions: [{ partition: index, fetchOffset: offset, partitionMaxBytes }],
        },
      ],
      forgottenTopicsData: [],
    };
    const startOffsetMin = ledger.startOffsetPromised;
    const response = await this.request(at.node, exchange, body, { versionMin: TOPIC_ID_VERSION, waitMs });
    accept(response.errorCode, 'Fetch');
    const responded = response.responses[0]!.partitions[0]!;
    const { errorCode, highWatermark, lastStableOffset, logStartOffset } = responded;
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_ID || errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return null;
    accept(errorCode, `Fetch of ${ledger.name}`);
    // The broker may have become a follower since this client looked it up.
    const follows = async () =>
      at.mayLag === true || (await this.view(topicName, at.node))?.leaders[index] !== at.node;
    if (logStartOffset < startOffsetMin && (await follows()))
      throw new ResponseError(
        ErrorCode.LEADER_NOT_AVAILABLE,
        `${ledger.name} at node ${at.node} begins at ${logStartOffset}`,
      );
    const records = responded.records ?? Buffer.alloc(0);
    const nextOffset = ledger.read({
      fromOffset: offset,
      records,
      startOffset: logStartOffset,
      startOffsetMin,
      stableOffset: lastStableOffset,
      highWatermark,
      isCommittedOnly,
      clockMsMax: this.scene.clockMsMax,
    });
    if (isCommittedOnly)
      this.scene.transactions.read(ledger, records, responded.abortedTransactions ?? [], offset);
    await this.#neverLess(at, logStartOffset, highWatermark, follows);
    return { nextOffset, startOffset: logStartOffset, highWatermark, records };
  }

  /** As in Kafka, a follower that has restarted may have an older high watermark until its leader reaches it. */
  async #neverLess(
    { ledger, node }: Position,
    startOffset: number,
    highWatermark: number,
    follows: () => Promise<boolean>,
  ): Promise<void> {
    const key = `${ledger.name} ${ledger.place.topicId} ${node} ${this.scene.rewinds}`;
    const seen = this.#seen.get(key);
    if (seen !== undefined && highWatermark < seen.highWatermark && (await follows()))
      throw new ResponseError(
        ErrorCode.LEADER_NOT_AVAILABLE,
        `${ledger.name} at node ${node} ends at ${highWatermark}`,
      );
    check(
      seen === undefined || (startOffset >= seen.startOffset && highWatermark >= seen.highWatermark),
      () =>
        `bounds: ${ledger.name} went back: start ${seen?.startOffset} to ${startOffset}, high watermark ${seen?.highWatermark} to ${highWatermark}`,
    );
    this.#seen.set(key, { startOffset, highWatermark });
  }

  /** Reads every replica of every partition from its start to its end, and checks it against the ledger. */
  async readAll(topicName: string): Promise<void> {
    const isSteady = this.scene.plan.topics.some(({ name }) => name === topicName);
    const view = await this.insist(() => (isSteady ? this.steadyView(topicName) : this.view(topicName)));
    if (view === null) return;
    for (let index = 0; index < view.leaders.length; index++) {
      const bounds = await this.insist(() => this.#readLeader(topicName, index));
      if (bounds === null) return;
      await this.#readReplicas(topicName, index, view, bounds);
    }
  }

  /** The controller may move a replica and retention may delete records at any time, so each retry looks both up again. */
  async #readReplicas(topicName: string, index: number, view: TopicView, bounds: Bounds): Promise<void> {
    const { topicId } = view;
    const ledger = this.scene.ledger.partition(topicName, { topicId, index });
    const readIds = new Set<number>();
    let attempts = 0;
    await this.insist(async () => {
      const isRetry = attempts++ > 0;
      const current = isRetry ? await this.steadyView(topicName) : view;
      const nodeIds = current.replicas[index];
      if (nodeIds === undefined) throw new LostError(`${ledger.name} is not known there`);
      const startOffset = isRetry
        ? await this.listOffset(this.positionIn(topicName, current, index), EARLIEST)
        : bounds.startOffset;
      for (const node of nodeIds.filter((nodeId) => !readIds.has(nodeId))) {
        const at = { topicName, topicId, index, node, ledger, mayLag: node !== current.leaders[index] };
        await this.readWhole(at, startOffset, bounds.endOffset, false);
        readIds.add(node);
      }
    });
  }

  /** @throws LostError, ResponseError */
  async #readLeader(topicName: string, index: number): Promise<Bounds> {
    const at = this.positionIn(topicName, await this.steadyView(topicName), index);
    const bounds = await this.readWhole(at, await this.listOffset(at, EARLIEST), 0, true);
    at.ledger.close(bounds.startOffset, bounds.endOffset);
    this.note(
      () => `${at.ledger.name} read from ${bounds.startOffset} to ${bounds.endOffset} on node ${at.node}`,
    );
    return bounds;
  }

  /** @throws LostError, ResponseError  Also while the node has not caught up. */
  protected async readWhole(
    at: Position,
    fromOffset: number,
    endOffsetMin: number,
    isCommittedOnly: boolean,
  ): Promise<Bounds> {
    const sequences = new SequenceCheck(
      at.ledger.name,
      this.scene.rewinds > 0 || at.ledger.cleanup.mayCompact,
    );
    const batches: Buffer[] = [];
    const markers = new MarkerCheck(at.ledger.name, this.scene.transactions);
    for (let offset = fromOffset; ;) {
      const fetched = await this.fetch(at, offset, 0, isCommittedOnly);
      if (fetched === null) throw new LostError(`${at.ledger.name} is not known to node ${at.node}`);
      batches.push(fetched.records);
      if (!this.scene.has('producerExpiry')) sequences.read(fetched.records);
      markers.read(fetched.records);
      const isStuck = offset === fetched.nextOffset;
      offset = fetched.nextOffset;
      if (offset < fetched.highWatermark) {
        if (!isStuck) continue;
        // An open transaction of a producer that is gone: its coordinator looks for those once a second.
        await this.scene.rest(300);
        throw new LostError(`a transaction is open in ${at.ledger.name}`);
      }
      if (offset < endOffsetMin) throw new LostError(`node ${at.node} lags behind with ${at.ledger.name}`);
      return { startOffset: fetched.startOffset, endOffset: offset, batches };
    }
  }
}
