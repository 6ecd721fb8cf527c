/** Detects a Kafka that is still running on a log directory. */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { METADATA_TOPIC_NAME } from '../../metadata/topic-names';
import { KafkaDirectoryError } from './errors';
import { textIfThere } from './files';
import { HIGH_WATERMARKS } from './log-directory';

/** By default an idle broker rewrites its high watermarks every 5 s, and KRaft appends a no-op every 0.5 s. */
const IDLE_MS_MAX = 6_000;
const POLL_INTERVAL_MS = 100;

/**
 * Kafka deletes its lock file when it shuts down. If the file is there, Kafka is running or has crashed. Only Linux
 * shows locks, and not those of other containers, so this also watches for writes, for up to 6 s after the last one.
 *
 * @throws KafkaDirectoryError
 */
export async function checkStopped(directory: string): Promise<void> {
  const lock = await stat(join(directory, '.lock'), { bigint: true }).catch(() => null);
  if (lock !== null && ((await isLocked(lock.dev, lock.ino)) || (await isWrittenTo(directory))))
    throw new KafkaDirectoryError(`Kafka is running on ${directory}: stop it first`);
}

async function isLocked(device: bigint, inode: bigint): Promise<boolean> {
  const locks = (await textIfThere('/proc/locks').catch(() => null)) ?? '';
  const hex = (value: bigint): string => value.toString(16).padStart(2, '0');
  const major = (device >> 8n) & 0xfffn;
  const minor = (device & 0xffn) | ((device >> 12n) & 0xfff00n);
  return locks.includes(` ${hex(major)}:${hex(minor)}:${inode} `);
}

async function isWrittenTo(directory: string): Promise<boolean> {
  const writtenMs = await lastWriteMs(directory);
  // The clock of a file server may be ahead.
  const deadlineMs = Math.min(writtenMs, Date.now()) + IDLE_MS_MAX;
  while (Date.now() < deadlineMs) {
    // Polls, because fs.watch misses writes by other machines and virtual machines.
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
    if ((await lastWriteMs(directory)) !== writtenMs) return true;
  }
  return false;
}

async function lastWriteMs(directory: string): Promise<number> {
  const metadata = join(directory, `${METADATA_TOPIC_NAME}-0`);
  const names = await readdir(metadata).catch(() => []);
  const segments = names.filter((name) => name.endsWith('.log')).sort();
  const paths = [join(directory, HIGH_WATERMARKS), ...segments.slice(-1).map((name) => join(metadata, name))];
  const files = await Promise.all(paths.map((path) => stat(path).catch(() => null)));
  return Math.max(...files.map((file) => file?.mtimeMs ?? 0));
}
