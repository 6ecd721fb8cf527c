/** Checks the bytes of a message against its type, without building the message. */
import { isUtf8 } from 'node:buffer';
import { type Budget, checkDepth } from '../budget';
import {
  END_GROUP,
  FIXED32,
  FIXED64,
  type Field,
  fieldsIn,
  isPackable,
  LENGTH_DELIMITED,
  type Message,
  type ProtoFile,
  SCALARS,
  START_GROUP,
  scopesOf,
  VARINT,
  wireTypeOf,
} from './model';

interface FieldLayout {
  readonly name: string;
  readonly wireType: number;
  readonly isPackable: boolean;
  /** Only proto3 requires strings to be UTF-8. */
  readonly isText: boolean;
  readonly isRequired: boolean;
  readonly message: Layout | null;
}

/** What the check needs of a message type, with its extensions. */
export interface Layout {
  readonly fields: Map<number, FieldLayout>;
  readonly required: FieldLayout[];
  readonly isAny: boolean;
}

const emptyLayout = (isAny: boolean): Layout => ({ fields: new Map(), required: [], isAny });
const UNKNOWN_GROUP = emptyLayout(false);

/** The layouts of all messages in the files, by full name. */
export function layoutsOf(files: readonly ProtoFile[], budget: Budget): Map<string, Layout> {
  const layouts = new Map<string, Layout>();
  const layoutOf = ({ fullName }: Message): Layout => {
    if (!layouts.has(fullName)) layouts.set(fullName, emptyLayout(fullName === 'google.protobuf.Any'));
    return layouts.get(fullName)!;
  };
  const add = (owner: Layout, field: Field): void => {
    if (owner.fields.has(field.number)) return;
    const layout = {
      name: field.name,
      wireType: wireTypeOf(field),
      isPackable: isPackable(field),
      isText: field.isProto3 && field.typeName === 'string',
      isRequired: field.label === 'required',
      message: field.type?.kind === 'message' ? layoutOf(field.type) : null,
    };
    owner.fields.set(field.number, layout);
    if (layout.isRequired) owner.required.push(layout);
  };
  for (const scope of files.flatMap(scopesOf)) {
    const own = 'fields' in scope ? layoutOf(scope) : null;
    for (const field of fieldsIn(scope)) {
      budget.spend(10);
      const owner = field.extendee === null ? own : layoutOf(field.extendee);
      if (owner !== null && (field.type !== null || SCALARS.has(field.typeName))) add(owner, field);
    }
  }
  return layouts;
}

/** Thrown only within this file. It is not an `Error`, as invalid records should not cost a stack trace each. */
class Mismatch {
  readonly path: string[] = [];

  constructor(readonly problem: string) {}
}

export interface CheckOptions {
  readonly layouts: ReadonlyMap<string, Layout>;
  /** Also charges what it costs to build the message and print it. */
  readonly willDecode: boolean;
}

/**
 * Returns null, or the path of a field and what is wrong with it. Unknown fields are valid, as in every Protobuf
 * library. A known field with another wire type is not, although libraries treat it as unknown. @throws LimitError
 */
export function checkPayload(
  layout: Layout,
  bytes: Buffer,
  start: number,
  end: number,
  options: CheckOptions,
  budget: Budget,
): string | null {
  try {
    new Reader(bytes, start, options, budget).message(layout, end, 0, 0);
    return null;
  } catch (error) {
    if (!(error instanceof Mismatch)) throw error;
    return `${error.path.length === 0 ? 'the message' : `field ${error.path.reverse().join('.')}`}: ${error.problem}`;
  }
}

class Reader {
  readonly #stepsPerValue: number;

  constructor(
    private readonly bytes: Buffer,
    private at: number,
    private readonly options: CheckOptions,
    private readonly budget: Budget,
  ) {
    this.#stepsPerValue = options.willDecode ? 50 : 1;
  }

