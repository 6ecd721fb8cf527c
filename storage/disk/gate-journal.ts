/** What the journal's writes tell the gate about the clients and the volume. */
import type { ProcessUsage } from './process-usage';

/** Clients count as active for this long after their last write. */
const ACTIVE_FOR_MS = 2_000;
/** The round trip is the shortest journal write in the last one or two windows of this many. */
const WINDOW_WRITES = 64;
/** A busier event loop may delay the callback of every write, so such a window does not raise the round trip. */
const IDLE_SHARE_MIN = 0.5;
/** The time of a larger write depends on its size. */
const TIMED_SIZE_BYTES_MAX = 64 << 10;
const RATE_WINDOW_MS = 250;
/** A write has queued in the volume if it took this much longer than a round trip. */
const LATE_FACTOR = 1.5;
const LATE_MS = 1.5;

export class JournalLoad {
  activeUntilMs = 0;
  /** Appends wait for segment writes or a checkpoint. Clients are active then, although the journal is idle. */
  isHeld = false;
  /** 0 until the first window is complete: the first writes of a process are slow on any disk. */
  roundTripMs = 0;
  /** What clients have written in the last window. */
  bytesPerMs = 0;
  /** When the last write ended that had queued in the volume. */
  lateAtMs = Number.NEGATIVE_INFINITY;
  readonly #usage: ProcessUsage;
  #windowStart = { idleMs: 0, nowMs: 0 };
  #windowMinMs = Number.POSITIVE_INFINITY;
  #writeCount = 0;
  #sizeBytes = 0;
  #sinceMs = 0;

  constructor(usage: ProcessUsage) {
    this.#usage = usage;
  }

  /** @param clientSizeBytes  The size of the write's batches, or 0 if no client waits for it. */
  written(tookMs: number, nowMs: number, clientSizeBytes: number): void {
    if (clientSizeBytes > 0) this.activeUntilMs = nowMs + ACTIVE_FOR_MS;
    this.#sizeBytes += clientSizeBytes;
    if (nowMs - this.#sinceMs >= RATE_WINDOW_MS) {
      this.bytesPerMs = this.#sizeBytes / (nowMs - this.#sinceMs);
      this.#sizeBytes = 0;
      this.#sinceMs = nowMs;
    }
    if (clientSizeBytes > TIMED_SIZE_BYTES_MAX) return;
    if (tookMs > this.roundTripMs * LATE_FACTOR + LATE_MS) this.lateAtMs = nowMs;
    this.#windowMinMs = Math.min(this.#windowMinMs, tookMs);
    this.roundTripMs = Math.min(this.roundTripMs, tookMs);
    if (this.#writeCount % WINDOW_WRITES === 0) this.#windowStart = { idleMs: this.#usage.idleMs(), nowMs };
    if (++this.#writeCount % WINDOW_WRITES !== 0) return;
    const [start, idleMs] = [this.#windowStart, this.#usage.idleMs()];
    const wasBusy = idleMs > 0 && idleMs - start.idleMs < IDLE_SHARE_MIN * (nowMs - start.nowMs);
    if (!wasBusy) this.roundTripMs = this.#windowMinMs;
    this.#windowMinMs = Number.POSITIVE_INFINITY;
  }
}
