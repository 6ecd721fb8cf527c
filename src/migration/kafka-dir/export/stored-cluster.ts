/** Reads the metadata and the partitions of a stopped cluster from the data directories of its nodes. */
import { batchPositions, nextOffsetOf, sizeBytesOf } from '../../../../protocol/batch';
import { EntryKind } from '../../../../storage';
import { type InspectedLog, type OpenedDirectory, walked } from '../../../data-dir/directory';
import { MetadataMachine } from '../../../metadata/log/machine';
import { markedName } from '../../../metadata/strays';
import { METADATA_TOPIC_ID } from '../../../metadata/topic-names';
import { decodeLogStart } from '../../../partition/log/recovery';
import { replayBatch } from '../../../replicated/records';
import { concerning, KafkaDirectoryError } from '../errors';
import type { BatchChunk } from '../segments';

export class StoredReplica {
  readonly log: InspectedLog;
  /** Final when all chunks are read: the broker may have stopped before it applied a deletion of records. */
  startOffset: number;
  readonly opened: OpenedDirectory;

  constructor(opened: OpenedDirectory, log: InspectedLog) {
    this.opened = opened;
    this.log = log;
    this.startOffset = log.startOffset;
  }

  /** @throws KafkaDirectoryError */
  async *chunks(): AsyncGenerator<BatchChunk> {
    const { log, opened } = this;
    const damaged = (offset: number, reason: string): KafkaDirectoryError =>
      new KafkaDirectoryError(`the log in ${opened.directory} is damaged at offset ${offset}: ${reason}`);
    if (log.quarantine !== null) throw damaged(log.quarantine.offset, log.quarantine.reason);
    let segment = -1;
    for await (const items of walked(opened.inspection, log)) {
      const batches: Buffer[] = [];
      const before = segment;
      for (const item of items) {
        if (item.kind === 'damage') throw damaged(item.fromOffset, item.reason);
        const { bytes, index, kind, nextOffset } = item.entry;
        if (kind === EntryKind.logStart) this.startOffset = Math.max(this.startOffset, decodeLogStart(bytes));
        if (kind !== EntryKind.batch || nextOffset <= log.startOffset) continue;
        if (batches.push(bytes) === 1) segment = log.segmentOfIndex(index);
      }
      if (batches.length > 0) yield { batches: Buffer.concat(batches), startsSegment: segment !== before };
    }
  }
}

export class StoredCluster {
  /** By topic id and partition, the most recent first. */
  readonly #replicas = new Map<string, StoredReplica[]>();

  /** @throws KafkaDirectoryError */
  constructor(directories: readonly OpenedDirectory[]) {
    for (const opened of directories) {
      const { identity, isWhole, logs } = opened.inspection;
      if (identity === null || !isWhole)
        throw new KafkaDirectoryError(`${opened.directory} is damaged: see pyralog log verify`);
      for (const log of logs) {
        if (markedName(log.hardState) !== null) continue;
        const key = `${log.key.topicId} ${log.key.partition}`;
        this.#replicas.set(key, [...(this.#replicas.get(key) ?? []), new StoredReplica(opened, log)]);
      }
    }
    // Raft's rule: among a majority, this one has every committed entry.
    for (const replicas of this.#replicas.values())
      replicas.sort(({ log: a }, { log: b }) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
  }

  replicasOf(topicId: string, partition: number): readonly StoredReplica[] {
    return this.#replicas.get(`${topicId} ${partition}`) ?? [];
  }

  metadata(): Promise<Pick<MetadataMachine, 'image' | 'nextProducerId'>> {
    return concerning('the metadata log', async () => {
      const [replica] = this.replicasOf(METADATA_TOPIC_ID, 0);
      if (replica === undefined) throw new KafkaDirectoryError('none of the directories has it');
      const machine = new MetadataMachine('', () => {});
      for await (const { batches } of replica.chunks()) {
        for (const at of batchPositions(batches))
          replayBatch(
            machine,
            batches.subarray(at, at + sizeBytesOf(batches, at)),
            nextOffsetOf(batches, at),
          );
      }
      return machine;
    });
  }
}
