/** Chooses the groups that get series of their own. An old broker can have hundreds of thousands without members. */
import type { RunningBroker } from '../../../broker/broker';
import type { GroupView } from '../../../coordinator/group/types';

export interface ExportedGroup {
  readonly group: Pick<GroupView, 'groupId' | 'memberCount'>;
  readonly broker: RunningBroker;
  /** It has no series for single partitions. */
  readonly hasOnlyTotals: boolean;
}

/** The highest value of the setting, which no broker reaches. */
const NO_LIMIT = 2 ** 31 - 1;

interface EmptyGroup {
  readonly groupId: string;
  readonly committedAtMs: number;
  /** At least 1, since a group without offsets has a series too. */
  readonly offsetCount: number;
}

/**
 * All groups that have members or a lag, and the empty ones that have committed last. Several scrapes may run on a broker
 * that is full of groups, so by default it keeps only one map entry for an empty group.
 */
export class ExportedGroups {
  /** Includes the omitted groups. */
  readonly countByState = new Map<string, number>();
  omittedCount = 0;
  /** By id: during a scrape a group may be created again or move to another broker. */
  readonly #brokers = new Map<string, RunningBroker>();
  readonly #memberCounts = new Map<string, number>();
  readonly #withOnlyTotals = new Set<string>();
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
        if (!this.#brokers.has(group.groupId)) this.#add(group, broker);
        yield null;
      }
    }
    if (this.#offsetCount > this.offsetCountMax) this.#omitOldest();
  }

  *values(): Generator<ExportedGroup> {
    for (const groupId of this.#brokers.keys()) yield this.#get(groupId);
  }

  #get(groupId: string): ExportedGroup {
    return {
      group: { groupId, memberCount: this.#memberCounts.get(groupId) ?? 0 },
      broker: this.#brokers.get(groupId)!,
      hasOnlyTotals: this.#withOnlyTotals.has(groupId),
    };
  }

  #add(group: GroupView, broker: RunningBroker): void {
    this.countByState.set(group.state, (this.countByState.get(group.state) ?? 0) + 1);
    const { groupId, memberCount } = group;
    this.#brokers.set(groupId, broker);
    if (memberCount > 0) this.#memberCounts.set(groupId, memberCount);
    if (memberCount > 0 || this.offsetCountMax === NO_LIMIT) return;
    const entry = { groupId, committedAtMs: 0, offsetCount: 0 };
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
    for (const { groupId } of this.#empty.splice(keptCount)) {
      if (this.lags(this.#get(groupId))) this.#withOnlyTotals.add(groupId);
      else {
        this.#brokers.delete(groupId);
        this.omittedCount++;
      }
    }
  }
}
