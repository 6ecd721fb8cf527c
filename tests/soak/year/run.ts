/**
 * A year of a shared CI broker and of a CDC pipeline in virtual time, on one broker with default settings, in a container of
 * 256 MiB and then of 512 MiB. In the middle of the year is a busy week with a checkpoint every 10 s. The broker is
 * killed and restarted at growing intervals, so that a leak has half a year to show.
 *
 * It fails if a request is refused, the broker ends, or a record or offset is lost; if memory, files or the cost of a restart
 * do not level off, or do not come down after the busy week; or if a turn of the event loop takes more than 150 times the CPU
 * time of a control computation once the broker listens. It reports all failures at its end.
 * It needs Linux, and Docker or podman.
 * `--short` runs 12 weeks at lower rates, with few internal partitions and without a container, and does not check CPU
 * times. `--image none` also runs without a container. `--profile` prints the calls of each sample's longest turn.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { controlMs } from '../../support/control-time';
import { readOptions } from '../../support/options';
import { AgingBroker } from './broker';
import { CDC_TOPIC, Subtask } from './cdc-load';
import { formatMeasure, problemsOf, recoveredDayOf, type Sample } from './checks';
import { CiLoad } from './ci-load';
import { range } from './client';
import { NODE_IMAGE } from './container';

const DAY_SECONDS = 86_400;
/** The defaults of the full run and of the short one. */
const RATES = {
  days: [365, 84],
  'jobs-per-day': [12, 3],
  subtasks: [4, 4],
  'checkpoint-seconds': [7200, 43_200],
  'busy-hours': [168, 1],
  'busy-checkpoint-seconds': [10, 120],
  rows: [2000, 100],
  updates: [18, 4],
  /** The clock advances in steps of this length, and of ten minutes in the busy period. */
  'step-minutes': [1440, 1440],
  /**
   * One pause in real time after the busy period. V8 returns free pages to the system only while a process is idle, which
   * a broker with these rates nearly always is, but one in virtual time never.
   */
  'idle-seconds': [60, 0.1],
} as const;
/** The weekly compaction of 100 internal partitions would take most of a short run. */
const SHORT_OVERRIDES = ['offsets.topic.num.partitions=2', 'transaction.state.log.num.partitions=2'];
const BUSY_STEP_SECONDS = 600;
/** One failure may cause many others, so a run ends after this many. */
const FAILURES_MAX = 20;

type Rates = Readonly<Record<keyof typeof RATES, number>>;

class Year {
  readonly samples: Sample[] = [];
  readonly failures: string[] = [];
  readonly #ci: CiLoad;
  readonly #subtasks: readonly Subtask[];
  #seconds = 0;

  constructor(
    private readonly broker: AgingBroker,
    private readonly rates: Rates,
  ) {
    this.#ci = new CiLoad(broker, rates['jobs-per-day']);
    this.#subtasks = range(rates.subtasks).map((partition) => new Subtask(broker, partition, rates));
  }

  /** @param restarts  The times of restarts before the busy period, as fractions of the year. */
  async run(restarts: readonly number[]): Promise<void> {
    const { broker, rates } = this;
    await broker.start();
    await this.#ci.prepare();
    await broker.withClient('cdc', (client) =>
      client.createTopic(CDC_TOPIC, rates.subtasks, { 'cleanup.policy': 'compact' }),
    );
    const ordinaryUntil = (seconds: number): Promise<void> =>
      this.#period(seconds, 60 * rates['step-minutes'], rates['checkpoint-seconds']);
    for (const fraction of restarts) {
      await ordinaryUntil(Math.floor(fraction * rates.days) * DAY_SECONDS);
      await this.#restarts();
    }
    const busySeconds = 3600 * rates['busy-hours'];
    await this.#period(this.#seconds + busySeconds, BUSY_STEP_SECONDS, rates['busy-checkpoint-seconds']);
    await this.#restarts();
    await ordinaryUntil((recoveredDayOf(rates.days) - 7) * DAY_SECONDS);
    await delay(1000 * rates['idle-seconds']);
    await ordinaryUntil(rates.days * DAY_SECONDS);
    await this.#restarts();
    await broker.end('stop');
    const ids = this.#subtasks.reduce((sum, { checkpointCount }) => sum + checkpointCount, 0);
    console.log(`The load had ${this.#ci.jobCount} jobs and ${ids} transactional ids.`);
  }

