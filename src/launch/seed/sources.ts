/** Where seed data comes from. A source is read once to check it, and again whenever its records are written. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { dataFields } from '../../client/produce/record-json';
import { InputError } from '../../text/encoding';
import { type JsonItem, JsonStream } from '../../text/json-stream';
import { JsonLimitError, parseJson } from '../../text/json-syntax';
import type { SeedMemory } from './memory';

/** An invalid seed. The message begins with the file and the line. */
export class SeedError extends Error {
  override readonly name = 'SeedError';
  readonly code = 'SEED';
}

export interface SeedSource {
  /** @throws SeedError  if the source cannot be read. */
  items(): Iterable<JsonItem | InputError>;
  /** `orders.jsonl:7`, for messages. */
  where(line: number): string;
}

const CHUNK_SIZE_BYTES = 64 * 1024;
/** A file up to this size stays in memory if there is room, so that it may change or be deleted while the broker runs. */
const KEPT_SIZE_BYTES_MAX = 16 * 1024 * 1024;

export function fileSource(path: string, memory: SeedMemory): SeedSource {
  let kept: readonly Buffer[] | null = null;
  let version: string | null = null;
  function* read(): Generator<Buffer> {
    const descriptor = openSync(path, 'r');
    try {
      const stats = fstatSync(descriptor);
      const current = `${stats.size} ${stats.mtimeMs}`;
      version ??= current;
      if (version !== current) throw new Error('it has changed since the broker started');
      // A pipe can be read only once.
      const isPipe = !stats.isFile();
      const chunks: Buffer[] | null =
        isPipe || (stats.size <= KEPT_SIZE_BYTES_MAX && memory.files.maybeTake(stats.size)) ? [] : null;
      const buffer = Buffer.allocUnsafe(CHUNK_SIZE_BYTES);
      for (let size = readSync(descriptor, buffer); size > 0; size = readSync(descriptor, buffer)) {
        if (isPipe && !memory.files.maybeTake(size))
          throw new Error(
            `a pipe may have up to ${memory.files.bytesMax} bytes with this much memory; save its data to a file`,
          );
        const chunk = Buffer.from(buffer.subarray(0, size));
        chunks?.push(chunk);
        yield chunk;
      }
      kept = chunks;
    } finally {
      closeSync(descriptor);
    }
  }
  return {
    where: (line) => `${path}:${line}`,
    *items() {
      const stream = new JsonStream({ ...memory.entryLimits, opaqueNames: dataFields });
      try {
        for (const chunk of kept ?? read()) yield* explained(stream.items(chunk));
      } catch (error) {
        throw new SeedError(`Cannot read ${path}: ${(error as Error).message}`);
      }
      yield* explained(stream.items(Buffer.alloc(0), true));
    },
  };
}

function* explained(items: Iterable<JsonItem | InputError>): Generator<JsonItem | InputError> {
  const remedy = 'Write each record as an object of its own, or give the broker more memory';
  for (const item of items)
    yield item instanceof JsonLimitError
      ? new InputError(item.line, `${item.reason} for one entry. ${remedy}`)
      : item;
}

/** Objects in the format of a file's lines. Keys and values, also those of headers, may be bytes. */
export function objectSource(objects: readonly unknown[]): SeedSource {
  const texts = objects.map((object, index) => {
    try {
      return Buffer.from(JSON.stringify(withoutBytes(object)) ?? 'null');
    } catch (error) {
      return new InputError(index, (error as Error).message);
    }
  });
  return {
    where: (index) => `seed[${index}]`,
    *items() {
      for (const [line, text] of texts.entries())
        yield text instanceof InputError ? text : itemOf(line, text);
    },
  };
}

function itemOf(line: number, text: Buffer): JsonItem | InputError {
  try {
    return { line, node: parseJson(text) };
  } catch (error) {
    return new InputError(line, (error as InputError).reason);
  }
}

function withoutBytes(object: unknown): unknown {
  if (typeof object !== 'object' || object === null) return object;
  if (Array.isArray(object)) return object;
  const fields = Object.entries(object).map(([name, value]) => {
    if (name === 'headers' && typeof value === 'object' && value !== null) return [name, headerList(value)];
    if (!ArrayBuffer.isView(value)) return [name, value];
    return [
      `${name}Base64`,
      Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64'),
    ];
  });
  return Object.fromEntries(fields);
}

function headerList(headers: object): readonly unknown[] {
  const list: unknown[] =
    Symbol.iterator in headers ? [...(headers as Iterable<unknown>)] : Object.entries(headers);
  return list.map((one) =>
    withoutBytes(Array.isArray(one) && one.length === 2 ? { name: one[0], value: one[1] } : one),
  );
}
