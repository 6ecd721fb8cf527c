import { Deadline } from '../../deadlines';
import type { GroupContext, Step } from '../context';

/**
 * `join` and `sync` apply to classic members of a consumer group. `initial-rebalance` applies to a streams group as
 * a whole.
 */
export type TimeoutKind = 'session' | 'revoke' | 'join' | 'sync' | 'initial-rebalance';

/** Timers of one group, by member and kind. They are not persisted: a new coordinator restarts them. */
export class MemberDeadlines {
  readonly #members = new Map<string, Map<TimeoutKind, Deadline>>();

  constructor(private readonly groupId: string) {}

  /** Replaces a running timer of the same kind. */
  set(context: GroupContext, memberId: string, kind: TimeoutKind, delayMs: number, onEnd: () => Step): void {
    let own = this.#members.get(memberId);
    if (own === undefined) {
      own = new Map();
      this.#members.set(memberId, own);
    }
    const run = (): void => context.run(onEnd);
    const known = own.get(kind);
    const deadline =
      known ?? new Deadline(run, kind === 'initial-rebalance' ? null : { groupId: this.groupId, memberId });
    deadline.run = run;
    if (known === undefined) own.set(kind, deadline);
    if (kind === 'initial-rebalance') context.deadlines.setDelay(deadline, delayMs);
    else context.deadlines.set(deadline, delayMs);
  }

  retained(): readonly unknown[] {
    return [this.#members];
  }

  has(memberId: string, kind: TimeoutKind): boolean {
    return this.#members.get(memberId)?.get(kind)?.isWaiting === true;
  }

  cancel({ deadlines }: GroupContext, memberId: string, kind: TimeoutKind): void {
    const deadline = this.#members.get(memberId)?.get(kind);
    if (deadline !== undefined) deadlines.cancel(deadline);
  }

  /** Cancels all timers of a member. */
  remove({ deadlines }: GroupContext, memberId: string): void {
    for (const deadline of this.#members.get(memberId)?.values() ?? []) deadlines.cancel(deadline);
    this.#members.delete(memberId);
  }

  clear(context: GroupContext): void {
    for (const memberId of [...this.#members.keys()]) this.remove(context, memberId);
  }
}
