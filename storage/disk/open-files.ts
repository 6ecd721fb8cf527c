/** Finds the limit on open files of this process. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

/** What Node, its threads and the listeners take. */
const RUNTIME_COUNT = 64;
/** Assumed if the limit cannot be read: the lowest hard limit that Linux has by default. */
const UNKNOWN_LIMIT = 4096;
/** The lowest default of `kern.maxfilesperproc`, which macOS enforces whatever `ulimit` says. */
const LIMIT_ON_MACOS = 10_240;
/** Node raises its soft limit to at most this. */
const RAISED_LIMIT = 1 << 20;
const COMMAND_MS_MAX = 5_000;

/** A Windows process has 8,192 descriptors for the files of all its brokers. Sockets need none. */
export const OPEN_FILES_ON_WINDOWS = 768;

/** The descriptors that each broker of this process may use for files and sockets; Infinity on Windows. */
export function descriptorsPerBroker(brokers = 1, platform: NodeJS.Platform = process.platform): number {
  return Math.floor((limitOf(platform) - RUNTIME_COUNT) / brokers);
}

function limitOf(platform: NodeJS.Platform): number {
  if (platform === 'win32') return Number.POSITIVE_INFINITY;
  try {
    const limit = platform === 'linux' ? raisedLimitOfLinux() : limitOfShell();
    return (platform === 'darwin' ? Math.min(limit, LIMIT_ON_MACOS) : limit) || UNKNOWN_LIMIT;
  } catch {
    return UNKNOWN_LIMIT;
  }
}

/** Node raises the soft limit when it starts. Another runtime, or a program that embeds Node, may not. */
function raisedLimitOfLinux(): number {
  const [, soft, hard] = /^Max open files +(\d+) +(\d+)/m.exec(
    fs.readFileSync('/proc/self/limits', 'latin1'),
  )!;
  const wanted = Math.min(Number(hard), RAISED_LIMIT);
  // Node's search for the highest limit can end one below it.
  if (Number(soft) >= wanted - 1) return Number(soft);
  try {
    run('prlimit', `--pid=${process.pid}`, `--nofile=${wanted}:`);
    return wanted;
  } catch {
    return Number(soft);
  }
}

function limitOfShell(): number {
  const text = run('/bin/sh', '-c', 'ulimit -n');
  return text.startsWith('unlimited') ? Number.POSITIVE_INFINITY : Number(text);
}

const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'latin1', stdio: 'pipe', timeout: COMMAND_MS_MAX });