  /** Waits for all tasks, and records their failures. */
  async #settle(tasks: readonly Promise<unknown>[]): Promise<void> {
    for (const result of await Promise.allSettled(tasks)) {
      if (result.status === 'fulfilled') continue;
      this.failures.push(`On day ${Math.round(this.#seconds / DAY_SECONDS)}: ${result.reason.message}`);
      console.log(result.reason.stack);
    }
    if (this.failures.length >= FAILURES_MAX) throw new Error('There are too many failures to continue.');
  }

  /** Runs the load with a sample every week. */
  async #period(endSeconds: number, stepSeconds: number, checkpointSeconds: number): Promise<void> {
    while (this.#seconds < endSeconds) {
      const from = this.#seconds;
      const to = Math.min(from + stepSeconds, endSeconds);
      const due = (interval: number): number => Math.floor(to / interval) - Math.floor(from / interval);
      await this.broker.advance(1000 * (to - from));
      this.#seconds = to;
      await this.#settle([
        this.#ci.runUntil(to / DAY_SECONDS),
        ...this.#subtasks.map((subtask) => subtask.run(due(checkpointSeconds))),
      ]);
      assert(this.broker.isRunning, 'The broker has ended.');
      if (due(7 * DAY_SECONDS) > 0 || to === endSeconds) await this.#sample();
    }
  }

  async #restarts(): Promise<void> {
    const recovery = await this.#restart('kill');
    const restart = await this.#restart('stop');
    this.#record({
      recoveryCpuMs: recovery.cpuMs,
      restartCpuMs: restart.cpuMs,
      restartReadBytes: restart.readBytes,
      peakRssBytes: Math.max(recovery.peakRssBytes, restart.peakRssBytes),
      stallMs: Math.max(recovery.stallMs, restart.stallMs),
    });
  }

  #verify(): Promise<void> {
    return this.#settle([this.#ci, ...this.#subtasks].map((load) => load.verify()));
  }

  /** Lists all transactional ids, as an operator's tool does. */
  async #list(): Promise<void> {
    const ids = await this.broker.withClient('operator', (client) => client.listTransactionalIds());
    for (const { lastId } of this.#subtasks)
      assert(lastId === null || ids.includes(lastId), `ListTransactions omits ${lastId}`);
  }

  async #read() {
    const { stallCalls, ...reading } = await this.broker.read();
    if (stallCalls !== undefined) console.log(`  ${Math.round(reading.stallMs)} ms: ${stallCalls}`);
    return reading;
  }

  async #sample(): Promise<void> {
    await this.#verify();
    await this.#settle([this.#list()]);
    const { readBytes: _readBytes, ...reading } = await this.#read();
    this.#record({ ...reading, ...this.broker.measureFiles() });
  }

  /** Returns the cost of the start, and the peak memory and longest turn until the clients have recovered. */
  async #restart(how: 'stop' | 'kill') {
    const recoveries = await Promise.all(this.#subtasks.map((subtask) => subtask.interrupt()));
    await this.#settle([this.broker.end(how)]);
    await this.broker.start();
    const start = await this.#read();
    await this.#settle(recoveries.map((recover) => recover()));
    await this.#verify();
    const { peakRssBytes, stallMs } = await this.#read();
    return { ...start, peakRssBytes, stallMs: Math.max(start.stallMs, stallMs) };
  }

  #record(measures: Omit<Sample, 'day'>): void {
    const sample = { day: this.#seconds / DAY_SECONDS, ...measures };
    this.samples.push(sample);
    console.log(
      Object.entries(sample)
        .map(([name, value]) => formatMeasure(name, value))
        .join('  '),
    );
  }
}

function positive(name: string, value: unknown): number {
  if (!(Number(value) > 0)) throw new Error(`--${name} takes a positive number, not "${value}".`);
  return Number(value);
}

async function main(): Promise<void> {
  const numbers = Object.fromEntries(Object.keys(RATES).map((name) => [name, 'number'] as const));
  const values: Record<string, unknown> = readOptions({
    ...numbers,
    memory: 'text',
    image: 'text',
    short: 'flag',
    profile: 'flag',
  });
  const isShort = values.short === true;
  const rates = Object.fromEntries(
    Object.entries(RATES).map(([name, [full, short]]) => [
      name,
      positive(name, values[name] ?? (isShort ? short : full)),
    ]),
  ) as Rates;
  const image = String(values.image ?? (isShort ? 'none' : NODE_IMAGE));
  for (const size of String(values.memory ?? (isShort ? '256' : '256,512')).split(',')) {
    const memoryMib = positive('memory', size);
    console.log(
      `${memoryMib} MiB, image ${image}, ${Object.entries(rates)
        .map((rate) => rate.join(' '))
        .join(', ')}`,
    );
    const folder = mkdtempSync(join(tmpdir(), 'pyralog-year-'));
    const broker = new AgingBroker({
      folder,
      memoryMib,
      image: image === 'none' ? null : image,
      overrides: isShort ? SHORT_OVERRIDES : [],
      isProfiled: values.profile === true,
    });
    const year = new Year(broker, rates);
    await year.run(isShort ? [1 / 2] : [1 / 16, 1 / 8, 1 / 4, 1 / 2]).catch(async (error: Error) => {
      year.failures.push(`The run ended early: ${error.stack}\n${broker.describe()}`);
      await broker.end('kill').catch(({ message }: Error) => year.failures.push(message));
    });
    const problems = year.failures.concat(
      problemsOf(year.samples, {
        days: rates.days,
        memoryMib,
        checksCpuTime: !isShort,
        controlMs: controlMs(),
      }),
    );
    for (const problem of problems) console.log(`FAILED: ${problem}`);
    console.log(problems.length === 0 ? 'All checks passed.' : `The data is in ${folder}.`);
    if (problems.length === 0) rmSync(folder, { recursive: true });
    else process.exitCode = 1;
  }
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
void main();
