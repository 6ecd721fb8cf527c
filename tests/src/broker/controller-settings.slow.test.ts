// Controllers and brokers with different files. The scenario `different-files` compares the same with Kafka.

import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  errorName,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import { ControllerSettings } from '../../../src/broker/controller-settings';
import { defaultBrokerConfig, loadBrokerConfig } from '../../../src/config/broker-config';
import { automaticTopic } from '../../../src/metadata/internal-topics';
import { lineLogger } from '../../support/fixtures';
import { decodeReply, MemoryClient } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { peerGroup } from './peer-group';

type Settings = Record<string, string>;

/** Node 1 is the controller; brokers 2 and 3 have the topic `t`. */
const start = (controller: Settings, brokers: Settings = {}): Promise<MovingCluster> =>
  MovingCluster.with([[2, 3]], {
    nodeIds: [1, 2, 3],
    config: {
      'controller.quorum.voters': '1@10.0.0.1:9093',
      'controller.listener.names': 'CONTROLLER',
      'replication.factor.clamp': 'false',
    },
    configOf: (nodeId) =>
      nodeId === 1
        ? {
            'process.roles': 'controller',
            listeners: 'CONTROLLER://:9093',
            'default.replication.factor': '1',
            ...controller,
          }
        : { 'process.roles': 'broker', ...brokers },
  });

const autoCreate = async (cluster: MovingCluster) =>
  (await cluster.request(2, MetadataRequest, MetadataResponse, 12, { topics: [{ name: 'new' }] })).topics[0]!;

test.each<[Settings, number[]]>([
  [{ 'num.partitions': '3', 'default.replication.factor': '2' }, [2, 2, 2]],
  [{ 'default.replication.factor': '2' }, [2, 2]],
  [{ 'num.partitions': '1' }, [1]],
])('brokers with %j auto-create partitions with %j replicas', async (brokers, counts) => {
  const { partitions } = await autoCreate(await start({ 'num.partitions': '2' }, brokers));
  expect(partitions.map(({ replicaNodes }) => replicaNodes.length)).toEqual(counts);
});

