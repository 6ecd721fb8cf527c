/**
 * Compares src/schema/avro with Apache Avro's Java classes from Maven Central, on generated schemas, pairs and
 * payloads: what is accepted, the printed text, compatibility, reading with a compatible schema, and JSON in both
 * directions. Needs JDK 25 and
 * Maven 3.10. `--count` cases are generated, from `--seed` on; `--seed N --count 1` repeats one.
 */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { avroFormat } from '../../../src/schema/avro';
import { Parser } from '../../../src/schema/avro/parse';
import { BACKGROUND_STEPS, Budget, payloadBudget } from '../../../src/schema/budget';
import { LimitError, SchemaError } from '../../../src/schema/errors';
import type { ParsedSchema } from '../../../src/schema/format';
import { parseJson, printJson } from '../../../src/schema/json';
import { MISREADING_RULES } from '../../../src/schema/number-meanings';
import { SeededRandom } from '../../sim/random';
import { corrupted, generatePayload, SchemaGenerator, textOf } from '../../src/schema/avro/generate';
import { readOptions } from '../../support/options';

/** The version of Avro in Confluent 8.3. */
const ARTIFACTS = [
  'org.apache.avro:avro:1.12.1',
  'com.fasterxml.jackson.core:jackson-core:2.18.2',
  'com.fasterxml.jackson.core:jackson-databind:2.18.2',
  'com.fasterxml.jackson.core:jackson-annotations:2.18.2',
  'org.slf4j:slf4j-api:1.7.36',
  'org.slf4j:slf4j-nop:1.7.36',
];
const FOLDER = resolve('node_modules/.cache/pyralog/avro');
const STEP_TIMEOUT_MS = 600_000;
const CASES_PER_RUN = 20_000;

interface Case {
  readonly seed: number;
  readonly isNew: boolean;
  readonly references: readonly string[];
  readonly schema: string;
  readonly other: string;
  /** In hex. The first is valid; the others are corrupted, but pass our validation. */
  readonly payloads: readonly string[];
}

interface Result {
  readonly hasCrashed?: true;
  readonly plain?: string;
  readonly reloads?: boolean;
  readonly resolved?: string;
  readonly normalized?: string;
  readonly findings?: readonly (readonly string[] | null)[];
  readonly readByOther?: string | null;
  readonly payloads?: readonly { readonly json?: string; readonly hex?: string; readonly error?: string }[];
}

const budget = (): Budget => new Budget(BACKGROUND_STEPS);
const run = (command: string, args: readonly string[]): unknown =>
  execFileSync(command, args, { stdio: 'inherit', timeout: STEP_TIMEOUT_MS });

function classPath(): string {
  const jars = ARTIFACTS.map((artifact) => {
    const jar = join(FOLDER, `${artifact.split(':').slice(1).join('-')}.jar`);
    const goal = 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy';
    if (!existsSync(jar))
      run('mvn', ['-q', '-B', goal, `-Dartifact=${artifact}`, `-DoutputDirectory=${FOLDER}`]);
    return jar;
  });
  return jars.join(delimiter);
}

function parse({ isNew, references }: Pick<Case, 'isNew' | 'references'>, text: string): ParsedSchema | null {
  const sources = references.map((one, at) => ({ name: `r${at}`, source: { text: one, references: [] } }));
  try {
    return avroFormat.parse({ text, references: sources }, { isNew, budget: budget() });
  } catch (error) {
    if (error instanceof SchemaError || error instanceof LimitError) return null;
    throw error;
  }
}

function generateCase(seed: number): Case {
  const random = new SeededRandom(seed);
  const generator = new SchemaGenerator(random);
  const references = random.chance(0.2) ? [textOf(generator.type(2)), textOf(generator.type(2))] : [];
  let draft = generator.type();
  if (random.chance(0.2)) draft = generator.changed(draft, true);
  let other = generator.changed(draft);
  if (random.chance(0.5)) other = generator.changed(other);
  const comment = random.chance(0.05) ? random.pick(['/* c */', '// c\n', '\n', ',']) : '';
  const schema = random.chance(0.5) ? comment + textOf(draft) : textOf(draft) + comment;
  const test = { seed, isNew: random.chance(0.8), references, schema, other: textOf(other) };
  const codec = parse(test, schema)?.codec([], budget());
  if (codec === undefined) return { ...test, payloads: [] };
  const parser = new Parser(test.isNew, budget());
  const payload = generatePayload(random, [...references, schema].map((text) => parser.parse(text)).at(-1)!);
  if (payload === null) return { ...test, payloads: [] };
  const changed = [0, 1, 2]
    .map(() => corrupted(random, payload))
    .filter((bytes) => {
      try {
        return codec.validate(bytes, 0, bytes.length, payloadBudget(bytes.length)) === null;
      } catch (error) {
        if (error instanceof LimitError) return false;
        throw error;
      }
    });
  return { ...test, payloads: [payload, ...changed].map((bytes) => bytes.toString('hex')) };
}

/** Avro widens floats to doubles in JSON, and drops the sign of zero. */
const comparable = (json: string): string =>
  printJson(parseJson(json, budget()), budget(), {
    printNumber: (number) => (number.isInteger ? number.text : String(Math.fround(number.value))),
  });

type Compare = (what: string, ours: unknown, java: unknown) => void;

