import { type ChildProcess, fork } from 'node:child_process';
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Job, JobResult } from './worker';

/** Failed tests leave brokers and timers behind, so the process is replaced now and then. */
const JOBS_MAX = 60;
export const TIMED_OUT = 'the tests do not end';

/** Runs jobs in worker.ts, one at a time. */
export class JestProcess {
  #child: ChildProcess | null = null;
  #jobs = 0;

  /** @param folder  Has the instrumented sources, and takes the tests' temporary files. */
  constructor(readonly folder: string) {}

  run(job: Job, timeoutMs: number): Promise<JobResult> {
    if (++this.#jobs > JOBS_MAX || this.#child?.connected === false) this.stop();
    this.#child ??= fork('tests/support/run.cjs', ['tests/mutants/generated/worker.ts', this.folder], {
      detached: true,
      stdio: 'ignore',
      env: { ...process.env, NODE_ENV: 'test', UPDATE: undefined, TMPDIR: sharedTempIn(this.folder) },
    });
    const child = this.#child;
    return new Promise((resolve) => {
      const finish = (result: JobResult): void => {
        clearTimeout(timer);
        child.removeAllListeners('message').removeAllListeners('exit');
        resolve(result);
      };
      const abort = (failure: string): void => {
        this.stop();
        finish({ failure });
      };
      const timer = setTimeout(() => abort(TIMED_OUT), timeoutMs);
      child.on('message', finish).on('exit', () => abort('the process ends'));
      child.send(job);
    });
  }

  /** Also ends the processes that tests have spawned. */
  stop(): void {
    try {
      if (this.#child !== null) process.kill(-this.#child.pid!, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
    this.#child = null;
    this.#jobs = 0;
  }
}

/** Like /tmp, it is open to all users, because some tests start a process as another user. */
function sharedTempIn(folder: string): string {
  const path = join(folder, 'tmp');
  mkdirSync(path, { recursive: true });
  chmodSync(folder, 0o711);
  chmodSync(path, 0o1777);
  return path;
}
