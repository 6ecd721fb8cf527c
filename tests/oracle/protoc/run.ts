/**
 * Compares the Protobuf parser with `protoc` on generated files: both must accept the same files and build the same
 * descriptors. A file that we accept only through a documented tolerance must be one that `protoc` rejects. The plain
 * text that we print, and the descriptor of `protoc`, must also read back as the same schema, and
 * `protoc` must build the same descriptor from the normalized text, apart from the order of declarations.
 * `protoc` is taken from $PROTOC, or else installed from conda-forge with `micromamba`.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  createFileRegistry,
  fromBinary,
  type JsonObject,
  type Registry,
  toBinary,
  toJson,
} from '@bufbuild/protobuf';
import {
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from '@bufbuild/protobuf/wkt';
import { BACKGROUND_STEPS, Budget } from '../../../src/schema/budget';
import { SchemaError } from '../../../src/schema/errors';
import { defaultJsonName } from '../../../src/schema/protobuf/model';
import { type ProtobufSchema, protobufFormat } from '../../../src/schema/protobuf/schema';
import { SeededRandom } from '../../sim/random';
import { readOptions } from '../../support/options';
import { generateProtoFile, PROTO_REFERENCES } from '../../support/proto-files';
import { installProtoc } from './install';

const budget = (): Budget => new Budget(BACKGROUND_STEPS);
const references = Object.entries(PROTO_REFERENCES).map(([name, text]) => ({
  name,
  source: { text, references: [] },
}));
const parse = (text: string): ProtobufSchema =>
  protobufFormat.parse({ text, references }, { isNew: true, budget: budget() });
const descriptorOf = (schema: ProtobufSchema): FileDescriptorProto =>
  fromBinary(FileDescriptorProtoSchema, Buffer.from(schema.print('serialized', budget()), 'base64'));

class Protoc {
  readonly folder = mkdtempSync(join(tmpdir(), 'pyralog-protoc-'));

  constructor(private readonly program: string) {
    for (const [path, text] of Object.entries(PROTO_REFERENCES)) writeFileSync(join(this.folder, path), text);
  }

  /** Returns the encoded descriptor set, or the error message. */
  compile(path: string, ...flags: string[]): Buffer | string {
    const args = ['--descriptor_set_out=out.bin', '--retain_options', ...flags, path];
    const { status, stderr, error } = spawnSync(this.program, args, { cwd: this.folder, encoding: 'utf8' });
    if (error !== undefined) throw error;
    return status === 0 ? readFileSync(join(this.folder, 'out.bin')) : stderr;
  }
}

/** Removes what differs on purpose: the position of implied types, default JSON names, and the spelling of reals. */
function comparable(descriptor: FileDescriptorProto, registry: Registry): unknown {
  const json = toJson(FileDescriptorProtoSchema, descriptor, { registry }) as JsonObject;
  if (json.syntax === 'proto2') delete json.syntax;
  return JSON.parse(JSON.stringify({ ...json, name: '' }), (key, value) => {
    if (key === 'nestedType' || key === 'messageType')
      return (value as { name: string }[]).toSorted((a, b) => (a.name < b.name ? -1 : 1));
    if (key === 'options' && Object.keys(value).length === 0) return undefined;
    if (typeof value?.jsonName === 'string' && value.jsonName === defaultJsonName(value.name))
      delete value.jsonName;
    if (/^-?\d/.test(value?.defaultValue ?? '') && value.type === 'TYPE_DOUBLE')
      value.defaultValue = Number(value.defaultValue);
    if (/^-?\d/.test(value?.defaultValue ?? '') && value.type === 'TYPE_FLOAT')
      value.defaultValue = Math.fround(value.defaultValue);
    return value;
  });
}

type Named = { name?: string; number?: number; start?: number; oneofIndex?: unknown };

/** Also removes the order of declarations, except where it selects an enum's default or the name of a number. */
function meaningOf(set: Buffer, registry: Registry): unknown {
  const json = comparable(fromBinary(FileDescriptorSetSchema, set).file[0]!, registry) as JsonObject;
  const paths = (json.dependency ?? []) as string[];
  json.publicDependency = ((json.publicDependency ?? []) as number[]).map((index) => paths[index]!);
  return JSON.parse(JSON.stringify(json), (key, value) => {
    if (key === 'value' && Array.isArray(value))
      return [value[0], ...value.toSorted((a: Named, b: Named) => a.number! - b.number!)];
    for (const field of (value?.oneofDecl && value.field) || [])
      if (field.oneofIndex !== undefined) field.oneofIndex = value.oneofDecl[field.oneofIndex].name;
    for (const list of UNORDERED)
      value?.[list]?.sort((a: Named, b: Named) => (sortKey(a) < sortKey(b) ? -1 : 1));
    return value;
  });
}

