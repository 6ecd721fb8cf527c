/** Damages the data of a stopped broker so that only another replica can repair it. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { offlineHost } from '../../src/data-dir/directory';
import { NO_IDENTITY, withStore } from '../../src/data-dir/offline-store';
import type { MonotonicClock } from '../../src/host/host';
import { CLEAN_PATH } from '../../storage/format/clean-mark';

const CLOCK_SLOWDOWN = 100;

/** Changes a byte at the beginning of the largest segment. */
export async function damageSegment(
  directory: string,
): Promise<{ readonly name: string; readonly allSizeBytes: number }> {
  await finishCheckpoint(directory);
  const logs = join(directory, 'logs');
  const files = readdirSync(logs, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.data'))
    .map((name) => ({ name, path: join(logs, name), sizeBytes: statSync(join(logs, name)).size }));
  const { name, path } = files.reduce((one, other) => (other.sizeBytes > one.sizeBytes ? other : one));
  const bytes = readFileSync(path);
  bytes[100]! ^= 0xff;
  writeFileSync(path, bytes);
  return { name, allSizeBytes: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) };
}

/**
 * On a busy machine a shutdown runs out of time for its checkpoint. The next start would then write the segments again
 * from the journal, and undo the damage. A store with a slow clock has the time to finish.
 */
async function finishCheckpoint(directory: string): Promise<void> {
  const isClean = (): boolean => existsSync(join(directory, CLEAN_PATH));
  if (isClean()) return;
  const { disk, monotonic } = offlineHost(directory);
  const slowClock: MonotonicClock = {
    nowMs: () => monotonic.nowMs() / CLOCK_SLOWDOWN,
    after: (delayMs, run) => monotonic.after(delayMs * CLOCK_SLOWDOWN, run),
  };
  await withStore({ disk, monotonic: slowClock }, NO_IDENTITY, async () => {});
  assert(isClean(), `The checkpoint of ${directory} did not finish`);
}
