/**
 * Predicts from the short stalls of a process how long its next stall may be. On an overloaded machine, every
 * few milliseconds of work wait for the CPU, so frequent delays of 50 ms predict a garbage collection that
 * takes a second. Single stalls are soon forgotten: a process on an idle machine has some when it starts.
 */

const WINDOW_SECONDS = 60;
/** Timers and networks have this much jitter without any overload. */
const JITTER_MS = 10;
/** A stall that was reached in `seconds` different seconds of the window predicts one of `factor` times its length. */
const RULES = [
  { seconds: 3, factor: 6 },
  { seconds: 6, factor: 20 },
  { seconds: 20, factor: 60 },
] as const;
/** Until the rules apply, a sum of all stalls covers the onset of overload. It fades within a second or two. */
const RECENT = { decayMs: 750, factor: 3 } as const;

export class StallHistory {
  /** The longest stall of each second that had one, oldest first. */
  #stalls: { readonly second: number; durationMs: number }[] = [];
  #predictedMs = 0;
  #sumMs = 0;
  #summedAtMs = 0;

  add(nowMs: number, delayMs: number): void {
    const durationMs = delayMs - JITTER_MS;
    if (durationMs <= 0) return;
    this.#sumMs = this.#recentMs(nowMs) + durationMs;
    this.#summedAtMs = nowMs;
    const second = Math.floor(nowMs / 1_000);
    const last = this.#stalls.at(-1);
    if (last?.second !== second) this.#stalls.push({ second, durationMs });
    else if (durationMs > last.durationMs) last.durationMs = durationMs;
    else return;
    this.#update(second);
  }

  /** 0 for a process that runs smoothly. */
  predictedMs(nowMs: number): number {
    const second = Math.floor(nowMs / 1_000);
    if (second - (this.#stalls[0]?.second ?? second) >= WINDOW_SECONDS) this.#update(second);
    return Math.max(this.#predictedMs, RECENT.factor * this.#recentMs(nowMs));
  }

  #recentMs(nowMs: number): number {
    return this.#sumMs === 0 ? 0 : this.#sumMs * Math.exp((this.#summedAtMs - nowMs) / RECENT.decayMs);
  }

  #update(second: number): void {
    this.#stalls = this.#stalls.filter((stall) => second - stall.second < WINDOW_SECONDS);
    const longestFirst = this.#stalls.map(({ durationMs }) => durationMs).sort((a, b) => b - a);
    this.#predictedMs = Math.max(
      ...RULES.map(({ factor, seconds }) => factor * (longestFirst[seconds - 1] ?? 0)),
    );
  }
}
