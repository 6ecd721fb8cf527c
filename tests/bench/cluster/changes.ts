/** Measures a cluster that grows and is drained, and partitions with two replicas that lose one. */

import { setTimeout as pause } from 'node:timers/promises';
import { describeLayout, electPreferredLeaders } from '../../../src/client/admin/membership';
import type { Cluster } from '../../../src/client/cluster';
import { median } from '../../support/statistics';
import { waitUntil } from '../../support/wait';
import { restDisk } from '../brokers';
import { generate } from '../generator';
import { clusterAt } from '../group-load';
import type { StartCluster } from './changing-clusters';
import { type Bound, busiest, Gaps, gapsAround, makeTopic, untilWhole } from './failover';

/** Both engines compile their code first. */
const WARM_UP_S = 20;
/** The load of a drain, which begins after 2 s. */
const DRAIN_S = 8;

const ms = (what: string, value: number, max: number | null): Bound => ({ what, value, unit: 'ms', max });

async function latencyMs(addresses: string, seconds: number): Promise<number> {
  const load = ['latency', '--topic', 'written', '--rate', '500', '--duration', `${seconds}s`];
  return (await generate(load, { addresses, pids: [] })).p99_ms!;
}

async function untilBrokers(cluster: Cluster, count: number): Promise<void> {
  const hasCount = async () => (await cluster.describe([])).brokers.length === count;
  await waitUntil(`metadata with ${count} brokers`, hasCount, { intervalMs: 5 });
}

export async function growth(start: StartCluster, seconds: number, gigabytes: number): Promise<Bound[]> {
  const nodes = await start('growth');
  const { addresses } = nodes;
  const cluster = clusterAt(addresses);
  await makeTopic(cluster, 'large', 300);
  await makeTopic(cluster, 'written', 12);
  await untilWhole(cluster, true);
  const bytesOn = async (nodeId: number): Promise<number> =>
    (await describeLayout(cluster)).partitions.reduce(
      (sum, { sizesBytes }) => sum + (sizesBytes.get(nodeId) ?? 0),
      0,
    );
  const filling = [
    'raw-produce',
    '--topic',
    'large',
    '--batch-bytes',
    '1000K',
    '--conns',
    '3',
    '--duration',
    '5s',
  ];
  while ((await bytesOn(1)) < gigabytes * 1e9) await generate(filling, { addresses, pids: [] });
  await nodes.startFourth();
  await untilBrokers(cluster, 4);
  await restDisk();
  await latencyMs(addresses, WARM_UP_S);
  const calmMs = await latencyMs(addresses, seconds);
  const startedMs = performance.now();
  let tookMs = 0;
  const filled = nodes.fill(4).finally(() => {
    tookMs = performance.now() - startedMs;
  });
  const busyMs: number[] = [];
  while (tookMs === 0) busyMs.push(await latencyMs(addresses, seconds));
  await filled;
  const value = (await bytesOn(4)) / tookMs / 1000;
  await cluster.close();
  await nodes.remove();
  const what = `adding a fourth broker to 3 × ${gigabytes} GB in 300 partitions: copy rate`;
  return [
    { what, value, unit: 'MB/s', max: null, min: 150 },
    ms('acknowledgement p99 at 500 records/s during that copy', median(busyMs), null),
    {
      what: 'acknowledgement p99, during that copy ÷ before',
      value: median(busyMs) / calmMs,
      unit: '×',
      max: 1.5,
    },
  ];
}

export async function drain(start: StartCluster, rounds: number): Promise<Bound[]> {
  await restDisk();
  const nodes = await start('drain');
  await nodes.startFourth();
  const cluster = clusterAt(nodes.addresses);
  await untilBrokers(cluster, 4);
  await makeTopic(cluster, 'written', 20);
  await untilWhole(cluster, true);
  await latencyMs(nodes.addresses, WARM_UP_S);
  const gaps = new Gaps();
  const all: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const id = await busiest(cluster);
    const drained = pause(2_000).then(() => nodes.drain(id));
    const found = await gapsAround(nodes, 'true', DRAIN_S);
    await drained;
    gaps.add(found);
    all.push(...found.gaps.map(({ longest_gap_ms }) => longest_gap_ms));
    await nodes.fill(id);
  }
  await cluster.close();
  await nodes.remove();
  return [
    ms('pause while a broker is drained, longest', Math.max(...all), 50),
    ms('pause while a broker is drained, partitions whose leader moves, median', median(gaps.longest), 30),
    ms('pause before the drain, longest', Math.max(...gaps.calm), null),
  ];
}

export async function pairs(start: StartCluster, rounds: number): Promise<Bound[]> {
  const nodes = await start('pairs');
  const cluster = clusterAt(nodes.addresses);
  await makeTopic(cluster, 'written', 20, 2);
  await untilWhole(cluster, true);
  await latencyMs(nodes.addresses, WARM_UP_S);
  const gaps = new Gaps();
  for (let round = 0; round < rounds; round++) {
    const id = (round % 3) + 1;
    gaps.add(await gapsAround(nodes, `kill -9 ${nodes.pid(id)}`, nodes.failoverS));
    await nodes.restart(id);
    await untilWhole(cluster, true);
    await electPreferredLeaders(cluster);
  }
  await cluster.close();
  const survivor = clusterAt(nodes.addresses.split(',')[0]!);
  await untilBrokers(survivor, 3);
  const killedMs = performance.now();
  process.kill(nodes.pid(3), 'SIGKILL');
  await untilBrokers(survivor, 2);
  const namedMs = performance.now() - killedMs;
  await survivor.close();
  await nodes.remove();
  return [
    ms('two replicas: failover after `kill -9` of the leader, median', median(gaps.moved), null),
    ms(
      'two replicas: `kill -9` of leader or follower, longest time to an acknowledgement',
      Math.max(...gaps.moved, ...gaps.stayed),
      300,
    ),
    ms('time that a killed broker stays in Metadata', namedMs, 1_000),
  ];
}
