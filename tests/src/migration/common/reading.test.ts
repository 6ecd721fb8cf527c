import { ErrorCode } from '../../../../protocol';
import { type BatchShape, stampCrc } from '../../../../protocol/batch';
import { Continuation, checkedBatches } from '../../../../src/migration/common/batches';
import { compareBatches } from '../../../../src/migration/common/compare';
import { readGroups } from '../../../../src/migration/common/groups';
import { PartitionReader } from '../../../../src/migration/common/partition-reader';
import { matcherOf } from '../../../../src/migration/common/patterns';
import { describeSettings, isCompacted, sourceSettingsOf } from '../../../../src/migration/common/settings';
import { logOf, logText, Source, type SourceGroup, type SourcePartition } from './source';

let source: Source;
beforeEach(() => {
  source = new Source();
});

describe('readGroups', () => {
  function read(groups: SourceGroup[], patterns = ['*']) {
    source.groups = groups;
    return source.run(readGroups(source.client, patterns, (topic) => topic === 't'));
  }

  test.each<readonly [string, boolean]>([
    ...['', 'Empty', 'Dead', 'Empty,Dead'].map((states) => [states, false] as const),
    ...['Stable', 'PreparingRebalance', 'CompletingRebalance', 'Assigning', 'Reconciling', 'NotReady'].map(
      (state) => [state, true] as const,
    ),
    // Two brokers list a group while its coordinator changes.
    ['Stable,Dead', true],
    ['Dead,Stable', true],
  ])('a group that is listed as "%s" has members: %s', async (states, hasMembers) => {
    const { groups } = await read(
      states.split(',').map((groupState) => ({ groupId: 'g', groupState, metadata: 'note' })),
    );
    expect(groups).toEqual([
      { group: 'g', hasMembers, offsets: [{ topic: 't', partition: 0, offset: 1, metadata: 'note' }] },
    ]);
  });

  test.each<[Partial<SourceGroup>, number[]]>([
    [{ protocolType: '' }, [1]],
    [{ protocolType: 'streams' }, [1]],
    [{ protocolType: 'connect' }, []],
    [{ groupType: 'Share' }, []],
    [{ groupId: 'other' }, []],
    [{ offsets: { 'u-0': 1 } }, []],
    [{ offsets: { 'u-0': 1, 't-0': 0, 't-1': 4 } }, [2]],
  ])('the group %j yields %j offsets', async (group, counts) => {
    const { groups, problems } = await read([{ groupId: 'g', ...group }], ['g*']);
    expect([groups.map(({ offsets }) => offsets.length), problems]).toEqual([counts, []]);
  });

  test('sends no request without a pattern', async () => {
    expect([await read([{ groupId: 'g' }], []), source.requests]).toEqual([{ groups: [], problems: [] }, []]);
  });

  test('reads each of many groups once', async () => {
    const names = Array.from({ length: 33 }, (_, at) => `g${10 + at}`);
    expect((await read(names.map((groupId) => ({ groupId })))).groups.map(({ group }) => group)).toEqual(
      names,
    );
  });

  test('reports missing and forbidden groups, and fails on other errors', async () => {
    const { problems } = await read(
      [{ groupId: 'a', errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED }, { groupId: 'b' }],
      ['a', 'b', 'c', 'd*'],
    );
    expect(problems.join('\n')).toMatch(
      /^Group a: the source does not allow.*\nGroup c: the source has no such.*$/,
    );
    await expect(read([{ groupId: 'a', errorCode: ErrorCode.INVALID_GROUP_ID }])).rejects.toThrow(
      'INVALID_GROUP_ID',
    );
  });
});

