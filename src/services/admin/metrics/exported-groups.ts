/** Chooses the groups that get series of their own. An old broker can have hundreds of thousands without members. */
import type { RunningBroker } from '../../../broker/broker';
import type { GroupView } from '../../../coordinator/group/types';

export interface ExportedGroup {
  readonly group: GroupView;
  readonly broker: RunningBroker;
  /** It has no series for single partitions. */
  hasOnlyTotals: boolean;
}

interface EmptyGroup extends ExportedGroup {
  readonly committedAtMs: number;
  /** At least 1, since a group without offsets has a series too. */
  readonly offsetCount: number;
}

/** Keeps the groups that have committed last. The group that reaches the limit is kept whole. */
class LatestGroups {
  readonly #groups: EmptyGroup[] = [];
  #offsetCount = 0;

  constructor(
    private readonly offsetCountMax: number,
    private readonly onDropped: (entry: EmptyGroup) => void,
  ) {}

  add(entry: EmptyGroup): void {
    this.#groups.push(entry);
    this.#offsetCount += entry.offsetCount;
    if (this.#offsetCount > 1.25 * this.offsetCountMax) this.dropOldest();
  }

  dropOldest(): void {
    this.#groups.sort((one, other) => other.committedAtMs - one.committedAtMs);
    let [keptCount, offsetCount] = [0, 0];
    while (keptCount < this.#groups.length && offsetCount < this.offsetCountMax)
      offsetCount += this.#groups[keptCount++]!.offsetCount;
    this.#offsetCount = Math.min(offsetCount, this.offsetCountMax);
    for (const entry of this.#groups.splice(keptCount)) this.onDropped(entry);
  }
}

/** All groups that have members or a lag, and the empty ones that have committed last. */
export class ExportedGroups {
  /** Includes the omitted groups. */
  readonly countByState = new Map<string, number>();
  omittedCount = 0;
  /** By id: during a scrape a group may be created again or move to another broker. */
  readonly #groups = new Map<string, ExportedGroup>();
  readonly #empty: LatestGroups;
  /** They have a limit of their own, so that finished jobs cannot displace a consumer that has stopped. */
  readonly #olderLagging: LatestGroups;

  constructor(offsetCountMax: number, lags: (entry: ExportedGroup) => boolean) {
    this.#olderLagging = new LatestGroups(offsetCountMax, (entry) => {
      entry.hasOnlyTotals = true;
    });
    this.#empty = new LatestGroups(offsetCountMax, (entry) => {
      if (lags(entry)) return this.#olderLagging.add(entry);
      this.#groups.delete(entry.group.groupId);
      this.omittedCount++;
    });
  }

  /** Yields after each group, so that other work can run meanwhile. */
  *choose(brokers: readonly RunningBroker[]): Generator<null> {
    for (const broker of brokers) {
      for (const group of broker.services.groups.views()) {
        if (!this.#groups.has(group.groupId)) this.#add(group, broker);
        yield null;
      }
    }
    this.#empty.dropOldest();
    this.#olderLagging.dropOldest();
  }

  values(): Iterable<ExportedGroup> {
    return this.#groups.values();
  }

  #add(group: GroupView, broker: RunningBroker): void {
    this.countByState.set(group.state, (this.countByState.get(group.state) ?? 0) + 1);
    const entry = { group, broker, hasOnlyTotals: false, committedAtMs: 0, offsetCount: 0 };
    this.#groups.set(group.groupId, entry);
    if (group.memberCount > 0) return;
    for (const partitions of group.offsets.values()) {
      entry.offsetCount += partitions.size;
      for (const { commitTimestampMs } of partitions.values())
        entry.committedAtMs = Math.max(entry.committedAtMs, commitTimestampMs);
    }
    entry.offsetCount ||= 1;
    this.#empty.add(entry);
  }
}
