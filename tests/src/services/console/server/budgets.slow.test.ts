// The budgets, caches and thresholds of the console's routes, at their boundaries.
import { type BatchShape, buildBatch, type NewRecord } from '../../../../../protocol/batch';
import { HttpMemory } from '../../../../../src/http/memory';
import { frame } from '../../../../../src/schema/framing';
import { advertisedAddress, type Context } from '../../../../../src/services/console/server/context';
import { Decoder } from '../../../../../src/services/console/server/decoder';
import { addEarlierStates } from '../../../../../src/services/console/server/earlier-states';
import { ConsoleError } from '../../../../../src/services/console/server/errors';
import { FirstUnread } from '../../../../../src/services/console/server/first-unread';
import { Input } from '../../../../../src/services/console/server/input';
import {
  cursorOf,
  logRanges,
  parseCursor,
  topicIdOf,
} from '../../../../../src/services/console/server/ranges';
import { calls, streams } from '../../../../../src/services/console/server/routes';
import { Samples } from '../../../../../src/services/console/server/samples';
import { Meter, scan } from '../../../../../src/services/console/server/scan';
import { previousOf, recordAt, search } from '../../../../../src/services/console/server/search';
import { openTransactions } from '../../../../../src/services/console/server/transactions';
import { logOf } from '../../../migration/common/source';
import { SimulatedConsole } from './simulated-console';

const simulated = new SimulatedConsole(1, { 'journal.file.bytes': String(8 << 20), 'registry.port': '0' });
const run = <T>(work: Promise<T>): Promise<T> => simulated.cluster.until(work);
const command = (name: string, target: string, rest: string) => run(simulated.commands[name]!(target, rest));
const contextWith = (fields: Partial<Context> = {}): Context => ({ ...simulated.contextOf(), ...fields });
const call = <Name extends keyof typeof calls>(name: Name, body: object, context = contextWith()) =>
  run(calls[name](new Input(body), context));
const numbers = (count: number): number[] => [...Array(count).keys()];
const rangeOf = (topic: string, startOffset: number, endOffset: number, partition = 0) => ({
  topic,
  partition,
  startOffset,
  endOffset,
});
const batchOf = (baseOffset: number, record: Partial<NewRecord>, shape: BatchShape = {}): Buffer =>
  buildBatch({ baseOffset, records: [{ timestamp: 0, key: null, value: null, ...record }], ...shape });
const change = (key: string, op: string, n: number) => ({
  key: Buffer.from(key),
  value: Buffer.from(JSON.stringify({ op, source: { db: 'd' }, after: { n } })),
});

function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const read = async (): Promise<T[]> => {
    const list = [];
    for await (const item of items) list.push(item);
    return list;
  };
  return run(read());
}

/** A scan pauses once for each Fetch. */
const counting = (fields: Partial<Context> = {}) => ({
  ...contextWith(fields),
  pause: jest.fn(async () => {}),
});

beforeAll(async () => {
  await simulated.start();
  const key = Buffer.from('k');
  const large = batchOf(0, { value: Buffer.alloc(8 << 20) }, { compression: 1 });
  const largeAt = (offset: number): Buffer => {
    const copy = Buffer.from(large);
    copy.writeBigInt64BE(BigInt(offset));
    return copy;
  };
  const logs = {
    small: logOf('0:ab 2:k', {}, 0),
    shapes: [
      batchOf(0, {}, { logAppendTimeMs: 5 }),
      ...logOf('1:ab', { producerId: 0, producerEpoch: 3, baseSequence: 0 }),
    ],
    large: [batchOf(0, { key }), ...[1, 2, 3, 4].map(largeAt), batchOf(5, { key })],
    wide: numbers(6).map((at) => batchOf(at, { value: Buffer.alloc(at < 5 ? 300_000 : 1, 97 + at) })),
    headers: [10_000, 10_001].map((count, at) =>
      batchOf(at, { headers: Array(count).fill({ key: '', value: null }) }),
    ),
    cdc: [
      change('a', 'c', 1),
      change('b', 'c', 2),
      change('b', 'u', 3),
      {},
      change('a', 'u', 4),
      change('b', 'u', 5),
    ].map((record, at) => batchOf(at, record)),
    transactions: logOf('0:a/1 1:ABORT/1 2:b/1 3:COMMIT/1 4:c/1 5:ABORT/1 6:d/2 7:e/3 8:ABORT/3 9:f'),
    markers: logOf('0:a/1 1:COMMIT/1'),
    framed: [
      Buffer.from('\x0aabcde'),
      Buffer.alloc(2_000),
      Buffer.concat([Buffer.of(0xd8, 4), Buffer.alloc(300, 1)]),
    ].map((payload, at) => batchOf(at, { value: frame(1, null, payload) })),
    keyed: [batchOf(0, { key: frame(1, null, Buffer.from('\x0aabcde')) })],
    target: logOf('0:a'),
  };
  for (const [topic, batches] of Object.entries(logs)) {
    await command('create', topic, '[[1]]');
    await run(simulated.append(`${topic}-0`, batches));
  }
  for (const subject of ['framed-value', 'keyed-key'])
    await command('register', subject, '{"schema":"\\"string\\""}');
});

