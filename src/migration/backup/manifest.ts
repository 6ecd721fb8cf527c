/** `pyralog-backup.json`, which describes the backup of a cluster. The batches are beside it, in `TOPIC_ID-N/*.log`. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RescueError } from '../../data-dir/errors';
import { writeDurably } from '../../data-dir/files';
import { CLUSTER_BACKUP_FILE } from '../../data-dir/location';
import type { IdFloors } from '../../host/id-floors';
import { MetadataMachine } from '../../metadata/log/machine';
import { type BatchChunk, listSegments, readBatches } from '../kafka-dir/segments';

export interface SavedPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly sizeBytes: number;
  /** Of all its batches, whose own checksums cover neither offsets nor missing files. */
  readonly sha256: string;
}

export interface BackupManifest {
  readonly version: 1;
  readonly createdMs: number;
  readonly clusterId: string;
  readonly voterIds: readonly number[];
  /** The highest values that the cluster was known to have issued. */
  readonly floors: IdFloors;
  /** The leader epochs of `__consumer_offsets`, by partition, as far as known. Releases up to 0.4.0 do not write them. */
  readonly coordinatorEpochs?: Readonly<Record<number, number>>;
  /** Records of the metadata log, in Base64. */
  readonly records: readonly string[];
  /** Secrets, which brokers do not disclose. */
  readonly omittedSettings: readonly string[];
  /** Each partition of the topics in `records`. */
  readonly partitions: readonly SavedPartition[];
  /** What the backup lacks, as sentences. */
  readonly problems: readonly string[];
}

const checksumOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex');

/** Named by id, because a file system may ignore the case of a topic's name. */
export const partitionFolder = (
  folder: string,
  { partition, topicId }: Pick<SavedPartition, 'partition' | 'topicId'>,
): string => join(folder, `${topicId}-${partition}`);

export const writeBackupManifest = (folder: string, manifest: BackupManifest): Promise<void> =>
  writeDurably(
    join(folder, CLUSTER_BACKUP_FILE),
    `${JSON.stringify({ ...manifest, sha256: checksumOf(manifest) }, null, 2)}\n`,
  );

/** @throws RescueError, and errors of the file system */
export async function readBackupManifest(folder: string): Promise<BackupManifest> {
  const path = join(folder, CLUSTER_BACKUP_FILE);
  const text = await readFile(path, 'utf8');
  let stored: BackupManifest & { readonly sha256: string };
  try {
    stored = { ...JSON.parse(text) };
  } catch {
    throw new RescueError(`${path} is damaged: it is not JSON`);
  }
  const { sha256, ...manifest } = stored;
  if (manifest.version !== 1)
    throw new RescueError(`${path} has version ${manifest.version}; this release reads version 1`);
  if (sha256 !== checksumOf(manifest)) throw new RescueError(`${path} is damaged: it fails its checksum`);
  return manifest;
}

export function metadataOf({ clusterId, records }: Pick<BackupManifest, 'clusterId' | 'records'>) {
  const machine = new MetadataMachine(clusterId, () => {});
  for (const [offset, record] of records.entries()) {
    machine.replay({ key: null, value: Buffer.from(record, 'base64') }, offset);
  }
  machine.endBatch(records.length);
  return machine;
}

/** Fails after the last chunk if the batches are not those that were saved. @throws RescueError, KafkaDirectoryError */
export async function* savedBatches(folder: string, saved: SavedPartition): AsyncGenerator<BatchChunk> {
  if (saved.sizeBytes === 0) return;
  const hash = createHash('sha256');
  for await (const chunk of readBatches(await listSegments(partitionFolder(folder, saved)))) {
    hash.update(chunk.batches);
    yield chunk;
  }
  if (hash.digest('hex') !== saved.sha256)
    throw new RescueError(`the files in ${partitionFolder(folder, saved)} are damaged or incomplete`);
}
