import { batchPositions, maxTimestampOf, nextOffsetOf } from '../../../../protocol/batch';
import { KafkaDirectoryError } from '../errors';
import type { PartitionFolder } from '../log-directory';
import { type BatchChunk, readBatches } from '../segments';

export interface SourceListener {
  warn(message: string): void;
  onRead(sizeBytes: number): void;
}

/** The segments that have records at or above the start offset. */
export const liveSegments = ({ segments, startOffset }: PartitionFolder): PartitionFolder['segments'] =>
  segments.filter((_, at) => (segments[at + 1]?.baseOffset ?? Infinity) > startOffset);

/** One pass over a replica of Kafka. */
export class SourceLog {
  /** Known when all chunks are read. Compaction may have removed the last records below it. */
  endOffset: number;
  /** Retention deletes the first segment by its largest timestamp. Infinity if there is none. */
  firstSegmentTimestamp = Infinity;
  readonly #folder: PartitionFolder;
  readonly #listener: SourceListener;

  constructor(folder: PartitionFolder, listener: SourceListener) {
    this.#folder = folder;
    this.#listener = listener;
    this.endOffset = Math.max(folder.startOffset, folder.segments.at(-1)?.baseOffset ?? 0);
  }

  /** @throws KafkaDirectoryError, and errors of the file system */
  async *chunks(): AsyncGenerator<BatchChunk> {
    const { path, recoveryPoint } = this.#folder;
    const tornTails: string[] = [];
    let segmentCount = 0;
    let timestamp = -1;
    for await (const chunk of readBatches(liveSegments(this.#folder), {
      onTornTail: (message) => tornTails.push(message),
    })) {
      const { batches, startsSegment } = chunk;
      if (startsSegment) segmentCount++;
      for (const at of batchPositions(batches)) {
        this.endOffset = Math.max(this.endOffset, nextOffsetOf(batches, at));
        if (segmentCount === 1) timestamp = Math.max(timestamp, maxTimestampOf(batches, at));
      }
      yield chunk;
      this.#listener.onRead(batches.length);
    }
    if (timestamp >= 0) this.firstSegmentTimestamp = timestamp;
    if (this.endOffset < recoveryPoint) {
      throw new KafkaDirectoryError(
        `the log is damaged or truncated at offset ${this.endOffset}: Kafka had synced it up to offset ${recoveryPoint}`,
      );
    }
    for (const message of tornTails) this.#listener.warn(`${path}: ${message}`);
  }
}
