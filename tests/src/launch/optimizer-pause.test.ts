import { spawnSync } from 'node:child_process';
import { optimizerPause, PAUSE_INTERVAL_MS, PAUSE_MS } from '../../../src/launch/optimizer-pause';
import { Queue } from '../../storage/store-fixture';

function paused(nodeOptions = '') {
  const queue = new Queue();
  const flags: string[] = [];
  const clock = { nowMs: () => queue.nowMs, after: queue.after };
  return { queue, flags, pause: optimizerPause(nodeOptions, (each) => flags.push(each), clock) };
}

test('continuous failovers pause the optimizer for half of the time', () => {
  const { queue, flags, pause } = paused();
  let pausedMs = 0;
  while (queue.nowMs < 3 * PAUSE_INTERVAL_MS) {
    pause!();
    if (flags.at(-1)!.includes('--no-turbofan')) pausedMs += 100;
    queue.pass(100);
  }
  expect([pausedMs, flags.length]).toEqual([3 * PAUSE_MS, 6]);
});

test.each([
  ['--jitless', false],
  ['--max-old-space-size=512 --no-opt', false],
  ['--no_turbofan', false],
  ['--lite-mode', false],
  ['--max-opt=2', false],
  ['--optimize-for-size --max-old-space-size=512', true],
])('with the options %s of Node, pauses are %s', (nodeOptions, isAllowed) => {
  expect(paused(nodeOptions).pause !== undefined).toBe(isAllowed);
});

test('this Node optimizes nothing during a pause, and catches up afterwards', () => {
  const { queue, flags, pause } = paused();
  pause!();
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
  const args = [...options, '-e', script, '--', ...flags];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', env: {} });
  expect([stdout, stderr]).toEqual(['false true\n', '']);
});