function compareFindings(
  reader: ParsedSchema,
  writer: ParsedSchema,
  java: readonly string[] | null,
  compare: Compare,
): void {
  const ours = reader
    .checkCanRead(writer, { budget: budget(), isStrict: false, isLenient: false })
    .filter(({ rule }) => !MISREADING_RULES.has(rule));
  // Java also throws for an ambiguous alias between union branches whose names differ. Those are never paired here.
  const hasUnion = (): boolean => /(?:^|"(?:type|items|values)":)\[/.test(reader.print('resolved', budget()));
  if (java === null && ours.length === 0 && hasUnion()) return;
  const isCompatible = java?.length === 0;
  compare(isCompatible ? 'compatible' : 'incompatible', ours.length === 0, isCompatible);
  if (java === null || isCompatible || java.length > 20) return;
  compare('rules', ours.map(({ rule }) => rule).join(), java.map((one) => one.split(' ')[0]).join());
  // For a type that is used twice Java repeats the first path, so only the first finding has a reliable one.
  compare('path', `${ours[0]?.rule} ${ours[0]?.path}`, java[0]);
}

function comparePayloads(test: Case, schema: ParsedSchema, java: Result, compare: Compare): void {
  const codec = schema.codec([], budget());
  for (const [at, hex] of test.payloads.entries()) {
    const [payload, theirs] = [Buffer.from(hex, 'hex'), java.payloads![at]!];
    compare('valid', codec.validate(payload, 0, payload.length, budget()), theirs.error ?? null);
    if (theirs.json === undefined) continue;
    const wire = codec.decode(payload, 'wire', budget());
    compare('decoded', comparable(wire), comparable(theirs.json));
    // Corruption can make a NaN with other bits, or a decimal with too many digits.
    if (at > 0 || theirs.hex === undefined) continue;
    compare(
      'encoded',
      codec.encode(parseJson(theirs.json, budget()), 'wire', budget()).toString('hex'),
      theirs.hex,
    );
    const readable = codec.decode(Buffer.from(theirs.hex, 'hex'), 'readable', budget());
    compare(
      'readable',
      codec.encode(parseJson(readable, budget()), 'readable', budget()).toString('hex'),
      theirs.hex,
    );
  }
}

/**
 * How Java's reader fails after a change that its check, and thus Confluent, allows: an alias that is also the name of
 * something else, another namespace for a branch of a union, or a default that is no value of its type.
 */
const KNOWINGLY_ALLOWED =
  /Duplicate (?:field|in union)|Found \S*(?:T\d+|Old|old|renamed|record), expecting|enum symbol set|No default value/;

function compareCase(test: Case, java: Result, compare: Compare): void {
  const schema = parse(test, test.schema);
  compare(java.plain === undefined ? 'rejected' : 'accepted', schema !== null, java.plain !== undefined);
  if (schema === null || java.plain === undefined) return;
  try {
    for (const style of ['plain', 'resolved', 'normalized'] as const)
      if (java[style] !== undefined) compare(style, schema.print(style, budget()), java[style]);
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    compare('unprintable', false, java.reloads);
  }
  const other = parse(test, test.other);
  compare('changed', other !== null, java.findings !== undefined);
  if (other !== null && java.findings !== undefined) {
    compareFindings(schema, other, java.findings[0]!, compare);
    compareFindings(other, schema, java.findings[1]!, compare);
    const findings = other.checkCanRead(schema, { budget: budget(), isStrict: false, isLenient: false });
    if (
      test.isNew &&
      findings.length === 0 &&
      typeof java.readByOther === 'string' &&
      !KNOWINGLY_ALLOWED.test(java.readByOther)
    )
      compare('read by a compatible schema', '', java.readByOther);
  }
  comparePayloads(test, schema, java, compare);
}

function check(cases: readonly Case[]): readonly Result[] {
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-avro-'));
  try {
    const [input, output] = [join(directory, 'cases'), join(directory, 'results')];
    writeFileSync(input, cases.map((test) => JSON.stringify(test)).join('\n'));
    run('java', [
      '-XX:TieredStopAtLevel=1',
      '-XX:+UseSerialGC',
      '-cp',
      classPath(),
      'tests/oracle/avro/AvroOracle.java',
      input,
      output,
    ]);
    return readFileSync(output, 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Result);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function main(): void {
  const values = readOptions({ seed: 'number', count: 'number' });
  const [first, count] = [values.seed ?? 1, values.count ?? CASES_PER_RUN];
  const counts = new Map<string, { compared: number; differences: number }>();
  for (let done = 0; done < count; done += CASES_PER_RUN) {
    const cases = Array.from({ length: Math.min(CASES_PER_RUN, count - done) }, (_, at) =>
      generateCase(first + done + at),
    );
    for (const [at, java] of check(cases).entries()) {
      const test = cases[at]!;
      const compare: Compare = (what, ours, theirs) => {
        const own = counts.get(what) ?? { compared: 0, differences: 0 };
        counts.set(what, own);
        own.compared++;
        if (ours === theirs) return;
        process.exitCode = 1;
        if (++own.differences <= 3)
          console.error(
            [
              `seed ${test.seed}: ${what}`,
              ...test.references,
              test.schema,
              test.other,
              `ours: ${ours}`,
              `Java: ${theirs}\n`,
            ].join('\n  '),
          );
      };
      if (java.hasCrashed) continue;
      try {
        compareCase(test, java, compare);
      } catch (error) {
        compare('exception', error, null);
      }
    }
  }
  console.table(Object.fromEntries(counts));
}

main();
