/** Small file systems in memory. */
import { execFileSync, spawnSync } from 'node:child_process';

/** Returns false without the permission to mount one. */
export const maybeMount = (folder: string, sizeMiB: number): boolean =>
  spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${sizeMiB}m`, 'tmpfs', folder], { stdio: 'ignore' })
    .status === 0;

export function unmount(folder: string): void {
  execFileSync('umount', ['--lazy', folder]);
}
