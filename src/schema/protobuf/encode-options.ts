/** Checks options against the messages that define them, and encodes them as a descriptor holds them. */
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import type { Budget } from '../budget';
import { builtInEntry } from './built-in';
import type { LinkedFile } from './linker';
import { parseIntegerOf, parseReal } from './literals';
import {
  type Definition,
  END_GROUP,
  type Enum,
  type Field,
  isRepeated,
  LENGTH_DELIMITED,
  type Message,
  type Option,
  parentOf,
  SCALARS,
  START_GROUP,
  type Value,
  wireTypeOf,
} from './model';
import { itemsOf } from './parse-options';

/** The options of one declaration. */
interface OptionList {
  readonly options: readonly Option[];
  /** `Field` for `google.protobuf.FieldOptions`, and so on. */
  readonly target: string;
  readonly scope: string;
  readonly owner: string;
}

const TARGETS: Readonly<Record<Definition['kind'], string>> = {
  message: 'Message',
  field: 'Field',
  oneof: 'Oneof',
  enum: 'Enum',
  value: 'EnumValue',
  service: 'Service',
  method: 'Method',
};

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['false', false],
]);
const TEXT_FORMAT_BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ...BOOLEANS,
  ['True', true],
  ['t', true],
  ['1', true],
  ['False', false],
  ['f', false],
  ['0', false],
]);

class OptionError extends Error {}

export const isExtension = (definition: Definition): boolean =>
  definition.kind === 'field' && definition.extendee !== null;

function optionLists({ file, definitions }: LinkedFile): OptionList[] {
  const lists: OptionList[] = [
    { options: file.options, target: 'File', scope: file.fullName, owner: 'the file' },
  ];
  for (const definition of definitions) {
    const { options, kind, fullName: owner } = definition;
    if (options.length > 0) lists.push({ options, target: TARGETS[kind], scope: parentOf(owner), owner });
    if (definition.kind !== 'message') continue;
    for (const range of definition.extensionRanges)
      lists.push({ options: range.options, target: 'ExtensionRange', scope: parentOf(owner), owner });
  }
  return lists.filter(({ options }) => options.length > 0);
}

/** Returns the bytes of each list of options. Options that cannot be encoded are left out. @throws SchemaError, LimitError */
export function encodeOptions(linked: LinkedFile, budget: Budget): Map<readonly Option[], Buffer> {
  const encoded = new Map<readonly Option[], Buffer>();
  for (const list of optionLists(linked)) {
    const encoder = new OptionEncoder(linked, list, budget);
    encoded.set(list.options, Buffer.concat(list.options.map((option) => encoder.encode(option))));
  }
  return encoded;
}

function wrap(field: Field, content: Uint8Array): Uint8Array {
  const writer = new BinaryWriter();
  if (field.form === 'group') writer.tag(field.number, START_GROUP).raw(content).tag(field.number, END_GROUP);
  else writer.tag(field.number, LENGTH_DELIMITED).bytes(content);
  return writer.finish();
}

class OptionEncoder {
  /** The paths of field numbers that have a value. */
  readonly #assigned = new Set<string>();

  constructor(
    private readonly linked: LinkedFile,
    private readonly list: OptionList,
    private readonly budget: Budget,
  ) {}

  encode({ path, value }: Option): Uint8Array {
    const { problems } = this.linked;
    const first = path[0]!;
    let type: Field['type'] = builtInEntry(`google.protobuf.${this.list.target}Options`)!
      .definition as Message;
    const isKnown = type.fields.some(({ name }) => name === first.name);
    try {
      if (!first.isExtension && (first.name === 'uninterpreted_option' || first.name === 'features'))
        throw new OptionError('it cannot be set in proto2 or proto3');
      const fields: Field[] = [];
      for (const part of path) {
        if (type?.kind !== 'message' || (fields.length > 0 && isRepeated(fields.at(-1)!)))
          throw new OptionError(`${fields.at(-1)!.name} is not a single message`);
        const field: Field = part.isExtension
          ? this.#extension(type, part.name, this.list.scope)
          : this.#field(type, part.name);
        fields.push(field);
        type = field.type;
      }
      const last = fields.pop()!;
      let key = '';
      for (const { number } of fields) {
        key += `/${number}`;
        this.#assigned.add(key);
      }
      key += `/${last.number}`;
      if (!isRepeated(last) && this.#assigned.has(key)) throw new OptionError('it is set twice');
      return fields.reduceRight(
        (content, field) => wrap(field, content),
        this.#value(last, value, key, false),
      );
    } catch (error) {
      if (!(error instanceof OptionError)) throw error;
      if (first.isExtension) problems.tolerated.add('custom option');
      else if (!isKnown) problems.tolerated.add('unknown option');
      else problems.reject(`the option ${first.name} of ${this.list.owner} is invalid: ${error.message}`);
      return new Uint8Array();
    }
  }

  #field(type: Message, name: string): Field {
    this.budget.spend(60 + (type.fields.length >> 2));
    const field = type.fields.find(
      (candidate) => candidate.name === name || (candidate.form === 'group' && candidate.typeName === name),
    );
    if (field === undefined) throw new OptionError(`${type.fullName} has no field ${name}`);
    return field;
  }

