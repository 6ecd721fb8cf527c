/**
 * `npm run chaos -- lasting`: three brokers in network namespaces under a light load, one of which has a fault that
 * lasts for 20 s or more. The faults are link, oneWay, isolation, delay, fullDisk, failedDisk, stalledDisk, slowDisk, kill
 * and pause; `--only kill,isolation` chooses some. `--seconds` is 300 by default.
 *
 * A fault is repaired only after the cluster has shown that it works despite it. The gaps between writes are reported;
 * `sim -- liveness` limits them in simulated time. Every partition must take writes, two brokers must be ready, a new client of
 * each ready broker must write to idle partitions, commit a transaction and create a topic, and a group must commit. In
 * the end every acknowledged record must be there, once and in order, and `pyralog cluster verify` runs. The run continues
 * after a violation, unless a broker exits or the cluster does not recover. The exit code is 1 after a violation, and
 * otherwise that of `cluster verify`. Needs Linux, root, iproute2 and gcc; no packet leaves the namespaces.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { deleteTopics } from '../../src/client/admin/topics';
import type { Cluster } from '../../src/client/cluster';
import { Producer } from '../../src/client/produce/producer';
import { TransactionSession } from '../../src/client/produce/transaction-session';
import { SeededRandom } from '../sim/random';
import { brokerLogs } from '../support/broker-process';
import { isInNamespaces, runInNamespaces } from '../support/namespaces';
import { readOptions } from '../support/options';
import { waitUntil } from '../support/wait';
import { clusterAt, createTopic, type LoadOptions, persist, readEach, runMember, write } from './clients';
import { Health } from './health';
import { lastingFaults } from './lasting/faults';
import { addressOf, Machine, NODE_IDS, PREFERRED_LEADER_CHECK_MS } from './lasting/machine';
import { Network } from './lasting/network';
import { Ledger } from './ledger';

const PARTITIONS = 3;
const RATE = { acks: -1, batchRecords: 10, recordsPerS: 30 } as const;
/** The time in which brokers normally notice a fault. */
const DETECTION_MS = 10_000;
/** Only ends a wait that hangs. */
const RECOVERY_MS_MAX = 90_000;
const POLL_MS = 250;
const MEMORY_MIB_MAX = 400;
/** A batch of this size goes straight into its segment, so a full disk is noticed at once. */
const LARGE_SIZE_BYTES = 150_000;
const BOOTSTRAP = NODE_IDS.map(addressOf).join();

