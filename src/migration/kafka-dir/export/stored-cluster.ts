/** Reads the metadata and the partitions of a stopped cluster from the data directories of its nodes. */
import { batchPositions, nextOffsetOf, sizeBytesOf } from '../../../../protocol/batch';
import { EntryKind } from '../../../../storage';
import { type InspectedLog, type OpenedDirectory, walked } from '../../../data-dir/directory';
import { MetadataMachine } from '../../../metadata/log/machine';
import { markedName } from '../../../metadata/strays';
import { METADATA_TOPIC_ID } from '../../../metadata/topic-names';
import type { PartitionImage } from '../../../metadata/types';
import { decodeLogStart } from '../../../partition/log/log-start';
import { replayBatch } from '../../../replicated/records';
import { concerning, KafkaDirectoryError } from '../errors';
import type { BatchChunk } from '../segments';

export interface ExportedReplica {
  readonly log: Pick<InspectedLog, 'endOffset' | 'epochs' | 'lastTerm' | 'sizeBytes' | 'startOffset'> & {
    readonly hardState: { readonly term: number };
  };
  readonly startOffset: number;
  chunks(): AsyncIterable<BatchChunk>;
}

/** A replica whose log the broker would create at its next start. */
const emptyReplica = (term: number): ExportedReplica => ({
  log: { startOffset: 0, endOffset: 0, epochs: [], lastTerm: 0, sizeBytes: 0, hardState: { term } },
  startOffset: 0,
  async *chunks() {},
});

export class StoredReplica implements ExportedReplica {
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
  readonly #incarnations = new Set<string>();

  /** @throws KafkaDirectoryError */
  constructor(directories: readonly OpenedDirectory[]) {
    for (const opened of directories) {
      const { identity, isWhole, logs } = opened.inspection;
      if (identity === null || !isWhole)
        throw new KafkaDirectoryError(`${opened.directory} is damaged: see pyralog log verify`);
      this.#incarnations.add(identity.incarnation);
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

  /** The replicas on the nodes that the partition is assigned to, the most recent first. */
  assignedReplicas(topicId: string, partition: PartitionImage): readonly ExportedReplica[] {
    const { epochFloor, index, replicas, voters } = partition;
    const stored = this.replicasOf(topicId, index);
    // A directory that was replaced has another incarnation, so a lost log does not pass for an empty one.
    const isUncreated =
      stored.length === 0 &&
      voters.length > 0 &&
      voters.every(({ incarnation }) => this.#incarnations.has(incarnation));
    return isUncreated
      ? voters.map(() => emptyReplica(epochFloor))
      : stored.filter(({ opened }) => replicas.includes(opened.inspection.identity!.nodeId));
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
