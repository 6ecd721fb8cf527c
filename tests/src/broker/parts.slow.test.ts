// Behaviour that depends on how the parts of a broker are connected.

import {
  ApiVersionsRequest,
  ErrorCode,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  JoinGroupRequest,
  JoinGroupResponse,
} from '../../../protocol';
import { startBroker } from '../../../src/broker/broker';
import { mechanismCode, removePasswords, setPassword } from '../../../src/client/admin/passwords';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { readStoredSettings, type StoredSettings } from '../../../src/metadata/log/stored-settings';
import { createWorld, SimulatedMachine } from '../../sim/host';
import { BrokerWorld } from '../../support/broker-world';
import { ClusterWorld } from '../../support/cluster-world';
import { lineLogger, textBatch } from '../../support/fixtures';
import { elapse, MemoryClient } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { recordsIn } from '../../support/partition-world';
import { clientOf } from '../migration/common/source';

const nodeIds = [1, 2, 3];

test('a single broker has no parts of a cluster', async () => {
  const broker = await new BrokerWorld().start();
  expect([
    broker.peers,
    broker.remoteHighWatermarks,
    broker.services.acceptPeer,
    await broker.replicasBehind(),
  ]).toEqual([null, null, null, []]);
});

test('a cluster starts without warnings, counts the traffic of its links, and leaves no timer after its stop', async () => {
  const cluster = await MovingCluster.with([nodeIds], { nodeIds });
  expect(cluster.node(1).lines.filter((line) => /^(warn|error)/.test(line))).toEqual([]);
  const { peers, services } = cluster.broker(1);
  expect(peers).toHaveProperty('traffic', services.counters.links);
  await cluster.until(Promise.all(nodeIds.map((nodeId) => cluster.broker(nodeId).stop())));
  cluster.world.scheduler.advance(60_000);
  expect(cluster.world.scheduler.step()).toBe(false);
});

test('initial.controllers beside static voters causes a warning', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1], config: { 'initial.controllers': 'none' } });
  await cluster.start();
  expect(cluster.node(1).lines).toContain(
    'warn initial.controllers is ignored, because controller.quorum.voters is set',
  );
});

test('a backup holds compaction until it ends', async () => {
  const single = new BrokerWorld({
    config: {
      'log.cleanup.policy': 'compact',
      'log.cleaner.backoff.ms': '100',
      'log.cleaner.min.cleanable.ratio': '0',
    },
  });
  const { services, upkeep } = await single.start();
  await single.create([{ name: 't' }]);
  services.compactionHolds.change('backup', 'begin');
  for (const text of ['a=1', 'a=2', 'b=3']) {
    await single.append('t', textBatch(text));
    upkeep
      .replicas()
      .find(({ name }) => name === 't-0')!
      .log.roll();
  }
  const recordsLater = async (): Promise<string> => {
    await elapse(single.world, 5_000, 100);
    return recordsIn(await single.fetch('t', 0));
  };
  expect(await recordsLater()).toMatch(/^0:a=1/);
  services.compactionHolds.change('backup', 'end');
  expect(await recordsLater()).toMatch(/^1:a=2/);
});

test('only the leader can delete all records, and an empty partition needs no entry for that', async () => {
  const cluster = await MovingCluster.with([nodeIds], { nodeIds });
  await cluster.write('a');
  await cluster.pass(1_000);
  const deleteAt = (nodeId: number) =>
    cluster.until(
      new Promise((resolve) =>
        cluster.broker(nodeId).upkeep.deleteAllRecords(cluster.replicaOn(nodeId)!, resolve),
      ),
      1_000,
    );
  const leader = cluster.replicaOn(1)!;
  expect([await deleteAt(2), await deleteAt(1), leader.startOffset]).toEqual([
    ErrorCode.NOT_LEADER_OR_FOLLOWER,
    0,
    1,
  ]);
  const { lastIndex } = leader.log;
  expect([await deleteAt(1), leader.log.lastIndex]).toEqual([0, lastIndex]);
});

test('a broker logs failures of compression threads, and closes them at its stop', async () => {
  const world = createWorld(1);
  const { host } = new SimulatedMachine(world);
  const lines: string[] = [];
  const close = jest.fn();
  const stopping = startBroker({
    host: {
      ...host,
      codecs: { ...host.codecs, close, onThreadFailure: (report) => report(new Error('EAGAIN')) },
    },
    loadMirrors: () => import('../../../src/migration/mirror/mirror'),
    config: defaultBrokerConfig({ 'journal.file.bytes': '1048576' }),
    logger: lineLogger(lines),
    server: null,
  }).then((broker) => broker.stop());
  await elapse(world, 1_000);
  await stopping;
  expect(lines).toContainEqual(expect.stringMatching(/^warn A compression thread is unavailable.*: EAGAIN$/));
  expect(close).toHaveBeenCalledTimes(1);
});

