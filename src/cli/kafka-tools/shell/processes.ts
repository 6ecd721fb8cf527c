/** Finds the brokers among the processes of this machine. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';

const PS_SIZE_BYTES_MAX = 64 << 20;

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

export function isBroker(args: readonly string[]): boolean {
  // Only Node and its options may precede the program name.
  const at = args.findIndex(
    (word, index) =>
      !(index === 0 && /^node(?:js)?(?:\.exe)?$/.test(basename(word))) && !word.startsWith('-'),
  );
  const name = basename(args[at] ?? '');
  if (/^kafka-server-start(?:\.sh)?$/.test(name)) return true;
  return /^pyralog(?:\.js)?$/.test(name) && /^(?:kafka-server-)?start$/.test(args[at + 1] ?? '');
}

/** Lists the processes of a Unix system. */
export const processesHere = (): readonly ProcessInfo[] =>
  process.platform === 'linux' ? processesInProc() : processesOfPs();

/** `ps` joins the arguments with spaces, so a program whose path has a space is not recognised. */
export function processesOfPs(): readonly ProcessInfo[] {
  const args = ['-A', '-ww', '-o', 'pid=', '-o', 'uid=', '-o', 'args='];
  const lines = execFileSync('ps', args, { encoding: 'utf8', maxBuffer: PS_SIZE_BYTES_MAX })
    .trim()
    .split('\n');
  return lines.map((line) => {
    const [id, userId, ...words] = line.trim().split(/ +/);
    return { id: Number(id), userId: Number(userId), words };
  });
}

function processesInProc(): readonly ProcessInfo[] {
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
