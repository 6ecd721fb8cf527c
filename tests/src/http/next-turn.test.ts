import { stat } from 'node:fs';
import { nextTurn } from '../../../src/http/next-turn';

test('after an I/O callback, timers that are due run before the next turn', async () => {
  await new Promise((resolve) => stat('.', resolve));
  let hasRun = false;
  setTimeout(() => {
    hasRun = true;
  });
  // Work that lasts until the timer is due.
  for (const dueMs = performance.now() + 3; performance.now() < dueMs;);
  await nextTurn();
  expect(hasRun).toBe(true);
});
