/** Decides whether a reader's schema accepts what a writer's accepts, keyword by keyword. */
import { type Budget, checkDepth, DEPTH_MAX } from '../budget';
import type { CompatibilityOptions, Incompatibility } from '../format';
import { isJsonObject } from '../json';
import { connectMeaningOf, MISREADING_RULES, misreadingOf, type NumberMeaning } from '../number-meanings';
import { compareArrays, compareObjects } from './compare-contents';
import { compareNumberShapes, compareStrings, compareValues, valuesOf } from './compare-scalars';
import {
  compareArraysStrictly,
  compareConditions,
  compareObjectsStrictly,
  isOneOfSafe,
} from './compare-strict';
import { describe, type Finding } from './findings';
import { canMatchAll } from './matching';
import type { SchemaNode } from './node';
import { type Comparison, Pair } from './pair';
import { isCombinator, type Shape, Shapes } from './shape';

/** References chain definitions far deeper than any one of them is nested. */
const PAIR_DEPTH_MAX = 5 * DEPTH_MAX;
/** A remembered pair also takes memory, which the budget thus bounds. */
const PAIR_STEPS = 90;
const COMPATIBLE: readonly Finding[] = [];

/** A change that Confluent rejects is reported under its rules, also in a strict check. @throws LimitError */
export function checkCanRead(
  reader: SchemaNode,
  writer: SchemaNode,
  { acceptsMisreading = false, budget, isLenient, isStrict }: CompatibilityOptions,
): readonly Incompatibility[] {
  const run = (strictly: boolean): readonly Finding[] => {
    const comparison = new SchemaComparison(budget, strictly, isLenient, acceptsMisreading);
    return comparison.compare(comparison.shapes.of(writer), comparison.shapes.of(reader));
  };
  const findings = run(false);
  return (findings.length === 0 && isStrict ? run(true) : findings).map(describe);
}

interface Result {
  /** null while the pair is being compared. */
  findings: readonly Finding[] | null;
  /** A recursive schema led back to the pair, which was then taken to be compatible. */
  wasAssumed: boolean;
}

/** Kafka Connect changed how it describes decimals, so Confluent accepts any two types of its `bytes`. */
const isConnectBytes = ({ node: { json } }: Shape): boolean =>
  isJsonObject(json) && json.get('connect.type') === 'bytes';

/** Confluent's converter writes the name of a Connect type as the title. */
const meaningOf = ({ node: { json } }: Shape): NumberMeaning | null =>
  isJsonObject(json) ? connectMeaningOf(json.get('title'), json.get('connect.parameters')) : null;

class SchemaComparison implements Comparison {
  readonly shapes: Shapes;
  readonly #results = new Map<Shape, Map<Shape, Result>>();
  /** The pairs that were found compatible, in order: they may rest on an assumption that turns out wrong. */
  readonly #compatible: (readonly [results: Map<Shape, Result>, reader: Shape])[] = [];
  #depth = 0;

  constructor(
    readonly budget: Budget,
    readonly isStrict: boolean,
    readonly isLenient: boolean,
    private readonly acceptsMisreading: boolean,
  ) {
    this.shapes = new Shapes(isStrict, budget);
  }

  compare(writerShape: Shape, readerShape: Shape): readonly Finding[] {
    this.budget.spend(10);
    const writer = this.shapes.resolve(writerShape);
    const reader = this.shapes.resolve(readerShape);
    if (this.isStrict && (writer.kind === 'none' || reader.kind === 'any')) return COMPATIBLE;
    const results = this.#results.get(writer) ?? new Map<Shape, Result>();
    const known = results.get(reader);
    if (known !== undefined) {
      if (known.findings === null) known.wasAssumed = true;
      return known.findings ?? COMPATIBLE;
    }
    this.budget.spend(PAIR_STEPS);
    checkDepth(++this.#depth, 'the comparison of the schemas', PAIR_DEPTH_MAX);
    const result: Result = { findings: null, wasAssumed: false };
    this.#results.set(writer, results.set(reader, result));
    const compatibleCount = this.#compatible.length;
    const pair = new Pair(this);
    this.#comparePair(pair, writer, reader);
    result.findings = pair.findings;
    if (pair.findings.length === 0) this.#compatible.push([results, reader]);
    else if (result.wasAssumed)
      for (const [map, key] of this.#compatible.splice(compatibleCount)) map.delete(key);
    this.#depth--;
    return pair.findings;
  }

  #accepts(writer: Shape, reader: Shape): boolean {
    return this.compare(writer, reader).length === 0;
  }

  #comparePair(pair: Pair, writer: Shape, reader: Shape): void {
    const [written, read] = [meaningOf(writer), meaningOf(reader)];
    const misreading = read && written && misreadingOf(read, written);
    if (misreading && !this.acceptsMisreading) {
      pair.report(misreading[0]);
    } else if (this.isStrict && (isCombinator(writer.kind) || isCombinator(reader.kind))) {
      this.#compareCombinatorsStrictly(pair, writer, reader);
    } else if (isCombinator(writer.kind) && isCombinator(reader.kind)) {
      this.#compareCombinators(pair, writer, reader);
    } else if (valuesOf(writer) !== undefined && valuesOf(reader) !== undefined) {
      compareValues(pair, writer, reader);
    } else if (writer.kind === reader.kind) {
      this.#compareRules(pair, writer, reader);
    } else if (writer.kind !== 'none' && reader.kind !== 'any' && !this.#fitsPart(writer, reader)) {
      if (this.isStrict || !isConnectBytes(writer) || !isConnectBytes(reader)) pair.report('TYPE_CHANGED');
    }
  }

