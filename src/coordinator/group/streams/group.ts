import type { MachineRecord } from '../../../replicated/machine';
import { type CommittedTopic, ReconcilingGroup } from '../modern/reconciling-group';
import { newMember, type StreamsMember } from './member';
import { groupTombstones } from './records';
import { SoftState } from './soft-state';
import { type GroupEpoch, NEW_GROUP } from './stored';
import { eachTask, NO_TASKS, type Role, roles, type TargetTasks } from './tasks';
import { readersOf } from './topology';
import type { StreamsGroupState, Topology } from './types';

/** A group to which the broker assigns the tasks of a Kafka Streams application (KIP-1071). */
export class StreamsGroup extends ReconcilingGroup<StreamsMember, TargetTasks> {
  readonly type = 'streams';
  readonly emptyTarget = NO_TASKS;
  stored: GroupEpoch = NEW_GROUP;
  readonly softState = new SoftState();
  #topology: Topology | null = null;
  /** By topic, the subtopology that reads it. */
  #readers: ReadonlyMap<string, string> = new Map();
  /** How many members of a process have each task, by role. The key is that of `taskKey`. */
  readonly #processes: Readonly<Record<Role, Map<string, Map<string, number>>>> = {
    active: new Map(),
    standby: new Map(),
    warmup: new Map(),
  };

  get epoch(): number {
    return this.stored.epoch;
  }

  get topology(): Topology | null {
    return this.#topology;
  }

  set topology(topology: Topology | null) {
    this.#topology = topology;
    this.#readers = topology === null ? new Map() : readersOf(topology);
  }

  get state(): StreamsGroupState {
    if (this.memberCount === 0) return 'Empty';
    if (this.#topology?.epoch !== this.stored.validatedTopologyEpoch) return 'NotReady';
    return this.rebalanceState;
  }

  override retained(): readonly unknown[] {
    return [...super.retained(), this.stored, this.softState, this.#topology, this.#readers, this.#processes];
  }

  /** The process that runs a task or has not revoked it yet. */
  runnerOf(subtopologyId: string, partition: number): string | undefined {
    const [runner] = this.#processes.active.get(taskKey(subtopologyId, partition))?.keys() ?? [];
    return runner;
  }

  isOnProcess(role: Role, processId: string, subtopologyId: string, partition: number): boolean {
    return this.#processes[role].get(taskKey(subtopologyId, partition))?.has(processId) === true;
  }

  override remove(memberId: string): void {
    if (!this.members.has(memberId)) return;
    super.remove(memberId);
    this.softState.forget(memberId, this.memberCount === 0);
  }

  protected newMember(memberId: string): StreamsMember {
    return newMember(memberId);
  }

  protected override index(member: StreamsMember): void {
    this.#count(member, 1);
  }

  protected override unindex(member: StreamsMember): void {
    this.#count(member, -1);
  }

  #count({ assigned, processId, revoking }: StreamsMember, change: 1 | -1): void {
    for (const role of roles) {
      const tasks = this.#processes[role];
      for (const owned of [assigned[role], revoking[role]]) {
        eachTask(owned, (subtopologyId, partition) => {
          const key = taskKey(subtopologyId, partition);
          const processes = tasks.get(key) ?? new Map<string, number>();
          const count = (processes.get(processId) ?? 0) + change;
          if (count > 0) processes.set(processId, count);
          else processes.delete(processId);
          if (processes.size > 0) tasks.set(key, processes);
          else tasks.delete(key);
        });
      }
    }
  }

  isSubscribed(topicName: string): boolean {
    return this.memberCount > 0 && this.#readers.has(topicName);
  }

  /** A member owns a partition through the active task of the subtopology that reads the topic. */
  protected ownedSince(
    { assigned, revoking }: StreamsMember,
    { name }: CommittedTopic,
    partition: number,
  ): number | undefined {
    const reader = this.#readers.get(name) ?? '';
    return assigned.active.get(reader)?.get(partition) ?? revoking.active.get(reader)?.get(partition);
  }

  tombstones(): readonly MachineRecord[] {
    return groupTombstones(this.groupId, [...this.members.keys()]);
  }
}

const taskKey = (subtopologyId: string, partition: number): string => `${partition} ${subtopologyId}`;
