/** Turns a JSON value into a binary payload. */
import { type Budget, checkDepth } from '../budget';
import { PayloadError } from '../errors';
import type { JsonStyle } from '../format';
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue } from '../json';
import { expected, utf8Of, writeScalar } from './encode-scalar';
import { kindOfType, kindOfValue } from './json-kinds';
import { Mismatch, within } from './mismatch';
import { type AvroType, type CollectionType, listNames, type RecordType, type UnionType } from './types';
import { Writer } from './writer';

/** `default` is the notation of a field's default: plain unions, and logical types as their underlying type. */
type Notation = 'wire' | 'readable' | 'default';

/** What a thrown and caught `Mismatch` costs. */
const STEPS_PER_ATTEMPT = 60;

/** @throws PayloadError, LimitError */
export function encode(type: AvroType, value: JsonValue, style: JsonStyle, budget: Budget): Buffer {
  const writer = new Writer();
  try {
    new Encoder(writer, budget).value(type, value, style === 'wire' ? style : 'readable', 1);
  } catch (error) {
    throw error instanceof Mismatch ? new PayloadError(error.describe()) : error;
  }
  return writer.finish();
}

class Encoder {
  constructor(
    private readonly writer: Writer,
    private readonly budget: Budget,
  ) {}

  value(type: AvroType, value: JsonValue, notation: Notation, depth: number): void {
    if (type.kind === 'record') this.#record(type, value, notation, depth);
    else if (type.kind === 'union') this.#union(type, value, notation, depth);
    else if (type.kind === 'array' || type.kind === 'map') this.#collection(type, value, notation, depth);
    else writeScalar(this.writer, type, notation === 'readable' ? type.logical : null, value, this.budget);
  }

  #child(step: string | number, type: AvroType, value: JsonValue, notation: Notation, depth: number): void {
    try {
      this.value(type, value, notation, depth + 1);
    } catch (error) {
      this.budget.spend(STEPS_PER_ATTEMPT);
      throw within(error, step);
    }
  }

  #record({ fields, fieldsByName }: RecordType, value: JsonValue, notation: Notation, depth: number): void {
    checkDepth(depth, 'the payload');
    if (!isJsonObject(value)) throw expected('an object', value);
    this.budget.spend(2 + value.size);
    for (const name of notation === 'default' ? [] : value.keys()) {
      if (!fieldsByName.has(name))
        throw within(new Mismatch(`unknown field; expected ${listNames(fieldsByName.keys())}`), name);
    }
    for (const { defaultValue, name, type } of fields) {
      const member = value.get(name);
      if (member !== undefined) this.#child(name, type, member, notation, depth);
      else if (defaultValue !== undefined) this.#child(name, type, defaultValue, 'default', depth);
      else throw within(new Mismatch('the field is missing'), name);
    }
  }

  #collection({ element, kind }: CollectionType, value: JsonValue, notation: Notation, depth: number): void {
    checkDepth(depth, 'the payload');
    this.budget.spend(2);
    const { writer } = this;
    if (kind === 'array') {
      if (!isJsonArray(value)) throw expected('an array', value);
      if (value.length > 0) writer.int(value.length);
      for (const [index, item] of value.entries()) this.#child(index, element, item, notation, depth);
    } else {
      if (!isJsonObject(value)) throw expected('an object', value);
      if (value.size > 0) writer.int(value.size);
      for (const [key, member] of value) {
        this.budget.spend(4 + (key.length >> 3));
        writer.bytes(utf8Of(key));
        this.#child(key, element, member, notation, depth);
      }
    }
    writer.int(0);
  }

  /** Writes the first candidate that fits. If none does, the error is that of the most likely one. */
  #union(union: UnionType, value: JsonValue, notation: Notation, depth: number): void {
    const { writer } = this;
    const start = writer.at;
    let first: Mismatch | null = null;
    this.budget.spend(4 + 2 * union.branches.length);
    for (const { index, inner, isLikely } of candidatesOf(union, value, notation)) {
      try {
        writer.int(index);
        this.value(union.branches[index]!, inner, notation, depth);
        return;
      } catch (error) {
        if (!(error instanceof Mismatch)) throw error;
        this.budget.spend(STEPS_PER_ATTEMPT);
        if (isLikely) first ??= error;
        writer.at = start;
      }
    }
    const names = listNames(union.indexes.keys());
    throw (
      first ??
      expected(
        notation === 'wire' ? `a union as {"TYPE":value} with one of ${names}` : `one of ${names}`,
        value,
      )
    );
  }
}

interface Candidate {
  readonly index: number;
  readonly inner: JsonValue;
  readonly isLikely: boolean;
}

/** The order in which a number tries the branches, so that it is rounded only if none of them holds it. */
const FOR_INTEGERS: readonly AvroType['kind'][] = ['int', 'long', 'double', 'float'];
const FOR_FRACTIONS: readonly AvroType['kind'][] = ['double', 'float', 'int', 'long'];

/** The branch that a wrapper names; then those of the value's JSON kind; then the rest, for instance for `"NaN"`. */
function* candidatesOf(
  { branches, indexes }: UnionType,
  value: JsonValue,
  notation: Notation,
): Generator<Candidate> {
  if (notation !== 'default' && isJsonObject(value) && value.size === 1) {
    const [name, inner] = [...value][0]!;
    if (indexes.has(name)) yield { index: indexes.get(name)!, inner, isLikely: true };
  }
  if (notation === 'wire' && value !== null) return;
  const kind = kindOfValue(value);
  const ordered = [...branches.entries()];
  if (notation === 'readable' && value instanceof JsonNumber) {
    const order = value.isInteger ? FOR_INTEGERS : FOR_FRACTIONS;
    ordered.sort(([, left], [, right]) => order.indexOf(left.kind) - order.indexOf(right.kind));
  }
  for (const isLikely of [true, false]) {
    for (const [index, branch] of ordered) {
      const matches = notation === 'default' || kindOfType(branch) === kind;
      if (matches === isLikely) yield { index, inner: value, isLikely };
    }
  }
}
