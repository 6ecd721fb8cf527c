/**
 * Keeps the replicas of a rolled-back directory from acting on incomplete state
 * (docs/internals/decisions/0022-rollbacks.md). Such a replica does not vote, lead or continue alone until it knows how
 * far the other copies reach. That position becomes its floor, and normal replication does the rest.
 */
import type { LogPosition } from '../../../raft';
import type { LogKey } from '../../../storage';
import type { Peers } from '../../cluster/types';
import type { MonotonicClock, Timer } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { isBefore, laterOf } from '../raft/positions';
import type { PartitionReplica } from '../replica/partition';
import { type CopyState, KEYS_PER_REQUEST, requestCopyStates } from './copy-states';

const INTERVAL_MS = 100;
const NOTICE_AFTER_MS = 5_000;
const NAMES_MAX = 10;

export interface RollbackGuardOptions {
  readonly clock: MonotonicClock;
  readonly peers: Pick<Peers, 'request' | 'peers' | 'self'>;
  readonly logger: Logger;
  find(key: LogKey): PartitionReplica | undefined;
  all(): Iterable<PartitionReplica>;
}

export class RollbackGuard {
  readonly #options: RollbackGuardOptions;
  /** Suspended replicas, with the responses so far by node id. */
  readonly #suspended = new Map<PartitionReplica, Map<number, CopyState>>();
  /** Replicas that have not stored their floor yet. */
  readonly #behind = new Map<PartitionReplica, LogPosition>();
  /** Nodes with a request in flight. */
  readonly #requested = new Set<number>();
  /** null: the directory is not known to be rolled back. */
  #onCaughtUp: (() => void) | null = null;
  /** Topics that may have had replicas here before the rollback; null: any. */
  #topicIds: ReadonlySet<string> | null = null;
  #knowsTopics = false;
  #noticeAtMs = 0;
  #timer: Timer | null = null;

  constructor(options: RollbackGuardOptions) {
    this.#options = options;
  }

  /** The directory was rolled back. `onCaughtUp` is called when every replica has stored what it lacked. */
  begin(onCaughtUp: () => void): void {
    const { all, clock } = this.#options;
    this.#onCaughtUp = onCaughtUp;
    this.#noticeAtMs = clock.nowMs() + NOTICE_AFTER_MS;
    // A ready leader was elected before the rollback was noticed, by replicas that found its log complete.
    for (const replica of all()) if (!replica.isReady) this.#suspend(replica);
    this.#timer ??= clock.after(0, this.#poll);
  }

