import { memoryProblem } from '../../../../src/cli/start/memory-limit';

test('a limit that the first records would reach is refused', () => {
  const mib = 1024 * 1024;
  expect(memoryProblem(48 * mib)).toBe(
    'The memory limit of this process is 48 MiB: a broker needs at least 64',
  );
  // What Node says without a limit: 0, or the largest number of 64 bits.
  expect([64 * mib, 0, 2 ** 64].map((limit) => memoryProblem(limit))).toEqual([null, null, null]);
  expect(memoryProblem(200 * mib, 4)).toBe(
    'The memory limit of this process is 200 MiB: 4 brokers need at least 256',
  );
});
