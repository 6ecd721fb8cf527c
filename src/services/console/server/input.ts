/** Reads the fields of a request's JSON body. Every method throws a ConsoleError that names the field. */
import { type Point, pointOf } from '../../../client/admin/points';
import { invalid } from './errors';

/** Kafka's strings have a 16-bit length. */
const NAME_SIZE_BYTES_MAX = 32_767;
const INT32_MAX = 2 ** 31 - 1;

export const isIndex = (value: unknown, max = INT32_MAX): value is number =>
  Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) <= max;

export const isName = (value: unknown): value is string =>
  typeof value === 'string' && Buffer.byteLength(value) <= NAME_SIZE_BYTES_MAX;

export class Input {
  readonly fields: Readonly<Record<string, unknown>>;

  constructor(value: unknown, what = 'The request') {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw invalid(`${what} must be a JSON object`);
    this.fields = value as Record<string, unknown>;
  }

  has(field: string): boolean {
    return (this.fields[field] ?? null) !== null;
  }

  text(field: string): string {
    const value = this.fields[field];
    if (typeof value !== 'string') throw invalid(`${field}: expected a string`);
    // UTF-8 would have U+FFFD in its place.
    if (/\p{Surrogate}/u.test(value)) throw invalid(`${field}: it contains half of a surrogate pair`);
    return value;
  }

  name(field: string): string {
    const value = this.fields[field];
    if (!isName(value)) throw invalid(`${field}: expected a string of at most ${NAME_SIZE_BYTES_MAX} bytes`);
    return this.text(field);
  }

  /** Leaves out the fields that are absent. */
  names(fields: readonly string[]): Record<string, string> {
    return Object.fromEntries(
      fields.filter((field) => this.has(field)).map((field) => [field, this.name(field)]),
    );
  }

  integer(
    field: string,
    { min = 0, max = INT32_MAX, otherwise }: { min?: number; max?: number; otherwise?: number } = {},
  ): number {
    const value = this.fields[field];
    if (!this.has(field) && otherwise !== undefined) return otherwise;
    if (!isIndex(value, max) || value < min)
      throw invalid(`${field}: expected a whole number from ${min} to ${max}`);
    return value;
  }

  flag(field: string): boolean {
    const value = this.fields[field] ?? false;
    if (typeof value !== 'boolean') throw invalid(`${field}: expected true or false`);
    return value;
  }

  /** The first choice if the field is absent. */
  choice<T extends string>(field: string, choices: readonly T[]): T {
    const chosen = choices.find((one) => one === (this.fields[field] ?? choices[0]));
    if (chosen === undefined) throw invalid(`${field}: expected one of ${choices.join(', ')}`);
    return chosen;
  }

  /** Empty if the field is absent. */
  list<T>(field: string, isElement: (value: unknown) => value is T): T[] {
    const value = this.fields[field] ?? [];
    if (!Array.isArray(value) || !value.every((one) => isElement(one)))
      throw invalid(`${field}: expected a list of valid values`);
    return value;
  }

  /** null: all. */
  partitions(): number[] | null {
    const list = this.list('partitions', isIndex);
    return list.length === 0 ? null : [...new Set(list)];
  }

  point(field: string, nowMs: number, otherwise?: string): Point {
    const text = this.has(field) || otherwise === undefined ? this.name(field) : otherwise;
    const point = pointOf(text, nowMs);
    if ('problem' in point) throw invalid(`${field}: ${point.problem}`);
    return point;
  }
}
