import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { cgroupCpuQuota, cgroupLimitBytes } from '../../../../src/host/node/cgroup';

const NONE = Number.POSITIVE_INFINITY;
const statistics = (limit: string): string =>
  `cache 0\nhierarchical_memory_limit ${limit}\nhierarchical_memsw_limit 1`;
const UNLIMITED = statistics('9223372036854771712');

test.each<[string, string, Record<string, string>, number]>([
  ['no cgroups', '', {}, NONE],
  [
    'version 1 on the host',
    '4:memory:/a/b\n0::/',
    { 'memory/a/b/memory.stat': statistics('500'), 'memory/memory.stat': UNLIMITED },
    500,
  ],
  [
    'version 1 in a container',
    '5:pids:/\n4:cpu,memory:/task/id',
    { 'memory/memory.stat': statistics('500') },
    500,
  ],
  ['version 1 without a limit', '4:memory:/', { 'memory/memory.stat': UNLIMITED }, NONE],
  ['version 2 in a container', '0::/', { 'memory.max': '500', 'memory.high': 'max' }, 500],
  [
    'version 2 in a slice',
    '0::/a/b/c',
    { 'a/b/c/memory.max': '900', 'a/b/memory.max': 'max', 'a/memory.max': '500' },
    500,
  ],
  ['version 2 with throttling', '0::/a/b', { 'a/b/memory.high': '400', 'a/memory.max': '500' }, 400],
  ['version 2 beside a limited cgroup', '0::/a', { 'a/memory.max': 'max', 'b/memory.max': '500' }, NONE],
])('%s', (_, memberships, files, limit) => {
  expect(readFrom(memberships, files, cgroupLimitBytes)).toBe(limit);
});

const THROTTLING = 'nr_periods 70\nnr_throttled 7';
const quota = { cores: 0.25, periodMs: 100, periods: 70, throttledPeriods: 7 };
const firstVersion = (quotaUs: string) => ({
  'cpu/cpu.cfs_quota_us': quotaUs,
  'cpu/cpu.cfs_period_us': '100000',
  'cpu/cpu.stat': THROTTLING,
});

test.each<[string, string, Record<string, string>, object | null]>([
  ['no cgroups', '', {}, null],
  ['version 1 in a container', '3:cpuset:/\n2:cpu,cpuacct:/task/id\n0::/', firstVersion('25000'), quota],
  ['version 1 without a limit', '1:cpu:/', firstVersion('-1'), null],
  ['version 2 without a limit', '0::/', { 'cpu.max': 'max 100000' }, null],
  [
    'version 2 in a slice',
    '0::/a/b',
    {
      'a/b/cpu.max': '5000 10000',
      'a/cpu.max': '25000 100000',
      'a/cpu.stat': THROTTLING,
      'cpu.max': '200000 100000',
    },
    quota,
  ],
])('the CPU quota with %s', (_, memberships, files, expected) => {
  expect(readFrom(memberships, files, cgroupCpuQuota)).toEqual(expected);
});

function readFrom<T>(memberships: string, files: Record<string, string>, read: (root: string) => T): T {
  const root = mkdtempSync(join(tmpdir(), 'cgroup-'));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  };
  write('proc/self/cgroup', memberships);
  for (const [path, text] of Object.entries(files)) write(`sys/fs/cgroup/${path}`, text);
  const found = read(root);
  rmSync(root, { recursive: true });
  return found;
}
