/**
 * The assignor `sticky`: tasks stay where they are or where their state is, as long as no member has more than its
 * share. It does each step in Kafka's order, so that a group gets the same tasks from both.
 */
import type { Assignment } from '../assignors/assignment';
import { JavaQueue } from '../assignors/java-queue';
import { type ProcessLoad, processesOf, type Task } from './process-load';
import { eachTask, NO_TASKS, type OwnedTasks, type TargetTasks } from './tasks';

export interface StreamsMemberToAssign {
  readonly memberId: string;
  readonly processId: string;
  /** The member's current tasks. */
  readonly assigned: OwnedTasks;
  /** How much of the state of each task it has, by subtopology id. */
  readonly stateOffsets: ReadonlyMap<string, ReadonlyMap<number, number>>;
}

export interface StreamsToAssign {
  /** At least one, in the order of `inHashOrder`. */
  readonly members: readonly StreamsMemberToAssign[];
  /** By id, in order. */
  readonly subtopologies: ReadonlyMap<string, { readonly taskCount: number; readonly isStateful: boolean }>;
  /** Number of standby replicas per stateful task. */
  readonly standbyCount: number;
}

/** A member and the process that it belongs to. */
interface Holder {
  readonly memberId: string;
  readonly process: ProcessLoad;
}

const keyOf = (subtopologyId: string, partition: number): string => `${partition} ${subtopologyId}`;

const byText = (one: string, other: string): number => (one < other ? -1 : one > other ? 1 : 0);
const bySubtopology = (one: Task, other: Task): number =>
  byText(one.subtopologyId, other.subtopologyId) || one.partition - other.partition;
const byPartition = (one: Task, other: Task): number =>
  one.partition - other.partition || byText(one.subtopologyId, other.subtopologyId);

export function assignSticky(group: StreamsToAssign): ReadonlyMap<string, TargetTasks> {
  const assignment = new StickyAssignment(group);
  assignment.assignActive();
  assignment.assignStandby();
  return assignment.done();
}

/** The task quota per member that gives an even distribution. */
class Share {
  #taskCount: number;
  #memberCount: number;
  #perMember: number;

  constructor(taskCount: number, memberCount: number) {
    this.#taskCount = taskCount;
    this.#memberCount = memberCount;
    this.#perMember = Math.ceil(taskCount / memberCount);
  }

  allows(count: number): boolean {
    return count < this.#perMember;
  }

  /** Once a member has reached its quota, the remaining tasks are divided among the others. */
  note(count: number): void {
    if (count !== this.#perMember) return;
    this.#memberCount--;
    this.#taskCount -= count;
    this.#perMember = this.#memberCount === 0 ? 0 : Math.ceil(this.#taskCount / this.#memberCount);
  }
}

class StickyAssignment {
  readonly #group: StreamsToAssign;
  readonly #processes: readonly ProcessLoad[];
  /** The current owner of each active task, by task key. */
  readonly #runners = new Map<string, Holder>();
  /** The members that have state for each task, by task key, best candidate first. */
  readonly #copies: ReadonlyMap<string, readonly Holder[]>;
  readonly #activeShare: Share;
  readonly #wholeShare: Share;

  constructor(group: StreamsToAssign) {
    this.#group = group;
    const { members, standbyCount, subtopologies } = group;
    const processes = processesOf(members);
    this.#processes = [...new Set(processes.values())];
    let activeCount = 0;
    let standbyTotal = 0;
    for (const { isStateful, taskCount } of subtopologies.values()) {
      activeCount += taskCount;
      if (isStateful) standbyTotal += taskCount * standbyCount;
    }
    this.#activeShare = new Share(activeCount, members.length);
    this.#wholeShare = new Share(activeCount + standbyTotal, members.length);
    const holders = members.map((member) => ({
      member,
      holder: { memberId: member.memberId, process: processes.get(member.processId)! },
    }));
    for (const { holder, member } of holders) {
      eachTask(member.assigned.active, (subtopologyId, partition) => {
        this.#runners.set(keyOf(subtopologyId, partition), holder);
      });
    }
    this.#copies = copiesOf(holders);
  }

