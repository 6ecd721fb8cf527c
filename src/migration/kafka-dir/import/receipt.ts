/** Records where Kafka's logs ended at an import, to notice when Kafka has written to them since. */
import { basename, join } from 'node:path';
import { syncDirectory, writeDurably } from '../../../data-dir/files';
import { IMPORT_FOLDER } from '../../../data-dir/location';
import { isInternalTopicName } from '../../../metadata/topic-names';
import { textIfThere } from '../files';
import { type LogDirectory, type PartitionFolder, readLogDirectory } from '../log-directory';

export interface Receipt {
  /** The same in the directories of all nodes that were imported together. */
  readonly importId: string;
  /** By folder name: base offset and size of the last segment. */
  readonly ends: Readonly<Record<string, readonly [number, number]>>;
  /** The node's other log directories. `ends` has their folders too. */
  readonly otherPaths?: readonly string[];
}

const receiptPath = (directory: string): string => join(directory, IMPORT_FOLDER, 'import.json');

/** Kafka may roll an empty segment without a write. */
function endOf({ segments }: PartitionFolder): readonly [number, number] {
  const last = segments.findLast(({ sizeBytes }) => sizeBytes > 0);
  return [last?.baseOffset ?? 0, last?.sizeBytes ?? 0];
}

/** @param others  The other log directories of the same node. */
export async function writeReceipt(
  { partitions, path }: LogDirectory,
  others: readonly LogDirectory[],
  importId: string,
): Promise<void> {
  const folders = [...partitions, ...others.flatMap((other) => other.partitions)];
  const ends = Object.fromEntries(folders.map((folder) => [basename(folder.path), endOf(folder)]));
  const receipt: Receipt = { importId, ends, otherPaths: others.map((other) => other.path) };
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

/** The partitions to which Kafka has appended since the import. The user may have deleted any of Kafka's files. */
export async function partitionsWrittenSince(directory: string): Promise<readonly string[]> {
  const receipt = await readReceipt(directory);
  if (receipt === null) return [];
  const paths = [directory, ...(Array.isArray(receipt.otherPaths) ? receipt.otherPaths : [])];
  const [own, ...others] = await Promise.all(paths.map((path) => readLogDirectory(path).catch(() => null)));
  // After a move to another machine, the same path may belong to another node.
  const now = [own, ...others].filter(
    (each) => each?.nodeId === own?.nodeId && each?.clusterId === own?.clusterId,
  );
  const hasGrown = (folder: PartitionFolder): boolean => {
    const [baseOffset, sizeBytes] = endOf(folder);
    const [baseOffsetBefore, sizeBytesBefore] = receipt.ends[basename(folder.path)] ?? [0, 0];
    return (baseOffset - baseOffsetBefore || sizeBytes - sizeBytesBefore) > 0;
  };
  return now
    .flatMap((each) => each?.partitions ?? [])
    .filter((folder) => !isInternalTopicName(folder.topic) && hasGrown(folder))
    .map(({ path }) => basename(path));
}
