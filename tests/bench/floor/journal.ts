/** Group commit into one prepared file, which is overwritten in a circle. */
import assert from 'node:assert/strict';
import { constants, openSync, write, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { nodeDisk } from '../../../storage';

const BLOCK_SIZE_BYTES = 4096;
const GROUP_SIZE_BYTES_MAX = 8 << 20;
const FILE_SIZE_BYTES = 8 * GROUP_SIZE_BYTES_MAX;
/** Clients follow a burst of responses with as many requests, so a small group waits this long for them. */
const LINGER_MS = 0.1;
const LINGER_SIZE_BYTES_MAX = 128 << 10;

export class FloorJournal {
  readonly #descriptor: number;
  #memory: Buffer;
  /** null while the disk writes from it. */
  #spare: Buffer | null;
  #sizeBytes = 0;
  #position = 0;
  #count = 0;
  #previousCount = 0;
  #firstMs = 0;

  /**
   * @param isBlocking  Blocking writes are fastest, unless the event loop has batches to decompress meanwhile.
   * @param closeGroup  Returns what to call when all batches that were appended so far are durable.
   */
  constructor(
    path: string,
    private readonly isBlocking: boolean,
    private readonly closeGroup: () => () => void,
  ) {
    const { O_CREAT, O_DIRECT, O_DSYNC, O_WRONLY } = constants;
    this.#descriptor = openSync(path, O_WRONLY | O_CREAT | O_DIRECT | O_DSYNC);
    const disk = nodeDisk(dirname(path), () => performance.now());
    this.#memory = disk.allocateAligned(GROUP_SIZE_BYTES_MAX);
    this.#spare = disk.allocateAligned(GROUP_SIZE_BYTES_MAX);
    for (let at = 0; at < FILE_SIZE_BYTES; at += GROUP_SIZE_BYTES_MAX) this.#write(GROUP_SIZE_BYTES_MAX);
  }

  append(batch: Buffer): void {
    if (this.#sizeBytes + batch.length > GROUP_SIZE_BYTES_MAX) this.#writeGroup();
    this.#memory.set(batch, this.#sizeBytes);
    this.#sizeBytes += batch.length;
    if (this.#count++ > 0 || !this.isBlocking) return;
    this.#firstMs = performance.now();
    setImmediate(this.#commit);
  }

  /** Starts a write that does not block, unless one is under way. */
  flush(): void {
    if (this.isBlocking || this.#spare === null || this.#sizeBytes === 0) return;
    const [memory, sizeBytes, onDurable] = [this.#memory, this.#takeBlocks(), this.closeGroup()];
    [this.#memory, this.#spare] = [this.#spare, null];
    write(this.#descriptor, memory, 0, sizeBytes, this.#reserve(sizeBytes), (error, writtenBytes) => {
      assert.equal(writtenBytes, sizeBytes, error ?? undefined);
      this.#spare = memory;
      this.flush();
      onDurable();
    });
  }

  readonly #commit = (): void => {
    const isIncomplete = this.#count < this.#previousCount && this.#sizeBytes < LINGER_SIZE_BYTES_MAX;
    if (isIncomplete && performance.now() - this.#firstMs < LINGER_MS) {
      setImmediate(this.#commit);
      return;
    }
    this.#writeGroup();
    this.#previousCount = this.#count;
    this.#count = 0;
    this.closeGroup()();
  };

  #writeGroup(): void {
    this.#write(this.#takeBlocks());
  }

  /** Empties the group and returns its size in bytes, rounded up to whole blocks. */
  #takeBlocks(): number {
    const sizeBytes = Math.ceil(this.#sizeBytes / BLOCK_SIZE_BYTES) * BLOCK_SIZE_BYTES;
    this.#sizeBytes = 0;
    return sizeBytes;
  }

  #reserve(sizeBytes: number): number {
    const position = this.#position + sizeBytes > FILE_SIZE_BYTES ? 0 : this.#position;
    this.#position = position + sizeBytes;
    return position;
  }

  #write(sizeBytes: number): void {
    const writtenBytes = writeSync(this.#descriptor, this.#memory, 0, sizeBytes, this.#reserve(sizeBytes));
    if (writtenBytes !== sizeBytes) throw new Error(`The disk took ${writtenBytes} of ${sizeBytes} bytes`);
  }
}