  /** The metadata is up to date, and its replicas are about to be opened. Later topics are not affected. */
  limitTo(topicIds: Iterable<string>): void {
    this.#knowsTopics = true;
    if (this.#onCaughtUp !== null) this.#topicIds = new Set(topicIds);
  }

  /** Must be called before the replica joins its Raft group. */
  onCreated(replica: PartitionReplica): void {
    if (this.#onCaughtUp !== null && this.#topicIds?.has(replica.topicId) !== false) this.#suspend(replica);
  }

  close(): void {
    this.#timer?.cancel();
    this.#suspended.clear();
  }

  /** Until the topics are known, the replica is the metadata log, which may have got other voters since. */
  #suspend(replica: PartitionReplica): void {
    if (this.#knowsTopics && this.#otherNodes(replica).length === 0) return;
    replica.membership.suspend();
    this.#suspended.set(replica, new Map());
  }

  /** No assignment names the voters of the metadata log: a longer copy knows them better than this one. */
  #otherNodes(replica: PartitionReplica): readonly number[] {
    const { log, membership } = replica;
    const own = { index: log.lastIndex, term: log.lastTerm };
    const responses = this.#knowsTopics ? [] : [...(this.#suspended.get(replica)?.values() ?? [])];
    const later = responses.flatMap(({ position, voterIds = [] }) =>
      isBefore(own, position) ? voterIds : [],
    );
    return [...membership.possibleVoters, ...later].filter((id) => id !== this.#options.peers.self.nodeId);
  }

  readonly #poll = (): void => {
    const { clock, find, peers } = this.#options;
    for (const [replica, responses] of this.#suspended) {
      if (find(replica.log.key) !== replica) this.#suspended.delete(replica);
      else this.#maybeResume(replica, responses);
    }
    for (const [replica, floor] of this.#behind) {
      const { log } = replica;
      const stored = { index: log.durableIndex, term: log.termAt(log.durableIndex) ?? 0 };
      if (find(log.key) !== replica || !isBefore(stored, floor)) this.#behind.delete(replica);
    }
    if (this.#knowsTopics && this.#suspended.size + this.#behind.size === 0) return this.#end();
    for (const { identity, isHeard } of peers.peers()) if (isHeard) this.#request(identity.nodeId);
    if (clock.nowMs() >= this.#noticeAtMs) this.#reportWaiting();
    this.#timer = clock.after(INTERVAL_MS, this.#poll);
  };

  #end(): void {
    const onCaughtUp = this.#onCaughtUp!;
    this.#timer = this.#onCaughtUp = this.#topicIds = null;
    onCaughtUp();
  }

  /** A node that has responded is queried again only for replicas that are still waiting: it may lead them by now. */
  #request(nodeId: number): void {
    if (this.#requested.has(nodeId) || this.#suspended.size === 0) return;
    const all = [...this.#suspended];
    const unanswered = all.filter(([, responses]) => !responses.has(nodeId));
    const some = (unanswered.length > 0 ? unanswered : all).slice(0, KEYS_PER_REQUEST);
    // Move them to the end of the queue, so that every replica gets its turn.
    for (const [replica, responses] of some)
      if (this.#suspended.delete(replica)) this.#suspended.set(replica, responses);
    const replicas = some.map(([replica]) => replica);
    this.#requested.add(nodeId);
    requestCopyStates(this.#options.peers, nodeId, replicas, (states) => {
      this.#requested.delete(nodeId);
      if (states === null) return;
      for (const [at, [replica, responses]] of some.entries()) {
        responses.set(nodeId, states[at]!);
        if (this.#suspended.get(replica) === responses) this.#maybeResume(replica, responses);
      }
    });
  }

  /** A current leader has all committed entries. Without a leader, any other copy may be the only complete one. */
  #maybeResume(replica: PartitionReplica, responses: ReadonlyMap<number, CopyState>): void {
    const { member } = replica.membership;
    if (member === null) return;
    const others = this.#otherNodes(replica);
    if (!this.#knowsTopics && ![...responses.values()].some(({ voterIds }) => voterIds !== undefined)) return;
    const states = [...responses].filter(([id, { isLeader }]) => isLeader || others.includes(id));
    const term = Math.max(0, ...states.map(([, state]) => state.term));
    const leader = states.find(
      ([, state]) => state.isLeader && state.term >= Math.max(term, member.node.term),
    );
    if (leader === undefined && !others.every((nodeId) => responses.has(nodeId))) return;
    let floor: LogPosition | null = null;
    for (const [, { position }] of leader === undefined ? states : [leader]) floor = laterOf(floor, position);
    this.#suspended.delete(replica);
    if (floor !== null) this.#behind.set(replica, floor);
    replica.membership.resume(floor, term);
  }

  #reportWaiting(): void {
    if (this.#suspended.size === 0) return;
    this.#noticeAtMs = Number.POSITIVE_INFINITY;
    const missing = [...this.#suspended].flatMap(([replica, responses]) =>
      this.#otherNodes(replica).filter((nodeId) => !responses.has(nodeId)),
    );
    const nodes = missing.length === 0 ? 'the other nodes' : `nodes ${[...new Set(missing)].join(', ')}`;
    const names = [...this.#suspended.keys()].slice(0, NAMES_MAX).map(({ name }) => name);
    this.#options.logger.warn(
      `After the rollback, ${this.#suspended.size} replicas (${names.join(', ')}) wait for ${nodes}, ` +
        'which may have records that are missing here. If their disks are lost, start them with empty directories.',
    );
  }
}
