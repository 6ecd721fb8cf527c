/** An external merge sort: sorted runs go to one temporary file, and are merged as they are read. */
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Sorter } from '../../client/cdc/table-stores';
import { randomOctets } from '../../client/random';

type Item = readonly [key: string, text: string];

/** An item is stored as the sizes of its key and text, and then both in UTF-8. */
const HEADER_BYTES = 8;
const ITEM_HEAP_BYTES = 150;
const READ_SIZE_BYTES_MAX = 256 * 1024;

class TemporaryFileError extends Error {
  override readonly name = 'TemporaryFileError';
  readonly code = 'TEMPORARY_FILE';
}

/** Reads one run. A text is read only when it is its turn, because each may be large. */
class RunReader {
  key = '';
  #textSizeBytes = 0;
  #bufferStart = 0;
  #bufferEnd = 0;

  constructor(
    private readonly file: number,
    private position: number,
    readonly end: number,
    private readonly buffer: Buffer,
  ) {}

  /** false at the end of the run. */
  readKey(): boolean {
    if (this.position === this.end) return false;
    const header = this.#read(HEADER_BYTES);
    this.#textSizeBytes = header.readUInt32BE(4);
    this.key = this.#read(header.readUInt32BE(0)).toString();
    return true;
  }

  readText(): string {
    return this.#read(this.#textSizeBytes).toString();
  }

  /** Lent until the next call. */
  #read(sizeBytes: number): Buffer {
    const start = this.position;
    this.position += sizeBytes;
    if (this.position > this.#bufferEnd) {
      const target = sizeBytes > this.buffer.length ? Buffer.allocUnsafe(sizeBytes) : this.buffer;
      const readBytes = readSync(this.file, target, 0, target.length, start);
      if (readBytes < sizeBytes)
        throw new TemporaryFileError('The temporary file is shorter than what was written to it');
      if (target !== this.buffer) return target;
      [this.#bufferStart, this.#bufferEnd] = [start, start + readBytes];
    }
    return this.buffer.subarray(start - this.#bufferStart, this.position - this.#bufferStart);
  }
}

/** Keeps the reader with the smallest key last, and among equal keys that of the earliest run. */
function enqueue(queue: RunReader[], reader: RunReader): void {
  let [low, high] = [0, queue.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const { end, key } = queue[middle]!;
    if (key === reader.key ? end > reader.end : key > reader.key) low = middle + 1;
    else high = middle;
  }
  queue.splice(low, 0, reader);
}

export class FileSorter implements Sorter {
  #items: Item[] = [];
  #heapBytes = 0;
  #file: number | null = null;
  #runEnds: number[] = [];

  constructor(
    private readonly directory: string,
    private readonly memoryBytesMax: number,
  ) {}

  add(key: string, text: string): void {
    this.#items.push([key, text]);
    this.#heapBytes += ITEM_HEAP_BYTES + 2 * (key.length + text.length);
    if (this.#heapBytes > this.memoryBytesMax) this.#writeRun();
  }

  *sorted(): Generator<Item> {
    this.#writeRun();
    const queue: RunReader[] = [];
    const bufferBytes = Math.min(READ_SIZE_BYTES_MAX, Math.ceil(this.memoryBytesMax / this.#runEnds.length));
    for (const [at, end] of this.#runEnds.entries()) {
      const reader = new RunReader(
        this.#file!,
        this.#runEnds[at - 1] ?? 0,
        end,
        Buffer.allocUnsafe(bufferBytes),
      );
      if (reader.readKey()) enqueue(queue, reader);
    }
    for (let reader = queue.pop(); reader !== undefined; reader = queue.pop()) {
      yield [reader.key, reader.readText()];
      if (reader.readKey()) enqueue(queue, reader);
    }
  }

  /** Frees the file. */
  clear(): void {
    if (this.#file !== null) closeSync(this.#file);
    [this.#items, this.#heapBytes, this.#file, this.#runEnds] = [[], 0, null, []];
  }

  #writeRun(): void {
    const items = this.#items.sort(([left], [right]) => (left < right ? -1 : Number(left > right)));
    const run = Buffer.allocUnsafe(
      items.reduce(
        (sum, [key, text]) => sum + HEADER_BYTES + Buffer.byteLength(key) + Buffer.byteLength(text),
        0,
      ),
    );
    let at = 0;
    for (const [key, text] of items) {
      const keyBytes = run.write(key, at + HEADER_BYTES);
      const textBytes = run.write(text, at + HEADER_BYTES + keyBytes);
      run.writeUInt32BE(keyBytes, at);
      run.writeUInt32BE(textBytes, at + 4);
      at += HEADER_BYTES + keyBytes + textBytes;
    }
    const end = (this.#runEnds.at(-1) ?? 0) + run.length;
    try {
      this.#file ??= this.#open();
      writeFileSync(this.#file, run);
    } catch (error) {
      throw new TemporaryFileError(
        `Sorting needs a temporary file of at least ${Math.ceil(end / 2 ** 20)} MiB in ${this.directory}: ${(error as Error).message}. ` +
          `Set ${process.platform === 'win32' ? 'TEMP' : 'TMPDIR'} to a writable directory with enough space`,
      );
    }
    this.#runEnds.push(end);
    [this.#items, this.#heapBytes] = [[], 0];
  }

  /** The file is unlinked at once, so that the system frees it however the process ends. */
  #open(): number {
    const path = join(this.directory, `pyralog-sort-${randomOctets(16).toString('hex')}`);
    const file = openSync(path, 'wx+', 0o600);
    unlinkSync(path);
    return file;
  }
}
