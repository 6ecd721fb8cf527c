/** Measures the turns of the event loop on demand, by how late its timers are. */
import type { LogStoreOptions } from '../types';

/** The shortest one counts, so that a single pause is not taken for a busy loop. */
const SAMPLE_COUNT = 2;

export class TurnLength {
  /** The result of the last measurement. */
  lengthMs = 0;
  #timer: { cancel(): void } | null = null;

  constructor(
    private readonly timers: LogStoreOptions['timers'],
    private readonly measured: () => void,
  ) {}

  /** Has no effect while a measurement runs. */
  measure(): void {
    // The first timer only waits for the rest of the current turn.
    this.#timer ??= this.timers.after(1, () => this.#sample([]));
  }

  reset(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.lengthMs = 0;
  }

  #sample(samplesMs: readonly number[]): void {
    if (samplesMs.length === SAMPLE_COUNT) {
      this.#timer = null;
      this.lengthMs = Math.min(...samplesMs);
      return this.measured();
    }
    const startMs = this.timers.nowMs();
    this.#timer = this.timers.after(1, () => this.#sample([...samplesMs, this.timers.nowMs() - startMs]));
  }
}
