/**
 * Backups of a data directory in a bucket. Files are cut into chunks that are named by their hash, so a backup uploads
 * only what no earlier one has. Its index is written last: a backup without one does not exist.
 *
 *     chunks/SHA256        up to 8 MiB of a file
 *     backups/TIME.json    the files of one backup, with their chunks
 */
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, open, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { backUp } from '../backup';
import { withDirectory } from '../directory';
import { RescueError } from '../errors';
import { inParallel } from '../files';
import { buildDirectory } from '../staging';
import { verifyReport } from '../verify';
import type { Bucket } from './bucket';

const CHUNK_SIZE_BYTES = 8 << 20;
const TRANSFERS_AT_ONCE = 4;
const ID = /^(\d{8}T\d{9}Z)\.json$/;
/** An index must not lead out of the restored directory. */
const PATH = /^(?:\w[\w.-]*\/)*\w[\w.-]*$/;
const HASH = /^[\da-f]{64}$/;

interface Index {
  readonly version: 1;
  /** The hash of the directory's identity. */
  readonly owner: string;
  /** Parents first. */
  readonly folders: readonly string[];
  readonly files: readonly { readonly path: string; readonly chunks: readonly string[] }[];
}

const hashOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

/** Oldest first. */
export async function listBackups(bucket: Bucket): Promise<string[]> {
  return [...(await bucket.list('backups/')).keys()].flatMap((name) => ID.exec(name)?.[1] ?? []).sort();
}

/** Which of the earlier backups the next one deletes. The new backup is one of those that are kept. */
export const expiredBackups = (earlier: readonly string[], keptCount: number): readonly string[] =>
  earlier.slice(0, Math.max(0, earlier.length + 1 - keptCount));

async function readIndex(bucket: Bucket, id: string): Promise<Index> {
  const text = (await bucket.get(`backups/${id}.json`)).toString();
  try {
    const index: Index = JSON.parse(text);
    const paths = [...index.folders, ...index.files.map(({ path }) => path)];
    const hasHashes = index.files.every(({ chunks }) => chunks.every((hash) => HASH.test(hash)));
    if (
      index.version === 1 &&
      hasHashes &&
      paths.every((path) => typeof path === 'string' && PATH.test(path))
    )
      return index;
  } catch {
    // Reported below.
  }
  throw new RescueError(
    `The index of backup ${id} is damaged, or of a newer release. To give that backup up, delete backups/${id}.json`,
  );
}

export interface UploadOptions {
  /** Where a consistent copy of the directory is made first. */
  readonly staging: string;
  /** Older backups are deleted; null: none. */
  readonly keptCount: number | null;
  readonly nowMs: number;
}

