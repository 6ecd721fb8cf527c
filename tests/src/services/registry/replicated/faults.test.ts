// The store on a simulated broker, whose requests are recorded and whose responses can be lost or changed.
import { ErrorCode } from '../../../../../protocol';
import { buildBatch } from '../../../../../protocol/batch';
import {
  type LogRequest,
  type LogResponse,
  NO_BATCHES,
} from '../../../../../src/replicated/schema-log/messages';
import { Follower, requestAt } from '../../../../../src/services/registry/replicated/follower';
import {
  LogClient,
  type StoreServices,
  TransientError,
} from '../../../../../src/services/registry/replicated/log-client';
import { LogState } from '../../../../../src/services/registry/replicated/log-state';
import { ReplicatedStore } from '../../../../../src/services/registry/replicated/store';
import { SchemasTopic } from '../../../../../src/services/registry/replicated/topic';
import type { WriteCommand } from '../../../../../src/services/registry/state/commands';
import type { RegistryError } from '../../../../../src/services/registry/state/errors';
import { configRecord } from '../../../../../src/services/registry/state/records';
import { ClusterWorld } from '../../../../support/cluster-world';

type Respond = (response: LogResponse) => void;
type Fault = (request: LogRequest, respond: Respond) => void;

const EMPTY: LogResponse = {
  errorCode: ErrorCode.NONE,
  leaderEpoch: 0,
  highWatermark: 0,
  cleanedOffset: 0,
  batches: NO_BATCHES,
};
const NOTHING: WriteCommand = { kind: 'delete-config', subject: 'none' };
const setAlias = (alias: string): WriteCommand => ({
  kind: 'update-config',
  subject: 's',
  config: { alias },
  unset: [],
});
const batchAt = (baseOffset: number, alias = 'a') =>
  buildBatch({ baseOffset, records: [{ timestamp: 0, ...configRecord('s', { alias }) }] });
const failWith =
  (errorCode: ErrorCode): Fault =>
  (_request, respond) =>
    respond({ ...EMPTY, errorCode });

let cluster: ClusterWorld;
let real: StoreServices;
const opened: { close(): void }[] = [];
const deliver: Fault = (request, respond) => real.schemaLog.serve(0, request, respond);
const outcomeOf = (promise: Promise<unknown>): Promise<string> =>
  cluster.until(
    promise.then(
      () => 'done',
      (error: RegistryError) =>
        `${error instanceof TransientError ? 'transient' : 'final'} ${error.errorCode} ${error.message}`,
    ),
    30_000,
  );

