/** Reads the limits of this process's cgroup and its ancestors. Node itself reads only those of the cgroup. */
import { readFileSync } from 'node:fs';
import type { CpuQuota } from '../host';

/**
 * Infinity without a limit, and on other systems than Linux. In version 2, a cgroup namespace hides the ancestors.
 *
 * @param root  The directory that contains `proc` and `sys`.
 */
export function cgroupLimitBytes(root = ''): number {
  const memberships = readText(`${root}/proc/self/cgroup`);
  const firstVersion = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m.exec(memberships)?.[1];
  // A container has its own cgroup at the mount point, whatever its path is.
  for (const path of ancestry(firstVersion)) {
    const statistics = readText(`${root}/sys/fs/cgroup/memory${path}/memory.stat`);
    if (statistics !== '') return limitOf(/^hierarchical_memory_limit (\d+)$/m.exec(statistics)?.[1]);
  }
  const limits = ancestry(/^0::(.*)$/m.exec(memberships)?.[1]).flatMap((path) =>
    ['max', 'high'].map((name) => limitOf(readText(`${root}/sys/fs/cgroup${path}/memory.${name}`))),
  );
  return Math.min(...limits);
}

/** The lowest quota, or null if there is none. See `cgroupLimitBytes`. */
export function cgroupCpuQuota(root = ''): CpuQuota | null {
  const memberships = readText(`${root}/proc/self/cgroup`);
  const firstVersion = /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m.exec(memberships)?.[1];
  let lowest: CpuQuota | null = null;
  for (const path of ancestry(firstVersion ?? /^0::(.*)$/m.exec(memberships)?.[1])) {
    const read = (name: string): string =>
      readText(`${root}/sys/fs/cgroup${firstVersion === undefined ? '' : '/cpu'}${path}/cpu.${name}`);
    const [quotaUs, periodUs] =
      firstVersion === undefined ? read('max').split(' ') : [read('cfs_quota_us'), read('cfs_period_us')];
    const cores = limitOf(quotaUs) / Number(periodUs);
    if (!Number.isFinite(cores) || (lowest !== null && lowest.cores <= cores)) continue;
    const statistics = read('stat');
    lowest = {
      cores,
      periodMs: Number(periodUs) / 1_000,
      periods: Number(/^nr_periods (\d+)$/m.exec(statistics)?.[1] ?? 0),
      throttledPeriods: Number(/^nr_throttled (\d+)$/m.exec(statistics)?.[1] ?? 0),
    };
  }
  return lowest;
}

/** `/a/b` yields `/a/b`, `/a` and the empty path. */
function ancestry(path: string | undefined): readonly string[] {
  const names = path?.replace(/\/$/, '').split('/') ?? [];
  return names.map((_, index) => names.slice(0, names.length - index).join('/'));
}

/** No limit is `max` in version 2, and -1 or about 2^63 in version 1. */
function limitOf(text: string | undefined): number {
  const limit = Number(text);
  return limit > 0 && Number.isSafeInteger(limit) ? limit : Number.POSITIVE_INFINITY;
}

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
