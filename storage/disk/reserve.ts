/**
 * A file that reserves space. It is deleted when the disk is full, so that journal writes in flight can
 * finish and a checkpoint and the deletion of old segments can free more space.
 */
import type { Disk, DiskFile } from './disk';
import type { DiskGate } from './gate';

export const RESERVE_PATH = 'reserve';

const PIECE_SIZE_BYTES_MAX = 1 << 20;
/** A small reserve is written in small pieces: the memory for one is taken at each start. */
const PIECES_MIN = 8;
/** Largest share of the volume. */
const SHARE_MAX = 1 / 20;

export class Reserve {
  readonly #disk: Disk;
  readonly #gate: DiskGate;
  readonly #sizeBytesMax: number;
  /** Number of releases. When it changes, a running `restore` stops. */
  #releases = 0;
  #isWhole = false;
  /** The last process may have left the file. */
  #mayExist = true;

  /** @param sizeBytesMax  0 disables the reserve. */
  constructor(disk: Disk, gate: DiskGate, sizeBytesMax: number) {
    this.#disk = disk;
    this.#gate = gate;
    this.#sizeBytesMax = sizeBytesMax;
  }

  get isWanted(): boolean {
    return this.#sizeBytesMax > 0;
  }

  /** The file has its full size. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** The file may exist, so `release` may free space. */
  get mayExist(): boolean {
    return this.#mayExist;
  }

  /** The size that the file should have on a volume of `totalBytes`; -1 if that is not known. */
  sizeBytesOn(totalBytes: number): number {
    const { alignmentBytes } = this.#disk;
    const share = totalBytes < 0 ? this.#sizeBytesMax : Math.min(this.#sizeBytesMax, totalBytes * SHARE_MAX);
    return Math.max(1, Math.ceil(share / alignmentBytes)) * alignmentBytes;
  }

  /**
   * Creates or completes the file.
   *
   * @param roomSizeBytes  The most free space it may use; Infinity if unknown. If that is less than it still
   *   needs, no file is left and `done(false)` is called.
   */
  restore(sizeBytes: number, roomSizeBytes: number, done: (isWhole: boolean) => void): void {
    const { alignmentBytes } = this.#disk;
    const turn = this.#releases;
    this.#mayExist = true;
    this.#disk.open(RESERVE_PATH, { create: 'if-missing', direct: true }, (openError, file) => {
      if (openError !== null) return done(false);
      file.size((sizeError, presentBytes) => {
        const from = Math.floor(presentBytes / alignmentBytes) * alignmentBytes;
        const missingBytes = Math.max(0, sizeBytes - from);
        const hasRoom = missingBytes === 0 || missingBytes <= roomSizeBytes;
        if (sizeError !== null || !hasRoom) return this.#giveUp(file, done);
        const part = Math.ceil(sizeBytes / PIECES_MIN / alignmentBytes) * alignmentBytes;
        const zeros = this.#disk.allocateAligned(Math.min(PIECE_SIZE_BYTES_MAX, part));
        this.#fill(file, zeros, { from, to: sizeBytes }, turn, done);
      });
    });
  }

  /** Stops a running `restore` and keeps the file as it is. */
  stop(): void {
    this.#releases++;
  }

  /** Deletes the file. */
  release(done: () => void): void {
    this.#releases++;
    this.#isWhole = this.#mayExist = false;
    this.#disk.remove(RESERVE_PATH, done);
  }

  #fill(
    file: DiskFile,
    zeros: Buffer,
    { from, to }: { readonly from: number; readonly to: number },
    turn: number,
    done: (isWhole: boolean) => void,
  ): void {
    const isWanted = turn === this.#releases;
    if (!isWanted || from >= to) {
      this.#isWhole = isWanted;
      return file.close(() => done(isWanted));
    }
    const sizeBytes = Math.min(zeros.length, to - from);
    const write = { position: from, buffers: [zeros.subarray(0, sizeBytes)], isDirect: true };
    this.#gate.write(file, write, (error) => {
      if (error !== null) return this.#giveUp(file, done);
      this.#fill(file, zeros, { from: from + sizeBytes, to }, turn, done);
    });
  }

  /** An incomplete reserve is deleted, because it may take the space that other writes wait for. */
  #giveUp(file: DiskFile, done: (isWhole: boolean) => void): void {
    this.#mayExist = false;
    file.close(() => this.#disk.remove(RESERVE_PATH, () => done(false)));
  }
}
