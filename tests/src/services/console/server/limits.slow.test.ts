// How much a request of the console reads, holds and shows, and when it gives way to other work.

import { type BatchShape, buildBatch, type NewRecord, RecordCursor } from '../../../../../protocol/batch';
import type { ApiRequest } from '../../../../../src/http/api';
import { HttpMemory } from '../../../../../src/http/memory';
import { frame } from '../../../../../src/schema/framing';
import type { SearchLine } from '../../../../../src/services/console/server/api';
import { readRouteInput } from '../../../../../src/services/console/server/body';
import { DETAIL, Decoder, LIST } from '../../../../../src/services/console/server/decoder';
import { FirstUnread } from '../../../../../src/services/console/server/first-unread';
import { Input } from '../../../../../src/services/console/server/input';
import { calls, streams } from '../../../../../src/services/console/server/routes';
import { Meter, type ScanOptions, scan } from '../../../../../src/services/console/server/scan';
import { StoredRecord } from '../../../../../src/services/console/server/stored-record';
import { openTransactions } from '../../../../../src/services/console/server/transactions';
import { logOf } from '../../../migration/common/source';
import { SimulatedConsole } from './simulated-console';

const simulated = new SimulatedConsole(1, { 'journal.file.bytes': String(8 << 20), 'registry.port': '0' });
const run = <T>(work: Promise<T>): Promise<T> => simulated.cluster.until(work);
const command = (name: string, target: string, rest: string) => run(simulated.commands[name]!(target, rest));
const batchOf = (baseOffset: number, count: number, sizeBytes: number, shape: BatchShape = {}): Buffer =>
  buildBatch({
    baseOffset,
    records: Array(count).fill({ timestamp: 1, key: null, value: Buffer.alloc(sizeBytes, 'x') }),
    ...shape,
  });
const numbers = (from: number, end: number): number[] =>
  Array.from({ length: end - from }, (_, at) => from + at);

