/** What the rules of each type use to compare one shape of the writer with one of the reader. */
import type { Budget } from '../budget';
import { type Bound, type Finding, LENIENT_RULES, type Rule } from './findings';
import type { SchemaNode } from './node';
import type { Shape, Shapes } from './shape';

export interface Comparison {
  readonly budget: Budget;
  readonly shapes: Shapes;
  readonly isStrict: boolean;
  readonly isLenient: boolean;
  /** Why the reader may reject a value of the writer. */
  compare(writer: Shape, reader: Shape): readonly Finding[];
}

/** References can multiply one finding exponentially. */
const FINDINGS_MAX = 100;
const PATH_LENGTH_MAX = 1_000;

export class Pair {
  readonly findings: Finding[] = [];

  constructor(readonly comparison: Comparison) {}

  report(rule: Rule, path = ''): void {
    if (this.findings.length >= FINDINGS_MAX || (this.comparison.isLenient && LENIENT_RULES.has(rule)))
      return;
    this.comparison.budget.spend(8 + (path.length >> 5));
    this.findings.push({ rule, path: path.slice(0, PATH_LENGTH_MAX) });
  }

  /** Compares two subschemas and reports their findings below `path`. Returns whether there are none. */
  include(writer: SchemaNode, reader: SchemaNode, path: string): boolean {
    const { comparison } = this;
    const findings = comparison.compare(comparison.shapes.of(writer), comparison.shapes.of(reader));
    for (const finding of findings)
      this.report(finding.rule, finding.path === '' ? path : `${path}/${finding.path}`);
    return findings.length === 0;
  }

  /** Whether the reader accepts all values of the writer. Reports nothing. */
  accepts(writer: SchemaNode, reader: SchemaNode): boolean {
    const { comparison } = this;
    return comparison.compare(comparison.shapes.of(writer), comparison.shapes.of(reader)).length === 0;
  }

  isAny(node: SchemaNode): boolean {
    return this.comparison.shapes.of(node).kind === 'any';
  }

  /** Reports a limit that the reader adds or tightens. */
  compareBound(bound: Bound, keyword: string, writer: number | undefined, reader: number | undefined): void {
    if (reader === undefined) return;
    if (writer === undefined) this.report(`${bound}_ADDED`, keyword);
    else this.compareOrder(bound, keyword, reader - writer);
  }

  /** @param order  Positive if the reader's limit is higher than the writer's. */
  compareOrder(bound: Bound, keyword: string, order: number): void {
    if (bound.includes('MAX') ? order < 0 : order > 0)
      this.report(`${bound}_${order < 0 ? 'DECREASED' : 'INCREASED'}`, keyword);
  }
}
