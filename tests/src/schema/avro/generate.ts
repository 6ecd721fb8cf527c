/** Random Avro schemas, changes to them, and payloads. */
import { signedBytes } from '../../../../src/schema/avro/numbers';
import { timeTypes } from '../../../../src/schema/avro/times';
import type { AvroType } from '../../../../src/schema/avro/types';
import { Writer } from '../../../../src/schema/avro/writer';
import type { SeededRandom } from '../../../sim/random';

/** Like JSON, but a string that begins with `#` stands for the number after it, as written. */
export type Draft = null | boolean | number | string | Draft[] | { [key: string]: Draft };
type DraftObject = { [key: string]: Draft };

export const textOf = (draft: Draft): string => JSON.stringify(draft).replace(/"#([^"]*)"/g, '$1');

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'];
const NAMESPACES = ['a', 'a.b', 'c', ''];
const FIELD_NAMES = ['id', 'key', 'value', 'string', 'next', '_x1'];
const SYMBOLS = ['A', 'B', 'C', 'D'];
const TEXTS = ['', 'x', 'é\u{1f600}', '"\\/\n\x1f\x7f\u2028', 'NaN', '12', '2026-05-01'];
const FRACTIONS = [
  '#1e3',
  '#1.50',
  '#-0.0',
  '#0.1',
  '#1E-4',
  '#12345678.9',
  '#0.001',
  '#16777217',
  '#-0',
  '#3',
];
const LOGICAL: readonly DraftObject[] = [
  ...[...timeTypes].map(([logicalType, { kind }]) => ({ type: kind, logicalType })),
  { type: 'string', logicalType: 'uuid' },
  { type: 'bytes', logicalType: 'big-decimal' },
  { type: 'bytes', scale: 2, precision: 9, logicalType: 'decimal' },
  { type: 'bytes', scale: 0, precision: 30, logicalType: 'decimal' },
  { type: 'bytes', scale: 5, precision: 3, logicalType: 'decimal' },
  { type: 'string', logicalType: 'date' },
];
const LOGICAL_FIXED: readonly DraftObject[] = [
  { size: 16, logicalType: 'uuid' },
  { size: 12, logicalType: 'duration' },
  { size: 5, scale: 3, precision: 11, logicalType: 'decimal' },
  { size: 5, scale: 3, precision: 12, logicalType: 'decimal' },
];
const ODD_VALUES: readonly Draft[] = [
  null,
  true,
  -1,
  '#1.0',
  '#2147483648',
  '',
  'a-b',
  '1a',
  'é',
  'a..b',
  'int',
  [],
  {},
  [1],
];

const isObject = (draft: Draft | undefined): draft is DraftObject =>
  typeof draft === 'object' && draft !== null && !Array.isArray(draft);

export class SchemaGenerator {
  /** The names that are defined so far, as they were written. */
  readonly #names: string[] = [];

  constructor(private readonly random: SeededRandom) {}

