/**
 * `npm run chaos -- storage [--rounds N] [--only WORD] [--seed 1]`: real brokers on a disk that loses unsynced data,
 * fails syncs, interrupts writes and fills up, with producers that record every acknowledgement. Exits
 * with 1 when an acknowledged record is lost, duplicated or out of order, and also when the control run,
 * which must lose some, loses none.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pause } from '../../src/client/cluster';
import { SeededRandom } from '../sim/random';
import { brokerLogs, forgetExitedBrokers } from '../support/broker-process';
import { waitUntil } from '../support/wait';
import { LedgerLoad } from './load';
import { ShimmedBroker } from './shimmed-broker';
import { maybeMount, unmount } from './volumes';

interface Scenario {
  readonly name: string;
  /** Options of `pyralog start`. */
  readonly words?: readonly string[];
  readonly topic?: Readonly<Record<string, string>>;

  readonly mustLose?: boolean;
  /** Puts the data on a small volume of its own, without the shim. */
  readonly volumeMiB?: number;
  /** Returns the text for the report. */
  play(broker: ShimmedBroker, load: LedgerLoad, rounds: number): Promise<string>;
}

/** Small limits, so that every run writes segments, makes checkpoints and reuses journal files. */
const SMALL = ['journal.file.bytes=1048576', 'journal.lazy.bytes=1048576'].flatMap((each) => [
  '--override',
  each,
]);
/** Deletes files soon. */
const EAGER = ['log.retention.check.interval.ms=200', 'log.initial.task.delay.ms=200'].flatMap((each) => [
  '--override',
  each,
]);
const CONTROL_CUTS_MAX = 5;
/** After this time without an acknowledgement the disk counts as full. */
const SILENCE_MS = 3_000;

/** Lets the load run for a time that is counted from an acknowledgement so that there is something to lose. */
async function runLoad(load: LedgerLoad, durationMs: number): Promise<void> {
  await untilAcknowledged(load, performance.now());
  await pause(durationMs);
}

async function restartAfterPowerCuts(
  broker: ShimmedBroker,
  load: LedgerLoad,
  rounds: number,
): Promise<string> {
  let [writes, names] = [0, 0];
  for (let round = 0; round < rounds; round++) {
    await runLoad(load, broker.random.between(0, 2_300));
    const undone = await broker.cutPower();
    writes += undone.writes;
    names += undone.names;
    await broker.start();
  }
  return `${rounds} power cuts took back ${writes} writes and ${names} names`;
}

/** Time from `sinceMs` to the next acknowledgement. */
async function untilAcknowledged(load: LedgerLoad, sinceMs: number): Promise<number> {
  await waitUntil('an acknowledged record', () => load.lastAckMs > sinceMs, { intervalMs: 5 });
  return load.lastAckMs - sinceMs;
}

const SCENARIOS: readonly Scenario[] = [
  {
    name: 'power cuts',
    words: SMALL,
    play: (broker, load, rounds) => restartAfterPowerCuts(broker, load, rounds),
  },
  {
    name: 'short writes',
    words: SMALL,
    play: async (broker, load, rounds) => {
      broker.disk.set('shortWriteEvery', 3);
      await waitUntil('a short write', () => broker.disk.count('shortWriteEvery') > 0);
      await pause(2_000);
      const count = broker.disk.count('shortWriteEvery');
      return `${count} short writes, ${await restartAfterPowerCuts(broker, load, Math.ceil(rounds / 3))}`;
    },
  },
  {
    name: 'failed syncs',
    words: SMALL,
    play: async (broker, load, rounds) => {
      let failed = 0;
      for (let round = 0; round < rounds; round++) {
        await runLoad(load, broker.random.between(200, 1_000));
        const before = broker.disk.count('failingSyncs');
        broker.disk.set('failingSyncs', 1);
        await waitUntil('a failed sync', () => broker.disk.count('failingSyncs') > before);
        // Time in which a faulty broker would acknowledge records that are not on the disk.
        await pause(1_500);
        failed += broker.disk.count('failingSyncs') - before;
        await broker.cutPower();
        await broker.start();
      }
      return `${failed} syncs failed, each followed by a power cut`;
    },
  },
  {
    name: 'a full disk',
    words: SMALL,
    play: async (broker, load, rounds) => {
      const recoveriesMs: number[] = [];
      for (let round = 0; round < rounds; round++) {
        await runLoad(load, broker.random.between(200, 1_000));
        const before = broker.disk.count('isFull');
        broker.disk.set('isFull', 1);
        await waitUntil('a write to the full disk', () => broker.disk.count('isFull') > before);
        await pause(1_000);
        const freedMs = performance.now();
        broker.disk.set('isFull', 0);
        recoveriesMs.push(await untilAcknowledged(load, freedMs));
      }
      return `full ${rounds} times, writes resumed after ${recoveriesMs.map(Math.round).join(', ')} ms`;
    },
  },
  {
    name: 'a small volume',
    words: [...SMALL, ...EAGER],
    volumeMiB: 64,
    topic: { 'segment.bytes': '4194304', 'file.delete.delay.ms': '0' },
    play: async (_broker, load) => {
      let slowestMs = 0;
      for (let round = 0; round < 2; round++) {
        const isFull = (): boolean => performance.now() - load.lastAckMs >= SILENCE_MS;
        await untilAcknowledged(load, 0);
        await waitUntil('the volume to fill up', isFull, { timeoutMs: 300_000 });
        await load.deleteAll();
        slowestMs = Math.max(slowestMs, await untilAcknowledged(load, performance.now()));
      }
      return `filled twice, records taken ${slowestMs.toFixed(0)} ms after others were deleted at the latest`;
    },
  },
  {
    name: 'control: write caching',
    words: SMALL,
    topic: {
      'write.caching': 'true',
      'write.caching.max.ms': '1000',
      'write.caching.max.bytes': '100000000',
    },
    mustLose: true,
    play: async (broker, load) => {
      const hasLost = (): boolean => load.ledger.violations.length > 0;
      let cuts = 0;
      // A producer stops when it notices a loss, so there may be nothing left to wait for after one.
      for (; cuts < CONTROL_CUTS_MAX && !hasLost(); cuts++) {
        await restartAfterPowerCuts(broker, load, 1);
        const restartedMs = performance.now();
        await waitUntil('a response to a producer', () => hasLost() || load.lastAckMs > restartedMs);
      }
      return `${cuts} power cuts`;
    },
  },
];

