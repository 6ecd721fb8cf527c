import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  baseOffsetOf,
  baseTimestampOf,
  hasDeleteHorizon,
  recordCountOf,
  stampCrc,
} from '../../../../protocol/batch';
import { CompressionError } from '../../../../protocol/batch/compression/error';
import { RecordFormatError } from '../../../../protocol/batch/records';
import { IMPORT_FOLDER } from '../../../../src/data-dir/location';
import { checkedBatches } from '../../../../src/migration/common/batches';
import { concerning } from '../../../../src/migration/kafka-dir/errors';

import { withoutRecordsBelow } from '../../../../src/migration/kafka-dir/export/deleted-records';
import { changesSinceImport } from '../../../../src/migration/kafka-dir/import/later-changes';
import { readReceipt } from '../../../../src/migration/kafka-dir/import/receipt';
import { SourceLog } from '../../../../src/migration/kafka-dir/import/source-log';
import { lastEpochOf, readLogDirectory } from '../../../../src/migration/kafka-dir/log-directory';
import { checkSource } from '../../../../src/migration/kafka-dir/paths';
import { batchesOf } from '../../../../src/migration/kafka-dir/record-batches';
import { progressReporter } from '../../../../src/migration/kafka-dir/reporter';
import { SegmentWriter } from '../../../../src/migration/kafka-dir/segment-writer';
import { endOffsetOf, listSegments, segmentName } from '../../../../src/migration/kafka-dir/segments';
import { someOf } from '../../../../src/text/counted';
import { isWindows } from '../../../support/platform';
import { logOf, logText } from '../common/source';
import {
  batch,
  checkpoint,
  type Files,
  partition,
  topicIdOf,
  writeFiles,
  zooKeeperNode,
} from './support/kafka-files';
import { create, warn, warnings } from './support/work';

const read = (...parts: Files[]) => readLogDirectory(create(zooKeeperNode(1), ...parts), warn);

test.each([
  ['broker.id=0', { nodeId: 0, clusterId: null, beganWithZooKeeper: true }],
  [
    'version=1\nnode.id=2147483646 \ncluster.id=c ',
    { nodeId: 2147483646, clusterId: 'c', beganWithZooKeeper: false },
  ],
])('meta.properties %j means %j', async (text, expected) => {
  expect(await read({ 'meta.properties': text })).toMatchObject({ ...expected, metadata: null });
});

test.each([
  ['meta.properties', 'version=2\nnode.id=1', 'unknown version'],
  ['meta.properties', 'version=1\nbroker.id=1', 'no valid node.id'],
  ['meta.properties', 'broker.id=-1', 'no valid broker.id'],
  ['meta.properties', 'broker.id=2147483647', 'no valid broker.id'],
  ['log-start-offset-checkpoint', '1\n0', 'is damaged'],
  ['log-start-offset-checkpoint', '0\n2\nt 0 1', 'is damaged'],
  ['log-start-offset-checkpoint', '0\n1\nt 0 x', 'is damaged'],
  ['t-0/partition.metadata', 'version: 1', 'is damaged'],
  ['cleaner-offset-checkpoint/file', '', 'EISDIR'],
  [`t-0/${segmentName(2 ** 52 + 1)}`, '', 'largest supported offset'],
])('%s with %j is rejected: %s', async (name, text, message) => {
  await expect(read({ [name]: text })).rejects.toThrow(message);
});

test('a directory without meta.properties is rejected', async () => {
  await expect(readLogDirectory(create())).rejects.toThrow('has no meta.properties');
  await expect(checkSource('import', create())).rejects.toThrow(/it has no meta.properties$/);
  await expect(checkSource('import', join(create(), 'x'))).rejects.toThrow(/does not exist$/);
  await expect(checkSource('import', join(create(), 'x'.repeat(300)))).rejects.toThrow(
    isWindows ? /does not exist$/ : 'ENAMETOOLONG',
  );
});

