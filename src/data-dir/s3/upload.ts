/** Uploads a backup, and then deletes those that it replaces. `indexes.ts` describes the objects. */
import { createHash } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { open } from '../../host/node/held-files';
import { type SavedBackup, saveDirectory } from '../backup';
import { RescueError } from '../errors';
import { inParallel, transfersAtOnce } from '../files';
import { withScratchPath } from '../staging';
import { type Bucket, inconsistency } from './bucket';
import { CHUNK_SIZE_BYTES, hashOf, idAt, listBackups, readChunk, readIndexes, writeIndex } from './indexes';
import { deleteBackups, expiredBackups, readSummaries } from './prune';
import { announced } from './runs';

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
        'Chunks of this backup were deleted meanwhile, for example by a lifecycle rule, or the server has lost them',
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
