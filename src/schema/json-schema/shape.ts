/**
 * Compatibility is judged between shapes. A shape is one kind of constraint, such as "a string with these rules" or
 * "one of these shapes"; a schema with several kinds is the `allOf` of them. Confluent's verdicts and paths follow
 * from this split, and its registry splits the drafts up to 7 and the later ones in slightly different ways.
 */
import type { Budget } from '../budget';
import { isJsonObject } from '../json';
import { FALSE_SCHEMA, type Reference, type SchemaNode, TRUE_SCHEMA, type TypeName } from './node';
import { type ValueType, valueKey } from './values';

export type Combinator = 'allOf' | 'anyOf' | 'oneOf';

type Kind = ValueType | Combinator | 'any' | 'none' | 'enum' | 'const' | 'not' | 'condition' | 'reference';

export interface Shape {
  readonly kind: Kind;
  /** Has the rules. */
  readonly node: SchemaNode;
  /** Absent if the rules of a type occur without `type`, so that all other types are accepted. */
  readonly type?: TypeName;
  readonly reference?: Reference;
  /** The parts of a combinator that stands for several keywords, or for a list in `type`. */
  readonly parts?: readonly Shape[];
}

export const isCombinator = (kind: Kind): kind is Combinator =>
  kind === 'allOf' || kind === 'anyOf' || kind === 'oneOf';

const RULE_KINDS = ['array', 'object', 'number', 'string'] as const;

export const hasDefault = ({ json }: SchemaNode): boolean => isJsonObject(json) && json.has('default');

export class Shapes {
  readonly #ofNode = new Map<SchemaNode, Shape>();
  readonly #parts = new Map<Shape, readonly Shape[]>();

  /** @param isExact  Omits the simplifications of Confluent's that change what a schema means. */
  constructor(
    private readonly isExact: boolean,
    private readonly budget: Budget,
  ) {}

  of(node: SchemaNode): Shape {
    let shape = this.#ofNode.get(node);
    if (shape === undefined) {
      this.budget.spend(20);
      const parts = this.#split(node);
      shape = parts.length > 1 ? { kind: 'allOf', node, parts } : parts[0];
      shape ??= { kind: node === FALSE_SCHEMA ? 'none' : 'any', node };
      this.#ofNode.set(node, shape);
    }
    return shape;
  }

  /** Follows references. The result is a reference only if that is unresolved or leads in a circle. */
  resolve(shape: Shape): Shape {
    let seen: Set<Shape> | undefined;
    let current = shape;
    while (current.reference?.target && !seen?.has(current)) {
      this.budget.spend(5);
      seen = (seen ?? new Set<Shape>()).add(current);
      current = this.of(current.reference.target);
    }
    return current;
  }

  /** The parts of a combinator, without repetitions. */
  partsOf(shape: Shape): readonly Shape[] {
    let parts = shape.parts ?? this.#parts.get(shape);
    if (parts === undefined) {
      const nodes = shape.node[shape.kind as Combinator]!;
      const distinct =
        nodes.length < 2 ? nodes : new Map(nodes.map((one) => [this.keyOf(one), one])).values();
      parts = [...distinct].flatMap((node) => {
        const part = this.of(node);
        const isFlattened = !this.isExact && node.resource.draft >= 2019 && part.kind === 'allOf';
        return (isFlattened && part.parts) || [part];
      });
      this.#parts.set(shape, parts);
    }
    return parts;
  }

  /** The same for schemas with the same text. */
  keyOf(node: SchemaNode): string {
    return valueKey(node.json, this.budget);
  }

  #split(node: SchemaNode): Shape[] {
    if (node === TRUE_SCHEMA || node === FALSE_SCHEMA) return [];
    const parts: Shape[] = node.references.map((reference) => ({ kind: 'reference', node, reference }));
    if (node.enumKeys !== undefined) parts.push({ kind: 'enum', node });
    if (node.constKey !== undefined) parts.push({ kind: 'const', node });
    for (const kind of ['allOf', 'anyOf', 'oneOf', 'not', 'condition'] as const)
      if (node[kind] !== undefined) parts.push({ kind, node });
    const typed = (node.types ?? []).map(
      (type): Shape => ({ kind: type === 'integer' ? 'number' : type, node, type }),
    );
    if (isJsonObject(node.json) && typeof node.json.get('type') === 'string') parts.push(...typed);
    else if (node.types !== undefined) parts.push({ kind: 'anyOf', node, parts: typed });
    for (const kind of RULE_KINDS)
      if (this.#hasRules(node, kind) && !typed.some((one) => one.kind === kind)) parts.push({ kind, node });
    return parts;
  }

  #hasRules(node: SchemaNode, kind: (typeof RULE_KINDS)[number]): boolean {
    if (node[kind] === undefined) return false;
    // With a type, the rules of other types have no effect.
    if (this.isExact) return node.types === undefined;
    if (kind !== 'string' || node.resource.draft < 2019) return true;
    const { maxLength, minLength, pattern } = node.string!;
    return (minLength ?? maxLength ?? pattern) !== undefined;
  }
}
