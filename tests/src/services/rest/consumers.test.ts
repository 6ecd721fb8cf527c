// The clients and consumer instances of the HTTP API, below its routes.

import { ErrorCode } from '../../../../protocol';
import { type RunningBroker, startBroker } from '../../../../src/broker/broker';
import { deleteTopics } from '../../../../src/client/admin/topics';
import type { Cluster } from '../../../../src/client/cluster';
import { BrokerConnectionError, ResponseError } from '../../../../src/client/errors';
import { Producer } from '../../../../src/client/produce/producer';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { nodeHost } from '../../../../src/host/node/host';
import type { Delivery } from '../../../../src/http/api';
import { HttpMemory } from '../../../../src/http/memory';
import { everyRight } from '../../../../src/security/authorizer/permissions';
import { clientFor } from '../../../../src/services/admin/client';
import { ClientPool } from '../../../../src/services/rest/client-pool';
import { Consumers, instanceKey } from '../../../../src/services/rest/consumer/consumers';
import { eventStream } from '../../../../src/services/rest/consumer/events';
import {
  Instance,
  type InstanceInput,
  type InstanceRequest,
  instanceConfigOf,
  type Operation,
} from '../../../../src/services/rest/consumer/instance';
import {
  defaultRestSettings,
  type RestContext,
  type RestSettings,
} from '../../../../src/services/rest/context';
import { badRequest, restErrorOf } from '../../../../src/services/rest/errors';
import { queryFields, withoutBom } from '../../../../src/services/rest/fields';
import { withRegistry } from '../../../../src/services/rest/formats';
import { ObjectStream } from '../../../../src/services/rest/json-split';
import { Turns } from '../../../../src/services/rest/pacer';
import { listPieces } from '../../../../src/services/rest/routing/route';
import { encodedBytesOf } from '../../../../src/services/rest/routing/writes';
import { MemoryDisk } from '../../../../storage';
import { SeededRandom } from '../../../sim/random';
import { deliveredAtOnce } from '../../../support/delivery';
import { lineLogger } from '../../../support/fixtures';
import { waitUntil } from '../../../support/wait';
import { TestRegistry } from '../registry/support/memory-store';

let broker: RunningBroker;
const callerOf = (name = 'a', clientAddress = '127.0.0.1', type = 'User') => ({
  principal: { type, name },
  clientAddress,
});
const CONFIG = instanceConfigOf(
  queryFields('format=json&auto.offset.reset=earliest&auto.commit.enable=false'),
  { ...defaultRestSettings, readTimeoutMs: 0 },
);
const assignment = (topic: string) => JSON.stringify({ partitions: [{ topic, partition: 0 }] });

async function write(topic: string, ...values: string[]): Promise<void> {
  const cluster = clientFor(broker, callerOf(), { clientId: 'test', timeoutMs: 30_000 });
  const producer = new Producer(cluster, {
    topic,
    acks: -1,
    compression: 0,
    partition: 0,
    allowAutoTopicCreation: true,
  });
  await producer.start();
  for (const value of values)
    await producer.write([{ timestamp: Date.now(), key: null, value: Buffer.from(JSON.stringify(value)) }]);
  cluster.destroy();
}

beforeAll(async () => {
  const config = defaultBrokerConfig({
    listeners: 'PLAINTEXT://127.0.0.1:0',
    'offsets.topic.num.partitions': '1',
    'journal.file.bytes': '4194304',
  });
  broker = await startBroker({
    host: nodeHost(new MemoryDisk((run) => void setImmediate(run))),
    logger: lineLogger(),
    config,
  });
  await write('t', 'a', 'b');
});
afterAll(() => broker.stop());

const contextOf = (settings: Partial<RestSettings> = {}, more: Partial<RestContext> = {}): RestContext => ({
  settings: { ...defaultRestSettings, ...settings },
  scheme: 'http',
  memory: new HttpMemory(() => 2 ** 29),
  permissionsOf: () => everyRight,
  clientFor: (caller, options) => clientFor(broker, caller, options),
  schemasFor: () => null,
  peers: null,
  runTask: new TestRegistry().registry.runTask,
  codecs: broker.services.host.codecs,
  nowMs: Date.now,
  onError() {},
  ...more,
});

