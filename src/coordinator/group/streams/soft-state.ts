/** State of a streams group that is not persisted: a new coordinator rebuilds it from heartbeats. */
import type { MetadataImage } from '../../../metadata/types';
import type { ConfiguredTopology } from './configure';
import type { TaskOffset } from './types';

export type Offsets = ReadonlyMap<string, ReadonlyMap<number, number>>;

/** Offsets of the tasks for which a member has state. */
export interface ReportedOffsets {
  readonly state: Offsets;
  readonly end: Offsets;
}

export const NOTHING_REPORTED: ReportedOffsets = { state: new Map(), end: new Map() };

/** The topology, configured against the topics that existed at the time. */
export interface Configured {
  readonly topology: ConfiguredTopology;
  readonly topicsByName: MetadataImage['topicsByName'];
}

export class SoftState {
  readonly #offsets = new Map<string, ReportedOffsets>();
  #configured: Configured | null = null;
  #stoppedBy: string | null = null;
  #endpointsEpoch = 0;

  get configured(): Configured | null {
    return this.#configured;
  }

  /** The member that requested the application's shutdown; null if none did. */
  get stoppedBy(): string | null {
    return this.#stoppedBy;
  }

  /** Changes when members must be sent new endpoint information. */
  get endpointsEpoch(): number {
    return this.#endpointsEpoch;
  }

  retained(): readonly unknown[] {
    return [this.#offsets, this.#configured?.topology];
  }

  offsetsOf(memberId: string): ReportedOffsets {
    return this.#offsets.get(memberId) ?? NOTHING_REPORTED;
  }

  configure(configured: Configured): void {
    this.#configured = configured;
  }

  stopAll(memberId: string): void {
    this.#stoppedBy ??= memberId;
  }

  report(memberId: string, offsets: ReportedOffsets): void {
    this.#offsets.set(memberId, offsets);
  }

  moveEndpoints(epoch: number): void {
    this.#endpointsEpoch = epoch;
  }

  forget(memberId: string, isLast: boolean): void {
    this.#offsets.delete(memberId);
    if (isLast) this.#stoppedBy = null;
  }
}

/** null if a task is named twice. */
export function offsetsByTask(offsets: readonly TaskOffset[]): Offsets | null {
  const tasks = new Map<string, Map<number, number>>();
  for (const { offset, partition, subtopologyId } of offsets) {
    const partitions = tasks.get(subtopologyId) ?? new Map<number, number>();
    if (partitions.has(partition)) return null;
    partitions.set(partition, offset);
    tasks.set(subtopologyId, partitions);
  }
  return tasks;
}
