/** State shared by all clients and nodes of a run: the world, the plan, the ledgers, the phase. */
import type { World } from '../host';
import { Lifetime } from '../scheduler';
import { CommitRegisters } from './commits';
import { Coverage } from './coverage';
import type { Feature } from './features';
import type { Ledger } from './ledger';
import type { Plan } from './plan';
import { TransactionLedger } from './transactions';

/**
 * `storm`: anything may fail. `calm`: no new faults, and open operations must end.
 * `over`: clients send nothing new.
 */
export type Phase = 'storm' | 'calm' | 'over';

export class Scene {
  phase: Phase = 'storm';
  /** Requests that clients sent. */
  operations = 0;
  /** Records that members of share groups got. */
  deliveries = 0;
  readonly commits = new CommitRegisters();
  readonly transactions = new TransactionLedger();
  readonly coverage = new Coverage();
  /** What the episodes of a preset have counted. */
  readonly counts: Record<string, number> = {};
  readonly lines: string[] = [];
  readonly #lifetime = new Lifetime();

  constructor(
    readonly world: World,
    readonly plan: Plan,
    readonly ledger: Ledger,
    readonly isTracing: boolean,
  ) {}

  has(feature: Feature): boolean {
    return this.plan.features?.includes(feature) === true;
  }

  /** Adds a line to the trace; `line` is called only when tracing. */
  note(line: () => string): void {
    if (this.isTracing) this.lines.push(`${this.world.scheduler.nowMs.toFixed(3).padStart(10)}  ${line()}`);
  }

  count(kind: string): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
  }

  pause(durationMs: number): Promise<void> {
    return new Promise((over) => this.world.scheduler.after(durationMs, this.#lifetime, over));
  }

  /** Pauses for a drawn time around `meanMs`. */
  rest(meanMs: number): Promise<void> {
    return this.pause(this.world.random.exponential(meanMs));
  }
}
