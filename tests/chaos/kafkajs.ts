/**
 * KafkaJS producers of many kinds write to one cluster while its operator works on it.
 *
 *   npm run chaos -- kafkajs [--rounds 4] [--events restart,reassignment,rebalance,kill] [--producers REGEX]
 *                            [--program PATH] [--from PATH] [--kafka]
 *
 * Each event happens `--rounds` times, to each broker in turn. `--producers` selects the kinds whose names match.
 * The run fails if planned work loses a record that `send()` has reported as written or duplicates one of a transaction, or if a
 * move between running brokers duplicates one of an idempotent producer. After a kill, the producers must only write again.
 * These options only measure: `--program` runs another build's `pyralog.js`, `--from` upgrades from one in the first restarts,
 * and `--kafka` runs Apache Kafka, which has no rebalance.
 */
import assert from 'node:assert/strict';
import { latestTimestamp, listOffsets } from '../../src/client/admin/offsets';
import type { Cluster } from '../../src/client/cluster';
import { Reader } from '../../src/client/consume/reader';
import { readOptions } from '../support/options';
import { waitUntil } from '../support/wait';
import { clusterAt, persist } from './clients';
import {
  createProducersTopics,
  PARTITION_COUNTS,
  reassign,
  rebalance,
  restoreLeaders,
} from './kafkajs/events';
import { Application, KINDS, type Kind, type Send } from './kafkajs/producers';
import { NODE_IDS, type Subject, startApacheKafka, startPyralog } from './kafkajs/subjects';

const options = readOptions({
  rounds: 'number',
  events: 'text',
  producers: 'text',
  program: 'text',
  from: 'text',
  kafka: 'flag',
});

const MOVES = ['return', 'reassignment', 'rebalance'];
const PLANNED = ['stop', ...MOVES];
const TIMEOUT_MS = 120_000;

/** Runs a step of an event. Its name is the column in which the producers' results count. */
type Step = (name: string, action: () => Promise<void>) => Promise<void>;

function eventsOf(subject: Subject, cluster: Cluster, step: Step) {
  const bringBack = (nodeId: number) => () => subject.start(nodeId).then(() => restoreLeaders(cluster));
  const events: Record<string, (nodeId: number, round: number) => Promise<void>> = {
    async restart(nodeId) {
      await step('stop', () => subject.end('SIGTERM', nodeId));
      await step('return', bringBack(nodeId));
    },
    reassignment: (_nodeId, round) => step('reassignment', () => reassign(cluster, round + 1)),
    rebalance: (nodeId) => step('rebalance', () => rebalance(cluster, nodeId)),
    async kill(nodeId) {
      await step('kill', () => subject.end('SIGKILL', nodeId));
      await step('after kill', bringBack(nodeId));
    },
  };
  const names = options.events?.split(',') ?? Object.keys(events);
  return names
    .filter((name) => !(options.kafka && name === 'rebalance'))
    .map((name) => events[name] ?? assert.fail(`--events: expected some of ${Object.keys(events)}`));
}

/** How often each value is stored. */
async function readAll(cluster: Cluster): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  for (const topic of PARTITION_COUNTS.keys()) {
    const ends = await persist(async () => listOffsets(cluster, await cluster.topic(topic), latestTimestamp));
    const positions = [...ends].map(([partition, endOffset]) => ({ topic, partition, offset: 0, endOffset }));
    const reader = new Reader(cluster, positions, { isolation: 'read_committed', waitMs: 100 });
    while (!reader.isAtEnd)
      for (const { value } of await persist(() => reader.poll()))
        counts.set(String(value), (counts.get(String(value)) ?? 0) + 1);
  }
  return counts;
}

function tally(sends: readonly Send[], counts: ReadonlyMap<string, number>, events: readonly string[]) {
  const result = { acknowledged: 0, lost: 0, duplicated: 0, errors: 0 };
  for (const { error, values } of sends.filter(({ event }) => events.includes(event))) {
    if (error === null) result.acknowledged += values.length;
    else result.errors++;
    for (const value of values) {
      const count = counts.get(value) ?? 0;
      if (count === 0 && error === null) result.lost++;
      result.duplicated += Math.max(0, count - 1);
    }
  }
  return result;
}

