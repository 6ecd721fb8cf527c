/**
 * An open file of a simulated disk: what a write leaves behind when it fails or the process dies during it.
 */
import assert from 'node:assert/strict';
import type { DiskErrorCode, DiskFile, Done } from '../../../storage/disk/disk';
import type { SeededRandom } from '../random';
import type { DiskFaults, DiskStatistics } from './faults';
import { type FileImage, SECTOR_SIZE_BYTES } from './image';
import type { Submission } from './operations';

/** One write of this size prepares a file. */
const ZEROS = Buffer.alloc(1 << 20);

const isZeros = (buffers: readonly Uint8Array[]): boolean =>
  buffers.every((each) => each.length <= ZEROS.length && ZEROS.subarray(0, each.length).equals(each));

/** What a file needs of its disk. */
export interface FileHost {
  readonly random: SeededRandom;
  readonly faults: DiskFaults;
  readonly statistics: DiskStatistics;
  opened(image: FileImage): void;
  /** Called when the close is submitted. The returned function is its effect. */
  closing(image: FileImage): () => void;
  readonly isSpaceUnbounded: boolean;
  submit<T>(submission: Submission<T>): void;
  roomFor(growth: number): number;
  assertAligned(position: number, buffers: readonly Uint8Array[]): void;
  /** See `SimulatedDisk`. */
  settlesInFlight(): boolean;
  /** See `SimulatedDisk`. */
  completesInFlight(): boolean;
  trace(word: number): void;
  traceBytes(bytes: Buffer): void;
}

export class SimulatedFile implements DiskFile {
  #isOpen = true;
  #hasUnsyncedWrites = false;

  constructor(
    readonly disk: FileHost,
    readonly path: string,
    readonly image: FileImage,
    readonly isDirect: boolean,
  ) {
    disk.opened(image);
  }

  read(position: number, into: Uint8Array, done: Done<number>): void {
    this.#assertOpen();
    this.disk.statistics.reads++;
    const effect = (): number => this.image.read(position, into);
    this.disk.submit({
      operation: 'read',
      path: this.path,
      done,
      effect,
      sizeBytes: into.length,
      interrupted: () => {},
    });
  }

  write(position: number, buffers: readonly Uint8Array[], done: Done): void {
    this.#assertOpen();
    const { disk, image, path } = this;
    const sizeBytes = buffers.reduce((sum, { length }) => sum + length, 0);
    const isGrowing = position + sizeBytes > image.sizeBytes;
    if (this.isDirect) {
      disk.assertAligned(position, buffers);
      if (!isZeros(buffers)) disk.statistics.directWrites++;
    } else disk.statistics.writes++;
    this.#hasUnsyncedWrites = !this.isDirect;
    // The system may copy the bytes at any time before completion: this finds callers that change lent
    // memory.
    const early = disk.random.chance(0.5) ? Buffer.concat(buffers) : null;
    if (early !== null && !this.isDirect && disk.isSpaceUnbounded && disk.random.chance(0.5)) {
      disk.traceBytes(early);
      image.write(position, early, false, true);
      disk.submit<void>({
        operation: 'write',
        path,
        done,
        sizeBytes,
        effect: () => {},
        interrupted: () => {},
      });
      return;
    }
    const bytesNow = (): Buffer =>
      early ?? (buffers.length === 1 ? viewOf(buffers[0]!) : Buffer.concat(buffers));
    const applyPart = (): void => this.#applyPart(position, bytesNow());
    const effect = (): undefined | DiskErrorCode => this.#complete(position, bytesNow());
    const parts = { failed: applyPart, interrupted: applyPart, isDirectWrite: this.isDirect };
    disk.submit<void>({ operation: 'write', path, done, effect, sizeBytes, isGrowing, ...parts });
  }

  sync(done: Done): void {
    this.#assertOpen();
    const { disk, image, path } = this;
    disk.statistics.syncs++;
    this.#hasUnsyncedWrites = false;
    const mark = image.mark();
    const effect = (): void => image.commit(mark);
    const failed = (): void => image.forget(mark, disk.random, disk.statistics);
    disk.submit<void>({ operation: 'sync', path, done, effect, failed, interrupted: () => {} });
  }

  truncate(sizeBytes: number, done: Done): void {
    this.#assertOpen();
    const effect = (): void => this.image.truncate(sizeBytes);
    this.disk.submit<void>({ operation: 'truncate', path: this.path, done, effect });
  }

  size(done: Done<number>): void {
    this.#assertOpen();
    const effect = (): number => this.image.sizeBytes;
    this.disk.submit({ operation: 'size', path: this.path, done, effect });
  }

  close(done: Done): void {
    this.#assertOpen();
    this.#isOpen = false;
    const { disk, image, path } = this;
    const closed = disk.closing(image);
    const mark = image.mark();
    const effect = (): DiskErrorCode | undefined => {
      closed();
      const rate = this.#hasUnsyncedWrites ? disk.faults.closeErrorRate : 0;
      if (rate === 0 || !disk.random.chance(rate)) return undefined;
      disk.statistics.closeErrors++;
      image.forget(mark, disk.random, disk.statistics);
      return 'EIO';
    };
    disk.submit<void>({ operation: 'close', path, done, effect });
  }

  #complete(position: number, bytes: Buffer): DiskErrorCode | undefined {
    const growth = this.image.growthOf(position, bytes.length);
    const room = this.disk.roomFor(growth);
    if (room < growth) {
      this.disk.statistics.fullErrors++;
      const fitting = Math.max(0, Math.min(bytes.length, bytes.length - (growth - room)));
      this.image.write(position, bytes.subarray(0, fitting), this.isDirect);
      return 'ENOSPC';
    }
    this.disk.trace(position ^ bytes.length ^ (bytes[bytes.length >> 1] ?? 0));
    this.disk.traceBytes(bytes);
    this.image.write(position, bytes, this.isDirect);
    return undefined;
  }

  /**
   * An incomplete write leaves nothing, a prefix, everything, or (direct, on the
   * medium) any subset of sectors.
   */
  #applyPart(position: number, bytes: Buffer): void {
    const { random, statistics } = this.disk;
    const sectorCount = Math.ceil(bytes.length / SECTOR_SIZE_BYTES);
    const kinds = ['none', 'all', 'prefix', 'hole', 'subset'] as const;
    const kind = this.disk.completesInFlight() ? 'all' : random.pick(kinds);
    if (kind === 'none') return;
    const isDurable = this.isDirect && this.disk.settlesInFlight();
    if (kind === 'all') {
      this.image.write(position, bytes, isDurable);
      return;
    }
    statistics.tornInFlight++;
    if (kind === 'prefix' || !this.isDirect) {
      const sizeBytes = Math.min(bytes.length, random.between(0, sectorCount) * SECTOR_SIZE_BYTES);
      this.image.write(position, bytes.subarray(0, sizeBytes), isDurable);
      return;
    }
    // A hole: the header reached the medium and describes all sectors, but one of them is missing.
    const hole = kind === 'hole' ? random.between(1, Math.max(1, sectorCount - 1)) : -1;
    for (let sector = 0; sector < sectorCount; sector++) {
      if (hole > 0 ? sector === hole : random.chance(0.5)) continue;
      const start = sector * SECTOR_SIZE_BYTES;
      const piece = bytes.subarray(start, Math.min(bytes.length, start + SECTOR_SIZE_BYTES));
      this.image.write(position + start, piece, isDurable);
    }
  }

  #assertOpen(): void {
    assert(this.#isOpen, `${this.path}: used after close`);
  }
}

function viewOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