describe('the pool of clients', () => {
  let pool: ClientPool;
  beforeEach(() => {
    pool = new ClientPool(contextOf());
  });
  afterEach(() => pool.close());
  const clientOf = (...caller: Parameters<typeof callerOf>) =>
    pool.use(callerOf(...caller), async ({ cluster }) => cluster);
  const isOpen = (cluster: Cluster) =>
    cluster.describe([]).then(
      () => true,
      () => false,
    );

  test('shares a client only within one principal and address', async () => {
    const first = await clientOf();
    const others = [
      await clientOf(),
      await clientOf('b'),
      await clientOf('a', '127.0.0.2'),
      await clientOf('a', undefined, 'Group'),
    ];
    expect(others.map((other) => other === first)).toEqual([true, false, false, false]);
  });

  test('closes the idle client that was used longest ago when it has more than 128, and all at its end', async () => {
    await pool.use(callerOf('busy'), async ({ cluster: busy }) => {
      const clients = [busy, await clientOf('again'), await clientOf('oldest'), await clientOf('next')];
      await clientOf('again');
      for (let count = 4; count <= 128; count++) await clientOf(`u${count}`);
      expect(await Promise.all(clients.map(isOpen))).toEqual([true, true, false, true]);
      expect(await isOpen(await clientOf('oldest'))).toBe(true);
      pool.close();
      expect([await isOpen(busy), await isOpen(await clientOf('late'))]).toEqual([false, false]);
    });
  });
});

test('a read moves its consumer exactly if it returns the records, whenever its client leaves', async () => {
  const context = contextOf();
  const instance = new Instance(context, { context, turns: new Turns() }, callerOf(), 'g', CONFIG);
  const input = {
    operation: 'read' as const,
    query: '',
    accept: '',
    clientAddress: '127.0.0.1',
    isForwarded: false,
    body: Buffer.from(assignment('t')),
    memory: context.memory.open('a'),
    isCancelled: () => false,
    checkCredentials: async () => {},
    watchDelivery: deliveredAtOnce,
  };
  await instance.run('assign', input);
  const outcomes = new Set<string>();
  for (let checksMax = 0; checksMax < 8; checksMax++) {
    await instance.run('seekToBeginning', input);
    let checks = 0;
    const { length } = JSON.parse(
      await instance.readRecords({ ...input, isCancelled: () => ++checks > checksMax }, 30_000),
    );
    outcomes.add(
      `${checks > checksMax ? 'left' : 'stayed'} ${length} ${JSON.parse(await instance.readRecords(input, 0)).length}`,
    );
  }
  expect([...outcomes]).toEqual(['left 0 2', 'stayed 2 0']);
  await instance.consumer.close();
});

