// Makes the files beside this one: `node make.cjs CHECKOUT`, with a built checkout of release 0.3.0. They hold the same
// data as those of release 0.2.0, and each kind of state that was added since.
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const { join } = require('node:path');
const { connectWithOwnClient, fillGroups } = require('../commit-8038d06/make.cjs');
const { checkout, load, pack, pause, PORT, startBroker } = require('../release-0.1.0/make.cjs');
const { fillSchemas, fillTopics, makeAll, OWN, pyralog, registryOf, running, scratch } = require('../release-0.2.0/make.cjs');

const { Kafka, logLevel } = load('kafkajs');
const { RecordBatch } = load('kafkajs/src/protocol/recordBatch/v0');
const Record = load('kafkajs/src/protocol/recordBatch/record/v0');

/** Their state exceeds the size from which a manifest is split. */
const PRODUCER_COUNT = 3_000;

async function fillProducers() {
  pyralog(OWN, 'topic create producers --partitions 1 --config retention.ms=-1 --config segment.ms=60000 --config file.delete.delay.ms=0');
  const send = await connectWithOwnClient('src/client/security');
  const [{ topicId }] = (await send('Metadata', { topics: [{ name: 'producers' }] })).topics;
  const produce = async (timestamp) => {
    const { producerId } = await send('InitProducerId', { transactionalId: null, transactionTimeoutMs: 0 });
    const batch = { producerId, firstTimestamp: timestamp, maxTimestamp: timestamp, records: [Record({ value: 'v' })] };
    const partitionData = [{ index: 0, records: (await RecordBatch(batch)).buffer }];
    await send('Produce', { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData: [{ name: 'producers', topicId, partitionData }] });
  };
  const earlier = Date.now() - 120_000;
  await produce(earlier - 120_000);
  for (let count = 0; count < PRODUCER_COUNT; count += 50) await Promise.all(Array.from({ length: 50 }, () => produce(earlier)));
  // The removal of the first segment causes a checkpoint.
  pyralog(OWN, 'topic trim producers --to 1');
  await pause(12_000);
}

async function kill(broker) {
  broker.kill('SIGKILL');
  await once(broker, 'exit');
}

/** Returns the restored directory. */
async function makeBackup(folder) {
  const [backup, restored] = [join(scratch, 'backup'), join(scratch, 'restored')];
  const config = { listeners: null, 'share.coordinator.state.topic.num.partitions': 2, ...registryOf(OWN) };
  running.push(await startBroker(join(scratch, 'original'), config, ['--nodes', '3', '--host', '127.0.0.1', '--port', String(PORT)]));
  fillTopics(OWN, 3);
  await fillSchemas(OWN);
  for (const topic of ['plain', 'codecs']) {
    // Share fetches go to the node at PORT.
    pyralog(OWN, `kafka-topics --create --topic ${topic} --replica-assignment 0 --config retention.ms=-1`);
    pyralog(OWN, `produce ${topic}`, 'a\nb\nc\nd\ne\n');
  }
  const consumer = new Kafka({ brokers: [`127.0.0.1:${PORT}`], logLevel: logLevel.NOTHING }).consumer({ groupId: 'classic', sessionTimeout: 60_000 });
  await consumer.subscribe({ topic: 'plain' });
  await consumer.run({ eachMessage: async () => {} });
  await fillGroups(await connectWithOwnClient('src/client/security'));
  pyralog(OWN, `cluster backup ${backup}`);
  pack(backup, Date.now(), join(folder, 'backup.json.gz'));
  await consumer.disconnect();
  await kill(running.pop());

  execFileSync(process.execPath, [join(checkout, 'dist/pyralog.js'), 'cluster', 'restore', backup, restored, '--nodes', '1']);
  running.push(await startBroker(restored, {}));
  pyralog(OWN, 'produce plain', 'after the restore\n');
  await kill(running.pop());
  pack(restored, Date.now(), join(folder, 'restored.json.gz'));
  return restored;
}

module.exports = { fillProducers, kill, makeBackup };
if (require.main === module) void makeBackup(__dirname).then(() => makeAll(__dirname, 'src/data-dir/s3/backups', fillProducers));