test.each([
  [0, { timestampType: 'LogAppendTime', producer: null }],
  [
    2,
    {
      timestampType: 'CreateTime',
      lastOffset: 2,
      producer: { id: 0, epoch: 3, sequence: 1, isTransactional: false },
    },
  ],
])('the record at offset %i has the batch %j', async (offset, batch) => {
  expect((await call('record', { topic: 'shapes', partition: 0, offset })).batch).toMatchObject(batch);
});

test('topics and their settings are sorted, and a write at time 0 counts', async () => {
  const { topics } = await call('topics', {});
  const { configs } = await call('topic', { topic: 'small' });
  for (const names of [topics.map(({ topic }) => topic), configs!.map(({ name }) => name)])
    expect(names).toEqual(names.toSorted());
  expect(configs!.some(({ documentation }) => documentation)).toBe(true);
  expect(topics.find(({ topic }) => topic === 'small')!.lastWriteMs).toBe(0);
});

test('a permission that is lost during a request hides the topic, its settings and its offsets', async () => {
  await command('allow', 'alice', 'DESCRIBE TOPIC small');
  const { cluster, permissions } = simulated.contextOf('alice');
  expect((await call('topics', {}, contextWith({ permissions }))).topics).toMatchObject([{ topic: 'small' }]);
  expect((await call('topic', { topic: 'small' }, contextWith({ cluster }))).configs).toBeNull();
  expect(await run(logRanges(contextWith({ cluster }), [{ topic: 'wide', partition: 0 }]))).toEqual([]);
});

test('what does not exist has no id, address or previous record', async () => {
  const context = counting();
  expect([
    topicIdOf(context, 'missing'),
    advertisedAddress(context, 7, { name: 'MISSING', port: 1 }),
    await run(previousOf({ topic: 'missing', partition: 0, offset: 1, key: Buffer.from('k') }, context)),
    await run(previousOf({ topic: 'small', partition: 0, offset: 1, key: null }, context)),
  ]).toEqual(['', '', null, null]);
});

test.each(['[-1,[]]', '[0,[[1,0,0,0]]]', '[0,[["t",-1,0,0]]]', '[0,[["t",0,-1,0]]]', '[0,[["t",0,0,-1]]]'])(
  '%s is no cursor',
  (cursor) => {
    expect(() => parseCursor(new Input({ cursor }), contextWith())).toThrow('expected a cursor');
  },
);

describe('a failure', () => {
  test.each([new TypeError('bug'), new ConsoleError('busy', 'quota')])(
    'such as %s ends a page or a search',
    async (error) => {
      const failing = () => contextWith({ pause: jest.fn(async () => {}).mockRejectedValueOnce(error) });
      await expect(call('records', { topic: 'small' }, failing())).rejects.toBe(error);
      await expect(all(search(new Input({ topics: ['small'], query: '' }), failing()))).rejects.toBe(error);
    },
  );

  test.each([
    [20, []],
    [22, ['2 more problems']],
  ])('in each of %i partitions is listed, and is followed by a pause', async (count, more) => {
    const [context, cursor] = [
      counting(),
      cursorOf(numbers(count).map((at) => rangeOf('missing', 2, 5, at))),
    ];
    const { progress } = (await all(search(new Input({ query: 'key:k', cursor }), context))).at(-1)!;
    expect(progress.problems).toEqual([
      ...Array(20).fill(expect.stringMatching(/LEADER_NOT_AVAILABLE.*offsets below 5/)),
      ...more,
    ]);
    expect(await call('records', { topic: 'small', cursor }, context)).toMatchObject({
      next: null,
      problems: Array(count).fill(expect.stringContaining('offsets 2 to 4')),
    });
    expect(context.pause).toHaveBeenCalledTimes(2 * count);
  });
});

