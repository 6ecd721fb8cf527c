import { buildBatch, type NewRecord } from '../../../../protocol/batch';
import {
  type Checksum,
  comparePages,
  entryChecksum,
  type Page,
  recordChecksums,
} from '../../../../src/partition/verify/checksums';
import { EntryKind, type LogEntry } from '../../../../storage';

/** One letter for each item and a dot for a missing one. The case is the content. Items before `|` may be compacted. */
function pageOf(text: string): Page {
  const letters = [...text.replace('|', '')];
  const items = letters.flatMap((letter, at): Checksum[] =>
    letter === '.' ? [] : [[at, letter.toLowerCase().charCodeAt(0), 10 * at, letter.charCodeAt(0)]],
  );
  return { items, end: letters.length, completeFrom: text.indexOf('|') };
}

test.each([
  ['abc abc abc', 'equal before 3'],
  ['abc ab abx', 'equal before 2'],
  ['abc axy abc', '10: [[0,2],[1]]'],
  ['abc aBc', '10: [[0],[1]]'],
  ['abc a.c', '10: [[0],[1]]'],
  ['abc ..|c a.|c', 'equal before 3'],
  ['abc .|.c', '10: [[0],[1]]'],
  ['abc AB|c', 'equal before 3'],
  ['abc A|Bc', '10: [[0],[1]]'],
  ['..x| abc ax.|', '10: [[1],[2]]'],
])('the replicas %s give %s', (texts, expected) => {
  const { difference, end } = comparePages(
    new Map(texts.split(' ').map(pageOf).entries()),
    (item) => item[3]!,
  );
  expect(
    difference ? `${difference.offset}: ${JSON.stringify(difference.groups)}` : `equal before ${end}`,
  ).toBe(expected);
});

const [a, b, empty] = [Buffer.from('a'), Buffer.from('b'), Buffer.alloc(0)];
const record: NewRecord = { timestamp: 1, key: a, value: a };
const entryOf = (records: NewRecord[], producerId = -1): LogEntry => ({
  index: 1,
  term: 1,
  kind: EntryKind.batch,
  baseOffset: 0,
  nextOffset: records.length,
  maxTimestamp: 1,
  bytes: buildBatch({ records, producerId }),
});

function recordPage(entry: LogEntry, fromOffset = 0) {
  const steps = recordChecksums([{ ...entry, kind: EntryKind.noop }, entry], fromOffset, null);
  for (let stepCount = 0; ; stepCount++) {
    const next = steps.next();
    if (next.done) return { ...next.value, stepCount };
  }
}

test('every field of a record changes its checksum', () => {
  const changes: Partial<NewRecord>[] = [
    {},
    { timestamp: 2 },
    { headers: [{ key: 'other', value: a }] },
    { headers: [{ key: 'h', value: a }] },
    ...[b, empty, null].flatMap((value) => [{ key: value }, { value }, { headers: [{ key: 'h', value }] }]),
  ];
  const checksums = changes.map((change) => recordPage(entryOf([{ ...record, ...change }])).items[0]![1]);
  expect(new Set(checksums).size).toBe(changes.length);
});

test('term, offsets, producer and payload change the checksum of an entry', () => {
  const changes: Partial<LogEntry>[] = [
    {},
    { term: 2 },
    { baseOffset: 1 },
    { nextOffset: 2 },
    entryOf([record], 7),
    ...[a, b].map((bytes) => ({ kind: EntryKind.noop, bytes })),
  ];
  const checksums = changes.map((change) => entryChecksum({ ...entryOf([record]), ...change })[1]);
  expect(new Set(checksums).size).toBe(changes.length);
});

test('a large batch takes several pages and steps', () => {
  const entry = entryOf(Array(9_000).fill(record));
  const pages = [0, 8_192].map((offset) => recordPage(entry, offset));
  expect(pages.map(({ end, items, stepCount }) => [items.length, end, stepCount])).toEqual([
    [8_192, 8_192, 8],
    [808, 9_000, 9],
  ]);
});
