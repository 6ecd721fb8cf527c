import childProcess from 'node:child_process';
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
