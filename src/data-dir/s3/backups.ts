/** Uploads, verifies and downloads backups. `indexes.ts` describes the objects. */
import { createHash } from 'node:crypto';
import { mkdir, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { open } from '../../host/node/held-files';
import { contentsOfReport, type SavedBackup, saveDirectory } from '../backup';
import { withDirectory } from '../directory';
import { RescueError } from '../errors';
import { inParallel, transfersAtOnce } from '../files';
import { markRewound } from '../rewind';
import { buildDirectory, withScratchPath } from '../staging';
import { verifyReport } from '../verify';
import { type Bucket, inconsistency } from './bucket';
import {
  chooseBackup,
  chunksOf,
  hashOf,
  type Index,
  idAt,
  isSameHistory,
  kindOf,
  listBackups,
  readChunk,
  readIndex,
  readIndexes,
  writeIndex,
} from './indexes';
import { deleteBackups, expiredBackups, type PrunePlan, readSummaries } from './prune';
import { announced } from './runs';

const CHUNK_SIZE_BYTES = 8 << 20;
const PRUNE_POLL_MS = 500;

export interface UploadOptions {
  /** Where a consistent copy is made first. */
  readonly staging: string;
  /** Older backups of the same history are deleted; null: none. */
  readonly keptCount: number | null;
  readonly nowMs: number;
  readonly warn?: (message: string) => void;
}

/**
 * @param from  A data directory, or a function that writes a backup into a new folder.
 * @throws RescueError, and errors of the bucket and the file system
 */
export async function uploadBackup(
  from: string | ((folder: string) => Promise<SavedBackup>),
  bucket: Bucket,
  { keptCount, nowMs, staging, warn = () => {} }: UploadOptions,
) {
  const id = idAt(nowMs);
  const latest = (await listBackups(bucket)).at(-1);
  if (latest !== undefined && latest >= id)
    throw new RescueError(
      `The bucket has the backup ${latest}, which is not older than this one: check the clock`,
    );
  const uploaded = await withScratchPath(staging, async (copy) => {
    const saved = await (typeof from === 'string' ? saveDirectory(from, copy) : from(copy));
    return { ...saved, uploadedSizeBytes: await uploadFolder(copy, bucket, id, saved, warn) };
  });
  // The upload has checked the chunks of this backup. If it is incomplete, no backup is known to be intact.
  if (keptCount === null || uploaded.problems.length > 0) return { ...uploaded, id, deletedCount: 0 };
  const summaries = await readSummaries(bucket);
  const known = summaries.map((backup) => backup.id);
  if (!known.includes(id))
    throw new RescueError(
      `Backup ${id} was uploaded, but is not listed: another run has deleted it, or the listing is wrong. Nothing was deleted`,
    );
  // A run that began later may have finished first.
  const backups = summaries.filter((backup) => backup.id <= id);
  const expired = expiredBackups(backups, keptCount, uploaded);
  await deleteBackups(bucket, { known, expired }, warn);
  if (backups.length - expired.length > keptCount)
    warn(
      '--keep does not count backups that are incomplete, unreadable or of another history: see pyralog cluster backups list',
    );
  return { ...uploaded, id, deletedCount: expired.length };
}

/** Returns the number of bytes that the bucket lacked. */
function uploadFolder(
  folder: string,
  bucket: Bucket,
  id: string,
  { owner, problems, rewinds }: SavedBackup,
  warn: (message: string) => void,
): Promise<number> {
  const checkOwner = async (): Promise<void> => {
    for await (const latest of readIndexes(bucket, (await listBackups(bucket)).slice(-1))) {
      if (latest.owner === owner) continue;
      throw new RescueError(
        'This address has the backups of another data directory or cluster: give each one, and each new disk, an address of its own',
      );
    }
  };
  return announced(bucket, 'upload', async ({ checkAnnounced, isOtherRunning }) => {
    await checkOwner();
    for (let count = 0; await isOtherRunning(); count++) {
      if (count === 0) warn('Waiting for a run that deletes chunks; for up to ten minutes if it was killed');
      await delay(PRUNE_POLL_MS);
    }
    const { chunkSizes, uploadedSizeBytes, ...contents } = await uploadFiles(folder, bucket);
    const present = await bucket.list('chunks/');
    if (![...chunkSizes].every(([hash, sizeBytes]) => present.get(hash) === sizeBytes))
      throw new RescueError(
        'Chunks of this backup were deleted meanwhile, by a lifecycle rule or by the backup of an earlier release, or the server has lost them',
      );
    await checkOwner();
    checkAnnounced();
    await writeIndex(bucket, id, { version: 1, owner, rewinds, problems, ...contents });
    return uploadedSizeBytes;
  });
}

async function uploadFiles(copy: string, bucket: Bucket) {
  const folders: string[] = [];
  const files: { readonly path: string; readonly chunks: string[] }[] = [];
  const pieces: {
    readonly file: (typeof files)[number];
    readonly position: number;
    readonly sizeBytes: number;
  }[] = [];
  for (const name of (await readdir(copy, { recursive: true })).sort()) {
    const path = name.replaceAll('\\', '/');
    const found = await stat(join(copy, name));
    if (found.isDirectory()) folders.push(path);
    if (!found.isFile()) continue;
    const file = { path, chunks: [] };
    files.push(file);
    for (let position = 0; position < found.size; position += CHUNK_SIZE_BYTES)
      pieces.push({ file, position, sizeBytes: Math.min(CHUNK_SIZE_BYTES, found.size - position) });
  }
  const [sizes, tags] = await Promise.all([bucket.list('chunks/'), bucket.entityTags?.('chunks/')]);
  const isStored = async (hash: string, bytes: Buffer): Promise<boolean> =>
    sizes.get(hash) === bytes.length &&
    (tags?.get(hash) === createHash('md5').update(bytes).digest('hex') ||
      (await bucket.get(`chunks/${hash}`).catch(() => null))?.equals(bytes) === true);
  const chunkSizes = new Map<string, number>();
  let uploadedSizeBytes = 0;
  // New buffers of this size would leave gaps that malloc does not return.
  const freeBuffers: Buffer[] = [];
  await inParallel(pieces, transfersAtOnce(), async ({ file, position, sizeBytes }) => {
    const buffer = freeBuffers.pop() ?? Buffer.allocUnsafe(CHUNK_SIZE_BYTES);
    const bytes = buffer.subarray(0, sizeBytes);
    const handle = await open(join(copy, file.path));
    const { bytesRead } = await handle.read(bytes, 0, sizeBytes, position).finally(() => handle.close());
    if (bytesRead !== sizeBytes)
      throw new RescueError(`${join(copy, file.path)} changed while it was uploaded`);
    const hash = hashOf(bytes);
    file.chunks[position / CHUNK_SIZE_BYTES] = hash;
    const isFirst = !chunkSizes.has(hash);
    chunkSizes.set(hash, sizeBytes);
    if (isFirst && !(await isStored(hash, bytes))) {
      await bucket.put(`chunks/${hash}`, bytes);
      // The size in a listing cannot tell the new chunk from the damaged one that it replaces.
      if (sizes.get(hash) === sizeBytes && (await readChunk(bucket, hash)) === null)
        throw inconsistency(`chunks/${hash} differs from what was uploaded`, 'Nothing was deleted');
      uploadedSizeBytes += sizeBytes;
    }
    freeBuffers.push(buffer);
  });
  return { folders, files, chunkSizes, uploadedSizeBytes };
}

const chunkProblem = (hash: string, path: string): string =>
  `chunks/${hash}, a part of ${path}, is damaged: delete it, so that the next backup uploads it again`;

/** Downloads each chunk once, and returns by id what is damaged or was missing from the beginning. */
export async function verifyBackups(bucket: Bucket, ids: readonly string[]): Promise<Map<string, string[]>> {
  const stored = await bucket.list('chunks/');
  const isIntact = new Map<string, boolean>();
  const problemsOf = async (index: Index): Promise<string[]> => {
    const unread = [...new Set(chunksOf(index))].filter((hash) => stored.has(hash) && !isIntact.has(hash));
    await inParallel(unread, transfersAtOnce(), async (hash) =>
      isIntact.set(hash, (await readChunk(bucket, hash)) !== null),
    );
    const ofChunks = index.files.flatMap(({ chunks, path }) =>
      chunks
        .filter((hash) => !isIntact.get(hash))
        .map((hash) =>
          stored.has(hash) ? chunkProblem(hash, path) : `chunks/${hash}, a part of ${path}, is missing`,
        ),
    );
    return [...index.problems, ...ofChunks];
  };
  const results = new Map<string, string[]>();
  for (const id of ids)
    results.set(id, await readIndex(bucket, id).then(problemsOf, (error: Error) => [error.message]));
  return results;
}

/** Like `expiredBackups`, but downloads the backups that stay in their place, and counts only the intact ones. */
export async function planVerifiedPrune(
  bucket: Bucket,
  keptCount: number,
  warn: (message: string) => void,
): Promise<PrunePlan> {
  let backups = await readSummaries(bucket);
  const verified = new Set<string>();
  for (;;) {
    const expired = expiredBackups(backups, keptCount);
    const replaced = backups.filter(({ id }) => expired.includes(id));
    const unverified = backups
      .filter(({ id, problems }) => problems.length === 0 && !expired.includes(id) && !verified.has(id))
      .filter((backup) => replaced.some((other) => isSameHistory(backup, other)))
      .map(({ id }) => id);
    if (unverified.length === 0) return { known: backups.map(({ id }) => id), expired };
    const found = await verifyBackups(bucket, unverified);
    for (const [id, [problem]] of found) {
      verified.add(id);
      if (problem !== undefined) warn(`--keep does not count backup ${id}: ${problem}`);
    }
    backups = backups.map((backup) => ({ ...backup, problems: found.get(backup.id) ?? backup.problems }));
  }
}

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
  // Only the owner can read it: a backup holds credentials.
  await mkdir(to, { recursive: true, mode: 0o700 });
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
  // Only the owner can read it: the directory holds credentials.
  return buildDirectory(to, { command: 'restore', mode: 0o700 }, async (unfinished) => {
    await downloadFiles(bucket, index, unfinished);
    const contents = contentsOfReport(await withDirectory(unfinished, verifyReport));
    if (contents.problems.length > index.problems.length)
      throw new RescueError(`Backup ${id} is incomplete: ${contents.problems[0]}`);
    // The backups of release 0.2.0 have no mark.
    await markRewound(unfinished, 'backup');
    return { id, ...contents };
  });
}
