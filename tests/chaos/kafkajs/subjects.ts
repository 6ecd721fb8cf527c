/** The clusters that the producers write to: four brokers, of which three vote. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startKafka } from '../../bench/kafka';
import { Fleet } from '../../support/fleet';

export const NODE_IDS = [1, 2, 3, 4];

export interface Subject {
  readonly addresses: string;
  end(signal: 'SIGTERM' | 'SIGKILL', nodeId: number): Promise<void>;
  start(nodeId: number): Promise<void>;
  /** The last lines of the brokers' logs. */
  logs(): string;
  remove(): Promise<void>;
}

const VOTER_COUNT = 3;
const LOG_LINES = 20;
const SETTINGS = { 'offsets.topic.num.partitions': '1', 'transaction.state.log.num.partitions': '1' };

/** @param firstProgram  The brokers start with this build, and with `program` after their first stop. */
export async function startPyralog(program: string, firstProgram = program): Promise<Subject> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-kafkajs-'));
  const restartedIds = new Set<number>();
  const fleet = await Fleet.create({
    size: NODE_IDS.length,
    voterCount: VOTER_COUNT,
    folder,
    overrides: { ...SETTINGS, 'admin.host': '127.0.0.1' },
    isDirect: true,
    programOf: (nodeId) => (restartedIds.has(nodeId) ? program : firstProgram),
  });
  await fleet.start(NODE_IDS);
  await fleet.serving();
  return {
    addresses: fleet.addresses,
    end: (signal, nodeId) => (signal === 'SIGTERM' ? fleet.stop([nodeId]) : fleet.kill([nodeId])),
    start(nodeId) {
      restartedIds.add(nodeId);
      return fleet.start([nodeId]);
    },
    logs: () => NODE_IDS.map((id) => `--- log of broker ${id}\n${fleet.logTail(id, LOG_LINES)}`).join('\n'),
    async remove() {
      await fleet.end();
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

export async function startApacheKafka(): Promise<Subject> {
  const overrides = Object.entries(SETTINGS).map(([key, value]) => `${key}=${value}`);
  const kafka = await startKafka('kafkajs', VOTER_COUNT, overrides);
  await kafka.addBroker();
  return {
    addresses: kafka.addresses,
    end: (signal, nodeId) => kafka.end(signal, [nodeId]),
    start: (nodeId) => kafka.restart(nodeId),
    logs: () => '',
    remove: () => kafka.stop(),
  };
}
