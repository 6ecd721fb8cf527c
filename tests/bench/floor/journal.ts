/** Group commit into one prepared file, which is overwritten in a circle. Writes block the event loop. */
import { constants, openSync, writeSync } from 'node:fs';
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
  readonly #memory: Buffer;
  #sizeBytes = 0;
  #position = 0;
  #count = 0;
  #previousCount = 0;
  #firstMs = 0;

  /** @param onDurable  Called when all batches that were appended so far are durable. */
  constructor(
    path: string,
    private readonly onDurable: () => void,
  ) {
    const { O_CREAT, O_DIRECT, O_DSYNC, O_WRONLY } = constants;
    this.#descriptor = openSync(path, O_WRONLY | O_CREAT | O_DIRECT | O_DSYNC);
    this.#memory = nodeDisk(dirname(path), () => performance.now()).allocateAligned(GROUP_SIZE_BYTES_MAX);
    for (let at = 0; at < FILE_SIZE_BYTES; at += GROUP_SIZE_BYTES_MAX) this.#write(GROUP_SIZE_BYTES_MAX);
  }

  get isDurable(): boolean {
    return this.#count === 0;
  }

  append(batch: Buffer): void {
    if (this.#sizeBytes + batch.length > GROUP_SIZE_BYTES_MAX) this.#writeGroup();
    this.#memory.set(batch, this.#sizeBytes);
    this.#sizeBytes += batch.length;
    if (this.#count++ > 0) return;
    this.#firstMs = performance.now();
    setImmediate(this.#commit);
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
    this.onDurable();
  };

  #writeGroup(): void {
    this.#write(Math.ceil(this.#sizeBytes / BLOCK_SIZE_BYTES) * BLOCK_SIZE_BYTES);
    this.#sizeBytes = 0;
  }

  #write(sizeBytes: number): void {
    if (this.#position + sizeBytes > FILE_SIZE_BYTES) this.#position = 0;
    const writtenBytes = writeSync(this.#descriptor, this.#memory, 0, sizeBytes, this.#position);
    if (writtenBytes !== sizeBytes) throw new Error(`The disk took ${writtenBytes} of ${sizeBytes} bytes`);
    this.#position += sizeBytes;
  }
}