test('each partition gets its own checkpoints, and other entries are ignored', async () => {
  const { metadata, partitions } = await read(partition('a', 1, { 4: [], 5: [], 6: [] }), {
    'a-1/leader-epoch-checkpoint': checkpoint('1 0', '3 5'),
    'b-0/partition.metadata': '\n',
    'c-0': '',
    'd-0.x-delete/x': '',
    '__cluster_metadata-1/x': '',
    '.kafka_cleanshutdown': '',
    'log-start-offset-checkpoint': checkpoint('a 1 2'),
    'recovery-point-offset-checkpoint': checkpoint('a 1 6'),
    'replication-offset-checkpoint': checkpoint('a 1 5'),
    'cleaner-offset-checkpoint': checkpoint('a 1 0'),
  });
  expect(partitions).toMatchObject([
    {
      topic: 'a',
      index: 1,
      topicId: topicIdOf('a'),
      startOffset: 4,
      recoveryPoint: 6,
      highWatermark: 5,
      wasClosed: true,
      wasCompacted: true,
    },
    {
      topic: 'b',
      index: 0,
      topicId: null,
      startOffset: 0,
      recoveryPoint: 0,
      highWatermark: 0,
      wasClosed: false,
      wasCompacted: false,
    },
  ]);
  expect([metadata, partitions.map(lastEpochOf), warnings]).toEqual([null, [3, -1], []]);
});

test.each<[Record<number, Buffer[]>, number, number, unknown[]]>([
  [{}, 0, 0, ['', 0, 0]],
  [
    { 0: logOf('0:ab'), 2: [...logOf('2:c', {}, 7), ...logOf('3:d', {}, 6)], 4: logOf('4:e', {}, 9) },
    2,
    5,
    ['2:c 3:d 4:e', 5, 0],
  ],
  [{ 0: logOf('0:ab', {}, 0), 9: [] }, 1, 0, ['0:ab', 9, 0]],
  [{ 0: [...logOf('0:a', {}, -1), Buffer.from('torn')] }, 3, 0, ['0:a', 3, 1]],
])(
  'a pass over a replica finds its batches, end and torn tail: case %#',
  async (segments, start, synced, expected) => {
    const {
      partitions: [folder],
    } = await read(partition('t', 0, segments), {
      'log-start-offset-checkpoint': checkpoint(`t 0 ${start}`),
      'recovery-point-offset-checkpoint': checkpoint(`t 0 ${synced}`),
    });
    const log = new SourceLog(folder!, { warn, onRead() {} });
    const texts = [];
    for await (const { batches } of log.chunks()) texts.push(logText(checkedBatches(batches)));
    expect([texts.join(' '), log.endOffset, warnings.length, folder!.wasClosed]).toEqual([
      ...expected,
      false,
    ]);
  },
);

