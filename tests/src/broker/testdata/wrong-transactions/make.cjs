// Makes `closed.json.gz` beside this file: `node make.cjs CHECKOUT`, with a built checkout of release 0.4.0. It holds the
// directories of three nodes, after that release has moved three partitions with transactions to node 1.
const { once } = require('node:events');
const { mkdtempSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { load, pack, pause, startBroker } = require('../release-0.1.0/make.cjs');

const PORT = 29592;
/** Time for retention or compaction. If it is too short, the test finds nothing to repair and fails. */
const CLEANING_MS = 10_000;
const OFFSETS = '__consumer_offsets';
const { Kafka } = load('kafkajs');
const kafka = new Kafka({ brokers: [`127.0.0.1:${PORT}`], logLevel: 0, connectionTimeout: 20_000, retry: { retries: 12 } });
const admin = kafka.admin();
const directory = mkdtempSync(join(tmpdir(), 'pyralog-golden-'));
const config = {
  listeners: null,
  'cluster.balance': false,
  'cluster.silence.limit.ms': 10_000,
  'log.cleaner.backoff.ms': 300,
  'log.initial.task.delay.ms': 0,
  'log.retention.check.interval.ms': 300,
  'offsets.topic.num.partitions': 1,
  'offsets.topic.replication.factor': 1,
  'transaction.state.log.num.partitions': 1,
};

async function until(isDone) {
  for (let attempt = 0; !(await isDone().catch(() => false)); attempt++, await pause(200))
    if (attempt > 400) throw new Error(`Timed out: ${isDone}`);
}

async function move(topic, nodeId) {
  await admin.alterPartitionReassignments({ topics: [{ topic, partitionAssignment: [{ partition: 0, replicas: [nodeId] }] }] });
  await until(async () => {
    const [{ leader, replicas }] = (await admin.fetchTopicMetadata()).topics.find(({ name }) => name === topic).partitions;
    return leader === nodeId && replicas.length === 1;
  });
}

/** An aborted transaction begins in the first segment, and another one is aborted before it ends. */
async function fillTopic(topic, [one, other]) {
  const configs = { 'cleanup.policy': topic, 'retention.ms': '-1', 'segment.ms': '600000', 'file.delete.delay.ms': '0' };
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }));
  await admin.createTopics({ timeout: 60_000, waitForLeaders: false, topics: [{ topic, replicaAssignment: [{ partition: 0, replicas: [0] }], configEntries }] });
  await until(() => admin.fetchTopicOffsets(topic));
  const send = async (transaction, key, value, timestamp = Date.now()) => {
    await transaction.send({ topic, messages: [{ key, value, timestamp }] });
    return transaction;
  };
  const long = await send(await one.transaction(), 'a', 'aborted', Date.now() - 1_200_000);
  await (await send(await other.transaction(), 'a', 'first')).commit();
  await (await send(await other.transaction(), 'a', 'aborted')).abort();
  await (await send(long, 'a', 'aborted')).abort();
  await (await send(await one.transaction(), 'b', 'second')).commit();
  if (topic === 'delete') await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '1' }] });
  await pause(CLEANING_MS);
  await move(topic, 1);
}

/** The first transaction after the compacted part is aborted, and the next one is open during the move. */
async function fillOffsets([one, other]) {
  const send = async (transaction, consumerGroupId, offset, metadata) => {
    await transaction.sendOffsets({ consumerGroupId, topics: [{ topic: 'delete', partitions: [{ partition: 0, offset, metadata }] }] });
    return transaction;
  };
  await until(() => admin.fetchOffsets({ groupId: 'app', topics: ['delete'] }));
  await move(OFFSETS, 0);
  const filler = await other.transaction();
  for (let count = 0; count < 70; count++) await send(filler, 'filler', '1', 'x'.repeat(4_000));
  await filler.commit();
  await pause(CLEANING_MS);
  await (await send(await one.transaction(), 'app', '150')).abort();
  const open = await send(await one.transaction(), 'app', '200');
  await move(OFFSETS, 1);
  await open.commit();
  await (await send(await one.transaction(), 'app', '500')).commit();
  await until(async () => (await admin.fetchOffsets({ groupId: 'app', topics: ['delete'] }))[0].partitions[0].offset === '500');
}

async function main() {
  const broker = await startBroker(directory, config, ['--nodes', '3', '--host', '127.0.0.1', '--port', String(PORT)]);
  const producers = ['one', 'other'].map((transactionalId) => kafka.producer({ transactionalId, idempotent: true, maxInFlightRequests: 1 }));
  try {
    for (const client of [admin, ...producers]) await client.connect();
    for (const topic of ['delete', 'compact']) await fillTopic(topic, producers);
    await fillOffsets(producers);
  } finally {
    for (const client of [admin, ...producers]) await client.disconnect();
    broker.kill('SIGTERM');
    await once(broker, 'exit');
  }
  pack(directory, Date.now(), join(__dirname, 'closed.json.gz'));
  rmSync(directory, { recursive: true });
}

void main();
