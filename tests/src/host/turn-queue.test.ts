import { TurnQueue } from '../../../src/host/turn-queue';

/** Runs tasks that each add their next step. Returns the steps, with a space between turns. */
function turnsOf(tasks: readonly string[], { cost = 1, stepMs = 0 }): string {
  const pending: (() => void)[] = [];
  let nowMs = 100;
  let text = '';
  const queue = new TurnQueue(
    { endOfTurn: (run) => void pending.push(run), monotonic: { nowMs: () => nowMs } },
    3,
  );
  const run = (steps: string): void =>
    queue.run(cost, () => {
      text += steps[0];
      nowMs += stepMs;
      if (steps.length > 1) run(steps.slice(1));
    });
  tasks.forEach(run);
  for (const resume of pending) {
    text += ' ';
    resume();
  }
  return text;
}

test('steps run at once until the turn is full, and then the tasks take turns', () => {
  expect(turnsOf(['ab', 'c'], {})).toBe('abc');
  expect(turnsOf(['abcdef', '123', 'XY'], {})).toBe('abc d1X e2Y f3');
});

test('a step that costs more than a turn runs alone', () => {
  expect(turnsOf(['ab', 'c'], { cost: 10 })).toBe('a b c');
});

test('slow steps end a turn before their cost does', () => {
  expect(turnsOf([...'abcde'], { cost: 0, stepMs: 4 })).toBe('ab cd e');
});
