/**
 * Encodes and decodes any message in any version. The first use of a version compiles it into straight-line
 * functions (`compile-read.ts`, `compile-write.ts`), which stay with the message. One closure per field takes
 * several times as long to decode, for small and large messages alike (Node 26).
 */
import { AssertionError } from 'node:assert/strict';
import { assert } from '../src/base/assert';
import { BufferView } from '../src/base/buffer-internals';
import { readSource } from './compile-read';
import { sizeSource, writeSource } from './compile-write';
import { DecodeError, EncodeError } from './errors';
import { requestHeaderSize, responseHeaderSize, writeRequestHeader, writeResponseHeader } from './header';
import { layoutOf, type StructLayout } from './layout';
import { RecentText, RecentUuid } from './recent';
import type { Fields, InputOf, Message, ValueOf } from './schema';
import * as types from './types';

type Parts = Uint8Array | readonly Uint8Array[];

interface Plan {
  size: (value: unknown) => number;
  write: (value: unknown, buffer: Buffer, position: number, splits: (number | Parts)[]) => number;
  read: (buffer: Buffer, position: number, end: number) => unknown;
  check: (buffer: Buffer, position: number, end: number, onElements?: OnElements) => number;
}

type OnElements = (count: number) => void;

/** Thrown by `read`, without details: `check` then finds the reason. */
const malformed = Symbol('malformed');

/** Thrown by `check`: a DecodeError without the name of the message. */
class Fault {
  constructor(
    readonly path: string,
    readonly offsetBytes: number,
    readonly reason: string,
  ) {}
}

function fault(path: string, offsetBytes: number, reason: string): Fault {
  return new Fault(path, offsetBytes, reason);
}

/** Bodies up to this size are decoded without a check first: a failure leaves little garbage. */
const UNCHECKED_SIZE_BYTES_MAX = 1024;

const LENGTH_PREFIX_BYTES = 4;

function partsSize(parts: unknown): number {
  if (parts instanceof Uint8Array) return parts.length;
  if (!Array.isArray(parts)) return -1;
  let size = 0;
  for (const part of parts) {
    if (!(part instanceof Uint8Array)) return -1;
    size += part.length;
  }
  return size;
}

function writeParts(buffer: Buffer, position: number, parts: Parts): number {
  if (parts instanceof Uint8Array) {
    buffer.set(parts, position);
    return position + parts.length;
  }
  let at = position;
  for (const part of parts) {
    buffer.set(part, at);
    at += part.length;
  }
  return at;
}

function refused(path: string, expected: string): EncodeError {
  return new EncodeError(path, expected);
}

/**
 * A long list of structures that is encoded piece by piece, so that the work can span turns of the event loop and its
 * elements need not all be objects at once. It can be the value of that field in a message of the same version.
 */
export class EncodedArray<Element> {
  readonly #alone: Message;
  readonly #version: number;
  readonly #pieces: Buffer[] = [];
  #length = 0;

  /** @param alone  The result of `arrayFieldOf`. */
  constructor(alone: Message, version: number) {
    this.#alone = alone;
    this.#version = version;
  }