test('with too few brokers for an auto-created topic, the client retries and the log has the reason once', async () => {
  const cluster = await start({}, { 'default.replication.factor': '3' });
  await autoCreate(cluster);
  await cluster.pass(5_000);
  await autoCreate(cluster);
  expect(errorName((await autoCreate(cluster)).errorCode)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(
    cluster.node(2).lines.filter((line) => /^warn.*'new' could not be created/i.test(line)),
  ).toHaveLength(1);
});

test("brokers follow the controller's delete.topic.enable, also when it restarts with another value", async () => {
  const cluster = await start({ 'delete.topic.enable': 'false' }, { 'delete.topic.enable': 'true' });
  const remove = async (): Promise<string> => {
    const body = { topicNames: ['t'], timeoutMs: 10_000 };
    return errorName(
      (await cluster.request(2, DeleteTopicsRequest, DeleteTopicsResponse, 5, body)).responses[0]!.errorCode,
    );
  };
  expect(await remove()).toBe('TOPIC_DELETION_DISABLED');
  cluster.crash(1);
  await cluster.until(cluster.launch(1, { 'delete.topic.enable': 'true' }));
  await cluster.eventually(() => cluster.broker(2).services.config.deleteTopicEnabled);
  expect(await remove()).toBe('NONE');
});

test.each([
  ['2', '1'],
  ['1', '2'],
])(
  'of min.insync.replicas=%s on the controller and %s on brokers, the higher one applies',
  async (one, other) => {
    const cluster = await start({ 'min.insync.replicas': one }, { 'min.insync.replicas': other });
    expect(cluster.replicaOn(2)!.config.minInsyncReplicas).toBe(2);
  },
);

test.each([
  ['true', 3],
  ['false', 2],
])("with the controller's auto.leader.rebalance.enable=%s, broker %i leads", async (isEnabled, leaderId) => {
  const cluster = await start({
    'auto.leader.rebalance.enable': isEnabled,
    'leader.imbalance.check.interval.seconds': '1',
  });
  await cluster.move([3, 2]);
  await cluster.pass(3_000);
  expect(cluster.leaders).toEqual([leaderId]);
});

const exception = { 'max.connections.per.ip.overrides': '10.0.0.9:5' };

test.each([
  [{}, exception, 'NONE'],
  [exception, {}, 'INVALID_REQUEST'],
])(
  "an altered broker setting is checked against the broker's file: %j, %j",
  async (controller, brokers, error) => {
    const cluster = await start(controller, brokers);
    const configs = [{ name: 'max.connections.per.ip', configOperation: 0, value: '0' }];
    const { responses } = await cluster.request(
      2,
      IncrementalAlterConfigsRequest,
      IncrementalAlterConfigsResponse,
      1,
      {
        resources: [{ resourceType: 4, resourceName: '2', configs }],
        validateOnly: true,
      },
    );
    expect(errorName(responses[0]!.errorCode)).toBe(error);
  },
);

test('a controller listener neither lists nor serves the APIs of brokers', async () => {
  const cluster = await start({});
  const client = await MemoryClient.connect(cluster.world, 9093, '10.0.0.1');
  client.send(ApiVersionsRequest, 0, {});
  await cluster.eventually(() => client.frames.length > 0);
  const keys = decodeReply(ApiVersionsResponse, 0, client.frames[0]!).apiKeys.map(({ apiKey }) => apiKey);
  expect([0, 3, 10, 19, 60].filter((key) => keys.includes(key))).toEqual([19, 60]);
  client.send(MetadataRequest, 12, { topics: [] });
  await cluster.eventually(() => client.isClosed);
  expect(client.frames).toHaveLength(1);
});

test("a broker warns of a default that CreateTopics takes from the controller's file", async () => {
  const cluster = await start(
    { 'num.partitions': '2' },
    { 'num.partitions': '2', 'default.replication.factor': '2' },
  );
  expect(cluster.node(2).lines.filter((line) => line.includes('only to auto-created'))).toEqual([
    expect.stringMatching(/default.replication.factor=2 .* value, 1:/),
  ]);
});

describe("loading the controller's settings", () => {
  const NAME = 'controller.settings';
  const noDeletion = { 'delete.topic.enable': 'false' };

  /** Node 2 is a broker, and node 0 the controller. */
  function loader(own: Settings = {}) {
    const group = peerGroup(3);
    const peers = group.peersOf(2);
    const requests = jest.spyOn(peers, 'request');
    const state = { controllerId: 0, changeCount: 0, lines: [] as string[] };
    const settings = new ControllerSettings({
      config: defaultBrokerConfig({
        'node.id': '2',
        'controller.quorum.voters': '0@a:9093,1@b:9093',
        ...own,
      }),
      peers,
      controllerId: () => state.controllerId,
      logger: lineLogger(state.lines),
      onChanged: () => state.changeCount++,
    });
    /** Returns the number of requests so far. */
    const refresh = (): number => {
      settings.refresh();
      group.scheduler.advance(50);
      return requests.mock.calls.length;
    };
    return { ...group, refresh, requests, settings, state };
  }

  test.each<[Settings, object, Settings]>([
    [{}, noDeletion, noDeletion],
    [noDeletion, noDeletion, {}],
    [{}, { 'delete.topic.enable': 'true' }, {}],
    [{}, { 'delete.topic.enable': false }, {}],
    [{ 'min.insync.replicas': '2' }, { 'min.insync.replicas': '2' }, {}],
    [{}, { 'min.insync.replicas': '2' }, { 'min.insync.replicas': '2' }],
  ])('with %j here and %j there overrides %j, and reports that once', (own, other, expected) => {
    const { refresh, respondWith, settings, state } = loader(own);
    respondWith(0, NAME, other);
    refresh();
    settings.onPeerUp(0);
    refresh();
    expect([Object.fromEntries(settings.values), state.changeCount]).toEqual([
      expected,
      Object.keys(expected).length,
    ]);
  });

  test.each<[Settings, number]>([
    [{}, 0],
    [{ 'num.partitions': '2' }, 1],
  ])('with %j warns %d times of other counts', (own, count) => {
    const { refresh, respondWith, settings, state } = loader(own);
    respondWith(0, NAME, { 'num.partitions': '7', 'default.replication.factor': '7' });
    refresh();
    settings.onPeerUp(0);
    refresh();
    expect(state.lines).toHaveLength(count);
  });

  test.each<[Settings, number]>([
    [{}, -1],
    [{}, 2],
    [{ 'node.id': '1' }, 0],
  ])('with %j is skipped for the controller %d', (own, controllerId) => {
    const { requests, settings, state } = loader(own);
    state.controllerId = controllerId;
    const done = jest.fn();
    settings.load(done);
    expect([done.mock.calls, requests.mock.calls]).toEqual([[[]], []]);
  });

  test('is repeated after a failure', () => {
    const { network, refresh } = loader();
    network.leave(0);
    expect([refresh(), refresh()]).toEqual([1, 2]);
  });

  test('ignores a late response of the previous controller', () => {
    const { refresh, respondWith, settings, state } = loader();
    respondWith(0, NAME, {}, 80);
    respondWith(1, NAME, noDeletion);
    refresh();
    state.controllerId = 1;
    refresh();
    expect(Object.fromEntries(settings.values)).toEqual(noDeletion);
  });
});

test("a broker whose user has set no counts auto-creates topics with the controller's", () => {
  expect(automaticTopic('t', loadBrokerConfig({ file: null, overrides: new Map() }).config!)).toMatchObject({
    numPartitions: -1,
    replicationFactor: -1,
  });
});