/** @throws RescueError, and errors of the bucket and the file system */
export async function uploadBackup(
  from: string,
  bucket: Bucket,
  { keptCount, nowMs, staging }: UploadOptions,
) {
  const earlier = await listBackups(bucket);
  const id = new Date(nowMs).toISOString().replace(/[-:.]/g, '');
  const latest = earlier.at(-1);
  if (latest !== undefined && latest >= id)
    throw new RescueError(
      `The bucket has the backup ${latest}, which is not older than this one: check the clock`,
    );
  const scratch = await mkdtemp(join(staging, 'pyralog-backup-'));
  try {
    const copy = join(scratch, 'copy');
    const { logs } = await backUp(from, copy);
    const owner = hashOf(await readFile(join(copy, 'identity')));
    if (latest !== undefined && (await readIndex(bucket, latest)).owner !== owner)
      throw new RescueError(
        'This address has the backups of another data directory: give each node, and each new disk, an address of its own',
      );
    const stored = await bucket.list('chunks/');
    const { uploadedSizeBytes, ...contents } = await uploadFiles(copy, bucket, stored);
    const present = await bucket.list('chunks/');
    if (!contents.files.every(({ chunks }) => chunks.every((hash) => present.has(hash))))
      throw new RescueError(
        'Chunks of this backup were deleted meanwhile, probably by another backup with --keep: run one at a time',
      );
    const index: Index = { version: 1, owner, ...contents };
    await bucket.put(`backups/${id}.json`, Buffer.from(JSON.stringify(index)));
    const deletedCount = keptCount === null ? 0 : await prune(bucket, [...earlier, id], keptCount, stored);
    return { id, logs, uploadedSizeBytes, deletedCount };
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function uploadFiles(copy: string, bucket: Bucket, stored: ReadonlyMap<string, number>) {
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
  const sizes = new Map(stored);
  let uploadedSizeBytes = 0;
  await inParallel(pieces, TRANSFERS_AT_ONCE, async ({ file, position, sizeBytes }) => {
    const bytes = Buffer.allocUnsafe(sizeBytes);
    const handle = await open(join(copy, file.path));
    const { bytesRead } = await handle.read(bytes, 0, sizeBytes, position).finally(() => handle.close());
    if (bytesRead !== sizeBytes)
      throw new RescueError(`${join(copy, file.path)} changed while it was uploaded`);
    const hash = hashOf(bytes);
    file.chunks[position / CHUNK_SIZE_BYTES] = hash;
    if (sizes.get(hash) === sizeBytes) return;
    sizes.set(hash, sizeBytes);
    await bucket.put(`chunks/${hash}`, bytes);
    uploadedSizeBytes += sizeBytes;
  });
  return { folders, files, uploadedSizeBytes };
}

/** Indexes go first, so that an interruption leaves no backup without its chunks. Returns how many were deleted. */
async function prune(
  bucket: Bucket,
  ids: readonly string[],
  keptCount: number,
  stored: ReadonlyMap<string, number>,
): Promise<number> {
  const unused = new Set([...stored.keys()].filter((name) => HASH.test(name)));
  const old = expiredBackups(ids.slice(0, -1), keptCount);
  for (const id of ids.slice(old.length))
    for (const { chunks } of (await readIndex(bucket, id)).files)
      for (const hash of chunks) unused.delete(hash);
  for (const id of old) await bucket.delete(`backups/${id}.json`);
  await inParallel([...unused], TRANSFERS_AT_ONCE, (hash) => bucket.delete(`chunks/${hash}`));
  return old.length;
}

/** `to` appears once it is complete, verified and synced. @param wantedId  null: the latest. */
export async function restoreBackup(bucket: Bucket, to: string, wantedId: string | null) {
  const ids = await listBackups(bucket);
  const id = wantedId ?? ids.at(-1);
  if (id === undefined) throw new RescueError('This address has no finished backup');
  if (!ids.includes(id))
    throw new RescueError(`There is no backup ${id}; the latest are: ${ids.slice(-10).join(', ') || 'none'}`);
  const { files, folders } = await readIndex(bucket, id);
  // Only the owner can read it: the directory holds credentials.
  return buildDirectory(to, { command: 'restore', mode: 0o700 }, async (unfinished) => {
    for (const folder of folders) await mkdir(join(unfinished, folder));
    await inParallel(files, TRANSFERS_AT_ONCE, async ({ chunks, path }) => {
      const handle = await open(join(unfinished, path), 'ax');
      try {
        for (const hash of chunks) {
          const bytes = await bucket.get(`chunks/${hash}`);
          if (hashOf(bytes) !== hash)
            throw new RescueError(
              `chunks/${hash}, a part of ${path}, is damaged: delete it, so that the next backup uploads it again`,
            );
          await handle.appendFile(bytes);
        }
      } finally {
        await handle.close();
      }
    });
    const { damages, isWhole, logs } = await withDirectory(unfinished, verifyReport);
    if (!isWhole)
      throw new RescueError(`Backup ${id} is incomplete: ${damages[0]!.log ?? 'its journal'} is damaged`);
    return { id, logs };
  });
}