async function within<T>(limitMs: number, what: string, work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} takes more than ${limitMs / 1000} s.`)), limitMs);
  });
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}

async function withClient(bootstrap: string, work: (cluster: Cluster) => Promise<unknown>): Promise<void> {
  const cluster = clusterAt(bootstrap);
  await persist(() => work(cluster)).finally(() => cluster.close());
}

async function deleteTopic(cluster: Cluster, name: string): Promise<void> {
  const { error } = (await deleteTopics(cluster, [name]))[0]!;
  if (error !== null && error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error;
}

async function writeOnce(
  cluster: Cluster,
  topic: string,
  partitions: number,
  { sizeBytes = 10, transaction }: { sizeBytes?: number; transaction?: TransactionSession } = {},
): Promise<void> {
  for (let partition = 0; partition < partitions; partition++) {
    const producer = new Producer(cluster, {
      topic,
      partition,
      acks: -1,
      compression: 0,
      allowAutoTopicCreation: false,
      ...(transaction && { transaction }),
    });
    await producer.start();
    await producer.write([{ timestamp: Date.now(), key: null, value: Buffer.alloc(sizeBytes) }]);
  }
}

async function commitTransaction(cluster: Cluster, transactionalId: string): Promise<void> {
  const transaction = await TransactionSession.open(cluster, transactionalId, RECOVERY_MS_MAX);
  await writeOnce(cluster, 'idle', PARTITIONS, { transaction });
  await transaction.commit();
  // The next producer of this id has to wait for the markers.
  await TransactionSession.open(cluster, transactionalId, RECOVERY_MS_MAX);
}

class LastingChaos {
  readonly #network: Network;
  readonly #machines: readonly Machine[];
  readonly #random: SeededRandom;
  readonly #ledger = new Ledger(PARTITIONS);
  readonly #health = new Health({ nodeIds: NODE_IDS, address: addressOf });
  readonly #load: LoadOptions = {
    bootstrap: BOOTSTRAP,
    topic: 'stream',
    ledger: this.#ledger,
    isOver: () => this.#isOver,
  };
  #isOver = false;
  #faultCount = 0;
  /** The longest time without an acknowledgement since the last fault began. */
  #gapMsMax = 0;

  constructor(network: Network, folder: string, seed: number) {
    this.#network = network;
    this.#machines = NODE_IDS.map((nodeId) => new Machine(nodeId, network, folder));
    this.#random = new SeededRandom(seed);
  }

  /** Returns the exit code. */
  async run(kinds: readonly string[], seconds: number): Promise<number> {
    const { acknowledged, violations } = this.#ledger;
    for (const machine of this.#machines) machine.start();
    await this.#recovered();
    for (const name of [this.#load.topic, 'idle', 'large'])
      await within(
        RECOVERY_MS_MAX,
        `Creating ${name}`,
        withClient(BOOTSTRAP, (cluster) => createTopic(cluster, name, PARTITIONS)),
      );
    // Internal topics get their three replicas only while all brokers are up.
    await within(
      RECOVERY_MS_MAX,
      'The first transaction',
      withClient(BOOTSTRAP, (cluster) => commitTransaction(cluster, 'first')),
    );
    const work = Promise.all([
      ...acknowledged.flatMap((_, partition) => [write(this.#load, partition, RATE), this.#watch(partition)]),
      runMember(this.#load, 'readers'),
    ]);
    await Promise.race([work, this.#injectFaults(kinds, seconds)]);
    this.#isOver = true;
    await within(RECOVERY_MS_MAX, 'Stopping the clients', work);
    await within(RECOVERY_MS_MAX + 10 * seconds, 'Reading all records', this.#checkRecords());
    for (const violation of violations) console.log(`VIOLATION ${violation}`);
    const verify = ['dist/pyralog.js', 'cluster', 'verify', '-b', BOOTSTRAP];
    const { status } = spawnSync(process.execPath, verify, { stdio: 'inherit', timeout: RECOVERY_MS_MAX });
    console.log(
      `${this.#faultCount} faults, ${this.#ledger.total} records acknowledged, ${violations.length} violations; cluster verify exited with ${status}`,
    );
    return violations.length > 0 ? 1 : (status ?? 1);
  }

  async end(): Promise<void> {
    for (const machine of this.#machines) await machine.kill();
  }

  async #injectFaults(kinds: readonly string[], seconds: number): Promise<void> {
    const random = this.#random;
    const endMs = performance.now() + 1000 * seconds;
    for (let left: string[] = []; performance.now() < endMs; this.#faultCount++) {
      if (left.length === 0) left = [...kinds];
      const [kind] = left.splice(random.below(left.length), 1);
      const victim = random.pick(this.#machines);
      await delay(random.between(1_000, PREFERRED_LEADER_CHECK_MS + 2_000));
      await lastingFaults[kind!]!({
        network: this.#network,
        random,
        victim,
        otherIds: NODE_IDS.filter((nodeId) => nodeId !== victim.nodeId),
        hold: (description, isUnfit) => this.#hold(victim, description, isUnfit),
      });
      this.#network.heal();
      const healedMs = performance.now();
      await this.#recovered();
      const memoryMiB = Math.max(...this.#machines.map(({ peakMemoryMiB }) => peakMemoryMiB));
      const [gapMs, recoveryMs] = [this.#gapMsMax, performance.now() - healedMs].map(Math.round);
      say(
        `  longest gap in writes ${gapMs} ms, recovered in ${recoveryMs} ms, largest broker ${memoryMiB} MiB`,
      );
      if (memoryMiB > MEMORY_MIB_MAX) this.#violate(`A broker has used ${memoryMiB} MiB.`);
      this.#gapMsMax = 0;
    }
  }

  async #hold(victim: Machine, description: string, isUnfit: boolean): Promise<void> {
    say(`broker ${victim.nodeId} ${description}`);
    const lasted = delay(this.#random.between(20_000, 40_000));
    const other = this.#machines.find((machine) => machine !== victim)!;
    await Promise.all([
      this.#probe(other, 'A large write', (cluster) =>
        writeOnce(cluster, 'large', 1, { sizeBytes: LARGE_SIZE_BYTES }),
      ),
      delay(DETECTION_MS + PREFERRED_LEADER_CHECK_MS),
    ]);
    const { acknowledged, committed } = this.#ledger;
    let ready: readonly Machine[] = [];
    await this.#require(
      `two ready brokers${isUnfit ? `, and broker ${victim.nodeId} to be unready` : ''}`,
      async () => {
        const readiness = await Promise.all(this.#machines.map((machine) => machine.isReady()));
        ready = this.#machines.filter((_, at) => readiness[at]);
        return ready.length >= NODE_IDS.length - 1 && !(isUnfit && ready.includes(victim));
      },
    );
    for (const machine of ready) {
      const name = `new-${this.#faultCount}-${machine.nodeId}`;
      await this.#probe(machine, 'Writing to idle partitions', (cluster) =>
        writeOnce(cluster, 'idle', PARTITIONS),
      );
      await this.#probe(machine, 'A transaction', (cluster) => commitTransaction(cluster, name));
      await this.#probe(machine, 'Creating a topic', (cluster) => createTopic(cluster, name, 1));
      await this.#probe(machine, 'Writing to the new topic', (cluster) => writeOnce(cluster, name, 1));
      await this.#probe(machine, 'Deleting the topic', (cluster) => deleteTopic(cluster, name));
    }
    await lasted;
    const due = [...acknowledged];
    await this.#require('a write to every partition', () =>
      due.every((count, at) => acknowledged[at]! > count),
    );
    await this.#require('the group to commit', () => due.every((count, at) => committed[at]! >= count));
    this.#checkProcesses();
  }

  async #require(description: string, check: () => boolean | Promise<boolean>): Promise<void> {
    await waitUntil(description, check, { timeoutMs: RECOVERY_MS_MAX, intervalMs: POLL_MS }).catch(
      (error: Error) => this.#violate(error.message),
    );
  }

  /** Runs `work` with a new client that knows only this broker. */
  async #probe(
    { nodeId }: Machine,
    what: string,
    work: (cluster: Cluster) => Promise<unknown>,
  ): Promise<void> {
    await within(
      RECOVERY_MS_MAX,
      `${what} through broker ${nodeId}`,
      withClient(addressOf(nodeId), work),
    ).catch((error: Error) => this.#violate(error.message));
  }

  async #watch(partition: number): Promise<void> {
    const { acknowledged } = this.#ledger;
    for (let sinceMs = performance.now(); !this.#isOver;) {
      const before = acknowledged[partition];
      await delay(POLL_MS);
      this.#gapMsMax = Math.max(this.#gapMsMax, performance.now() - sinceMs);
      if (acknowledged[partition] !== before) sinceMs = performance.now();
    }
  }

  async #recovered(): Promise<void> {
    const waiting = { timeoutMs: RECOVERY_MS_MAX, intervalMs: POLL_MS };
    for (const machine of this.#machines)
      await waitUntil(`broker ${machine.nodeId} to be ready`, () => machine.isReady(), waiting).finally(() =>
        this.#checkProcesses(),
      );
    const lack = await within(2 * RECOVERY_MS_MAX, 'The recovery', this.#health.whole(RECOVERY_MS_MAX));
    if (lack !== null) throw new Error(`The cluster does not recover: ${lack}.`);
  }

  #checkProcesses(): void {
    for (const { broker } of this.#machines)
      if (broker?.isRunning === false) throw new Error(`A broker has exited.\n${broker.describe()}`);
  }

  /** Each partition has one idempotent producer, so a counter is enough to find losses, duplicates and reordering. */
  async #checkRecords(): Promise<void> {
    const { acknowledged } = this.#ledger;
    const next = acknowledged.map(() => 0);
    await readEach(this.#load, (partition, number) => {
      if (number !== next[partition])
        this.#violate(`Partition ${partition} has record ${number} in place of ${next[partition]}.`);
      next[partition] = number + 1;
    });
    if (next.join() !== acknowledged.join())
      this.#violate(`The partitions end at ${next}, but ${acknowledged} were acknowledged.`);
  }

  #violate(message: string): void {
    say(`  VIOLATION ${message}`);
    if (this.#ledger.violations.length === 0) console.log(brokerLogs());
    this.#ledger.violate(message);
  }
}

/** The time leads to the same moment in the brokers' logs. */
function say(message: string): void {
  console.log(`${new Date().toISOString().slice(11, 23)}  ${message}`);
}

async function main(): Promise<number> {
  const seed = values.seed ?? Math.floor(Date.now() / 1000);
  const kinds = values.only?.split(',') ?? Object.keys(lastingFaults);
  const unknown = kinds.find((kind) => !Object.hasOwn(lastingFaults, kind));
  if (unknown !== undefined)
    throw new Error(`Unknown fault "${unknown}". The faults are ${Object.keys(lastingFaults)}.`);
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'pyralog-chaos-')));
  say(`seed ${seed}; after a failure the data and logs remain in ${folder}`);
  const network = new Network();
  await network.create(NODE_IDS, folder);
  const chaos = new LastingChaos(network, folder, seed);
  const code = await chaos.run(kinds, values.seconds ?? 300).finally(() => chaos.end());
  if (code === 0) rmSync(folder, { recursive: true });
  return code;
}

const values = readOptions({ seconds: 'number', seed: 'number', only: 'text' });
// The exit is explicit because a client that has timed out keeps retrying.
void (isInNamespaces ? main() : runInNamespaces()).then((code) => process.exit(code));
