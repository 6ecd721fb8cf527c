/**
 * Operations of a simulated disk between submission and completion. Each takes a drawn time and may be drawn
 * to fail. A crash applies those in flight wholly, partly or not at all.
 */
import assert from 'node:assert/strict';
import { DiskError, type DiskErrorCode, type Done } from '../../../storage/disk/disk';
import type { SeededRandom } from '../random';
import type { Lifetime, Scheduler } from '../scheduler';
import {
  type DiskFaults,
  type DiskOperation,
  type DiskStatistics,
  LATENCY_FACTOR,
  OPERATION_NUMBER,
} from './faults';

export interface Submission<T> {
  readonly operation: DiskOperation;
  readonly path: string;
  readonly done: Done<T>;
  /** Runs at completion; returns the value, or an error code that follows from the state of the disk. */
  readonly effect: () => T | DiskErrorCode;
  /** The effect of a failed operation; nothing by default. */
  readonly failed?: () => void;
  readonly isDirectWrite?: boolean;
  /** The bytes that a read or a write transfers, and whether the write makes the file longer. */
  readonly sizeBytes?: number;
  readonly isGrowing?: boolean;
  /** The effect of an operation that a crash interrupts; all or nothing by default. */
  readonly interrupted?: () => void;
}

/** An operation between its submission and its completion. */
interface InFlight {
  readonly isDirectWrite: boolean;
  /** Applies the effect of an interrupted operation. */
  interrupt(): void;
}

export interface OperationParts {
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  readonly lifetime: Lifetime;
  readonly faults: DiskFaults;
  readonly statistics: DiskStatistics;
}

const STALL_POLL_MS = 200;

export class DiskOperations {
  readonly #scheduler: Scheduler;
  readonly #random: SeededRandom;
  readonly #lifetime: Lifetime;
  readonly #faults: DiskFaults;
  readonly #statistics: DiskStatistics;
  readonly #inFlight = new Set<InFlight>();

  constructor({ scheduler, random, lifetime, faults, statistics }: OperationParts) {
    this.#scheduler = scheduler;
    this.#random = random;
    this.#lifetime = lifetime;
    this.#faults = faults;
    this.#statistics = statistics;
  }

  /** Schedules an operation, which fails if it was drawn to. */
  submit<T>(submission: Submission<T>): void {
    const { operation, path, done, effect, failed, interrupted } = submission;
    assert(this.#lifetime.alive, `${operation} ${path}: the process is dead`);
    this.#scheduler.trace(OPERATION_NUMBER.get(operation)!);
    const pending: InFlight = {
      isDirectWrite: submission.isDirectWrite === true,
      interrupt: () => {
        if (interrupted !== undefined) interrupted();
        else if (this.#random.chance(0.5)) effect();
      },
    };
    this.#inFlight.add(pending);
    const complete = (): void => {
      if (this.#faults.isStalled) {
        this.#scheduler.after(STALL_POLL_MS, this.#lifetime, complete);
        return;
      }
      this.#statistics.completions++;
      this.#inFlight.delete(pending);
      const failure = this.#drawFailure(operation, path);
      if (failure !== undefined) failed?.();
      const result = failure ?? effect();
      if (isErrorCode(result)) {
        this.#scheduler.traceText(result);
        done(new DiskError(result, operation, path, 'simulated'), undefined as T);
      } else done(null, result);
    };
    const { stuckUntilMs, volume } = this.#faults;
    if (volume !== null)
      return volume.run(submission, () => this.#scheduler.at(stuckUntilMs, this.#lifetime, complete));
    const isSync = pending.isDirectWrite || operation === 'sync' || operation === 'syncDirectory';
    const { readMs, syncMs } = this.#faults;
    const latencyMs = this.#latencyMs(operation) + (isSync ? syncMs : operation === 'read' ? readMs : 0);
    this.#scheduler.after(latencyMs, this.#lifetime, complete);
  }

  /** No operation is in flight. */
  get isIdle(): boolean {
    return this.#inFlight.size === 0;
  }

  /** A power cut now would tear a direct write. */
  get isWritingDirectly(): boolean {
    for (const { isDirectWrite } of this.#inFlight) if (isDirectWrite) return true;
    return false;
  }

  /** The process died: applies what each operation in flight leaves behind. */
  interrupt(): void {
    for (const operation of this.#inFlight) operation.interrupt();
    this.#inFlight.clear();
  }

  #latencyMs(operation: DiskOperation): number {
    const mean = this.#faults.latencyMs * LATENCY_FACTOR[operation];
    const stuckMs = this.#faults.stuckUntilMs - this.#scheduler.nowMs;
    if (stuckMs > 0) return stuckMs + this.#random.exponential(mean);
    if (this.#faults.slowRate > 0 && this.#random.chance(this.#faults.slowRate)) {
      this.#statistics.slowOperations++;
      return this.#random.exponential(mean * 100);
    }
    return this.#random.exponential(mean);
  }

  #drawFailure(operation: DiskOperation, path: string): DiskErrorCode | undefined {
    const faults = this.#faults;
    const statistics = this.#statistics;
    const at = faults.failNext.findIndex((fault) => fault.operation === operation && fault.path.test(path));
    const scripted = at < 0 ? undefined : faults.failNext.splice(at, 1)[0]!.code;
    const isRead = operation === 'read';
    const isSync = operation === 'sync' || operation === 'syncDirectory';
    const isWrite = operation === 'write';
    const rate = isRead
      ? faults.readErrorRate
      : isSync
        ? faults.syncErrorRate
        : isWrite
          ? faults.writeErrorRate
          : 0;
    const failure = scripted ?? (rate > 0 && this.#random.chance(rate) ? 'EIO' : undefined);
    if (failure === undefined) return undefined;
    if (isRead) statistics.readErrors++;
    else if (isSync) statistics.syncErrors++;
    else if (isWrite) statistics.writeErrors++;
    return failure;
  }
}

function isErrorCode(result: unknown): result is DiskErrorCode {
  return typeof result === 'string';
}
