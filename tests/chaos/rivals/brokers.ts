/** Three brokers of Pyralog or of Apache Kafka, and the faults that each can be given. */
import assert from 'node:assert/strict';
import { startKafka } from '../../differential/peer';
import type { SeededRandom } from '../../sim/random';
import { Fleet } from '../../support/fleet';
import { HANG_MS } from '../exactly-once/pipeline';
import { faults } from '../faults';
import { Health } from '../health';

export interface Brokers {
  readonly bootstrap: string;
  /** Resolves when the fault is over and all replicas have caught up. */
  injectFault(): Promise<void>;
  stop(): Promise<void>;
}

const SIZE = 3;
const SETTINGS = {
  'default.replication.factor': '3',
  'min.insync.replicas': '2',
  // All transactional ids share one partition, and so do all groups.
  'transaction.state.log.num.partitions': '1',
  'offsets.topic.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
};
/** `damage` needs closed segments, which a short run does not have. */
const FAULTS = Object.keys(faults).filter((name) => name !== 'damage');

const say = (message: string): void => console.log(`  ${new Date().toISOString()} ${message}`);

async function whole(health: Health): Promise<void> {
  assert.equal(await health.whole(HANG_MS), null);
}

/** @param random  Chooses the faults; null: there are none, so the links need no proxies. */
export async function startPyralog(
  folder: string,
  program: string,
  random: SeededRandom | null,
): Promise<Brokers> {
  const fleet = await Fleet.create({
    size: SIZE,
    folder,
    overrides: SETTINGS,
    isDirect: random === null,
    programOf: () => program,
  });
  await fleet.start(fleet.nodeIds);
  await fleet.serving();
  const health = new Health(fleet);
  const left: string[] = [];
  return {
    bootstrap: fleet.addresses,
    async injectFault() {
      assert.ok(random !== null);
      if (left.length === 0) left.push(...FAULTS);
      const [name] = left.splice(random.below(left.length), 1);
      await faults[name!]!({ fleet, random, say, whole: () => whole(health) });
      await whole(health);
    },
    async stop() {
      await health.close();
      // Unlike `end`, this reports a broker that has exited by itself.
      await fleet.kill(fleet.nodeIds);
    },
  };
}

/** Its only fault is a kill. */
export async function startApacheKafka(folder: string, random: SeededRandom | null): Promise<Brokers> {
  const kafka = await startKafka(
    folder,
    Object.entries(SETTINGS).map((pair) => pair.join('=')),
    SIZE,
  );
  const addresses = kafka.addresses.map(({ host, port }) => `${host}:${port}`);
  const nodeIds = addresses.map((_, at) => at + 1);
  const health = new Health({ nodeIds, address: (nodeId) => addresses[nodeId - 1]! });
  await whole(health);
  return {
    bootstrap: addresses.join(),
    async injectFault() {
      assert.ok(random !== null);
      const nodeId = random.pick(nodeIds);
      say(`kill -9 ${nodeId}`);
      await kafka.control('kill', nodeId);
      await kafka.control('start', nodeId);
      await whole(health);
    },
    async stop() {
      await health.close();
      for (const nodeId of nodeIds) await kafka.control('kill', nodeId);
    },
  };
}
