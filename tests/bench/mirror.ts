/**
 * `npm run bench -- mirror`: how fast a mirror copies a backlog from Apache Kafka, against the source connector of
 * MirrorMaker 2 writing to the same Pyralog broker, and its lag at 20,000 records per second. Times run from the first
 * copied record to the last. Needs a JDK and Maven; with `--source pyralog` it needs neither, and has no comparison.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Worker } from '../../compat-tests/connect/worker';
import { fetchJars } from '../../compat-tests/jvm';
import { RealKafka, whilePyralogRuns } from '../../compat-tests/moving/real-kafka';
import { runOk } from '../../compat-tests/process';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { latestTimestamp } from '../../src/client/offsets';
import { Reader } from '../../src/client/reader';
import { PartitionReader } from '../../src/mirror/common/partition-reader';
import { waitUntil } from '../support/wait';

const { values } = parseArgs({
  options: { records: { type: 'string', default: '500000' }, source: { type: 'string', default: 'kafka' } },
});
const COUNT = Number(values.records);
const RATE = 20_000;
const WITHIN_MS = 600_000;

const pyralog = (address: string, line: string): Promise<string> =>
  runOk(process.execPath, ['dist/pyralog.js', ...line.split(' '), '-b', address], { timeoutMs: WITHIN_MS });

async function timeCopy(here: Cluster, name: string, topic: string): Promise<void> {
  const reader = new PartitionReader(here, { topic, partition: 0 });
  const reaches = (offset: number) =>
    waitUntil(
      topic,
      async () => {
        const end = await reader.offsetAt(latestTimestamp);
        return end >= offset && { end, atMs: performance.now() };
      },
      { timeoutMs: WITHIN_MS, intervalMs: 20 },
    );
  const [first, last] = [await reaches(1), await reaches(COUNT)];
  console.log(
    `${name}: ${Math.round(((last.end - first.end) / (last.atMs - first.atMs)) * 1_000)} records/s of 1,000 bytes`,
  );
}

/** From a record's timestamp, which its producer sets, until a consumer of the copy has it. */
async function measureLag(here: Cluster, source: string): Promise<void> {
  const count = Math.min(COUNT, 10 * RATE);
  const position = { topic: 'backlog', partition: 0, offset: COUNT, endOffset: COUNT + count };
  const reader = new Reader(here, [position], { isolation: 'read_uncommitted', waitMs: 500 });
  const lags: number[] = [];
  const consume = async (): Promise<void> => {
    while (!reader.isAtEnd)
      for (const { timestamp } of await reader.poll()) lags.push(Date.now() - timestamp);
  };
  await Promise.all([
    consume(),
    pyralog(source, `perf produce backlog -n ${count} --size 100 --rate ${RATE}`),
  ]);
  lags.sort((left, right) => left - right);
  const at = (part: number): number => lags[Math.floor(part * (lags.length - 1))]!;
  console.log(`lag at ${RATE} records/s: median ${at(0.5)} ms, p99 ${at(0.99)} ms, maximum ${at(1)} ms`);
}

async function withMirrorMaker(here: Cluster, source: string, target: string): Promise<void> {
  const worker = new Worker(target, 'bench');
  const bytes = 'org.apache.kafka.connect.converters.ByteArrayConverter';
  try {
    await worker.start();
    const connected = worker.connect('mm2', {
      'connector.class': 'org.apache.kafka.connect.mirror.MirrorSourceConnector',
      'source.cluster.alias': 'mm2',
      'source.cluster.bootstrap.servers': source,
      'target.cluster.bootstrap.servers': target,
      topics: 'backlog',
      'replication.factor': '1',
      'offset-syncs.topic.replication.factor': '1',
      'sync.topic.acls.enabled': 'false',
      'key.converter': bytes,
      'value.converter': bytes,
    });
    await Promise.all([connected, timeCopy(here, 'MirrorMaker 2', 'mm2.backlog')]);
  } finally {
    await worker.dispose();
  }
}

async function main(folder: string): Promise<void> {
  const hasKafka = values.source !== 'pyralog';
  const run = (source: string): Promise<void> =>
    whilePyralogRuns(join(folder, 'target'), async ({ address }) => {
      const here = new Cluster({ bootstrap: parseBootstrap(address)!, clientId: 'bench', timeoutMs: 30_000 });
      try {
        await pyralog(source, 'topic create backlog --partitions 1');
        await pyralog(source, `perf produce backlog -n ${COUNT}`);
        if (hasKafka) await withMirrorMaker(here, source, address);
        await Promise.all([
          timeCopy(here, 'mirror', 'backlog'),
          pyralog(address, `mirror start bench --source ${source} --topics backlog`),
        ]);
        await measureLag(here, source);
      } finally {
        here.destroy();
      }
    });
  if (!hasKafka) return whilePyralogRuns(join(folder, 'source'), ({ address }) => run(address));
  await fetchJars('java');
  await fetchJars('connect');
  const kafka = await RealKafka.create({ jars: 'java' }, folder, join(folder, 'source'));
  await kafka.format();
  await kafka.whileRunning(() => run(kafka.bootstrap));
}

const folder = mkdtempSync(join(tmpdir(), 'bench-mirror-'));
void main(folder).finally(() => rmSync(folder, { recursive: true, force: true }));