/** A file system in memory; null without the permission to mount one. */
function mountVolume(sizeMiB: number): string | null {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-volume-'));
  if (maybeMount(folder, sizeMiB)) return folder;
  rmSync(folder, { recursive: true });
  return null;
}

function removeVolume(volume: string): void {
  unmount(volume);
  rmSync(volume, { recursive: true });
}

async function run(
  scenario: Scenario,
  rounds: number,
  seed: number,
): Promise<'passed' | 'failed' | 'skipped'> {
  const volume = scenario.volumeMiB === undefined ? null : mountVolume(scenario.volumeMiB);
  if (volume === null && scenario.volumeMiB !== undefined) {
    console.log(`${scenario.name}: SKIPPED, only root may mount one`);
    return 'skipped';
  }
  try {
    const broker = new ShimmedBroker(scenario.words ?? [], volume, new SeededRandom(seed));
    return (await runOn(scenario, broker, rounds)) ? 'passed' : 'failed';
  } finally {
    if (volume !== null) removeVolume(volume);
  }
}

async function runOn(scenario: Scenario, broker: ShimmedBroker, rounds: number): Promise<boolean> {
  const load = new LedgerLoad(broker);
  forgetExitedBrokers();
  let args: string;
  let isAborted = false;
  try {
    await broker.start();
    await load.createTopic(scenario.topic);
    load.begin();
    args = await scenario.play(broker, load, rounds);
    await load.stop();
    await load.verify();
    // Checks once more what is on the disk alone.
    await broker.cutPower();
    await broker.start();
    await load.verify();
  } catch (error) {
    args = `aborted by ${error}`;
    isAborted = true;
  } finally {
    await load.abandon();
    await broker.remove();
  }
  const { violations, total } = load.ledger;
  // An error of the harness must not pass for the loss that the control run needs.
  const isGood = !isAborted && violations.length > 0 === (scenario.mustLose === true);
  const found = scenario.mustLose === true ? 'loss found' : '0 lost, doubled or reordered';
  const result = isGood
    ? found
    : scenario.mustLose && !isAborted
      ? 'NO LOSS FOUND: the run is void'
      : 'FAILED';
  console.log(`${scenario.name}: ${args}; ${total} records acknowledged, ${result}`);
  if (!isGood || scenario.mustLose) {
    for (const each of violations.slice(0, 5)) console.log(`  ${each}`);
  }
  if (!isGood) console.log(brokerLogs());
  return isGood;
}

async function main(): Promise<void> {
  const args = process.argv.slice(2);
  const after = (flag: string): string | undefined =>
    args.includes(flag) ? args[args.indexOf(flag) + 1] : undefined;
  const rounds = Number(after('--rounds') ?? 5);
  const seed = Number(after('--seed') ?? 1);
  const chosen = SCENARIOS.filter(({ name }) => name.includes(after('--only') ?? ''));
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const scenario of chosen) counts[await run(scenario, rounds, seed)]++;
  console.log(`chaos: ${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`);
  process.exitCode = counts.failed === 0 && counts.passed > 0 ? 0 : 1;
}

void main();
