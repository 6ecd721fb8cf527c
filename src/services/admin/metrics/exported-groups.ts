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

/** All groups that have members or a lag, and the empty ones that have committed last. */
export class ExportedGroups {
  /** Includes the omitted groups. */
  readonly countByState = new Map<string, number>();
  omittedCount = 0;
  /** By id: during a scrape a group may be created again or move to another broker. */
  readonly #groups = new Map<string, ExportedGroup>();
  readonly #empty: EmptyGroup[] = [];
  #offsetCount = 0;

  /** @param offsetCountMax  For all empty groups together. The group that reaches it is exported whole. */
  constructor(
    private readonly offsetCountMax: number,
    private readonly lags: (entry: ExportedGroup) => boolean,
  ) {}

  /** Yields after each group, so that other work can run meanwhile. */
  *choose(brokers: readonly RunningBroker[]): Generator<null> {
    for (const broker of brokers) {
      for (const group of broker.services.groups.views()) {
        if (!this.#groups.has(group.groupId)) this.#add(group, broker);
        yield null;
      }
    }
    if (this.#offsetCount > this.offsetCountMax) this.#omitOldest();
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
    this.#empty.push(entry);
    this.#offsetCount += entry.offsetCount;
    if (this.#offsetCount > 1.25 * this.offsetCountMax) this.#omitOldest();
  }

  #omitOldest(): void {
    this.#empty.sort((one, other) => other.committedAtMs - one.committedAtMs);
    let [keptCount, offsetCount] = [0, 0];
    while (keptCount < this.#empty.length && offsetCount < this.offsetCountMax)
      offsetCount += this.#empty[keptCount++]!.offsetCount;
    this.#offsetCount = Math.min(offsetCount, this.offsetCountMax);
    for (const entry of this.#empty.splice(keptCount)) {
      entry.hasOnlyTotals = this.lags(entry);
      if (entry.hasOnlyTotals) continue;
      this.#groups.delete(entry.group.groupId);
      this.omittedCount++;
    }
  }
}
