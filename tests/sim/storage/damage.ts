/**
 * Damage to one file at rest, aimed at bytes that are read again: the journal, the
 * last writes, the structure.
 */
import { baseOffsetOf, batchPositions, nextOffsetOf } from '../../../protocol/batch/batch';
import {
  JOURNAL_HEADER_SIZE_BYTES,
  RECORD_HEADER_SIZE_BYTES,
  RecordType,
  recordBodySizeBytes,
  recordSizeBytes,
  recordType,
} from '../../../storage/format/journal-format';
import { ROW_SIZE_BYTES } from '../../../storage/format/rows';
import { type FileImage, type RecentWrite, SECTOR_SIZE_BYTES } from '../disk/image';
import type { StorageWorld } from './world';

export function damageOneFile(world: StorageWorld): void {
  const { random, disk } = world;
  const all = disk.files().filter(([, file]) => file.sizeBytes > 0);
  const journals = all.filter(([path]) => isJournal(path));
  const small = all.filter(([path]) => !path.includes('/') && !isJournal(path));
  const files = random.pick([journals, journals, journals, small, all]);
  if (files.length === 0) return;
  const [path, file] = random.pick(files);
  const inRecord = isJournal(path) && random.chance(0.5) ? drawRecordPosition(world, path, file) : null;
  const position = inRecord ?? drawDamagedPosition(world, file);
  const kind = random.pick(KINDS);
  world.note(() => `damage ${path}: ${kind} at ${position} of ${file.sizeBytes}`);
  if (kind === 'bit') disk.damage.flipBit(path, position, random.below(8));
  else if (kind === 'sector') disk.damage.zeroSector(path, Math.floor(position / SECTOR_SIZE_BYTES));
  else if (kind === 'block') disk.damage.zeroBlock(path, Math.floor(position / disk.alignmentBytes));
  else if (kind === 'write') loseWrite(world, path, file, files);
  else if (kind === 'swap') swapFiles(world, path, all);
  else if (kind === 'stale') restoreStale(world, path);
  else disk.damage.loseFile(path);
}

/**
 * Flips a bit before the records of one batch, where most bytes have no checksum; before a batch that follows
 * a hole left by compaction, if there is one.
 */
export function damageOneBatch(world: StorageWorld): void {
  const { random, disk } = world;
  const locations: { readonly path: string; readonly at: number; readonly isBehindHole: boolean }[] = [];
  for (const [path] of disk.files().filter(([path]) => path.endsWith('.data'))) {
    const bytes = disk.contents(path)!;
    let nextOffset = Number.POSITIVE_INFINITY;
    for (const at of batchPositions(bytes)) {
      locations.push({ path, at, isBehindHole: baseOffsetOf(bytes, at) > nextOffset });
      nextOffset = nextOffsetOf(bytes, at);
    }
  }
  const behindHoles = locations.filter(({ isBehindHole }) => isBehindHole);
  const candidates = behindHoles.length > 0 && random.chance(0.8) ? behindHoles : locations;
  if (candidates.length === 0) return;
  const { path, at } = random.pick(candidates);
  const position = at + random.below(LAST_OFFSET_DELTA_END);
  world.note(() => `damage ${path}: a bit at ${position}, of the batch at ${at}`);
  disk.damage.flipBit(path, position, random.below(8));
}

const LAST_OFFSET_DELTA_END = 27;

const KINDS = ['bit', 'bit', 'bit', 'sector', 'block', 'write', 'write', 'swap', 'stale', 'file'] as const;

/**
 * Undoes a write that the drive acknowledged. A node alone cannot notice a missing last write of a journal:
 * nothing says that there was more.
 */