  /** One side is a combinator, and one of its parts is enough to compare with the other side. */
  #fitsPart(writer: Shape, reader: Shape): boolean {
    if (isCombinator(reader.kind)) {
      const parts = this.shapes.partsOf(reader);
      return (
        (reader.kind !== 'allOf' || parts.length === 1) && parts.some((part) => this.#accepts(writer, part))
      );
    }
    if (!isCombinator(writer.kind)) return false;
    const parts = this.shapes.partsOf(writer);
    return (
      (writer.kind === 'allOf' || parts.length === 1) && parts.some((part) => this.#accepts(part, reader))
    );
  }

  #compareRules(pair: Pair, writer: Shape, reader: Shape): void {
    const [written, read] = [writer.node, reader.node];
    if (this.isStrict && writer.type === undefined && reader.type !== undefined) pair.report('TYPE_NARROWED');
    else if (writer.kind === 'string') compareStrings(pair, written, read);
    else if (writer.kind === 'number') compareNumberShapes(pair, writer, reader);
    else if (writer.kind === 'object')
      (this.isStrict ? compareObjectsStrictly : compareObjects)(pair, written, read);
    else if (writer.kind === 'array')
      (this.isStrict ? compareArraysStrictly : compareArrays)(pair, written, read);
    else if (writer.kind === 'not' && !pair.accepts(read.not!, written.not!))
      pair.report('NOT_TYPE_EXTENDED', 'not');
    else if (writer.kind === 'condition' && this.isStrict) compareConditions(pair, written, read);
    else if (writer.reference?.text !== reader.reference?.text) pair.report('TYPE_CHANGED');
  }

  /** Pairs the parts by maximum matching, not by position. */
  #compareCombinators(pair: Pair, writer: Shape, reader: Shape): void {
    const [written, read] = [this.shapes.partsOf(writer), this.shapes.partsOf(reader)];
    const isComparable =
      writer.kind === reader.kind ||
      reader.kind === 'anyOf' ||
      (written.length === 1 && (read.length === 1 || reader.kind === 'oneOf')) ||
      (read.length === 1 && writer.kind === 'allOf');
    if (!isComparable) {
      pair.report('COMBINED_TYPE_CHANGED');
      return;
    }
    if (written.length < read.length && reader.kind === 'allOf') pair.report('PRODUCT_TYPE_EXTENDED');
    if (written.length > read.length && writer.kind !== 'allOf') pair.report('SUM_TYPE_NARROWED');
    const isMatched =
      written.length <= read.length
        ? canMatchAll(written.length, read.length, (left, right) =>
            this.#accepts(written[left]!, read[right]!),
          )
        : canMatchAll(read.length, written.length, (left, right) =>
            this.#accepts(written[right]!, read[left]!),
          );
    if (isMatched) return;
    pair.report('COMBINED_TYPE_SUBSCHEMAS_CHANGED');
    for (const [at, part] of written.slice(0, read.length).entries())
      this.#includeMisreadings(pair, part, read[at]!);
  }

  /** An optional column is a `oneOf` with null, whose own finding would hide why Confluent's result differs. */
  #includeMisreadings(pair: Pair, writer: Shape, reader: Shape): void {
    for (const { path, rule } of this.compare(writer, reader))
      if (MISREADING_RULES.has(rule)) pair.report(rule, path);
  }

  /** Follows the logic of the combinators, and keeps the findings of the parts that come closest. */
  #compareCombinatorsStrictly(pair: Pair, writer: Shape, reader: Shape): void {
    const partsOf = (shape: Shape) => this.shapes.partsOf(shape);
    const include = (findings: readonly Finding[]): void => {
      for (const { path, rule } of findings) pair.report(rule, path);
    };
    if (reader.kind === 'allOf') {
      for (const part of partsOf(reader)) include(this.compare(writer, part));
      return;
    }
    const candidates: (readonly [Shape, Shape])[] = [];
    if (writer.kind === 'allOf') for (const part of partsOf(writer)) candidates.push([part, reader]);
    const writerOneOf = writer.kind === 'oneOf' ? writer.node.oneOf : undefined;
    const isOverlapping = reader.kind === 'oneOf' && !isOneOfSafe(pair, writerOneOf, reader.node.oneOf!);
    const alternatives = isCombinator(reader.kind) ? partsOf(reader) : [reader];
    if (writer.kind === 'anyOf' || writer.kind === 'oneOf') {
      if (isOverlapping) pair.report('ONE_OF_OVERLAPS', 'oneOf');
      for (const [at, part] of partsOf(writer).entries()) {
        const isKept = at < alternatives.length && this.#accepts(part, alternatives[at]!);
        if (!isKept) include(this.#closest(alternatives.map((alternative) => [part, alternative])));
      }
      return;
    }
    if (isCombinator(reader.kind) && !isOverlapping)
      for (const part of alternatives) candidates.push([writer, part]);
    const findings = this.#closest(candidates);
    if (isOverlapping && findings.length > 0) pair.report('ONE_OF_OVERLAPS', 'oneOf');
    else include(findings);
  }

  /** No findings if one of the pairs is compatible; else preferably those of a pair with the same type. */
  #closest(candidates: readonly (readonly [writer: Shape, reader: Shape])[]): readonly Finding[] {
    let closest: readonly Finding[] = [{ rule: 'TYPE_CHANGED', path: '' }];
    for (const [writer, reader] of candidates) {
      const findings = this.compare(writer, reader);
      if (findings.length === 0) return findings;
      if (closest[0]!.rule === 'TYPE_CHANGED' && closest[0]!.path === '') closest = findings;
    }
    return closest;
  }
}
