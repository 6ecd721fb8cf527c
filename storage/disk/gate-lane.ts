/** The queue of the gate for one kind of operation. */
import type { DiskClock, Timers } from './disk-clock';
import type { Completion, Pace } from './gate-pace';

/** Timers are no finer than this, so shorter rests are added up. */
const REST_MS_MIN = 1;

export interface Operation {
  /** If true, a client waits for the operation, and it does not queue. */
  readonly isUrgent?: (() => boolean) | undefined;
  /** `ended` must be called once, and not before this has returned. */
  start(ended: () => void): void;
  /** Called when it has ended, with its time in the disk. */
  movedSizeBytes(diskMs: number): Completion['sizeBytes'];
}

export interface LaneOptions {
  readonly timers: Timers;
  readonly clock: DiskClock;
  /** The operations in flight while the lane does not yield. */
  readonly width: number;
  readonly pace: Pace;
  /** Lanes may share this, so that neither uses up the credit that the other saves. */
  readonly rest: { untilMs: number };
  isYielding(nowMs: number): boolean;
  /** Whether operations run one at a time, without rests, even while the lane does not yield. */
  isSerial?(nowMs: number): boolean;
}

export class Lane {
  readonly pace: Pace;
  readonly #options: LaneOptions;
  readonly #waiting = new Set<Operation>();
  #inFlightCount = 0;
  #timer: { cancel(): void } | null = null;

  constructor(options: LaneOptions) {
    this.#options = options;
    this.pace = options.pace;
  }

  get isBusy(): boolean {
    return this.#inFlightCount > 0;
  }

  get isResting(): boolean {
    return this.#timer !== null;
  }

  /** If true, operations should have the size of one piece. They run one at a time, with rests between them. */
  get isYielding(): boolean {
    return this.#options.isYielding(this.#options.timers.nowMs());
  }

  submit(operation: Operation): void {
    if (operation.isUrgent?.() === true) return operation.start(() => {});
    this.#waiting.add(operation);
    this.#admit();
  }

  /** Called when operations may have become urgent, or the lane may no longer yield. */
  reconsider(): void {
    for (const operation of this.#waiting) {
      if (operation.isUrgent?.() !== true) continue;
      this.#waiting.delete(operation);
      operation.start(() => {});
    }
    this.#admit();
  }

  readonly #admit = (): void => {
    this.#timer?.cancel();
    this.#timer = null;
    const { rest, timers, width } = this.#options;
    for (const operation of this.#waiting) {
      const nowMs = timers.nowMs();
      const isYielding = this.#options.isYielding(nowMs);
      const isSerial = isYielding || this.#options.isSerial?.(nowMs) === true;
      if (this.#inFlightCount >= (isSerial ? 1 : width) + this.pace.extraCount(nowMs)) return;
      const restMs = isYielding ? Math.max(0, rest.untilMs - nowMs) : 0;
      if (restMs >= REST_MS_MIN) {
        this.#timer = timers.after(restMs, this.#admit);
        return;
      }
      this.#waiting.delete(operation);
      this.#start(operation, nowMs, restMs);
    }
  };

  #start(operation: Operation, beganMs: number, skippedRestMs: number): void {
    const { clock, isYielding, rest, timers } = this.#options;
    const inFlightCount = ++this.#inFlightCount;
    const clockMs = clock.begin(beganMs);
    operation.start(() => {
      const nowMs = timers.nowMs();
      const diskMs = clock.end(nowMs) - clockMs;
      const lagMs = nowMs - beganMs - diskMs;
      const completion = { diskMs, inFlightCount, lagMs, sizeBytes: operation.movedSizeBytes(diskMs) };
      const restMs = this.pace.completed(completion, nowMs);
      // The disk has already rested while the callback waited.
      if (isYielding(nowMs)) rest.untilMs = Math.max(rest.untilMs, nowMs - lagMs + skippedRestMs + restMs);
      this.#inFlightCount--;
      this.#admit();
    });
  }
}
