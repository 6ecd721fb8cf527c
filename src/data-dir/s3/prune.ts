/** Deletes backups from a bucket, and the chunks that no other backup uses. */
import { RescueError } from '../errors';
import { inParallel } from '../files';
import { type Bucket, inconsistency } from './bucket';
import {
  chooseBackup,
  chunksOf,
  HASH,
  type Index,
  isSameHistory,
  kindOf,
  listBackups,
  readIndex,
  readIndexes,
} from './indexes';
import { announced } from './runs';

const DELETIONS_AT_ONCE = 4;

type Summary = Pick<Index, 'problems' | 'rewinds'> & {
  readonly id: string;
  /** null if its index cannot be read. */
  readonly kind?: string | null;
  /** Absent if it is not known. */
  readonly owner?: string;
};

/** Oldest first. A backup whose index is damaged has that as its problem, and no kind. */
export async function readSummaries(bucket: Bucket) {
  const ids = await listBackups(bucket);
  const sizes = await bucket.list('chunks/');
  const summaries: (Summary & { readonly kind: string | null; readonly sizeBytes: number })[] = [];
  for (const id of ids) {
    try {
      for await (const index of readIndexes(bucket, [id])) {
        const chunks = chunksOf(index);
        const sizeBytes = chunks.reduce((sum, hash) => sum + (sizes.get(hash) ?? 0), 0);
        const missing = chunks.every((hash) => sizes.has(hash)) ? [] : ['Some of its chunks are missing'];
        summaries.push({
          id,
          kind: kindOf(index),
          sizeBytes,
          owner: index.owner,
          rewinds: index.rewinds,
          problems: [...index.problems, ...missing],
        });
      }
    } catch (error) {
      if (!(error instanceof RescueError)) throw error;
      summaries.push({ id, kind: null, sizeBytes: 0, rewinds: [], problems: [error.message] });
    }
  }
  return summaries;
}

type Series = Pick<Summary, 'owner' | 'rewinds'>;

const isSameSeries = (one: Series, other: Series): boolean =>
  isSameHistory(one, other) && (one.owner ?? other.owner) === (other.owner ?? one.owner);

/**
 * Only later, complete backups of the same owner and history replace a backup. Nothing replaces one whose index cannot be read.
 *
 * @param backups  Oldest first.
 * @param own  Considers only the backups of this history.
 */
export function expiredBackups(backups: readonly Summary[], keptCount: number, own?: Series): string[] {
  const isComplete = ({ problems }: Summary): boolean => problems.length === 0;
  const isExpired = (backup: Summary, at: number): boolean => {
    const later = backups.slice(at + 1).filter((other) => isSameSeries(backup, other));
    return backup.kind !== null && later.filter(isComplete).length >= keptCount;
  };
  return backups
    .filter((backup, at) => isSameSeries(backup, own ?? backup) && isExpired(backup, at))
    .map(({ id }) => id);
}

export interface PrunePlan {
  /** The ids of all backups that the command has seen. Those that have not expired are kept. */
  readonly known: readonly string[];
  readonly expired: readonly string[];
}

/** Plans the deletion of one backup. @throws RescueError */
export async function planDeletion(bucket: Bucket, id: string): Promise<PrunePlan> {
  const known = await listBackups(bucket);
  return { known, expired: [chooseBackup(known, id)] };
}

/** Indexes go first, so that an interruption leaves no backup without its chunks. @throws RescueError, and errors of the bucket */
export async function deleteBackups(
  bucket: Bucket,
  plan: PrunePlan,
  warn: (message: string) => void,
): Promise<void> {
  for (const id of plan.expired) await bucket.delete(`backups/${id}.json`);
  const undeleted = (await listBackups(bucket)).find((id) => plan.expired.includes(id));
  if (undeleted !== undefined)
    throw inconsistency(`Backup ${undeleted} was deleted, but is still listed`, 'No chunks were deleted');
  await announced(bucket, 'prune', async ({ checkAnnounced, isOtherRunning }) => {
    if (await isOtherRunning())
      return warn('Another backup may be running, so unused chunks stay until the next time');
    await inParallel(await unusedChunks(bucket, plan, warn), DELETIONS_AT_ONCE, async (hash) => {
      checkAnnounced();
      await bucket.delete(`chunks/${hash}`);
    });
  });
}

/** Returns none unless the index of every backup that stays was read, and the listing agrees with all that is known. */
async function unusedChunks(
  bucket: Bucket,
  { expired, known }: PrunePlan,
  warn: (message: string) => void,
): Promise<string[]> {
  const unused = new Set([...(await bucket.list('chunks/')).keys()].filter((name) => HASH.test(name)));
  const listed = await listBackups(bucket);
  if (known.length + listed.length === 0 && unused.size > 0)
    throw new RescueError(
      'This address has chunks, but the server lists no backup, so nothing was deleted. Run the command again. If you have confirmed that backups/ is empty, you can delete chunks/',
    );
  for (const id of new Set([...known.filter((id) => !expired.includes(id)), ...listed])) {
    let index: Index;
    try {
      index = await readIndex(bucket, id);
    } catch (error) {
      if (error instanceof RescueError)
        warn(`${error.message}. Until then no chunks are deleted, because it may use any of them`);
      else if ((await listBackups(bucket)).includes(id)) throw error;
      else
        warn(`Backup ${id} is gone, probably deleted by another run. Unused chunks stay until the next time`);
      return [];
    }
    if (!listed.includes(id))
      throw inconsistency(`Backup ${id} exists, but is not listed`, 'No chunks were deleted');
    for (const hash of chunksOf(index)) unused.delete(hash);
  }
  return [...unused];
}
