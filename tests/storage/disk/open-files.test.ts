import childProcess from 'node:child_process';
import fs from 'node:fs';
import { descriptorsPerBroker } from '../../../storage/disk/open-files';

afterEach(() => jest.restoreAllMocks());

test.each([
  ['256\n', 96],
  ['1048575\n', 5088],
  ['unlimited\n', 5088],
  ['', 2016],
])('on macOS, `ulimit -n` of %j gives each of two brokers %d descriptors', (printed, count) => {
  jest.spyOn(childProcess, 'execFileSync').mockReturnValue(printed);
  expect(descriptorsPerBroker(2, 'darwin')).toBe(count);
});

const prlimit = (...args: string[]) => childProcess.spawnSync('prlimit', [`--pid=${process.pid}`, ...args]);

(prlimit().status === 0 ? test : test.skip)('a soft limit that the runtime has left low is raised', () => {
  const before = descriptorsPerBroker();
  expect(prlimit('--nofile=500:').status).toBe(0);
  const count = descriptorsPerBroker();
  expect(count).toBeGreaterThanOrEqual(Math.min(before, 1_000_000));
  expect(Number(prlimit('--nofile', '--output=SOFT', '--noheadings').stdout)).toBe(count + 64);
});

test.each([
  ['win32', '256\n', Number.POSITIVE_INFINITY],
  ['freebsd', '20064\n', 20_000],
  ['freebsd', 'unlimited\n', Number.POSITIVE_INFINITY],
] as const)('on %s, `ulimit -n` of %j gives a broker %d descriptors', (platform, printed, count) => {
  jest.spyOn(childProcess, 'execFileSync').mockReturnValue(printed);
  expect(descriptorsPerBroker(1, platform)).toBe(count);
});

test.each([
  [5_000, 5_000, 5_000],
  [4_999, 5_000, 4_999],
  [4_998, 5_000, 5_000],
  [1_024, 2 ** 30, 2 ** 20],
  [2 ** 21, 2 ** 30, 2 ** 21],
])('on Linux, a soft limit of %i with a hard limit of %i becomes %i', (soft, hard, limit) => {
  const run = jest.spyOn(childProcess, 'execFileSync').mockReturnValue('');
  jest.spyOn(fs, 'readFileSync').mockReturnValueOnce(`Max open files  ${soft}  ${hard}  files\n`);
  const count = descriptorsPerBroker(1, 'linux');
  expect([count, run.mock.calls.length]).toEqual([limit - 64, limit === soft ? 0 : 1]);
});
