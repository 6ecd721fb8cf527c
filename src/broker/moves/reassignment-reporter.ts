/**
 * Reports the progress and the needs of this broker's Raft groups to the controller, and applies its
 * responses (docs/internals/decisions/0019-replicas-move.md, 0020-two-replicas.md).
 */

import { ErrorCode } from '../../../protocol';
import { isIndispensable } from '../../../raft';
import type { Host, Timer } from '../../host/host';
import type { ReplicaReport } from '../../metadata/controller/reassignments';
import type { BrokerMetadata } from '../../metadata/log/metadata';
import { AS_CREATED, hostsOf, isSettled, targetOf } from '../../metadata/transitions';
import type { PartitionImage } from '../../metadata/types';
import type { RaftNode } from '../../partition/context';
import type { PartitionRegistry } from '../../partition/hosted/partitions';
import { markedAsLost } from '../../partition/raft/recovered';
import { proposeLogStart } from '../../partition/replica/commands';
import type { PartitionReplica } from '../../partition/replica/partition';
import { cannotWrite, type FitnessView } from '../../telemetry/unfit-reasons';
import { RequestBatcher } from './request-batcher';
import type { Transfers } from './transfers';

export interface ReassignmentReporterOptions {
  readonly nodeId: number;
  readonly host: Pick<Host, 'endOfTurn' | 'monotonic'>;
  readonly registry: Pick<PartitionRegistry, 'get'>;
  readonly metadata: () => BrokerMetadata;
  readonly transfers: Transfers;
  readonly fitness: FitnessView;
  /** Closes a replica that has moved away, and deletes its log. */
  readonly remove: (replica: PartitionReplica) => void;
  /** Limit on reports in one request. Default: 500. */
  readonly reportsMax?: number | undefined;
}

/** Retry interval. Most checks are triggered by events. */
const LOOK_MS = 250;
const RESPONSE_MS = 2_000;
/** A full disk still stores some entries, and hands over its leaderships, within this time. */
const BLOCKED_MS = 750;
/** A replica that is still damaged says so again within this time. */
const DAMAGED_MS = 1_000;

export class ReassignmentReporter {
  readonly #options: ReassignmentReporterOptions;
  /** Replicas that move, or may be stranded. */
  readonly #watched = new Set<PartitionReplica>();
  readonly #due = new Set<PartitionReplica>();
  /** Replicas with a step in progress. */
  readonly #busy = new Set<PartitionReplica>();
  /** See `#isBlocked`. */
  readonly #waits = new WeakMap<RaftNode, { readonly commitIndex: number; readonly sinceMs: number }>();
  readonly #damagedPeers = new WeakMap<
    PartitionReplica,
    { readonly nodeId: number; readonly atMs: number }
  >();
  readonly #reports: RequestBatcher<ReplicaReport>;
  readonly #catchUps: RequestBatcher<null>;
  #timer: Timer | null = null;
  #permitRequests = 0;
  #isLeaving = false;
  #isClosed = false;