beforeAll(async () => {
  await simulated.start();
  const aborted = { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  const logs = {
    even: numbers(0, 100).map((at) => batchOf(at, 1, 1_000)),
    uneven: numbers(0, 40).map((at) => batchOf(at, 1, at % 10 === 0 ? 200_000 : 10)),
    dense: [batchOf(0, 3_000, 30, { compression: 1 })],
    sparse: [batchOf(0, 1, 1), batchOf(1_000_000, 1, 1)],
    aborted: [...numbers(0, 3).map((at) => batchOf(at, 1, 600_000, aborted)), ...logOf('3:ABORT/1 4:a')],
    inflating: [batchOf(0, 1, 3 << 20, { compression: 1 })],
  };
  for (const [topic, batches] of Object.entries(logs)) {
    await command('create', topic, '[[1]]');
    await run(simulated.append(`${topic}-0`, batches));
  }
  await command('commit', 'g', '{"even-0":0}');
  await command('register', 's', '{"schema":"\\"int\\""}');
});

/** A context that counts its pauses. */
function observed({ isSliceOver = false, requestBytesMax = 2 ** 29, pauseMs = 0 } = {}) {
  const context = simulated.contextOf('admin', requestBytesMax);
  const counts = { pauses: 0 };
  const pause = async (): Promise<void> => {
    counts.pauses++;
    if (pauseMs > 0) await context.pause(pauseMs);
  };
  return { counts, context: { ...context, pause, isSliceOver: () => isSliceOver } };
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

describe('a scan', () => {
  async function scanned(
    topic: string,
    [startOffset, endOffset]: number[],
    options: Partial<ScanOptions>,
    { bytesMax = Infinity, ...settings }: Parameters<typeof observed>[0] & { bytesMax?: number } = {},
  ) {
    const { context, counts } = observed(settings);
    const [range, meter] = [
      { topic, partition: 0, startOffset: startOffset!, endOffset: endOffset! },
      new Meter(),
    ];
    const records = await run(
      all(
        scan(
          context,
          range,
          {
            isBackward: false,
            showHidden: false,
            expected: 1,
            isExhausted: () => meter.bytes > bytesMax,
            ...options,
          },
          meter,
        ),
      ),
    );
    return {
      offsets: records.map(({ offset }) => offset),
      rest: [range.startOffset, range.endOffset],
      ...counts,
      ...meter,
    };
  }

  // It pauses once for each request, and the requests grow by a factor of four.
  test.each([
    ['even', 5, 95, 4, 5],
    ['uneven', 0, 40, 5, 10],
    ['dense', 10, 2_990, 1, 1],
    ['sparse', 0, 1_000_001, 1, 11],
  ])(
    'of %s from %i to %i needs %i requests forwards and %i backwards',
    async (topic, from, end, forwards, backwards) => {
      const offsets = topic === 'sparse' ? [0, 1_000_000] : numbers(from, end);
      const [forward, backward] = [
        await scanned(topic, [from, end], {}),
        await scanned(topic, [from, end], { isBackward: true }),
      ];
      expect(forward).toMatchObject({ offsets, records: offsets.length, rest: [end, end], pauses: forwards });
      expect(backward).toMatchObject({
        offsets: offsets.toReversed(),
        records: offsets.length,
        rest: [from, from],
        pauses: backwards,
        bytes: forward.bytes,
      });
    },
  );

  test.each([
    [false, [2, 100]],
    [true, [0, 98]],
  ])(
    'ends after the batch that exhausts it, also without a match; backwards: %s',
    async (isBackward, rest) => {
      expect(
        await scanned(
          'even',
          [0, 100],
          { isBackward, expected: 9, prefilter: () => null },
          { bytesMax: 1_500 },
        ),
      ).toMatchObject({ offsets: [], rest, pauses: 1 });
      expect(await scanned('even', [0, 100], { isBackward }, { bytesMax: -1 })).toMatchObject({ pauses: 0 });
    },
  );

  test.each([false, true])(
    'with little memory, walks a batch in parts; backwards: %s',
    async (isBackward) => {
      let walks = 0;
      const prefilter = () => {
        walks++;
        return () => true;
      };
      const { offsets } = await scanned(
        'dense',
        [0, 3_000],
        { isBackward, prefilter },
        { requestBytesMax: 4 << 20 },
      );
      expect([isBackward ? offsets.reverse() : offsets, walks > 1 && walks < 20]).toEqual([
        numbers(0, 3_000),
        true,
      ]);
    },
  );

  test('names a batch that is too large once it is decompressed', async () => {
    await expect(scanned('inflating', [0, 1], {}, { requestBytesMax: 4 << 20 })).rejects.toThrow(
      'offsets 0 to 0 cannot be shown',
    );
    expect((await scanned('inflating', [0, 1], {})).bytes).toBeGreaterThan(3 << 20);
  });

  // The batch has 114 kB. There are two pauses around it, one for each 32 KiB walked or 2 KiB tested, and one for each record.
  test.each<[Partial<ScanOptions>, number]>([
    [{ prefilter: () => null }, 2],
    [{ prefilter: () => () => false }, 5],
    [{ mayMatch: () => false }, 60],
    [{}, 3_060],
  ])('gives way within a batch when its slice is over: case %#', async (options, pauses) => {
    expect(await scanned('dense', [0, 3_000], options, { isSliceOver: true })).toMatchObject({ pauses });
  });
});

test.each<[keyof typeof calls, object]>([
  ['topics', {}],
  ['overview', {}],
  ['groups', {}],
  ['subject', { subject: 's' }],
  ['events', { text: 'x' }],
  ['outcomes', { records: [{ topic: 'even', partition: 0, offset: 0, producerId: 0 }] }],
])('%s gives way when its slice is over', async (route, body) => {
  await command('event', 'info', '{"kind":"broker","message":"x"}');
  const [idle, busy] = [observed(), observed({ isSliceOver: true })];
  for (const { context } of [idle, busy]) await run<unknown>(calls[route](new Input(body), context));
  expect([idle.counts.pauses, busy.counts.pauses > idle.counts.pauses]).toEqual([
    route === 'groups' ? 2 : 0,
    true,
  ]);
});

test('a slow search reports its progress with a cursor, and takes the partitions in turn', async () => {
  const { context } = observed({ pauseMs: 130 });
  const lines = (await run(
    all(streams.search(new Input({ query: 'missing', topics: ['sparse', 'dense', 'even'] }), context)),
  )) as SearchLine[];
  expect(
    lines.map(({ progress }) => [
      progress.scannedRecords,
      progress.end ?? progress.next?.match(/[a-z]+/g)?.join(),
    ]),
  ).toEqual([
    [0, undefined],
    [1, 'dense,even,sparse'],
    [3_002, 'sparse,even'],
    [3_003, 'even'],
    [3_102, 'done'],
  ]);
});

test('a download is sent in pieces', async () => {
  const pieces = (await run(
    all(streams.download(new Input({ topic: 'even' }), simulated.contextOf())),
  )) as string[];
  expect([pieces.length, pieces.join('').split('\n').length]).toEqual([2, 101]);
});

test('the first unread record is unknown after a megabyte of aborted ones, or after 200 look-ups that lowered no lag', async () => {
  const unread = new FirstUnread(observed().context);
  const find = (startOffset: number, endOffset: number) =>
    unread.find({ topic: 'aborted', partition: 0, startOffset, endOffset });
  expect([await run(find(0, 5)), await run(find(2, 5)), await run(find(50, 51))]).toMatchObject([
    null,
    { offset: 4 },
    null,
  ]);
  for (let count = 3; count < 200; count++) {
    expect(await find(5, 5)).toBe('none');
    await run(find(4, 5));
  }
  expect(await find(5, 5)).toBeNull();
});

describe('a row', () => {
  function stored(record: Partial<NewRecord>): StoredRecord {
    const [batch, cursor] = [
      buildBatch({ records: [{ timestamp: 0, key: null, value: null, ...record }] }),
      new RecordCursor(),
    ];
    cursor.open(batch, 0, Number.POSITIVE_INFINITY);
    cursor.next();
    return new StoredRecord({ topic: 't', partition: 0 }, 'record', batch, cursor);
  }
  const rowOf = (record: Partial<NewRecord>, limits = LIST) =>
    new Decoder(simulated.contextOf()).row(stored(record), limits);

  test.each<[string | Buffer, string, number, boolean]>([
    ['', 'text', 0, false],
    ['7', 'text', 1, false],
    [' [1]', 'json', 4, false],
    ['{x}', 'text', 3, false],
    ['a\0', 'binary', 4, false],
    [Buffer.alloc(500, 255), 'binary', 1_000, false],
    [Buffer.alloc(501, 255), 'binary', 1_000, true],
    ['€'.repeat(1_000), 'text', 1_000, false],
    ['€'.repeat(1_001), 'text', 1_000, true],
    [`a${'😀'.repeat(500)}`, 'text', 999, true],
    [`{${'x'.repeat(65_534)}}`, 'text', 1_000, true],
    [`{${'x'.repeat(65_535)}}`, 'json', 1_000, true],
    [`{${'x'.repeat(65_536)}`, 'text', 1_000, true],
  ])('has the format and the beginning of a key: case %#', async (content, format, length, isTruncated) => {
    const { text, ...rest } = (await rowOf({ key: Buffer.from(content) })).key!;
    expect([rest, text.length]).toEqual([
      { format, isTruncated, sizeBytes: Buffer.byteLength(content) },
      length,
    ]);
  });

  test('limits its headers and its base64', async () => {
    const megabyte = Buffer.alloc(1 << 20, 'x');
    const headers = [null, megabyte, Buffer.concat([megabyte, megabyte]), ...Array(20).fill(null)].map(
      (value, at) => ({ key: at < 3 ? '' : 'n'.repeat(201), value }),
    );
    const [list, detail] = [await rowOf({ headers }), await rowOf({ headers }, DETAIL)];
    expect([list.headers.length, list.headers[3]!.name.length, list.headerCount]).toEqual([20, 200, 23]);
    expect(detail.headers.map(({ value }) => value?.base64 !== undefined)).toEqual([false, true, false]);
  });

  test('decodes at most 10,000 headers, or 4 MiB of their names', () => {
    const large = [null, Buffer.alloc(64), null].map((value, at) => ({
      key: 'n'.repeat(at < 2 ? 2 << 20 : 1),
      value,
    }));
    expect(
      [large, large.slice(0, 2), Array(10_001).fill({ key: '', value: null })].map(
        (headers) => stored({ headers }).headers.length,
      ),
    ).toEqual([2, 2, 10_000]);
  });
});

test('a filter finds an event behind a thousand newer ones of other kinds', async () => {
  await command('event', 'warn', '{"kind":"transaction","message":"needle"}');
  await simulated.cluster.pass(5);
  for (const kind of ['group', 'broker', 'rebalance', 'member-left', 'member-joined', 'group-stable'])
    for (const at of numbers(0, 200))
      await simulated.commands.event!(
        'info',
        JSON.stringify({ kind, group: `g${at}`, message: `${kind} ${at}` }),
      );
  const { events } = await run(calls.events(new Input({ text: 'needle' }), simulated.contextOf()));
  expect(events).toHaveLength(1);
});

// The first 32 KiB of a request are not counted, and neither is the response that a scan has finished with.
// A fetch counts as at least a megabyte.
test.each<[string, object, number, number]>([
  ['records', { topic: 'even' }, 1_150, 1_300],
  ['records', { topic: 'dense', limit: 1 }, 1_100, 2_000],
  ['record', { topic: 'even', partition: 0, offset: 0 }, 15_000, 17_000],
  ['search', { topics: ['even'], query: 'x' }, 1_150, 1_300],
  ['search', { topics: ['even'], query: 'missing' }, 960, 975],
  ['download', { topic: 'uneven', to: '1' }, 3_200, 3_500],
  ['produce', { topic: 'inflating', lines: '{"headers":[{"name":"h"}]}'.repeat(1_300) }, 2_000, 2_200],
])('%s is charged for the memory that it holds: case %#', async (route, body, kilobytesMin, kilobytesMax) => {
  const memory = new HttpMemory(() => 2 ** 29);
  const [input, context] = [new Input(body), { ...simulated.contextOf(), memory: memory.open('admin') }];
  await run<unknown>(
    route in calls
      ? calls[route as 'records'](input, context)
      : all(streams[route as 'search'](input, context)),
  );
  expect(memory.usedBytes / 1_000).toBeGreaterThan(kilobytesMin);
  expect(memory.usedBytes / 1_000).toBeLessThan(kilobytesMax);
});

test('a live view fails at a batch that it cannot read, and beyond the end of the log', async () => {
  const { id } = simulated.services.metadata.image.topicsByName.get('inflating')!;
  const from = (offset: number) => {
    const input = new Input({
      topic: 'inflating',
      query: 'x',
      cursor: JSON.stringify([0, [['inflating', 0, offset, offset]], id]),
    });
    return run(streams.tail(input, simulated.contextOf('admin', 4 << 20)).next());
  };
  await expect(from(0)).rejects.toThrow('cannot be shown');
  await expect(from(1e6)).rejects.toThrow('have been replaced');
});

test('a request fails as a whole if the broker denies its Fetch', async () => {
  await command('allow', 'alice', 'DESCRIBE TOPIC even');
  const context = { ...simulated.contextOf(), cluster: simulated.contextOf('alice').cluster };
  const input = new Input({ topic: 'even', topics: ['even'], query: '' });
  await expect(run(calls.records(input, context))).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
  await expect(run(all(streams.search(input, context)))).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
});

test('an upload lists at most 1,000 of its records, and a record has at most 10,000 headers', async () => {
  const upload = (lines: string) =>
    run(calls.produce(new Input({ topic: 'inflating', lines }), simulated.contextOf()));
  const { count, records } = await upload('{"key":"abcdef"}'.repeat(1_024));
  expect([count, records.length]).toEqual([1_024, 1_000]);
  await expect(upload(JSON.stringify({ headers: Array(10_001).fill({ name: '' }) }))).rejects.toThrow(
    '10000 headers',
  );
});

test('a schema is indented only while the text fits into the memory of the request', async () => {
  for (const version of [1, 2])
    await command(
      'register',
      'long',
      JSON.stringify({ schemaType: 'JSON', schema: JSON.stringify({ title: String(version).repeat(600) }) }),
    );
  const { versions } = await run(
    calls.subject(new Input({ subject: 'long' }), simulated.contextOf('admin', 8_000)),
  );
  expect(versions.map(({ schema }) => schema.includes('\n'))).toEqual([true, false]);
});

test.each([
  ['produce', 16_384, 'Write'],
  ['search', 4_096, 'Read'],
  ['tail', 2_048, 'Read'],
  ['topics', 256, undefined],
])('%s takes a body of %i KiB, which needs the permission %s', async (route, kibibytes, permission) => {
  const limits: unknown[] = [];
  const body = async (sizeBytesMax: number, denial?: Error | null): Promise<Buffer> => {
    limits.push(sizeBytesMax / 1_024, denial?.message.match(/Read|Write/)?.[0]);
    return Buffer.alloc(0);
  };
  for (const context of [simulated.contextOf('nobody'), simulated.contextOf()])
    expect(
      (await readRouteInput(route, { body, memory: context.memory } as ApiRequest, context)).fields,
    ).toEqual({});
  expect(limits).toEqual([kibibytes, permission, kibibytes, undefined]);
});

test.each([
  [16 << 10, 'invalid JSON'],
  [(8 << 20) + 1, 'exceed the limit'],
])('an upload of %i bytes that ends within a record is rejected: %s', async (length, message) => {
  const input = new Input({ topic: 'inflating', lines: '{"key":"k"}{'.padEnd(length) });
  await expect(run(calls.produce(input, simulated.contextOf()))).rejects.toThrow(message);
});

test('a request decodes at most 200 schemas, however many unknown ids it has met', async () => {
  for (const id of numbers(1_000, 1_201)) {
    const content = { schemaType: 'AVRO', schema: '"string"', references: [], metadata: null, ruleSet: null };
    await command(
      'registry',
      'register',
      JSON.stringify({ subject: 'many-value', content, id, version: null, isImport: true, basis: null }),
    );
  }
  const ids = [...numbers(5_000, 5_201), 1_000, ...numbers(1_000, 1_201)];
  await command('create', 'many', '[[1]]');
  await run(
    simulated.append('many-0', [
      buildBatch({
        records: ids.map((id) => ({
          timestamp: 1,
          key: null,
          value: frame(id, null, Buffer.from('\x0aabcde')),
        })),
      }),
    ]),
  );
  const { records } = await run(
    calls.records(new Input({ topic: 'many', order: 'oldest', limit: 500 }), simulated.contextOf()),
  );
  expect(records.slice(200).flatMap(({ value }) => value!.problem ?? [])).toEqual([
    'there is no schema 5200',
    'these records name more than 200 schemas',
  ]);
});

test('the search for an earlier state passes other keys, and ends when it has found all', async () => {
  const change = (key: string, op: string) => ({
    timestamp: 1,
    key: Buffer.from(key),
    value: Buffer.from(`{"op":"${op}","source":{"db":"d"},"after":{}}`),
  });
  await command('create', 'cdc', '[[1]]');
  await run(
    simulated.append('cdc-0', [
      batchOf(0, 2_000, 1),
      buildBatch({
        baseOffset: 2_000,
        records: [change('a', 'c'), change('b', 'c'), change('b', 'c'), change('a', 'u')],
      }),
    ]),
  );
  const { context, counts } = observed({ isSliceOver: true });
  const { records } = await run(calls.records(new Input({ topic: 'cdc', limit: 1 }), context));
  expect([records[0]!.change!.comparedWith, counts.pauses < 20]).toEqual(['previous-record', true]);
});

test('clients are listed by their ids', async () => {
  for (const clientId of ['m', 'z', 'b']) await run(simulated.clientNamed(clientId).describe([]));
  const { clients } = await run(calls.clients(new Input({}), simulated.contextOf()));
  expect(clients.map(({ clientId }) => clientId)).toEqual(['b', 'm', 'z']);
});

test('transactions of a broker that cannot be reached are reported as unknown', async () => {
  const { unchecked } = await run(openTransactions([1, 7], simulated.contextOf()));
  expect(unchecked).toEqual(['The open transactions of broker 7 are unknown.']);
});
