/** Cuts the committed samples from the complete set of vectors. */
import { writeFileSync } from 'node:fs';
import { apis, groupRecords, shareStateRecords, transactionRecords } from '../../protocol';
import { metadataRecords } from '../../protocol/records/metadata';
import { bare, type OracleLine, oracleLines } from '../protocol/batch/oracle';
import { parseLine, rawLines, wireFile } from '../protocol/support/oracle';

const ODD_CASES = ['nulls', 'unknown-tags', 'int64-extremes', 'unicode'];
/** Messages whose newest version comes with unusual cases: together they have every type and form. */
const ODD_KEYS = [1, 2, 75];
const HEADER_KEYS = [0, 17, 18, 60];
const REFUSED_KEYS = [0, 3, 8, 11, 18, 24, 29, 68, 75, 78];
const COORDINATOR_NAMES = [groupRecords, transactionRecords, shareStateRecords].flatMap((records) =>
  Object.values(records).flatMap(({ key, value }): string[] => [key.name, value.name]),
);
const SUBSCRIPTION_NAMES = ['ConsumerProtocolSubscription', 'ConsumerProtocolAssignment'];
const RECORD_NAMES = [...Object.keys(metadataRecords), 'EndTxnMarker', 'ControlRecordTypeSchema'];

function shortest(lines: readonly string[]): string | undefined {
  return [...lines].sort((a, b) => a.length - b.length)[0];
}

/** The shortest populated case of each version, and unusual cases of the last. */
function choose(lines: readonly string[], oddCases: readonly string[]): string[] {
  const parsed = lines.map((text) => ({ text, line: parseLine(text) }));
  const versions = [...new Set(parsed.map(({ line }) => line.version))];
  const last = Math.max(...versions);
  return versions.flatMap((version) => {
    const mine = parsed.filter(({ line }) => line.version === version);
    const populated = mine.filter(
      ({ line }) => line.case.startsWith('populated') || line.case === 'defaults',
    );
    const odd = version === last ? mine.filter(({ line }) => oddCases.includes(line.case)) : [];
    const rich = populated.filter(({ line }) => line.case !== 'defaults');
    const one = shortest((rich.length > 0 ? rich : populated).map(({ text }) => text));
    return [...(one === undefined ? [] : [one]), ...odd.map(({ text }) => text)];
  });
}

/** `api` and `direction` added, so that one file holds all messages. */
function wire(): string[] {
  return apis.flatMap(({ key, name }) =>
    (['request', 'response'] as const).flatMap((direction) =>
      choose(rawLines('oracle', wireFile(key, direction, name)), ODD_KEYS.includes(key) ? ODD_CASES : []).map(
        (text) => text.replace('{', `{"key":${key},"direction":"${direction}",`),
      ),
    ),
  );
}

const keys = new Set(apis.map(({ key }) => key));

function ofOurKeys(file: string): { text: string; line: ReturnType<typeof parseLine> }[] {
  return rawLines('oracle', file)
    .map((text) => ({ text, line: parseLine(text) }))
    .filter(({ line }) => keys.has(line.key));
}

function headers(): string[] {
  const lines = ofOurKeys('headers.jsonl').filter(({ line }) => HEADER_KEYS.includes(line.key));
  return lines
    .filter(({ line }) => {
      const all = lines.filter(
        (other) => other.line.key === line.key && other.line.headerVersion === line.headerVersion,
      );
      return line.version === all[0]?.line.version;
    })
    .map(({ text }) => text);
}

/** Lines of a file that names its messages. */
function ofMessages(file: string, names: readonly string[]): string[] {
  const lines = rawLines('oracle', file);
  return names.flatMap((name) =>
    choose(
      lines.filter((text) => parseLine(text).message === name),
      ['nulls'],
    ),
  );
}