describe('a byte budget', () => {
  test('ends a page after 32 MiB of a partition', async () => {
    const { next } = await call('records', { topic: 'large' }, counting());
    expect(next).toBe(cursorOf([rangeOf('large', 0, 1)]));
  });

  test('ends the search for a previous record after 32 MiB', async () => {
    const earlier = (offset: number) =>
      run(previousOf({ topic: 'large', partition: 0, offset, key: Buffer.from('k') }, counting()));
    expect([(await earlier(2))?.offset, (await earlier(5))?.offset]).toEqual([0, undefined]);
  });

  test('gives the next partition of a search its turn after 16 MiB', async () => {
    const cursor = cursorOf([rangeOf('large', 0, 3), rangeOf('small', 0, 3)]);
    const topicsOf = async (query: string) =>
      (await all(search(new Input({ query, cursor }), counting()))).flatMap(({ records }) =>
        records.map(({ topic }) => topic),
      );
    expect(await topicsOf('key~k')).toEqual(['small', 'large']);
    // The partition to which a key belongs is searched to its end.
    expect(await topicsOf('key:k')).toEqual(['large', 'small']);
  });

  test.each([
    ['large', undefined, 4],
    ['small', 2, 2],
  ])(
    'or the number of look-ups ends the search for unread records in %s',
    async (topic, lookUpsMax, count) => {
      const unread = new FirstUnread(counting(), lookUpsMax);
      const found = [];
      for (const _ of numbers(5)) found.push((await run(unread.find(rangeOf(topic, 1, 2)))) !== null);
      expect(found).toEqual(numbers(5).map((at) => at < count));
    },
  );

  const eventBytes = batchOf(0, change('a', 'u', 4)).length;
  const threeBatchesBytes = 2 * eventBytes + batchOf(0, {}).length;
  test.each([
    [threeBatchesBytes - 1, [null, null]],
    [threeBatchesBytes, [null, '3']],
    [10_000, ['1', '3']],
  ])('of %i bytes finds the earlier states %j', async (budgetBytes, expected) => {
    const context = counting();
    const decoder = new Decoder(context);
    const rows = [];
    for (const offset of [4, 5])
      rows.push(
        await decoder.row(await run(recordAt(new Input({ topic: 'cdc', partition: 0, offset }), context))),
      );
    await run(addEarlierStates(rows, decoder, budgetBytes, context));
    expect(rows.map((row) => row.change!.fields[0]!.before)).toEqual(expected);
  });
});

describe('memory', () => {
  const options = { isBackward: false, showHidden: false, expected: 1, isExhausted: () => false };

  test('of a decompressed batch is released at the next Fetch', async () => {
    const memory = new HttpMemory(() => 2 ** 29);
    const records = scan(
      counting({ memory: memory.open('admin') }),
      rangeOf('large', 4, 6),
      options,
      new Meter(),
    );
    await run(records.next());
    expect(memory.usedBytes).toBeGreaterThan(8 << 20);
    await run(records.next());
    expect(memory.usedBytes).toBeLessThan(1 << 20);
  });

  test.each([
    ['search', true],
    ['download', true],
    ['records', false],
  ] as const)('of responses is used again by %s: %s', async (route, expected) => {
    const [context, body] = [counting(), { topic: 'wide', topics: ['wide'], query: 'missing' }];
    const recycle = jest.spyOn(context.buffers, 'recycle');
    await (route === 'records' ? call(route, body, context) : all(streams[route](new Input(body), context)));
    expect(recycle.mock.calls.length > 0).toBe(expected);
  });

  test('limits the size of a record in a download', async () => {
    const { sizeBytes } = await run(
      recordAt(new Input({ topic: 'wide', partition: 0, offset: 0 }), counting()),
    );
    const download = (limit: number) =>
      all(streams.download(new Input({ topic: 'wide', to: '1' }), simulated.contextOf('admin', 14 * limit)));
    expect((await download(sizeBytes)).length).toBe(1);
    await expect(download(sizeBytes - 1)).rejects.toThrow(`limit of ${sizeBytes - 1} bytes for a download`);
  });

  test.each([
    ['payload', 1],
    ['text', 2],
  ])('limits the length of the %s of a decoded record', async (_part, offset) => {
    const record = await run(recordAt(new Input({ topic: 'framed', partition: 0, offset }), counting()));
    const { value } = await run(new Decoder(simulated.contextOf('admin', 8_000)).row(record));
    expect(value).toMatchObject({ schemaId: 1, problem: expect.stringMatching(/1,?000/) });
  });

  test('is reserved for an indented schema', async () => {
    await command(
      'register',
      'long',
      JSON.stringify({ schemaType: 'JSON', schema: JSON.stringify({ title: 'x'.repeat(3_000) }) }),
    );
    const context = counting();
    const reserve = jest.spyOn(context.memory, 'reserve');
    await call('subject', { subject: 'long' }, context);
    const bytes = reserve.mock.lastCall![1];
    const textWith = async (requestBytesMax: number) =>
      (await call('subject', { subject: 'long' }, simulated.contextOf('admin', requestBytesMax))).versions[0]!
        .schema;
    const [indented, plain] = [await textWith(4 * bytes), await textWith(4 * bytes - 1)];
    expect([
      indented.includes('\n'),
      plain.includes('\n'),
      bytes >= 2 * indented.length,
      bytes < 6_200,
    ]).toEqual([true, false, true, true]);
  });
});

