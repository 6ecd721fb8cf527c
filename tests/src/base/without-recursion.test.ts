import { repeatedly, withoutRecursion } from '../../../src/base/without-recursion';

test('steps that complete at once or later follow each other without overflowing the stack', () => {
  const pending: (() => void)[] = [];
  let count = 0;
  repeatedly((again) => {
    if (++count % 100_000 === 0) pending.push(again);
    else again();
  });
  expect(count).toBe(100_000);
  pending.pop()!();
  expect(count).toBe(200_000);
});

test('several calls during a step cause one more step, after it has returned', () => {
  const events: string[] = [];
  const run = withoutRecursion(() => {
    events.push('start');
    if (events.length === 1) for (let count = 0; count < 3; count++) run();
    events.push('end');
  });
  expect(events).toEqual([]);
  run();
  expect(events).toEqual(['start', 'end', 'start', 'end']);
});

test('a step that has thrown does not run again', () => {
  const run = withoutRecursion(() => {
    throw new Error('on purpose');
  });
  expect(run).toThrow('on purpose');
  expect(run).not.toThrow();
});