describe('segments', () => {
  const BASE = 2 ** 32;
  const at = (offset: number): Buffer => batch([BASE + offset]);
  const withInt = (bytes: Buffer, position: number, value: number): Buffer => {
    bytes.writeInt32BE(value, position);
    return bytes;
  };
  const corrupt = (bytes: Buffer): Buffer => bytes.fill(9, 66, 67);
  const oldFormat = (bytes: Buffer): Buffer => bytes.fill(0, 16, 17);
  const backwards = withInt(at(1), 23, -1);
  stampCrc(backwards, 0);
  const junk = Buffer.alloc(20, 0xff);
  const large = Buffer.alloc((1 << 20) - 30);

  test.each<[string, Buffer[], RegExp]>([
    ['the last offset that an index can hold', [at(2 ** 31 - 1)], /^2147483648$/],
    ['an offset beyond that', [at(2 ** 31)], /position 88 .* impossible offsets/],
    ['a negative offset delta', [backwards], /impossible offsets/],
    ['format 0', [oldFormat(at(1))], /version 0, from before Kafka 0.11/],
    ['format 0 at an earlier offset', [oldFormat(at(0))], /^1 torn$/],
    ['format 0 at an impossible offset', [oldFormat(at(2 ** 52 - BASE))], /^1 torn$/],
    ['format 0 without a body', [oldFormat(withInt(at(1), 8, 4))], /^1 torn$/],
    ['a part of format 0', [oldFormat(at(1)).subarray(0, 30)], /^1 torn$/],
    ['16 bytes', [at(1).subarray(0, 16)], /^1 torn$/],
    ['a short length and a batch', [withInt(at(1), 8, 48), at(2)], /invalid header, and more batches/],
    ['junk and an empty batch', [junk, logOf(`${BASE + 2}:_`)[0]!], /more batches/],
    ['junk and the last possible batch', [junk, at(2 ** 31 - 1)], /more batches/],
    ['junk and an impossible batch', [junk, at(2 ** 31)], /^1 torn$/],
    ['junk and a batch that is not later', [junk, at(1)], /^1 torn$/],
    ['junk and a corrupt batch', [junk, corrupt(at(2))], /^1 torn$/],
    ['junk and a part of a batch', [junk, at(2).subarray(0, 70)], /^1 torn$/],
    ['a megabyte of zeros and a batch', [large, junk, at(2)], /more batches/],
    ['more zeros and a batch', [large, Buffer.alloc(200), at(2)], /more batches/],
    ['junk and a megabyte of zeros', [junk, large, Buffer.alloc(200)], /^1 torn$/],
  ])('a first batch may be followed by %s', async (_title, rest, expected) => {
    const segments = await listSegments(
      create({ [segmentName(0)]: 'not read', [segmentName(BASE)]: Buffer.concat([at(0), ...rest]) }),
    );
    const result = await endOffsetOf(segments, { onTornTail: () => warn('torn') }).then(
      (end) => end - BASE,
      String,
    );
    expect([result, ...warnings].join(' ')).toMatch(expected);
  });

  test.each([
    ['', null, '0 2.swap 3 4'],
    ['2:ab', null, '0 2.swap 4'],
    ['2:ab', 3, '0 2.swap 4'],
    ['2:ab', 2, '0 2 3 4'],
  ])('a swap file with "%s" and a cleaned file at %s leave %s', async (log, cleaned, expected) => {
    const files: Files = Object.fromEntries([0, 2, 3, 4].map((offset) => [segmentName(offset), '']));
    if (cleaned !== null) files[`${segmentName(cleaned)}.cleaned`] = '';
    const segments = await listSegments(
      create(files, { [`${segmentName(2)}.swap`]: Buffer.concat(logOf(log)) }),
    );
    expect(segments.map(({ baseOffset, path }) => baseOffset + path.split('.log').at(-1)!).join(' ')).toBe(
      expected,
    );
  });

  // `|` asks for a new segment.
  test.each([
    [[], 3, '3[]'],
    [[], 5, '3[] 5[]'],
    [['2:ab', '4:c'], 5, '2[2:ab 4:c]'],
    [['|4:a', '|5:b 6:c'], 7, '3[4:a] 5[5:b 6:c]'],
    [['2147483650:a 2147483651:b 2147483652:c'], 0, '3[2147483650:a] 2147483651[2147483651:b 2147483652:c]'],
  ])('from offset 3, the chunks %j and the end %i are written as %s', async (chunks, endOffset, expected) => {
    const folder = join(create(), 'a', 'b');
    const writer = new SegmentWriter(folder, 3);
    for (const chunk of chunks)
      await writer.add(Buffer.concat(logOf(chunk)), chunk.startsWith('|') || undefined);
    await writer.finish(endOffset);
    expect(
      readdirSync(folder)
        .map(
          (name) =>
            `${Number.parseInt(name, 10)}[${logText(checkedBatches(readFileSync(join(folder, name))))}]`,
        )
        .join(' '),
    ).toBe(expected);
  });
});

test.each<[string, Files, string[]]>([
  ['an empty segment', partition('t', 0, { 7: [] }), []],
  ['an empty topic', partition('u', 0, { 0: [] }), []],
  ['an internal topic', partition('__consumer_offsets', 0, { 0: logOf('0:a') }), []],
  ['a shorter segment', partition('t', 0, { 5: logOf('5:a') }), []],
  ['a longer segment', partition('t', 0, { 5: logOf('5:abc') }), ['t-0']],
  ['a new segment', partition('t', 0, { 7: logOf('7:a') }), ['t-0']],
  ['a new topic', partition('u', 0, { 0: logOf('0:a') }), ['u-0']],
  ['the data of another node', { ...partition('u', 0, { 0: logOf('0:a') }), ...zooKeeperNode(2) }, []],
  [
    'the data of another cluster',
    { ...partition('u', 0, { 0: logOf('0:a') }), 'meta.properties': 'broker.id=1' },
    [],
  ],
])('a receipt of release 0.2.0 tells whether %s is a write', async (_title, files, expected) => {
  const [own, other] = [
    await read({ [`${IMPORT_FOLDER}/x`]: '' }),
    await read(partition('t', 0, { 0: logOf('0:a'), 5: logOf('5:ab') })),
  ];
  const receipt = {
    importId: 'id',
    ends: { 't-0': [5, logOf('5:ab')[0]!.length] },
    otherPaths: [other.path],
  };
  writeFiles(own.path, { [`${IMPORT_FOLDER}/import.json`]: JSON.stringify(receipt) });
  writeFiles(other.path, files);
  expect(await changesSinceImport(own.path)).toEqual(expected.map((name) => `written to ${name}`));
});

