/** Records where Kafka's logs ended at an import, to notice when Kafka has written to them since. */
import { basename, join } from 'node:path';
import { IMPORT_FOLDER } from '../../data-dir/location';
import { isInternalTopicName } from '../../metadata/topic-names';
import { syncDirectory, textIfThere, writeDurably } from '../files';
import { type LogDirectory, type PartitionFolder, readLogDirectory } from '../log-directory';

export interface Receipt {
  /** The same in the directories of all nodes that were imported together. */
  readonly importId: string;
  /** By folder name: base offset and size of the last segment. */
  readonly ends: Readonly<Record<string, readonly [number, number]>>;
}

const receiptPath = (directory: string): string => join(directory, IMPORT_FOLDER, 'import.json');

/** Kafka may roll an empty segment without a write. */
function endOf({ segments }: PartitionFolder): readonly [number, number] {
  const last = segments.findLast(({ sizeBytes }) => sizeBytes > 0);
  return [last?.baseOffset ?? 0, last?.sizeBytes ?? 0];
}

export async function writeReceipt({ partitions, path }: LogDirectory, importId: string): Promise<void> {
  const ends = Object.fromEntries(partitions.map((folder) => [basename(folder.path), endOf(folder)]));
  await writeDurably(receiptPath(path), JSON.stringify({ importId, ends } satisfies Receipt));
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

/** The partitions to which Kafka has appended since the import. The user may have deleted any of Kafka's files. */
export async function partitionsWrittenSince(directory: string): Promise<readonly string[]> {
  const receipt = await readReceipt(directory);
  const now = await readLogDirectory(directory).catch(() => null);
  if (receipt === null || now === null) return [];
  const hasGrown = (folder: PartitionFolder): boolean => {
    const [baseOffset, sizeBytes] = endOf(folder);
    const [baseOffsetBefore, sizeBytesBefore] = receipt.ends[basename(folder.path)] ?? [0, 0];
    return (baseOffset - baseOffsetBefore || sizeBytes - sizeBytesBefore) > 0;
  };
  return now.partitions
    .filter((folder) => !isInternalTopicName(folder.topic) && hasGrown(folder))
    .map(({ path }) => basename(path));
}
