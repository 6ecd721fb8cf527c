/** Parses schemas. It accepts what `Schema.Parser` of Apache Avro 1.12.1 accepts, which Confluent 8.3 uses. */
import { type Budget, checkDepth, DEPTH_MAX } from '../budget';
import { SchemaError } from '../errors';
import {
  isJsonArray,
  isJsonObject,
  type JsonObject,
  JsonSyntaxError,
  type JsonValue,
  parseJson,
} from '../json';
import { hasValidDefault, parseDefault } from './defaults';
import { isSameType } from './equality';
import { int32Of, logicalTypeOf } from './logical-types';
import {
  type AvroType,
  type CollectionType,
  excerpt,
  type Field,
  isNamed,
  listNames,
  type Name,
  type NamedType,
  type PrimitiveKind,
  type RecordType,
  typeName,
} from './types';

const PRIMITIVE = /^(?:null|boolean|int|long|float|double|bytes|string)$/;
const IDENTIFIER = /^[A-Za-z_]\w*$/;
const TYPE_KEY = /^(?:type|name|namespace|doc|aliases|fields|symbols|items|values|size)$/;
const ENUM_KEY = /^(?:type|name|namespace|doc|aliases|fields|symbols|items|values|size|default)$/;
const FIELD_KEY = /^(?:type|name|doc|aliases|default|order)$/;
const NO_PROPERTIES: ReadonlyMap<string, JsonValue> = new Map();
/** Java's largest array. */
const FIXED_SIZE_MAX = 2 ** 31 - 9;
const STEPS_PER_TYPE = 40;

const isPrimitive = (name: string): name is PrimitiveKind => PRIMITIVE.test(name);
const quoted = (text: string): string => JSON.stringify(excerpt(text));

function textOf(json: JsonObject, key: string): string | null {
  const value = json.get(key);
  return typeof value === 'string' ? value : null;
}

function propertiesOf(json: JsonObject, reserved: RegExp): JsonObject {
  let properties: Map<string, JsonValue> | null = null;
  for (const [key, value] of json) {
    if (reserved.test(key)) continue;
    properties ??= new Map();
    properties.set(key, value);
  }
  return properties ?? NO_PROPERTIES;
}

/** Parses a schema's references and then the schema. Each may use the names that earlier ones define. */
export class Parser {
  readonly #types = new Map<string, NamedType>();
  /** Stand-ins for names that are used before their definition is complete. */
  readonly #forward = new Set<AvroType>();
  /** Runs when the text has been read, and all names are known. */
  #links: (() => void)[] = [];
  /** The position in the JSON, for errors. */
  readonly #path: (string | number)[] = [];

  /** @param isNew  Validates names and defaults. */
  constructor(
    private readonly isNew: boolean,
    private readonly budget: Budget,
  ) {}

  /** The full names that are defined so far. */
  names(): ReadonlySet<string> {
    return new Set(this.#types.keys());
  }

  /** @throws SchemaError, LimitError */
  parse(text: string): AvroType {
    let json: JsonValue;
    try {
      // Printing may move a definition with deep properties further down, and the result must still load.
      json = parseJson(text, this.budget, {
        allowsComments: true,
        depthMax: this.isNew ? 5 * DEPTH_MAX : 999,
      });
    } catch (error) {
      throw error instanceof JsonSyntaxError ? new SchemaError(error.message) : error;
    }
    const root = this.#type(json, null, 1);
    // A default can be checked only when every type is linked, so those checks append themselves.
    for (const link of this.#links) link();
    this.#links = [];
    return isNamed(root) ? this.#lookUp(root.name.full) : root;
  }

  #error(message: string): SchemaError {
    return new SchemaError(this.#path.length === 0 ? message : `${message} (at /${this.#path.join('/')})`);
  }

  #lookUp(fullName: string): NamedType {
    const type = this.#types.get(fullName);
    if (type !== undefined) return type;
    throw new SchemaError(`the type ${quoted(fullName)} is not defined, and no reference defines it`);
  }

  #linked(type: AvroType): AvroType {
    return this.#forward.has(type) ? this.#lookUp(typeName(type)) : type;
  }

