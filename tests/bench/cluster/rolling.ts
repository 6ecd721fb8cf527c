/**
 * Restarts three brokers one after another while Kafka's Java producer, on its defaults, writes to every partition.
 *
 *   npm run bench -- rolling [--partitions 300] [--rate 6000] [--before 15] [--kafka]
 *
 * Each broker gets SIGTERM, starts again, catches up and gets its leaderships back. The table has the longest gaps
 * between two acknowledgements, as the median and range over the three brokers. `--before` is the warm-up in seconds.
 * `--kafka` measures Apache Kafka too. Needs Java and Maven.
 * Exits with 1 if a record fails, or the topic has another number of records than were acknowledged.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { virtualMachine } from '../../../compat-tests/jvm';
import { listOffsets } from '../../../src/client/admin/offsets';
import { fetchKafka } from '../../differential/peer';
import { readOptions } from '../../support/options';
import { waitUntil } from '../../support/wait';
import { Nodes, runProgram, watch } from '../brokers';
import { figure } from '../figure';
import { clusterAt } from '../group-load';
import { nameOfKafka, startKafka } from '../kafka';
import { makeTopic, restoreLeaders } from './failover';
import { GapTable, longestGaps, type Timeline } from './gaps';

/** After each step, so that its gaps do not count for the next. */
const SETTLE_MS = 2_000;

const {
  before = 15,
  kafka,
  partitions = 300,
  rate = 6000,
} = readOptions({ partitions: 'number', rate: 'number', before: 'number', kafka: 'flag' });

interface Subject {
  readonly addresses: string;
  end(signal: NodeJS.Signals, ids: readonly number[]): Promise<void>;
  restart(id: number): Promise<void>;
  stop(): Promise<void>;
}

async function startOurs(): Promise<Subject> {
  const nodes = await Nodes.place('rolling', 3, ['min.insync.replicas=2']);
  await nodes.start();
  return {
    addresses: nodes.addresses,
    end: (signal, ids) => nodes.end(signal, ids),
    restart: (id) => nodes.start([id]),
    stop: () => nodes.remove(),
  };
}

/** Resolves when the producer writes, with the function that ends it. */
async function startProducer(addresses: string): Promise<() => Promise<Timeline & { failedCount: number }>> {
  const program = ['tests/bench/cluster/SteadyProducer.java', addresses, 'written', String(rate)];
  const child = spawn('java', [...virtualMachine('java'), ...program]);
  watch(child);
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  await waitUntil('the producer to write', () => /^writing$/m.test(output), { state: () => output });
  return async () => {
    child.stdin.end();
    await closed;
    if (child.exitCode !== 0) throw new Error(`The producer has failed: ${output.slice(-2_000)}`);
    return JSON.parse(output.match(/\{"startMs".*/)![0]);
  };
}

/** Adds the gaps to `table`. Returns whether every record was stored once. */
async function measure(name: string, subject: Subject, table: GapTable): Promise<boolean> {
  const { addresses } = subject;
  const cluster = clusterAt(addresses);
  await makeTopic(cluster, 'written', partitions);
  await restoreLeaders(addresses);
  const layout = (await cluster.topic('written')).partitions;
  await cluster.close();
  const endProducer = await startProducer(addresses);
  await pause(1000 * before);
  const phases: { phase: string; id: number; fromMs: number; toMs: number }[] = [];
  const step = async (phase: string, id: number, action: () => Promise<void>): Promise<void> => {
    const fromMs = Date.now();
    await action();
    await pause(SETTLE_MS);
    phases.push({ phase, id, fromMs, toMs: Date.now() });
  };
  await step('no fault', 1, async () => {});
  for (const id of [1, 2, 3]) {
    await step('SIGTERM', id, () => subject.end('SIGTERM', [id]));
    await step('return', id, () => subject.restart(id).then(() => restoreLeaders(addresses)));
  }
  const timeline = await endProducer();
  const storedCount = await recordCount(addresses);
  await subject.stop();
  for (const { fromMs, id, phase, toMs } of phases) {
    const isLed = layout.map(({ replicas }) => replicas[0] === id);
    table.add([name, phase], longestGaps(timeline, fromMs, toMs), isLed);
  }
  const tookMs = phases.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs - SETTLE_MS, 0);
  const ackCount = timeline.ackMs.flat().length;
  console.log(
    `${name}: three restarts took ${figure(tookMs / 1000)} s; ${ackCount} records acknowledged, ${storedCount} stored, ${timeline.failedCount} failed`,
  );
  return timeline.failedCount === 0 && storedCount === ackCount;
}

async function recordCount(addresses: string): Promise<number> {
  const cluster = clusterAt(addresses);
  const endOffsets = await listOffsets(cluster, await cluster.topic('written'), -1);
  await cluster.close();
  return [...endOffsets.values()].reduce((sum, offset) => sum + offset, 0);
}

runProgram(async () => {
  await fetchKafka();
  const table = new GapTable(['broker', 'phase']);
  const results = [await measure('Pyralog', await startOurs(), table)];
  if (kafka) results.push(await measure(await nameOfKafka(), await startKafka('rolling-kafka', 3), table));
  console.log(table.toString());
  return results.includes(false) ? 1 : 0;
});
