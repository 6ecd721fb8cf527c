/**
 * Overloads brokers in containers of 256 and 512 MiB under cgroup v2, which charges socket buffers to the container, with
 * the connections that the manual promises. A case fails if a broker is killed or loses a record. It prints the peak of
 * `memory.current` without the page cache. Needs Debian's packages user-mode-linux, iproute2 and kmod.
 *
 *   outrun     producers outrun the broker
 *   quota      producers ignore their quota
 *   stalled    consumers stop reading
 *   http       slow HTTP clients, beside producers that outrun the broker
 *   full       producers outrun a broker whose memory budget is full
 *   commands   an overload beside a health check in the broker's container and a backup in another; then a backup in the broker's
 *   follower   one of three brokers receives 1 MB/s for its 600 replicas
 *   acks-zero  producers with acks=0 outrun three brokers
 */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import * as kafka from '../../../protocol';
import { brokerLogs } from '../../support/broker-process';
import { readOptions } from '../../support/options';
import { selectByName } from '../../support/selection';
import { waitUntil } from '../../support/wait';
import { Client, range } from '../year/client';
import {
  openPeer,
  openPeers,
  PORT,
  Producers,
  REST_PORT,
  slowHttpClient,
  stopReading,
  TOPIC,
} from './clients';
import { Container, clientPort, createGroup, linkPort, runCommand } from './container';
import { isInGuest, narrowPort, runInGuest } from './guest';

/** From "What fits" in docs/operate/memory.md. */
const CAPACITIES = new Map([
  [256, { connections: 1300, besideHttp: 680, whileFull: 380, producers: 380_000 }],
  [512, { connections: 4260, besideHttp: 2870, whileFull: 1150, producers: 900_000 }],
]);

const options = readOptions({ memory: 'number', only: 'text', seconds: 'number' });
const { memory: memoryMib = 256, seconds = 60 } = options;
const durationMs = seconds * 1000;
const capacity = CAPACITIES.get(memoryMib) ?? assert.fail('--memory takes 256 or 512.');
const containers: Container[] = [];

async function request<Q extends kafka.Fields, S extends kafka.Fields>(
  messages: readonly [kafka.Message<Q>, kafka.Message<S>],
  body: kafka.InputOf<kafka.Message<Q>>,
): Promise<kafka.ValueOf<kafka.Message<S>>> {
  const { connection } = await openPeer();
  const exchange = { request: messages[0], response: messages[1] };
  return connection.send(exchange, body).finally(() => connection.close());
}

function leaderPorts(): Promise<number[]> {
  const read = async (): Promise<number[] | false> => {
    const { topics } = await request([kafka.MetadataRequest, kafka.MetadataResponse], {
      topics: [{ name: TOPIC }],
    });
    const partitions = topics[0]!.partitions.toSorted(
      (one, other) => one.partitionIndex - other.partitionIndex,
    );
    const isLed = partitions.length > 0 && partitions.every(({ leaderId }) => leaderId > 0);
    return isLed && partitions.map(({ leaderId }) => clientPort(leaderId));
  };
  return waitUntil('the leaders', read, { timeoutMs: 240_000, intervalMs: 500 });
}

