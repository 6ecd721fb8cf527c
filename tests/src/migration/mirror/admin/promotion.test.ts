import { ErrorCode } from '../../../../../protocol';
import { PartitionReader } from '../../../../../src/migration/common/partition-reader';
import type { PartitionStatus, SyncStatus } from '../../../../../src/migration/common/status';
import {
  describeMirror,
  listMirrors,
  type MirrorDescription,
} from '../../../../../src/migration/mirror/admin/control';
import { coverageOf } from '../../../../../src/migration/mirror/admin/coverage';
import { compareLastValues } from '../../../../../src/migration/mirror/admin/last-values';
import { obstacleOf, Standstill } from '../../../../../src/migration/mirror/admin/standstill';
import { type Sides, verifyPartition } from '../../../../../src/migration/mirror/admin/verify';
import { Source, type SourcePartition } from '../../common/source';

const SYNC: SyncStatus = {
  generation: 1,
  ageMs: 0,
  error: null,
  problems: [],
  skippedKeys: [],
  unmatched: [],
  partitionCount: 2,
  groupCount: 1,
  offsetsChecksum: 7,
  groupsBehind: [],
  groupsAhead: [],
  groupsRewound: [],
  groupsInSource: [],
};
const STATUS: PartitionStatus = {
  state: 'copying',
  reason: null,
  endOffset: 5,
  sourceEndOffset: 5,
  ageMs: 0,
  hasOpenTransaction: false,
};

type Changes = [sync: Partial<SyncStatus> | null, ofSecondPartition: Partial<PartitionStatus> | null];

const mirrorWith = (...[sync, second]: Changes): MirrorDescription => ({
  name: 'old',
  state: 'mirroring',
  settings: {},
  neededCommands: [],
  sync: sync && { ...SYNC, ...sync },
  partitions: [STATUS, second && { ...STATUS, ...second }].map((status, partition) => ({
    topic: 't',
    partition,
    status,
    sealedOffset: null,
  })),
});

test.each<[...Changes, string | null]>([
  [{}, {}, null],
  [{ partitionCount: 1, groupsAhead: ['g'], skippedKeys: ['k'], unmatched: ['x*'] }, {}, null],
  [null, {}, 'the topics and groups have not been read yet'],
  [{ ageMs: -1 }, {}, 'the topics and groups have not been read yet'],
  [{ ageMs: -1, error: 'refused' }, {}, 'refused'],
  [{ error: 'refused', problems: ['first'] }, {}, 'refused'],
  [{ problems: ['first'] }, {}, 'first'],
  [{ partitionCount: 0 }, {}, 'it selects no topic of the source'],
  [{ partitionCount: 3 }, {}, 'some partitions of the source do not exist here yet'],
  [
    { groupsInSource: ['g'] },
    {},
    'group g has members in the source: stop them, or leave it out of --groups',
  ],
  [{}, null, 't-1 has no leader here'],
  [{}, { reason: 'full' }, 't-1: full'],
  [{}, { ageMs: -1 }, 't-1 has not been fetched yet'],
  [{}, { endOffset: 4 }, 't-1 is at offset 4, and its source at 5'],
  [{}, { endOffset: 6 }, 't-1 is at offset 6, and its source at 5'],
  [{}, { hasOpenTransaction: true }, 't-1 has an open transaction'],
])('with the reports %j and %j, the obstacle to a promotion is: %s', (sync, status, expected) => {
  expect(obstacleOf(mirrorWith(sync, status))).toBe(expected);
  expect(new Standstill(0).observe(mirrorWith(sync, status), 0, 0)).toBe(expected);
});

test.each<[...Changes, number, boolean]>([
  [{}, {}, 1_100, true],
  [{}, {}, 1_099, false],
  [{ ageMs: 1 }, {}, 1_100, false],
  [{}, { ageMs: 1 }, 1_100, false],
  [{ ageMs: 5 }, { ageMs: 5 }, 1_105, true],
  [{ offsetsChecksum: 8 }, {}, 5_000, false],
  [{}, { endOffset: 6, sourceEndOffset: 6 }, 5_000, false],
])(
  'the reports %j and %j, requested at %i ms, show a quiet second since 100 ms: %s',
  (sync, status, requestedMs, expected) => {
    const standstill = new Standstill(1_000);
    standstill.observe(mirrorWith({}, {}), 50, 100);
    expect(standstill.observe(mirrorWith(sync, status), requestedMs, requestedMs + 50) === null).toBe(
      expected,
    );
  },
);

