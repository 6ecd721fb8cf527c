/**
 * Copies a data directory while its broker writes. The copy is what a crash at some moment after the call would have
 * left: manifest and journal are copied first, and the segments that they name only grow afterwards. Retention,
 * compaction or a checkpoint may come in between, so the copy is verified, and brought up to date if it is not whole.
 */
import { constants } from 'node:fs';
import { copyFile, mkdir, open, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { withDirectory } from './directory';
import { RescueError } from './errors';
import { type VerifyReport, verifyReport } from './verify';

const ATTEMPTS_MAX = 20;
/** Times of files are coarse: one that changed this recently may change again without a new time. */
const SETTLED_MS = 2_000;

/** null for a file that does not exist, or no longer. */
const ifThere = <T>(work: Promise<T>): Promise<T | null> =>
  work.catch((error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? null : Promise.reject(error)));

/** `to` appears when the copy is whole and synced. @throws RescueError, and errors of the file system */
export async function backUp(from: string, to: string): Promise<VerifyReport> {
  if ((await ifThere(stat(join(from, 'identity')))) === null)
    throw new RescueError(`${from} is no data directory`);
  const unfinished = `${resolve(to)}.unfinished`;
  for (const taken of [to, unfinished])
    if ((await ifThere(stat(taken))) !== null) throw new RescueError(`${taken} exists already`);
  await mkdir(join(unfinished, 'logs'), { recursive: true });
  try {
    const report = await copyUntilWhole(from, unfinished);
    for (const name of [...(await readdir(unfinished, { recursive: true })), ''])
      await ifThere(sync(join(unfinished, name)));
    await rename(unfinished, to);
    await sync(dirname(unfinished));
    return report;
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
}

async function copyUntilWhole(from: string, to: string): Promise<VerifyReport> {
  const copied = new Map<string, number>();
  // Most bytes are copied here, so that little time passes between the journal and the last segment.
  await copySegments(from, to, copied);
  let reason = 'its journal is written faster than it is copied';
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (!(await copyJournal(from, to))) continue;
    await copySegments(from, to, copied);
    const report = await withDirectory(to, verifyReport);
    if (report.isWhole) return report;
    reason = `${report.damages[0]!.log ?? 'its journal'} is damaged, or changes too fast`;
  }
  throw new RescueError(`No whole copy of ${from} in ${ATTEMPTS_MAX} attempts: ${reason}`);
}

/** False if a checkpoint came meanwhile: journal files may have been used again. */
async function copyJournal(from: string, to: string): Promise<boolean> {
  const manifestNow = (): Promise<Buffer | null> => ifThere(readFile(join(from, 'manifest')));
  const manifest = await manifestNow();
  if (manifest !== null) await writeFile(join(to, 'manifest'), manifest);
  for (const name of ['identity', 'cluster', 'journals']) await copy(from, to, name);
  for (const name of await readdir(from)) if (/^journal-\d+$/.test(name)) await copy(from, to, name);
  const after = await manifestNow();
  return after === null || manifest?.equals(after) === true;
}

/** @param copied  When each file that was copied had last changed. */
async function copySegments(from: string, to: string, copied: Map<string, number>): Promise<void> {
  for (const log of await readdir(join(from, 'logs'))) {
    await mkdir(join(to, 'logs', log), { recursive: true });
    for (const file of (await ifThere(readdir(join(from, 'logs', log)))) ?? []) {
      const name = join('logs', log, file);
      const found = await ifThere(stat(join(from, name)));
      if (found === null || copied.get(name) === found.mtimeMs) continue;
      if (Date.now() - found.mtimeMs > SETTLED_MS) copied.set(name, found.mtimeMs);
      await copy(from, to, name);
    }
  }
}

const copy = (from: string, to: string, name: string): Promise<unknown> =>
  ifThere(copyFile(join(from, name), join(to, name), constants.COPYFILE_FICLONE));

async function sync(path: string): Promise<void> {
  const file = await open(path, 'r');
  await file.sync().finally(() => file.close());
}