describe('PartitionReader', () => {
  async function read({
    isCommitted = false,
    isComplete = false,
    afterBatch = () => {},
  } = {}): Promise<string> {
    const reader = new PartitionReader(source.client, { topic: 't', partition: 0 }, isCommitted);
    const words: string[] = [];
    try {
      for await (const { batches } of reader.read(1, 4, { isComplete, sizeBytes: 1 })) {
        if (words.push(logText(batches)) === 1) afterBatch();
      }
    } catch (error) {
      words.push((error as Error).message);
    }
    return words.join(' ');
  }

  test.each<[SourcePartition, Parameters<typeof read>[0], RegExp]>([
    [{ log: '0:ab 2:cd 4:e' }, {}, /^0:ab 2:cd$/],
    [{ log: '0:ab', end: 4 }, {}, /^0:ab$/],
    [{ log: '0:ab', end: 4, stable: 3 }, {}, /^0:ab$/],
    [{ log: '0:ab', end: 4, stable: 3 }, { isCommitted: true }, /truncated from offset 4 to 3/],
    [{ log: '0:ab', end: 4 }, { isComplete: true }, /ends at offset 4, but the broker returns nothing at 2/],
    [{ log: '0:abc' }, { isComplete: true }, /truncated from offset 4 to 3/],
    [{ log: '2:cd', start: 2 }, {}, /offset 1: the partition was truncated, or its records were deleted/],
    [
      { log: '0:abcd', fetch: { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED } },
      {},
      /TOPIC_AUTHORIZATION_FAILED/,
    ],
  ])('reads offsets 1 to 3 of %j with %j as %s', async (partition, options, expected) => {
    source.add('t', partition);
    expect(await source.run(read(options))).toMatch(expected);
  });

  test.each([
    ['0:ab 2:cd', /^0:ab 2:cd$/],
    ['0:_b 2:cd', /^0:ab 2:cd$/],
    ['2:cd', /^0:ab 2:cd$/],
    ['', /^0:ab$/],
    ['0:ax 2:cd', /^0:ab t-0 was truncated and written again before offset 2/],
  ])('after an interruption, the log "%s" is read as %s', async (log, expected) => {
    for (const isNewConnection of [true, false]) {
      const partition = source.add('t', { log: '0:ab 2:cd', end: 4 });
      const afterBatch = (): void => {
        partition.log = log;
        const errors = isNewConnection ? [] : [{ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }];
        source.onFetch = () => errors.pop();
        if (isNewConnection) source.disconnect();
      };
      expect(await source.run(read({ afterBatch }))).toMatch(expected);
    }
  });

  test('tolerates throttling and two empty responses in a row, and fetches nothing twice', async () => {
    source.add('t', { log: '0:ab 2:cd' });
    const partitions = [
      { partitionIndex: 0, errorCode: 0, highWatermark: 4, abortedTransactions: null, records: null },
    ];
    const empty = { responses: [{ topic: 't', topicId: source.topics.get('t')!.topicId, partitions }] };
    const throttled = { responses: [], throttleTimeMs: 1 };
    const script = [empty, empty, {}, empty, throttled, throttled, throttled, empty];
    source.onFetch = () => script.shift();
    expect([await source.run(read()), source.count('Fetch'), source.count('Metadata')]).toEqual([
      '0:ab 2:cd',
      9,
      1,
    ]);
  });

  test('ignores batches before its position, and names the partition of a damaged one', async () => {
    source.add('t', { log: '0:abcd', fetch: { records: Buffer.concat(logOf('0:a 1:bcd')) } });
    expect(await source.run(read())).toBe('1:bcd');
    source.add('t', { log: '0:abcd', fetch: { records: logOf('0:abcd')[0]!.fill(9, 62, 63) } });
    expect(await source.run(read())).toBe('t-0: the batch at offset 0 fails its checksum');
  });

  test('waits for an unknown topic, and reports errors of Metadata and ListOffsets', async () => {
    const end = () =>
      source.run(new PartitionReader(source.client, { topic: 't', partition: 0 }).offsetAt(-1));
    await expect(end()).rejects.toThrow('UNKNOWN_TOPIC_OR_PARTITION');
    source.add('t', { log: '', listOffsets: { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED } });
    await expect(end()).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
  });
});