test('the quiet time begins again after an obstacle', () => {
  const standstill = new Standstill(1_000);
  const results = [{}, null, {}, {}].map((status, at) =>
    standstill.observe(mirrorWith({}, status), at * 1_000, at * 1_000),
  );
  expect(results.map((result) => result === null)).toEqual([false, false, false, true]);
});

describe('verifyPartition', () => {
  type Log = string | SourcePartition;

  /** The copy has `caughtUp` after the first wait. */
  async function verify(
    theirs: Log,
    ours: Log,
    { caughtUp, ...sides }: Partial<Sides> & { caughtUp?: string },
  ) {
    const cluster = new Source();
    const [, copy] = [theirs, ours].map((log, at) =>
      cluster.add(`t${at}`, typeof log === 'string' ? { log } : log),
    );
    const [source, here] = ['t0', 't1'].map(
      (topic) => new PartitionReader(cluster.client, { topic, partition: 0 }),
    );
    let waits = 0;
    const wait = async (): Promise<boolean> => {
      copy!.log = caughtUp ?? copy!.log;
      return ++waits < 2;
    };
    const result = await cluster.run(
      verifyPartition({
        source: source!,
        here: here!,
        isCompacted: false,
        sealedOffset: null,
        wait,
        ...sides,
      }),
    );
    return `${result.startOffset}..${result.endOffset} equal=${result.equalBatches} compacted=${result.compactedBatches} waits=${waits} ${result.difference ?? 'ok'}`;
  }

  test.each<[...Parameters<typeof verify>, string]>([
    ['0:a 1:bc', '0:a 1:bc', {}, '0..3 equal=2 compacted=0 waits=0 ok'],
    ['0:a 2:c', '0:a 1:_ 2:c', {}, 'equal=2 compacted=0 waits=0 ok'],
    ['0:a 1:b', '0:a', { caughtUp: '0:a 1:b 2:c' }, '0..2 equal=2 compacted=0 waits=1 ok'],
    [
      '0:a 1:b',
      '0:a',
      {},
      '0..1 equal=1 compacted=0 waits=2 the source ends at offset 2, after the copy (1)',
    ],
    ['0:a', '0:a 1:b', {}, 'the source ends at offset 1, before the copy (2)'],
    ['0:a', '0:a 1:x', { sealedOffset: 1 }, '0..1 equal=1 compacted=0 waits=0 ok'],
    ['0:a', '0:x', { sealedOffset: 0 }, 'waits=0 the source ends at offset 1, after the copy (0)'],
    [{ log: '1:b', start: 1 }, '0:a 1:b', {}, 'waits=2 the source starts at offset 1, and the copy at 0'],
    ['0:a 1:b', { log: '1:b', start: 1 }, {}, 'waits=0 the source starts at offset 0, and the copy at 1'],
    ['0:a', { log: '', start: 5 }, { sealedOffset: 1 }, '1..1 equal=0'],
    ['0:a 1:b', '0:a 1:x', { isCompacted: true }, 'the batch at offset 1 differs'],
    ['0:ab', '0:_b', {}, 'the batch at offset 0 differs'],
    ['0:a 1:b', '1:b', {}, 'the batch at offset 0 is missing here'],
    ['1:b', '0:a 1:b', {}, 'the batch at offset 0 is missing in the source'],
    ['0:a 1:b', '0:a 1:_', {}, 'the batch at offset 1 is missing here'],
    [{ log: '0:a', end: 2 }, '0:a 1:b', {}, 'the batch at offset 1 is missing in the source'],
    [
      '0:a 2:cd 4:e',
      '1:b 2:_d 4:e',
      { isCompacted: true },
      'offset 0 has a value in the source, and none here',
    ],
    ['0:e 2:dd 4:e', '1:d 2:_d 4:e', { isCompacted: true }, 'equal=1 compacted=3 waits=0 ok'],
    ['0:a 3:c', '0:a 1:b 3:c', { isCompacted: true }, 'offset 1 has a value here, and none in the source'],
    ['0:a 1:b', '1:b 2:a', { isCompacted: true, sealedOffset: 2 }, 'compacted=1 waits=0 ok'],
    [
      '2:c',
      { log: '0:a/1 2:c', stable: 0 },
      { isCompacted: true },
      'the transaction at offset 0 is open here',
    ],
    [
      { log: '0:a/1 1:ABORT/1 2:c', fetch: { abortedTransactions: [{ producerId: 1, firstOffset: 0 }] } },
      '0:a/1 2:c',
      { isCompacted: true },
      'offset 0 is committed on one side',
    ],
  ])('compares %j and %j with %j: %s', async (theirs, ours, sides, expected) => {
    expect(await verify(theirs, ours, sides)).toContain(expected);
  });
});