  assignActive(): void {
    const rest: Task[] = [];
    for (const task of this.#tasks(() => true).sort(byPartition)) {
      if (!this.#stays(task, this.#runners.get(task.key))) rest.push(task);
    }
    const others: Task[] = [];
    for (const task of rest) {
      if (!this.#stays(task, leastLoaded(this.#copies.get(task.key) ?? []))) others.push(task);
    }
    const byLoad = this.#byLoad();
    for (const task of others.sort(bySubtopology)) {
      const process = byLoad.poll()!;
      this.#note(process.addToLeastLoaded(task, 'active'));
      byLoad.add(process);
    }
  }

  #stays(task: Task, holder: Holder | undefined): boolean {
    if (holder === undefined) return false;
    const { memberId, process } = holder;
    if (!this.#activeShare.allows(process.countOf(memberId))) return false;
    this.#note(process.add(memberId, task, 'active'));
    return true;
  }

  #note(count: number): void {
    this.#activeShare.note(count);
    this.#wholeShare.note(count);
  }

  assignStandby(): void {
    const { standbyCount } = this.#group;
    if (standbyCount === 0) return;
    const rest: { readonly task: Task; readonly count: number }[] = [];
    for (const task of this.#tasks(({ isStateful }) => isStateful).sort((a, b) => byPartition(b, a))) {
      let count = standbyCount;
      while (count > 0 && this.#staysAsCopy(task)) count--;
      if (count > 0) rest.push({ task, count });
    }
    const byLoad = this.#byLoad();
    for (const { count, task } of rest.sort((a, b) => bySubtopology(b.task, a.task))) {
      // There may be fewer processes than copies.
      for (let at = 0; at < count && this.#copyToLeastLoaded(byLoad, task); at++);
    }
  }

  #staysAsCopy(task: Task): boolean {
    const runner = this.#runners.get(task.key);
    const hasRoom = ({ memberId, process }: Holder): boolean =>
      !process.has(task) && this.#wholeShare.allows(process.countOf(memberId));
    let holder = runner !== undefined && hasRoom(runner) ? runner : undefined;
    if (holder === undefined) {
      const copies = (this.#copies.get(task.key) ?? []).filter(({ process }) => !process.has(task));
      const best = leastLoaded(copies);
      if (best !== undefined && hasRoom(best)) holder = best;
    }
    if (holder === undefined) return false;
    this.#wholeShare.note(holder.process.add(holder.memberId, task, 'standby'));
    return true;
  }

  /** Processes that have the task already are put back in the order in which Kafka does so. */
  #copyToLeastLoaded(byLoad: JavaQueue<ProcessLoad>, task: Task): boolean {
    const having: ProcessLoad[] = [];
    let process = byLoad.poll();
    while (process?.has(task) === true && !byLoad.isEmpty) {
      having.push(process);
      process = byLoad.poll();
    }
    let isFound = false;
    if (process !== undefined) {
      if (!process.has(task)) {
        this.#wholeShare.note(process.addToLeastLoaded(task, 'standby'));
        isFound = true;
      }
      byLoad.add(process);
    }
    for (const other of having.reverse()) byLoad.add(other);
    return isFound;
  }

  #byLoad(): JavaQueue<ProcessLoad> {
    const queue = new JavaQueue<ProcessLoad>((one, other) => one.load - other.load);
    for (const process of this.#processes) queue.add(process);
    return queue;
  }

  #tasks(isWanted: (subtopology: { readonly isStateful: boolean }) => boolean): Task[] {
    const tasks: Task[] = [];
    for (const [subtopologyId, subtopology] of this.#group.subtopologies) {
      if (!isWanted(subtopology)) continue;
      for (let partition = 0; partition < subtopology.taskCount; partition++)
        tasks.push({ key: keyOf(subtopologyId, partition), subtopologyId, partition });
    }
    return tasks;
  }

  done(): ReadonlyMap<string, TargetTasks> {
    const targets = new Map<string, TargetTasks>();
    for (const process of this.#processes) {
      for (const [memberId, { active, standby }] of process.tasksByMember()) {
        targets.set(memberId, { ...NO_TASKS, active: assignmentOf(active), standby: assignmentOf(standby) });
      }
    }
    return targets;
  }
}

function assignmentOf(tasks: readonly Task[]): Assignment {
  const partitions = new Map<string, number[]>();
  for (const { partition, subtopologyId } of [...tasks].sort(bySubtopology)) {
    const known = partitions.get(subtopologyId);
    if (known === undefined) partitions.set(subtopologyId, [partition]);
    else known.push(partition);
  }
  return partitions;
}

/** Members with a standby task come before those that only have its state, and more state before less. */
function copiesOf(
  holders: readonly { readonly holder: Holder; readonly member: StreamsMemberToAssign }[],
): ReadonlyMap<string, readonly Holder[]> {
  const found = new Map<string, { holder: Holder; isStandby: boolean; offset: number }[]>();
  const add = (key: string, holder: Holder, isStandby: boolean, offset: number): void => {
    const copies = found.get(key);
    if (copies === undefined) found.set(key, [{ holder, isStandby, offset }]);
    else copies.push({ holder, isStandby, offset });
  };
  for (const { holder, member } of holders) {
    const { assigned, stateOffsets } = member;
    eachTask(assigned.standby, (subtopologyId, partition) => {
      const offset = stateOffsets.get(subtopologyId)?.get(partition) ?? 0;
      add(keyOf(subtopologyId, partition), holder, true, offset);
    });
    eachTask(stateOffsets, (subtopologyId, partition, offset) => {
      if (assigned.standby.get(subtopologyId)?.has(partition) === true) return;
      add(keyOf(subtopologyId, partition), holder, false, offset);
    });
  }
  return new Map(
    [...found].map(([key, copies]) => {
      copies.sort((a, b) => Number(b.isStandby) - Number(a.isStandby) || b.offset - a.offset);
      return [key, copies.map(({ holder }) => holder)];
    }),
  );
}

/** As in Kafka, a later candidate wins only if both it and its process have a lower load. */
function leastLoaded(holders: readonly Holder[]): Holder | undefined {
  let best: Holder | undefined;
  let processLoad = 0;
  let ownLoad = 0;
  for (const holder of holders) {
    const { load } = holder.process;
    const own = holder.process.countOf(holder.memberId);
    if (best !== undefined && !(load < processLoad && own < ownLoad)) continue;
    best = holder;
    processLoad = load;
    ownLoad = own;
  }
  return best;
}
