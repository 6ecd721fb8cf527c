/**
 * Keeps one run from deleting chunks that another is about to refer to. Each announces itself in `running/` and then
 * looks for the other kind, so at least one of two overlapping runs sees the other.
 */
import { RescueError } from '../errors';
import { newRunId } from '../staging';
import type { Bucket } from './bucket';

type RunKind = 'upload' | 'prune';

const RENEWAL_MS = 30_000;
/** A run that has been silent for this long was killed. A run gives up after half of it, since clocks differ. */
const SILENCE_MS_MAX = 600_000;

/** @param work  Calls its argument before each step that is unsafe once other runs ignore this one. */
export async function announced<T>(
  bucket: Bucket,
  kind: RunKind,
  work: (checkAnnounced: () => void) => Promise<T>,
): Promise<T> {
  const key = `running/${kind}-${newRunId()}`;
  let announcedMs = Date.now();
  const checkAnnounced = (): void => {
    if (Date.now() - announcedMs > SILENCE_MS_MAX / 2)
      throw new RescueError(
        'This run was suspended or could not write to the bucket for minutes: run it again',
      );
  };
  const announce = async (): Promise<void> => {
    const nowMs = Date.now();
    await bucket.put(key, Buffer.from(String(nowMs)));
    checkAnnounced();
    announcedMs = nowMs;
  };
  let renewal = announce();
  await renewal;
  const timer = setInterval(() => {
    renewal = renewal.then(announce).catch(() => {});
  }, RENEWAL_MS);
  try {
    return await work(checkAnnounced);
  } finally {
    clearInterval(timer);
    await renewal;
    // Credentials that only make backups may not delete. The announcement then expires.
    await bucket.delete(key).catch(() => {});
  }
}

/** Also removes the announcements of killed runs. */
export async function isRunning(bucket: Bucket, kind: RunKind): Promise<boolean> {
  const folder = `running/${kind}-`;
  for (const name of (await bucket.list(folder)).keys()) {
    const time = await bucket
      .get(folder + name)
      .catch(async (error: unknown) =>
        (await bucket.list(folder)).has(name) ? Promise.reject(error) : null,
      );
    if (Date.now() - Number(String(time)) < SILENCE_MS_MAX) return true;
    await bucket.delete(folder + name).catch(() => {});
  }
  return false;
}
