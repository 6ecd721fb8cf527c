/** Options as Confluent prints them, where that keeps their meaning. Text is a list of lines, so that it can be indented. */
import type { Budget } from '../budget';
import type { PrintStyle } from '../format';
import { isExtension } from './encode-options';
import { normalizeNumber, quote, roundNumber } from './literals';
import { type Field, isRepeated, type Option, parentOf, type Value } from './model';
import { itemsOf } from './parse-options';
import type { Resolver } from './symbols';

export type Lines = readonly string[];

export function indent(lines: Lines, budget: Budget): Lines {
  budget.spend(2 * lines.length);
  return lines.map((line) => `  ${line}`);
}

/** Puts `before` at the start of the first line and `after` at the end of the last. */
export const surround = (before: string, lines: Lines, after: string): Lines =>
  lines.map((line, index) => (index === 0 ? before : '') + line + (index === lines.length - 1 ? after : ''));

export const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** Confluent's own options do not count. */
const isCustom = ({ path: [first] }: Option): boolean =>
  first!.isExtension && !/^\.?confluent\./.test(first!.name);

/** How the text format names a field. */
const keyOf = ({ extendee, form, fullName, name, typeName }: Field): string =>
  extendee !== null ? `[${fullName}]` : form === 'group' ? typeName : name;

export class OptionPrinter {
  readonly #isLossy: boolean;
  readonly #isNormalized: boolean;

  constructor(
    private readonly resolver: Resolver,
    private readonly style: PrintStyle,
    private readonly budget: Budget,
  ) {
    this.#isLossy = style === 'lossy';
    this.#isNormalized = style === 'normalized' || this.#isLossy;
  }

  /** `option name = value;` for each option. */
  statements(options: readonly Option[], scope: string): Lines {
    return this.#assignments(options, scope).flatMap((lines) => surround('option ', lines, ';'));
  }

  /** A declaration with its options in square brackets. */
  declaration(head: string, options: readonly Option[], scope: string, tail: string): Lines {
    const assignments = this.#assignments(options, scope);
    if (assignments.length === 0) return [head + tail];
    return surround(`${head} `, this.#brackets(assignments), tail);
  }

  #brackets(items: readonly Lines[]): Lines {
    return items.length === 1 ? surround('[', items[0]!, ']') : this.#list('[', items, ']');
  }

