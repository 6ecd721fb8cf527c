/** librdkafka's transactional producers that commit offsets in a loop. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { pythonOf } from '../../../compat-tests/python';
import { watch } from '../brokers';

const POLL_MS = 200;

export class OffsetLoops {
  /** The longest time between two commits of one loop. Set it to 0 to begin a new measurement. */
  longestGapMs = 0;
  readonly #child: ChildProcess;
  /** By loop. */
  readonly #committedMs: number[];

  constructor(bootstrap: string, topic: string, count: number, logFile: string) {
    this.#committedMs = new Array(count).fill(0);
    const log = openSync(logFile, 'w');
    const args = ['compat-tests/librdkafka/offset_loops.py', bootstrap, topic, String(count)];
    this.#child = spawn(pythonOf('librdkafka'), args, { stdio: ['pipe', 'pipe', log] });
    closeSync(log);
    watch(this.#child);
    createInterface(this.#child.stdout!).on('line', (line) => {
      const [loop, nowMs] = [Number(line), Date.now()];
      this.longestGapMs = Math.max(this.longestGapMs, nowMs - (this.#committedMs[loop] || nowMs));
      this.#committedMs[loop] = nowMs;
    });
  }

  /** Waits until every loop has committed again, and returns the number of those that have not. */
  async countHanging(timeoutMs: number): Promise<number> {
    const sinceMs = Date.now();
    for (;;) {
      await pause(POLL_MS);
      const status = this.#child.exitCode ?? this.#child.signalCode;
      if (status !== null) throw new Error(`The transactional loops have exited with ${status}`);
      const count = this.#committedMs.filter((atMs) => atMs < sinceMs).length;
      if (count === 0 || Date.now() > sinceMs + timeoutMs) return count;
    }
  }

  stop(): void {
    this.#child.stdin!.end();
  }
}