function loseWrite(
  world: StorageWorld,
  path: string,
  file: FileImage,
  files: readonly [string, FileImage][],
): void {
  const { random, disk } = world;
  const { recentWrites } = file;
  const writes = recentWrites
    .slice(0, isJournal(path) ? -2 : undefined)
    .filter((write, at) => !recentWrites.slice(at + 1).some((later) => overlaps(write, later)));
  if (writes.length === 0) return;
  const write = random.pick(writes);
  world.note(() => `the write of ${write.sizeBytes} bytes at ${write.position} was lost`);
  const [otherPath, other] = random.pick(files);
  const isElsewhere = otherPath !== path && random.chance(0.5) && !isJournal(otherPath);
  if (!isElsewhere) return disk.damage.loseWrite(path, write);
  const position = random.below(Math.ceil(other.sizeBytes / SECTOR_SIZE_BYTES)) * SECTOR_SIZE_BYTES;
  disk.damage.loseWrite(path, write, { path: otherPath, position });
}

/** Later writes to the same place are kept. */
const overlaps = (write: RecentWrite, later: RecentWrite): boolean =>
  later.position < write.position + write.sizeBytes && write.position < later.position + later.sizeBytes;

/** Exchanges two files of one kind, perhaps of different logs. */
function swapFiles({ random, disk }: StorageWorld, path: string, all: readonly [string, FileImage][]): void {
  // The first batches of two logs have the same offsets, so offsets do not tell whose they are.
  const [first, ...rest] = random.chance(0.5) ? firstDataFiles(all) : [];
  if (first !== undefined && rest.length > 0) return disk.damage.swapFiles(first, random.pick(rest));
  const kindOf = (name: string): string => (isJournal(name) ? 'journal' : name.replace(/^.*\./, ''));
  const others = all.filter(([other]) => other !== path && kindOf(other) === kindOf(path));
  if (others.length > 0) disk.damage.swapFiles(path, random.pick(others)[0]);
}

/** The oldest data file of each log. */
function firstDataFiles(all: readonly [string, FileImage][]): string[] {
  const first = new Map<string, string>();
  for (const path of all.map(([path]) => path).sort()) {
    const directory = path.slice(0, path.lastIndexOf('/'));
    if (path.endsWith('.data') && !first.has(directory)) first.set(directory, path);
  }
  return [...first.values()];
}

/** An older journal file that is whole does not show what came after it: only other replicas know. */
function restoreStale({ disk }: StorageWorld, path: string): void {
  if (!isJournal(path) && disk.damage.hasStale(path)) disk.damage.restoreStale(path);
}

const isJournal = (path: string): boolean => path.startsWith('journal-');

/** Mostly in the last writes, often at their beginning, where the structure is. */
function drawDamagedPosition(world: StorageWorld, file: FileImage): number {
  const { random } = world;
  const recent = file.recentWrites.filter(
    ({ position, sizeBytes }) => position + sizeBytes <= file.sizeBytes,
  );
  if (recent.length === 0 || random.chance(0.3)) return random.below(file.sizeBytes);
  const { position, sizeBytes } = random.pick(recent);
  return position + random.below(random.chance(0.5) ? Math.min(64, sizeBytes) : sizeBytes);
}

/**
 * A byte of a record's header, row or control body: damages the records of a
 * journal write with an intact header.
 */
function drawRecordPosition(world: StorageWorld, path: string, file: FileImage): number | null {
  const { random, disk } = world;
  const bytes = disk.contents(path)!;
  const records: { readonly at: number; readonly sizeBytes: number }[] = [];
  for (const { position, sizeBytes } of file.recentWrites) {
    const end = Math.min(position + sizeBytes, bytes.length);
    let at = position + JOURNAL_HEADER_SIZE_BYTES;
    while (at + RECORD_HEADER_SIZE_BYTES < end && recordType(bytes, at) > 0) {
      const bodySizeBytes = recordBodySizeBytes(bytes, at);
      // No longer a journal write: the file has been reused.
      if (at + recordSizeBytes(bodySizeBytes) > end) break;
      const checked = recordType(bytes, at) === RecordType.entry ? ROW_SIZE_BYTES : bodySizeBytes;
      records.push({ at, sizeBytes: RECORD_HEADER_SIZE_BYTES + checked });
      at += recordSizeBytes(bodySizeBytes);
    }
  }
  if (records.length === 0) return null;
  const { at, sizeBytes } = random.pick(records);
  return at + random.below(sizeBytes);
}