  #list(opening: string, items: readonly Lines[], closing: string): Lines {
    const lines = items.flatMap((item, index) => surround('', item, index < items.length - 1 ? ',' : ''));
    return [opening].concat(indent(lines, this.budget), closing);
  }

  #assignments(all: readonly Option[], scope: string): Lines[] {
    if (all.length === 0) return [];
    const options = this.style === 'ignore_extensions' ? all.filter((option) => !isCustom(option)) : all;
    return (this.#isNormalized ? this.#normalize(options, scope) : options).map(({ path, value }) => {
      const name = path.map((part) => (part.isExtension ? `(${part.name})` : part.name)).join('.');
      this.budget.spend(name.length >> 3);
      const lines =
        value.kind === 'list'
          ? this.#brackets(value.items.map((item) => this.#value(item, scope)))
          : this.#value(value, scope);
      return surround(`${name} = `, lines, '');
    });
  }

  #value(value: Value, scope: string): Lines {
    const isNormalized = this.#isNormalized;
    this.budget.spend(20);
    if (value.kind === 'word') {
      this.budget.spend(value.text.length >> 3);
      return [isNormalized ? (this.#isLossy ? roundNumber : normalizeNumber)(value.text) : value.text];
    }
    if (value.kind === 'string') {
      this.budget.spend(value.bytes.length >> 1);
      return [quote(value.bytes)];
    }
    if (value.kind === 'list') {
      const items = value.items.map((item) => this.#value(item, scope));
      return isNormalized && items.length === 1 ? items[0]! : this.#list('[', items, ']');
    }
    let entries = [...value.entries];
    if (isNormalized) {
      entries = entries
        .filter(([, item]) => itemsOf(item).length > 0)
        .map(([key, item]): [string, Value] => [
          this.#isLossy && key.startsWith('[') ? this.#extensionKey(key.slice(1, -1), scope) : key,
          item,
        ])
        .sort(([a], [b]) => compareText(a, b));
    }
    return this.#list(
      '{',
      entries.map(([key, item]) => surround(`${key}: `, this.#value(item, scope), '')),
      '}',
    );
  }

  #extension(name: string, scope: string): Field | null {
    return this.resolver.resolve(name, scope, isExtension, this.budget) as Field | null;
  }

  #extensionKey(name: string, scope: string): string {
    return `[${this.#extension(name, scope)?.fullName ?? name.replace(/^\./, '')}]`;
  }

  /** Sorts by name. A known custom option gets its full name, and its assignments become one message. */
  #normalize(options: readonly Option[], scope: string): Option[] {
    const result: Option[] = [];
    const singular = new Map<Field, number>();
    for (const option of options) {
      const [first, ...rest] = option.path;
      const field = first!.isExtension ? this.#extension(first!.name, scope) : null;
      if (field === null) {
        result.push(option);
        continue;
      }
      const isShadowed = !this.#isLossy && this.resolver.isShadowed(field.fullName, scope, this.budget);
      const path = [{ name: (isShadowed ? '.' : '') + field.fullName, isExtension: true }];
      const type = this.#isLossy ? null : field.type;
      const nested = rest.reduceRight((inner: Value, { name, isExtension }): Value => {
        const key = isExtension ? this.#extensionKey(name, scope) : name;
        return { kind: 'message', entries: new Map([[key, inner]]) };
      }, option.value);
      const value = this.#withFullKeys(nested, type);
      const index = singular.get(field);
      if (index !== undefined)
        result[index] = { path, value: this.#merge(result[index]!.value, value, type, scope) };
      else if (isRepeated(field)) result.push({ path, value });
      else singular.set(field, result.push({ path, value }) - 1);
    }
    const nameOf = ({ path }: Option): string => path[0]!.name.replace(this.#isLossy ? '' : /^\./, '');
    return result.sort((a, b) => compareText(nameOf(a), nameOf(b)));
  }

  /** The field that a key in braces names. `protoc` looks for an extension beside the type, not beside the option. */
  #member(type: Field['type'], key: string): Field | null {
    if (type?.kind !== 'message') return null;
    if (key.startsWith('[')) return this.#extension(key.slice(1, -1), parentOf(type.fullName));
    this.budget.spend(4 + (type.fields.length >> 2));
    return type.fields.find((field) => field.name === key || keyOf(field) === key) ?? null;
  }

  /** Gives each field one spelling, so that its values can be merged. */
  #withFullKeys(value: Value, type: Field['type']): Value {
    if (value.kind === 'list')
      return { ...value, items: value.items.map((one) => this.#withFullKeys(one, type)) };
    if (value.kind !== 'message' || type === null) return value;
    const entries = new Map<string, Value>();
    for (const [key, item] of value.entries) {
      const field = this.#member(type, key);
      const [fullKey, inner] = field ? [keyOf(field), this.#withFullKeys(item, field.type)] : [key, item];
      const earlier = entries.get(fullKey);
      entries.set(
        fullKey,
        earlier ? { kind: 'list', items: itemsOf(earlier).concat(itemsOf(inner)) } : inner,
      );
    }
    return { kind: 'message', entries };
  }

  /** As Protobuf merges two messages. The values of a key that is repeated or unknown form a list. */
  #merge(earlier: Value, later: Value, type: Field['type'], scope: string): Value {
    if (earlier.kind !== 'message' || later.kind !== 'message') return later;
    this.budget.spend(2 * earlier.entries.size);
    const entries = new Map(earlier.entries);
    for (const [key, value] of later.entries) {
      const [existing, field] = [entries.get(key), this.#member(type, key)];
      if (field?.oneof)
        for (const other of entries.keys())
          if (this.#member(type, other)?.oneof === field.oneof) entries.delete(other);
      if (existing === undefined) entries.set(key, value);
      else if (field !== null && !isRepeated(field))
        entries.set(key, this.#merge(existing, value, field.type, scope));
      else {
        const items = itemsOf(existing).concat(itemsOf(value));
        this.budget.spend(items.length);
        const textOf = (item: Value): string => this.#value(item, scope).join('\n');
        const kept = this.#isLossy ? new Map(items.map((item) => [textOf(item), item])).values() : items;
        entries.set(key, { kind: 'list', items: [...kept] });
      }
    }
    return { kind: 'message', entries };
  }
}