/** Starts the brokers, and creates a topic that the first of them leads. */
async function start(brokerCount: number, partitionCount: number, ...args: string[]): Promise<Producers> {
  const brokerIds = range(brokerCount).map((index) => index + 1);
  const voters = brokerIds.map((id) => `${id}@127.0.0.1:${linkPort(id)}`);
  // Three brokers and their clients share one slow core, which must not look like a failure of the leader.
  const cluster = [
    `controller.quorum.voters=${voters}`,
    'cluster.balance=false',
    'cluster.heartbeat.interval.ms=500',
    'cluster.silence.limit.ms=10000',
    'disk.stall.timeout.ms=30000',
  ];
  for (const id of brokerIds) {
    const settings = brokerCount === 1 ? [] : [`node.id=${id}`, ...cluster];
    containers.push(new Container(id, memoryMib, [...args, ...settings.map((one) => `--override=${one}`)]));
  }
  await Promise.all(containers.map((container) => container.start()));
  const assignments = range(partitionCount).map((partitionIndex) => ({ partitionIndex, brokerIds }));
  const { topics } = await request([kafka.CreateTopicsRequest, kafka.CreateTopicsResponse], {
    topics: [{ name: TOPIC, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
    timeoutMs: 200_000,
  });
  assert.equal(topics[0]!.errorCode, 0);
  // On this slow core, another broker may win a first election.
  const isLedByFirst = async (): Promise<boolean> => {
    const otherCount = (await leaderPorts()).filter((port) => port !== PORT).length;
    if (otherCount === 0) return true;
    console.log(`  ${otherCount} partitions move to the first broker`);
    const election = { electionType: 0, topicPartitions: null, timeoutMs: 60_000 };
    await request([kafka.ElectLeadersRequest, kafka.ElectLeadersResponse], election);
    return false;
  };
  await waitUntil('the preferred leaders', isLedByFirst, { timeoutMs: 240_000, intervalMs: 2_000 });
  return new Producers(partitionCount);
}

/** Writes a large batch to each partition. */
async function seed(producers: Producers): Promise<void> {
  const peer = await openPeer();
  for (const _ of range(producers.partitionCount)) assert(await producers.send(peer, 0));
  peer.connection.close();
}

const CASES: Readonly<Record<string, () => Promise<Producers>>> = {
  async outrun() {
    const producers = await start(1, 20);
    await producers.flood(await openPeers(capacity.connections), delay(durationMs));
    assert(!producers.counts.includes(0), 'The producers of one size of batches have made no progress.');
    return producers;
  },
  async quota() {
    const producers = await start(1, 20);
    const entity = [{ entityType: 'client-id', entityName: 'load' }];
    const ops = [{ key: 'producer_byte_rate', value: 1 << 20, remove: false }];
    const { entries } = await request([kafka.AlterClientQuotasRequest, kafka.AlterClientQuotasResponse], {
      entries: [{ entity, ops }],
      validateOnly: false,
    });
    assert.equal(entries[0]!.errorCode, 0);
    await producers.flood(await openPeers(capacity.connections), delay(durationMs));
    return producers;
  },
  async stalled() {
    const producers = await start(1, 20);
    await seed(producers);
    const peers = await openPeers(capacity.connections);
    // One after the other, so that a consumer can take what the broker has freed by closing another.
    for (const peer of peers) {
      stopReading(peer, producers.partitionCount);
      await delay(durationMs / peers.length);
    }
    for (const { socket } of peers) socket.resetAndDestroy();
    return producers;
  },
  async http() {
    const producers = await start(1, 20, `--rest-port=${REST_PORT}`, '--registry-port=0');
    await seed(producers);
    const url = `http://localhost:${REST_PORT}/topics/${TOPIC}/records?count=1`;
    assert((await (await fetch(url)).text()).length > 900_000, 'The HTTP API has returned no record.');
    const flooding = producers.flood(await openPeers(capacity.besideHttp), delay(durationMs));
    const sockets = [];
    for (const index of range(capacity.besideHttp)) {
      sockets.push(slowHttpClient(index));
      await delay(durationMs / capacity.besideHttp / 2);
    }
    await flooding;
    for (const socket of sockets) socket.destroy();
    return producers;
  },
  async full() {
    const producers = await start(1, 20);
    const client = await Client.open(PORT, 'filler');
    await client.createTopic('state', 100);
    const records = [{ timestamp: Date.now(), key: null, value: null }];
    const fill = async (): Promise<void> => {
      for (const _ of range(capacity.producers / 100 / 20))
        await client.produce(await client.newProducer(), 'state', range(100), records);
    };
    await Promise.all(range(20).map(fill));
    client.close();
    await producers.flood(await openPeers(capacity.whileFull), delay(durationMs));
    return producers;
  },
  // It follows "Small containers" in docs/operate/memory.md.
  async commands() {
    const producers = await start(1, 20);
    await seed(producers);
    const { group } = containers[0]!;
    const backUp = (where: string, name: string) =>
      runCommand(where, 'cluster', 'backup', join(tmpdir(), name));
    const peers = await openPeers(capacity.whileFull);
    await Promise.all([
      producers.flood(peers, delay(durationMs)),
      runCommand(group, 'health'),
      backUp(createGroup('backup', memoryMib), 'busy'),
    ]);
    const idle = await openPeers(capacity.whileFull);
    await backUp(group, 'quiet');
    for (const { connection } of idle) connection.close();
    return producers;
  },
  async follower() {
    const producers = await start(3, 600);
    const widen = narrowPort(linkPort(3), 8);
    const exceedsContainer = (): boolean => producers.acknowledgedBytes > memoryMib * 2 ** 20;
    const end = waitUntil('more records than a container holds', exceedsContainer, { timeoutMs: 600_000 });
    // With small batches, the guest's one core would not write that much in time.
    await producers.flood(await openPeers(8), end, 'large');
    widen();
    return producers;
  },
  async 'acks-zero'() {
    const producers = await start(3, 20);
    await producers.floodUnacknowledged(await openPeers(40), durationMs);
    return producers;
  },
};

async function runCase(name: string): Promise<void> {
  const producers = await CASES[name]!();
  // A single broker must also start again in its container.
  for (const { broker } of containers) assert(broker.isRunning, 'A broker has ended.');
  if (containers.length === 1) {
    await containers[0]!.broker.kill();
    await containers[0]!.start();
  }
  const count = await producers.verify(await leaderPorts());
  for (const { broker } of containers) assert(broker.isRunning, 'A broker has ended.');
  console.log(
    `  all ${count} records are stored; ${Math.round(producers.acknowledgedBytes / 1e6)} MB were acknowledged, in ${producers.counts.join(', ')} batches of each size`,
  );
}

async function main(): Promise<boolean> {
  if (isInGuest) {
    try {
      await runCase(options.only!);
      return true;
    } catch (error) {
      console.log(error, `\n${brokerLogs()}`);
      return false;
    } finally {
      console.log(`  peak: ${containers.map((container) => container.describePeak()).join('; ')}`);
    }
  }
  const names = new Map(Object.keys(CASES).map((name) => [name, name]));
  let hasPassed = true;
  for (const name of selectByName(names, options.only?.split(',') ?? [], undefined)) {
    console.log(`${name} in ${memoryMib} MiB`);
    if (await runInGuest([`--only=${name}`, `--memory=${memoryMib}`, `--seconds=${seconds}`])) continue;
    console.log('  FAILED');
    hasPassed = false;
  }
  return hasPassed;
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
void main().then((hasPassed) => process.exit(hasPassed ? 0 : 1));
