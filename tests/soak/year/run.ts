/**
 * A year of a shared CI broker and of a CDC pipeline in virtual time, on one broker with default settings, in a container of
 * 256 MiB and then of 512 MiB. Then follows a busy week with a checkpoint every 10 s. The broker is killed and
 * restarted at growing intervals, so that a leak has half a year to show.
 *
 * It fails if a request is refused, the broker ends, or a record or offset is lost; if memory, files or the cost of a restart
 * do not level off; or if a turn of the event loop takes more than 50 ms of CPU time. It needs Linux, and Docker or podman.
 * `--short` runs 12 weeks at lower rates, with few internal partitions and without a container, and does not check CPU
 * times. `--image none` also runs without a container.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { AgingBroker } from './broker';
import { CDC_TOPIC, Subtask } from './cdc-load';
import { formatMeasure, problemsOf, type Sample } from './checks';
import { CiLoad } from './ci-load';
import { range } from './client';
import { NODE_IMAGE } from './container';

const DAY_SECONDS = 86_400;
/** The defaults of the full run and of the short one. */
const RATES = {
  days: [365, 84],
  'jobs-per-day': [48, 3],
  subtasks: [4, 4],
  'checkpoint-seconds': [1440, 43_200],
  'busy-hours': [168, 1],
  'busy-checkpoint-seconds': [10, 120],
  rows: [5000, 100],
  updates: [18, 4],
  /** The clock advances in steps of this length, and of ten minutes in the busy period. */
  'step-minutes': [360, 1440],
} as const;
/** The weekly compaction of 100 internal partitions would take most of a short run. */
const SHORT_OVERRIDES = ['offsets.topic.num.partitions=2', 'transaction.state.log.num.partitions=2'];
const BUSY_STEP_SECONDS = 600;

type Rates = Readonly<Record<keyof typeof RATES, number>>;

class Year {
  readonly samples: Sample[] = [];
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
    await broker.read();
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
    // The state of a busy week expires during the next two.
    await ordinaryUntil(this.#seconds + 2 * busySeconds);
    await broker.end('stop');
    const ids = this.#subtasks.reduce((sum, { checkpointCount }) => sum + checkpointCount, 0);
    console.log(`${this.#ci.jobCount} jobs and ${ids} transactional ids were served, and nothing was lost.`);
  }

  /** Runs the load with a sample every week. */
  async #period(endSeconds: number, stepSeconds: number, checkpointSeconds: number): Promise<void> {
    while (this.#seconds < endSeconds) {
      const from = this.#seconds;
      const to = Math.min(from + stepSeconds, endSeconds);
      const due = (interval: number): number => Math.floor(to / interval) - Math.floor(from / interval);
      await this.broker.advance(1000 * (to - from));
      this.#seconds = to;
      await Promise.all([
        this.#ci.runUntil(to / DAY_SECONDS),
        ...this.#subtasks.map((subtask) => subtask.run(due(checkpointSeconds))),
      ]);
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
    });
  }

  async #verify(): Promise<void> {
    await Promise.all([this.#ci, ...this.#subtasks].map((load) => load.verify()));
  }

  async #sample(): Promise<void> {
    await this.#verify();
    const { cpuMs: _cpuMs, readBytes: _readBytes, ...reading } = await this.broker.read();
    this.#record({ ...reading, ...this.broker.measureFiles() });
  }

  /** Returns the cost of the start, whose turns do not count as stalls. */
  async #restart(how: 'stop' | 'kill') {
    const recoveries = await Promise.all(this.#subtasks.map((subtask) => subtask.interrupt()));
    await this.broker.end(how);
    await this.broker.start();
    const reading = await this.broker.read();
    await Promise.all(recoveries.map((recover) => recover()));
    await this.#verify();
    return reading;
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
  const texts = Object.fromEntries(
    [...Object.keys(RATES), 'memory', 'image'].map((name) => [name, { type: 'string' } as const]),
  );
  const values: Record<string, unknown> = parseArgs({
    options: { ...texts, short: { type: 'boolean' } },
  }).values;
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
    });
    const year = new Year(broker, rates);
    await year.run(isShort ? [1 / 2, 1] : [1 / 16, 1 / 8, 1 / 4, 1 / 2, 1]).catch((error: Error) => {
      console.log(`FAILED: ${error.stack}\n${broker.describe()}\nThe data is in ${folder}.`);
      process.exit(1);
    });
    const problems = problemsOf(year.samples, { days: rates.days, memoryMib, checksCpuTime: !isShort });
    for (const problem of problems) console.log(`FAILED: ${problem}`);
    console.log(problems.length === 0 ? 'All checks passed.' : `The data is in ${folder}.`);
    if (problems.length === 0) rmSync(folder, { recursive: true });
    else process.exitCode = 1;
  }
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
void main();