test('the users for a start exclude removed ones, and are dropped after it', async () => {
  const SCRAM = 'SCRAM-SHA-256';
  const cluster = new ClusterWorld({
    nodeIds: [1, 2],
    config: {
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'controller.listener.names': 'CONTROLLER',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': SCRAM,
      'sasl.mechanism.controller.protocol': SCRAM,
      'listener.name.controller.scram-sha-256.sasl.jaas.config':
        'org.apache.kafka.common.security.scram.ScramLoginModule required username="broker" password="b";',
    },
  });
  await cluster.start();
  const admin = clientOf(cluster.world, '10.0.0.1');
  for (const user of ['kept', 'removed']) await cluster.until(setPassword(admin, user, 'secret', [SCRAM]));
  await cluster.until(removePasswords(admin, 'removed', [mechanismCode(SCRAM)]));
  await cluster.stop(2);
  const { services, upkeep } = await cluster.until(cluster.launch(2));
  const stored = await cluster.until(
    new Promise<StoredSettings>((resolve) => readStoredSettings(upkeep.replicas()[0]!.log, 2, resolve)),
  );
  expect([...stored.credentials.keys()]).toEqual([`${SCRAM} kept`]);
  expect(services.security).toHaveProperty('startCredentials', null);
});

test('a client that connects while the cluster forms is served afterwards', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2] });
  const first = cluster.launch(1);
  await cluster.pass(200);
  const client = await MemoryClient.connect(cluster.world, 9092, '10.0.0.1');
  client.send(ApiVersionsRequest, 0, {});
  await cluster.until(Promise.all([first, cluster.launch(2)]));
  await cluster.pass(100);
  expect([client.frames.length, client.isClosed]).toEqual([1, false]);
});

test('a start that is abandoned while it waits for a controller leaves no timer', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2] });
  await cluster.start();
  for (const nodeId of [1, 2]) cluster.crash(nodeId);
  const { host } = cluster.node(1).machine;
  const lines: string[] = [];
  const starting = startBroker({
    host,
    loadMirrors: () => import('../../../src/migration/mirror/mirror'),
    config: defaultBrokerConfig({
      'journal.file.bytes': '1048576',
      'controller.quorum.voters': '1@10.0.0.1:9093,2@10.0.0.2:9093',
    }),
    logger: lineLogger(lines),
    abandoned: new Promise<never>((_, reject) =>
      host.monotonic.after(2_000, () => reject(new Error('abandoned'))),
    ),
  });
  await expect(cluster.until(starting)).rejects.toThrow('abandoned');
  cluster.world.scheduler.advance(120_000);
  expect([
    lines.filter((line) => line.includes('Waiting for the controller')),
    cluster.world.scheduler.step(),
  ]).toEqual([[], false]);
});

test('a group of consumers is not taken for another schema registry', async () => {
  const cluster = await MovingCluster.with([[1]], {
    nodeIds: [1],
    config: { 'group.initial.rebalance.delay.ms': '0' },
  });
  await cluster.request(1, FindCoordinatorRequest, FindCoordinatorResponse, 3, { key: 'sr' });
  for (const protocolType of ['consumer', 'sr']) {
    await cluster.request(1, JoinGroupRequest, JoinGroupResponse, 2, {
      groupId: protocolType,
      sessionTimeoutMs: 6_000,
      rebalanceTimeoutMs: 6_000,
      memberId: '',
      protocolType,
      protocols: [{ name: 'v0', metadata: Buffer.alloc(0) }],
    });
  }
  const { schemaLog } = cluster.broker(1).services;
  expect(await cluster.until(new Promise((resolve) => schemaLog.otherRegistries(resolve)))).toEqual(['sr']);
});

test('the end offset at a leader that has just failed is unknown', async () => {
  const cluster = await MovingCluster.with([[3]], { nodeIds });
  cluster.crash(3);
  const ends = new Promise((resolve) =>
    cluster.broker(1).services.endOffsets([[cluster.topic.id, 0]], resolve),
  );
  expect(await cluster.until(ends)).toEqual([-1]);
});