test('a scan beyond the last batch ends', async () => {
  expect(await run(new FirstUnread(counting()).find(rangeOf('small', 3, 9)))).toBe('none');
});

test('a download takes records with up to 10,000 headers', async () => {
  const download = (to: string) => all(streams.download(new Input({ topic: 'headers', to }), counting()));
  expect(JSON.parse((await download('1')).join('')).headers.length).toBe(10_000);
  await expect(download('2')).rejects.toThrow('offset 1 has more than 10000 headers');
});

test('an idle live view sends an empty line every three seconds', async () => {
  const context = counting();
  const view = streams.tail(new Input({ topic: 'small' }), context);
  expect([(await run(view.next())).value, (await run(view.next())).value]).toEqual(['\n', '\n']);
  expect(context.pause.mock.calls).toEqual(Array(15).fill([200]));
});

test.each([
  ['framed', 'value:abcde key:null', 1],
  ['keyed', 'key:abcde value:null', 1],
  ['keyed', 'key:other', 0],
])('a search of %s for %s opens the registry once, and finds %i', async (topic, query, count) => {
  const loadApis = jest.fn(contextWith().loadApis);
  const lines = await all(search(new Input({ topics: [topic], query }), counting({ loadApis })));
  expect([lines.flatMap(({ records }) => records).length, loadApis.mock.calls.length]).toEqual([count, 1]);
});

test('outcomes are listed in the order of the request, for up to 5,000 records', async () => {
  const at = (offset: number, producerId: number, topic = 'transactions') => ({
    topic,
    partition: 0,
    offset,
    producerId,
  });
  const outcomesOf = async (records: object[]) => (await call('outcomes', { records })).outcomes;
  expect(
    await outcomesOf([at(4, 1), at(0, 1, 'missing'), at(0, 1), at(1, 1), at(2, 1), at(6, 2), at(10, 1)]),
  ).toEqual(['aborted', 'open', 'aborted', 'aborted', 'record', 'open', 'open']);
  expect(new Set(await outcomesOf(Array(5_000).fill(at(7, 3))))).toEqual(new Set(['aborted']));
  await expect(outcomesOf(Array(5_001).fill({}))).rejects.toThrow('more than 5000');
  await expect(call('outcomes', { records: [at(0, 1)] }, simulated.contextOf('nobody'))).rejects.toThrow(
    'no Read permission',
  );
});

describe('a write', () => {
  const produce = (body: object, context = counting()) =>
    call('produce', { topic: 'target', ...body }, context);

  test.each([
    [10_000, false],
    [10_001, true],
  ])('with a line of %i characters is shown as a command that reads a file: %s', async (length, expected) => {
    const { command } = await produce({
      value: { text: 'x'.repeat(length - '{"key":null,"value":""}'.length) },
    });
    expect(command.endsWith('< FILE')).toBe(expected);
  });

  test('may have 10,000 headers', async () => {
    const headers = Array(10_000).fill({ name: '' });
    expect([
      (await produce({ headers })).count,
      (await produce({ lines: JSON.stringify({ headers }) })).count,
    ]).toEqual([1, 1]);
    await expect(produce({ headers: [...headers, {}] })).rejects.toThrow('more than 10000');
  });

  test('pauses after each 16 KiB of an upload, and is charged for its records', async () => {
    const context = counting();
    const reserve = jest.spyOn(context.memory, 'reserve');
    await produce({ lines: '{"key":"k"}'.padEnd(16_384).repeat(2) }, context);
    expect([context.pause.mock.calls.length, reserve.mock.calls.map(([, bytes]) => bytes)]).toEqual([
      2,
      [1_638_400, 1_638_912],
    ]);
  });

  test('reads an upload of exactly 8 MiB', async () => {
    await expect(produce({ lines: '[]\n7\n'.padEnd(8 << 20) })).rejects.toThrow(/line \d/);
  });
});