  constructor(options: ReassignmentReporterOptions) {
    const { host, metadata, reportsMax = 500 } = options;
    this.#options = options;
    this.#reports = new RequestBatcher(host, reportsMax, (reports, done) =>
      metadata().report(reports, RESPONSE_MS, () => done(true)),
    );
    this.#catchUps = new RequestBatcher(host, Number.POSITIVE_INFINITY, (_all, done) =>
      metadata().catchUp(RESPONSE_MS, done),
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#reports.close();
    this.#catchUps.close();
  }

  /** This broker is about to stop, and requests no more permits. */
  beginLeaving(): void {
    this.#isLeaving = true;
  }

  /** A request for a permit is in flight. */
  get isReporting(): boolean {
    return this.#permitRequests > 0;
  }

  /** The partitions whose permit this broker holds. */
  get permitted(): readonly PartitionImage[] {
    return [...new Set([...this.#watched, ...this.#due])]
      .flatMap((replica) => this.#imageOf(replica) ?? [])
      .filter(({ transition }) => transition?.permit?.nodeId === this.#options.nodeId);
  }

  /** The metadata or the leadership of this replica has changed. */
  note(replica: PartitionReplica): void {
    if (this.#isClosed) return;
    if (this.#due.size === 0) this.#options.host.endOfTurn(() => this.#lookAtDue());
    this.#due.add(replica);
  }

  /** See `RegistryOptions.onDamagedPeer`. */
  noteDamagedPeer(replica: PartitionReplica, nodeId: number): void {
    this.#damagedPeers.set(replica, { nodeId, atMs: this.#options.host.monotonic.nowMs() });
    this.note(replica);
  }

  /** See `MemberOwner.confirmTarget`. */
  confirmTarget(replica: PartitionReplica, done: (isConfirmed: boolean) => void): void {
    this.#catchUps.add(null, (isNewest) => {
      if (!isNewest) return done(false);
      proveLeadership(replica, (isProven) => {
        done(isProven);
        if (isProven) replica.mark();
      });
    });
    this.note(replica);
  }

  #lookAtDue(): void {
    if (this.#isClosed) return;
    const due = [...this.#due];
    this.#due.clear();
    for (const replica of due) {
      if (this.#look(replica)) this.#watched.add(replica);
      else this.#watched.delete(replica);
    }
    if (this.#watched.size === 0) return;
    this.#timer ??= this.#options.host.monotonic.after(LOOK_MS, () => {
      this.#timer = null;
      for (const replica of this.#watched) this.note(replica);
    });
  }

  #imageOf(replica: PartitionReplica): PartitionImage | undefined {
    const { metadata, registry } = this.#options;
    const { topicId, index } = replica;
    if (registry.get(topicId, index) !== replica) return undefined;
    return metadata().image.topicsById.get(topicId)?.partitions[index];
  }

  /** Returns whether the replica needs another check even if no event occurs. */
  #look(replica: PartitionReplica): boolean {
    const { nodeId } = this.#options;
    const partition = this.#imageOf(replica);
    if (partition === undefined) return false;
    if (!hostsOf(partition).includes(nodeId)) {
      this.#step(replica, (over) => this.#retire(replica, over));
      return true;
    }
    const { member } = replica.membership;
    const isOpen = !isSettled(partition) || (partition.replicas.length === 2 && replica.leaderId < 0);
    if (member === null) return isOpen;
    const { epoch, permit } = partition.transition ?? AS_CREATED;
    const { isStranded, term } = member.node;
    if (permit?.nodeId === nodeId && term <= permit.term) {
      member.usePermit(permit.term);
    } else if (
      (isStranded || this.#isBlocked(replica, member.node)) &&
      this.#mayContinueAlone(replica) &&
      !awaitsSurvivor(replica, partition, nodeId) &&
      (permit === null || permit.nodeId === nodeId)
    ) {
      const { topicId, index } = replica;
      this.#step(replica, (over) =>
        this.#requestPermit({ kind: 'stranded', topicId, index, epoch, nodeId, term }, over),
      );
    } else if (replica.isReady && !isSettled(partition)) {
      this.#step(replica, (over) => this.#lead(replica, partition, over));
    }
    // An idle leader whose confirmation has failed asks again in its next turn.
    if (member.awaitsConfirmation) replica.mark();
    return isOpen || member.awaitsConfirmation;
  }

  /** A round trip comes first: a broker that can send but not receive would get the permit, and never learn of it. */
  #requestPermit(report: ReplicaReport, over: () => void): void {
    this.#catchUps.add(null, (isNewest) => {
      if (!isNewest || this.#isLeaving) return over();
      this.#permitRequests++;
      this.#reports.add(report, () => {
        this.#permitRequests--;
        over();
      });
    });
  }

  /** A replica that cannot use its permit would keep the other one from getting it. */
  #mayContinueAlone({ fault }: PartitionReplica): boolean {
    const { reason } = this.#options.fitness;
    return !this.#isLeaving && fault !== 'disk-failed' && reason !== 'disk-stalled';
  }

  /** The other of two voters is connected but cannot write or is damaged, and the partition is waiting for it. */
  #isBlocked(replica: PartitionReplica, node: RaftNode): boolean {
    const { fitness, host } = this.#options;
    const { commitIndex } = node;
    const nowMs = host.monotonic.nowMs();
    const damaged = this.#damagedPeers.get(replica);
    const isDamaged = (nodeId: number): boolean =>
      damaged?.nodeId === nodeId && nowMs - damaged.atMs < DAMAGED_MS;
    const isWaiting =
      fitness.reason === null &&
      (node.role !== 'leader' || commitIndex < node.lastIndex) &&
      isIndispensable(node.state) &&
      node.membership!.voters.some(
        ({ nodeId }) => cannotWrite(fitness.reasonOf(nodeId)) || isDamaged(nodeId),
      );
    const wait = this.#waits.get(node);
    if (!isWaiting) this.#waits.delete(node);
    else if (wait?.commitIndex === commitIndex) return nowMs - wait.sinceMs >= BLOCKED_MS;
    else this.#waits.set(node, { commitIndex, sinceMs: nowMs });
    return false;
  }

  #step(replica: PartitionReplica, run: (over: () => void) => void): void {
    if (this.#busy.has(replica)) return;
    this.#busy.add(replica);
    run(() => this.#busy.delete(replica));
  }

  #lead(replica: PartitionReplica, partition: PartitionImage, over: () => void): void {
    const { fitness, nodeId, transfers } = this.#options;
    const target = targetOf(partition);
    // A leader that Raft removes fails the batches in flight; one that hands over finishes them first.
    const successor = target.includes(nodeId)
      ? undefined
      : target.find((id) => replica.inSyncReplicas.includes(id) && fitness.reasonOf(id) === null);
    if (successor !== undefined) return transfers.move(replica, successor, RESPONSE_MS, over);
    const at = replica.membership.member!.targetReachedAt;
    if (at === null) return over();
    const { topicId, index } = replica;
    const { epoch } = partition.transition!;
    // Any later leader is elected after this epoch was committed, and learns of it before it changes members.
    proveLeadership(replica, (isProven) => {
      if (!isProven || replica.leaderEpoch !== at.term) return over();
      this.#reports.add({ kind: 'settled', topicId, index, epoch, at }, over);
    });
  }

  /** A newer move, of which this broker has not heard, may have made the replica a voter again. */
  #retire(replica: PartitionReplica, over: () => void): void {
    const { host, metadata, nodeId, remove } = this.#options;
    const requestedMs = host.monotonic.nowMs();
    this.#catchUps.add(null, (isNewest) => {
      over();
      const partition = this.#imageOf(replica);
      if (!isNewest || partition === undefined || hostsOf(partition).includes(nodeId)) return;
      // Without a leader, this may be the last copy.
      if (metadata().leadership(replica.topicId, replica.index).leaderId < 0) return;
      if (replica.membership.member?.hasHeardLeaderSince(requestedMs) !== true) remove(replica);
    });
  }
}

/** A sole replica commits an entry instead of querying others, which also fsyncs what write caching has deferred. */
function proveLeadership(replica: PartitionReplica, done: (isProven: boolean) => void): void {
  if (!replica.isReady) return done(false);
  const { membership } = replica;
  // With a higher replication factor nothing is cached, and min.insync.replicas may reject the entry.
  if (!membership.isOnlyCopy || membership.replicationFactor > 1) return membership.confirmLeadership(done);
  const awaited = {
    timeoutMs: RESPONSE_MS,
    done: (errorCode: ErrorCode) => done(errorCode === ErrorCode.NONE),
  };
  if (proposeLogStart(replica, replica.startOffset, awaited) !== ErrorCode.NONE) done(false);
}

/**
 * Recovered metadata may have forgotten that the other replica went on alone. So the first leader after a recovery
 * needs every surviving replica, and no permit replaces one. See `RecoveryElections`.
 */
function awaitsSurvivor({ log }: PartitionReplica, { replicas }: PartitionImage, nodeId: number): boolean {
  const lost = markedAsLost(log);
  return lost !== null && replicas.some((id) => id !== nodeId && !lost.includes(id));
}
