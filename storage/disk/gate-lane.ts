/** The queue of the gate for one kind of operation. */
import type { DiskClock, Timers } from './disk-clock';
import { type Completion, type Pace, PIECE_SIZE_BYTES, PROMPT_MS } from './gate-pace';

/** Timers are no finer than this, so shorter rests are added up. */
const REST_MS_MIN = 1;
/** With the width of a lane, this and the size of a piece limit what small reads add to one turn of the event loop. */
const GROUP_COUNT_MAX = 16;

export interface Operation {
  /** The size of a read that may start in a group with its neighbours in the queue. A group counts as one operation. */
  readonly groupedSizeBytes?: number | undefined;
  /** If true, a client waits for the operation, and it does not queue. */
  readonly isUrgent?: (() => boolean) | undefined;
  /** `ended` must be called once, and not before this has returned. */
  start(ended: () => void): void;
  /**
   * Called when it and its group have ended, with its share of their time in the disk.
   *
   * @param deviceBytes  What `LaneOptions.deviceBytes` has gained meanwhile; null if that counts nothing.
   */
  movedSizeBytes(diskMs: number, deviceBytes: number | null): Completion['sizeBytes'];
}

export interface LaneOptions {
  readonly timers: Timers;
  readonly clock: DiskClock;
  /** The operations in flight while the lane does not yield. */
  readonly width: number;
  readonly pace: Pace;
  /** Lanes may share this, so that neither uses up the credit that the other saves. */
  readonly rest: { untilMs: number };
  /** The system's count of the bytes that such operations move. Reading it takes longer than a small cached read. */
  deviceBytes?(): number;
  isYielding(nowMs: number): boolean;
  /** Whether operations run one at a time, without rests, even while the lane does not yield. */
  isSerial?(nowMs: number): boolean;
}

export class Lane {
  readonly pace: Pace;
  readonly #options: LaneOptions;
  readonly #waiting = new Set<Operation>();
  #inFlightCount = 0;
  /** It doubles while the disk is prompt, so that the journal never waits behind many slow reads. */
  #groupCountMax = 1;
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
      this.#start(this.#takeGroup(operation), nowMs, restMs);
    }
  };

  /** Removes `first` from the head of the queue, with the operations after it that fit into one piece. */
  #takeGroup(first: Operation): readonly Operation[] {
    const group = [first];
    this.#waiting.delete(first);
    let sizeBytes = first.groupedSizeBytes ?? Number.POSITIVE_INFINITY;
    for (const operation of this.#waiting) {
      sizeBytes += operation.groupedSizeBytes ?? Number.POSITIVE_INFINITY;
      if (group.length === this.#groupCountMax || sizeBytes > PIECE_SIZE_BYTES) break;
      group.push(operation);
      this.#waiting.delete(operation);
    }
    return group;
  }

  #start(group: readonly Operation[], beganMs: number, skippedRestMs: number): void {
    const { clock, deviceBytes, isYielding, rest, timers } = this.#options;
    const inFlightCount = ++this.#inFlightCount;
    const clockMs = clock.begin(beganMs);
    const beganBytes = deviceBytes?.() ?? 0;
    let leftCount = group.length;
    const ended = (): void => {
      if (--leftCount > 0) return;
      const nowMs = timers.nowMs();
      const diskMs = clock.end(nowMs) - clockMs;
      const lagMs = nowMs - beganMs - diskMs;
      const endedBytes = deviceBytes?.() ?? 0;
      const sizeBytes = movedSizeBytesOf(group, diskMs, endedBytes > 0 ? endedBytes - beganBytes : null);
      const restMs = this.pace.completed(
        { count: group.length, diskMs, inFlightCount, lagMs, sizeBytes },
        nowMs,
      );
      const yields = isYielding(nowMs);
      // The disk has already rested while the callback waited.
      if (yields) rest.untilMs = Math.max(rest.untilMs, nowMs - lagMs + skippedRestMs + restMs);
      const isCached = endedBytes > 0 && sizeBytes === null;
      const isPrompt = isCached || (diskMs <= PROMPT_MS && (sizeBytes === null || !yields));
      this.#groupCountMax = isPrompt ? Math.min(2 * this.#groupCountMax, GROUP_COUNT_MAX) : 1;
      this.#inFlightCount--;
      this.#admit();
    };
    for (const operation of group) operation.start(ended);
  }
}

/** Each read of a group sees what all of them have fetched. */
function movedSizeBytesOf(
  group: readonly Operation[],
  diskMs: number,
  deviceBytes: number | null,
): Completion['sizeBytes'] {
  let mostBytes: number | null = null;
  for (const operation of group) {
    const sizeBytes = operation.movedSizeBytes(diskMs / group.length, deviceBytes);
    if (sizeBytes !== null) mostBytes = Math.max(mostBytes ?? 0, sizeBytes);
  }
  return mostBytes;
}
