/** If the input of `produce` is a file, checks all of it before anything is written. */
import { fstatSync, read, readSync } from 'node:fs';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import type { Producer } from '../../client/produce/producer';
import { encodedSizeBound, surelyFits, type TopicLimits } from '../../client/produce/topic-limits';
import type { Encoders } from './encode-records';
import { type InputOptions, InputRecords } from './input-records';
import { ArgumentError } from './output';
import { listsOfInput } from './produce-input';
import { unescaped } from './record-format';

const CHUNK_SIZE_BYTES = 256 * 1024;
/** Each piece becomes a string, and V8 gives one of 128 KiB or more its own pages, which cost a tenth of the time. */
const PIECE_SIZE_BYTES = 120 * 1024;
/** The survey looks for a delimiter only after this many bytes. */
const SURVEY_STEP_BYTES = 4_096;
const readAt = promisify(read);

interface Survey {
  /** Reads the same bytes again. */
  readonly open: () => Readable;
  /** No line is longer. */
  readonly lineSizeBytesMax: number;
  readonly firstByte: number;
}

/** Returns standard input. @throws ArgumentError  with the first line of a file that cannot be written. */
export async function checkedInput(
  producer: Producer,
  options: InputOptions,
  encoders: Encoders | null,
): Promise<Readable> {
  const { fd } = process.stdin;
  if (typeof fd !== 'number' || !fstatSync(fd).isFile()) return process.stdin;
  const file = survey(fd, unescaped(options.delimiter ?? '\n'));
  if (encoders === null && isPlainlyValid(file, options, await producer.limits())) return file.open();
  const refusalOf = await producer.recordCheck();
  try {
    for await (const records of listsOfInput(file.open(), new InputRecords(options, () => {}), encoders))
      for (const record of records) {
        const refusal = refusalOf(record);
        if (refusal !== null) throw new ArgumentError(`Line ${record.line}: ${refusal}`);
      }
  } catch (error) {
    throw error instanceof ArgumentError ? new ArgumentError(`${error.message}. Nothing was written`) : error;
  }
  return file.open();
}

/** Short lines of text cannot be rejected, which saves parsing them twice. */
function isPlainlyValid(file: Survey, options: InputOptions, limits: TopicLimits): boolean {
  const mayBeUtf16 = file.firstByte === 0 || file.firstByte >= 0xfe;
  if (options.json || mayBeUtf16 || (limits.needsKeys && options.key === undefined)) return false;
  const headers = options.header.map((word) => ({ key: word, value: null }));
  const addedBytes = encodedSizeBound({
    timestamp: 0,
    key: Buffer.from(options.key ?? ''),
    value: null,
    headers,
  });
  return surelyFits(file.lineSizeBytesMax + addedBytes, limits);
}

/**
 * Reads to the end of the file. A script may have read its beginning, and Node cannot tell a descriptor's position, so
 * the start follows from the size.
 */
function survey(fd: number, delimiter: Buffer): Survey {
  const buffer = Buffer.allocUnsafe(CHUNK_SIZE_BYTES);
  const head: Buffer[] = [];
  let [sizeBytes, lineStart, lineSizeBytesMax, end] = [0, 0, 0, -1];
  for (;;) {
    const chunk = buffer.subarray(0, readSync(fd, buffer));
    if (chunk.length === 0) {
      // The file may be growing. Its size is the position only if it was the same before this read.
      const { size } = fstatSync(fd);
      if (size === end) break;
      end = size;
    }
    if (sizeBytes < CHUNK_SIZE_BYTES) head.push(Buffer.from(chunk));
    for (let at = 0; delimiter.length > 0 && at < chunk.length; at += SURVEY_STEP_BYTES) {
      at = chunk.indexOf(delimiter, at);
      if (at < 0) break;
      lineSizeBytesMax = Math.max(lineSizeBytesMax, sizeBytes + at + delimiter.length - lineStart);
      lineStart = sizeBytes + at;
    }
    sizeBytes += chunk.length;
  }
  // The size of a file in /proc or /sys is not that of its content, so a small file is kept.
  const chunks = () =>
    sizeBytes < CHUNK_SIZE_BYTES ? [Buffer.concat(head)] : readRange(fd, end - sizeBytes, end);
  return {
    open: () => Readable.from(chunks(), { highWaterMark: 1 }),
    lineSizeBytesMax: Math.max(lineSizeBytesMax, sizeBytes - lineStart),
    firstByte: head[0]![0] ?? 0,
  };
}

async function* readRange(fd: number, start: number, end: number): AsyncGenerator<Buffer> {
  for (let at = start; at < end;) {
    const buffer = Buffer.allocUnsafe(Math.min(PIECE_SIZE_BYTES, end - at));
    const { bytesRead } = await readAt(fd, buffer, 0, buffer.length, at);
    if (bytesRead === 0) throw new ArgumentError('The input file became shorter while it was read');
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