const UNORDERED = [
  'field',
  'extension',
  'oneofDecl',
  'reservedRange',
  'reservedName',
  'extensionRange',
  'dependency',
  'publicDependency',
];
const sortKey = (item: Named): string => `${item.name ?? item.start ?? item}`;

function compareNormalized(
  schema: ProtobufSchema,
  original: Buffer,
  protoc: Protoc,
  registry: Registry,
): void {
  const normalized = schema.print('normalized', budget());
  assert.equal(parse(normalized).print('normalized', budget()), normalized);
  // Every printed form has Confluent's `bytes` default without quotes.
  const quoted = normalized.replace(/(bytes \w+ = \d+ \[[^;]*?default = )(\w+)/g, '$1"$2"');
  writeFileSync(join(protoc.folder, 'main.proto'), quoted);
  const compiled = protoc.compile('main.proto');
  assert.ok(typeof compiled !== 'string', `protoc refuses the normalized text: ${compiled}`);
  assert.deepEqual(meaningOf(compiled, registry), meaningOf(original, registry));
}

type Outcome = 'accepted' | 'rejected' | 'tolerated';

/** @throws AssertionError */
function compare(text: string, protoc: Protoc, registry: Registry): Outcome {
  writeFileSync(join(protoc.folder, 'main.proto'), text);
  const theirs = protoc.compile('main.proto');
  let schema: ProtobufSchema;
  try {
    schema = parse(text);
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    assert.ok(typeof theirs === 'string', `only protoc accepts it: ${error.message}`);
    return 'rejected';
  }
  const tolerated = [...schema.linked.problems.tolerated];
  if (typeof theirs === 'string') {
    assert.ok(tolerated.length > 0, `only we accept it: ${theirs.replace(/^.*warning.*\n/gim, '')}`);
    return 'tolerated';
  }
  assert.deepEqual(tolerated, [], 'protoc accepts it without a tolerance');
  const expected = fromBinary(FileDescriptorSetSchema, theirs).file[0]!;
  assert.deepEqual(comparable(descriptorOf(schema), registry), comparable(expected, registry));

  const plain = schema.print('plain', budget());
  assert.equal(parse(plain).print('plain', budget()), plain);
  const read = parse(Buffer.from(toBinary(FileDescriptorProtoSchema, expected)).toString('base64'));
  const options = { budget: budget(), isStrict: true, isLenient: false };
  assert.deepEqual([read.checkCanRead(schema, options), schema.checkCanRead(read, options)], [[], []]);
  const printed = read.print('plain', budget());
  assert.equal(parse(printed).print('plain', budget()), printed);
  compareNormalized(schema, theirs, protoc, registry);
  return 'accepted';
}

async function main(): Promise<void> {
  const values = readOptions({ seed: 'number', count: 'number' });
  const [firstSeed, count] = [values.seed ?? 1, values.count ?? 2000];
  const protoc = new Protoc(process.env.PROTOC ?? (await installProtoc()));
  const counts = { accepted: 0, rejected: 0, tolerated: 0, different: 0 };
  try {
    const imported = protoc.compile('options.proto', '--include_imports');
    if (typeof imported === 'string') throw new Error(imported);
    const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, imported));
    for (let seed = firstSeed; seed < firstSeed + count; seed++) {
      const file = generateProtoFile(new SeededRandom(seed));
      try {
        counts[compare(file, protoc, registry)]++;
      } catch (error) {
        counts.different++;
        console.error(`--seed ${seed} --count 1: ${error}${count === 1 ? `\n${file}` : ''}`);
      }
    }
  } finally {
    rmSync(protoc.folder, { recursive: true });
  }
  console.log(
    Object.entries(counts)
      .map(([outcome, total]) => `${total} ${outcome}`)
      .join(', '),
  );
  const isOneSided = count >= 100 && Math.min(counts.accepted, counts.rejected) < count / 10;
  if (isOneSided)
    console.error('Too few files were accepted, or too few rejected, for the comparison to mean much.');
  if (counts.different > 0 || isOneSided) process.exitCode = 1;
}

main().catch((error) => {
  console.error(error);
  process.exitCode = 1;
});
