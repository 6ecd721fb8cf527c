import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  ErrorCode,
  HeartbeatRequest,
  HeartbeatResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  ListOffsetsRequest,
  ListOffsetsResponse,
} from '../../../../protocol';
import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { endOffsets, startOffsets } from '../../../../src/client/admin/offsets';
import { shareOffsets } from '../../../../src/client/admin/share-groups';
import { createTopic } from '../../../../src/client/admin/topics';
import { Cluster } from '../../../../src/client/cluster';
import { InProcessSocket } from '../../../../src/client/in-process-socket';
import { ResourceType } from '../../../../src/config/config-entry';
import { inProcessEndpoint } from '../../../../src/config/in-process-listener';
import { brokerCaller } from '../../../../src/security/principal';
import { type ControlledSite, fetchAt, heartbeat, joinShareGroup, onSite, produce } from './controlled-site';

const ORDERS = { topic: 'orders', partition: 0 };
const NOT_FETCHED = expect.stringMatching(/^Consumer "app".*has not fetched orders-0 again/);
const restore = (site: ControlledSite) => site.outcomeOf(site.controls.restore('saved'));

test.each<[string, unknown[], (app: Cluster, site: ControlledSite) => Promise<unknown>]>([
  ['polls', [3, NOT_FETCHED], (app) => fetchAt(app, [1])],
  ['may have read past its last fetch offset', [3, NOT_FETCHED], (app) => fetchAt(app, [0])],
  ['only inspects the log', [0], (app) => fetchAt(app, [1], { maxWaitMs: 0 })],
  ['has paused', [0, NOT_FETCHED], (app, site) => fetchAt(app, [1]).then(() => site.pass(1_100))],
  [
    'polls slowly',
    [3, NOT_FETCHED],
    (app, site) => fetchAt(app, [1], { maxWaitMs: 500 }).then(() => site.pass(1_100)),
  ],
  [
    'has a unique client id',
    [0],
    async (app) => {
      await (await app.any()).send(
        { request: ApiVersionsRequest, response: ApiVersionsResponse },
        { clientSoftwareName: 'apache-kafka-java', clientSoftwareVersion: '1' },
      );
      await fetchAt(app, [1]);
    },
  ],
])('the wait and the warning for a consumer that %s and does not return', (_name, expected, consume) =>
  onSite(false, async (site) => {
    await site.controls.snapshot('saved');
    await site.once(produce);
    await consume(site.connect(), site);
    expect(await restore(site)).toEqual(expected);
    expect(await restore(site)).toEqual([0]);
  }),
);

test.each<[number, number[], number]>([
  [-1, [], 0],
  [0, [1], 3],
  [0, [0], 0],
])(
  'with session epoch %d and the forgotten partitions %j, an omitted partition is awaited for %d s',
  (sessionEpoch, partitions, seconds) =>
    onSite(false, async (site) => {
      const app = site.connect();
      await site.controls.snapshot('saved');
      await site.once(produce);
      await fetchAt(app, [1], { sessionEpoch });
      await fetchAt(app, [], { forgottenTopicsData: [{ topic: 'orders', partitions }] });
      await site.pass(1_100);
      await fetchAt(app, []);
      expect(await restore(site)).toEqual([seconds, NOT_FETCHED]);
    }),
);

test('a consumer whose position is still valid is not awaited', () =>
  onSite(false, async (site) => {
    await site.once(produce);
    await site.controls.snapshot('saved');
    await fetchAt(site.connect(), [1, 0]);
    expect(await restore(site)).toEqual([0]);
  }));

