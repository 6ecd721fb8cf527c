/** Turns a binary payload into JSON text. */
import { type Budget, checkDepth } from '../budget';
import { LimitError, PayloadError } from '../errors';
import type { JsonStyle } from '../format';
import { kindOfText, kindOfType } from './json-kinds';
import { Mismatch, within } from './mismatch';
import { DIGITS_MAX, decimalText, doubleJson, floatJson, signedOf } from './numbers';
import { Reader } from './reader';
import { timeText, timeTypes } from './times';
import {
  type AvroType,
  type CollectionType,
  type LogicalType,
  type RecordType,
  typeName,
  type UnionType,
} from './types';
import { checkCount } from './validate';

/** A byte holds 2.4 decimal digits. */
const DECIMAL_BYTES_MAX = Math.ceil(DIGITS_MAX / 2.4);

/** @throws PayloadError, LimitError */
export function decode(type: AvroType, payload: Buffer, style: JsonStyle, budget: Budget): string {
  const reader = new Reader();
  reader.reset(payload);
  const decoder = new Decoder(reader, style !== 'wire', budget);
  try {
    decoder.value(type, 1);
    reader.checkEnd();
  } catch (error) {
    throw error instanceof Mismatch ? new PayloadError(error.describe()) : error;
  }
  return decoder.parts.join('');
}

class Decoder {
  readonly parts: string[] = [];
  #length = 0;

  constructor(
    private readonly reader: Reader,
    private readonly isReadable: boolean,
    private readonly budget: Budget,
  ) {}

  value(type: AvroType, depth: number): void {
    if (type.kind === 'record') this.#record(type, depth);
    else if (type.kind === 'union') this.#union(type, depth);
    else if (type.kind === 'array' || type.kind === 'map') this.#collection(type, depth);
    else this.#add(this.#scalar(type));
  }

  #add(text: string): void {
    this.parts.push(this.#charge(text));
  }

  #charge(text: string): string {
    this.budget.spend(4 + (text.length >> 3));
    this.#length += text.length;
    this.budget.checkTextLength(this.#length);
    return text;
  }

  #string(): string {
    const { reader } = this;
    return reader.bytes.toString('utf8', reader.skipString(), reader.at);
  }

  #scalar(type: AvroType): string {
    const { reader } = this;
    const logical = this.isReadable ? type.logical : null;
    switch (type.kind) {
      case 'string':
        return this.budget.quote(this.#string());
      case 'int':
      case 'long': {
        const value = type.kind === 'int' ? reader.int() : reader.long();
        this.budget.spend(logical !== null ? 30 : type.kind === 'long' ? 8 : 0);
        if (logical === null) return String(value);
        const text = timeText(timeTypes.get(logical.name)!, BigInt(value));
        return text === null ? String(value) : `"${text}"`;
      }
      case 'boolean':
        return String(reader.boolean());
      case 'float':
        this.budget.spend(40);
        return floatJson(reader.bytes.readFloatLE(reader.skip(4)));
      case 'double':
        this.budget.spend(15);
        return doubleJson(reader.bytes.readDoubleLE(reader.skip(8)));
      case 'enum':
        return JSON.stringify(type.symbols[reader.index(type.symbols.length, 'symbol')]!);
      case 'bytes':
      case 'fixed': {
        const start = type.kind === 'fixed' ? reader.skip(type.size) : reader.skipBytes();
        if (logical === null) return this.budget.quote(reader.bytes.toString('latin1', start, reader.at));
        this.budget.spend(20 + 2 * Math.min(reader.at - start, DECIMAL_BYTES_MAX));
        return logicalJson(logical, reader.bytes.subarray(start, reader.at));
      }
      default:
        return 'null';
    }
  }

  #record({ fields }: RecordType, depth: number): void {
    checkDepth(depth, 'the payload');
    let separator = '{';
    for (const { name, type } of fields) {
      this.#add(`${separator}${JSON.stringify(name)}:`);
      separator = ',';
      try {
        this.value(type, depth + 1);
      } catch (error) {
        throw within(error, name);
      }
    }
    this.#add(fields.length === 0 ? '{}' : '}');
  }

  #collection({ element, kind }: CollectionType, depth: number): void {
    checkDepth(depth, 'the payload');
    const { reader } = this;
    const brackets = kind === 'map' ? '{}' : '[]';
    let index = 0;
    for (let count = reader.block(); count > 0; count = reader.block()) {
      const { at: blockStart, blockSize } = reader;
      checkCount(reader, kind === 'map' ? null : element, count, this.budget);
      for (; count > 0; count--, index++) {
        const key = kind === 'map' ? this.#string() : null;
        const separator = index === 0 ? brackets[0]! : ',';
        this.#add(key === null ? separator : `${separator}${this.budget.quote(key)}:`);
        try {
          this.value(element, depth + 1);
        } catch (error) {
          throw within(error, key ?? index);
        }
      }
      reader.checkBlockSize(blockStart, blockSize);
    }
    this.#add(index === 0 ? brackets : brackets[1]!);
  }

  #union(union: UnionType, depth: number): void {
    const { parts } = this;
    const branch = union.branches[this.reader.index(union.branches.length, 'union branch')]!;
    const wrapperAt = parts.push('') - 1;
    this.value(branch, depth);
    if (branch.kind === 'null') return;
    if (this.isReadable && !this.#isAmbiguous(union, branch, parts[wrapperAt + 1]!)) return;
    parts[wrapperAt] = this.#charge(`{${JSON.stringify(typeName(branch))}:`);
    this.#add('}');
  }

  /** Whether the plain value could be encoded as another branch. `firstPart` of an object is `{"key":`. */
  #isAmbiguous({ branches, indexes }: UnionType, branch: AvroType, firstPart: string): boolean {
    const kind = kindOfText(firstPart);
    this.budget.spend(branches.length >> 2);
    // NaN, or a time that has no text, is not of its type's usual kind.
    const isUsual = kind === kindOfType(branch);
    if (
      branches.some(
        (other) => other !== branch && (isUsual ? kindOfType(other) === kind : other.kind !== 'null'),
      )
    )
      return true;
    return kind === 'object' && indexes.has(firstPart.slice(2, -2));
  }
}

function logicalJson({ name, scale }: LogicalType, bytes: Buffer): string {
  if (name === 'uuid')
    return `"${bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}"`;
  if (name === 'duration') {
    const [months, days, milliseconds] = [0, 4, 8].map((at) => bytes.readUInt32LE(at));
    return JSON.stringify({ months, days, milliseconds });
  }
  if (bytes.length > DECIMAL_BYTES_MAX)
    throw new LimitError('size', `a decimal exceeds the limit of ${DECIMAL_BYTES_MAX} bytes`);
  if (name === 'decimal') return `"${decimalText({ digits: signedOf(bytes), scale })}"`;
  // A big-decimal holds its digits as bytes, and its scale as an int.
  const reader = new Reader();
  reader.reset(bytes);
  const digits = signedOf(bytes.subarray(reader.skipBytes(), reader.at));
  const text = decimalText({ digits, scale: reader.int() });
  reader.checkEnd();
  return `"${text}"`;
}