function report(applications: readonly Application[], counts: Map<string, number>, steps: string[]): void {
  const all = applications.flatMap(({ sends }) => sends);
  const line = (name: string, cells: readonly string[]): void =>
    console.log(name.padEnd(42) + cells.map((cell) => cell.padStart(16)).join(''));
  line('lost/duplicated/failed calls', steps);
  for (const [name, sends] of [
    ...applications.map(({ kind, sends }) => [kind.name, sends] as const),
    ['all', all] as const,
  ]) {
    const results = steps.map((step) => tally(sends, counts, [step]));
    line(
      name,
      results.map(({ duplicated, errors, lost }) => `${lost}/${duplicated}/${errors}`),
    );
  }
  line(
    'acknowledged',
    steps.map((step) => String(tally(all, counts, [step]).acknowledged)),
  );
  const messages = all.flatMap(({ error }) => error?.message.replace(/\d+/g, 'N') ?? []);
  for (const message of new Set(messages))
    console.log(`${messages.filter((other) => other === message).length} calls failed with: ${message}`);
}

async function run(subject: Subject): Promise<void> {
  const cluster = clusterAt(subject.addresses);
  await createProducersTopics(cluster);
  const steps = new Set<string>();
  let current = 'start';
  const applications = KINDS.filter(({ name }) => new RegExp(options.producers ?? '').test(name)).map(
    (kind) => new Application(kind, subject.addresses.split(','), () => current),
  );
  assert.ok(applications.length > 0, '--producers: no kind has such a name');
  const waitForSends = (): Promise<unknown> => {
    const before = applications.map(({ sends }) => sends.length);
    const haveSent = (): boolean =>
      applications.every(({ sends }, at) => sends.slice(before[at]! + 1).some(({ error }) => error === null));
    return waitUntil(`every producer to write after the ${current}`, haveSent, { timeoutMs: TIMEOUT_MS });
  };
  await waitForSends();
  const step: Step = async (name, action) => {
    current = name;
    steps.add(name);
    const before = applications.map(({ sends }) => sends.length);
    const startMs = performance.now();
    await action();
    const tookMs = performance.now() - startMs;
    await waitForSends();
    await Promise.all(applications.map((application) => application.settle()));
    const slowest = applications
      .flatMap(({ kind, sends }, at) => sends.slice(before[at]).map((send) => ({ ...send, kind })))
      .reduce((one, other) => (other.tookMs > one.tookMs ? other : one));
    const call = `${Math.round(slowest.tookMs)} ms (${slowest.kind.name}: ${slowest.error?.message ?? 'written'})`;
    console.log(`  ${name} in ${Math.round(tookMs)} ms; the slowest call took ${call}`);
  };
  for (const event of eventsOf(subject, cluster, step))
    for (let round = 0; round < (options.rounds ?? NODE_IDS.length); round++)
      await event(NODE_IDS[round % NODE_IDS.length]!, round);
  await Promise.all(applications.map((application) => application.stop()));
  const counts = await readAll(cluster);
  await cluster.close();
  report(applications, counts, [...steps]);
  if (options.program !== undefined || options.from !== undefined || options.kafka) return;
  const sendsOf = (...guarantees: Kind['guarantee'][]): Send[] =>
    applications.filter(({ kind }) => guarantees.includes(kind.guarantee)).flatMap(({ sends }) => sends);
  const { lost } = tally(sendsOf('plain', 'idempotent', 'transactional'), counts, PLANNED);
  assert.equal(lost, 0, 'planned work has lost records');
  const { duplicated } = tally(sendsOf('transactional'), counts, PLANNED);
  assert.equal(duplicated, 0, 'planned work has duplicated records of a transaction');
  // Without idempotence, an election on a busy machine can duplicate the records of any client.
  assert.equal(
    tally(sendsOf('idempotent'), counts, MOVES).duplicated,
    0,
    'a move has duplicated idempotent records',
  );
}

async function main(): Promise<void> {
  const { from, kafka, program = 'dist/pyralog.js' } = options;
  const subject = await (kafka ? startApacheKafka() : startPyralog(program, from));
  try {
    await run(subject);
  } catch (error) {
    console.log(subject.logs());
    throw error;
  } finally {
    await subject.remove();
  }
}

// After a failure the producers keep running, so exit explicitly, once the output has been written.
main().then(
  () => process.stdout.write('ok KafkaJS producers\n', () => process.exit(0)),
  (error: Error) => process.stdout.write(`not ok: ${error.message}\n`, () => process.exit(1)),
);