  get #isFlexible(): boolean {
    return this.#version >= this.#alone.flexibleFrom;
  }

  /** @throws EncodeError */
  add(elements: readonly Element[]): void {
    const bytes = encodeToBuffer(this.#alone, this.#version, { elements });
    // The elements follow their number. A flexible message ends with its number of tagged fields.
    this.#pieces.push(
      this.#isFlexible ? bytes.subarray(types.uvarintSize(elements.length + 1), -1) : bytes.subarray(4),
    );
    this.#length += elements.length;
  }

  parts(): Buffer[] {
    const head = Buffer.allocUnsafe(5);
    const end = this.#isFlexible
      ? types.writeUvarint(head, 0, this.#length + 1)
      : types.writeInt32(head, 0, this.#length);
    return [head.subarray(0, end), ...this.#pieces.filter(({ length }) => length > 0)];
  }
}

/** A message with only this field of another. Keep it, because it holds its compiled code. */
export function arrayFieldOf<F extends Fields>(message: Message<F>, name: keyof F): Message {
  return { ...message, fields: { elements: message.fields[name]! }, plans: [] };
}

/** The names that compiled code may use. */
const environment = {
  ...types,
  Buffer,
  BufferView,
  EncodedArray,
  RecentText,
  RecentUuid,
  none: [],
  malformed,
  fault,
  partsSize,
  writeParts,
  refused,
};

function compile<Name extends keyof Plan>(plan: Plan, name: Name, source: string): Plan[Name] {
  const body = `"use strict";\n${source}\nreturn ${name};`;
  plan[name] = new Function(...Object.keys(environment), body)(...Object.values(environment));
  return plan[name];
}

/** Each function replaces itself on its first call, since a process either reads or writes most messages. */
function newPlan<F extends Fields>(message: Message<F>, version: number): Plan {
  const layout = (): StructLayout => {
    const found = layoutOf(message, version);
    assert(found !== undefined, `${message.name} has no version ${version}`);
    return found;
  };
  const plan: Plan = {
    size: (...args) => compile(plan, 'size', sizeSource(layout(), message.name))(...args),
    write: (...args) => compile(plan, 'write', writeSource(layout()))(...args),
    read: (...args) => compile(plan, 'read', readSource(layout(), 'read'))(...args),
    check: (...args) => compile(plan, 'check', readSource(layout(), 'check'))(...args),
  };
  return plan;
}

function planOf<F extends Fields>(message: Message<F>, version: number): Plan {
  const known = message.plans[version] as Plan | undefined;
  if (known !== undefined) return known;
  const plan = newPlan(message, version);
  message.plans[version] = plan;
  return plan;
}

/**
 * Decodes the body of a message. Bytes after it are ignored, as in Kafka. `bytes` and `records` fields are
 * views of `buffer`, valid only as long as the owner of `buffer` keeps it.
 *
 * @param position  Where the body begins, such as `header.bodyOffset`.
 * @param onElements  Gets the number of array elements in a body above 1 KiB before any is allocated. It may throw.
 * @throws DecodeError  The cost is at most a few times the size of the bytes, whatever lengths they claim.
 */
export function decode<F extends Fields>(
  message: Message<F>,
  version: number,
  buffer: Buffer,
  position = 0,
  onElements?: OnElements,
): ValueOf<Message<F>> {
  const plan = planOf(message, version);
  const end = buffer.length;
  if (end - position > UNCHECKED_SIZE_BYTES_MAX)
    checkedEnd(plan, message, version, buffer, position, onElements);
  try {
    return plan.read(buffer, position, end) as ValueOf<Message<F>>;
  } catch (error) {
    if (error !== malformed) throw error;
    checkedEnd(plan, message, version, buffer, position);
    throw new AssertionError({ message: `${message.name} v${version}: read and check disagree` });
  }
}

/** Where the message that begins at `position` ends. @throws DecodeError */
export function decodedEnd<F extends Fields>(
  message: Message<F>,
  version: number,
  buffer: Buffer,
  position = 0,
): number {
  return checkedEnd(planOf(message, version), message, version, buffer, position);
}

function checkedEnd<F extends Fields>(
  plan: Plan,
  message: Message<F>,
  version: number,
  buffer: Buffer,
  position: number,
  onElements?: OnElements,
): number {
  try {
    return plan.check(buffer, position, buffer.length, onElements);
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    throw new DecodeError(`${message.name} v${version}`, error.path, error.offsetBytes, error.reason);
  }
}

/**
 * Encodes the body of a message, usually into one exact buffer; `bytes` and `records` beyond 2 KiB are not
 * copied but returned as separate parts. Fields that the version lacks are left out.
 *
 * @param headSizeBytes  Bytes before the body that the caller fills.
 * @throws EncodeError  The value does not fit the schema, which is a bug in this broker.
 */
export function encode<F extends Fields>(
  message: Message<F>,
  version: number,
  value: InputOf<Message<F>>,
  headSizeBytes = 0,
): Buffer[] {
  const plan = planOf(message, version);
  const buffer = Buffer.allocUnsafe(headSizeBytes + plan.size(value));
  return finish(plan, value, buffer, headSizeBytes);
}

/** As `encode`, in one buffer: for records and other small messages. */
export function encodeToBuffer<F extends Fields>(
  message: Message<F>,
  version: number,
  value: InputOf<Message<F>>,
  headSizeBytes = 0,
): Buffer {
  const parts = encode(message, version, value, headSizeBytes);
  const first = parts[0];
  return parts.length === 1 && first !== undefined ? first : Buffer.concat(parts);
}

/** A whole response frame: size, response header, body. The first part begins with the size. */
export function encodeResponse<F extends Fields>(
  message: Message<F>,
  version: number,
  correlationId: number,
  value: InputOf<Message<F>>,
  memory: { allocUnsafe(sizeBytes: number): Buffer } = Buffer,
): Buffer[] {
  const plan = planOf(message, version);
  const headerSizeBytes = responseHeaderSize(message, version);
  const bodyAt = LENGTH_PREFIX_BYTES + headerSizeBytes;
  const buffer = memory.allocUnsafe(bodyAt + plan.size(value));
  writeResponseHeader(headerSizeBytes, correlationId, buffer, LENGTH_PREFIX_BYTES);
  return frame(finish(plan, value, buffer, bodyAt));
}

/** A whole request frame: size, request header, body. */
export function encodeRequest<F extends Fields>(
  message: Message<F>,
  version: number,
  header: { readonly correlationId: number; readonly clientId: string | null },
  value: InputOf<Message<F>>,
): Buffer[] {
  const plan = planOf(message, version);
  const bodyAt = LENGTH_PREFIX_BYTES + requestHeaderSize(message, version, header.clientId);
  const buffer = Buffer.allocUnsafe(bodyAt + plan.size(value));
  writeRequestHeader(message, version, header, buffer, LENGTH_PREFIX_BYTES);
  return frame(finish(plan, value, buffer, bodyAt));
}

function frame(parts: Buffer[]): Buffer[] {
  let size = -LENGTH_PREFIX_BYTES;
  for (const part of parts) size += part.length;
  types.writeInt32(parts[0]!, 0, size);
  return parts;
}

/** Runs the second pass and splits the buffer where uncopied parts belong. */
function finish(plan: Plan, value: unknown, buffer: Buffer, position: number): Buffer[] {
  const splits: (number | Parts)[] = [];
  const end = plan.write(value, buffer, position, splits);
  assert(end === buffer.length, 'both passes of encoding agree on the size');
  if (splits.length === 0) return [buffer];
  const parts: Buffer[] = [];
  let from = 0;
  for (let i = 0; i < splits.length; i += 2) {
    const at = splits[i] as number;
    if (at > from) parts.push(buffer.subarray(from, at));
    from = at;
    const lent = splits[i + 1] as Parts;
    if (lent instanceof Uint8Array) parts.push(asBuffer(lent));
    else for (const part of lent) parts.push(asBuffer(part));
  }
  if (from < end) parts.push(buffer.subarray(from));
  return parts;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