describe('the event stream of an instance', () => {
  let instance: Instance;
  afterEach(() => instance.consumer.close());

  async function run(operation: Operation, body?: unknown, more: Partial<InstanceInput> = {}) {
    const memory = contextOf().memory.open('a');
    const { text } = await instance.run(operation, {
      operation,
      query: '',
      accept: '',
      clientAddress: '127.0.0.1',
      isForwarded: false,
      body: Buffer.from(JSON.stringify(body) ?? ''),
      memory,
      isCancelled: () => false,
      checkCredentials: async () => {},
      watchDelivery: deliveredAtOnce,
      ...more,
    });
    memory.close();
    return text ?? '';
  }

  async function create(group: string, topics: readonly string[]): Promise<void> {
    const resources = { context: contextOf(), turns: new Turns() };
    instance = new Instance(resources.context, resources, callerOf(), group, {
      ...CONFIG,
      isAutoCommit: true,
    });
    await run('assign', { partitions: topics.map((topic) => ({ topic, partition: 0 })) });
  }

  async function events(operation: Operation, more: Partial<InstanceInput> = {}) {
    const text = await run(operation, undefined, more);
    return Array.from(text.matchAll(/id: (.*)\ndata: (.*)\n\n/g), ([, id, data]) => ({
      id: id!,
      ...(JSON.parse(data!) as { topic: string; offset: number; value: string }),
    }));
  }
  const valuesFrom = async (lastEventId?: string) =>
    (await events('firstEvents', { lastEventId })).map(({ value }) => value).join();

  test.each([1, 2, 3])('skips and repeats nothing, wherever it breaks: seed %i', async (seed) => {
    const random = new SeededRandom(seed);
    const [group, topics] = [`breaks${seed}`, [`left${seed}`, `right${seed}`]];
    const count = 25;
    for (const topic of topics) await write(topic, ...Array(count).fill('x'));
    await create(group, topics);
    let committed = new Map(topics.map((topic) => [topic, 0]));
    let [received, lastEventId] = [new Map(committed), undefined as string | undefined];
    for (let turn = 0; [...received.values()].some((next) => next < count); turn++) {
      const stream = { streamId: `${turn}`, query: `count=${1 + random.below(5)}` };
      const sent = await events('firstEvents', { ...stream, lastEventId });
      if (sent.length > 0 && [...received.values()].every((next) => next + 5 < count))
        sent.push(...(await events('nextEvents', stream)));
      for (const { id, offset, topic } of sent.slice(0, random.below(sent.length + 1))) {
        expect([topic, offset]).toEqual([topic, received.get(topic)]);
        received.set(topic, offset + 1);
        lastEventId = id;
      }
      const action = random.below(5);
      if (action === 0) {
        const offsets = [...received].flatMap(([topic, next]) =>
          next === 0 ? [] : { topic, partition: 0, offset: next - 1 },
        );
        await run('commit', { offsets });
        committed = new Map(received);
      } else if (action === 1) {
        // The client restarts, and knows only what it has committed.
        [received, lastEventId] = [new Map(committed), undefined];
      } else if (action === 2) {
        await instance.consumer.close();
        await create(group, topics);
        for (const { offset, topic } of await instance.consumer.committed())
          expect([topic, offset]).toEqual([topic, committed.get(topic)]);
      }
    }
  });

  test('is not committed without offsets, and leaves its records to an ordinary read', async () => {
    await create('bare', ['t']);
    expect(await valuesFrom()).toBe('a,b');
    await expect(run('commit')).rejects.toMatchObject({ errorCode: 40903 });
    expect(JSON.parse(await run('read'))).toHaveLength(2);
    await run('commit');
    expect(await instance.consumer.committed()).toMatchObject([{ offset: 2 }]);
  });

  test('is replaced by a later one, which does not wait for its poll', async () => {
    await create('twice', ['t']);
    await events('firstEvents', { streamId: 'old' });
    const waiting = events('nextEvents', { streamId: 'old' });
    expect([await valuesFrom(), await waiting]).toEqual(['a,b', []]);
    await expect(events('nextEvents', { streamId: 'old' })).rejects.toMatchObject({ errorCode: 40903 });
  });

  test('ignores an id from before a seek, beyond the end, or of a deleted topic', async () => {
    await write('ids', 'a', 'b');
    await create('ids', ['ids']);
    const { id } = (await events('firstEvents'))[0]!;
    expect([await valuesFrom(id), await valuesFrom(`${id}00`)]).toEqual(['b', 'a,b']);
    await expect(valuesFrom('0:1')).rejects.toMatchObject({ errorCode: 400 });
    await run('seek', { offsets: [{ topic: 'ids', partition: 0, offset: 0 }] });
    expect(await valuesFrom(id)).toBe('a,b');
    const afterSeek = (await events('firstEvents'))[0]!.id;
    await run('seekToBeginning', { partitions: [] });
    expect(await valuesFrom(afterSeek)).toBe('a,b');
    await deleteTopics(instance.consumer.fetcher, ['ids']);
    await instance.consumer.close();
    await write('ids', 'c', 'd');
    await create('ids', ['ids']);
    expect(await valuesFrom(id)).toBe('c,d');
  });
});

