/** Runs a test program again in new network, mount and process namespaces. When it ends, the kernel removes all that it made. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';

export const isInNamespaces = process.env.TEST_IN_NAMESPACES !== undefined;

/**
 * Resolves with the exit code.
 *
 * @param args  Follow the arguments of this process.
 * @param stopSignal  What the program gets when this process is interrupted.
 */
export function runInNamespaces(
  args: readonly string[] = [],
  stopSignal: NodeJS.Signals = 'SIGKILL',
): Promise<number> {
  const flags = ['--net', '--pid', '--mount-proc', '--kill-child'];
  // `__filename` is the bundle of the whole program.
  const child = spawn(
    'unshare',
    [...flags, process.execPath, __filename, ...process.argv.slice(2), ...args],
    {
      stdio: 'inherit',
      env: { ...process.env, TEST_IN_NAMESPACES: '1' },
    },
  );
  const stop = (): void => {
    // unshare passes no signal on, except by dying.
    if (stopSignal === 'SIGKILL') child.kill(stopSignal);
    else {
      const programPid = Number(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8'));
      process.kill(programPid || child.pid!, stopSignal);
    }
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, stop);
  return new Promise((resolve) => child.once('exit', (code) => resolve(code ?? 1)));
}
