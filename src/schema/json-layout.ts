/**
 * JSON objects that share the names of their members. The records of a topic repeat a few lists of names, and building
 * a Map for each object would take longer than reading its bytes.
 */
import { hasTextAt, QUOTE, verbatimStringEnd } from './json-tokens';

const NAME_LENGTH_MAX = 64;
const BRANCH_COUNT_MAX = 8;
/** Of the prefixes and layouts of one tree, which then takes at most about 2 MB. */
const NAME_COUNT_MAX = 4096;

export interface Layout {
  /** As written, so a name may be repeated. */
  readonly names: readonly string[];
  /** The last index of each name. */
  readonly indexes: ReadonlyMap<string, number>;
  /** What the owner of the tree has found out about these names. */
  memo: unknown;
}

/** The first names of the objects at one path. Its branches are the names that have followed them. */
export class LayoutTree {
  #branches: readonly LayoutTree[] = [];
  #inner: LayoutTree | null = null;
  #layout: Layout | null = null;

  constructor(
    private readonly shared = { nameCount: 0 },
    private readonly parent: LayoutTree | null = null,
    readonly name = '',
  ) {}

  /** The tree of the objects within the value of `name`. */
  get inner(): LayoutTree {
    this.#inner ??= new LayoutTree(this.shared);
    return this.#inner;
  }

  get names(): string[] {
    const names: string[] = [];
    for (let tree: LayoutTree = this; tree.parent !== null; tree = tree.parent) names.push(tree.name);
    return names.reverse();
  }

  /** The branch whose name stands at `start`, before a closing quote. */
  branchAt(bytes: Buffer, start: number): LayoutTree | null {
    const branches = this.#branches;
    for (let at = 0; at < branches.length; at++) {
      const { name } = branches[at]!;
      if (hasTextAt(bytes, start, name) && bytes[start + name.length] === QUOTE) return branches[at]!;
    }
    return this.#addBranch(bytes, start);
  }

  /** Returns null at a limit, or unless the name is ASCII without escapes. */
  #addBranch(bytes: Buffer, start: number): LayoutTree | null {
    if (this.#branches.length >= BRANCH_COUNT_MAX || this.shared.nameCount >= NAME_COUNT_MAX) return null;
    const end = verbatimStringEnd(bytes, start);
    if (end < 0 || end - start > NAME_LENGTH_MAX) return null;
    const branch = new LayoutTree(this.shared, this, bytes.toString('latin1', start, end));
    this.shared.nameCount++;
    this.#branches = this.#branches.concat(branch);
    return branch;
  }

  /** The object that has these names and no others. */
  objectOf<Value>(values: readonly Value[]): ReadonlyMap<string, Value> {
    this.#layout ??= this.#newLayout();
    return this.#layout === null ? this.mapOf(values) : new LayoutMap(this.#layout, values);
  }

  #newLayout(): Layout | null {
    if (this.shared.nameCount >= NAME_COUNT_MAX) return null;
    const { names } = this;
    this.shared.nameCount += 1 + names.length;
    return { names, indexes: this.mapOf([...names.keys()]), memo: null };
  }

  mapOf<Value>(values: readonly Value[]): Map<string, Value> {
    const { names } = this;
    const map = new Map<string, Value>();
    for (let at = 0; at < names.length; at++) map.set(names[at]!, values[at]!);
    return map;
  }
}

export class LayoutMap<Value> implements ReadonlyMap<string, Value> {
  /** @param items  One for each of the layout's names. */
  constructor(
    readonly layout: Layout,
    readonly items: readonly Value[],
  ) {}

  get size(): number {
    return this.layout.indexes.size;
  }

  has(name: string): boolean {
    return this.layout.indexes.has(name);
  }

  get(name: string): Value | undefined {
    const index = this.layout.indexes.get(name);
    return index === undefined ? undefined : this.items[index];
  }

  keys(): MapIterator<string> {
    return this.layout.indexes.keys();
  }

  *values(): MapIterator<Value> {
    for (const [, value] of this) yield value;
  }

  *entries(): MapIterator<[string, Value]> {
    for (const [name, index] of this.layout.indexes) yield [name, this.items[index]!];
  }

  [Symbol.iterator](): MapIterator<[string, Value]> {
    return this.entries();
  }

  forEach(visit: (value: Value, name: string, map: this) => void): void {
    for (const [name, value] of this) visit(value, name, this);
  }
}
