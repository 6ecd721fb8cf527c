/** An application process during assignment. Its members share it, and it may host each task only once. */
import { inComputedOrder, inHashOrder, stringHash } from '../assignors/hash-order';
import { JavaQueue } from '../assignors/java-queue';

export interface Task {
  /** Unique among the tasks of the group. */
  readonly key: string;
  readonly subtopologyId: string;
  readonly partition: number;
}

interface MemberLoad {
  readonly memberId: string;
  count: number;
}

interface MemberTasks {
  readonly active: Task[];
  readonly standby: Task[];
}

export class ProcessLoad {
  readonly #tasks = new Set<string>();
  readonly #members = new Map<string, MemberTasks>();
  /** Members by load; null after a task was assigned to a specific member. */
  #byLoad: JavaQueue<MemberLoad> | null = null;
  #taskCount = 0;

  addMember(memberId: string): void {
    this.#members.set(memberId, { active: [], standby: [] });
  }

  /** Tasks per member. */
  get load(): number {
    return this.#taskCount / this.#members.size;
  }

  countOf(memberId: string): number {
    const { active, standby } = this.#members.get(memberId)!;
    return active.length + standby.length;
  }

  has({ key }: Task): boolean {
    return this.#tasks.has(key);
  }

  /** Returns how many tasks the member has now. */
  add(memberId: string, task: Task, role: keyof MemberTasks): number {
    this.#byLoad = null;
    return this.#add(memberId, task, role);
  }

  addToLeastLoaded(task: Task, role: keyof MemberTasks): number {
    this.#byLoad ??= this.#ordered();
    const member = this.#byLoad.poll()!;
    member.count = this.#add(member.memberId, task, role);
    this.#byLoad.add(member);
    return member.count;
  }

  tasksByMember(): ReadonlyMap<string, MemberTasks> {
    return this.#members;
  }

  #add(memberId: string, task: Task, role: keyof MemberTasks): number {
    this.#taskCount++;
    this.#tasks.add(task.key);
    this.#members.get(memberId)![role].push(task);
    return this.countOf(memberId);
  }

  #ordered(): JavaQueue<MemberLoad> {
    const queue = new JavaQueue<MemberLoad>((one, other) => one.count - other.count);
    for (const memberId of inHashOrder(this.#members.keys(), stringHash))
      queue.add({ memberId, count: this.countOf(memberId) });
    return queue;
  }
}

/** By id, in the order in which Kafka gives them tasks. */
export function processesOf(
  members: readonly { readonly memberId: string; readonly processId: string }[],
): ReadonlyMap<string, ProcessLoad> {
  const processes = new Map<string, ProcessLoad>();
  for (const { memberId, processId } of members) {
    const process = processes.get(processId) ?? new ProcessLoad();
    process.addMember(memberId);
    processes.set(processId, process);
  }
  const processIds = members.map(({ processId }) => processId);
  const ordered = inComputedOrder(processIds, stringHash, members.length);
  return new Map(ordered.map((processId) => [processId, processes.get(processId)!]));
}
