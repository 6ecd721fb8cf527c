import { spawnSync } from 'node:child_process';
import v8 from 'node:v8';
import {
  CHECK_MS,
  LIGHT_CHECK_COUNT,
  LIGHT_PERIOD_COUNT,
  NEW_CHECK_COUNT,
  openOptimizer,
  PAUSE_INTERVAL_MS,
  PAUSE_MS,
} from '../../../../src/cli/start/optimizer';
import { V8Flags } from '../../../../src/cli/start/v8-flags';
import { Queue } from '../../../storage/store-fixture';

/** What V8 was told. The flags of this process stay as they are. */
let changes: string[];
beforeEach(() => {
  changes = [];
  jest.spyOn(v8, 'setFlagsFromString').mockImplementation((flags) => void changes.push(flags));
});
afterEach(() => jest.restoreAllMocks());

const isOn = (): boolean => !changes.at(-1)?.includes('--no-turbofan');

function started(nodeOptions = '') {
  const queue = new Queue();
  const flags = new V8Flags();
  const clock = { nowMs: () => queue.nowMs, after: queue.after };
  let activeMs = 0;
  const optimizer = openOptimizer(nodeOptions, flags, { clock, activeMs: () => activeMs })!;
  /** Returns for how long the compiler was on. */
  const load = (durationMs: number, busyShare: number, turnMs = 1, onTurn = (): void => {}): number => {
    let onMs = 0;
    for (let passedMs = 0; passedMs < durationMs; passedMs += turnMs) {
      optimizer.events.onPartitionTurn!();
      onTurn();
      if (isOn()) onMs += turnMs;
      activeMs += busyShare * turnMs;
      queue.pass(turnMs);
    }
    return onMs;
  };
  return { flags, load, optimizer, queue };
}

function watching() {
  const all = started();
  all.optimizer.watchLoad();
  return all;
}

const HELD_AFTER_MS = LIGHT_CHECK_COUNT * CHECK_MS;
const PERIOD_MS = LIGHT_PERIOD_COUNT * CHECK_MS;

test('under a light load the compiler gets one interval in each period', () => {
  const { load } = watching();
  expect([load(HELD_AFTER_MS, 0.3), load(3 * PERIOD_MS, 0.3)]).toEqual([HELD_AFTER_MS, 3 * CHECK_MS]);
});

test('a busy event loop gets the compiler back with the next check, and keeps it through short lulls', () => {
  const { load } = watching();
  load(1_000, 0.3);
  expect([load(1_000, 0.6), load(300, 0.1), load(1_000, 0.6)]).toEqual([1_000 - CHECK_MS, 300, 1_000]);
});

test('an idle broker has no timer and the default flags, and a later load is noticed', () => {
  const { load, queue } = watching();
  expect(queue.timerCount).toBe(0);
  load(1_000, 0.3);
  queue.pass(2 * CHECK_MS);
  expect([queue.timerCount, isOn()]).toEqual([0, true]);
  expect(load(1_000, 0.3)).toBe(HELD_AFTER_MS);
});

test('a warm broker never holds the compiler and has no timer, but idle time does not warm it', () => {
  const { load, queue } = watching();
  const newMs = NEW_CHECK_COUNT * CHECK_MS;
  load(2 * newMs, 0.01, 20);
  expect(load(newMs, 0.3)).toBeLessThan(newMs / 10);
  expect([load(PERIOD_MS, 0.3), queue.timerCount]).toEqual([PERIOD_MS, 0]);
});

test('occasional requests change no flag', () => {
  watching().load(10_000, 0.01, 20);
  expect(changes).toEqual([]);
});

test('a load changes no flag before the start is complete', () => {
  const { load, queue } = started();
  load(2_000, 0.3);
  expect([changes, queue.timerCount]).toEqual([[], 0]);
});

test('continuous failovers pause the compiler of a busy broker for half of the time', () => {
  const { load, optimizer } = watching();
  const onMs = load(3 * PAUSE_INTERVAL_MS, 1, 1, optimizer.events.onFailover);
  expect([3 * PAUSE_INTERVAL_MS - onMs, changes.length]).toEqual([3 * PAUSE_MS, 6]);
});

test('the end of a pause does not end the hold of a light load', () => {
  const { load, optimizer } = watching();
  optimizer.events.onFailover!();
  expect(load(PAUSE_MS + 1_000, 0.3)).toBe(0);
});

test('the code cache is written with the compiler on, also during a pause', () => {
  const { flags, optimizer } = started();
  const seen: boolean[] = [];
  optimizer.events.onFailover!();
  flags.withDefaults(() => void seen.push(isOn()));
  expect([...seen, isOn()]).toEqual([true, false]);
});

test.each([
  ['--jitless', false],
  ['--max-old-space-size=512 --no-opt', false],
  ['--no_turbofan', false],
  ['--lite-mode', false],
  ['--max-opt=2', false],
  ['--optimize-for-size --max-old-space-size=512', true],
])('with the options %s of Node, changes are allowed: %s', (nodeOptions, isAllowed) => {
  expect(started(nodeOptions).optimizer !== undefined).toBe(isAllowed);
});

test('this Node optimizes nothing during a pause, and catches up afterwards', () => {
  const { optimizer, queue } = started();
  optimizer.events.onFailover!();
  queue.pass(PAUSE_MS);
  const script = `
    const { setFlagsFromString } = require('node:v8');
    function sum(count) { let total = 0; for (let at = 0; at < count; at++) total += at % 7; return total; }
    function isOptimizedAfter(calls) {
      for (let call = 0; call < calls; call++) sum(50);
      return %ActiveTierIsTurbofan(sum);
    }
    %NeverOptimizeFunction(isOptimizedAfter);
    setFlagsFromString(process.argv[1]);
    const during = isOptimizedAfter(50_000);
    setFlagsFromString(process.argv[2]);
    console.log(during, isOptimizedAfter(50_000));`;
  const options = ['--allow-natives-syntax', '--no-concurrent-recompilation'];
  const args = [...options, '-e', script, '--', ...changes];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', env: {} });
  expect([stdout, stderr]).toEqual(['false true\n', '']);
});
