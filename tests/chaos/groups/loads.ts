/** What each kind of group does while brokers are killed. Each resolves with a summary, and rejects when a check fails. */
import { setTimeout as delay } from 'node:timers/promises';
import { checkCounts, instance, LINE } from '../../../compat-tests/java/streams';
import { Tools } from '../../../compat-tests/java/tools';
import { describeAnyGroup } from '../../../src/client/admin/group-descriptions';
import { committedOffsets } from '../../../src/client/admin/groups';
import { shareOffsets } from '../../../src/client/admin/share-groups';
import type { Cluster } from '../../../src/client/cluster';
import { Producer } from '../../../src/client/produce/producer';
import { setOfGroup } from '../../bench/group-load';
import { createTopic, persist, write } from '../clients';
import { Ledger } from '../ledger';
import { GROUP, javaConsumer, javaShareConsumer, makes, TOPIC } from './makes';
import { Reading } from './reading';

const PARTITIONS = 6;
const RATE = { acks: -1, batchRecords: 5, recordsPerS: 50 } as const;

export interface GroupLoad {
  readonly bootstrap: string;
  readonly cluster: Cluster;
  readonly seconds: number;
  /** Makes of consumers. */
  readonly names: readonly string[];
}

/** Producers write to each partition during `play`. Then the group must read every acknowledged record. */
async function whileWriting({ bootstrap, cluster }: GroupLoad, play: (reading: Reading) => Promise<void>) {
  await persist(() => createTopic(cluster, TOPIC, PARTITIONS, -1));
  const reading = new Reading(bootstrap, PARTITIONS);
  const ledger = new Ledger(PARTITIONS);
  let isOver = false;
  const options = { bootstrap, topic: TOPIC, ledger, isOver: () => isOver };
  try {
    const writers = Array.from({ length: PARTITIONS }, (_, partition) => write(options, partition, RATE));
    const played = play(reading).finally(() => {
      isOver = true;
    });
    await Promise.all([played, ...writers]);
    await reading.until('all acknowledged records are read', () => reading.hasAll(ledger));
    if ((await typeOf(cluster)) === 'share') await reading.until('the lag is 0', () => hasNoLag(cluster));
    for (const member of reading.members) await reading.stop(member);
    const parts = reading.members.map(({ name, records }) => `${name} ${records}`).join(', ');
    return { ledger, summary: `${ledger.total} records, ${reading.again} of them read again (${parts})` };
  } finally {
    for (const { child } of reading.members) child.kill('SIGKILL');
  }
}

const typeOf = async (cluster: Cluster): Promise<string> =>
  (await persist(() => describeAnyGroup(cluster, GROUP))).type;

async function hasNoLag(cluster: Cluster): Promise<boolean> {
  const offsets = await persist(() => shareOffsets(cluster, GROUP));
  return offsets.filter(({ lag }) => lag === 0).length === PARTITIONS;
}

async function checkPositions(cluster: Cluster, { acknowledged }: Ledger): Promise<void> {
  const offsets = await persist(() => committedOffsets(cluster, GROUP));
  for (const [partition, end] of acknowledged.entries()) {
    const committed = offsets.find((one) => one.partition === partition)?.offset;
    if (committed !== end)
      throw new Error(`partition ${partition}: ${end} records, but the group is at ${committed}`);
  }
}

async function consumer(load: GroupLoad): Promise<string> {
  const { ledger, summary } = await whileWriting(load, async (reading) => {
    for (const name of load.names) reading.start(name, makes[name]!);
    await reading.untilAllRead();
    await delay(load.seconds * 1000);
    await reading.untilAllRead();
  });
  await checkPositions(load.cluster, ledger);
  return summary;
}

/** Two classic members are replaced one by one with those of the consumer protocol, and back. */
async function migration(load: GroupLoad): Promise<string> {
  const { ledger, summary } = await whileWriting(load, async (reading) => {
    const start = (protocol: 'classic' | 'consumer') => reading.start(protocol, javaConsumer(protocol));
    const running = [start('classic'), start('classic')];
    await reading.untilAllRead(running);
    for (const protocol of ['consumer', 'classic'] as const) {
      for (let left = running.length; left > 0; left--) {
        running.push(start(protocol));
        await reading.untilAllRead(running);
        await reading.stop(running.shift()!);
      }
      await reading.until(
        `the group is of type ${protocol}`,
        async () => (await typeOf(load.cluster)) === protocol,
      );
      await reading.untilAllRead(running);
    }
  });
  await checkPositions(load.cluster, ledger);
  return summary;
}

async function share(load: GroupLoad): Promise<string> {
  await persist(() => setOfGroup(load.cluster, GROUP, 'share.auto.offset.reset', 'earliest'));
  const { summary } = await whileWriting(load, async (reading) => {
    for (const mode of ['explicit', 'implicit'] as const) reading.start(mode, javaShareConsumer(mode));
    await reading.untilAllRead();
    await delay(load.seconds * 1000);
    await reading.untilAllRead();
  });
  return summary;
}

/** Two instances count words in transactions. */
async function streams({ bootstrap, cluster, seconds }: GroupLoad): Promise<string> {
  const application = { tools: new Tools(bootstrap), source: TOPIC, sink: GROUP };
  await persist(() => createTopic(cluster, application.source, 2, -1));
  await persist(() => createTopic(cluster, application.sink, 1, -1));
  const running = [instance(application), instance(application)];
  const untilRunning = () =>
    Promise.all(
      running.map((one) => one.until('running instance', (events) => events.at(-1)?.state === 'RUNNING')),
    );
  try {
    const producer = new Producer(cluster, {
      topic: TOPIC,
      partition: null,
      acks: -1,
      compression: 0,
      allowAutoTopicCreation: false,
    });
    await persist(() => producer.start());
    await untilRunning();
    let lines = 0;
    for (const untilMs = performance.now() + seconds * 1000; performance.now() < untilMs; lines++) {
      const records = [{ timestamp: Date.now(), key: Buffer.from(String(lines)), value: Buffer.from(LINE) }];
      await persist(() => producer.write(records));
      await delay(100);
    }
    await checkCounts(application, lines);
    await untilRunning();
    return `${lines} lines, each word counted once`;
  } finally {
    for (const one of running) one.kill();
  }
}

export const loads: Readonly<Record<string, (load: GroupLoad) => Promise<string>>> = {
  consumer,
  migration,
  share,
  streams,
};
