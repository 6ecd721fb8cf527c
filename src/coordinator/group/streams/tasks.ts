/** A task runs one subtopology of an application for one partition number. */
import { type Assignment, NOTHING, sameAssignment } from '../assignors/assignment';
import { OWNS_NOTHING, type Owned, sameOwned } from '../modern/owned';

/**
 * An active task reads and writes records. A standby task keeps a copy of the state of an active one; a warmup task
 * makes such a copy, because its member is to run the active task soon.
 */
export type Role = 'active' | 'standby' | 'warmup';

export const roles: readonly Role[] = ['active', 'standby', 'warmup'];

/** By role and subtopology id. Only active tasks have epochs; the others have 0. */
export type OwnedTasks = Readonly<Record<Role, Owned>>;
export type TargetTasks = Readonly<Record<Role, Assignment>>;

export const byRole = <Of>(of: (role: Role) => Of): Readonly<Record<Role, Of>> => ({
  active: of('active'),
  standby: of('standby'),
  warmup: of('warmup'),
});

export const OWNS_NO_TASKS: OwnedTasks = byRole(() => OWNS_NOTHING);
export const NO_TASKS: TargetTasks = byRole(() => NOTHING);

export const sameOwnedTasks = (one: OwnedTasks, other: OwnedTasks): boolean =>
  roles.every((role) => sameOwned(one[role], other[role]));

export const sameTargetTasks = (one: TargetTasks, other: TargetTasks): boolean =>
  roles.every((role) => sameAssignment(one[role], other[role]));

export const hasTask = (owned: Owned, subtopologyId: string, partition: number): boolean =>
  owned.get(subtopologyId)?.has(partition) === true;

/** Tasks that are being distributed. */
export class TaskDraft {
  readonly #tasks = new Map<string, Map<number, number>>();

  get isEmpty(): boolean {
    return this.#tasks.size === 0;
  }

  has(subtopologyId: string, partition: number): boolean {
    return hasTask(this.#tasks, subtopologyId, partition);
  }

  add(subtopologyId: string, partition: number, since = 0): void {
    const partitions = this.#tasks.get(subtopologyId);
    if (partitions === undefined) this.#tasks.set(subtopologyId, new Map([[partition, since]]));
    else partitions.set(partition, since);
  }

  remove(subtopologyId: string, partition: number): void {
    const partitions = this.#tasks.get(subtopologyId);
    partitions?.delete(partition);
    if (partitions?.size === 0) this.#tasks.delete(subtopologyId);
  }

  /** Do not change the draft afterwards. */
  done(): Owned {
    return this.#tasks;
  }
}

/** Calls `visit` for each task. */
export function eachTask(
  owned: Owned,
  visit: (subtopologyId: string, partition: number, since: number) => void,
): void {
  for (const [subtopologyId, partitions] of owned) {
    for (const [partition, since] of partitions) visit(subtopologyId, partition, since);
  }
}
