/**
 * The disk of a broker under test: counts pending operations, can be paused, and applies fault rules. All
 * operations of the real disk complete through a callback, so one wrapper intercepts them all.
 */
import { type Disk, DiskError, type DiskFile, type DiskSpace, isRecycledFile } from '../../storage';
import type { MonotonicClock, Timer } from '../host/host';
import type { Faults } from './faults';

type Callback = (error: DiskError | null, value?: unknown) => void;

interface Operation {
  readonly name: string;
  /** null for an operation on the disk itself. */
  readonly file: DiskFile | null;
  readonly args: readonly unknown[];
  run(done: Callback): void;
}

export interface ControlledDiskOptions {
  readonly nodeId: number;
  readonly faults: Faults;
  readonly clock: MonotonicClock;
}

const onDisk = ['open', 'makeDirectory', 'list', 'rename', 'remove', 'syncDirectory', 'space'] as const;
const onFile = ['read', 'write', 'sync', 'truncate', 'size', 'close'] as const;

export class ControlledDisk {
  /** The wrapped disk that the broker uses. */
  readonly disk: Disk;
  /** Files are hard-linked into a snapshot, so none may be reused for another purpose. */
  sharesFiles = false;
  /** A fault has failed an operation, from which the broker recovers only by a restart. */
  hasFailed = false;
  readonly #real: Disk;
  readonly #options: ControlledDiskOptions;
  #runningCount = 0;
  #held: (() => void)[] | null = null;
  /** Bytes freed since the disk became full, and not yet reused. */
  #freedBytes = 0;
  /** Operations that a fault delays, with their timers. */
  readonly #delayed = new Map<() => void, Timer>();
  #isDetached = false;

  constructor(real: Disk, options: ControlledDiskOptions) {
    this.#real = real;
    this.#options = options;
    const own: Record<string, unknown> = {
      alignmentBytes: real.alignmentBytes,
      location: real.location,
      openFilesMax: real.openFilesMax,
      allocateAligned: real.allocateAligned.bind(real),
      borrowAligned: real.borrowAligned?.bind(real),
      giveBack: real.giveBack?.bind(real),
    };
    for (const name of onDisk)
      own[name] = this.#controlled(name, null, real[name].bind(real) as (...args: unknown[]) => void);
    this.disk = own as unknown as Disk;
  }

  /** Operations in progress. */
  get runningCount(): number {
    return this.#runningCount;
  }

  /** Further operations wait for `release`. */
  hold(): void {
    this.#held ??= [];
  }

  release(): void {
    const held = this.#held ?? [];
    this.#held = null;
    for (const run of held) run();
  }

  /** Ends the delays of pending operations. */
  hurry(): void {
    for (const [run, timer] of [...this.#delayed]) {
      timer.cancel();
      run();
    }
  }

  /** Further operations fail. A broker whose disk has failed stops without waiting for its store to close. */
  detach(): void {
    this.#isDetached = true;
  }

  /** Call when a fault fills the disk: it also takes the space that was freed during an earlier one. */
  fill(): void {
    this.#freedBytes = 0;
  }

  #after(delayMs: number, action: () => void): void {
    const run = (): void => {
      this.#delayed.delete(run);
      action();
    };
    this.#delayed.set(run, this.#options.clock.after(delayMs, run));
  }

  #controlled(
    name: string,
    file: DiskFile | null,
    call: (...args: unknown[]) => void,
  ): (...args: unknown[]) => void {
    return (...args) => {
      // Reads and writes have an optional argument after the callback.
      const [done, ...rest] = args.splice(args.findIndex((one) => typeof one === 'function')) as [
        Callback,
        ...unknown[],
      ];
      const run = (end: Callback): void => call(...args, end, ...rest);
      const begin = (): void => this.#begin({ name, file, args, run }, done);
      if (this.#held === null) begin();
      else this.#held.push(begin);
    };
  }

  #begin(operation: Operation, done: Callback): void {
    this.#runningCount++;
    const end: Callback = (error, value) => {
      this.#runningCount--;
      done(error, error === null && operation.name === 'open' ? this.#file(value as DiskFile) : value);
    };
    const { faults, nodeId } = this.#options;
    // Files must not stay open after a failure.
    if (operation.name === 'close') return operation.run(end);
    if (this.#isDetached) return this.#after(0, () => end(failure(operation, 'EIO')));
    const fault = faults.isEmpty ? null : faults.ofDisk(nodeId);
    this.hasFailed ||= fault?.rule.disk === 'failing';
    if (fault === null) this.#run(operation, end);
    else if (fault.rule.disk === 'full') this.#runWhenFull(operation, end);
    else if (fault.rule.disk === 'slow') this.#after(fault.delayMs, () => this.#run(operation, end));
    else this.#after(fault.delayMs, () => end(failure(operation, 'EIO')));
  }

  #run(operation: Operation, end: Callback): void {
    const [from, to] = operation.args;
    const isKeptForLater = operation.name === 'rename' && isRecycledFile(String(to));
    if (this.sharesFiles && isKeptForLater)
      this.#real.remove(String(from), () => end(failure(operation, 'ENOENT')));
    else operation.run(end);
  }

  /** Existing bytes can be overwritten, and deletions free up space. */
  #runWhenFull(operation: Operation, end: Callback): void {
    const { file, name, args } = operation;
    if (name === 'space')
      return operation.run((error, space) =>
        end(error, error === null ? { ...(space as DiskSpace), usableBytes: this.#freedBytes } : undefined),
      );
    if (name === 'remove')
      return this.#sizeOf(String(args[0]), (sizeBytes) =>
        this.#run(operation, (error, value) => {
          if (error === null) this.#freedBytes += sizeBytes;
          end(error, value);
        }),
      );
    if (name !== 'write') return this.#run(operation, end);
    const [position, buffers] = args as [number, readonly Uint8Array[]];
    const endPosition = buffers.reduce((sum, { length }) => sum + length, position);
    file!.size((_error, sizeBytes) => {
      const addedBytes = Math.max(0, endPosition - (sizeBytes ?? 0));
      if (addedBytes > this.#freedBytes) return end(failure(operation, 'ENOSPC'));
      this.#freedBytes -= addedBytes;
      this.#run(operation, end);
    });
  }

  #sizeOf(path: string, done: (sizeBytes: number) => void): void {
    this.#real.open(path, { create: 'never' }, (error, file) => {
      if (error !== null) return done(0);
      file.size((_error, sizeBytes) => file.close(() => done(sizeBytes ?? 0)));
    });
  }

  #file(real: DiskFile): DiskFile {
    const own: Record<string, unknown> = { path: real.path };
    for (const name of onFile)
      own[name] = this.#controlled(name, real, real[name].bind(real) as (...args: unknown[]) => void);
    return own as unknown as DiskFile;
  }
}

const INJECTED = 'injected by a test';

/** The storage copies only the message of a disk error into its own errors. */
export const isInjected = (error: unknown): boolean =>
  error instanceof Error && error.message.includes(`(${INJECTED})`);

const failure = ({ file, name, args }: Operation, code: 'EIO' | 'ENOENT' | 'ENOSPC'): DiskError =>
  new DiskError(code, name, file?.path ?? String(args[0] ?? ''), INJECTED);
