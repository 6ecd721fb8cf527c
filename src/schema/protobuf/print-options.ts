/** Options as Confluent prints them. Text is a list of lines, so that it can be indented. */
import type { Budget } from '../budget';
import { isExtension } from './encode-options';
import { normalizeNumber, quote } from './literals';
import { type Field, isRepeated, type Option, type Value } from './model';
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
  first!.isExtension && !first!.name.startsWith('confluent.');

export class OptionPrinter {
  /** @param resolver  Null for the plain form, which neither resolves nor reorders anything. */
  constructor(
    private readonly resolver: Resolver | null,
    private readonly omitsCustom: boolean,
    private readonly budget: Budget,
  ) {}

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
    const options = this.omitsCustom ? all.filter((option) => !isCustom(option)) : all;
    return (this.resolver === null ? options : this.#normalize(options, scope)).map(({ path, value }) => {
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
    const isNormalized = this.resolver !== null;
    this.budget.spend(20);
    if (value.kind === 'word') {
      this.budget.spend(value.text.length >> 3);
      return [isNormalized ? normalizeNumber(value.text) : value.text];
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
          key.startsWith('[') ? this.#extensionKey(key.slice(1, -1), scope) : key,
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
    return this.resolver!.resolve(name, scope, isExtension, this.budget) as Field | null;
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
      const path = [{ name: field.fullName, isExtension: true }];
      const value = rest.reduceRight((inner: Value, { name, isExtension }): Value => {
        const key = isExtension ? this.#extensionKey(name, scope) : name;
        return { kind: 'message', entries: new Map([[key, inner]]) };
      }, option.value);
      const index = singular.get(field);
      if (index !== undefined)
        result[index] = { path, value: this.#merge(result[index]!.value, value, scope) };
      else if (isRepeated(field)) result.push({ path, value });
      else singular.set(field, result.push({ path, value }) - 1);
    }
    return result.sort((a, b) => compareText(a.path[0]!.name, b.path[0]!.name));
  }

  /** The distinct values of a key that both messages have form a list. */
  #merge(earlier: Value, later: Value, scope: string): Value {
    if (earlier.kind !== 'message' || later.kind !== 'message') return later;
    this.budget.spend(2 * earlier.entries.size);
    const entries = new Map(earlier.entries);
    for (const [key, value] of later.entries) {
      const existing = entries.get(key);
      if (existing === undefined) entries.set(key, value);
      else {
        const items = itemsOf(existing).concat(itemsOf(value));
        const distinct = new Map(items.map((item) => [this.#value(item, scope).join('\n'), item]));
        entries.set(key, { kind: 'list', items: [...distinct.values()] });
      }
    }
    return { kind: 'message', entries };
  }
}