test('a stale position outlives two resets, and its consumer continues where the log ended after them', () =>
  onSite(false, async (site) => {
    await site.operations.deleteTopics(site.operations.topics());
    await site.create('orders', 2);
    await site.create('unused');
    await site.once(produce);
    await fetchAt(site.connect(), [1, 0]);
    expect(await site.outcomeOf(site.controls.reset())).toEqual([
      3,
      expect.stringContaining('consumers ("app" at 192.0.2.9),'),
      NOT_FETCHED,
    ]);
    await site.controls.reset();
    expect(site.topic('unused')).toBeUndefined();
    await site.once(produce);
    const app = site.connect();
    const list = async (versionMax: number, timestamp: number) => {
      const { topics } = await (await app.any()).send(
        { request: ListOffsetsRequest, response: ListOffsetsResponse, versionMax },
        { replicaId: -1, topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp }] }] },
      );
      return topics[0]!.partitions[0]!.offset;
    };
    expect(await list(5, -1)).toBe(1);
    expect(await fetchAt(app, [1, 0])).toEqual([ErrorCode.OFFSET_OUT_OF_RANGE, ErrorCode.NONE]);
    expect([await list(5, -1), await list(5, 2 ** 50)]).toEqual([0, -1]);
    expect([await fetchAt(app, [0]), await list(5, -1)]).toEqual([[ErrorCode.NONE], 1]);
  }));

test.each([
  [0, 'latest', 0],
  [1, 'earliest', 1],
  [2, 'earliest', 0],
  [2, 'latest', 1],
])(
  'in a restored log of one record, a group with offset %d and the policy %s continues at %d',
  (offset, policy, expected) =>
    onSite(false, async (site) => {
      await site.once(produce);
      await site.create('other');
      await site.controls.snapshot('uncommitted');
      await site.once((client) => commitOffsets(client, 'g', [{ ...ORDERS, offset }]));
      await site.controls.snapshot('saved');
      await site.controls.restore('uncommitted');
      const app = site.connect();
      await heartbeat(app);
      await heartbeat(site.connect('other'), { groupId: 'h', topics: ['other'] });
      await committedOffsets(app, 'g');
      await (policy === 'latest' ? endOffsets : startOffsets)(app, [ORDERS]);
      expect(await restore(site)).toEqual([0]);
      expect(await site.offsetsOf('g')).toEqual([`orders ${expected}`]);
    }),
);

test('a share group starts at the end by default, and keeps a restored offset', () =>
  onSite(false, async (site) => {
    for (let round = 0; round < 2; round++) {
      await site.once(produce);
      await site.controls.snapshot('saved');
      await joinShareGroup(site.connect());
      expect(await restore(site)).toEqual(round === 0 ? [0] : [6, expect.stringContaining('has lag 1')]);
      expect(await site.once((client) => shareOffsets(client, 'g'))).toMatchObject([{ offset: 1 }]);
    }
  }));

test.each(['created again', 'enlarged'])(
  'a restore warns only the consumers of a topic that was %s',
  (change) =>
    onSite(false, async (site) => {
      const { operations } = site;
      await site.create('other');
      await site.controls.snapshot('saved');
      if (change === 'enlarged') await site.grow('other', 2);
      else {
        await operations.deleteTopics([site.topic('other')!]);
        await site.create('other');
      }
      await heartbeat(site.connect(), { topics: ['other'] });
      await heartbeat(site.connect('member'), { groupId: 'h' });
      await fetchAt(site.connect('reader'), [0]);
      expect(await restore(site)).toEqual([
        0,
        expect.stringMatching(/"app".*other has another id or fewer partitions/),
      ]);
    }),
);

test.each([
  ['reset', false, true, []],
  ['restore', false, true, []],
  ['reset', false, false, ['cleanup.policy']],
  ['restore', false, false, ['cleanup.policy']],
  ['restore', true, false, ['cleanup.policy']],
] as const)(
  'after %s (live clients: %s, marked setup: %s), the topic of an open consumer has the settings %j',
  (command, isLive, isMarked, keys) =>
    onSite(isLive, async (site) => {
      if (isMarked) await site.controls.endSetup();
      await site.controls.snapshot('before');
      await site.create('stock', 3);
      await site.set({ type: ResourceType.topic, name: 'stock' }, 'cleanup.policy', 'compact');
      await heartbeat(site.connect(), { topics: ['stock'] });
      const result = await site.controls[command]('before');
      const { configs, partitions } = site.topic('stock')!;
      expect([partitions.length, [...configs.keys()]]).toEqual([3, keys]);
      expect(JSON.stringify(result ?? {}).includes('without its settings (cleanup.policy)')).toBe(isMarked);
    }),
);

