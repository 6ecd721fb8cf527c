/**
 * `npm run bench -- mirror`: how fast a mirror copies a backlog from Apache Kafka, against MirrorMaker 2 writing to the
 * same Pyralog broker, and its lag at 20,000 records per second. Kafka's Java producer writes the records, with its
 * default batches. Only the last two thirds of a copy are timed, so that the JVM has warmed up. Needs a JDK and Maven.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fetchJars, kafkaVersion, virtualMachine } from '../../compat-tests/jvm';
import { RealKafka, whilePyralogRuns } from '../../compat-tests/moving/real-kafka';
import { runOk } from '../../compat-tests/process';
import { latestTimestamp, listOffsets } from '../../src/client/admin/offsets';
import { deleteTopics } from '../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { Reader } from '../../src/client/consume/reader';
import { BrokerProcess } from '../support/broker-process';
import { readOptions } from '../support/options';
import { waitUntil } from '../support/wait';
import { JVM_FLAGS } from './kafka';

const values = readOptions({ records: 'number', partitions: 'number' });
const COUNT = values.records ?? 1_000_000;
const RECORD_SIZE_BYTES = 1_000;
const RATE = 20_000;
const WITHIN_MS = 600_000;
const GOALS = { ratio: 2, lagMs: 1_000 } as const;

/** By the alias of the source, which prefixes the copied topic. */
const MIRROR_MAKERS = {
  default: [],
  tuned: [
    'tasks.max=2',
    'target.producer.batch.size=524288',
    'target.producer.linger.ms=20',
    'tuned.consumer.max.poll.records=5000',
    'tuned.consumer.max.partition.fetch.bytes=4194304',
    'tuned.consumer.receive.buffer.bytes=-1',
    'target.producer.send.buffer.bytes=-1',
  ],
} as const;

const pyralog = (address: string, line: string): Promise<string> =>
  runOk(process.execPath, ['dist/pyralog.js', ...line.split(' '), '-b', address], { timeoutMs: WITHIN_MS });

/** @param rate  Records per second; -1: no limit. */
function produce(source: string, count: number, rate: number): Promise<string> {
  const options = `--bootstrap-server ${source} --topic backlog --num-records ${count} --throughput ${rate} --record-size ${RECORD_SIZE_BYTES}`;
  const args = [
    ...virtualMachine('java'),
    'org.apache.kafka.tools.ProducerPerformance',
    ...options.split(' '),
  ];
  return runOk('java', args, { timeoutMs: WITHIN_MS });
}

const endsOf = async (here: Cluster, topic: string) =>
  listOffsets(here, await here.topic(topic), latestTimestamp);

/** Returns records per second. */
async function timeCopy(here: Cluster, name: string, topic: string): Promise<number> {
  const reaches = (least: number) =>
    waitUntil(
      topic,
      async () => {
        const count = [...(await endsOf(here, topic)).values()].reduce((sum, end) => sum + end, 0);
        return count >= least && { count, atMs: performance.now() };
      },
      { timeoutMs: WITHIN_MS, intervalMs: 50 },
    );
  const [first, last] = [await reaches(COUNT / 3), await reaches(COUNT)];
  const rate = ((last.count - first.count) / (last.atMs - first.atMs)) * 1_000;
  console.log(`${name}: ${Math.round(rate)} records/s of ${RECORD_SIZE_BYTES} bytes`);
  return rate;
}

/** From the source's append of a record until a consumer of the copy has it. Returns the maximum. */
async function measureLag(here: Cluster, source: string): Promise<number> {
  const count = 15 * RATE;
  const positions = Array.from(await endsOf(here, 'backlog'), ([partition, offset]) => ({
    topic: 'backlog',
    partition,
    offset,
    endOffset: null,
  }));
  const reader = new Reader(here, positions, { isolation: 'read_uncommitted', waitMs: 500 });
  const lags: number[] = [];
  const consume = async (): Promise<void> => {
    while (lags.length < count)
      for (const { timestamp } of await reader.poll()) lags.push(Date.now() - timestamp);
  };
  await Promise.all([consume(), produce(source, count, RATE)]);
  lags.sort((left, right) => left - right);
  const at = (part: number): number => lags[Math.floor(part * (lags.length - 1))]!;
  console.log(`lag at ${RATE} records/s: median ${at(0.5)} ms, p99 ${at(0.99)} ms, maximum ${at(1)} ms`);
  return at(1);
}

