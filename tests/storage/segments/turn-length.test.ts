import { TurnLength } from '../../../storage/segments/turn-length';
import { Queue } from '../store-fixture';

function measuring(...turnsMs: number[]) {
  const queue = new Queue();
  const results: number[] = [];
  const turns: TurnLength = new TurnLength({ nowMs: () => queue.nowMs, after: queue.after }, () =>
    results.push(turns.lengthMs),
  );
  for (const lengthMs of turnsMs) {
    turns.measure();
    queue.turn(lengthMs);
  }
  return { queue, results, turns };
}

test.each([
  [[1, 20], []],
  [[1, 20, 500], [20]],
  [
    [1, 500, 20, 1, 30, 40],
    [20, 30],
  ],
])('turns of %j ms are measured as %j', (turnsMs, expected) => {
  expect(measuring(...turnsMs).results).toEqual(expected);
});

test('a reset discards the result and the running measurement', () => {
  const { queue, results, turns } = measuring(20, 20, 20, 20);
  turns.reset();
  queue.pass(10);
  expect(turns.lengthMs).toBe(0);
  turns.measure();
  queue.pass(10);
  expect(results).toEqual([20, 1]);
});
