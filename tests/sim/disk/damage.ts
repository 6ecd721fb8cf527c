/** Damage outside the rules of the disk: by the medium, the file system, or an administrator. */
import assert from 'node:assert/strict';
import { type Directory, filesUnder, nodeAt, placeOf } from './directory';
import type { DiskStatistics } from './faults';
import { FileImage, type RecentWrite } from './image';

/** Limit for the size of files in a stale copy of the directory. */
const STALE_SIZE_BYTES_MAX = 131_072;

export class DiskDamage {
  readonly #root: Directory;
  readonly #statistics: DiskStatistics;
  /** Block size of direct writes. */
  readonly #blockSizeBytes: number;
  /** Files as an earlier crash left them: the contents of a stale copy of the directory. */
  readonly #staleFiles = new Map<string, Buffer>();

  constructor(root: Directory, statistics: DiskStatistics, blockSizeBytes: number) {
    this.#root = root;
    this.#statistics = statistics;
    this.#blockSizeBytes = blockSizeBytes;
  }

  /** Takes over the older copies of the previous process's disk. */
  inherit(before: DiskDamage): void {
    for (const [path, bytes] of before.#staleFiles) this.#staleFiles.set(path, bytes);
  }

  /** Makes the copy that `restoreStale` takes files from. */
  copyFiles(): void {
    for (const [path, image] of filesUnder(this.#root)) {
      if (image.sizeBytes > STALE_SIZE_BYTES_MAX) continue;
      const bytes = Buffer.alloc(image.sizeBytes);
      image.read(0, bytes);
      this.#staleFiles.set(path, bytes);
    }
  }

  hasStale(path: string): boolean {
    return this.#staleFiles.has(path);
  }

  /** Silent damage to the medium; false when the file has no such byte. */
  flipBit(path: string, position: number, bit: number): boolean {
    const node = nodeAt(this.#root, path);
    if (!(node instanceof FileImage) || !node.flipBit(position, bit)) return false;
    this.#statistics.flippedBits++;
    return true;
  }

  /** Silent damage to the medium: a sector reads as zeros, as after a lost write. */
  zeroSector(path: string, sector: number): void {
    const node = nodeAt(this.#root, path);
    assert(node instanceof FileImage);
    node.zeroSector(sector);
    this.#statistics.zeroedSectors++;
  }

  /** The same for a whole block of direct writes. */
  zeroBlock(path: string, block: number): void {
    const node = nodeAt(this.#root, path);
    assert(node instanceof FileImage);
    node.overwrite(block * this.#blockSizeBytes, Buffer.alloc(this.#blockSizeBytes));
    this.#statistics.zeroedBlocks++;
  }

  /** Silent damage: an acknowledged write was never made, or went to another file. */
  loseWrite(path: string, write: RecentWrite, elsewhere?: { readonly path: string; position: number }): void {
    const node = nodeAt(this.#root, path);
    assert(node instanceof FileImage);
    const bytes = Buffer.alloc(write.sizeBytes);
    node.read(write.position, bytes);
    const before = Buffer.alloc(write.sizeBytes);
    write.before.copy(before);
    node.overwrite(write.position, before);
    if (elsewhere === undefined) this.#statistics.lostWrites++;
    else {
      const other = nodeAt(this.#root, elsewhere.path);
      assert(other instanceof FileImage);
      other.overwrite(elsewhere.position, bytes);
      this.#statistics.misdirectedWrites++;
    }
  }

  /** An administrator or the file system exchanged the contents of two files. */
  swapFiles(path: string, otherPath: string): void {
    const [one, other] = [placeOf(this.#root, path), placeOf(this.#root, otherPath)];
    const nodes = [one.directory!.names.get(one.name)!, other.directory!.names.get(other.name)!] as const;
    one.directory!.set(one.name, nodes[1]);
    other.directory!.set(other.name, nodes[0]);
    for (const { directory } of [one, other]) directory!.commit(directory!.mark());
    this.#statistics.swappedFiles++;
  }

  /** An administrator replaced the file with an older copy. */
  restoreStale(path: string): void {
    this.replaceFile(path, this.#staleFiles.get(path)!);
    this.#statistics.staleFiles++;
  }

  /** Creates the file if it is missing. */
  replaceFile(path: string, bytes: Buffer): void {
    const { directory, name } = placeOf(this.#root, path);
    const image = new FileImage();
    if (bytes.length > 0) image.write(0, bytes, true);
    directory!.set(name, image);
    directory!.commit(directory!.mark());
  }

  /** Silent damage to the medium: the file is gone. */
  loseFile(path: string): void {
    const { directory, name } = placeOf(this.#root, path);
    assert(directory !== undefined);
    directory.set(name, null);
    directory.commit(directory.mark());
    this.#statistics.lostFiles++;
  }
}
