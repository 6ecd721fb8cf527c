/** Puts a process under a CPU quota, as a container's limit does, with either version of cgroups. */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defer } from './cleanup';

const PERIOD_US = 100_000;

/** Returns a function that lifts the quota. */
export function limitCpu(pid: number, cores: number): () => void {
  const isFirstVersion = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us');
  const root = isFirstVersion ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup';
  const group = join(root, `pyralog-bench-${randomUUID()}`);
  const [file, none] = isFirstVersion ? ['cpu.cfs_quota_us', '-1'] : ['cpu.max', 'max'];
  const members = join(group, 'cgroup.procs');
  mkdirSync(group);
  defer(() => {
    if (readFileSync(members, 'utf8') !== '') writeFileSync(join(root, 'cgroup.procs'), String(pid));
    rmdirSync(group);
  });
  writeFileSync(join(group, file), String(Math.round(cores * PERIOD_US)));
  writeFileSync(members, String(pid));
  return () => writeFileSync(join(group, file), none);
}
