/** `kafka-server-start`: `pyralog start` under Kafka's name, optionally as a daemon. */
import { spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { ownProgram } from './program';
import type { Terminal } from './shell/terminal';
import { KAFKA_VERSION } from './shell/tool';

const USAGE = 'USAGE: kafka-server-start [-daemon] server.properties [--override property=value]*\n';

/** Handles arguments that do not begin with a file; those that do go to `pyralog start`. Returns the exit code. */
export async function startServer([first, ...rest]: readonly string[], terminal: Terminal): Promise<number> {
  if (first === '--version') {
    await terminal.print(`${KAFKA_VERSION}\n`);
    return 0;
  }
  if (first !== '-daemon' || rest.length === 0) {
    terminal.tell(USAGE);
    return 1;
  }
  startInBackground(rest);
  return 0;
}

/** Starts a broker that outlives this process. Its log goes to a file in `LOG_DIR`, or in `logs`. */
function startInBackground(args: readonly string[]): void {
  const folder = process.env.LOG_DIR || 'logs';
  mkdirSync(folder, { recursive: true });
  const log = openSync(join(folder, 'kafkaServer.out'), 'w');
  const [program, ...script] = ownProgram() as [string];
  spawn(program, [...script, 'start', ...args], { detached: true, stdio: ['ignore', log, log] }).unref();
  closeSync(log);
}
