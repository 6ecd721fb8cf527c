/**
 * Whether this broker and the others are fit to lead and to serve clients
 * (docs/internals/decisions/0028-broker-fitness.md). Each node judges only itself, and tells its peers the result and
 * which nodes it reaches. A node that has told nothing yet counts as fit.
 */
import type { Host, Timer } from '../host/host';
import type { Logger } from '../telemetry/logger';
import {
  cannotWrite,
  type FitnessView,
  isFault,
  isOutdated,
  type UnfitReason,
  unfitTexts,
} from '../telemetry/unfit-reasons';
import { PeerStatuses, type Status } from './peer-statuses';
import type { PeerIdentity, Peers } from './types';

/** Durations are counted in checks, so that time in which this process did not run does not count. */
const CHECK_MS = 250;

/** This node's part in its cluster. */
export interface FitnessCluster {
  hasController(): boolean;
  /** The metadata log has entries or a term that the disk has not stored. */
  hasUnstoredMetadata(): boolean;
  /** The registered brokers. */
  brokers(): ReadonlyMap<number, { readonly isFenced: boolean }>;
  /** The voters of the metadata log. */
  voterIds(): readonly number[];
  /** Called after every check. */
  onChecked(): void;
  /** A peer has reported a change of its fitness or its links. */
  onReported(nodeId: number): void;
}

export interface FitnessOptions {
  readonly nodeId: number;
  readonly host: Pick<Host, 'endOfTurn' | 'monotonic'>;
  readonly logger: Logger;
  /** null: a single broker. */
  readonly peers: Pick<Peers, 'onTold' | 'peer' | 'peers' | 'tell'> | null;
  readonly disk: { readonly fault: UnfitReason | null; advance(elapsedMs: number): void };
  /** How long this node may be isolated or fenced before it is unfit. */
  readonly graceMs: number;
}

