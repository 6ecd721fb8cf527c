import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../../../../protocol';
import { commitOffsets } from '../../../../../src/client/admin/groups';
import { Cluster, parseBootstrap } from '../../../../../src/client/cluster';
import { Broker } from '../../../../../src/embedded';
import { ConsoleClient } from '../../../../support/console-client';
import { joiningStreams } from '../../../../support/streams-members';
import { waitUntil } from '../../../../support/wait';

const HOUR_MS = 3_600_000;

let broker: Broker;
let api: ConsoleClient;
let cluster: Cluster;

beforeAll(async () => {
  broker = await Broker.start({ adminPort: 0, config: { 'group.streams.initial.rebalance.delay.ms': '0' } });
  api = new ConsoleClient(broker.adminPort!);
  cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'app',
    timeoutMs: 30_000,
  });
});

afterAll(async () => {
  await cluster.close();
  await broker.stop();
});

/** One record for each age, in partition 0. */
async function createTopic(topic: string, agesMs: readonly number[]): Promise<void> {
  const { nowMs } = await api.call('session', {});
  await api.call('topic/create', { topic, partitions: 1 });
  const lines = agesMs.map((ageMs) => JSON.stringify({ value: 'x', timestamp: nowMs - ageMs })).join('\n');
  await api.call('produce', { topic, lines });
}

const listed = async (name: string) =>
  (await api.call('groups', {})).groups.find(({ group }) => group === name)!;
const hoursOf = ({ lagMs }: { lagMs: number | null }): number | null =>
  lagMs === null ? null : Math.round(lagMs / HOUR_MS);

test('the list and the page agree on the lag in records and time, also after records were deleted', async () => {
  await createTopic('aged', [3 * HOUR_MS, 2 * HOUR_MS, HOUR_MS]);
  await commitOffsets(cluster, 'slow', [{ topic: 'aged', partition: 0, offset: 1 }]);
  const lags = async () =>
    [await listed('slow'), await api.call('group', { group: 'slow' })].map((one) => [one.lag, hoursOf(one)]);
  expect(await lags()).toEqual(Array(2).fill([2, 2]));
  await api.call('topic/empty', { topic: 'aged' });
  expect(await lags()).toEqual(Array(2).fill([0, 0]));
  expect((await api.call('topic', { topic: 'aged' })).groups).toEqual([
    { group: 'slow', lag: 0, isLagEstimate: false },
  ]);
  await api.call('group/delete', { group: 'slow' });
  expect(await listed('slow')).toBeUndefined();
});

test('a client is listed with its library and the address that it was told', async () => {
  await cluster.describe([]);
  expect((await api.call('clients', {})).clients).toMatchObject([
    {
      clientId: 'app',
      software: expect.stringMatching(/^pyralog\S* \d/),
      advertised: [broker.bootstrapServers],
    },
  ]);
});

test('a list with more positions than one request may read is completed by the next', async () => {
  const offsets = Array.from({ length: 210 }, (_, at) => at);
  await createTopic(
    'shared',
    offsets.map(() => HOUR_MS),
  );
  await Promise.all(
    offsets.map((offset) =>
      commitOffsets(cluster, `many-${offset}`, [{ topic: 'shared', partition: 0, offset }]),
    ),
  );
  const unknown = async () => (await api.call('groups', {})).groups.filter((one) => hoursOf(one) !== 1);
  expect(await unknown()).toMatchObject(Array(10).fill({ lagMs: null, isLagMsPartial: true }));
  expect(await unknown()).toEqual([]);
});

test('an offset reset takes a time, and a share group has lag in records and time', async () => {
  await createTopic('jobs', [3 * HOUR_MS, 2 * HOUR_MS, HOUR_MS]);
  await heartbeat('share', 'workers', 'jobs', 'a', 0);
  await heartbeat('share', 'workers', 'jobs', 'a', -1);
  await api.call('group/reset', { group: 'workers', topic: 'jobs', to: '@-150m', execute: true });
  await waitUntil('the lag', async () => (await listed('workers')).lag === 2);
  expect([hoursOf(await listed('workers')), hoursOf(await api.call('group', { group: 'workers' }))]).toEqual([
    2, 2,
  ]);
});

/** Returns the member's epoch. Epoch 0 joins, and -1 leaves. */
async function heartbeat(
  type: string,
  groupId: string,
  topic: string,
  memberId: string,
  memberEpoch: number,
): Promise<number> {
  const connection = await cluster.coordinator(groupId);
  const common = { groupId, memberId, memberEpoch };
  const joining = <T>(fields: T) => (memberEpoch === 0 ? fields : {});
  const subscription = { subscribedTopicNames: [topic] };
  const response = await (type === 'consumer'
    ? connection.send(
        { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
        { ...common, ...joining({ ...subscription, rebalanceTimeoutMs: 60_000, topicPartitions: [] }) },
      )
    : type === 'share'
      ? connection.send(
          { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse },
          { ...common, subscribedTopicNames: null, ...joining(subscription) },
        )
      : connection.send(
          { request: StreamsGroupHeartbeatRequest, response: StreamsGroupHeartbeatResponse },
          {
            ...common,
            endpointInformationEpoch: 0,
            ...joining(joiningStreams(topic, groupId)),
          },
        ));
  expect([response.errorCode, response.errorMessage]).toEqual([0, null]);
  return response.memberEpoch;
}

test.each(['consumer', 'share', 'streams'])(
  'a live %s group shows its members and why it rebalanced',
  async (type) => {
    const [group, topic] = [`live-${type}`, `input-${type}`];
    await createTopic(topic, [0]);
    const epoch = await heartbeat(type, group, topic, 'a', 0);
    expect(await listed(group)).toMatchObject({ type, members: 1, lag: null });
    // Nothing is committed, which is not the same as up to date.
    expect(await api.call('group', { group })).toMatchObject({
      type,
      lag: null,
      members: [{ memberId: 'a', clientId: 'app' }],
    });
    if (type === 'consumer') expect(await listed(group)).toMatchObject({ topics: [topic], uncommitted: 1 });
    await api.call('topic/alter', { topic, partitions: 2 });
    await heartbeat(type, group, topic, 'a', epoch);
    await heartbeat(type, group, topic, 'b', 0);
    await heartbeat(type, group, topic, 'b', -1);
    await broker.test.advance('2m');
    await waitUntil('the session to end', async () => (await listed(group)).members === 0);
    if (type === 'consumer') {
      expect(await listed(group)).toMatchObject({ topics: [topic], uncommitted: 1 });
      expect((await api.call('group', { group })).partitions).toMatchObject([{ uncommitted: 1 }, { lag: 0 }]);
    }
    const messages = (await api.call('group', { group })).timeline.reverse().map(({ message }) => message);
    expect(
      messages.flatMap((message) => / rebalances after epoch \d+: (.*)\.$/.exec(message)?.[1] ?? []),
    ).toEqual([
      'a joined',
      expect.stringContaining('got more partitions'),
      'b joined',
      'b left',
      'a was removed, because its session has ended after 45000 ms without a heartbeat',
    ]);
    expect(messages.join()).toContain(' to 1 member.');
  },
);
