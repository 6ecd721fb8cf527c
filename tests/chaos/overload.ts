/**
 * `npm run chaos -- overload [--loops 30] [--minutes 10] [--failover-ms N]`: three brokers take records while busy
 * loops compete for the CPU, and no partition may change its leader. Then the loops end, the brokers get time to forget
 * their stalls, and a leader is stopped with SIGSTOP. The failover may take three times as long as in a control cluster that
 * was never overloaded, or `--failover-ms`.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { MetadataRequest, MetadataResponse } from '../../protocol';
import { createTopics } from '../../src/client/admin/topics';
import { Producer } from '../../src/client/produce/producer';
import { brokerLogs } from '../support/broker-process';
import { Fleet } from '../support/fleet';
import { waitUntil } from '../support/wait';
import { clusterAt, persist, readBack, write } from './clients';
import { Health } from './health';
import { Ledger } from './ledger';

const TOPIC = 'overload';
const PARTITIONS = 6;
/** Longer than the window of `StallHistory`. */
const REST_MS = 65_000;
const FAILOVER_RATIO_MAX = 3;
const HEALTHY_WITHIN_MS = 60_000;

function readOptions(): { loops: number; minutes: number; failoverMs: number | null } {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({ options: { loops: text, minutes: text, 'failover-ms': text } });
  const number = (name: keyof typeof values, otherwise: number): number => {
    const value = Number(values[name] ?? otherwise);
    if (!Number.isSafeInteger(value) || value < 0) throw new Error(`--${name} takes a whole number`);
    return value;
  };
  return {
    loops: number('loops', 30),
    minutes: number('minutes', 10),
    failoverMs: values['failover-ms'] === undefined ? null : number('failover-ms', 0),
  };
}

/** It ends by itself, in case this program is killed. */
const busyLoop = (durationMs: number): ChildProcess =>
  spawn(process.execPath, ['-e', `for (const end = Date.now() + ${durationMs}; Date.now() < end; );`], {
    stdio: 'ignore',
  });

/** The epoch also shows a leadership that has moved away and back. */
async function leadersAt(address: string): Promise<{ leaderId: number; leaderEpoch: number }[]> {
  const cluster = clusterAt(address);
  const { topics } = await persist(async () =>
    (await cluster.any()).send(
      { request: MetadataRequest, response: MetadataResponse },
      { topics: [{ name: TOPIC }], allowAutoTopicCreation: false },
    ),
  );
  await cluster.close();
  return [...topics[0]!.partitions].sort((one, other) => one.partitionIndex - other.partitionIndex);
}

async function staysStable(fleet: Fleet, loops: number, minutes: number): Promise<boolean> {
  const lostCount = (): number => fleet.nodeIds.reduce((sum, id) => sum + fleet.countOf('Lost node', id), 0);
  const [before, lostBefore] = [await leadersAt(fleet.address(1)), lostCount()];
  let isOver = false;
  const load = {
    bootstrap: fleet.addresses,
    topic: TOPIC,
    ledger: new Ledger(PARTITIONS),
    isOver: () => isOver,
  };
  const writers = before.map((_, partition) =>
    write(load, partition, { acks: -1, batchRecords: 20, recordsPerS: 200 }),
  );
  const durationMs = minutes * 60_000;
  const children = Array.from({ length: loops }, () => busyLoop(durationMs));
  try {
    await Promise.race([delay(durationMs), ...writers]);
  } finally {
    isOver = true;
    for (const child of children) child.kill('SIGKILL');
  }
  await Promise.all(writers);
  const after = await leadersAt(fleet.address(1));
  const changed = after.filter(({ leaderEpoch }, at) => leaderEpoch !== before[at]!.leaderEpoch).length;
  const { acknowledged, lost } = load.ledger.check(await readBack(load));
  console.log(
    `${loops} busy loops for ${minutes} min: ${changed} of ${PARTITIONS} partitions changed their leader, ` +
      `brokers gave each other up ${lostCount() - lostBefore} times, ${lost} of ${acknowledged} records lost`,
  );
  return changed + lost === 0;
}

async function measureFailover(fleet: Fleet): Promise<number> {
  const stopped = (await leadersAt(fleet.address(1)))[0]!.leaderId;
  const survivor = fleet.address(fleet.nodeIds.find((nodeId) => nodeId !== stopped)!);
  const cluster = clusterAt(survivor);
  const options = {
    topic: TOPIC,
    partition: 0,
    acks: 1,
    compression: 0,
    allowAutoTopicCreation: false,
  } as const;
  const startedMs = performance.now();
  fleet.pause(stopped);
  try {
    // If any partition had no leader, the producer would ask another broker, and might wait for the stopped one.
    await waitUntil(
      'new leaders',
      async () => (await leadersAt(survivor)).every(({ leaderId }) => ![-1, stopped].includes(leaderId)),
      {
        timeoutMs: HEALTHY_WITHIN_MS,
        intervalMs: 10,
      },
    );
    const producer = new Producer(cluster, options);
    await persist(() => producer.start());
    await persist(() => producer.write([{ timestamp: Date.now(), key: null, value: null }]));
    return Math.round(performance.now() - startedMs);
  } finally {
    fleet.resume(stopped);
    await cluster.close();
  }
}

async function withFleet<T>(folder: string, work: (fleet: Fleet) => Promise<T>): Promise<T> {
  mkdirSync(folder);
  const overrides = { 'cluster.balance': 'false', 'auto.leader.rebalance.enable': 'false' };
  const fleet = await Fleet.create({ size: 3, folder, overrides, isDirect: true });
  const [health, cluster] = [new Health(fleet), clusterAt(fleet.addresses)];
  try {
    await fleet.start(fleet.nodeIds);
    await fleet.serving();
    const topic = { name: TOPIC, partitions: PARTITIONS, replicationFactor: 3, configs: [] };
    await persist(() => createTopics(cluster, [topic]));
    const problem = await health.whole(HEALTHY_WITHIN_MS);
    if (problem !== null) throw new Error(problem);
    return await work(fleet);
  } finally {
    await Promise.all([health.close(), cluster.close(), fleet.end()]);
  }
}

async function failsOverQuickly(fleet: Fleet, control: Fleet, failoverMs: number | null): Promise<boolean> {
  await delay(REST_MS);
  // At the same time, so that a stall of the machine delays both.
  const [tookMs, controlMs] = await Promise.all([measureFailover(fleet), measureFailover(control)]);
  const limitMs = failoverMs ?? FAILOVER_RATIO_MAX * controlMs;
  console.log(`failover after SIGSTOP: ${tookMs} ms, limit ${limitMs} ms, control ${controlMs} ms`);
  return tookMs <= limitMs;
}

async function main(): Promise<boolean> {
  const { failoverMs, loops, minutes } = readOptions();
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-overload-'));
  let hasPassed = false;
  try {
    hasPassed = await withFleet(join(folder, 'overloaded'), async (fleet) => {
      const isStable = await staysStable(fleet, loops, minutes);
      const isQuick = await withFleet(join(folder, 'control'), (control) =>
        failsOverQuickly(fleet, control, failoverMs),
      );
      return isStable && isQuick;
    });
    return hasPassed;
  } finally {
    if (hasPassed) rmSync(folder, { recursive: true, force: true });
    else console.log(`${brokerLogs()}\nData and logs of the brokers: ${folder}`);
  }
}

void main().then((hasPassed) => {
  process.exitCode = hasPassed ? 0 : 1;
});
