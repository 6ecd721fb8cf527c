/** Small file systems in memory. */
import { execFileSync, spawnSync } from 'node:child_process';

/** Only CI uses sudo, as it does to install packages. */
function privileged(program: string, ...args: string[]): [string, string[]] {
  const needsSudo = process.getuid!() !== 0 && process.env.CI !== undefined;
  return needsSudo ? ['sudo', ['--non-interactive', program, ...args]] : [program, args];
}

/** Returns false without the permission to mount one. */
export function maybeMount(folder: string, sizeMiB: number): boolean {
  const options = `size=${sizeMiB}m,uid=${process.getuid!()}`;
  return spawnSync(...privileged('mount', '-t', 'tmpfs', '-o', options, 'tmpfs', folder)).status === 0;
}

export function unmount(folder: string): void {
  execFileSync(...privileged('umount', '--lazy', folder));
}
