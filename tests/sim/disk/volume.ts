/**
 * The timing of a rented volume below Node and a journaling file system: four threads, a page cache that is written back
 * after half a minute, and one queue with limits on operations and bytes. Every read misses the page cache.
 */
import { Permits } from '../../../storage/disk/permits';
import { Lifetime, type Scheduler } from '../scheduler';
import type { Submission } from './operations';

export interface VolumeSize {
  readonly iops: number;
  readonly megabytesPerSecond: number;
  readonly latencyMs: number;
  /** An idle volume saves up its rates for this long. */
  readonly burstMs: number;
}

const OPERATION_SIZE_BYTES = 256 << 10;
const THREAD_COUNT = 4;
const CALL_MS = 0.03;
const WRITEBACK_MS = 30_000;
/** The file system's journal and its commit block. */
const COMMIT = [16_384, 4096];

type Call = Pick<Submission<unknown>, 'isDirectWrite' | 'isGrowing' | 'operation' | 'path' | 'sizeBytes'>;

export class SimulatedVolume {
  readonly #scheduler: Scheduler;
  readonly #size: VolumeSize;
  /** The volume outlives the processes that use it. */
  readonly #lifetime = new Lifetime();
  readonly #threads = new Permits(THREAD_COUNT);
  readonly #dirtySizeBytes = new Map<string, number>();
  #isWritebackPlanned = false;
  #busyUntilMs = 0;

  constructor(scheduler: Scheduler, size: VolumeSize) {
    this.#scheduler = scheduler;
    this.#size = size;
  }

  run(call: Call, done: () => void): void {
    this.#threads.take(() => {
      const requests = this.#requestsOf(call);
      const next = (): void => {
        const sizeBytes = requests.shift();
        if (sizeBytes !== undefined)
          return void this.#scheduler.at(this.#queue(sizeBytes), this.#lifetime, next);
        this.#threads.release();
        done();
      };
      this.#scheduler.after(CALL_MS, this.#lifetime, next);
    });
  }

  /** The sizes of the requests that a call makes, one after the other. */
  #requestsOf({ isDirectWrite, isGrowing, operation, path, sizeBytes = 0 }: Call): number[] {
    const dirtySizeBytes = this.#dirtySizeBytes.get(path) ?? 0;
    switch (operation) {
      case 'read':
        return [sizeBytes];
      case 'write':
        if (isDirectWrite === true) return isGrowing === true ? [sizeBytes, ...COMMIT] : [sizeBytes];
        this.#dirtySizeBytes.set(path, dirtySizeBytes + sizeBytes);
        this.#planWriteback();
        return [];
      case 'sync':
        return this.#dirtySizeBytes.delete(path) ? [dirtySizeBytes, ...COMMIT] : [];
      case 'syncDirectory':
        return [...COMMIT];
      default:
        return [];
    }
  }

  #planWriteback(): void {
    if (this.#isWritebackPlanned) return;
    this.#isWritebackPlanned = true;
    this.#scheduler.after(WRITEBACK_MS, this.#lifetime, () => {
      this.#isWritebackPlanned = false;
      for (const sizeBytes of this.#dirtySizeBytes.values()) this.#queue(sizeBytes);
      this.#dirtySizeBytes.clear();
    });
  }

  /** Returns when the request completes. */
  #queue(sizeBytes: number): number {
    const { burstMs, iops, latencyMs, megabytesPerSecond } = this.#size;
    const { nowMs } = this.#scheduler;
    const operationsMs = (1000 * Math.ceil(sizeBytes / OPERATION_SIZE_BYTES)) / iops;
    const costMs = Math.max(operationsMs, sizeBytes / megabytesPerSecond / 1000);
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs - burstMs) + costMs;
    return Math.max(nowMs, this.#busyUntilMs) + latencyMs;
  }
}
