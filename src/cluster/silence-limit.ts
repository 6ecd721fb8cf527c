/**
 * Decides after how many silent ticks a peer is declared down. On an overloaded machine a live process may be
 * silent for longer than the configured limit, and each such false positive causes elections. The limit
 * therefore rises for three reasons:
 *
 * - The peer or this node has a small CPU quota, under which the first long task of a quiet broker comes without warning.
 *   This does not apply to a limit that the operator has set.
 * - The peer or this node stalls frequently (`StallHistory`). This prevents false positives.
 * - The peer was declared down and then heard again. The first such extension is short, because a starting
 *   process often blocks once, and a later crash must be detected quickly.
 */
import type { CpuQuota } from '../host/host';
import { StallHistory } from './stall-history';

export interface SilenceSettings {
  readonly heartbeatIntervalMs: number;
  /** The limit without stalls. */
  readonly silenceMsMax: number;
  /** Upper bound of the raised limit. Default: four times `silenceMsMax`. */
  readonly silenceCeilingMs?: number;
  /** Whether CPU quotas raise the limit. Default: false. */
  readonly followsQuotas?: boolean;
}

/** A silence of more than this many times the limit was an outage, not a stall. */
const LIMIT_FACTOR_MAX = 4;
const MARGIN = 1.5;
/**
 * The extension ends after this many ticks without a silence beyond `ticksMin`: after the first false
 * positive, and at most.
 */
const CALM_TICKS = { first: 80, most: 1_200 } as const;
/** Each further false positive multiplies that time, until there has been none for FORGOTTEN_TICKS. */
const CALM_FACTOR = 4;
const FORGOTTEN_TICKS = 6_000;

/** The CPU time of a long turn, with the compiler's and the garbage collector's threads, which share the quota. */
const LONG_TURN_CPU_MS = 400;
/** A quota is only an upper limit. With less than a core, a process shares it with others, and may get much less. */
const SHARED_CORE_FACTOR = 3;

/** How long a process with this quota may be silent although it is working. */
export function quotaStallMs(quota: CpuQuota | null | undefined): number {
  if (quota == null) return 0;
  const cpuMs = LONG_TURN_CPU_MS * (quota.cores < 1 ? SHARED_CORE_FACTOR : 1);
  return Math.ceil(cpuMs / (quota.cores * quota.periodMs)) * Math.ceil(quota.periodMs);
}

/** The stalls of this node's own event loop, which all its contacts take into account. */
export class OwnStalls {
  /** See `quotaStallMs`. */
  quotaStallMs = 0;
  readonly #settings: SilenceSettings;
  readonly #history = new StallHistory();

  constructor(settings: SilenceSettings) {
    this.#settings = settings;
  }

  /** The heartbeat timer has fired `delayMs` late. */
  add(nowMs: number, delayMs: number): void {
    // A longer one is a pause, as by a debugger, and does not show overload.
    if (delayMs < Math.max(this.#settings.silenceMsMax, this.predictedMs(nowMs)))
      this.#history.add(nowMs, delayMs);
  }

  predictedMs(nowMs: number): number {
    return Math.max(this.#settings.followsQuotas ? this.quotaStallMs : 0, this.#history.predictedMs(nowMs));
  }
}

export class SilenceLimit {
  /** The peer's: see `quotaStallMs`. */
  quotaStallMs = 0;
  readonly #intervalMs: number;
  readonly #configuredTicks: number;
  readonly #ceilingTicks: number;
  readonly #followsQuotas: boolean;
  readonly #own: OwnStalls;
  #history = new StallHistory();
  #heardAtMs = Number.NEGATIVE_INFINITY;
  #ticksMin: number;
  /** The limit after a false positive; 0: none. */
  #extendedTicks = 0;
  #calmTicks = 0;
  /** Ticks after which the extension ends; 0: there was no false positive. */
  #calmTicksMin = 0;

  constructor(settings: SilenceSettings, own: OwnStalls) {
    const { heartbeatIntervalMs, silenceCeilingMs, silenceMsMax } = settings;
    this.#intervalMs = heartbeatIntervalMs;
    this.#followsQuotas = settings.followsQuotas ?? false;
    this.#own = own;
    this.#ticksMin = this.#configuredTicks = this.#ticksOf(silenceMsMax);
    this.#ceilingTicks = Math.max(
      LIMIT_FACTOR_MAX * this.#configuredTicks,
      this.#ticksOf(silenceCeilingMs ?? 0),
    );
  }

  /** The limit for the recent stalls, without the extension for false positives. */
  get ticksMin(): number {
    return this.#ticksMin;
  }

  get ticksMax(): number {
    return Math.max(this.#ticksMin, this.#extendedTicks);
  }

  /** How many times the configured limit the recent stalls call for; at least 1. */
  get slowdown(): number {
    return this.#ticksMin / this.#configuredTicks;
  }

  /** What `ticksMin` would be if the peer were heard now. */
  predictedTicks(nowMs: number): number {
    const predictedMs = Math.max(
      this.#followsQuotas ? this.quotaStallMs : 0,
      this.#history.predictedMs(nowMs),
      this.#own.predictedMs(nowMs),
    );
    return Math.min(this.#ceilingTicks, Math.max(this.#configuredTicks, this.#ticksOf(predictedMs)));
  }

  /** The peer was declared down after `silentTicks`, and the same process is heard again. */
  misjudged(silentTicks: number): void {
    const limit = Math.min(this.#ceilingTicks, LIMIT_FACTOR_MAX * this.#ticksMin);
    // A longer silence was an outage: declaring the peer down was correct.
    if (silentTicks > limit) return;
    this.#extendedTicks = Math.min(limit, Math.max(this.#extendedTicks, Math.ceil(MARGIN * silentTicks)));
    this.#calmTicksMin = Math.min(
      CALM_TICKS.most,
      Math.max(CALM_TICKS.first, CALM_FACTOR * this.#calmTicksMin),
    );
    this.#calmTicks = 0;
  }

  /** The peer is heard after `silentTicks`, without having been declared down. */
  heard(silentTicks: number, nowMs: number): void {
    if (silentTicks >= this.#ticksMin) this.#calmTicks = 0;
    const gapMs = nowMs - this.#heardAtMs;
    this.#heardAtMs = nowMs;
    if (gapMs < this.#ticksMin * this.#intervalMs) this.#history.add(nowMs, gapMs - this.#intervalMs);
  }

  /** A tick while the peer has not been declared down. During a silence the limit can only rise. */
  tick(silentTicks: number, nowMs: number): void {
    const predicted = this.predictedTicks(nowMs);
    this.#ticksMin = silentTicks === 0 ? predicted : Math.max(this.#ticksMin, predicted);
    if (silentTicks > 0 || this.#calmTicksMin === 0) return;
    this.#calmTicks++;
    if (this.#calmTicks === this.#calmTicksMin) this.#extendedTicks = 0;
    if (this.#calmTicks === FORGOTTEN_TICKS) this.#calmTicksMin = 0;
  }

  /** Another process has replaced the peer. */
  restart(): void {
    this.#history = new StallHistory();
    this.#heardAtMs = Number.NEGATIVE_INFINITY;
    this.#extendedTicks = this.#calmTicksMin = 0;
  }

  /** One more, since the first tick may follow directly on the last message. */
  #ticksOf(durationMs: number): number {
    return 1 + Math.ceil(durationMs / this.#intervalMs);
  }
}