/** A dedicated MirrorMaker with the JVM flags of its start script. It copies only records. */
async function timeMirrorMaker(
  here: Cluster,
  alias: keyof typeof MIRROR_MAKERS,
  { folder, source, target }: Readonly<Record<'folder' | 'source' | 'target', string>>,
): Promise<number> {
  const file = join(folder, `${alias}.properties`);
  const internalTopics = [
    'config.storage',
    'offset.storage',
    'status.storage',
    'offset-syncs.topic',
    'heartbeats.topic',
    'checkpoints.topic',
  ];
  const settings = [
    `clusters=${alias},target`,
    `${alias}.bootstrap.servers=${source}`,
    `target.bootstrap.servers=${target}`,
    `${alias}->target.enabled=true`,
    'topics=backlog',
    'replication.factor=1',
    ...internalTopics.map((topic) => `${topic}.replication.factor=1`),
    ...['emit.heartbeats', 'emit.checkpoints', 'sync.topic.acls'].map((work) => `${work}.enabled=false`),
    'plugin.discovery=service_load',
    ...MIRROR_MAKERS[alias],
  ];
  writeFileSync(file, settings.join('\n'));
  const paths = virtualMachine('connect').filter((flag) => !flag.startsWith('-X'));
  const command = ['java', ...JVM_FLAGS, ...paths, 'org.apache.kafka.connect.mirror.MirrorMaker'];
  const maker = new BrokerProcess({ name: 'MirrorMaker', command, args: [file] });
  const topic = `${alias}.backlog`;
  try {
    const hasTopic = async () => (await here.describe(null)).topics.some(({ name }) => name === topic);
    await maker.waitUntil('its topic', hasTopic);
    return await timeCopy(here, `MirrorMaker 2 of Kafka ${kafkaVersion('connect')}, ${alias}`, topic);
  } finally {
    await maker.kill();
    await deleteTopics(here, [topic]);
  }
}

async function compare(folder: string, source: string, target: string): Promise<void> {
  const here = new Cluster({ bootstrap: parseBootstrap(target)!, clientId: 'bench', timeoutMs: 30_000 });
  try {
    await pyralog(
      source,
      `topic create backlog --partitions ${values.partitions ?? 4} --config message.timestamp.type=LogAppendTime`,
    );
    await produce(source, COUNT, -1);
    // Otherwise the first copy would share the disk with the write-back of the source.
    await runOk('sync', [], { timeoutMs: WITHIN_MS });
    const theirs: number[] = [];
    for (const alias of ['default', 'tuned'] as const)
      theirs.push(await timeMirrorMaker(here, alias, { folder, source, target }));
    const started = pyralog(target, `mirror start bench --source ${source} --topics backlog`);
    const [ours] = await Promise.all([timeCopy(here, 'mirror', 'backlog'), started]);
    const ratio = ours / Math.max(...theirs);
    console.log(`the mirror is ${ratio.toFixed(1)} times as fast as the faster MirrorMaker`);
    const lagMs = await measureLag(here, source);
    assert.match(await pyralog(target, 'mirror verify bench'), /No difference/);
    console.log(
      `goals: ${GOALS.ratio} times ${ratio >= GOALS.ratio ? 'met' : 'MISSED'}, lag below ${GOALS.lagMs} ms ${lagMs < GOALS.lagMs ? 'met' : 'MISSED'}`,
    );
  } finally {
    here.destroy();
  }
}

async function main(folder: string): Promise<void> {
  await fetchJars('java');
  await fetchJars('connect');
  const kafka = await RealKafka.create({ jars: 'java' }, folder, join(folder, 'source'));
  await kafka.format();
  await kafka.whileRunning(() =>
    whilePyralogRuns(join(folder, 'target'), ({ address }) => compare(folder, kafka.bootstrap, address)),
  );
}

const folder = mkdtempSync(join(tmpdir(), 'bench-mirror-'));
void main(folder).finally(() => rmSync(folder, { recursive: true, force: true }));