test.each([
  ['{', false],
  ['{"ends":{}}', false],
  ['{"importId":"i"}', false],
  ['{"importId":"i","ends":{}}', true],
])("the receipt %s is complete: %s, and Kafka's files may be gone", async (text, isComplete) => {
  const directory = create({ [`${IMPORT_FOLDER}/import.json`]: text });
  expect([(await readReceipt(directory)) !== null, await changesSinceImport(directory)]).toEqual([
    isComplete,
    [],
  ]);
});

test.each([
  [0, '0:ab_ 3:d'],
  [1, '0:_b_ 3:d'],
  [2, '0:___ 3:d'],
])('an export from offset %i begins with %s', (start, expected) => {
  const batches = withoutRecordsBelow(start, Buffer.concat(logOf('0:ab_ 3:d')));
  expect([logText(checkedBatches(batches)), hasDeleteHorizon(batches, 0)]).toEqual([expected, false]);
});

test('an exported first batch keeps its delete horizon', () => {
  expect(baseTimestampOf(withoutRecordsBelow(1, logOf('0:ab', { deleteHorizonMs: 77 })[0]!), 0)).toBe(77);
});

test.each([
  [[], []],
  [
    [1, 1, 1],
    [
      [0, 2],
      [2, 1],
    ],
  ],
  [
    [3, 1, 1],
    [
      [0, 3],
      [3, 2],
    ],
  ],
])('units of %j records of 128 KiB become the batches %j', (counts, expected) => {
  const half = Buffer.alloc(64 << 10);
  const batches = [
    ...batchesOf(
      counts.map((count) => Array(count).fill({ key: half, value: half })),
      1,
      1,
    ),
  ];
  expect(batches.map((one) => [baseOffsetOf(one, 0), recordCountOf(one, 0)])).toEqual(expected);
});

test('small records without keys or values share a batch', () => {
  expect([...batchesOf(Array(3).fill([{ key: null, value: null }]), 1, 1)]).toHaveLength(1);
});

test.each([
  [{ code: 'EIO' }, 't-0: cause'],
  [new RecordFormatError('INVALID_RECORD', 'cause'), 't-0: cause'],
  [new CompressionError('TOO_LARGE', 'cause'), 't-0: cause'],
  [{ code: 'ERR_ASSERTION' }, 'cause'],
  [{}, 'cause'],
])('the error %j is reported as "%s"', async (fields, message) => {
  await expect(
    concerning('t-0', () => Promise.reject(Object.assign(new Error('cause'), fields))),
  ).rejects.toMatchObject({ message });
});

test('a message lists at most five names', () => {
  expect([someOf([...'abcde']), someOf([...'abcdef'])]).toEqual([
    'a, b, c, d, e',
    'a, b, c, d, e and 1 more',
  ]);
});

test('progress counts from its first report, stops at 100%, and makes way for warnings', () => {
  let nowMs = 9_000;
  const reporter = progressReporter(
    'Copy',
    { info: warn, warn, draw: (text) => warn(text.slice(4).replace(/\[.*\] /, '')) },
    () => (nowMs += 1_000),
  );
  for (const done of [0, 0, 5, 11]) reporter.progress(done, 10);
  reporter.warn('careful');
  expect(warnings).toEqual(['Copy 50% of 10 B, 2 s left', 'Copy 100% of 10 B, 0 s left', '', 'careful']);
});
