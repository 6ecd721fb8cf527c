/**
 * The Java client 2.0 and kafka-python 2.0 use the API versions of KafkaJS. Their consumers read through a rolling upgrade from
 * the last release, and while one broker grows into three. They must read every record, and get no high watermark of -1.
 *
 *   npm run chaos -- old-consumers [--only REGEX] [--program PATH] [--release PATH]
 *
 * `--only` selects the changes whose names match. `--program` tests another build's `pyralog.js`, and `--release` is that of the
 * release from which the upgrade starts.
 */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { reassign } from '../../../src/client/admin/membership';
import type { Cluster } from '../../../src/client/cluster';
import { folder, PROGRAM, runProgram } from '../../bench/brokers';
import { lastReleaseProgram } from '../../support/earlier-build';
import { Fleet } from '../../support/fleet';
import { readOptions } from '../../support/options';
import { freePorts } from '../../support/ports';
import { clusterAt, createTopic, persist } from '../clients';
import { until } from '../exactly-once/pipeline';
import { restoreLeaders } from '../kafkajs/events';
import { Audience, PARTITIONS, prepareLibraries, TOPIC } from './old-consumers/audience';

const options = readOptions({ only: 'text', program: 'text', release: 'text' });
const { only = '', program = PROGRAM } = options;

const NODE_IDS = [1, 2, 3];
const SETTINGS = {
  'offsets.topic.num.partitions': '3',
  'group.initial.rebalance.delay.ms': '0',
  'cluster.balance': 'false',
};
const LOG_LINES = 20;

/** Brokers that keep their ports and data when they start again with another build or other voters. */
class Brokers {
  readonly #folder = mkdtempSync(join(folder, 'cluster-'));
  readonly #port: number;
  readonly #fleets = new Map<number, Fleet>();

  constructor(port: number) {
    this.#port = port;
  }

  get addresses(): string {
    return [...this.#fleets].map(([nodeId, fleet]) => fleet.address(nodeId)).join();
  }

  /** Stops the broker first if it runs. */
  async start(nodeId: number, build: string, voterCount = NODE_IDS.length): Promise<void> {
    await this.#fleets.get(nodeId)?.stop([nodeId]);
    const fleet = new Fleet({
      size: NODE_IDS.length,
      folder: this.#folder,
      port: this.#port,
      overrides: SETTINGS,
      voterCount,
      isDirect: true,
      programOf: () => build,
    });
    this.#fleets.set(nodeId, fleet);
    await fleet.start([nodeId]);
    await fleet.serving();
  }

  logs(): string {
    return [...this.#fleets]
      .map(([id, fleet]) => `--- log of broker ${id}\n${fleet.logTail(id, LOG_LINES)}`)
      .join('\n');
  }

  async end(): Promise<void> {
    await Promise.all(this.#fleets.values().map((fleet) => fleet.end()));
  }
}

interface Change {
  readonly name: string;
  /** Returns the number of brokers that it has started. */
  begin(brokers: Brokers): Promise<number>;
  apply(brokers: Brokers, cluster: Cluster, audience: Audience): Promise<void>;
}

async function restartAll(brokers: Brokers, cluster: Cluster): Promise<void> {
  for (const nodeId of NODE_IDS) {
    await brokers.start(nodeId, program);
    await restoreLeaders(cluster);
  }
}

const CHANGES: readonly Change[] = [
  {
    name: 'a rolling upgrade',
    async begin(brokers) {
      const release = await lastReleaseProgram(options.release);
      await Promise.all(NODE_IDS.map((nodeId) => brokers.start(nodeId, release)));
      return NODE_IDS.length;
    },
    async apply(brokers, cluster, audience) {
      await restartAll(brokers, cluster);
      await audience.catchUp();
      // This build does not answer for the high watermarks of the release, so its own brokers must stop too.
      audience.forgetWatermarks();
      await restartAll(brokers, cluster);
    },
  },
  {
    name: 'the growth of one broker to three',
    async begin(brokers) {
      await brokers.start(1, program, 0);
      return 1;
    },
    async apply(brokers, cluster, audience) {
      await brokers.start(1, program);
      await audience.catchUp();
      await Promise.all([brokers.start(2, program), brokers.start(3, program)]);
      for (const partition of PARTITIONS) {
        const replicas = NODE_IDS.map((_, at) => NODE_IDS[(partition + at) % NODE_IDS.length]!);
        await until('the new brokers to register', () =>
          reassign(cluster, TOPIC, partition, replicas).then(() => true),
        );
      }
      await restoreLeaders(cluster);
    },
  },
];

/** Returns how many libraries have passed and failed. */
async function run({ apply, begin, name }: Change): Promise<{ passed: number; failed: number }> {
  const [port] = await freePorts(NODE_IDS.length * (NODE_IDS.length + 2));
  const brokers = new Brokers(port!);
  try {
    const size = await begin(brokers);
    const cluster = clusterAt(brokers.addresses);
    await persist(() => createTopic(cluster, TOPIC, PARTITIONS.length, size));
    const audience = new Audience(brokers.addresses);
    await audience.catchUp();
    await apply(brokers, cluster, audience);
    await audience.catchUp();
    const results = await audience.end();
    await cluster.close();
    for (const { library, problems } of results)
      console.log(
        problems.length === 0
          ? `  ok ${library} through ${name}`
          : `  not ok ${library} through ${name}: ${problems.join('; ')}`,
      );
    const failed = results.filter(({ problems }) => problems.length > 0).length;
    if (failed > 0) console.log(brokers.logs());
    return { passed: results.length - failed, failed };
  } catch (error) {
    console.log(brokers.logs());
    throw error;
  } finally {
    await brokers.end();
  }
}

runProgram(async () => {
  const changes = CHANGES.filter(({ name }) => new RegExp(only).test(name));
  assert.ok(changes.length > 0, '--only: no change has such a name');
  await prepareLibraries();
  const counts = await Promise.all(changes.map(run));
  const sumOf = (key: 'passed' | 'failed'): number => counts.reduce((sum, count) => sum + count[key], 0);
  console.log(`old-consumers: ${sumOf('passed')} passed, ${sumOf('failed')} failed`);
  return sumOf('failed') === 0 ? 0 : 1;
});
