/**
 * How many files a store keeps open. Opening and closing a file takes longer than writing a batch, so thousands of logs
 * are faster with their files open.
 */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

/** Descriptors that are left for connections, which need one each. */
const DESCRIPTORS_LEFT = 8192;
const OPEN_FILES_MIN = 256;
const OPEN_FILES_MAX = 16_384;
/** A Windows process has 8,192 descriptors for the files of all its brokers. Sockets need none. */
const OPEN_FILES_ON_WINDOWS = 768;
/** The lowest default of `kern.maxfilesperproc`, which macOS enforces whatever `ulimit` says. */
const DESCRIPTORS_MAX_ON_MACOS = 10_240;
const COMMAND_MS_MAX = 5_000;

/** Node has already raised the limit of this process as far as the system allows. */
export function openFilesMax(platform: NodeJS.Platform = process.platform): number {
  if (platform === 'win32') return OPEN_FILES_ON_WINDOWS;
  try {
    const limit = platform === 'linux' ? limitOfLinux() : Math.min(limitOfShell(), DESCRIPTORS_MAX_ON_MACOS);
    return Math.max(OPEN_FILES_MIN, Math.min(OPEN_FILES_MAX, limit - DESCRIPTORS_LEFT));
  } catch {
    return OPEN_FILES_MIN;
  }
}

const limitOfLinux = (): number =>
  Number(/^Max open files +(\d+)/m.exec(fs.readFileSync('/proc/self/limits', 'latin1'))?.[1] ?? 0);

function limitOfShell(): number {
  const text = execFileSync('/bin/sh', ['-c', 'ulimit -n'], { encoding: 'latin1', timeout: COMMAND_MS_MAX });
  return text.startsWith('unlimited') ? Number.POSITIVE_INFINITY : Number(text) || 0;
}
