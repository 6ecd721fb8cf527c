/** Transfers leaderships: to other brokers when this one stops, and back to the preferred replicas. */

import type { MonotonicClock, Timer } from '../../host/host';
import type { PartitionRegistry } from '../../partition/hosted/partitions';
import type { Succession } from './succession';
import type { Transfers } from './transfers';

export interface LeadershipsOptions {
  readonly nodeId: number;
  readonly registry: Pick<PartitionRegistry, 'all'>;
  readonly transfers: Transfers;
  readonly succession: Pick<Succession, 'mayLead' | 'successorsOf'>;
  readonly clock: MonotonicClock;
  /** `leader.imbalance.check.interval.seconds`; null: no rebalancing (`auto.leader.rebalance.enable`). */
  readonly balanceIntervalMs: number | null;
}

export class Leaderships {
  readonly #options: LeadershipsOptions;
  #timer: Timer | null = null;
  #balanceIntervalMs: number | null = null;
  #isClosed = false;

  constructor(options: LeadershipsOptions) {
    this.#options = options;
    this.setBalanceInterval(options.balanceIntervalMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /**
   * `done` when this broker leads no partition that another one could lead, when no leadership has moved for
   * `stalledMsMax`, or after `timeoutMs`.
   */
  handOver(stalledMsMax: number, timeoutMs: number, done: () => void): void {
    this.close();
    const { clock, registry, succession, transfers } = this.#options;
    const startMs = clock.nowMs();
    let movedAtMs = startMs;
    let missing = 1;
    const check = (): void => {
      const leftMs = Math.min(movedAtMs + stalledMsMax, startMs + timeoutMs) - clock.nowMs();
      if (leftMs >= 1) timer = clock.after(leftMs, check);
      else {
        missing = Number.POSITIVE_INFINITY;
        done();
      }
    };
    let timer = clock.after(Math.min(stalledMsMax, timeoutMs), check);
    const over = (isMoved: boolean): void => {
      if (isMoved) movedAtMs = clock.nowMs();
      if (--missing > 0) return;
      timer.cancel();
      done();
    };
    for (const replica of registry.all()) {
      if (!replica.isLeader) continue;
      missing++;
      transfers.moveToAny(replica, succession.successorsOf(replica), timeoutMs, over);
    }
    transfers.hurry();
    over(false);
  }

  setBalanceInterval(intervalMs: number | null): void {
    if (intervalMs === this.#balanceIntervalMs) return;
    this.#balanceIntervalMs = intervalMs;
    this.#timer?.cancel();
    if (intervalMs !== null && !this.#isClosed) this.#planBalance(intervalMs);
  }

  #planBalance(balanceIntervalMs: number): void {
    const { clock, nodeId, registry, succession, transfers } = this.#options;
    this.#timer = clock.after(balanceIntervalMs, () => {
      if (this.#isClosed) return;
      for (const replica of registry.all()) {
        const preferred = replica.replicas[0]!;
        if (replica.isLeader && preferred !== nodeId && succession.mayLead(replica, preferred))
          transfers.move(replica, preferred, balanceIntervalMs, () => {});
      }
      this.#planBalance(balanceIntervalMs);
    });
  }
}
