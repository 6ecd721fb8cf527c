/** The free space of brokers, for the balancer and for leaders that fill a new replica. */
import type { DiskSpace } from '../../../storage';
import { json, noBody, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import type { Host, Timer } from '../../host/host';
import { spareBytesOf } from '../../metadata/controller/balance';
import type { Metadata } from '../../metadata/types';
import { defaultRaftConfig, type Pace } from '../../partition/context';
import type { PartitionRegistry } from '../../partition/hosted/partitions';
import type { Logger } from '../../telemetry/logger';

/** Measures the size and the free space of the receiver's disk. */
const spaceCall = peerCall({
  name: 'balance.space',
  request: noBody,
  response: json<DiskSpace>(),
});

const REQUEST_TIMEOUT_MS = 1_000;
/** How long a measurement stays valid. */
const FRESH_MS = 1_000;
/** Other leaders send to the same broker, so each uses only this share of the room that it has measured. */
const SHARE = 1 / 4;
const PIECE_SIZE_BYTES = defaultRaftConfig.appendSizeBytesMax;
const UNKNOWN: DiskSpace = { totalBytes: -1, usableBytes: -1 };

export interface FreeSpaceOptions {
  readonly host: Pick<Host, 'disk' | 'monotonic'>;
  readonly peers: Pick<Peers, 'request' | 'onRequest' | 'self'>;
  readonly logger: Logger;
  readonly registry: Pick<PartitionRegistry, 'get'>;
  readonly metadata: () => Metadata;
  /** Receives the reads that may proceed. */
  readonly next: Pace;
}

/** What this broker sends to the new replicas on one other broker. */
interface Lane {
  waiting: Parameters<Pace>[];
  budgetBytes: number;
  measuredAtMs: number;
  /** A measurement is in flight, or the next one is planned. */
  isBusy: boolean;
  isPaused: boolean;
  timer: Timer | null;
}

export class FreeSpace {
  readonly #options: FreeSpaceOptions;
  readonly #lanes = new Map<number, Lane>();
  #isClosed = false;

  constructor(options: FreeSpaceOptions) {
    this.#options = options;
    const { peers } = options;
    spaceCall.handle(peers, (_request, respond) => this.measure(peers.self.nodeId, respond));
  }

  close(): void {
    this.#isClosed = true;
    for (const { timer } of this.#lanes.values()) timer?.cancel();
  }

  /** Both sizes are -1 if the broker does not respond or cannot tell. */
  measure(nodeId: number, done: (space: DiskSpace) => void): void {
    const { host, peers } = this.#options;
    if (nodeId === peers.self.nodeId)
      host.disk.space((error, space) => done(error === null ? space : UNKNOWN));
    else spaceCall.send(peers, nodeId, null, REQUEST_TIMEOUT_MS, (_error, space) => done(space ?? UNKNOWN));
  }

  /**
   * See `Pace`. A reassignment pauses before it fills the target's disk: the new replica does not vote yet,
   * but the broker's existing replicas do, and a partition with two voters stalls if one cannot write.
   */
  take(...read: Parameters<Pace>): void {
    if (!this.#isNewReplica(read)) return this.#options.next(...read);
    const [, nodeId] = read;
    let lane = this.#lanes.get(nodeId);
    if (lane === undefined) {
      lane = { waiting: [], budgetBytes: 0, measuredAtMs: 0, isBusy: false, isPaused: false, timer: null };
      this.#lanes.set(nodeId, lane);
    }
    lane.waiting.push(read);
    if (this.#options.host.monotonic.nowMs() - lane.measuredAtMs > FRESH_MS) lane.budgetBytes = 0;
    this.#release(lane);
    if (lane.waiting.length > 0 && !lane.isBusy) this.#refill(nodeId, lane);
  }

  /** A copy of a compacted log is not paused: it would keep repairs and retention waiting. */
  #isNewReplica([{ topicId, partition }, nodeId]: Parameters<Pace>): boolean {
    const { metadata, registry } = this.#options;
    const transition = metadata().image.topicsById.get(topicId)?.partitions[partition]?.transition;
    if (transition?.adding.includes(nodeId) !== true) return false;
    const all = registry.get(topicId, partition)?.membership.node?.state.progress;
    const progress = all?.find(({ id }) => id.nodeId === nodeId);
    return (
      progress !== undefined && !progress.isVoter && !progress.isOutgoing && progress.state !== 'snapshot'
    );
  }

  #release(lane: Lane): void {
    for (const read of lane.waiting.splice(0)) {
      if (this.#isNewReplica(read)) {
        if (lane.budgetBytes <= 0) {
          lane.waiting.push(read);
          continue;
        }
        lane.budgetBytes -= PIECE_SIZE_BYTES;
      }
      this.#options.next(...read);
    }
  }

  #refill(nodeId: number, lane: Lane): void {
    const { host, logger } = this.#options;
    lane.isBusy = true;
    this.measure(nodeId, (space) => {
      if (this.#isClosed) return;
      const { totalBytes, usableBytes } = space;
      // Half of the balancer's reserve, so that the reassignments it has planned can complete.
      const roomBytes = totalBytes < 0 ? Number.POSITIVE_INFINITY : usableBytes - spareBytesOf(space) / 2;
      if (roomBytes <= 0 && !lane.isPaused)
        logger.warn(`Moves to broker ${nodeId} are paused: only ${usableBytes} bytes of its disk are free`);
      lane.isPaused = roomBytes <= 0;
      lane.budgetBytes = roomBytes * SHARE;
      lane.measuredAtMs = host.monotonic.nowMs();
      this.#release(lane);
      if (lane.waiting.length === 0) lane.isBusy = false;
      else lane.timer = host.monotonic.after(lane.isPaused ? FRESH_MS : 0, () => this.#refill(nodeId, lane));
    });
  }
}
