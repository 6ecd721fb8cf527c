/** The process that feeds one target its inputs. */
import { openSync, writeSync } from 'node:fs';
import { inspect } from 'node:util';
import { SeededRandom } from '../../sim/random';
import { controlMs } from '../../support/control-time';
import type { FuzzTarget, Outcome } from './target';
import { TARGETS } from './targets';

export interface Job {
  readonly name: string;
  readonly seed: number;
  readonly first: number;
  readonly count: number;
  /** Receives the index of each input before it runs, so that the parent knows which one ended the process. */
  readonly progressFile: string;
  /** Print the input `first` instead of running it. */
  readonly isPrinting: boolean;
}

const CPU_RATIO_MAX = 250;
const PASSED_SHARE_MIN = 0.2;
/** The share means little in a shorter run. */
const SHARE_COUNT_MIN = 100;

const inputAt = (target: FuzzTarget, seed: number, index: number): unknown =>
  target.generate(new SeededRandom(new SeededRandom(seed).word() * 2 ** 20 + index));

/** @throws if an input makes the parser throw or take too long. */
export async function runJob({ name, seed, first, count, progressFile, isPrinting }: Job): Promise<void> {
  const target = await (await TARGETS[name]!()).createTarget();
  if (isPrinting) {
    await target.close?.();
    const input = inputAt(target, seed, first);
    const shown = Buffer.isBuffer(input) ? input.toString('latin1') : input;
    return console.error(inspect(shown, { depth: 8, maxStringLength: 2000 }));
  }
  const { cpuRatioMax = CPU_RATIO_MAX, passedShareMin = PASSED_SHARE_MIN } = target;
  const cpuMsMax = Math.round(cpuRatioMax * controlMs());
  const runCount = Math.ceil(count * (target.countShare ?? 1));
  const progress = openSync(progressFile, 'r+');
  const setProgress = (index: number): number => writeSync(progress, Float64Array.of(index), 0, 8, 0);
  const counts: Record<Outcome, number> = { malformed: 0, rejected: 0, accepted: 0 };
  for (let index = first; index < first + runCount; index++) {
    setProgress(index);
    const input = inputAt(target, seed, index);
    const { outcome, cpuMs } = await measure(target, input);
    counts[outcome]++;
    if (cpuMs <= cpuMsMax) continue;
    // The first time may have included loading a module or a full garbage collection.
    const again = await measure(target, input);
    if (again.cpuMs > cpuMsMax)
      throw new Error(`The input took ${Math.round(again.cpuMs)} ms of CPU time; the limit is ${cpuMsMax}.`);
  }
  setProgress(-1);
  await target.close?.();
  const { user, system } = process.cpuUsage();
  console.log(JSON.stringify({ name, seed, ...counts, cpuSeconds: Math.round((user + system) / 1e5) / 10 }));
  if (runCount >= SHARE_COUNT_MIN && counts.rejected + counts.accepted < runCount * passedShareMin)
    throw new Error(`Fewer than ${passedShareMin * 100}% of the inputs got past the first check.`);
}

async function measure(target: FuzzTarget, input: unknown): Promise<{ outcome: Outcome; cpuMs: number }> {
  const before = process.cpuUsage();
  const outcome = await target.run(input);
  const { user, system } = process.cpuUsage(before);
  return { outcome, cpuMs: (user + system) / 1000 };
}