test('a kept topic that a client deletes gets a new id', () =>
  onSite(false, async (site) => {
    const { id } = site.topic('orders')!;
    await heartbeat(site.connect());
    await site.controls.reset();
    expect(site.topic('orders')!.id).toBe(id);
    await (await site.connect().any()).send(
      { request: DeleteTopicsRequest, response: DeleteTopicsResponse, versionMax: 5 },
      { topicNames: ['orders'], timeoutMs: 1_000 },
    );
    await site.create('orders');
    expect(site.topic('orders')!.id).not.toBe(id);
  }));

test.each<[number, number, unknown[]]>([
  [1, 1, [1]],
  [0, 1, [12, expect.stringMatching(/^Group g has not formed again within 12 s.*"app"/)]],
  [1, 2, [12, expect.stringMatching(/^Group g/)]],
])(
  'with live clients, a restore waits for a group of which %d of %d members return',
  (returning, count, expected) =>
    onSite(true, async (site) => {
      await site.controls.snapshot('saved');
      for (let at = 0; at < count; at++) await heartbeat(site.connect(), { memberId: `m${at}` });
      const restoring = restore(site);
      await site.pass(1_000);
      await heartbeat(site.connect('other'), { groupId: 'h' });
      if (returning > 0) await heartbeat(site.connect(), { memberId: 'm0' });
      expect(await restoring).toEqual(expected);
    }),
);

test.each([
  [5, '"c4" at 192.0.2.9), which'],
  [7, '"c4" at 192.0.2.9 and 2 more), which'],
])('a warning names five of %d consumers', (count, expected) =>
  onSite(false, async (site) => {
    for (let at = 0; at < count; at++) await fetchAt(site.connect(`c${at}`), [0]);
    expect(await site.controls.reset()).toEqual({ warnings: [expect.stringContaining(expected)] });
  }),
);

test('a classic member no longer counts after any version of LeaveGroup', () =>
  onSite(false, async (site) => {
    for (const versionMax of [2, 3, null]) {
      const coordinator = await site.connect(versionMax === null ? 'staying' : 'leaving').coordinator('g');
      const [groupId, memberId] = ['g', `m${versionMax}`];
      await coordinator.send(
        { request: HeartbeatRequest, response: HeartbeatResponse },
        { groupId, memberId, generationId: 1 },
      );
      if (versionMax !== null)
        await coordinator.send(
          { request: LeaveGroupRequest, response: LeaveGroupResponse, versionMax },
          versionMax < 3 ? { groupId, memberId } : { groupId, members: [{ memberId }] },
        );
    }
    expect(await site.controls.reset()).toEqual({
      warnings: [expect.stringContaining('("staying" at 192.0.2.9)')],
    });
  }));

test('clients inside the process end with their broker, so nothing is kept for them', () =>
  onSite(false, async (site) => {
    const inside = new Cluster({
      bootstrap: [inProcessEndpoint(1)],
      clientId: 'http',
      timeoutMs: 20_000,
      clock: site.operations.services.host.monotonic,
      dial: () => InProcessSocket.open((stream) => site.brokers[0]!.connect(1, stream, brokerCaller)),
    });
    await site.create('mixed');
    await heartbeat(site.connect(), { groupId: 'h', topics: ['mixed'] });
    await heartbeat(inside, { groupId: 'h', memberId: 'inside', topics: ['mixed'] });
    await heartbeat(inside);
    await fetchAt(inside, [0]);
    await site.controls.reset();
    expect(site.operations.topics().map(({ name }) => name)).toEqual(['mixed']);
  }));

test('a consumer that has not returned within 15 s is forgotten, with the id of its topic', () =>
  onSite(false, async (site) => {
    const { id } = site.topic('orders')!;
    await site.once(produce);
    await fetchAt(site.connect(), [1]);
    await site.controls.reset();
    await site.pass(15_000);
    await site.controls.reset();
    await site.create('orders');
    await site.once(produce);
    expect(site.topic('orders')!.id).not.toBe(id);
    expect(await fetchAt(site.connect(), [1])).toEqual([ErrorCode.NONE]);
  }));

