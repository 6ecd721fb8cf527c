/**
 * A simulated disk. Readers see completed writes at once, but a power cut keeps only what a
 * sync or a direct write covered; of the rest any subset of sectors is lost. Names survive only
 * after a sync of their directory.
 */
import assert from 'node:assert/strict';
import type { Disk, DiskErrorCode, DiskFile, DiskSpace, Done, OpenOptions } from '../../../storage/disk/disk';
import type { SeededRandom } from '../random';
import { Lifetime, type Scheduler } from '../scheduler';
import { DiskDamage } from './damage';
import { allocatedUnder, Directory, filesUnder, nodeAt, placeOf, renameNode } from './directory';
import { type DiskFaults, type DiskStatistics, noDiskFaults, noDiskStatistics } from './faults';
import { type FileHost, SimulatedFile } from './file';
import { FileImage, PAGE_SIZE_BYTES } from './image';
import { DiskOperations, type Submission } from './operations';
import { type Scanner, WindowsFiles } from './windows';

export interface SimulatedDiskOptions {
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  /** Ends with the process that uses the disk. */
  readonly lifetime?: Lifetime;
  readonly faults?: DiskFaults;
  readonly statistics?: DiskStatistics;
  readonly alignmentBytes?: number;
  /** Applies the file rules of Windows, with this virus scanner. */
  readonly windows?: Scanner | undefined;
}

/** Probability per crash of a copy of the directory, from which stale files can be restored. */
const STALE_COPY_RATE = 0.2;

export class SimulatedDisk implements Disk, FileHost {
  readonly alignmentBytes: number;
  readonly location = '/simulated';
  readonly faults: DiskFaults;
  readonly statistics: DiskStatistics;
  readonly lifetime: Lifetime;
  readonly damage: DiskDamage;
  /** Handles not closed yet. */
  openHandleCount = 0;
  readonly #scheduler: Scheduler;
  readonly #random: SeededRandom;
  readonly #root: Directory;
  readonly #operations: DiskOperations;
  readonly #windows: WindowsFiles | undefined;
  #isProcessDeath = false;
  readonly #alignedMemory = new WeakSet<ArrayBufferLike>();

  constructor(options: SimulatedDiskOptions, root = new Directory()) {
    this.#scheduler = options.scheduler;
    this.#random = options.random;
    this.#root = root;
    this.lifetime = options.lifetime ?? new Lifetime();
    this.faults = options.faults ?? noDiskFaults();
    this.statistics = options.statistics ?? noDiskStatistics();
    this.alignmentBytes = options.alignmentBytes ?? PAGE_SIZE_BYTES;
    const { faults, lifetime, statistics } = this;
    this.#operations = new DiskOperations({ ...options, faults, lifetime, statistics });
    this.#windows = options.windows && new WindowsFiles(options.windows, options.scheduler, statistics);
    this.damage = new DiskDamage(root, statistics, this.alignmentBytes);
  }

  space(done: Done<DiskSpace>): void {
    const effect = (): DiskSpace => {
      const { spaceSizeBytes } = this.faults;
      if (!Number.isFinite(spaceSizeBytes)) return { totalBytes: -1, usableBytes: -1 };
      return { totalBytes: spaceSizeBytes, usableBytes: Math.max(0, spaceSizeBytes - this.usedSizeBytes()) };
    };
    this.submit({ operation: 'size', path: '.', done, effect });
  }

  allocateAligned(sizeBytes: number): Buffer {
    const memory = new ArrayBuffer(sizeBytes);
    this.#alignedMemory.add(memory);
    return Buffer.from(memory);
  }