const changed = <T extends object>(original: T, changes: object): T =>
  new Proxy(original, {
    get(target, name) {
      const value = Reflect.get(name in changes ? changes : target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });

/** Each fault meets one request of its kind. */
function connect(metadata: object = {}, schemaLog: object = {}) {
  const requests: LogRequest[] = [];
  const faults: Partial<Record<LogRequest['kind'], Fault[]>> = {};
  const serve = (_from: number, request: LogRequest, respond: Respond): void => {
    requests.push({ ...request, batches: Buffer.from(request.batches) });
    (faults[request.kind]?.shift() ?? deliver)(request, respond);
  };
  const services = changed(real, {
    metadata: changed(real.metadata, metadata),
    schemaLog: changed(real.schemaLog, { serve, ...schemaLog }),
  });
  const client = new LogClient(services);
  const topic = new SchemasTopic(services, client);
  const changes: number[] = [];
  const follower = new Follower(client, topic, ({ offset }) => changes.push(offset));
  const sent = (kind: string) => requests.filter((request) => request.kind === kind);
  async function open(): Promise<ReplicatedStore> {
    const store = new ReplicatedStore(services);
    opened.push(store);
    await cluster.pass(50);
    return store;
  }
  const send = () => client.send(requestAt(new LogState(topic.image!.id), 'read'), 100);
  return { changes, client, faults, follower, open, requests, send, sent, topic };
}

beforeAll(async () => {
  cluster = new ClusterWorld({
    nodeIds: [0],
    config: { 'registry.port': '0', 'message.max.bytes': String(batchAt(0, 'x'.repeat(2_000)).length) },
  });
  await cluster.start();
  real = cluster.broker(0).services;
  await cluster.until((await connect().open()).write(setAlias('a')));
});

afterEach(() => {
  for (const store of opened.splice(0)) store.close();
});

describe('the client of the log', () => {
  test.each([
    ['NONE', /^done/],
    ['OFFSET_OUT_OF_RANGE', /^done/],
    ['CONCURRENT_TRANSACTIONS', /^transient 50001 An earlier write/],
    ['NOT_ENOUGH_REPLICAS', /^transient 50001 .*min.insync/],
    ['NOT_ENOUGH_REPLICAS_AFTER_APPEND', /^transient 50001 .*min.insync/],
    ['KAFKA_STORAGE_ERROR', /^transient 50001 Broker 0 .*disk/],
    ['NOT_LEADER_OR_FOLLOWER', /^transient 50004/],
  ] as const)('turns %s into %s', async (name, expected) => {
    const { faults, send } = connect();
    faults.read = [failWith(ErrorCode[name])];
    expect(await outcomeOf(send())).toMatch(expected);
  });

  test.each([
    [-1, false, /^transient 50004/],
    [2, false, /^transient 50003 .*out of reach/],
    [2, true, /^transient 50003 .*out of reach/],
  ])('fails with leader %i (still starting: %s) as %s', async (leaderId, isUnsupported, expected) => {
    const request = (...all: ((error: object) => void)[]) => all.at(-1)!({ isUnsupported });
    expect(
      await outcomeOf(connect({ leadership: () => ({ leaderId }) }, { peers: { request } }).send()),
    ).toMatch(expected);
  });

  test('ends its waits and cancels their timers when it closes', async () => {
    let timers = 0;
    const after = () => {
      timers++;
      return { cancel: () => timers-- };
    };
    const client = new LogClient(changed(real, { host: { monotonic: { after } } }));
    const paused = client.pause(1);
    client.close();
    expect([await outcomeOf(paused), timers]).toEqual(['final 50001 The broker is stopping', 0]);
  });
});

describe('the follower', () => {
  const part =
    (offset: number, highWatermark: number, more: Partial<LogResponse> = {}): Fault =>
    (_request, respond) =>
      respond({ ...EMPTY, batches: batchAt(offset), highWatermark, ...more });

  test.each([{ leaderEpoch: 1 }, { cleanedOffset: 1 }, { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }])(
    'discards a load that meets %j, and starts again',
    async (change) => {
      const { changes, faults, follower } = connect();
      faults.read = [part(0, 2), part(1, 2, change)];
      expect([await outcomeOf(follower.read('read')), changes]).toEqual([
        'transient 50001 The log changed while the schemas were loading',
        [],
      ]);
      expect(await outcomeOf(follower.read('read'))).toBe('done');
    },
  );

  test('reads up to the high watermark, and reports only loaded states', async () => {
    const { changes, faults, follower } = connect();
    // After the election, it reads its last batch again.
    faults.read = [part(0, 2), part(1, 2), part(2, 4), part(3, 4, { leaderEpoch: 7 }), part(2, 4)];
    expect([await cluster.until(follower.read('read')), changes]).toEqual([7, [2, 3, 4]]);
  });

  test.each([
    ['another history', failWith(ErrorCode.OFFSET_OUT_OF_RANGE)],
    ['a gap', part(5, 6)],
  ])('loads again after %s, and ignores responses for the old state', async (_title, fault) => {
    const { faults, follower, requests } = connect();
    faults.read = [part(0, 1), fault, part(7, 8), part(8, 9)];
    const old = follower.current;
    await cluster.until(follower.read('read'));
    expect([requests.map(({ offset }) => offset), follower.take(old, EMPTY)]).toEqual([[0, 1, 0, 8], false]);
  });

  test.each([
    ['read', 2],
    ['take-turn', 2],
    ['poll', 12],
  ] as const)('gives up a lost %s after %i simulated seconds', async (kind, seconds) => {
    const { client, faults, follower } = connect();
    await cluster.until(follower.read('read'));
    faults[kind] = [() => {}];
    const startedMs = client.nowMs;
    expect(await outcomeOf(follower.read(kind))).toMatch(/^transient 50002/);
    expect(Math.round((client.nowMs - startedMs) / 1_000)).toBe(seconds);
  });
});

describe('the topic', () => {
  const imageWith = (fields: object) => changed(real.metadata.image, fields);
  const controller =
    (errorCode: ErrorCode, seen: unknown[] = []) =>
    (request: unknown, done: (results: object[]) => void) => {
      seen.push(request);
      done([{ errorCode, errorMessage: 'reason' }]);
    };

  test.each([
    ['NONE', /^done/, /^done/],
    ['REQUEST_TIMED_OUT', /^transient/, /^transient/],
    ['NOT_CONTROLLER', /^transient/, /^transient/],
    ['INVALID_REPLICATION_FACTOR', /^done/, /^final 50001 _schemas cannot be created: reason/],
  ] as const)('is sought and created with the response %s', async (name, found, created) => {
    const seen: unknown[] = [];
    const { topic } = connect(
      { image: imageWith({ topicsByName: new Map() }), createTopics: controller(ErrorCode[name], seen) },
      { peers: {} },
    );
    expect(await outcomeOf(topic.find())).toMatch(found);
    expect(await outcomeOf(topic.create())).toMatch(created);
    expect(seen).toMatchObject([
      { validateOnly: true, isAutomatic: false },
      { validateOnly: false, isAutomatic: true },
    ]);
  });

  test.each([
    [false, /^transient .*lacks the current metadata/],
    [true, /^done/],
  ])('exists on the controller; its metadata arrives meanwhile: %s', async (arrives, expected) => {
    const metadata = {
      image: imageWith({ topicsByName: new Map() }),
      createTopics: controller(ErrorCode.TOPIC_ALREADY_EXISTS),
    };
    const found = connect(metadata, { peers: {} }).topic.find();
    if (arrives) metadata.image = real.metadata.image;
    expect(await outcomeOf(found)).toMatch(expected);
  });

  test('needs no controller if it is known, or absent from a single broker', async () => {
    const seen: unknown[] = [];
    const createTopics = controller(ErrorCode.NONE, seen);
    const known = connect({ createTopics }, { peers: {} }).topic;
    const { topic } = connect(
      { createTopics, image: imageWith({ topicsByName: new Map(), brokers: new Map() }) },
      { peers: null },
    );
    topic.checkIsOn();
    await topic.secure();
    expect([await known.find(), await topic.find(), topic.batchSizeBytesMax, seen]).toEqual([
      known.image!.id,
      null,
      known.batchSizeBytesMax,
      [],
    ]);
  });

  test('takes no write until its wrong settings are corrected', async () => {
    const seen: unknown[] = [];
    const image = connect().topic.image!;
    const wrong = changed(image, { configs: new Map(image.configs).set('write.caching', 'true') });
    const store = await connect({
      image: imageWith({ topicsByName: new Map([['_schemas', wrong]]) }),
      alterConfigs: controller(ErrorCode.POLICY_VIOLATION, seen),
    }).open();
    expect(await outcomeOf(store.write(setAlias('a')))).toBe(
      'final 50001 _schemas cannot be given write.caching=false: reason',
    );
    expect(seen[0]).toMatchObject({
      validateOnly: false,
      resources: [{ replacesAll: false, changes: [{ name: 'write.caching' }] }],
    });
  });

  test.each([
    ['[]', /^done/, 1],
    ['null', /^transient .*still loading/, 2],
    ['["g"]', /^final .*"g" has members/, 2],
    [null, /^done/, 2],
  ])(
    'when a peer reports the groups %s, two checks end as %s after %i requests',
    async (groups, expected, count) => {
      let asked = 0;
      const request = (...all: ((error: Error | null, bytes?: Buffer) => void)[]) => {
        asked++;
        if (groups === null) all.at(-1)!(new Error('down'));
        else all.at(-1)!(null, Buffer.from(groups));
      };
      const { topic } = connect(
        {
          image: imageWith({
            brokers: new Map([
              [0, {}],
              [2, {}],
            ]),
          }),
        },
        { peers: { request } },
      );
      for (let round = 0; round < 2; round++)
        expect(await outcomeOf(topic.checkIsOnlyRegistry())).toMatch(expected);
      expect(asked).toBe(count);
    },
  );
});

describe('the store', () => {
  test('of a stopping broker sends nothing', async () => {
    const { open, requests } = connect({}, { isClosed: true });
    const store = await open();
    expect([await outcomeOf(store.catchUp()), requests]).toEqual(['final 50001 The broker is stopping', []]);
  });

  test.each([
    ['without records', NOTHING, /^done/, 0, 1],
    ['of the largest size', setAlias('x'.repeat(2_000)), /^done/, 1, 0],
    ['of one more byte', setAlias('x'.repeat(2_001)), /^final 42209/, 0, 1],
  ])('ends the turn of a write %s', async (_title, command, expected, appends, passes) => {
    const { open, sent } = connect();
    expect(await outcomeOf((await open()).write(command))).toMatch(expected);
    expect([sent('append').length, sent('pass').length]).toEqual([appends, passes]);
  });

  test.each<[string, Fault, number, number]>([
    ['a lost request', () => {}, 2, 0],
    ['a response without the batch', failWith(ErrorCode.NONE), 2, 0],
    ['a lost response', (request) => deliver(request, () => {}), 1, 1],
  ])('appends the same bytes once after %s', async (_title, fault, appends, passes) => {
    const { faults, open, sent } = connect();
    const store = await open();
    const { offset } = store.metrics();
    faults.append = [fault];
    await cluster.until(store.write(setAlias('b')));
    const batches = sent('append').map((request) => request.batches);
    expect([batches, sent('pass').length, store.metrics().offset]).toEqual([
      Array(appends).fill(batches[0]),
      passes,
      offset + 1,
    ]);
  });

  test.each([
    [true, 'other'],
    [false, 'own'],
  ])('knows its batch among those of another broker; it has arrived: %s', async (arrives, alias) => {
    const { faults, open } = connect();
    const [store, other] = [await open(), await connect().open()];
    faults.append = [
      (request) => {
        if (arrives) deliver(request, () => {});
        void other.write(setAlias('other'));
      },
    ];
    await cluster.until(store.write(setAlias('own')));
    expect(store.state.config('s')!.alias).toBe(alias);
  });

  test('does not decide a write again on a log that was loaded anew', async () => {
    const { faults, open } = connect();
    faults.append = [failWith(ErrorCode.OFFSET_OUT_OF_RANGE)];
    expect(await outcomeOf((await open()).write(setAlias('c')))).toMatch(/^final 50001 .*may or may not/);
  });

  test('doubles the pause between attempts from 2 up to 100 ms', async () => {
    const { client, faults, open } = connect();
    const store = await open();
    const times: number[] = [];
    faults.read = Array<Fault>(9).fill((request, respond) => {
      times.push(client.nowMs);
      failWith(ErrorCode.NOT_ENOUGH_REPLICAS)(request, respond);
    });
    await cluster.until(store.catchUp());
    expect(times.slice(1).map((time, at) => Math.round(time - times[at]!))).toEqual([
      2, 4, 8, 16, 32, 64, 100, 100,
    ]);
  });

  test('starts the next read only after the last, and shares it', async () => {
    const { faults, open, requests, sent } = connect();
    const store = await open();
    requests.length = 0;
    faults.read = [() => {}];
    const reads = [];
    for (let count = 0; count < 3; count++) {
      reads.push(store.catchUp());
      await cluster.pass(10);
    }
    expect([sent('read').length, new Set(reads).size]).toEqual([1, 2]);
    await cluster.until(Promise.all(reads));
  });

  test.each([
    ['NONE', true, 'poll'],
    ['NOT_ENOUGH_REPLICAS', false, 'read read poll'],
  ] as const)(
    'polls at once after loading, and pauses after an empty poll with %s',
    async (name, isUp, next) => {
      const { faults, open, requests } = connect();
      const kinds = () =>
        requests
          .splice(0)
          .map(({ kind }) => kind)
          .join(' ');
      faults.poll = [
        ({ leaderEpoch }, respond) => respond({ ...EMPTY, leaderEpoch, errorCode: ErrorCode[name] }),
      ];
      const store = await open();
      expect([kinds(), store.metrics().isUp]).toEqual(['read read poll', isUp]);
      await cluster.pass(300);
      expect(kinds()).toBe('');
      await cluster.pass(800);
      expect([kinds(), store.metrics().isUp]).toEqual([next, true]);
    },
  );

  test('ends the turn of a write to a mirrored topic', async () => {
    const original = connect().topic.image!;
    const mirrored = changed(original, { configs: new Map(original.configs).set('mirror.name', 'm') });
    const { open, sent } = connect({
      image: changed(real.metadata.image, { topicsByName: new Map([['_schemas', mirrored]]) }),
    });
    expect(await outcomeOf((await open()).write(setAlias('a')))).toMatch(/^final 42205 .*promote m$/);
    expect([sent('append').length, sent('pass').length]).toEqual([0, 1]);
  });

  test('logs a problem again if it returns after a recovery', async () => {
    const wide = changed(connect().topic.image!, { partitions: [{}, {}] });
    const broken = changed(real.metadata.image, { topicsByName: new Map([['_schemas', wide]]) });
    const metadata = { image: broken };
    await connect(metadata).open();
    for (const image of [real.metadata.image, broken]) {
      metadata.image = image;
      await cluster.pass(11_000);
    }
    expect(cluster.running[0]!.lines.filter((line) => line.includes('has 2 partitions'))).toHaveLength(2);
  });
});

test.each([
  ['is replaced by another with the same epochs', 'b', 'b'],
  ['is unchanged', 'a', 'same state'],
])('after an interruption, the follower notices whether the log %s', async (_title, alias, expected) => {
  const { faults, follower } = connect();
  const logWith = (name: string): Fault[] =>
    Array(4).fill(({ offset }: LogRequest, respond: Respond) =>
      respond({ ...EMPTY, highWatermark: 1, batches: offset === 0 ? batchAt(0, name) : NO_BATCHES }),
    );
  faults.read = logWith('a');
  await cluster.until(follower.read('read'));
  const before = follower.current;
  faults.read = [failWith(ErrorCode.NOT_LEADER_OR_FOLLOWER), ...logWith(alias)];
  await outcomeOf(follower.read('read'));
  await cluster.until(follower.read('read'));
  const { current } = follower;
  expect(current === before ? 'same state' : current.state.config('s')?.alias).toBe(expected);
});
