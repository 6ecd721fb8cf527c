/**
 * Broker processes under load and faults: `npm run chaos -- [--nodes 3] [--seconds
 * 60] [--seed N] [--rate 4000]`.
 *
 * Idempotent producers and a consumer group run while brokers are killed, stopped, cut off, slowed or
 * wiped, or lose power. With more than three, replicas also move, and nodes are drained and replaced.
 * When a fault is over and all brokers have started, every partition must take records again before the next fault.
 * In the end everything acknowledged must be there, once and in order. A control run comes first: records
 * written with acks=0 must get lost, since otherwise the checks prove nothing. Exit code: 0 passed, 1
 * failed, 2 no loss in the control run.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { SeededRandom } from '../sim/random';
import { brokerLogs } from '../support/broker-process';
import { Fleet } from '../support/fleet';
import { freePorts } from '../support/ports';
import { clusterAt, createTopic, type LoadOptions, persist, readBack, runMember, write } from './clients';
import { changes, faults, type Scene } from './faults';
import { Health } from './health';
import { type CheckResult, Ledger } from './ledger';

const PARTITIONS = 8;
const MEMBERS = 3;
const BATCH_RECORDS = 20;
/** These only end a run that hangs. `sim -- liveness` limits the time of a recovery. */
const WHOLE_WITHIN_MS = 60_000;
const DRAIN_WITHIN_MS = 60_000;
const CONTROL_ROUNDS_MAX = 5;
const SILENCE_MS_MAX = 6_000;

interface Options {
  readonly nodes: number;
  readonly seconds: number;
  readonly seed: number;
  readonly rate: number;
}

function optionsOf(args: readonly string[]): Options {
  const text = { type: 'string' } as const;
  const options = { nodes: text, seconds: text, seed: text, rate: text };
  const { values } = parseArgs({ args: [...args], options });
  const number = (name: keyof typeof options, otherwise: number): number => {
    const value = values[name] === undefined ? otherwise : Number(values[name]);
    if (!Number.isSafeInteger(value) || value < 1) throw new Error(`--${name} takes a whole number above 0`);
    return value;
  };
  return {
    nodes: number('nodes', 3),
    seconds: number('seconds', 60),
    seed: number('seed', Math.floor(Date.now() / 1000)),
    rate: number('rate', 4_000),
  };
}

class Chaos implements Scene {
  readonly fleet: Fleet;
  readonly random: SeededRandom;
  readonly #options: Options;
  readonly #health: Health;
  readonly #startedMs = performance.now();
  readonly #counts = new Map<string, number>();
  #slowestStartMs = 0;
  #slowestLedMs = 0;

  constructor(options: Options, folder: string, port: number) {
    const { nodes, seed } = options;
    this.#options = options;
    this.random = new SeededRandom(seed);
    const overrides = {
      'default.replication.factor': '3',
      // A damaged replica that moves away would never report its repair.
      'cluster.balance': 'false',
      // The background scan must find damage within a run.
      'cluster.verify.rate': String(20 << 20),
      'offsets.topic.num.partitions': '4',
      'group.initial.rebalance.delay.ms': '0',
    };
    this.fleet = new Fleet({ size: nodes, folder, port, overrides });
    this.#health = new Health(this.fleet);
  }