  #child(
    step: string | number,
    json: JsonValue | undefined,
    namespace: string | null,
    depth: number,
  ): AvroType {
    if (json === undefined) throw this.#error(`"${step}" is missing`);
    this.#path.push(step);
    const type = this.#type(json, namespace, depth);
    this.#path.pop();
    return type;
  }

  #type(json: JsonValue, namespace: string | null, depth: number): AvroType {
    this.budget.spend(STEPS_PER_TYPE);
    if (typeof json === 'string') return this.#reference(json, namespace);
    if (isJsonArray(json)) return this.#union(json, namespace, depth);
    if (!isJsonObject(json)) throw this.#error('a type must be a name, an object or an array');
    const kind = textOf(json, 'type');
    if (kind === null) throw this.#error('"type" must be a string');
    this.budget.spend(3 * json.size);
    const properties = propertiesOf(json, kind === 'enum' ? ENUM_KEY : TYPE_KEY);
    if (isPrimitive(kind)) return { kind, properties, logical: logicalTypeOf(kind, properties) };
    if (kind === 'enum') return this.#define(this.#enum(json, namespace, properties));
    if (kind === 'fixed') return this.#define(this.#fixed(json, namespace, properties));
    if (kind === 'record' || kind === 'error')
      return this.#define(this.#record(json, namespace, properties, depth));
    if (kind !== 'array' && kind !== 'map') return this.#reference(kind, namespace);
    checkDepth(depth, 'the schema');
    const key = kind === 'array' ? 'items' : 'values';
    const element = this.#child(key, json.get(key), namespace, depth + 1);
    const type: CollectionType = { kind, properties, logical: null, element };
    this.#links.push(() => {
      type.element = this.#linked(element);
    });
    return type;
  }

  #reference(name: string, namespace: string | null): AvroType {
    if (isPrimitive(name)) return { kind: name, properties: NO_PROPERTIES, logical: null };
    const full = namespace === null || name.includes('.') ? name : `${namespace}.${name}`;
    this.budget.spend(full.length >> 4);
    const known = this.#types.get(full) ?? this.#types.get(name);
    if (known !== undefined) return known;
    // The number keeps stand-ins unequal: Java rejects a second definition that contains one.
    const properties = new Map([['standIn', String(this.#forward.size)]]);
    const standIn = newRecord(
      { name: { simple: name, namespace, full }, doc: null, aliases: [] },
      properties,
    );
    this.#forward.add(standIn);
    return standIn;
  }

  #union(json: readonly JsonValue[], namespace: string | null, depth: number): AvroType {
    const branches = json.map((branch, index) => {
      if (isJsonArray(branch)) throw this.#error('a union must not contain a union');
      return this.#child(index, branch, namespace, depth);
    });
    const indexes = new Map<string, number>();
    for (const [index, branch] of branches.entries()) {
      const name = typeName(branch);
      if (indexes.has(name)) throw this.#error(`the union has two branches of the type ${quoted(name)}`);
      indexes.set(name, index);
    }
    this.#links.push(() => {
      for (const [index, branch] of branches.entries()) branches[index] = this.#linked(branch);
    });
    return { kind: 'union', properties: NO_PROPERTIES, logical: null, branches, indexes };
  }

  #define(type: NamedType): NamedType {
    const { full } = type.name;
    const earlier = this.#types.get(full);
    // Printing repeats a type that is nested in a reference. If it is recursive, the stored text must still load.
    const byName = this.isNew ? new Set<AvroType>() : this.#forward;
    if (earlier === undefined) this.#types.set(full, type);
    else if (!isSameType(earlier, type, byName, this.budget))
      throw this.#error(`the type ${quoted(full)} is defined twice, in different ways`);
    return type;
  }

  #identifier(what: string, name: string): string {
    if (!this.isNew || IDENTIFIER.test(name)) return name;
    throw this.#error(
      `the ${what} ${quoted(name)} must begin with A-Z, a-z or _, followed by those or digits`,
    );
  }

  #name(text: string, enclosing: string | null): Name {
    const dot = text.lastIndexOf('.');
    const simple = this.#identifier('name', text.slice(dot + 1));
    const namespace = (dot < 0 ? enclosing : text.slice(0, dot)) || null;
    const full = namespace === null ? simple : `${namespace}.${simple}`;
    this.budget.spend(8 + (full.length >> 2));
    return { simple, namespace, full };
  }

  #aliases(json: JsonObject): readonly string[] {
    const aliases = json.get('aliases');
    if (aliases === undefined) return [];
    if (isJsonArray(aliases) && aliases.every((alias) => typeof alias === 'string'))
      return [...new Set(aliases)];
    throw this.#error('"aliases" must be an array of strings');
  }

  #header(json: JsonObject, enclosing: string | null): Header {
    const text = textOf(json, 'name');
    if (text === null) throw this.#error('"name" must be a string');
    const name = this.#name(text, textOf(json, 'namespace') ?? enclosing);
    if (isPrimitive(name.full))
      throw this.#error(`the name ${quoted(name.full)} is that of a primitive type`);
    for (const part of name.namespace?.split('.') ?? []) this.#identifier('namespace part', part);
    const aliases = this.#aliases(json).map((alias) => this.#name(alias, name.namespace));
    const distinct = [...new Map(aliases.map((alias) => [alias.full, alias])).values()];
    return { name, doc: textOf(json, 'doc'), aliases: distinct };
  }

  #enum(json: JsonObject, namespace: string | null, properties: JsonObject): NamedType {
    const header = this.#header(json, namespace);
    const symbols = json.get('symbols');
    if (!isJsonArray(symbols) || !symbols.every((symbol) => typeof symbol === 'string'))
      throw this.#error('"symbols" must be an array of strings');
    this.budget.spend(4 * symbols.length);
    const indexes = new Map<string, number>();
    for (const symbol of symbols) {
      if (indexes.has(symbol)) throw this.#error(`the symbol ${quoted(symbol)} occurs twice`);
      indexes.set(this.#identifier('symbol', symbol), indexes.size);
    }
    const defaultSymbol = textOf(json, 'default');
    if (defaultSymbol !== null && !indexes.has(defaultSymbol))
      throw this.#error(
        `the default ${quoted(defaultSymbol)} is not one of the symbols ${listNames(symbols)}`,
      );
    return { kind: 'enum', properties, logical: null, ...header, symbols, indexes, defaultSymbol };
  }

  #fixed(json: JsonObject, namespace: string | null, properties: JsonObject): NamedType {
    const header = this.#header(json, namespace);
    const size = int32Of(json.get('size')) ?? -1;
    if (size < 0 || size > FIXED_SIZE_MAX)
      throw this.#error(`"size" must be an integer from 0 to ${FIXED_SIZE_MAX}`);
    return { kind: 'fixed', properties, logical: logicalTypeOf('fixed', properties, size), ...header, size };
  }

  #record(json: JsonObject, namespace: string | null, properties: JsonObject, depth: number): NamedType {
    checkDepth(depth, 'the schema');
    const record = newRecord(this.#header(json, namespace), properties, json.get('type') === 'error');
    const fields = json.get('fields');
    if (!isJsonArray(fields)) throw this.#error('"fields" must be an array');
    for (const [index, fieldJson] of fields.entries()) {
      this.#path.push('fields', index);
      const field = this.#field(fieldJson, record, depth);
      if (record.fieldsByName.has(field.name))
        throw this.#error(`the field ${quoted(field.name)} occurs twice`);
      record.fields.push(field);
      record.fieldsByName.set(field.name, field);
      this.#path.length -= 2;
    }
    return record;
  }

  #field(json: JsonValue, record: RecordType, depth: number): Field {
    const name = isJsonObject(json) ? textOf(json, 'name') : null;
    if (!isJsonObject(json) || name === null) throw this.#error('a field must be an object with a "name"');
    this.budget.spend(STEPS_PER_TYPE + 3 * json.size);
    const type = this.#child('type', json.get('type'), record.name.namespace, depth + 1);
    const order = json.has('order') ? (textOf(json, 'order') ?? '').toLowerCase() : 'ascending';
    if (!/^(?:ascending|descending|ignore)$/.test(order))
      throw this.#error('"order" must be ascending, descending or ignore');
    const hasDefault = json.has('default');
    const field: Field = {
      name: this.#identifier('field name', name),
      type,
      doc: textOf(json, 'doc'),
      defaultValue: hasDefault ? parseDefault(type, json.get('default')!) : undefined,
      order,
      aliases: this.#aliases(json),
      properties: propertiesOf(json, FIELD_KEY),
    };
    const checkDefault = (): void => {
      if (this.isNew ? hasValidDefault(field, this.budget) : field.defaultValue !== undefined) return;
      const names =
        field.type.kind === 'union' ? listNames(field.type.indexes.keys()) : excerpt(typeName(field.type));
      throw this.#error(
        `the default of the field ${quoted(`${record.name.simple}.${name}`)} is not of the type ${names}`,
      );
    };
    // Java checks twice: first with a stand-in for a name that is not defined yet, which takes only an object.
    if (hasDefault) checkDefault();
    this.#links.push(() => {
      field.type = this.#linked(type);
      if (hasDefault && this.#forward.size > 0) this.#links.push(checkDefault);
    });
    return field;
  }
}

type Header = Pick<NamedType, 'name' | 'doc' | 'aliases'>;

function newRecord(header: Header, properties: JsonObject, isError = false): RecordType {
  return {
    kind: 'record',
    properties,
    logical: null,
    ...header,
    isError,
    fields: [],
    fieldsByName: new Map(),
  };
}
