/**
 * Limits the elections that run at the same time. When a node fails, thousands of partitions lose their
 * leader together; if all campaigned at once, every election would be slow.
 */
import type { RaftMember } from './member';

/**
 * Limit on concurrent elections for partitions in use. Each step of an election waits for a turn of a busy event loop
 * or for an fsync, and all running elections share that wait.
 */
const IN_USE_MAX = 512;
/** The limit for all other partitions, so that they leave time for those that are written to. */
const OTHERS_MAX = 8;
/** An election that takes longer is waiting for an unresponsive node, and no longer counts toward the limit. */
const SLOW_TICKS = 5;
/** After an urgent election, other work waits for this long, while clients look for their next leaders. */
const HURRY_TICKS = 5;
/** A member that is still queued after this time campaigns anyway. */
const MAX_WAIT_TICKS = 20;

export class Elections {
  readonly #inUse: RaftMember[] = [];
  readonly #others: RaftMember[] = [];
  /** Members that campaign, with the tick in which each began, oldest first. */
  readonly #running = new Map<RaftMember, number>();
  /** The same for groups in which another node campaigns. */
  readonly #watched = new Map<RaftMember, number>();
  #tickCount = HURRY_TICKS;
  #hurriedTick = 0;

  /** No election is running or queued, and no urgent one ended recently, so there is time for other work. */
  get isCalm(): boolean {
    if (this.#running.size + this.#inUse.length + this.#others.length + this.#watched.size > 0) return false;
    return this.#tickCount - this.#hurriedTick >= HURRY_TICKS;
  }

  /** Records that another member of the same Raft group is campaigning. */
  watch(member: RaftMember): void {
    this.#watched.set(member, this.#tickCount);
  }

  /** Marks the running elections as urgent, because clients are waiting for them. */
  hurry(): void {
    this.#hurriedTick = this.#tickCount;
  }

  /** Queues a campaign for `member`. Partitions in use come first. */
  plan(member: RaftMember, isInUse: boolean): void {
    const waiting = isInUse ? this.#inUse : this.#others;
    waiting.push(member);
    this.#beginNext();
    if (waiting[waiting.length - 1] === member) member.expectLeader(MAX_WAIT_TICKS);
  }

  /** Role, term or leader of this member changed: its election may be over. */
  noteLeadership(member: RaftMember): void {
    const { node } = member;
    const isOver = node.role === 'leader' ? node.isTermCommitted : node.leader !== null;
    if (!isOver) return;
    this.#watched.delete(member);
    if (this.#running.delete(member)) this.#beginNext();
  }

  tick(): void {
    this.#tickCount++;
    for (const elections of [this.#running, this.#watched]) {
      for (const [member, begunTick] of elections) {
        if (this.#tickCount - begunTick < SLOW_TICKS) break;
        elections.delete(member);
      }
    }
    this.#beginNext();
  }

  close(): void {
    this.#inUse.length = 0;
    this.#others.length = 0;
    this.#running.clear();
    this.#watched.clear();
  }

  #beginNext(): void {
    this.#begin(this.#inUse, IN_USE_MAX);
    if (this.#inUse.length === 0) this.#begin(this.#others, OTHERS_MAX);
  }

  #begin(waiting: RaftMember[], countMax: number): void {
    while (this.#running.size < countMax) {
      const member = waiting.shift();
      if (member === undefined) return;
      // Without a connected majority an election cannot succeed; the next connection restarts it.
      if (member.node.leader !== null || !member.node.needsTime) continue;
      this.#running.set(member, this.#tickCount);
      member.expectLeader(0);
    }
  }
}
