import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { waitUntil } from '../../tests/support/wait';
import { HANG_MS, javaArguments, type Program, type ToolName, type Tools } from './tools';

export type Event = Readonly<Record<string, unknown>>;

/** A tool that runs until it is stopped, and prints one JSON event per line. */
export class Running {
  readonly events: Event[] = [];
  readonly #child: ChildProcess;
  #rest = '';
  #errors = '';

  constructor(tools: Tools, name: ToolName | Program, args: readonly string[]) {
    this.#child = spawn('java', javaArguments(name, [...args, '--bootstrap-server', tools.bootstrap]), {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.#errors = (this.#errors + chunk.toString('utf8')).slice(-2_000);
    });
    this.#child.stdout?.on('data', (chunk: Buffer) => {
      const parts = (this.#rest + chunk.toString('utf8')).split('\n');
      this.#rest = parts.pop() ?? '';
      for (const line of parts) if (line.startsWith('{')) this.events.push(JSON.parse(line) as Event);
    });
  }

  async until(what: string, holds: (events: readonly Event[]) => boolean): Promise<void> {
    const state = () => ({ events: this.events.slice(-5), stderr: this.#errors });
    const isOver = () => holds(this.events) || this.#child.exitCode !== null;
    await waitUntil(what, isOver, { timeoutMs: HANG_MS, intervalMs: 50, state });
    assert.ok(holds(this.events), `ended before ${what}: ${this.#errors}`);
  }

  /** Stops it in order: it commits and leaves its group. */
  async stop(): Promise<void> {
    if (this.#child.exitCode !== null) return;
    this.#child.kill('SIGTERM');
    await once(this.#child, 'exit');
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
