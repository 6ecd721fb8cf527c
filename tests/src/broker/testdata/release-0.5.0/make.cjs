// Makes the files beside this one: `node make.cjs CHECKOUT`, with a built checkout of release 0.5.0. They hold the same
// data as those of release 0.4.0, and each kind of state that was added since.
const { once } = require('node:events');
const { existsSync, readdirSync } = require('node:fs');
const { join } = require('node:path');
const { load, pause, PORT } = require('../release-0.1.0/make.cjs');
const { makeAll, OWN, pyralog, running, scratch } = require('../release-0.2.0/make.cjs');
const { fillProducers, kill, makeBackup } = require('../release-0.3.0/make.cjs');
const { logged, makeSecondBackup, save, startNode } = require('../release-0.4.0/make.cjs');

const { Kafka, logLevel } = load('kafkajs');

/** Ten committed rows alternate with ten aborted ones. */
async function fillLedger(name) {
  const kafka = new Kafka({ brokers: [`127.0.0.1:${PORT}`], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
  const producer = kafka.producer({ transactionalId: 'ledger' });
  await producer.connect();
  for (let row = 0; row < 20; row++) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'ledger', messages: [{ key: `${name}-${row}`, value: '.'.repeat(500_000) }] });
    await (row % 2 === 0 ? transaction.commit() : transaction.abort());
  }
  await producer.disconnect();
}

/** Node 3 misses records that are then deleted. All nodes are killed when it has its copy, but not yet the entries after it. */
async function makeCopied() {
  const directory = join(scratch, 'copied');
  // At this rate, a pass of the scan lasts long enough to save its position.
  const settings = { 'cluster.verify.rate': 50_000, 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 };
  const start = (nodeId) => startNode(directory, nodeId, settings);
  const startAll = () => Promise.all([1, 2, 3].map((nodeId) => logged(start(nodeId), 'serves Kafka on')));
  const stop = (broker) => broker.kill('SIGTERM') && once(broker, 'exit');
  await startAll();
  const configs = ['retention.ms=-1', 'segment.bytes=1048576', 'file.delete.delay.ms=0'];
  pyralog(OWN, `kafka-topics --create --topic ledger --replica-assignment 1:2:3 --config ${configs.join(' --config ')}`);
  await fillLedger('old');
  // The first pass began before the topic existed.
  await Promise.all(running.splice(0).map(stop));
  await startAll();
  await stop(running.pop());
  await fillLedger('missed');
  await fillLedger('new');
  while (!existsSync(join(directory, '1', 'scan'))) await pause(1000);
  pyralog(OWN, 'topic trim ledger --to 80');
  await pause(3000);
  const logs = join(directory, '3', 'logs');
  // Only the ledger has more than a few segments.
  const ledgerOf3 = readdirSync(logs).map((name) => join(logs, name)).find((folder) => readdirSync(folder).length > 10);
  const segmentsOf3 = () => readdirSync(ledgerOf3).filter((name) => name.endsWith('.data'));
  const oldSegments = segmentsOf3();
  const rebuilt = Promise.race(running.map((broker) => logged(broker, 'ledger-0 is rebuilt on node 3')));
  start(3);
  await rebuilt;
  // A new segment shows that the copy is installed.
  while (segmentsOf3().every((name) => oldSegments.includes(name))) await pause(1);
  await Promise.all(running.splice(0).map(kill));
  save(directory, 'copied', __dirname);
}

async function main() {
  await makeCopied();
  await makeSecondBackup(await makeBackup(__dirname), __dirname);
  await makeAll(__dirname, 'src/data-dir/s3/backups', fillProducers);
}

void main();