describe('the instances of three brokers', () => {
  let nodes: Consumers[];
  let contexts: RestContext[];
  let handlers: ((body: Buffer) => Promise<Buffer | null>)[];
  /** The kinds of the requests between the brokers. */
  let sent: string[];

  function start(settings: Partial<RestSettings> = {}, more: Partial<RestContext> = {}): void {
    [handlers, sent] = [[], []];
    contexts = [0, 1, 2].map((own) =>
      contextOf(settings, {
        ...more,
        peers: {
          nodeIds: () => [0, 1, 2].filter((id) => id !== own),
          onRequest: (handler) => void handlers.push(handler),
          request(nodeId, body) {
            sent.push(JSON.parse(String(body).split('\n')[0]!).kind);
            return handlers[nodeId]!(body);
          },
        },
      }),
    );
    nodes = contexts.map((context) => new Consumers(context, { context, turns: new Turns() }));
  }
  beforeEach(() => start());
  afterEach(() => Promise.all(nodes.map((node) => node.close())));

  const create = (node: number, config = CONFIG, isNameUnique = false) =>
    nodes[node]!.create(callerOf(), 'g', 'i', config, isNameUnique).catch(({ errorCode }) => errorCode);
  function run(
    node: number,
    operation: InstanceRequest['operation'],
    body = '',
    { query = '', signal = new AbortController().signal, watchDelivery = deliveredAtOnce } = {},
  ) {
    const memory = contexts[node]!.memory.open('a');
    return nodes[node]!.run(
      instanceKey(callerOf(), 'g', 'i'),
      { operation, query, accept: '', clientAddress: '127.0.0.1' },
      Buffer.from(body),
      signal,
      { memory, checkCredentials: async () => {}, watchDelivery },
    )
      .then(
        ({ text }) => text && JSON.parse(text),
        (error) => restErrorOf(error).errorCode,
      )
      .finally(() => memory.close());
  }

  test('have one name, and are searched for only when their owner is unknown or has changed', async () => {
    await create(2, CONFIG, true);
    expect([
      await run(0, 'assign', assignment('t')),
      await run(0, 'assign', '{}'),
      await run(0, 'future' as never),
    ]).toEqual([null, 422, 503]);
    expect(sent.splice(0).filter((kind) => kind === 'find')).toHaveLength(2);
    expect([
      await create(1),
      (await run(1, 'read')).length,
      await run(1, 'delete'),
      await run(0, 'read'),
    ]).toEqual([40902, 2, null, 40403]);
    await create(1);
    sent.length = 0;
    expect([await run(0, 'assignment'), sent]).toEqual([{ partitions: [] }, ['find', 'find', 'run']]);
    await nodes[1]!.close();
    expect([await run(0, 'read'), await create(1)]).toEqual([40403, 503]);
  });

  test.each([
    ['fails', () => Promise.reject(new Error('timeout')), 503],
    ['has no HTTP API', async () => null, 40403],
  ])('are reached although another broker %s', async (_title, handler, missing) => {
    handlers[1] = handler;
    expect([await run(0, 'read'), await create(2), await run(0, 'subscription')]).toEqual([
      missing,
      undefined,
      { topics: [] },
    ]);
    handlers[2] = handler;
    expect([await run(0, 'read'), sent.includes('cancel')]).toEqual([missing, missing === 503]);
  });

  test('keep their records when a forwarded read is cancelled', async () => {
    await create(2);
    await run(0, 'assign', assignment('t'));
    const client = new AbortController();
    const read = run(0, 'read', '', { signal: client.signal });
    client.abort();
    expect([
      await read,
      await run(0, 'read', '', { signal: client.signal }),
      (await run(0, 'read')).length,
    ]).toEqual([[], null, 2]);
  });

  /** Reads the next record. Returns its offset, and a function that reports the delivery of the response. */
  async function readOne(node: number) {
    let report = (_delivery: Delivery): void => {};
    const watchDelivery = (listener: typeof report): void => {
      report = listener;
    };
    const [record] = await run(node, 'read', '', { query: 'count=1&timeout=60000', watchDelivery });
    return { offset: record.offset as number, report };
  }
  const committed = async () => (await run(2, 'committed', assignment('many'))).offsets[0].offset;

  test('read and commit no further than the responses that have arrived, through any broker', async () => {
    await write('many', ...Array(40).fill('x'));
    await create(2);
    await run(2, 'assign', assignment('many'));
    const random = new SeededRandom(1);
    let next = 0;
    for (let step = 0; step < 30; step++) {
      const { offset, report } = await readOne(random.below(3));
      expect(offset).toBe(next);
      const deliveries = random.pick<Delivery[]>([
        ['arrived'],
        ['lost'],
        ['arrived', 'lost'],
        ['arrived', 'overdue', 'arrived'],
        ['arrived', 'overdue', 'lost'],
      ]);
      for (const delivery of deliveries) {
        await run(random.below(3), 'assignment');
        report(delivery);
      }
      if (!deliveries.includes('lost')) next++;
      if (random.below(2) === 0) continue;
      await run(random.below(3), 'commit');
      expect(await committed()).toBe(next);
    }
    expect(next).toBeGreaterThan(3);
  });

  test('skip no record if a reset is seen only after later requests, and repeat none without a reset', async () => {
    await write('late', ...Array(60).fill('x'));
    await create(2);
    await run(2, 'assign', assignment('late'));
    const random = new SeededRandom(2);
    const open: Awaited<ReturnType<typeof readOne>>[] = [];
    let next = 0;
    for (let step = 0; step < 60; step++) {
      const read = await readOne(random.below(3));
      expect(read.offset).toBe(next++);
      read.report('arrived');
      open.push(read);
      await run(random.below(3), random.pick(['assignment', 'commit'] as const));
      if (random.below(4) > 0) continue;
      const [broken] = open.splice(Math.max(0, open.length - 1 - random.below(4)), 1);
      broken!.report('lost');
      next = Math.min(next, broken!.offset);
      await run(random.below(3), 'commit');
      expect((await run(2, 'committed', assignment('late'))).offsets[0].offset).toBe(next);
    }
    expect(next).toBeGreaterThan(3);
  });

  test('repeat an overdue response, although its connection has not ended', async () => {
    await create(2);
    await run(2, 'assign', assignment('t'));
    const { report } = await readOne(0);
    report('arrived');
    await run(0, 'assignment');
    report('overdue');
    expect((await readOne(0)).offset).toBe(0);
  });

  test('go back for a late reset while the retry waits for new records', async () => {
    await write('waiting', 'a');
    await create(2);
    await run(2, 'assign', assignment('waiting'));
    const first = await readOne(2);
    first.report('arrived');
    const retry = readOne(2);
    await run(2, 'committed', assignment('waiting'));
    first.report('lost');
    expect((await retry).offset).toBe(0);
  });

  test.each([
    ['commit', 1],
    ['seek', 0],
  ] as const)('ignore a reset after a %s that names the record', async (operation, skipped) => {
    await write(`named-${operation}`, 'a', 'b');
    await create(2);
    await run(2, 'assign', assignment(`named-${operation}`));
    const { report } = await readOne(2);
    report('arrived');
    const offsets = [{ topic: `named-${operation}`, partition: 0, offset: 1 - skipped }];
    await run(2, operation, JSON.stringify({ offsets }));
    report('lost');
    expect((await readOne(2)).offset).toBe(1);
  });

  test('wait for a response that is being sent, and repeat one that makes no progress', async () => {
    await create(2);
    await run(2, 'assign', assignment('t'));
    const first = await readOne(0);
    const parallel = readOne(2);
    await run(2, 'assignment');
    first.report('arrived');
    const stalled = await parallel;
    const retry = await readOne(2);
    expect([first.offset, stalled.offset, retry.offset]).toEqual([0, 1, 1]);
  });

  test('go on after a reset if the client commits the record', async () => {
    await write('reset', 'a', 'b');
    await create(2);
    await run(2, 'assign', assignment('reset'));
    (await readOne(2)).report('lost');
    await run(2, 'commit', JSON.stringify({ offsets: [{ topic: 'reset', partition: 0, offset: 0 }] }));
    expect((await readOne(2)).offset).toBe(1);
  });

  test('send at most a megabyte through another broker, and release its memory', async () => {
    await write('large', ...Array(3).fill('x'.repeat(400_000)));
    await create(2, { ...CONFIG, sizeBytesMin: 1_200_006 });
    await run(2, 'assign', assignment('large'));
    const counts = [];
    for (const node of [0, 2]) {
      await run(2, 'seekToBeginning', assignment('large'));
      counts.push((await run(node, 'read', '', { query: 'timeout=60000' })).length);
    }
    expect([counts, contexts[2]!.memory.usedBytes]).toEqual([[2, 3], 0]);
  });

  test('run their reads one at a time, and accept 32 requests', async () => {
    await create(0);
    await run(0, 'assign', assignment('t'));
    const results = await Promise.all(Array.from({ length: 33 }, () => run(0, 'read')));
    expect(results.flat().map((result) => result.value ?? result)).toEqual(['a', 'b', 429]);
  });

  test('expire only between requests', async () => {
    await write('idle');
    start({ instanceTimeoutMs: 20 });
    await create(0, CONFIG, true);
    expect(
      await Promise.all([run(0, 'assign', assignment('idle')), run(0, 'read', '', { query: 'timeout=60' })]),
    ).toEqual([null, []]);
    await waitUntil('the name to be free', async () => (await create(0)) === undefined);
  });

  test('are charged for their largest assignment or subscription until they are deleted', async () => {
    start({}, { memory: new HttpMemory(() => 160_000) });
    const results = [];
    for (const [operation, body] of [
      ['assign', assignment('t')],
      ['subscribe', '{"topics":[]}'],
    ] as const) {
      await create(0);
      for (const length of [6_000, 100, 7_000, 10_001])
        results.push(await run(0, operation, body.padEnd(length)));
      await run(0, 'delete');
    }
    expect(results).toEqual([null, null, null, 429, null, null, null, 429]);
  });
});

