/** Records the state of Kafka's files at an import, so that `changesSinceImport` can notice later changes. */
import { open } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { inParallel, syncDirectory, writeDurably } from '../../../data-dir/files';
import { IMPORT_FOLDER } from '../../../data-dir/location';
import { textIfThere } from '../files';
import { HIGH_WATERMARKS, type LogDirectory, type PartitionFolder, readOffsets } from '../log-directory';
import type { ImportedState } from './imported-state';

export interface FolderMark {
  readonly topicId: string | null;
  readonly startOffset: number;
  readonly highWatermark: number;
  /** See `headOf`. */
  readonly head: string;
  /** Kafka's checkpoint of high watermarks had the partition. */
  readonly isListed: boolean;
}

export interface Receipt {
  /** The same in the directories of all nodes that were imported together. */
  readonly importId: string;
  /** By folder name: base offset and size of the last segment. */
  readonly ends: Readonly<Record<string, readonly [number, number]>>;
  /** The node's other log directories. `ends` has their folders too. */
  readonly otherPaths?: readonly string[];
  /** Releases before 0.3.0 did not write this. */
  readonly state?: ImportedState & { readonly folders: Readonly<Record<string, FolderMark>> };
}

/** From the base offset to the checksum. */
const HEAD_SIZE_BYTES = 21;
const FOLDERS_AT_ONCE = 8;

const receiptPath = (directory: string): string => join(directory, IMPORT_FOLDER, 'import.json');

/** Kafka may roll an empty segment without a write. */
const lastSegmentOf = ({ segments }: PartitionFolder) => segments.findLast(({ sizeBytes }) => sizeBytes > 0);

export function endOf(folder: PartitionFolder): readonly [number, number] {
  const last = lastSegmentOf(folder);
  return [last?.baseOffset ?? 0, last?.sizeBytes ?? 0];
}

/** The first bytes of the last segment, which tell it from another of the same name and size. Empty if unreadable. */
export async function headOf(folder: PartitionFolder): Promise<string> {
  const last = lastSegmentOf(folder);
  if (last === undefined) return '';
  try {
    const file = await open(last.path, 'r');
    const { buffer } = await file
      .read(Buffer.alloc(HEAD_SIZE_BYTES), 0, HEAD_SIZE_BYTES, 0)
      .finally(() => file.close());
    return buffer.toString('base64url');
  } catch {
    return '';
  }
}

export const foldersOf = (directories: readonly LogDirectory[]): readonly PartitionFolder[] =>
  directories.flatMap(({ metadata, partitions }) =>
    metadata === null ? partitions : [metadata, ...partitions],
  );

/** @param others  The other log directories of the same node. */
export async function writeReceipt(
  own: LogDirectory,
  others: readonly LogDirectory[],
  importId: string,
  imported: ImportedState,
): Promise<void> {
  const { path } = own;
  const ends: Record<string, readonly [number, number]> = {};
  const folders: Record<string, FolderMark> = {};
  for (const directory of [own, ...others]) {
    const listed = await readOffsets(join(directory.path, HIGH_WATERMARKS)).catch(() => new Map());
    await inParallel(foldersOf([directory]), FOLDERS_AT_ONCE, async (folder) => {
      const { highWatermark, startOffset, topicId } = folder;
      const name = basename(folder.path);
      ends[name] = endOf(folder);
      folders[name] = {
        topicId,
        startOffset,
        highWatermark,
        head: await headOf(folder),
        isListed: listed.has(name),
      };
    });
  }
  const otherPaths = others.map((other) => other.path);
  const receipt: Receipt = { importId, ends, otherPaths, state: { ...imported, folders } };
  await writeDurably(receiptPath(path), JSON.stringify(receipt));
  await syncDirectory(join(path, IMPORT_FOLDER));
}

/** null if it is missing or incomplete. */
export async function readReceipt(directory: string): Promise<Receipt | null> {
  try {
    const receipt = JSON.parse((await textIfThere(receiptPath(directory))) ?? '');
    return typeof receipt.importId === 'string' && receipt.ends instanceof Object ? receipt : null;
  } catch {
    return null;
  }
}
