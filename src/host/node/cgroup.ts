/** Reads the memory limit of this process's cgroup and its ancestors. Node itself reads only that of the cgroup. */
import { readFileSync } from 'node:fs';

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

/** `/a/b` yields `/a/b`, `/a` and the empty path. */
function ancestry(path: string | undefined): readonly string[] {
  const names = path?.replace(/\/$/, '').split('/') ?? [];
  return names.map((_, index) => names.slice(0, names.length - index).join('/'));
}

/** No limit is `max` in version 2, and about 2^63 in version 1. */
function limitOf(text: string | undefined): number {
  const bytes = Number(text);
  return bytes > 0 && Number.isSafeInteger(bytes) ? bytes : Number.POSITIVE_INFINITY;
}

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