  #some<T>(choices: readonly T[]): T[] {
    return this.#shuffled(choices.filter(() => this.random.chance(0.5)));
  }

  #shuffled<T>(items: readonly T[]): T[] {
    const ranked = items.map((item) => ({ item, rank: this.random.word() }));
    return ranked.sort((left, right) => left.rank - right.rank).map(({ item }) => item);
  }

  #json(depth = 0): Draft {
    const { random } = this;
    const kind = random.below(depth > 1 ? 3 : 5);
    if (kind === 3) return [this.#json(depth + 1), this.#json(depth + 1)];
    if (kind === 4)
      return Object.fromEntries(this.#some(['z', 'Z', 'é']).map((key) => [key, this.#json(depth + 1)]));
    return random.pick<Draft>([TEXTS, FRACTIONS, [null, true, '#9007199254740993']][kind]!);
  }

  /** Adds docs and properties, and shuffles the keys. */
  #decorated(draft: DraftObject): DraftObject {
    const { random } = this;
    if (random.chance(0.15)) draft.doc = random.pick(TEXTS);
    if (random.chance(0.2))
      for (const key of this.#some(['zz', 'connect.name', 'B', 'a'])) draft[key] = this.#json();
    return Object.fromEntries(this.#shuffled(Object.entries(draft)));
  }

  #header(type: string, enclosing: string): { draft: DraftObject; namespace: string } {
    const { random } = this;
    const simple = random.chance(0.03) ? random.pick(['enum', 'record', 'T0']) : `T${this.#names.length}`;
    const draft: DraftObject = { type, name: simple };
    const namespace = random.chance(0.4) ? random.pick(NAMESPACES) : enclosing;
    if (namespace !== enclosing && random.chance(0.3)) draft.name = `${namespace}.${simple}`;
    else if (namespace !== enclosing || random.chance(0.2)) draft.namespace = namespace;
    if (random.chance(0.2)) draft.aliases = this.#some(['T1', 'a.T1', '.T0', 'Old', 'c.T0']);
    this.#names.push(namespace === '' || random.chance(0.1) ? simple : `${namespace}.${simple}`);
    return { draft, namespace };
  }

  type(depth = 0, namespace = ''): Draft {
    const { random } = this;
    const kind = depth === 0 && random.chance(0.7) ? 9 : random.below(depth > 3 ? 6 : 11);
    if (kind < 2) return random.pick(PRIMITIVES);
    if (kind === 2)
      return this.#decorated(
        random.chance(0.6) ? { ...random.pick(LOGICAL) } : { type: random.pick(PRIMITIVES) },
      );
    if (kind === 3) {
      const name = random.chance(0.05) ? `T${this.#names.length}` : random.pick([...this.#names, 'long']);
      return random.chance(0.1) ? { type: name } : name;
    }
    if (kind === 4) {
      const symbols = [...this.#some(SYMBOLS), 'Z'];
      const rest = random.chance(0.3) ? { symbols, default: 'Z' } : { symbols };
      return this.#decorated({ ...this.#header('enum', namespace).draft, ...rest });
    }
    if (kind === 5) {
      const rest = random.chance(0.5) ? random.pick(LOGICAL_FIXED) : { size: random.below(4) };
      return this.#decorated({ ...this.#header('fixed', namespace).draft, ...rest });
    }
    if (kind === 6) {
      const [type, key] = random.pick([
        ['array', 'items'],
        ['map', 'values'],
      ] as const);
      return this.#decorated({ type, [key]: this.type(depth + 1, namespace) });
    }
    return kind < 9 ? this.#union(depth, namespace) : this.#record(depth, namespace);
  }

  #union(depth: number, namespace: string): Draft {
    const branches = Array.from({ length: this.random.between(1, 3) }, () => this.type(depth + 1, namespace));
    if (this.random.chance(0.6)) branches.unshift('null');
    const keyOf = (branch: Draft): string =>
      textOf(isObject(branch) ? (branch.name ?? branch.type!) : branch);
    const flat = branches.flat();
    return flat.filter((branch, at) => flat.findIndex((other) => keyOf(other) === keyOf(branch)) === at);
  }

  #record(depth: number, enclosing: string): Draft {
    const { draft, namespace } = this.#header(this.random.chance(0.05) ? 'error' : 'record', enclosing);
    const fields = this.#some(FIELD_NAMES).map((name) => this.#field(name, depth, namespace));
    return this.#decorated({ ...draft, fields });
  }

  #field(name: string, depth: number, namespace: string): Draft {
    const { random } = this;
    const field: DraftObject = { name, type: this.type(depth + 1, namespace) };
    const value = random.chance(0.4) ? this.#defaultOf(field.type!) : undefined;
    if (value !== undefined) field.default = value;
    if (random.chance(0.01)) field.default = random.pick(['NaN', '-Infinity', ' 1.5f', '1', 'x']);
    if (random.chance(0.1)) field.order = random.pick(['ascending', 'descending', 'IGNORE']);
    if (random.chance(0.1)) field.aliases = random.chance(0.8) ? ['old', 'Old'] : [random.pick(FIELD_NAMES)];
    return this.#decorated(field);
  }

  #defaultOf(type: Draft): Draft | undefined {
    const { random } = this;
    if (Array.isArray(type)) return this.#defaultOf(random.chance(0.9) ? type[0]! : random.pick(type));
    const own: DraftObject = isObject(type) ? type : { type };
    const inner = own.items ?? own.values;
    const element = inner === undefined ? undefined : this.#defaultOf(inner);
    if (own.type === 'array') return element === undefined ? [] : [element];
    if (own.type === 'map') return element === undefined ? {} : { z: element, a: element };
    if (own.fields !== undefined) {
      const members = (own.fields as DraftObject[]).map((field) => [
        field.name,
        this.#defaultOf(field.type!),
      ]);
      return Object.fromEntries(members.filter(([, value]) => value !== undefined && random.chance(0.95)));
    }
    const choices: Record<string, readonly Draft[]> = {
      null: [null],
      boolean: [true],
      int: [0, -2147483648],
      long: [7, '#9223372036854775807'],
      float: FRACTIONS,
      double: FRACTIONS,
      string: TEXTS,
      bytes: ['', '\xff\0'],
      fixed: ['ab'],
      enum: ['Z'],
    };
    return Object.hasOwn(choices, String(own.type)) ? random.pick(choices[String(own.type)]!) : undefined;
  }

  /** A copy with one change of the sort that users make, or with `isOdd` one that is probably invalid. */
  changed(schema: Draft, isOdd = false): Draft {
    const { random } = this;
    const root = [JSON.parse(JSON.stringify(schema)) as Draft];
    const slots: { parent: DraftObject; key: string }[] = [];
    const visit = (parent: Draft): void => {
      if (typeof parent !== 'object' || parent === null) return;
      for (const [key, child] of Object.entries(parent)) {
        if (!/^(?:\d+|type|fields|items|values|name|namespace|symbols|size|aliases|default|order)$/.test(key))
          continue;
        slots.push({ parent: parent as DraftObject, key });
        if (key !== 'default') visit(child);
      }
    };
    visit(root);
    const { parent, key } = random.pick(slots);
    const old = parent[key]!;
    if (isOdd && !Array.isArray(parent) && random.chance(0.2)) delete parent[key];
    else parent[key] = isOdd ? random.pick(ODD_VALUES) : this.#replacement(key, old);
    return root[0]!;
  }

  #replacement(key: string, old: Draft): Draft {
    const { random } = this;
    if (key === 'name') return random.pick(['old', 'Old', 'T1', 'renamed']);
    if (key === 'namespace') return random.pick(NAMESPACES);
    if (key === 'size') return random.below(4);
    if (key === 'symbols') return [...this.#some(SYMBOLS), 'Z'];
    if (key === 'aliases') return ['T0', 'a.T0'];
    if (Array.isArray(old)) {
      const added = key === 'fields' ? this.#field(`f${old.length}`, 2, '') : random.pick(PRIMITIVES);
      return random.pick([
        old.slice(1),
        [...old, added],
        this.#shuffled(old),
        key === 'fields' ? [] : (old[0] ?? old),
      ]);
    }
    if (key === 'default' || key === 'order' || (isObject(old) && !('fields' in old) && 'name' in old))
      return old;
    return random.chance(0.3) ? ['null', old] : random.chance(0.7) ? random.pick(PRIMITIVES) : this.type(3);
  }
}

