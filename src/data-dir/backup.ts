/**
 * Copies a data directory while its broker is writing. The copy equals the state after a crash at some moment
 * after the call: the manifest and journal are copied first, and the segments that they name only grow
 * afterwards. Retention, compaction or a checkpoint may interfere, so the copy is verified, and updated if it
 * is incomplete.
 */
import { constants } from 'node:fs';
import { copyFile, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join, resolve, sep } from 'node:path';
import { isChunkFile } from '../../storage';
import { type OpenedDirectory, withDirectory } from './directory';
import { RescueError } from './errors';
import { storeDirectory } from './location';
import { buildDirectory, modeOfCopy, unfinishedPath } from './staging';
import { type VerifyReport, verifyReport } from './verify';

const ATTEMPTS_MAX = 20;
const EARLIER_NAMES = /^(logs|manifest|identity|cluster|journals|journal-\d+)$/;
/** File times are coarse: a file that changed this recently may change again without a new mtime. */
const SETTLED_MS = 2_000;

/** null if the file does not exist (any more). */
const ifThere = <T>(work: Promise<T>): Promise<T | null> =>
  work.catch((error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? null : Promise.reject(error)));

/** `to` appears once the copy is complete and synced. @throws RescueError, and file system errors */
export async function backUp(from: string, to: string): Promise<VerifyReport> {
  if ((await ifThere(stat(join(storeDirectory(from), 'identity')))) === null)
    throw new RescueError(`${from} is not a data directory`);
  const unfinished = unfinishedPath(to);
  if (`${resolve(from)}${sep}`.startsWith(`${unfinished}${sep}`))
    throw new RescueError(`${unfinished} is needed for the copy, and is the directory to be copied`);
  if (resolve(to).startsWith(`${resolve(from)}${sep}`))
    throw new RescueError(`${to} is inside ${from}; choose a directory outside of it`);
  const store = storeDirectory(from);
  const options = { command: 'backup', mode: await modeOfCopy(store), earlierNames: EARLIER_NAMES };
  return buildDirectory(to, options, (staged) => copyUntilWhole(store, staged));
}

async function copyUntilWhole(from: string, to: string): Promise<VerifyReport> {
  await mkdir(join(to, 'logs'));
  const copied = new Map<string, number>();
  // Most bytes are copied here, so that little time passes between the journal and the last segment.
  await copySegments(from, to, copied);
  let reason = 'its journal is written faster than it is copied';
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (!(await copyJournal(from, to))) continue;
    await copySegments(from, to, copied);
    const report = await withDirectory(to, async (opened) => {
      const verified = await verifyReport(opened);
      if (verified.isWhole) await removeUnusedSegments(opened);
      return verified;
    });
    if (report.isWhole) return report;
    reason = `${report.damages[0]!.log ?? 'its journal'} is damaged, or changes too fast`;
  }
  throw new RescueError(`Could not make a complete copy of ${from} in ${ATTEMPTS_MAX} attempts: ${reason}`);
}

/** Retention or compaction has deleted these files since they were copied. */
async function removeUnusedSegments({ directory, inspection }: OpenedDirectory): Promise<void> {
  const used = new Set(
    inspection.logs.flatMap(({ segments }) =>
      segments.flatMap(({ dataPath, rowsPath }) => [dataPath, rowsPath]),
    ),
  );
  for (const log of await readdir(join(directory, 'logs'))) {
    const paths = (await readdir(join(directory, 'logs', log))).map((file) => `logs/${log}/${file}`);
    for (const path of paths) if (!used.has(path)) await rm(join(directory, path));
  }
}

/** False if a checkpoint happened meanwhile: journal files may have been reused. */
async function copyJournal(from: string, to: string): Promise<boolean> {
  const manifestNow = (): Promise<Buffer | null> => ifThere(readFile(join(from, 'manifest')));
  const manifest = await manifestNow();
  if (manifest !== null) await writeFile(join(to, 'manifest'), manifest);
  for (const name of ['identity', 'cluster', 'journals']) await copy(from, to, name);
  for (const name of await readdir(to)) if (isChunkFile(name)) await rm(join(to, name));
  for (const name of await readdir(from))
    if (/^journal-\d+$/.test(name) || isChunkFile(name)) await copy(from, to, name);
  const after = await manifestNow();
  return after === null || manifest?.equals(after) === true;
}

/** @param copied  The modification time of each file already copied. */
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
