/** Prints a schema as Confluent stores it. Ids and GUIDs depend on every byte. */
import { type Budget, checkDepth } from '../budget';
import { SchemaError } from '../errors';
import {
  type JsonNumber,
  type JsonObject,
  type JsonValue,
  type PrintOptions,
  printJson,
  withCommas,
} from '../json';
import { normalizeDefault } from './defaults';
import { hasConfluentLogicalType } from './logical-types';
import { doubleJson } from './numbers';
import {
  type AvroType,
  excerpt,
  type Field,
  isNamed,
  type Name,
  type NamedType,
  qualifiedAlias,
} from './types';

/** A reference to a type with such a name keeps its namespace. */
const KIND = /^(?:null|boolean|int|long|float|double|bytes|string|record|enum|fixed|array|map|union)$/;

const byText = (left: string, right: string): number => (left < right ? -1 : left > right ? 1 : 0);

/** @param known  Full names that are defined elsewhere, and so printed as references. @throws SchemaError, LimitError */
export function print(
  root: AvroType,
  known: readonly string[],
  isNormalized: boolean,
  budget: Budget,
): string {
  return new Printer(new Set(known), isNormalized, budget).type(root, null, 1);
}

class Printer {
  readonly #options: PrintOptions;
  /** The full names of the records that enclose the current position. */
  readonly #open = new Set<string>();

  constructor(
    private readonly known: Set<string>,
    private readonly isNormalized: boolean,
    private readonly budget: Budget,
  ) {
    const printNumber = (number: JsonNumber): string => {
      if (number.isInteger) return number.text === '-0' ? '0' : number.text;
      budget.spend(15);
      return doubleJson(number.value);
    };
    this.#options = { sortsKeys: isNormalized, printNumber };
  }

  type(type: AvroType, namespace: string | null, depth: number): string {
    this.budget.spend(24);
    if (isNamed(type)) return this.#named(type, namespace, depth);
    if (type.kind === 'union')
      return `[${withCommas(type.branches.map((branch) => this.type(branch, namespace, depth)))}]`;
    if (type.kind !== 'array' && type.kind !== 'map')
      return type.properties.size === 0
        ? `"${type.kind}"`
        : `{"type":"${type.kind}"${this.#annotations(type)}}`;
    checkDepth(depth, 'the schema');
    const element = `"${type.kind === 'array' ? 'items' : 'values'}":${this.type(type.element, namespace, depth + 1)}`;
    return `{"type":"${type.kind}",${element}${this.#annotations(type)}}`;
  }

  #json(value: JsonValue): string {
    return printJson(value, this.budget, this.#options);
  }

  /** With its leading comma; nothing for undefined. */
  #member(key: string, value: JsonValue | undefined): string {
    return value === undefined ? '' : `,${this.#json(key)}:${this.#json(value)}`;
  }

  #named(type: NamedType, enclosing: string | null, depth: number): string {
    const { name } = type;
    // A use before the definition can cause this. Avro has no way to write such a reference.
    if (name.namespace === null && enclosing !== null && this.#open.has(name.full))
      throw new SchemaError(
        `the record ${excerpt(name.full)} needs a namespace: it contains itself through a type that has one`,
      );
    if (this.known.has(name.full)) return this.#json(relativeName(name, enclosing));
    this.known.add(name.full);
    const kind = type.kind === 'record' && type.isError && !this.isNormalized ? 'error' : type.kind;
    let text = `{"type":"${kind}"${this.#member('name', name.simple)}`;
    if (name.namespace !== enclosing) text += this.#member('namespace', name.namespace ?? '');
    if (type.doc !== null && (type.doc !== '' || !this.isNormalized)) text += this.#member('doc', type.doc);
    if (type.kind === 'record') {
      checkDepth(depth, 'the schema');
      this.#open.add(name.full);
      text += `,"fields":[${withCommas(type.fields.map((field) => this.#field(field, name.namespace, depth)))}]`;
      this.#open.delete(name.full);
    } else if (type.kind === 'enum') {
      text +=
        this.#member('symbols', type.symbols) + this.#member('default', type.defaultSymbol ?? undefined);
    } else text += `,"size":${type.size}`;
    const aliases = this.isNormalized
      ? type.aliases.toSorted((left, right) =>
          byText(qualifiedAlias(type, left), qualifiedAlias(type, right)),
        )
      : type.aliases;
    const aliasNames = aliases.map((alias) => relativeName(alias, name.namespace));
    return `${text}${this.#annotations(type)}${this.#aliases(aliasNames)}}`;
  }

  #aliases(names: readonly string[]): string {
    return names.length === 0 ? '' : this.#member('aliases', names);
  }

  #field(
    { aliases, defaultValue, doc, name, order, properties, type }: Field,
    namespace: string | null,
    depth: number,
  ): string {
    let text = `{"name":${this.#json(name)},"type":${this.type(type, namespace, depth + 1)}`;
    text += this.#member('doc', doc ?? undefined);
    if (defaultValue !== undefined)
      text += this.#member(
        'default',
        this.isNormalized ? normalizeDefault(type, defaultValue, this.budget) : defaultValue,
      );
    if (order !== 'ascending') text += `,"order":"${order}"`;
    return `${text}${this.#aliases(this.isNormalized ? aliases.toSorted() : aliases)}${this.#properties(properties, [])}}`;
  }

  #annotations(type: AvroType): string {
    const { logical, properties } = type;
    if (properties.size === 0) return '';
    const leading: string[] = [];
    if ((this.isNormalized && logical !== null) || hasConfluentLogicalType(type)) leading.push('logicalType');
    if (this.isNormalized && logical?.name === 'decimal') leading.push('precision');
    if (this.isNormalized && logical !== null && logical.scale !== 0) leading.push('scale');
    return this.#properties(properties, leading);
  }

  #properties(properties: JsonObject, leading: readonly string[]): string {
    if (properties.size === 0) return '';
    const others = [...properties.keys()].filter((key) => !leading.includes(key));
    if (this.isNormalized) others.sort();
    return [...leading, ...others].map((key) => this.#member(key, properties.get(key))).join('');
  }
}

const relativeName = ({ full, namespace, simple }: Name, enclosing: string | null): string =>
  namespace === enclosing && !KIND.test(simple) ? simple : full;