test('a consumer of a stopped node may have read to any offset', () =>
  onSite(false, async (site) => {
    await site.controls.snapshot('saved');
    await fetchAt(site.connect(), [0]);
    await site.controls.stopNode(1);
    await restore(site);
    await site.once(produce);
    expect(await fetchAt(site.connect(), [1])).toEqual([ErrorCode.OFFSET_OUT_OF_RANGE]);
  }));

test.each<[string, number, number[], unknown[]]>([
  ['polls and continues', 0, [1, 0], [3]],
  ['polls and gives up', 0, [1], [4, expect.stringMatching(/"app".*got OFFSET_OUT_OF_RANGE for orders-0/)]],
  ['had paused', 1_100, [1], [3]],
])('the wait for an absent consumer and a rejected one that %s', (_name, pauseMs, offsets, expected) =>
  onSite(false, async (site) => {
    await site.controls.snapshot('saved');
    await site.once(produce);
    await fetchAt(site.connect(), [1]);
    await site.pass(pauseMs);
    await fetchAt(site.connect('absent'), [1]);
    const restoring = restore(site);
    await site.pass(1_000);
    const app = site.connect();
    for (const offset of offsets) await fetchAt(app, [offset]);
    expect(await restoring).toEqual([...expected, expect.stringMatching(/"absent".*has not fetched/)]);
  }),
);

test('a reader of a partition that the snapshot lacks gets a warning', () =>
  onSite(false, async (site) => {
    await site.controls.snapshot('saved');
    await site.grow('orders', 2);
    await fetchAt(site.connect(), [0, 0]);
    expect(await restore(site)).toEqual([
      0,
      'Consumer "app" at 192.0.2.9 may miss records: topic orders has another id or fewer partitions now',
    ]);
  }));

test('a restore succeeds with a warning if the topic of a consumer cannot be created', () =>
  onSite(false, async (site) => {
    await site.create('a.b');
    await site.controls.snapshot('saved');
    await site.operations.deleteTopics([site.topic('a.b')!]);
    await site.create('a_b');
    await heartbeat(site.connect(), { topics: ['a_b'] });
    expect(await restore(site)).toEqual([
      0,
      expect.stringMatching(/"app".*cannot create topic a_b: .*existing topic 'a.b'/),
    ]);
    expect(site.topic('__consumer_offsets')).toBeUndefined();
  }));

test('a topic of a snapshot cannot be created again, though an earlier reset has kept it', () =>
  onSite(false, async (site) => {
    await site.controls.snapshot('saved');
    await fetchAt(site.connect(), [0]);
    await site.controls.reset();
    await restore(site);
    await expect(site.create('orders')).rejects.toThrow('already exists');
  }));

test('a kept topic that is replaced gets a new id, even if the new settings are rejected at first', () =>
  onSite(false, async (site) => {
    const { id } = site.topic('orders')!;
    await fetchAt(site.connect(), [0]);
    await site.controls.reset();
    const topic = { name: 'orders', partitions: 1, replicationFactor: 0, configs: [] };
    await expect(createTopic(site.connect(), topic, false)).rejects.toMatchObject({
      code: 'INVALID_REPLICATION_FACTOR',
    });
    await site.create('orders');
    expect(site.topic('orders')!.id).not.toBe(id);
  }));

test('a share group keeps the restored offset 0', () =>
  onSite(false, async (site) => {
    for (let round = 0; round < 2; round++) {
      await site.controls.snapshot('saved');
      await joinShareGroup(site.connect());
      await restore(site);
      await site.once(produce);
    }
    expect(await site.once((client) => shareOffsets(client, 'g'))).toMatchObject([{ offset: 0 }]);
  }));