  #extension(type: Message, name: string, scope: string): Field {
    this.budget.spend(200);
    const field = this.linked.resolver.resolve(name, scope, isExtension, this.budget) as Field | null;
    if (field?.extendee?.fullName !== type.fullName)
      throw new OptionError(`${type.fullName} has no extension ${name}`);
    return field;
  }

  /** @param isNested  Inside braces, where the text format's more liberal syntax applies. */
  #value(field: Field, value: Value, key: string, isNested: boolean): Uint8Array {
    this.budget.spend(60 + (key.length >> 2));
    this.#assigned.add(key);
    const { type, typeName } = field;
    if (type?.kind === 'message') {
      if (value.kind !== 'message') throw new OptionError(`${field.name} must be a message in braces`);
      const content = this.#message(type, value.entries, key);
      this.budget.spend(content.length >> 5);
      return wrap(field, content);
    }
    const writer = new BinaryWriter().tag(field.number, wireTypeOf(field));
    const text = value.kind === 'word' ? value.text : '';
    const defined = <T>(parsed: T | null | undefined): T => {
      if (parsed === null || parsed === undefined)
        throw new OptionError(`${field.name} must be of type ${typeName}`);
      return parsed;
    };
    if (type !== null) writer.int32(defined(this.#enumNumber(type, text, isNested)));
    else if (typeName === 'string' || typeName === 'bytes')
      writer.bytes(Buffer.from(defined(value.kind === 'string' ? value.bytes : null), 'latin1'));
    else if (typeName === 'bool')
      writer.bool(defined((isNested ? TEXT_FORMAT_BOOLEANS : BOOLEANS).get(text)));
    else if (typeName === 'double' || typeName === 'float') {
      const isAllowed = !isNested || !/^-?0[\dxX]/.test(text);
      const real = defined(
        isAllowed ? parseReal(isNested ? text.toLowerCase().replace('infinity', 'inf') : text) : null,
      );
      writer[typeName](typeName === 'float' ? Math.fround(real) : real);
    } else {
      const integer = defined(SCALARS.has(typeName) ? parseIntegerOf(typeName, text) : null);
      if (typeName.endsWith('64')) writer[typeName as 'int64'](integer);
      else writer[typeName as 'int32'](Number(integer));
    }
    return writer.finish();
  }

  #enumNumber(type: Enum, text: string, isNested: boolean): number | undefined {
    this.budget.spend(type.values.length >> 2);
    const integer = isNested ? parseIntegerOf('int32', text) : null;
    if (integer !== null && type.isProto3) return Number(integer);
    return type.values.find(
      ({ name, number }) => name === text || (integer !== null && number === Number(integer)),
    )?.number;
  }

  #message(type: Message, entries: ReadonlyMap<string, Value>, key: string): Uint8Array {
    const parts: Uint8Array[] = [];
    const present = new Set<unknown>();
    for (const [name, value] of entries) {
      if (name.includes('/')) {
        parts.push(this.#any(type, name.slice(1, -1), value, key));
        continue;
      }
      const field = name.startsWith('[')
        ? this.#extension(type, name.slice(1, -1), parentOf(type.fullName))
        : this.#field(type, name);
      if (!isRepeated(field) && (value.kind === 'list' || present.has(field.oneof ?? field)))
        throw new OptionError(`${field.oneof?.name ?? name} can have only one value`);
      present.add(field.oneof ?? field);
      for (const item of itemsOf(value)) parts.push(this.#value(field, item, `${key}/${field.number}`, true));
    }
    this.budget.spend(type.fields.length >> 2);
    const missing = type.fields.find((field) => field.label === 'required' && !present.has(field));
    if (missing !== undefined) throw new OptionError(`the required field ${missing.name} is missing`);
    return Buffer.concat(parts);
  }

  /** `[type.googleapis.com/a.B] { ... }` in a `google.protobuf.Any`. */
  #any(any: Message, url: string, value: Value, key: string): Uint8Array {
    const name = `.${url.slice(url.indexOf('/') + 1)}`;
    const type = this.linked.resolver.resolve(
      name,
      '',
      ({ kind }) => kind === 'message',
      this.budget,
    ) as Message | null;
    if (any.fullName !== 'google.protobuf.Any' || type === null || value.kind !== 'message')
      throw new OptionError(`${any.fullName} cannot hold ${url}`);
    const content = this.#message(type, value.entries, `${key}/any`);
    return new BinaryWriter()
      .tag(1, LENGTH_DELIMITED)
      .string(url)
      .tag(2, LENGTH_DELIMITED)
      .bytes(content)
      .finish();
  }
}
