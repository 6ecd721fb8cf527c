import { whenReleased } from '../../../../src/host/node/held-files';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

async function outcome(operation: 'open' | 'rename', code: string, refusals: number): Promise<string> {
  let attempts = 0;
  const ended = whenReleased(operation, () => {
    if (++attempts <= refusals) throw Object.assign(new Error(code), { code });
    return 'done';
  }).catch((error: Error) => error.message);
  await jest.runAllTimersAsync();
  return `${await ended} after ${attempts}`;
}

test.each([
  ['rename', 'EPERM', 3, 'done after 4'],
  ['rename', 'EACCES', 3, 'done after 4'],
  ['open', 'EBUSY', 3, 'done after 4'],
  ['open', 'EACCES', 3, 'EACCES after 1'],
  ['rename', 'ENOENT', 3, 'ENOENT after 1'],
  [
    'rename',
    'EPERM',
    100,
    'EPERM (another program has held the file for 10 s, or permission is missing) after 47',
  ],
] as const)('%s, refused with %s %d times: %s', async (operation, code, refusals, expected) => {
  expect(await outcome(operation, code, refusals)).toBe(expected);
});