test('a share group that had not fetched before the snapshot starts at its end', () =>
  onSite(false, async (site) => {
    await site.once(produce);
    await joinShareGroup(site.connect());
    await site.pass(500);
    await site.controls.snapshot('saved');
    expect(await restore(site)).toEqual([0]);
    expect(await site.once((client) => shareOffsets(client, 'g'))).toMatchObject([{ offset: 1 }]);
  }));

test('a restore stops waiting for a group when its last member leaves', () =>
  onSite(true, async (site) => {
    await site.controls.snapshot('saved');
    await heartbeat(site.connect(), { topics: ['missing'] });
    const restoring = restore(site);
    await site.pass(1_000);
    await heartbeat(site.connect(), { memberEpoch: -1 });
    expect(await restoring).toEqual([1]);
  }));

test('a restore does not wait for a member that had ended without leaving', () =>
  onSite(true, async (site) => {
    await site.controls.snapshot('saved');
    await site.once((client) => heartbeat(client, { memberId: 'ended' }));
    await heartbeat(site.connect());
    const restoring = restore(site);
    await site.pass(1_000);
    await heartbeat(site.connect());
    expect(await restoring).toEqual([1]);
  }));

test.each<[string, (site: ControlledSite) => Promise<unknown>]>([
  ['its node has stopped', (site) => site.controls.stopNode(1)],
  ['its session has ended', (site) => site.controls.advance('1m')],
  [
    'it has joined again without a topic',
    (site) => site.controls.reset().then(() => heartbeat(site.connect(), { topics: ['missing'] })),
  ],
])('a reset keeps the topic of a member after %s', (_name, disturb) =>
  onSite(false, async (site) => {
    await heartbeat(site.connect());
    await disturb(site);
    await site.controls.reset();
    expect(await site.offsetsOf('g')).toEqual(['orders 0']);
    expect(site.lines).toContainEqual(expect.stringMatching(/^reset restarted the broker under/));
  }),
);

test('a consumer that returns during the restart waits until its topic exists again', () =>
  onSite(false, async (site) => {
    await fetchAt(site.connect(), [0]);
    const restart = site.restart.bind(site);
    let fetching: Promise<number[]> | undefined;
    site.restart = async (change) => {
      await restart(change);
      fetching = fetchAt(site.connect(), [0]);
      await site.pass(100);
    };
    await site.controls.reset();
    expect(await fetching).toEqual([ErrorCode.NONE]);
  }));

test('a full disk is still full after a restore', () =>
  onSite(false, async (site) => {
    await site.controls.snapshot('saved');
    site.controls.fault({ disk: 'full' });
    await restore(site);
    expect(site.operations.services.diskProblem()).toMatch(/full|space/);
  }));

test('a connection that already reads a partition is not taken for an absent consumer with its client id', () =>
  onSite(false, async (site) => {
    await site.once(produce);
    for (let count = 0; count < 2; count++) await fetchAt(site.connect(), [1]);
    await site.controls.reset();
    await site.once(produce);
    const app = site.connect();
    expect(
      [await fetchAt(app, [0]), await fetchAt(app, [1]), await fetchAt(site.connect(), [1])].flat(),
    ).toEqual([ErrorCode.NONE, ErrorCode.NONE, ErrorCode.OFFSET_OUT_OF_RANGE]);
  }));

test('a snapshot waits for the disk operations in progress', () =>
  onSite(false, async (site) => {
    site.controls.fault({ disk: 'slow', delay: '1s', times: 1 });
    const producing = site.once(produce);
    await site.pass(50);
    expect(await site.outcomeOf(site.controls.snapshot('saved').then(() => undefined))).toEqual([1]);
    await producing;
  }));

test('a restore on three nodes returns when its records are committed again', () =>
  onSite(
    false,
    async (site) => {
      await site.create('wide', 12);
      for (let partition = 0; partition < 12; partition++)
        await site.controls.sendRecord({ topic: 'wide', partition, value: 'a' });
      await site.controls.snapshot('saved');
      await site.controls.restore('saved');
      expect(site.controls.logsWithRecords('wide').map(({ endOffset }) => endOffset)).toEqual(
        Array(12).fill(1),
      );
    },
    [1, 2, 3],
  ));
