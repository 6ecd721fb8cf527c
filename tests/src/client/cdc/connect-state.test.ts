import { LatestValues, statusAfterUpdate, statusesIn } from '../../../../src/client/cdc/connect-state';

test.each([
  ['RUNNING a 5', 'UNASSIGNED b 4', 'RUNNING'],
  ['RUNNING a 5', 'UNASSIGNED b 5', 'RUNNING'],
  ['RUNNING a 5', 'UNASSIGNED a 5', 'UNASSIGNED'],
  ['RUNNING a 5', 'UNASSIGNED b 6', 'UNASSIGNED'],
  ['RUNNING a 5', 'FAILED UNASSIGNED 1', 'FAILED'],
  ['RUNNING a 5', 'FAILED b 1', 'FAILED'],
  ['RUNNING a 5', 'UNASSIGNED a 4', 'RUNNING'],
  ['FAILED a 5', 'UNASSIGNED b 4', 'UNASSIGNED'],
])('after the states, workers and generations %s and %s, a task is %s', (first, second, expected) => {
  const values = new LatestValues(10_000);
  for (const [state, worker, generation] of [first.split(' '), second.split(' ')]) {
    const value = Buffer.from(JSON.stringify({ state, worker_id: worker, generation: Number(generation) }));
    values.add({ key: Buffer.from('status-task-shop-0'), value, timestamp: 0 });
  }
  expect(statusesIn(values).get('shop')!.tasks.get(0)!.state).toBe(expected);
});

test("a connector's own status is never stale, and a tombstone removes a task", () => {
  const values = new LatestValues(10_000);
  const add = (key: string, timestamp: number, status: object | null) =>
    values.add({
      key: Buffer.from(`status-${key}`),
      timestamp,
      value: status && Buffer.from(JSON.stringify(status)),
    });
  add('connector-shop', 1, { state: 'RUNNING', generation: 2 });
  add('connector-shop', 9, { state: 'UNASSIGNED', generation: 1 });
  for (const id of [0, 1]) add(`task-shop-${id}`, 3, { state: 'UNASSIGNED' });
  add('task-shop-0', 4, null);
  const { changedMs, own, tasks } = statusesIn(values).get('shop')!;
  expect([changedMs, own?.state, [...tasks.keys()]]).toEqual([9, 'UNASSIGNED', [1]]);
});

test('a value that is replaced frees its memory', () => {
  const values = new LatestValues(302);
  const isFullAfter = (key: string): boolean => {
    values.add({ key: Buffer.from(key), value: Buffer.of(1), timestamp: 0 });
    return values.isFull;
  };
  expect([...'aab'].map(isFullAfter)).toEqual([false, false, true]);
});

test.each([
  ['before the connector has restarted', 'RUNNING', 3, 'FAILED', undefined],
  ['while the connector restarts', 'UNASSIGNED', 1, 'FAILED', undefined],
  ['after the connector has restarted', 'RUNNING', 1, 'FAILED', 'FAILED'],
  ['that is no failure', 'RUNNING', 3, 'RUNNING', 'RUNNING'],
])('after an update, the state of a task %s', (_, ownState, ownMs, taskState, expected) => {
  const values = new LatestValues(10_000);
  const add = (key: string, timestamp: number, state: string) =>
    values.add({ key: Buffer.from(key), timestamp, value: Buffer.from(JSON.stringify({ state })) });
  add('status-connector-c', ownMs, ownState);
  add('status-task-c-0', 2, taskState);
  expect(statusAfterUpdate(values, 'c')?.tasks.get(0)?.state).toBe(expected);
});
