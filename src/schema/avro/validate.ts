/** Walks the bytes of a payload without building its value. */
import { type Budget, checkDepth } from '../budget';
import { Mismatch, within } from './mismatch';
import { Reader } from './reader';
import type { AvroType, CollectionType, RecordType } from './types';

/** Checking short strings for UTF-8 is the slowest use of a byte. */
const BYTES_PER_STEP = 32;

/** Validates one payload at a time, and allocates nothing for a valid one. */
export class Validator {
  readonly #reader = new Reader();

  constructor(private readonly root: AvroType) {}

  /** @throws LimitError */
  validate(bytes: Buffer, start: number, end: number, budget: Budget): string | null {
    budget.spend(Math.floor((end - start) / BYTES_PER_STEP));
    const reader = this.#reader;
    reader.reset(bytes, start, end);
    try {
      skipValue(reader, this.root, budget, 1);
      reader.checkEnd();
      return null;
    } catch (error) {
      if (error instanceof Mismatch) return error.describe();
      throw error;
    } finally {
      reader.reset();
    }
  }
}

function skipValue(reader: Reader, type: AvroType, budget: Budget, depth: number): unknown {
  switch (type.kind) {
    case 'string':
      return reader.skipString();
    case 'union': {
      const { branches } = type;
      return skipValue(reader, branches[reader.index(branches.length, 'union branch')]!, budget, depth);
    }
    case 'long':
      return reader.skipLong();
    case 'int':
      return reader.int();
    case 'null':
      return null;
    case 'record':
      return skipRecord(reader, type, budget, depth);
    case 'boolean':
      return reader.boolean();
    case 'double':
      return reader.skip(8);
    case 'float':
      return reader.skip(4);
    case 'bytes':
      return reader.skipBytes();
    case 'enum':
      return reader.index(type.symbols.length, 'symbol');
    case 'fixed':
      return reader.skip(type.size);
    default:
      return skipCollection(reader, type, budget, depth);
  }
}

function skipRecord(reader: Reader, { fields }: RecordType, budget: Budget, depth: number): void {
  checkDepth(depth, 'the payload');
  budget.spend(1 + fields.length);
  let at = 0;
  try {
    for (; at < fields.length; at++) skipValue(reader, fields[at]!.type, budget, depth + 1);
  } catch (error) {
    throw within(error, fields[at]!.name);
  }
}

function skipCollection(
  reader: Reader,
  { element, kind }: CollectionType,
  budget: Budget,
  depth: number,
): void {
  checkDepth(depth, 'the payload');
  let index = 0;
  for (let count = reader.block(); count > 0; count = reader.block()) {
    const { at: blockStart, blockSize } = reader;
    checkCount(reader, kind === 'map' ? null : element, count, budget);
    for (; count > 0; count--, index++) {
      const keyStart = kind === 'map' ? reader.skipString() : -1;
      const keyEnd = reader.at;
      try {
        skipValue(reader, element, budget, depth + 1);
      } catch (error) {
        throw within(error, keyStart < 0 ? index : reader.bytes.toString('utf8', keyStart, keyEnd));
      }
    }
    reader.checkBlockSize(blockStart, blockSize);
  }
}

/**
 * Rejects an impossible count before any item is read. Only the budget bounds items that may take no bytes.
 *
 * @param item  null for the entries of a map.
 */
export function checkCount(reader: Reader, item: AvroType | null, count: number, budget: Budget): void {
  const mayBeEmpty =
    item?.kind === 'null' ||
    (item?.kind === 'fixed' && item.size === 0) ||
    (item?.kind === 'record' && mayHaveNoBytes(item));
  const left = reader.end - reader.at;
  if (!mayBeEmpty && count > left) throw new Mismatch(`${count} items exceed the ${left} bytes that remain`);
  budget.spend(count);
}

/** Looks at the record's own fields only. */
function mayHaveNoBytes({ fields }: RecordType): boolean {
  for (const { type } of fields)
    if (type.kind !== 'null' && type.kind !== 'fixed' && type.kind !== 'record') return false;
  return true;
}
