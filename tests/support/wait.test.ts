import { waitUntil } from './wait';

test('waitUntil retries after false, null and errors, and returns the first value', async () => {
  const attempts = [() => false, () => null, () => expect(1).toBe(2), () => 0];
  expect(await waitUntil<unknown>('a value', () => attempts.shift()!())).toBe(0);
});

test('a timeout reports the description, the last error and the last state', async () => {
  const check = (): never => {
    throw new Error('no leader');
  };
  await expect(
    waitUntil('an election', check, { timeoutMs: 20, state: () => ({ term: 3 }) }),
  ).rejects.toThrow(
    'timed out after 20 ms waiting for an election\nlast error: no leader\nlast state: { term: 3 }',
  );
});
