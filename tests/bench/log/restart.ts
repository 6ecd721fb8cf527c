/**
 * A thousand partitions with gigabytes: how soon a broker serves them after an orderly stop and after `kill
 * -9`, and how long its event loop is blocked while segments are rolled, compacted and deleted.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { buildBatch } from '../../../protocol/batch';
import { deleteTopics } from '../../../src/client/admin/topics';
import type { Cluster } from '../../../src/client/cluster';
import { SoakBroker } from '../../soak/broker';
import { waitUntil } from '../../support/wait';
import { folder } from '../brokers';
import { figure } from '../figure';
import { clusterAt } from '../group-load';
import { atMost, type CheckResult, plain } from '../verdicts';
import { createTopic, type Part, type PartOptions, produce, sizeOf } from './load';

const DATA = 'log-restart';
const PLAIN = 'plain';
const KEYED = 'keyed';
const PLAIN_PARTITIONS = 900;
const KEYED_PARTITIONS = 100;
const BATCH_SIZE_BYTES = 256 << 10;
const RECORDS_PER_BATCH = 256;
const IN_FLIGHT = 16;
const READY_MS_MAX = 5000;
const STALL_MS_MAX = 20;
const GONE_WITHIN_MS = 60_000;
const OWN_LOGS_MAX = 10;
const settings = ['log.cleaner.backoff.ms=200', 'log.segment.delete.delay.ms=1000'];

/** A quarter of a megabyte; every batch has the same keys. */
function batch(): Buffer {
  const value = Buffer.alloc(BATCH_SIZE_BYTES / RECORDS_PER_BATCH - 16, 'x');
  const records = Array.from({ length: RECORDS_PER_BATCH }, (_, number) => ({
    timestamp: Date.now(),
    key: Buffer.from(`key ${number}`),
    value,
  }));
  return buildBatch({ records });
}

/** Writes `rounds` batches to each partition, in turn. */
async function fill(cluster: Cluster, topic: string, partitions: number, rounds: number): Promise<void> {
  const connection = await cluster.any();
  const total = partitions * rounds;
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < total) {
      const partition = next++ % partitions;
      await produce(connection, topic, [{ partition, batch: batch() }]);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
}

/** A broker counts as ready when it has taken a record into every partition. */
async function restart(
  broker: SoakBroker,
  signal: NodeJS.Signals,
  what: string,
): Promise<readonly [SoakBroker, CheckResult]> {
  await broker.end(signal);
  const next = await SoakBroker.start(DATA, 0, settings);
  const connectedAtMs = performance.now();
  const cluster = clusterAt(next.address);
  const connection = await cluster.any();
  const small = buildBatch({
    records: [{ timestamp: Date.now(), key: Buffer.from('key 0'), value: Buffer.from('x') }],
  });
  const toAll = (topic: string, partitions: number): Promise<void> =>
    produce(
      connection,
      topic,
      Array.from({ length: partitions }, (_, partition) => ({ partition, batch: small })),
    );
  await Promise.all([toAll(PLAIN, PLAIN_PARTITIONS), toAll(KEYED, KEYED_PARTITIONS)]);
  const readyMs = next.readyMs + performance.now() - connectedAtMs;
  await cluster.close();
  return [next, atMost(what, readyMs, 'ms', READY_MS_MAX)];
}

/** Waits until only the broker's own logs have segments. */
async function untilGone(): Promise<void> {
  const logs = join(folder, DATA, 'logs');
  const hasData = (name: string): boolean =>
    readdirSync(join(logs, name)).some((file) => file.endsWith('.data'));
  const areGone = () => readdirSync(logs).filter(hasData).length <= OWN_LOGS_MAX;
  await waitUntil('the segments of deleted topics to be removed', areGone, {
    timeoutMs: GONE_WITHIN_MS,
    intervalMs: 250,
  });
}

async function deleted(broker: SoakBroker): Promise<CheckResult> {
  const cluster = clusterAt(broker.address);
  await broker.settle();
  broker.reset();
  for (const { error } of await deleteTopics(cluster, [PLAIN, KEYED])) if (error !== null) throw error;
  await untilGone();
  const { ownDelayMaxMs } = await broker.settle();
  await cluster.close();
  return atMost('longest stall while the topics are deleted', ownDelayMaxMs, 'ms', STALL_MS_MAX);
}

export const restarts: Part = async ({ gigabytes }: PartOptions) => {
  let broker = await SoakBroker.start(DATA, 0, settings);
  const cluster = clusterAt(broker.address);
  const rounds = Math.ceil((gigabytes * 1e9) / BATCH_SIZE_BYTES / (PLAIN_PARTITIONS + KEYED_PARTITIONS));
  await createTopic(cluster, PLAIN, PLAIN_PARTITIONS, ['segment.bytes=1048576']);
  const compacted = ['cleanup.policy=compact', 'min.cleanable.dirty.ratio=0.2', 'segment.bytes=1048576'];
  await createTopic(cluster, KEYED, KEYED_PARTITIONS, compacted);
  await broker.settle();
  broker.reset();
  const startedAtMs = performance.now();
  // The compacted topic gets as much data, so that the cleaner always has work.
  await Promise.all([
    fill(cluster, PLAIN, PLAIN_PARTITIONS, rounds),
    fill(cluster, KEYED, KEYED_PARTITIONS, rounds),
  ]);
  const filledMs = performance.now() - startedAtMs;
  const filling = await broker.settle();
  const sizeGb = ((await sizeOf(cluster, PLAIN)) + (await sizeOf(cluster, KEYED))) / 1e9;
  await cluster.close();

  const size = `${PLAIN_PARTITIONS + KEYED_PARTITIONS} partitions with ${figure(sizeGb)} GB`;
  const rows: CheckResult[] = [
    plain('time to write the data', `${figure(filledMs / 1000)} s`),
    atMost('longest stall while segments roll and are compacted', filling.ownDelayMaxMs, 'ms', STALL_MS_MAX),
  ];
  let row: CheckResult;
  [broker, row] = await restart(broker, 'SIGTERM', `${size}: startup after a graceful shutdown`);
  rows.push(row);
  const again = clusterAt(broker.address);
  await fill(again, PLAIN, PLAIN_PARTITIONS, 1);
  await again.close();
  [broker, row] = await restart(broker, 'SIGKILL', `${size}: startup after more writes and \`kill -9\``);
  rows.push(row, await deleted(broker));
  await broker.end('SIGTERM');
  return rows;
};
