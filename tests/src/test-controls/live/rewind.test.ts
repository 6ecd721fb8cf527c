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
import type { Cluster } from '../../../../src/client/cluster';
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
      expect(await restore(site)).toEqual([0]);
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
      if (change === 'enlarged') {
        const request = {
          topics: [{ name: 'other', count: 2, assignments: null }],
          validateOnly: false,
          timeoutMs: 1_000,
        };
        await operations.run('grow', (done) => operations.metadata.createPartitions(request, done));
      } else {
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
