/** `kafka-server-stop`: signals this user's brokers on this machine to shut down gracefully. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import type { Terminal } from './shell/terminal';

export interface ProcessInfo {
  readonly id: number;
  readonly userId: number;
  /** The program with its arguments. */
  readonly words: readonly string[];
}

/** The processes that are brokers: `pyralog start` and `kafka-server-start`, by any path. */
export function brokersIn(processes: readonly ProcessInfo[], userId: number): readonly number[] {
  return processes.filter((one) => one.userId === userId && isBroker(one.words)).map(({ id }) => id);
}

function isBroker(args: readonly string[]): boolean {
  // Only Node and its options may precede the program name.
  const at = args.findIndex(
    (word, index) =>
      !(index === 0 && /^node(?:js)?(?:\.exe)?$/.test(basename(word))) && !word.startsWith('-'),
  );
  const name = basename(args[at] ?? '');
  if (/^kafka-server-start(?:\.sh)?$/.test(name)) return true;
  return /^pyralog(?:\.js)?$/.test(name) && args[at + 1] === 'start';
}

/** Lists the system's processes; empty if there is no `/proc`. */
function processesHere(): readonly ProcessInfo[] {
  const found: ProcessInfo[] = [];
  for (const name of entriesOf('/proc')) {
    if (!/^\d+$/.test(name)) continue;
    try {
      const words = readFileSync(`/proc/${name}/cmdline`, 'utf8').split('\0').slice(0, -1);
      found.push({ id: Number(name), userId: statSync(`/proc/${name}`).uid, words });
    } catch {
      // The process has exited in the meantime.
    }
  }
  return found;
}

function entriesOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

export async function stopServers(args: readonly string[], terminal: Terminal): Promise<number> {
  const [option] = args;
  if (option !== undefined) {
    terminal.tell(
      `Option "${option}" is not supported by Pyralog: this tool stops all brokers of this user\n`,
    );
    return 1;
  }
  const ids = brokersIn(processesHere(), process.getuid?.() ?? -1).filter((id) => id !== process.pid);
  if (ids.length === 0) {
    await terminal.print('No kafka server to stop\n');
    return 1;
  }
  for (const id of ids) process.kill(id, 'SIGTERM');
  return 0;
}