  /** @param group  The number of the group whose end is expected, or 0. */
  message(layout: Layout, end: number, group: number, depth: number): void {
    checkDepth(depth, 'the payload');
    this.budget.spend(this.options.willDecode ? 20 + layout.fields.size : 1 + layout.required.length);
    const start = this.at;
    const present = layout.required.length === 0 ? null : new Set<FieldLayout>();
    for (;;) {
      if (this.at === end && group === 0) break;
      const tag = this.#varint(end);
      const number = tag >>> 3;
      if (number === 0 || tag > 0xffffffff) throw new Mismatch('a tag has an invalid field number');
      if ((tag & 7) === END_GROUP) {
        if (number === group) break;
        throw new Mismatch(`group ${number} ends, but is not open`);
      }
      const field = layout.fields.get(number);
      if (field?.isRequired) present!.add(field);
      try {
        this.#value(field, number, tag & 7, end, depth);
      } catch (error) {
        if (error instanceof Mismatch) error.path.push(field?.name ?? String(number));
        throw error;
      }
    }
    if (present !== null && present.size < layout.required.length)
      throw new Mismatch(
        `the required field ${layout.required.find((field) => !present.has(field))!.name} is missing`,
      );
    if (layout.isAny && group === 0) this.#any(start, end, depth);
  }

  #value(field: FieldLayout | undefined, number: number, wireType: number, end: number, depth: number): void {
    this.budget.spend(this.#stepsPerValue);
    if (
      field !== undefined &&
      wireType !== field.wireType &&
      !(wireType === LENGTH_DELIMITED && field.isPackable)
    )
      throw new Mismatch(`the wire type is ${wireType} instead of ${field.wireType}`);
    if (wireType === START_GROUP) this.message(field?.message ?? UNKNOWN_GROUP, end, number, depth + 1);
    else if (wireType !== LENGTH_DELIMITED) this.#number(wireType, end);
    else {
      const valueEnd = this.#delimited(end);
      // The library converts to base64 one byte at a time, and escapes can make a string six times as long.
      if (this.options.willDecode && !field?.message) this.budget.spend(valueEnd - this.at);
      if (field?.message) this.message(field.message, valueEnd, 0, depth + 1);
      else if (field?.isText) this.#text(valueEnd);
      else if (field?.isPackable) {
        this.budget.spend(((valueEnd - this.at) * this.#stepsPerValue) >> 2);
        while (this.at < valueEnd) this.#number(field.wireType, valueEnd);
      }
      this.at = valueEnd;
    }
  }

  #number(wireType: number, end: number): void {
    if (wireType === VARINT) this.#varint(end);
    else if (wireType !== FIXED32 && wireType !== FIXED64)
      throw new Mismatch(`the wire type ${wireType} does not exist`);
    else {
      this.at += wireType === FIXED32 ? 4 : 8;
      if (this.at > end) throw new Mismatch('the data ends within a value');
    }
  }

  /** Exact up to 2^53, which is enough for tags and lengths. */
  #varint(end: number): number {
    let value = 0;
    for (let factor = 1; factor <= 2 ** 63; factor *= 128) {
      if (this.at >= end) throw new Mismatch('the data ends within a value');
      const byte = this.bytes[this.at++]!;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw new Mismatch('a varint is longer than 10 bytes');
  }

  /** Reads a length, and returns where the value ends. */
  #delimited(end: number): number {
    const length = this.#varint(end);
    if (length > end - this.at)
      throw new Mismatch(`the length ${length} exceeds the ${end - this.at} bytes that remain`);
    return this.at + length;
  }

  #text(end: number): void {
    const { bytes } = this;
    let at = this.at;
    this.budget.spend((end - at) >> 6);
    // A loop is faster than a native call for short strings.
    if (end - at < 64) while (at < end && bytes[at]! < 0x80) at++;
    if (at < end && !isUtf8(bytes.subarray(at, end))) throw new Mismatch('the string is not valid UTF-8');
  }

  /** Checks the content of a well-formed `google.protobuf.Any`, if the schema has its type. */
  #any(start: number, end: number, depth: number): void {
    let url = '';
    let [valueStart, valueEnd] = [end, end];
    for (this.at = start; this.at < end;) {
      const tag = this.#varint(end);
      if ((tag & 7) !== LENGTH_DELIMITED || tag >>> 3 > 2)
        this.#value(undefined, tag >>> 3, tag & 7, end, depth);
      else {
        const fieldEnd = this.#delimited(end);
        if (tag >>> 3 === 1) url = this.bytes.toString('latin1', this.at, fieldEnd);
        else [valueStart, valueEnd] = [this.at, fieldEnd];
        this.at = fieldEnd;
      }
    }
    this.budget.spend(10 + (url.length >> 4));
    const layout = this.options.layouts.get(url.slice(url.lastIndexOf('/') + 1));
    this.at = valueStart;
    if (layout !== undefined) this.message(layout, valueEnd, 0, depth + 1);
    this.at = end;
  }
}
