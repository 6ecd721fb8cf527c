/** Checks the history of a group with one partition, whose members are numbered in the order of their starts. */

/** In the order in which the test has seen them. Every commit has an offset of its own. */
export type GroupEvent =
  /** An administrator has begun to remove all members. */
  | { readonly kind: 'removal' }
  | { readonly kind: 'assigned'; readonly member: number }
  | { readonly kind: 'committing'; readonly member: number; readonly offset: number }
  | { readonly kind: 'accepted'; readonly member: number; readonly offset: number }
  /** The group's offset, read while no commit was pending; null: it has none. */
  | { readonly kind: 'stored'; readonly offset: number | null };

/** @param canDisplace  A new member takes the place of a live one, as a static member of a classic group does. */
export function memberProblems(history: readonly GroupEvent[], canDisplace: boolean): string[] {
  const problems: string[] = [];
  let owner = -1;
  let isRemoved = true;
  /** The commits that began when a later member already had the partition, and that member. */
  const late = new Map<number, number>();
  /** What the group may have stored. A commit that was reported as failed may still have been applied. */
  let possible = new Set<number | null>([null]);
  let unacknowledged: number[] = [];
  for (const event of history) {
    if (event.kind === 'removal') isRemoved = true;
    else if (event.kind === 'assigned') {
      if (!isRemoved && !canDisplace)
        problems.push(`member ${event.member} got the partition while member ${owner} had it`);
      [owner, isRemoved, unacknowledged] = [event.member, false, []];
    } else if (event.kind === 'committing') {
      if (event.member < owner) late.set(event.offset, owner);
      else unacknowledged.push(event.offset);
      if (event.member >= owner) possible.add(event.offset);
    } else if (event.kind === 'accepted') {
      const { member, offset } = event;
      if (late.has(offset))
        problems.push(
          `member ${member} committed ${offset} after member ${late.get(offset)} got the partition`,
        );
      // The response to an earlier member may arrive after its successor's commit, which it must not replace.
      if (member < owner) continue;
      unacknowledged = unacknowledged.filter((one) => one !== offset);
      possible = new Set([offset, ...unacknowledged]);
    } else if (!possible.has(event.offset))
      problems.push(`the group's offset is ${event.offset} instead of ${[...possible].join(' or ')}`);
  }
  return problems;
}
