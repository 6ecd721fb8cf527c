/** State shared by all clients and nodes of a run: the world, the plan, the ledgers, the phase. */
import { DEFAULT_START_UNIX_MS, type World } from '../host';
import { Lifetime } from '../scheduler';
import { check } from '../violation';
import { CommitRegisters } from './commits';
import { Coverage } from './coverage';
import type { Feature } from './features';
import type { Ledger } from './ledger';
import type { Plan } from './plan';
import { TopicLedger } from './topic-ledger';
import { TransactionLedger } from './transactions';

/**
 * `storm`: anything may fail. `calm`: no new faults, and open operations must end.
 * `over`: clients send nothing new.
 */
export type Phase = 'storm' | 'calm' | 'over';

const POLL_MS = 50;

export class Scene {
  phase: Phase = 'storm';
  /** An operator destroys and rolls back disks: brokers may log errors and refuse to start, and epochs may repeat. */
  isTampering = false;
  /** Requests that clients sent. */
  operations = 0;
  /** Records that members of share groups got. */
  deliveries = 0;
  /** How often the cluster was replaced by an earlier copy of it. */
  rewinds = 0;
  /** How often the clients have moved to another cluster. */
  migrations = 0;
  /** They run after the last event, also of a run that has failed. */
  readonly cleanups: (() => void)[] = [];
  /** The audit runs them when all brokers have the same metadata. */
  readonly finalChecks: (() => Promise<void>)[] = [];
  /** Returns whether it holds a client's request of this name back, until it calls `release`. */
  holdRequest: ((name: string, release: () => void) => boolean) | null = null;
  /** A restore replaces it. */
  topics = new TopicLedger();
  readonly commits = new CommitRegisters();
  readonly transactions = new TransactionLedger();
  readonly coverage = new Coverage();
  /** What the episodes of a preset have counted. */
  readonly counts: Record<string, number> = {};
  /** The steps of the episodes so far, which a failure names. */
  readonly steps: string[] = [];
  /** What all brokers have logged, also without tracing. */
  readonly logged: string[] = [];
  readonly lines: string[] = [];
  readonly #lifetime = new Lifetime();

  constructor(
    readonly world: World,
    readonly plan: Plan,
    readonly ledger: Ledger,
    readonly isTracing: boolean,
  ) {}

  get nowMs(): number {
    return this.world.scheduler.nowMs;
  }

  /** No clock of a broker is beyond this time. */
  get clockMsMax(): number {
    if (this.plan.faultEveryMs.clockJump > 0) return Number.POSITIVE_INFINITY;
    return DEFAULT_START_UNIX_MS + Math.floor(this.nowMs) + 1;
  }

  get contenderRestMs(): number {
    return this.plan.contenderRestMs ?? this.plan.restMs;
  }

  has(feature: Feature): boolean {
    return this.plan.features?.includes(feature) === true;
  }

  /** Adds a line to the trace; `line` is called only when tracing. */
  note(line: () => string): void {
    if (this.isTracing) this.lines.push(`${this.nowMs.toFixed(3).padStart(10)}  ${line()}`);
  }

  count(kind: string): number {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    return this.counts[kind];
  }

  /** Notes and counts a step of an episode. */
  begin(kind: string, detail = ''): void {
    this.count(kind);
    this.steps.push(`${kind} ${detail}`.trim());
    this.note(() => `--- ${this.steps.at(-1)}`);
  }

  /** Resolves to false after `timeoutMs`. */
  async until(
    isDone: () => boolean | Promise<boolean>,
    timeoutMs = Number.POSITIVE_INFINITY,
    pollMs = POLL_MS,
  ): Promise<boolean> {
    const endMs = this.nowMs + timeoutMs;
    while (!(await isDone())) {
      if (this.nowMs >= endMs) return false;
      await this.pause(pollMs);
    }
    return true;
  }

  /** Fails the run unless `obstacle` returns null within `timeoutMs`. */
  async demand(
    invariant: string,
    obstacle: () => string | null | Promise<string | null>,
    timeoutMs: number,
    pollMs = POLL_MS,
  ): Promise<void> {
    let last: string | null = null;
    const isGone = async (): Promise<boolean> => {
      last = await obstacle();
      return last === null;
    };
    check(await this.until(isGone, timeoutMs, pollMs), () => `${invariant} ${last}`);
  }

  pause(durationMs: number): Promise<void> {
    return new Promise((over) => this.world.scheduler.after(durationMs, this.#lifetime, over));
  }

  /** Pauses for a drawn time around `meanMs`. */
  rest(meanMs: number): Promise<void> {
    return this.pause(this.world.random.exponential(meanMs));
  }
}
