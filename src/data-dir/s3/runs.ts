/**
 * Keeps one run from deleting chunks that another is about to refer to. Each announces itself in `running/` and then
 * looks for the other kind, so at least one of two overlapping runs sees the other.
 */
import { RescueError } from '../errors';
import { newRunId } from '../staging';
import { type Bucket, inconsistency, readIntact } from './bucket';

type RunKind = 'upload' | 'prune';

const RENEWAL_MS = 30_000;
/** A run that has been silent for this long was killed. A run gives up after half of it, since clocks differ. */
const SILENCE_MS_MAX = 600_000;

export interface Run {
  /** Must be called before each step that is unsafe once other runs ignore this one. @throws RescueError */
  checkAnnounced(): void;
  /** Whether a run of the other kind is active. Also removes the announcements of killed ones. @throws RescueError */
  isOtherRunning(): Promise<boolean>;
}

export async function announced<T>(
  bucket: Bucket,
  kind: RunKind,
  work: (run: Run) => Promise<T>,
): Promise<T> {
  const name = `${kind}-${newRunId()}`;
  const key = `running/${name}`;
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
    return await work({
      checkAnnounced,
      isOtherRunning: () => isRunning(bucket, kind === 'prune' ? 'upload' : 'prune', name),
    });
  } finally {
    clearInterval(timer);
    await renewal;
    // Credentials that only make backups may not delete. The announcement then expires.
    await bucket.delete(key).catch(() => {});
  }
}

/** A listing that lacks the run's own announcement may lack those of others too. */
async function listRuns(bucket: Bucket, ownName: string): Promise<string[]> {
  const names = [...(await bucket.list('running/')).keys()];
  if (names.includes(ownName)) return names;
  throw inconsistency(`running/${ownName} was uploaded, but is not listed`, 'No chunks were deleted');
}

/** A time that is cut short must not pass for one long ago. */
const parseTime = (bytes: Buffer): number | null =>
  /^\d{13}$/.test(String(bytes)) ? Number(String(bytes)) : null;

async function isRunning(bucket: Bucket, kind: RunKind, ownName: string): Promise<boolean> {
  for (const name of await listRuns(bucket, ownName)) {
    if (!name.startsWith(`${kind}-`)) continue;
    const key = `running/${name}`;
    const timeMs = await readIntact(bucket, key, parseTime).catch(async (error: unknown) =>
      (await listRuns(bucket, ownName)).includes(name) ? Promise.reject(error) : ('ended' as const),
    );
    if (timeMs === 'ended') continue;
    if (timeMs === null)
      throw new RescueError(`${key} is damaged. If no other backup or prune is running, delete it`);
    if (Date.now() - timeMs < SILENCE_MS_MAX) return true;
    await bucket.delete(key).catch(() => {});
  }
  return false;
}