/** A valid payload with blocks of every form; null if the type has no value that is small enough. */
export function generatePayload(random: SeededRandom, root: AvroType): Buffer | null {
  // Serializers write top-level bytes as they are, not in Avro's encoding.
  if (root.kind === 'bytes') return null;
  let steps = 2000;
  const write = (writer: Writer, type: AvroType, depth: number): void => {
    if (depth > 30 || (type.kind === 'union' && type.branches.length === 0)) steps = 0;
    if (--steps < 0) return;
    if (type.kind === 'record') for (const field of type.fields) write(writer, field.type, depth + 1);
    else if (type.kind === 'union') {
      const index = random.below(type.branches.length);
      writer.int(index);
      write(writer, type.branches[index]!, depth + 1);
    } else if (type.kind === 'array' || type.kind === 'map') {
      const keys = ['string', 'é', 'long', ''];
      for (let blocks = random.below(depth > 6 ? 1 : 3); blocks > 0; blocks--) {
        const [block, count] = [new Writer(), random.between(1, 2)];
        for (let item = 0; item < count; item++) {
          if (type.kind === 'map') block.bytes(Buffer.from(keys.shift()!));
          write(block, type.element, depth + 1);
        }
        const hasSize = random.chance(0.3);
        writer.int(hasSize ? -count : count);
        writer[hasSize ? 'bytes' : 'fixed'](block.finish());
      }
      writer.int(0);
    } else if (type.kind === 'enum' ? type.symbols.length === 0 : type.kind === 'fixed' && type.size > 1000)
      steps = -1;
    else writeScalar(random, writer, type);
  };
  const writer = new Writer();
  write(writer, root, 0);
  return steps < 0 ? null : writer.finish();
}