test('of all ways to lose records, exactly those that change a last value are found, with one key per round', async () => {
  const records = ['0:a', '1:b', '2:a', '3:c'];
  const cluster = new Source();
  cluster.add('source', { log: '1:b 2:a 3:c 4:z' });
  const copy = cluster.add('here');
  const readerOf = (topic: string) => new PartitionReader(cluster.client, { topic, partition: 0 }, true);
  const range = { readers: [readerOf('source'), readerOf('here')] as const, startOffset: 0, endOffset: 5 };
  const accepted = [];
  for (let mask = 0; mask < 1 << records.length; mask++) {
    copy.log = [...records.filter((_, at) => mask & (1 << at)), '4:z'].join(' ');
    if ((await cluster.run(compareLastValues(range, 1))) === null) accepted.push(copy.log);
  }
  expect(accepted).toEqual(['1:b 2:a 3:c 4:z', '0:a 1:b 2:a 3:c 4:z']);
});

test('topics and partitions that the copy lacks are differences, and what the mirror leaves out is named', async () => {
  const source = new Source();
  source.add('t', undefined, { partitions: Array(3).fill({ log: '' }) });
  for (const name of ['tnew', 'other']) source.add(name);
  source.groups = [{ groupId: 'g' }, { groupId: 'h' }];
  const mirror = { ...mirrorWith({}, {}), settings: { topics: 't*', groups: 'g' } };
  expect(await source.run(coverageOf(source.client, mirror, []))).toEqual({
    differences: [
      't: the source has 3 partitions, and the copy 2',
      'tnew: the source has 1 partition, and the copy 0',
    ],
    notCompared: [/out: other$/, /out: h$/, /^schemas/, /ACLs/].map((text) => expect.stringMatching(text)),
  });
});

describe('describeMirror', () => {
  /** Each broker has settings or an error code, or is down. */
  function describeWith(...reports: (Record<string, string> | number | null)[]) {
    const bootstrap = new Source();
    for (const topic of ['sealed', 'other', 'copied']) bootstrap.add(topic);
    bootstrap.brokers = reports.map((report, at) => {
      const host = `10.9.1.${at + 1}`;
      if (report !== null)
        new Source(bootstrap.world, host).add(
          'old',
          undefined,
          typeof report === 'number' ? { configsError: report } : { configs: report },
        );
      return host;
    });
    return bootstrap.run(describeMirror(bootstrap.client, 'old'));
  }

  test('joins the reports of the brokers that respond, and takes the earliest state', async () => {
    const id = '11111111-1111-4111-8111-00000000000';
    expect(
      await describeWith(
        {
          state: 'promoting',
          topics: 'mirroring',
          [`sealed.${id}1.0`]: '0',
          [`claim.${id}2.0`]: '5',
          [`stopped.${id}2.0`]: 'x',
        },
        null,
        {
          state: 'promoted',
          'status.topic.copied': '1',
          'status.needed.c': 'alter TOPICS x',
          'status.needed.b': 'alter TOPICS y',
          'status.needed.a': 'alter TOPICS x',
          'status.partition.copied-0': JSON.stringify(STATUS),
        },
      ),
    ).toEqual({
      name: 'old',
      state: 'promoting',
      settings: { topics: 'mirroring' },
      neededCommands: ['alter a c x', 'alter b y'],
      sync: null,
      partitions: [
        { topic: 'copied', partition: 0, status: STATUS, sealedOffset: null },
        { topic: 'sealed', partition: 0, status: null, sealedOffset: 0 },
      ],
    });
  });

  test.each<[Parameters<typeof describeWith>, RegExp]>([
    [[{}], /There is no mirror old/],
    [[null, null], /Cannot reach/],
    [[ErrorCode.INVALID_REQUEST], /does not support mirrors/],
    [
      [{ state: 'mirroring' }, ErrorCode.CLUSTER_AUTHORIZATION_FAILED],
      /Not today.*CLUSTER_AUTHORIZATION_FAILED\)?$/,
    ],
  ])('fails for the reports %j with %s', async (reports, message) => {
    await expect(describeWith(...reports)).rejects.toThrow(message);
  });
});

test('mirrors are listed by name', async () => {
  const source = new Source();
  source.add('', undefined, { configs: { b: 'promoted', a: 'mirroring' } });
  expect(await source.run(listMirrors(source.client))).toEqual(['a', 'b']);
});