test('an open transaction is listed, but its age alone is no problem', async () => {
  await command('begin', 'slow', 'target');
  const after = (nowMs: number) => run(openTransactions([1], contextWith({ nowMs })));
  const startedAtMs = (await after(0)).transactions[0]!.startedAtMs!;
  expect(await after(startedAtMs + 60_000)).toMatchObject({
    unchecked: [],
    transactions: [{ transaction: 'slow' }],
  });
});

test('above 50 positions, a list of groups reads only open transactions again, until its cache expires', async () => {
  const samples = new Samples();
  const fetches = async (): Promise<number> => {
    const context = counting({ samples });
    const { groups } = await call('groups', {}, context);
    expect(groups.slice(0, 3)).toMatchObject([
      { group: 'a', lag: 0, lagMs: 0 },
      { group: 'b', lagMs: context.nowMs - 1 },
      { group: 'g0', lag: 3, lagMs: context.nowMs, isLagEstimate: false, isLagMsPartial: false },
    ]);
    return context.pause.mock.calls.length - 1;
  };
  await command('commit', 'b', '{"transactions-0":6}');
  await command('commit', 'a', '{"markers-0":1}');
  for (const at of numbers(48)) await command('commit', `g${at}`, '{"small-0":0}');
  expect(await fetches()).toBe(50);
  await command('commit', 'h', '{"small-0":0}');
  expect([await fetches(), await fetches()]).toEqual([3, 1]);
  const nowMs = simulated.services.host.monotonic.nowMs();
  samples.timestamps.expire(nowMs + 299_000);
  expect(await fetches()).toBe(1);
  samples.timestamps.expire(nowMs + 300_000);
  expect(await fetches()).toBe(3);
  expect(samples.lag('User:admin', 'h', contextWith().nowMs + 1_000, 0)[0]!.lag).toBe(3);
});

test.each([
  [0, '--to=@1970-01-01T00:00:00.000Z'],
  [-1, '--to=start'],
])('a reset to time %i is shown as %s', async (timestampMs, option) => {
  await command('commit', 'reset', '{"small-0":3}');
  const { command: line } = await call('group/reset', {
    group: 'reset',
    to: `@${new Date(timestampMs).toISOString()}`,
  });
  expect(line).toContain(option);
});

test('the lag in a log that cannot be measured is the reported one, as an estimate', async () => {
  await command('create', 'deleted', '[[1]]');
  await command('append', 'deleted-0', '0:ab');
  await command('commit', 'late', '{"deleted-0":0}');
  const context = counting();
  context.pause.mockImplementationOnce(async () => {
    await calls['topic/delete'](new Input({ topic: 'deleted' }), contextWith());
  });
  expect((await call('groups', {}, context)).groups.find(({ group }) => group === 'late')).toMatchObject({
    lag: 2,
    lagMs: null,
    isLagEstimate: true,
    isLagMsPartial: true,
  });
});

test('a partition with an offset and a member has one row', async () => {
  await command('commit', 'active', '{"small-0":1}');
  await command('heartbeat', 'active', 'consumer m 0 small');
  expect((await call('group', { group: 'active' })).partitions).toMatchObject([
    { offset: 1, lag: 2, memberIds: ['m'] },
  ]);
});

test('a list of more than 200 groups adds nothing to their trends', async () => {
  const trendLength = async (): Promise<number> => {
    const context = counting({ samples: new Samples() });
    await call('groups', {}, context);
    return context.samples.lag('User:admin', 'n0', context.nowMs + 1_000, 0).length;
  };
  const { groups } = await call('groups', {});
  await run(
    Promise.all(
      numbers(200 - groups.length).map((at) => simulated.commands.commit!(`n${at}`, '{"small-0":3}')),
    ),
  );
  expect(await trendLength()).toBe(2);
  await command('commit', 'last', '{"small-0":3}');
  expect(await trendLength()).toBe(1);
});

test('an overview lists the problems of visible topics, with errors first', async () => {
  const three = await new SimulatedConsole(3).start();
  for (const line of [
    'create a [[1,3]]',
    'create b [[3]]',
    'create hidden [[3]]',
    'allow bob DESCRIBE CLUSTER kafka-cluster',
    'allow bob DESCRIBE TOPIC a',
    'allow bob DESCRIBE TOPIC b',
    'crash 3',
    'wait 15',
  ]) {
    const [name, target, ...rest] = line.split(' ');
    await three.cluster.until(three.commands[name!]!(target!, rest.join(' ')));
  }
  const { problems } = await three.cluster.until(calls.overview(new Input({}), three.contextOf('bob')));
  expect(problems.map(({ level, topic }) => [level, topic])).toEqual([
    ['error', undefined],
    ['error', 'b'],
    ['warn', 'a'],
  ]);
});
