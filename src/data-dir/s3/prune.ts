/** Deletes backups from a bucket, and the chunks that no other backup uses. */
import { RescueError } from '../errors';
import { inParallel } from '../files';
import type { Bucket } from './bucket';
import { chunksOf, HASH, type Index, isSameHistory, kindOf, listBackups, readIndexes } from './indexes';
import { announced, isRunning } from './runs';

const DELETIONS_AT_ONCE = 4;

type Summary = Pick<Index, 'problems' | 'rewinds'> & {
  readonly id: string;
  /** null if its index cannot be read. */
  readonly kind?: string | null;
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

/**
 * Only later, complete backups of the same history replace a backup. Nothing replaces one whose index cannot be read.
 *
 * @param backups  Oldest first.
 * @param own  Considers only the backups of this history.
 */
export function expiredBackups(
  backups: readonly Summary[],
  keptCount: number,
  own?: Pick<Index, 'rewinds'>,
): string[] {
  const isComplete = ({ problems }: Summary): boolean => problems.length === 0;
  const isExpired = (backup: Summary, at: number): boolean => {
    const later = backups.slice(at + 1).filter((other) => isSameHistory(backup, other));
    return backup.kind !== null && later.filter(isComplete).length >= keptCount;
  };
  return backups
    .filter((backup, at) => isSameHistory(backup, own ?? backup) && isExpired(backup, at))
    .map(({ id }) => id);
}

/** Indexes go first, so that an interruption leaves no backup without its chunks. */
export async function deleteBackups(
  bucket: Bucket,
  ids: readonly string[],
  warn: (message: string) => void,
): Promise<void> {
  for (const id of ids) await bucket.delete(`backups/${id}.json`);
  await announced(bucket, 'prune', async (checkAnnounced) => {
    if (await isRunning(bucket, 'upload'))
      return warn('Another backup may be running, so unused chunks stay until the next time');
    const unused = new Set([...(await bucket.list('chunks/')).keys()].filter((name) => HASH.test(name)));
    try {
      for await (const index of readIndexes(bucket)) for (const hash of chunksOf(index)) unused.delete(hash);
    } catch (error) {
      if (!(error instanceof RescueError)) throw error;
      return warn(`${error.message}. Until then no chunks are deleted, because it may use any of them`);
    }
    await inParallel([...unused], DELETIONS_AT_ONCE, async (hash) => {
      checkAnnounced();
      await bucket.delete(`chunks/${hash}`);
    });
  });
}
