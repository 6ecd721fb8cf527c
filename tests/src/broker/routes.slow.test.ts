// Requests that broker 1 passes on to node 0, which leads every partition. The test plays the other end of the link.
import { ErrorCode } from '../../../protocol';
import { deadLetterRoute, deadLettersCall } from '../../../src/broker/dead-letter-route';
import { RoutedOffsets } from '../../../src/broker/routed-offsets';
import { BrokerWorld } from '../../support/broker-world';
import { textBatch } from '../../support/fixtures';
import { MovingCluster } from '../../support/moving-cluster';
import { peerGroup } from './peer-group';

const request = { groupId: 'g', topics: null, memberId: null, memberEpoch: -1, requireStable: false };
const unavailable = { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, topics: [] };
const fetchFrom = (offsets: Pick<RoutedOffsets, 'fetchOffsets'>) =>
  new Promise((resolve) => offsets.fetchOffsets(request, resolve));
let cluster: MovingCluster;
const services = () => cluster.broker(1).services;

beforeAll(async () => {
  cluster = await MovingCluster.with([[0]], {
    nodeIds: [0, 1],
    config: {
      'offsets.topic.num.partitions': '1',
      'offsets.topic.replication.factor': '1',
      'cluster.drained.brokers': '1',
    },
  });
});

test('all offsets of a group are fetched from node 0', async () => {
  expect(await cluster.until(fetchFrom(services().routedOffsets))).toEqual({ errorCode: 0, topics: [] });
});

test.each([
  [ErrorCode.GROUP_ID_NOT_FOUND, 0],
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 10],
])('a fetch of offsets that gets error %d is retried for %d s', async (errorCode, seconds) => {
  const { peersOf, respondWith, scheduler } = peerGroup(2, cluster.world.scheduler);
  respondWith(0, 'offsets.fetch', { errorCode, topics: [] });
  const startMs = scheduler.nowMs;
  expect(await cluster.until(fetchFrom(new RoutedOffsets(services, peersOf(1))))).toEqual({
    errorCode,
    topics: [],
  });
  expect(Math.round((scheduler.nowMs - startMs) / 1_000)).toBe(seconds);
});

test('offsets are unavailable at once after the stop', async () => {
  const single = new BrokerWorld();
  const { routedOffsets } = (await single.start()).services;
  await single.until(fetchFrom(routedOffsets));
  await single.stop();
  const done = jest.fn();
  routedOffsets.fetchOffsets(request, done);
  expect(done.mock.calls).toEqual([[unavailable]]);
});

test('offsets are unavailable if their topic cannot be created', async () => {
  const single = new BrokerWorld({ config: { 'cordoned.log.dirs': '*' } });
  expect(await single.until(fetchFrom((await single.start()).services.routedOffsets))).toEqual(unavailable);
});

test.each([
  [[0, 0], 0, ErrorCode.NONE],
  [[0, 7], 10_500, ErrorCode.REQUEST_TIMED_OUT],
  [[0, 0], 11_500, ErrorCode.NETWORK_EXCEPTION],
  [[0, 0, 0], 0, ErrorCode.NETWORK_EXCEPTION],
])('dead letters that get the response %j after %d ms end with error %d', (bytes, delayMs, errorCode) => {
  const { peersOf, respondWith, scheduler } = peerGroup(2);
  respondWith(0, deadLettersCall.name, Buffer.from(bytes), delayMs);
  const done = jest.fn();
  deadLetterRoute(services, peersOf(1)).append(cluster.topic.id, 0, textBatch('a=1'), done);
  scheduler.advance(12_000);
  expect(done.mock.calls).toEqual([[errorCode]]);
});
