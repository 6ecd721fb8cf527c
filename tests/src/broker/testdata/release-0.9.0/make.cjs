// Makes the files beside this one: `node make.cjs CHECKOUT`, with a built checkout of release 0.9.0. They hold the same
// data as those of release 0.6.0, and each kind of state that was added since 0.8.0.
const { join } = require('node:path');
const { connectWithOwnClient, fillGroups } = require('../commit-8038d06/make.cjs');
const { load, pause, PORT, startBroker } = require('../release-0.1.0/make.cjs');
const { fillSchemas, fillTopics, makeAll, OWN, pyralog, registryOf, running, scratch } = require('../release-0.2.0/make.cjs');
const { fillProducers, kill, makeBackup } = require('../release-0.3.0/make.cjs');
const { makeSecondBackup, save } = require('../release-0.4.0/make.cjs');

const { Kafka, logLevel } = load('kafkajs');

const DAY_MS = 86_400_000;
const SESSION_TIMEOUT_MS = 6_000;
const kafka = new Kafka({ brokers: [`127.0.0.1:${PORT}`], logLevel: logLevel.NOTHING });
const oldRecords = [30, 20].map((days) => ({ value: `${days} days old`, timestamp: Date.now() - days * DAY_MS }));

/** The only member of each group stops sending heartbeats. */
async function fillTimedOutGroups() {
  const send = await connectWithOwnClient('src/client/security');
  await fillGroups(send);
  const consumer = kafka.consumer({ groupId: 'classic', sessionTimeout: SESSION_TIMEOUT_MS });
  await consumer.subscribe({ topic: 'plain', fromBeginning: true });
  await consumer.run({ eachMessage: () => new Promise(() => {}) });
  const hasMembers = ({ groupId, groupState }) => groupId !== 'share' && groupState !== 'Empty';
  while ((await send('ListGroups', { statesFilter: [], typesFilter: [] })).groups.some(hasMembers)) await pause(500);
  await pause(2_000);
}

/** A node registers again at each start, so only the registration of another node is read from the stored bytes. */
async function makeTagged() {
  const directory = join(scratch, 'tagged');
  const quorum = { 'controller.listener.names': 'CONTROLLER', 'controller.quorum.bootstrap.servers': `127.0.0.1:${PORT + 31}` };
  const timeouts = ['consumer', 'streams'].flatMap((type) => ['min.', ''].map((bound) => [`group.${type}.${bound}session.timeout.ms`, SESSION_TIMEOUT_MS]));
  const config = {
    ...quorum,
    ...Object.fromEntries(timeouts),
    'node.id': 1,
    'process.roles': 'broker,controller',
    'initial.controllers': 'standalone',
    listeners: `PLAINTEXT://127.0.0.1:${PORT},CONTROLLER://127.0.0.1:${PORT + 31}`,
    'share.coordinator.state.topic.num.partitions': 2,
  };
  running.push(await startBroker(directory, { ...config, 'log.cleanup.policy': 'compact' }));
  pyralog(OWN, 'topic create once-compacted --partitions 1');
  pyralog(OWN, 'produce once-compacted --key-delimiter =', 'key=value\n');
  await kill(running.pop());
  running.push(await startBroker(directory, config));
  const controller = { ...quorum, 'node.id': 2, 'process.roles': 'controller', 'controller.quorum.auto.join.enable': false, listeners: `CONTROLLER://127.0.0.1:${PORT + 32}` };
  running.push(await startBroker(join(scratch, 'controller'), controller));
  for (const topic of ['plain', 'codecs']) {
    pyralog(OWN, `topic create ${topic} --partitions 1 --config retention.ms=-1`);
    pyralog(OWN, `produce ${topic}`, 'a\nb\nc\nd\ne\n');
  }
  pyralog(OWN, 'topic create held --partitions 1');
  pyralog(OWN, 'produce held --json', oldRecords.map((record) => `${JSON.stringify(record)}\n`).join(''));
  await fillTimedOutGroups();
  await kill(running.pop());
  await kill(running.pop());
  save(directory, 'tagged', __dirname);
}

/** The records are old from the start, so that the clone is served alike on any later day. */
async function makeInheritingClone() {
  const clone = join(scratch, 'inheriting-clone');
  running.push(await startBroker(join(scratch, 'inheriting'), { ...registryOf(OWN), 'log.initial.task.delay.ms': DAY_MS }));
  fillTopics(OWN, 1);
  await fillSchemas(OWN);
  for (const topic of ['history', 'empty']) pyralog(OWN, `topic create ${topic} --partitions 1`);
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: 'history', messages: oldRecords });
  await producer.disconnect();
  pyralog(OWN, `clone orders history empty avro protobuf json --to ${clone} -r 127.0.0.1:${OWN.registryPort}`);
  await kill(running.pop());
  save(clone, 'inheriting-clone', __dirname);
}

async function main() {
  await makeTagged();
  await makeInheritingClone();
  await makeSecondBackup(await makeBackup(__dirname), __dirname);
  await makeAll(__dirname, 'src/data-dir/s3/upload', fillProducers);
}

void main();