/** Every version of every message once, and unusual cases of a few. */
function messageSamples(): ReadonlyMap<string, readonly string[]> {
  return new Map([
    ['wire.jsonl', wire()],
    ['headers.jsonl', headers()],
    ['frames.jsonl', ofOurKeys('frames.jsonl').map(({ text }) => text)],
    [
      'refusals.jsonl',
      ofOurKeys('refusals.jsonl')
        .filter(({ line }) => REFUSED_KEYS.includes(line.key))
        .map(({ text }) => text),
    ],
    ['other-messages.jsonl', ofMessages('other-messages.jsonl', RECORD_NAMES)],
    ['group-records.jsonl', ofMessages('group-records.jsonl', COORDINATOR_NAMES)],
    ['consumer-protocol.jsonl', ofMessages('consumer-protocol.jsonl', SUBSCRIPTION_NAMES)],
    [
      'coordinator-partition.jsonl',
      rawLines('oracle', 'coordinator-partition.jsonl').filter((text) => text.length < 200),
    ],
  ]);
}

/** Batch cases that are sampled with every codec. */
const CASES_OF_ALL_CODECS = ['plain', 'headers', 'sparse-offsets', 'two-batches'];
/** Further cases, by codec. */
const CASES_BY_CODEC: Readonly<Record<string, readonly string[]>> = {
  none: [
    'null-key-value',
    'transactional',
    'idempotent-sequence-wraps',
    'log-append-time',
    'timestamps-go-back',
    'no-timestamp',
    'delete-horizon',
    'cleaned',
    'cleaned-to-nothing',
    'commit-marker',
    'abort-marker',
    'empty-control',
  ],
  gzip: ['many', 'large'],
  snappy: ['many'],
  lz4: ['many'],
  zstd: ['many', 'large'],
};
/** The sample keeps the Produce versions around 7, which introduced zstd, and the oldest and newest. */
const OMITTED_RESULTS = /^zstd-in-produce-v(?:4|5|8|9|10|11|12)$/;

type Fields = Readonly<Record<string, unknown>>;

function omit(fields: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

/** Each batch keeps one form of its records: the list, or the decompressed bytes if it is compressed. */
function validBatches(): Fields[] {
  const compact = (batch: Fields) => {
    const redundant = batch.codec === 'none' ? 'recordsHex' : 'records';
    return omit(batch, ['batchLength', 'magic', 'codec', redundant]);
  };
  return oracleLines<{ codec: string; case: string; batches: Fields[] }>('batches.jsonl')
    .filter((line) => [...CASES_OF_ALL_CODECS, ...CASES_BY_CODEC[line.codec]!].includes(line.case))
    .map((line) => ({ ...line, batches: line.batches.map(compact) }));
}

/** Every scenario, with the result of each step flattened and without Kafka's error messages. */
function producerScenarios(): Fields[] {
  const flatten = ({ result, ...step }: Fields) => {
    const { code = 0, firstOffset, lastOffset, logAppendTime } = result as Fields;
    return { ...step, code, firstOffset, lastOffset, logAppendTime };
  };
  const scenarios = oracleLines<{ steps: Fields[] }>('producer-state.jsonl');
  return scenarios.map((scenario) => ({ ...scenario, steps: scenario.steps.map(flatten) }));
}

function batchSamples(): ReadonlyMap<string, readonly string[]> {
  const results = oracleLines<OracleLine>('batches-bad.jsonl')
    .filter((line) => line.hex !== undefined && !OMITTED_RESULTS.test(line.case))
    .map(bare);
  const toLines = (values: readonly object[]) => values.map((value) => JSON.stringify(value));
  return new Map([
    ['batches.jsonl', toLines(validBatches())],
    ['batches-bad.jsonl', toLines(results)],
    ['producer-state.jsonl', toLines(producerScenarios())],
  ]);
}

/** The text of each sample file, by its path from the root of the checkout. */
export function cutSamples(): ReadonlyMap<string, string> {
  const inFolder = (folder: string, files: ReadonlyMap<string, readonly string[]>) =>
    [...files].map(([name, lines]) => [`${folder}/${name}`, `${lines.join('\n')}\n`] as const);
  return new Map([
    ...inFolder('tests/protocol/testdata', messageSamples()),
    ...inFolder('tests/protocol/batch/testdata', batchSamples()),
  ]);
}

export function writeSamples(): void {
  for (const [path, text] of cutSamples()) writeFileSync(path, text);
}
