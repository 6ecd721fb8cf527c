/** Lends Kafka clients the file descriptors that the other parts of a `DescriptorPlan` do not use. */
import type { DescriptorPlan } from './descriptor-plan';

/** One part of the plan, as its user sees it. */
export interface DescriptorShare {
  /** The most descriptors that the part may have now. What it has already is never taken back. */
  limit(): number;
  /** Names the source of the part's current use, in place of an earlier one. It is called often. */
  track(usedCount: () => number): void;
}

export const fixedShare = (count: number): DescriptorShare => ({ limit: () => count, track() {} });

/** What an explicit `max.connections` leaves of `ownCount`, beside the allowance for the runtime. */
const OWN_SHARE_MIN = 1 / 5;
const OWN_COUNT_MIN = 16;
const CONNECTIONS_MAX = 2 ** 31 - 1;

export class DescriptorLedger {
  readonly segmentFiles: DescriptorShare;
  readonly heldConnections: DescriptorShare;
  readonly adminConnections: DescriptorShare;
  readonly #apiConnections: ReadonlyMap<string, DescriptorShare>;
  readonly #plan: DescriptorPlan;
  /** For each part, what it could lend now. */
  readonly #lenders: (() => number)[] = [];
  #lendableCountMax = 0;
  #clientCount = (): number => 0;

  /** @param apis  The names of the HTTP APIs that the plan has counted. */
  constructor(plan: DescriptorPlan, apis: readonly string[] = []) {
    this.#plan = plan;
    this.segmentFiles = this.#share(plan.segmentFiles, 1 / 16, 16);
    this.heldConnections = this.#share(plan.heldConnections, 1 / 4, 12);
    this.adminConnections = this.#share(plan.adminConnections, 1 / 4, 12);
    this.#apiConnections = new Map(apis.map((name) => [name, this.#share(plan.apiConnections, 1 / 8, 12)]));
  }

  apiConnections(name: string): DescriptorShare {
    return this.#apiConnections.get(name) ?? fixedShare(this.#plan.apiConnections);
  }

  trackClients(count: () => number): void {
    this.#clientCount = count;
  }

  /** The Kafka clients that fit now. @param isRequested  The user has set `max.connections`. */
  clientLimit(isRequested: boolean): number {
    return this.#clientsWith(this.#lendableCount(), isRequested);
  }

  /** The same while all other parts are idle. */
  clientLimitMax(isRequested: boolean): number {
    return this.#clientsWith(this.#lendableCountMax, isRequested);
  }

  #clientsWith(lentCount: number, isRequested: boolean): number {
    const { connections, ownCount } = this.#plan;
    const keptCount = isRequested ? Math.max(Math.floor(ownCount * OWN_SHARE_MIN), OWN_COUNT_MIN) : ownCount;
    return Math.min(connections + lentCount + ownCount - keptCount, CONNECTIONS_MAX);
  }

  #lendableCount(): number {
    let count = 0;
    for (const lendable of this.#lenders) count += lendable();
    return count;
  }

  /** The part never lends `keptShare` of its descriptors, or at least `keptCountMin`, so it can always work. */
  #share(plannedCount: number, keptShare: number, keptCountMin: number): DescriptorShare {
    const keptCount = Math.max(Math.floor(plannedCount * keptShare), keptCountMin);
    let usedCount = (): number => 0;
    const lendable = (): number => Math.max(0, plannedCount - Math.max(keptCount, usedCount()));
    this.#lenders.push(lendable);
    this.#lendableCountMax += lendable();
    return {
      limit: () => {
        const borrowedCount = this.#clientCount() - this.#plan.connections;
        if (borrowedCount <= 0) return plannedCount;
        const freeCount = Math.max(0, this.#lendableCount() - borrowedCount);
        return plannedCount - Math.max(0, lendable() - freeCount);
      },
      track: (count) => {
        usedCount = count;
      },
    };
  }
}