  say(args: string): void {
    const seconds = ((performance.now() - this.#startedMs) / 1000).toFixed(1);
    console.log(`${seconds.padStart(7)} s  ${args}`);
  }

  async whole(): Promise<void> {
    const lack = await this.#health.whole(WHOLE_WITHIN_MS);
    if (lack !== null) throw new Error(`after ${WHOLE_WITHIN_MS / 1000} s without a fault: ${lack}`);
  }

  async begin(): Promise<void> {
    await this.fleet.start(this.fleet.nodeIds);
    this.say(`${this.fleet.nodeIds.length} brokers, seed ${this.#options.seed}`);
  }

  async end(): Promise<void> {
    await this.#health.close();
  }

  async #load(topic: string, isOver: () => boolean): Promise<LoadOptions> {
    const cluster = clusterAt(this.fleet.addresses);
    await persist(() => createTopic(cluster, topic, PARTITIONS));
    await cluster.close();
    return { bootstrap: this.fleet.addresses, topic, ledger: new Ledger(PARTITIONS), isOver };
  }

  /** Counts lost records that were sent without waiting for a response, when leaders are cut off. */
  async control(): Promise<number> {
    for (let round = 1; round <= CONTROL_ROUNDS_MAX; round++) {
      let isOver = false;
      const load = await this.#load(`control-${round}`, () => isOver);
      const writers = this.#write(load, 0);
      for (const nodeId of this.fleet.nodeIds) {
        const directions = this.fleet.wires.of(nodeId);
        await delay(300);
        const other = this.fleet.nodeIds.find((one) => one !== nodeId)!;
        const lostCount = (): number => this.fleet.countOf(`Lost node ${nodeId} `, other);
        const lostBefore = lostCount();
        for (const direction of directions) direction.isCut = true;
        // The silence limit depends on the load of the machine.
        for (let waitedMs = 0; lostCount() === lostBefore && waitedMs < SILENCE_MS_MAX; waitedMs += 50)
          await delay(50);
        await delay(450);
        for (const direction of directions) direction.isCut = false;
        await this.#health.led(WHOLE_WITHIN_MS);
      }
      isOver = true;
      await writers;
      const { acknowledged, lost } = load.ledger.check(await readBack(load));
      this.say(`control: ${lost} of ${acknowledged} records sent with acks=0 are lost`);
      if (lost > 0) return lost;
    }
    return 0;
  }

  async run(): Promise<{ verdict: CheckResult; violations: readonly string[] }> {
    let isWritten = false;
    let isOver = false;
    const load = await this.#load('stream', () => isWritten);
    const { ledger } = load;
    const writers = this.#write(load, -1);
    const reading = { ...load, isOver: () => isOver };
    const members = Promise.all(Array.from({ length: MEMBERS }, () => runMember(reading, 'readers')));
    const work = Promise.all([writers, members]);
    await Promise.race([work, this.#faults(ledger)]);
    isWritten = true;
    await writers;
    const isDrained = (): boolean =>
      ledger.acknowledged.every((count, partition) => ledger.committed[partition]! >= count);
    const deadlineMs = performance.now() + DRAIN_WITHIN_MS;
    while (!isDrained() && performance.now() < deadlineMs) await Promise.race([work, delay(50)]);
    if (!isDrained())
      ledger.violate(`acknowledged ${ledger.acknowledged}, the group has committed ${ledger.committed}`);
    isOver = true;
    await members;
    return { verdict: ledger.check(await readBack(load)), violations: ledger.violations };
  }

  get summary(): string {
    const total = [...this.#counts.values()].reduce((sum, count) => sum + count, 0);
    const kinds = [...this.#counts].map(([name, count]) => `${name} ${count}`).join(', ');
    const [start, led] = [this.#slowestStartMs, this.#slowestLedMs].map(Math.round);
    return `${total} faults (${kinds}); brokers served at most ${start} ms after their ports were open, and every partition at most ${led} ms later`;
  }

  #write(load: LoadOptions, acks: -1 | 0): Promise<unknown> {
    const rate = { acks, batchRecords: BATCH_RECORDS, recordsPerS: this.#options.rate / PARTITIONS };
    return Promise.all(load.ledger.acknowledged.map((_, partition) => write(load, partition, rate)));
  }

  async #faults(ledger: Ledger): Promise<void> {
    const endMs = performance.now() + 1000 * this.#options.seconds;
    const kinds = this.#options.nodes > 3 ? { ...faults, ...changes } : faults;
    for (let left: string[] = []; performance.now() < endMs;) {
      if (left.length === 0) left = Object.keys(kinds);
      const [name] = left.splice(this.random.below(left.length), 1);
      await delay(500 + this.random.below(2_000));
      await kinds[name!]!(this);
      this.#counts.set(name!, (this.#counts.get(name!) ?? 0) + 1);
      await this.#healed(ledger);
    }
    await this.whole();
  }

  /** Waits after a fault until every partition has taken a record, and all brokers know all leaders. */
  async #healed(ledger: Ledger): Promise<void> {
    const overMs = performance.now();
    await this.fleet.serving();
    const healedMs = performance.now();
    this.#slowestStartMs = Math.max(this.#slowestStartMs, healedMs - overMs);
    const before = [...ledger.acknowledged];
    const silent = (): number[] =>
      before.flatMap((count, partition) => (ledger.acknowledged[partition]! > count ? [] : [partition]));
    const late = (): boolean => performance.now() - healedMs > WHOLE_WITHIN_MS;
    while (silent().length > 0 && !late()) await delay(10);
    const lack = await this.#health.led(WHOLE_WITHIN_MS);
    const violate = (args: string): void => {
      // The time leads to the place in the brokers' logs.
      this.say(`${args} (${new Date().toISOString()})`);
      ledger.violate(args);
    };
    if (silent().length > 0) violate(`partitions ${silent()} take nothing after the last fault`);
    if (lack !== null) violate(`after the last fault ${lack}`);
    this.#slowestLedMs = Math.max(this.#slowestLedMs, performance.now() - healedMs);
  }
}

/** Returns the exit status. */
async function main(): Promise<number> {
  const options = optionsOf(process.argv.slice(2));
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-chaos-'));
  const [port] = await freePorts(options.nodes * (options.nodes + 2));
  const chaos = new Chaos(options, folder, port!);
  let isGood = false;
  try {
    await chaos.begin();
    if ((await chaos.control()) === 0) {
      console.log('Void: nothing was lost where losses are due');
      return 2;
    }
    const { verdict, violations } = await chaos.run();
    const { acknowledged, duplicated, lost, reordered } = verdict;
    for (const violation of violations) console.log(`VIOLATION ${violation}`);
    console.log(chaos.summary);
    console.log(
      `${acknowledged} acknowledged, ${lost} lost, ${duplicated} duplicated, ${reordered} reordered`,
    );
    isGood = lost + duplicated + reordered + violations.length === 0;
    return isGood ? 0 : 1;
  } finally {
    if (!isGood) console.log(brokerLogs());
    await chaos.end();
    await chaos.fleet.end();
    if (isGood) rmSync(folder, { recursive: true, force: true });
    else
      console.log(`Data and logs of the brokers: ${folder}; the same faults again: --seed ${options.seed}`);
  }
}

void main().then((code) => {
  process.exitCode = code;
});