test.each([
  [false, 'event: error\ndata: {"error_code":400,"message":"end"}\n\n'],
  [true, ''],
])(
  'an event stream fills pauses with comments, and ends with its error unless its client has left: %s',
  async (leaves, last) => {
    const client = new AbortController();
    const pages = ['', 'a'];
    const { body } = eventStream(
      client.signal,
      '',
      async () => pages.shift() ?? Promise.reject(badRequest('end')),
    );
    let text = '';
    for await (const piece of body) {
      text += piece;
      if (leaves && piece === 'a') client.abort();
    }
    expect(text).toBe(`:\n\n:\n\na${last}`);
  },
);

test.each([
  [new ResponseError(ErrorCode.GROUP_ID_NOT_FOUND, 'g'), 404],
  [new ResponseError(ErrorCode.UNKNOWN_SERVER_ERROR, 't'), 50002],
  [new ResponseError(ErrorCode.NOT_ENOUGH_REPLICAS, 't'), 50003],
  [new BrokerConnectionError('UNSUPPORTED', 'old'), 50002],
  [new BrokerConnectionError('CLOSED', 'closed'), 50003],
])('%s becomes error %i', (error, errorCode) => {
  expect(restErrorOf(error).errorCode).toBe(errorCode);
});

test.each([
  [40101, 40301],
  [50001, 50003],
  [40901, 42207],
  [undefined, undefined],
])("the registry's error %s becomes %s", async (errorCode, expected) => {
  await expect(withRegistry({} as never, () => Promise.reject({ errorCode }))).rejects.toMatchObject({
    errorCode: expected,
  });
});