test('the settings of many topics are described in parts, and each topic fails separately', async () => {
  const names = Array.from({ length: 200 }, (_, at) => `t${at}`);
  source.add('t100', undefined, { configsError: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
  const described = await source.run(describeSettings(source.client, names));
  expect([[...described.keys()], source.count('DescribeConfigs')]).toEqual([names, 2]);
  expect(String(described.get('t100'))).toMatch(/t100.*Not today/);
});

test.each<readonly [string, string | null, number, number, number]>([
  ...['delete.retention.ms', 'max.message.bytes', 'min.compaction.lag.ms', 'retention.bytes'].map(
    (name) => [name, '100', 5, 1, 0] as const,
  ),
  ['cleanup.policy', 'compact', 5, 1, 0],
  ['message.timestamp.type', 'LogAppendTime', 4, 1, 0],
  ['retention.ms', null, 1, 0, 0],
  ['retention.ms', 'soon', 1, 0, 1],
  ['remote.storage.enable', 'false', 1, 0, 1],
])(
  '%s=%s from config source %i gives %i copied and %i skipped settings',
  (name, value, configSource, ...counts) => {
    const { copied, skipped } = sourceSettingsOf([{ name, value, configSource }]);
    expect([copied.size, skipped.length]).toEqual(counts);
  },
);

test.each([
  ['delete', false],
  ['delete, compact', true],
])('the policy "%s" compacts: %s', (policy, expected) => {
  expect(isCompacted(new Map([['cleanup.policy', policy]]))).toBe(expected);
});

test.each([
  ['a*', 'ba', false],
  ['*a', 'ab', false],
  ['*b*', 'b', true],
  ['*b*', 'a', false],
  ['a*a*', 'a', false],
  ['*b*b', 'ab', false],
  ['*b*b', 'bb', true],
  ['x,a*', 'ab', true],
])('the patterns %s select %s: %s', (patterns, name, expected) => {
  expect(matcherOf(patterns.split(','))(name)).toBe(expected);
});

test.each<[string, string, BatchShape, number, string]>([
  ['0:ab', '1:ab', {}, 1, 'different'],
  ['0:abc', '1:b_', {}, 1, 'different'],
  ['0:abc', '0:a_', {}, 1, 'different'],
  ['0:ab', '0:a_', { producerId: 1 }, 1, 'different'],
  ['0:ab', '0:a_', { producerEpoch: 1 }, 1, 'different'],
  ['0:ab', '0:a_', { baseSequence: 1 }, 1, 'different'],
  ['0:ab', '0:a_', {}, 2, 'different'],
  ['0:abc', '0:a_x', {}, 1, 'different'],
  ['5:ab', '5:ab', { compression: 1 }, 1, 'different'],
  ['0:ab', '0:ab', { deleteHorizonMs: 5 }, 1, 'compacted'],
  ['0:ab', '1:___', {}, 1, 'compacted'],
  ['0:ab', '0:a_', {}, 1, 'compacted'],
  ['0:a_c_', '0:_b_d', {}, 1, 'compacted'],
  ['0:a_cd', '0:_bcx', {}, 1, 'different'],
  ['0:abcd', '0:___x', {}, 1, 'different'],
  ['0:ab', '0:ab', { leaderEpoch: 4 }, 1, 'equal'],
])('%s and %s with %j and timestamp %i are %s, in either order', (one, other, shape, timestamp, expected) => {
  const [left, right] = [logOf(one)[0]!, logOf(other, shape, timestamp)[0]!];
  expect([compareBatches(left, right), compareBatches(right, left)]).toEqual([expected, expected]);
});

test('a compacted batch whose records cannot be read is different', () => {
  expect(compareBatches(logOf('0:ab')[0]!, logOf('0:a_')[0]!.fill(0xff, 61))).toBe('different');
});

test('a response may end anywhere in a batch, and ends before a batch that goes back', () => {
  const [first, second] = logOf('0:ab 2:c') as [Buffer, Buffer];
  for (let length = 0; length < second.length; length++) {
    expect(checkedBatches(second.subarray(0, length))).toEqual([]);
    expect(checkedBatches(Buffer.concat([first, second.subarray(0, length)]))).toEqual([first]);
  }
  expect(logText(checkedBatches(Buffer.concat(logOf('0:ab 1:c'))))).toBe('0:ab');
  expect(() => checkedBatches(first.subarray(0, 17).fill(1, 16))).toThrow('has record format 1');
});

test.each([
  ['0:_', 23, -1, 'impossible offsets'],
  ['0:ab', 57, -1, 'impossible offsets'],
  ['0:ab', 57, 3, 'impossible offsets'],
  ['0:COMMIT/1', 62, -1, 'malformed transaction marker'],
])('%s with the field at %i set to %i is rejected: %s', (text, position, value, message) => {
  const batch = logOf(text)[0]!;
  batch.writeInt32BE(value, position);
  stampCrc(batch, 0);
  expect(() => checkedBatches(batch)).toThrow(message);
});

test.each([
  ['0:ab 2:c', false],
  ['0:a_ 2:c', true],
  ['0:a 2:c', true],
])('the log %s has holes: %s', (text, expected) => {
  const next = new Continuation(0);
  for (const batch of logOf(text)) next.add(batch);
  expect([next.hasHoles, next.endOffset]).toEqual([expected, 3]);
});

test('a gap may span 2^43 offsets, but no more', () => {
  const next = new Continuation(5);
  expect(() => next.skipTo(2 ** 43 + 6)).toThrow('after the last one, 5');
  next.skipTo(2 ** 43 + 5);
  expect(next.endOffset).toBe(2 ** 43 + 5);
});

test('skipped settings are sorted, and those of a mirror are neither copied nor reported', () => {
  const described = ['z', 'mirror.name', 'a'].map((name) => ({ name, value: 'x', configSource: 1 }));
  expect(sourceSettingsOf(described)).toEqual({ copied: new Map(), skipped: ['a', 'z'] });
});

test('a reader by default reads beyond the stable offset, and accepts a compacted end after three empty fetches', async () => {
  source.add('t', { log: '', end: 4, stable: 0 });
  const reader = new PartitionReader(source.client, { topic: 't', partition: 0 });
  expect(await source.run(reader.offsetAt(-1))).toBe(4);
  expect([(await source.run(reader.read(0, 4).next())).done, source.count('Fetch')]).toEqual([true, 3]);
});

test('a setting that Kafka 4 has removed is not copied', () => {
  const name = 'message.downconversion.enable';
  expect(sourceSettingsOf([{ name, value: 'true', configSource: 1 }])).toEqual({
    copied: new Map(),
    skipped: [name],
  });
});