export class Fitness implements FitnessView {
  readonly #options: FitnessOptions;
  readonly #statuses: PeerStatuses;
  #cluster: FitnessCluster | null = null;
  /** For each node that only peers reach, how long that has been so. */
  #unlinkedMs = new Map<number, number>();
  #hasRegistered = false;
  #isStopping = false;
  #cutOffMs = 0;
  #cutOffReason: UnfitReason | null = null;
  /** How long the checks have found no sign that this node is cut off. */
  #clearMs = 0;
  #loggedReason: UnfitReason | null = null;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: FitnessOptions) {
    this.#options = options;
    this.#statuses = new PeerStatuses(options.peers, (nodeId) => this.#cluster?.onReported(nodeId));
  }

  /** Called when this node has opened its metadata log. */
  start(cluster: FitnessCluster): void {
    this.#cluster = cluster;
    this.#planCheck();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  get reason(): UnfitReason | null {
    return this.#options.disk.fault ?? this.#cutOffReason ?? (this.#isStopping ? 'stopping' : null);
  }

  get isOutdated(): boolean {
    if (!isFault(this.reason) || !this.shouldBeAvoided) return false;
    // A full disk stores changes of the metadata only while its reserve lasts.
    return this.#cutOffReason !== null || isOutdated(this.reason) || this.#cluster!.hasUnstoredMetadata();
  }

  get shouldBeAvoided(): boolean {
    return this.#cutOffReason !== null || (this.reason !== null && this.fitBrokerId >= 0);
  }

  get hasFullPeer(): boolean {
    return [...this.#statuses.byNodeId.values()].some(({ reason }) => reason === 'disk-full');
  }

  get fitBrokerId(): number {
    for (const [nodeId, { isFenced }] of this.#cluster?.brokers() ?? []) {
      if (!isFenced && this.#isConnected(nodeId) && this.reasonOf(nodeId) === null) return nodeId;
    }
    return -1;
  }

  /** The nodes that only peers have reached for longer than a start or a crash would explain. */
  get unlinkedIds(): number[] {
    return [...this.#unlinkedMs].flatMap(([nodeId, ms]) => (ms > this.#options.graceMs ? nodeId : []));
  }

  reasonOf(nodeId: number): UnfitReason | null {
    if (nodeId === this.#options.nodeId) return this.reason;
    if (this.#isConnected(nodeId)) return this.#statuses.byNodeId.get(nodeId)?.reason ?? null;
    return this.#statuses.reportedReason(nodeId);
  }

  /** Whether a peer says that it has a controller; undefined if it is not connected or has told nothing. */
  hasController(nodeId: number): boolean | undefined {
    return this.#statuses.byNodeId.get(nodeId)?.hasController;
  }

  isReachedByPeer(nodeId: number): boolean {
    return this.#statuses.isReachedByAny(nodeId);
  }

  isReachedByAllPeers(nodeId: number): boolean {
    return this.#statuses.isReachedByAll(nodeId);
  }

  /** Whether two nodes are connected. `fromId` is this node or a peer; one that has told nothing reaches all. */
  reaches(fromId: number, toId: number): boolean {
    if (fromId === toId) return true;
    if (fromId === this.#options.nodeId) return this.#isConnected(toId);
    if (!this.#isConnected(fromId)) return false;
    return this.#statuses.byNodeId.get(fromId)?.reached.has(toId) ?? true;
  }

  /** A peer that has a link to this node, if there is no direct one. Otherwise the node itself. */
  nextHopTo(toId: number): number {
    if (this.#isConnected(toId)) return toId;
    for (const nodeId of this.#statuses.byNodeId.keys()) {
      if (this.reaches(nodeId, toId) && this.#options.peers!.peer(nodeId)?.withholdsRecords !== true)
        return nodeId;
    }
    return toId;
  }

  /** How well a node could lead a Raft group with these voters. */
  rankOf(nodeId: number, voterIds: readonly number[]): LeaderRank {
    const reason = this.reasonOf(nodeId);
    if (cannotWrite(reason) || reason === 'stopping') return LeaderRank.unable;
    const reached = voterIds.filter((id) => this.reaches(nodeId, id)).map((id) => this.reasonOf(id));
    const writers = reached.filter((one) => !cannotWrite(one)).length;
    if (2 * writers > voterIds.length) return reason === null ? LeaderRank.fit : LeaderRank.writable;
    // A full disk still stores votes.
    const electors = writers + reached.filter((one) => one === 'disk-full').length;
    return 2 * electors > voterIds.length ? LeaderRank.electable : LeaderRank.unable;
  }

  onPeerUp({ nodeId }: PeerIdentity): void {
    this.#statuses.onPeerUp(nodeId);
    this.#tell();
  }

  onPeerDown({ nodeId }: PeerIdentity): void {
    this.#statuses.onPeerDown(nodeId);
    this.#tell();
  }

  /** The controller has accepted this node, which is about to serve clients. */
  onRegistered(): void {
    this.#hasRegistered = true;
    this.#cutOffMs = 0;
    this.#cutOffReason = null;
    this.#publish();
  }

  /** This node is about to exit. A fault still takes precedence as its reason, because peers must know of it. */
  onStopping(): void {
    this.#isStopping = true;
    this.#publish();
  }

  /** The disk has failed or become full, which need not wait for the next check. */
  onDiskFault(): void {
    if (this.#cluster !== null) this.#options.host.endOfTurn(() => this.#publish());
  }

  #isConnected(nodeId: number): boolean {
    return this.#options.peers?.peer(nodeId)?.hearsUs === true;
  }

  #planCheck(): void {
    if (this.#isClosed) return;
    const { disk, host } = this.#options;
    this.#timer = host.monotonic.after(CHECK_MS, () => {
      disk.advance(CHECK_MS);
      this.#checkLinks();
      this.#checkCutOff(this.#cluster!);
      this.#publish();
      this.#planCheck();
    });
  }

  #checkLinks(): void {
    const before = this.#unlinkedMs;
    this.#unlinkedMs = new Map();
    for (const id of this.#cluster!.brokers().keys()) {
      if (!this.reaches(this.#options.nodeId, id) && this.isReachedByPeer(id))
        this.#unlinkedMs.set(id, (before.get(id) ?? 0) + CHECK_MS);
    }
  }

  #checkCutOff(cluster: FitnessCluster): void {
    const { graceMs, nodeId } = this.#options;
    const reason = this.#findCutOff(cluster);
    this.#clearMs = reason === null ? this.#clearMs + CHECK_MS : 0;
    // The count only pauses for an election whose winner may be out of reach again.
    const isElection = reason === null && !cluster.hasController() && this.#clearMs <= graceMs;
    if (isElection && cluster.voterIds().some((id) => !this.reaches(nodeId, id) && this.isReachedByPeer(id)))
      return;
    this.#cutOffMs = reason === null ? 0 : this.#cutOffMs + CHECK_MS;
    this.#cutOffReason = this.#cutOffMs > graceMs ? reason : null;
  }

  /** A node without a controller is not isolated if it reaches most brokers and they have none either. */
  #findCutOff(cluster: FitnessCluster): UnfitReason | null {
    const brokers = cluster.brokers();
    const { nodeId } = this.#options;
    if (cluster.hasController()) {
      // A broker asks to be fenced when it stops, and still forwards requests after that.
      if (this.#isStopping && this.#cutOffReason === null) return null;
      return brokers.get(nodeId)?.isFenced === true ? 'fenced' : null;
    }
    for (const status of this.#statuses.byNodeId.values()) if (status.hasController) return 'isolated';
    if (!this.#hasRegistered) {
      // A node that starts knows no brokers, or an old list of them, until a controller tells it what is committed.
      const voterIds = cluster.voterIds();
      return 2 * voterIds.filter((id) => this.reaches(nodeId, id)).length > voterIds.length
        ? null
        : 'isolated';
    }
    const reached = [...brokers.keys()].filter((id) => this.reaches(nodeId, id));
    const missing = [...brokers].filter(([id, { isFenced }]) => !isFenced && !reached.includes(id));
    return missing.length > 0 && missing.length >= reached.length ? 'isolated' : null;
  }

  #publish(): void {
    if (this.#isClosed) return;
    const { logger } = this.#options;
    const { reason } = this;
    if (reason !== this.#loggedReason) {
      this.#loggedReason = reason;
      if (reason === null) logger.info('This broker is fit again');
      else if (isFault(reason))
        logger.warn(
          `This broker is unfit, because it ${unfitTexts[reason]}. It gives up the leaderships that another broker can take`,
        );
    }
    this.#tell();
    this.#cluster!.onChecked();
  }

  #tell(): void {
    const reached: Status['reached'] = new Map();
    for (const { hearsUs, identity } of this.#options.peers!.peers()) {
      if (hearsUs) reached.set(identity.nodeId, this.reasonOf(identity.nodeId));
    }
    this.#statuses.publish({
      reason: this.reason,
      hasController: this.#cluster?.hasController() === true,
      reached,
    });
  }
}

/** A leadership moves only to a node with a higher rank, or for another purpose to one with the same. */
export const LeaderRank = {
  /** It cannot write, cannot be elected, or is about to exit. */
  unable: 0,
  /** It can serve reads and deletions, but no majority has space for records. */
  electable: 1,
  /** It can commit records, but is isolated or fenced. */
  writable: 2,
  fit: 3,
} as const;
export type LeaderRank = (typeof LeaderRank)[keyof typeof LeaderRank];
