/** Chooses a backup, and downloads its files. */

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { DIRECTORY_MODE } from '../../base/file-modes';
import { open } from '../../host/node/held-files';
import { contentsOfReport } from '../backup';
import { withDirectory } from '../directory';
import { RescueError } from '../errors';
import { inParallel, transfersAtOnce } from '../files';
import { markRewound } from '../rewind';
import { buildDirectory } from '../staging';
import { verifyReport } from '../verify';
import type { Bucket } from './bucket';
import {
  CHUNK_SIZE_BYTES,
  chooseBackup,
  chunkProblem,
  type Index,
  isSameHistory,
  kindOf,
  listBackups,
  readChunk,
  readIndex,
} from './indexes';
import { readSummaries } from './prune';

/** @param wantedId  null: the latest, unless it may be that of a trial copy. @throws RescueError */
export async function backupToRestore(bucket: Bucket, wantedId: string | null) {
  const id = chooseBackup(await listBackups(bucket), wantedId);
  const index = await readIndex(bucket, id);
  if (wantedId === null && index.rewinds.length > 0) {
    const other = (await readSummaries(bucket)).findLast((one) => !isSameHistory(one, index));
    if (other !== undefined)
      throw new RescueError(
        `This address has several histories, so the latest backup may be that of a trial copy. Choose --backup ${id} for the latest, --backup ${other.id} for the latest of another history, or see pyralog cluster backups list`,
      );
  }
  return { id, index };
}

/**
 * @param skipsDamaged  Leaves the damage in the files of partitions, where the checks of a restore find it.
 * @returns  A sentence about each chunk that was skipped.
 * @throws RescueError
 */
export async function downloadFiles(
  bucket: Bucket,
  index: Index,
  to: string,
  { skipsDamaged = false } = {},
): Promise<string[]> {
  const problems: string[] = [];
  const stored = skipsDamaged ? await bucket.list('chunks/') : null;
  await mkdir(to, { recursive: true, mode: DIRECTORY_MODE });
  for (const folder of index.folders) await mkdir(join(to, folder), { recursive: true });
  await inParallel(index.files, transfersAtOnce(), async ({ chunks, path }) => {
    const isOfPartition = kindOf(index) === 'node' ? path.startsWith('logs/') : path.endsWith('.log');
    const handle = await open(join(to, path), 'ax');
    try {
      for (const [at, hash] of chunks.entries()) {
        const maySkip = isOfPartition && stored !== null;
        // A failed download is no evidence of a loss, unless the listing lacks the chunk too.
        const bytes = await readChunk(bucket, hash).catch((error: unknown) =>
          maySkip && !stored.has(hash) ? null : Promise.reject(error),
        );
        if (bytes === null && !maySkip)
          throw new RescueError(
            `${chunkProblem(hash, path)}${isOfPartition ? '. To restore all but the damaged partitions, add --skip-damaged' : ''}`,
          );
        if (bytes === null) problems.push(`chunks/${hash}, a part of ${path}, is damaged or missing`);
        // Zeros keep the later chunks at their positions.
        await handle.appendFile(bytes ?? Buffer.alloc(at < chunks.length - 1 ? CHUNK_SIZE_BYTES : 0));
      }
    } finally {
      await handle.close();
    }
  });
  return problems;
}

/** Restores the backup of one data directory. `to` appears once it is verified and synced. */
export async function restoreBackup(bucket: Bucket, to: string, wantedId: string | null) {
  const { id, index } = await backupToRestore(bucket, wantedId);
  return buildDirectory(to, { command: 'restore' }, async (unfinished) => {
    await downloadFiles(bucket, index, unfinished);
    const contents = contentsOfReport(await withDirectory(unfinished, verifyReport));
    if (contents.problems.length > index.problems.length)
      throw new RescueError(`Backup ${id} is incomplete: ${contents.problems[0]}`);
    // The backups of release 0.2.0 have no mark.
    await markRewound(unfinished, 'backup');
    return { id, ...contents };
  });
}