test('an unexpected error is thrown again, and a missing registry is named', async () => {
  expect(() => restErrorOf(new TypeError('bug'))).toThrow('bug');
  await expect(withRegistry(null, async () => {})).rejects.toThrow('needs a schema registry');
});

test('only a whole byte order mark is skipped', () => {
  expect(
    ['efbbbf', '00bbbf', 'ef00bf', 'efbb00'].map((hex) => withoutBom(Buffer.from(hex, 'hex')).length),
  ).toEqual([0, 3, 3, 3]);
  for (const hex of ['ef20', 'ef7b'])
    expect(() => [...new ObjectStream(9).add(Buffer.from(hex, 'hex'))]).toThrow('sequence of JSON objects');
  expect([...new ObjectStream(9).add(Buffer.from('\ufeff{}\t\r\n \ufeff{}'))].join()).toBe('{},{}');
});

test('a long list is printed in pieces of 64 KiB', () => {
  expect(
    [...listPieces('', Array(3).fill('x'.repeat(32_765)), (item) => JSON.stringify(item), '')].map(
      ({ length }) => length,
    ),
  ).toEqual([65_536, 32_769]);
});

test('a record is charged for what its encoding adds to its JSON', () => {
  const [empty, data] = [{ timestamp: 0, key: null, value: null }, Buffer.alloc(30)];
  expect([encodedBytesOf(empty, 10), encodedBytesOf({ ...empty, key: data, value: data }, 10)]).toEqual([
    0, 50,
  ]);
});