function writeScalar(random: SeededRandom, writer: Writer, type: AvroType): void {
  const integer = (bits: number): bigint =>
    BigInt.asIntN(random.between(1, bits), random.bytes(8).readBigInt64LE());
  const special = random.chance(0.3) ? random.pick([Number.NaN, -1 / 0, -0, 1, 0.1]) : null;
  const logical = type.logical?.name;
  if (type.kind === 'boolean') writer.byte(random.below(2));
  else if (type.kind === 'int' || type.kind === 'long') writer.long(integer(type.kind === 'int' ? 32 : 64));
  else if (type.kind === 'float') writer.float(special ?? (random.bytes(4).readFloatLE() || 0));
  else if (type.kind === 'double') writer.double(special ?? (random.bytes(8).readDoubleLE() || 0));
  else if (type.kind === 'string') writer.bytes(Buffer.from(random.pick(TEXTS)));
  else if (type.kind === 'enum') writer.int(random.below(type.symbols.length));
  else if (logical === 'decimal' || logical === 'big-decimal') {
    const digits = integer(64) % 10n ** BigInt(Math.min(type.logical!.precision || 20, 20));
    const inner = new Writer();
    const bytes = signedBytes(digits);
    if (type.kind === 'fixed') inner.fixed(Buffer.alloc(type.size - bytes.length, digits < 0n ? 0xff : 0));
    inner[logical === 'decimal' ? 'fixed' : 'bytes'](bytes);
    if (logical === 'big-decimal') inner.int(random.between(-3, 30));
    writer[type.kind === 'fixed' ? 'fixed' : 'bytes'](inner.finish());
  } else if (type.kind === 'fixed') writer.fixed(random.bytes(type.size));
  else if (type.kind === 'bytes') writer.bytes(random.bytes(random.below(5)));
}

/** Changes, removes or inserts one byte, or inserts a huge varint. */
export function corrupted(random: SeededRandom, payload: Buffer): Buffer {
  const at = random.between(0, payload.length);
  const huge = Buffer.concat([Buffer.alloc(random.between(1, 10), random.pick([0xfe, 0xff])), Buffer.of(1)]);
  const inserted = random.pick([Buffer.alloc(0), random.bytes(1), Buffer.of(random.below(8)), huge]);
  return Buffer.concat([payload.subarray(0, at), inserted, payload.subarray(at + random.below(2))]);
}