  /**
   * Ends the process and returns the disk for the next one. A power cut loses what was not synced. The death
   * of the process alone loses nothing that reached the page cache, and makes nothing durable.
   */
  crash(kind: 'power' | 'process', lifetime = new Lifetime()): SimulatedDisk {
    this.lifetime.end();
    this.#isProcessDeath = kind === 'process';
    this.#operations.interrupt();
    if (kind === 'power') this.statistics.powerCuts++;
    else this.statistics.processDeaths++;
    const root =
      kind === 'power'
        ? this.#root.afterPowerCut(this.#random, this.statistics)
        : this.#root.afterProcessDeath();
    const next = new SimulatedDisk(
      {
        scheduler: this.#scheduler,
        random: this.#random,
        lifetime,
        faults: this.faults,
        statistics: this.statistics,
        alignmentBytes: this.alignmentBytes,
        windows: this.#windows?.scanner,
      },
      root,
    );
    next.damage.inherit(this.damage);
    if (this.#random.chance(STALE_COPY_RATE)) next.damage.copyFiles();
    return next;
  }

  /** A snapshot of the volume, on a disk of its own. */
  snapshot(): SimulatedDisk {
    const options = { scheduler: this.#scheduler, random: this.#random, alignmentBytes: this.alignmentBytes };
    return new SimulatedDisk(options, this.#root.snapshot());
  }

  /** Operations submitted from now on complete only after `durationMs`. */
  getStuck(durationMs: number): void {
    this.faults.stuckUntilMs = this.#scheduler.nowMs + durationMs;
    this.statistics.stuckPeriods++;
  }

  /** Paths and files as a process sees them now. */
  files(): [string, FileImage][] {
    return [...filesUnder(this.#root)];
  }

  /** The bytes of a file as a process sees them now. */
  contents(path: string): Buffer | undefined {
    const node = nodeAt(this.#root, path);
    if (!(node instanceof FileImage)) return undefined;
    const bytes = Buffer.alloc(node.sizeBytes);
    node.read(0, bytes);
    return bytes;
  }

  usedSizeBytes(): number {
    return allocatedUnder(this.#root);
  }

  open(path: string, options: OpenOptions, done: Done<DiskFile>): void {
    this.submit({
      operation: 'open',
      path,
      done,
      effect: () => {
        const { directory, name } = placeOf(this.#root, path);
        if (directory === undefined) return 'ENOENT';
        const node = directory.names.get(name);
        if (node instanceof Directory) return 'EINVAL';
        if (this.#windows?.refusesOpen(path, node)) return 'EBUSY';
        if (node === undefined && options.create === 'never') return 'ENOENT';
        if (node !== undefined && options.create === 'exclusive') return 'EEXIST';
        const image = node ?? new FileImage();
        if (node === undefined) directory.set(name, image);
        return new SimulatedFile(this, path, image, options.direct === true);
      },
    });
  }

  makeDirectory(path: string, done: Done): void {
    this.submit({
      operation: 'makeDirectory',
      path,
      done,
      effect: () => {
        let directory = this.#root;
        for (const name of path.split('/')) {
          const node = directory.names.get(name);
          if (node instanceof FileImage) return 'ENOTDIR';
          const child = node ?? new Directory();
          if (node === undefined) directory.set(name, child);
          directory = child;
        }
        return undefined;
      },
    });
  }

  list(path: string, done: Done<string[]>): void {
    this.submit({
      operation: 'list',
      path,
      done,
      effect: () => {
        const node = nodeAt(this.#root, path);
        if (node === undefined) return 'ENOENT';
        return node instanceof Directory ? [...node.names.keys()].sort() : 'ENOTDIR';
      },
    });
  }

  rename(from: string, to: string, done: Done): void {
    this.submit({
      operation: 'rename',
      path: from,
      done,
      effect: () => {
        const source = placeOf(this.#root, from);
        const target = placeOf(this.#root, to);
        if (source.directory === undefined || target.directory === undefined) return 'ENOENT';
        const [moved, replaced] = [nodeAt(this.#root, from), nodeAt(this.#root, to)];
        if (moved !== undefined && this.#windows?.refusesRename(moved, to, replaced)) return 'EBUSY';
        return renameNode(source.directory, source.name, target.directory, target.name)
          ? undefined
          : 'ENOENT';
      },
    });
  }

  remove(path: string, done: Done): void {
    this.submit({
      operation: 'remove',
      path,
      done,
      effect: () => {
        const { directory, name } = placeOf(this.#root, path);
        const node = directory?.names.get(name);
        if (directory === undefined || node === undefined) return 'ENOENT';
        if (node instanceof Directory && (node.names.size > 0 || this.#windows?.hasPendingIn(path)))
          return 'EOTHER';
        if (this.#windows?.refusesRemoval(node)) return 'EBUSY';
        this.#windows?.removed(path, node);
        directory.set(name, null);
        return undefined;
      },
    });
  }

  syncDirectory(path: string, done: Done): void {
    this.statistics.directorySyncs++;
    const node = nodeAt(this.#root, path);
    const mark = node instanceof Directory ? node.mark() : 0;
    const effect = (): undefined | DiskErrorCode => {
      if (!(node instanceof Directory)) return 'ENOENT';
      node.commit(mark);
      return undefined;
    };
    this.submit({ operation: 'syncDirectory', path, done, effect });
  }

  opened(image: FileImage): void {
    this.openHandleCount++;
    this.#windows?.opened(image);
  }

  closing(image: FileImage): () => void {
    this.openHandleCount--;
    return () => this.#windows?.closed(image);
  }

  /** Schedules an operation, which fails if it was drawn to. */
  submit<T>(submission: Submission<T>): void {
    this.#operations.submit(submission);
  }

  /** No operation is in flight. */
  get isIdle(): boolean {
    return this.#operations.isIdle;
  }

  /** A power cut now would tear a direct write. */
  get isWritingDirectly(): boolean {
    return this.#operations.isWritingDirectly;
  }

  get isSpaceUnbounded(): boolean {
    return this.faults.spaceSizeBytes === Number.POSITIVE_INFINITY;
  }

  /**
   * Whether an interrupted direct write is on the medium. After a power cut it is. After the death of the
   * process alone it may still be in the drive's cache: visible now, lost at a later power cut.
   */
  settlesInFlight(): boolean {
    return !this.#isProcessDeath || this.#random.chance(0.5);
  }

  /** The death of a process does not cancel writes that the drive has: most complete. */
  completesInFlight(): boolean {
    return this.#isProcessDeath && this.#random.chance(0.7);
  }

  /** Space for a write that needs `growth` more bytes: all of it, or the rest of the disk. */
  roomFor(growth: number): number {
    if (this.isSpaceUnbounded) return growth;
    return Math.max(0, Math.min(growth, this.faults.spaceSizeBytes - this.usedSizeBytes()));
  }

  assertAligned(position: number, buffers: readonly Uint8Array[]): void {
    assert(position % this.alignmentBytes === 0, 'direct write at an unaligned position');
    for (const buffer of buffers) {
      assert(buffer.length % this.alignmentBytes === 0, 'direct write of an unaligned length');
      assert(buffer.byteOffset % this.alignmentBytes === 0, 'direct write from unaligned memory');
      assert(this.#alignedMemory.has(buffer.buffer), 'direct write from memory of another kind');
    }
  }

  get random(): SeededRandom {
    return this.#random;
  }

  trace(word: number): void {
    this.#scheduler.trace(word);
  }

  traceBytes(bytes: Buffer): void {
    this.#scheduler.traceBytes(bytes);
  }
}
