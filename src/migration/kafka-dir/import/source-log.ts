import { batchPositions, nextOffsetOf } from '../../../../protocol/batch';
import { isExpected, KafkaDirectoryError } from '../errors';
import type { PartitionFolder } from '../log-directory';
import { type BatchChunk, readBatches } from '../segments';

export interface SourceListener {
  warn(message: string): void;
  onRead(sizeBytes: number): void;
}

/** The segments that have records at or above the start offset. */
export const liveSegments = ({ segments, startOffset }: PartitionFolder): PartitionFolder['segments'] =>
  segments.filter((_, at) => (segments[at + 1]?.baseOffset ?? Infinity) > startOffset);

export const liveSizeBytes = (folder: PartitionFolder): number =>
  liveSegments(folder).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);

/** A replica cannot be read, or lacks records. Another replica may be intact. */
export class DamagedReplicaError extends KafkaDirectoryError {}

/** One pass over a replica of Kafka. */
export class SourceLog {
  /** Known when all chunks are read. Compaction may have removed the last records below it. */
  endOffset: number;
  readonly folder: PartitionFolder;
  readonly #endOffsetMin: number;
  readonly #listener: SourceListener;

  /** @param endOffsetMin  A log that ends earlier counts as damaged. */
  constructor(folder: PartitionFolder, listener: SourceListener, endOffsetMin = 0) {
    this.folder = folder;
    this.#endOffsetMin = endOffsetMin;
    this.#listener = listener;
    this.endOffset = Math.max(folder.startOffset, folder.segments.at(-1)?.baseOffset ?? 0);
  }

  /** @throws DamagedReplicaError */
  async *chunks(): AsyncGenerator<BatchChunk> {
    try {
      yield* this.#read();
    } catch (error) {
      if (!isExpected(error as Error)) throw error;
      throw new DamagedReplicaError((error as Error).message, { cause: error });
    }
  }

  async *#read(): AsyncGenerator<BatchChunk> {
    const { path, recoveryPoint, startOffset } = this.folder;
    const tornTails: string[] = [];
    let skippedSizeBytes = liveSizeBytes(this.folder);
    for await (const chunk of readBatches(liveSegments(this.folder), {
      startOffset,
      onTornTail: (message) => tornTails.push(message),
    })) {
      const { batches } = chunk;
      for (const at of batchPositions(batches))
        this.endOffset = Math.max(this.endOffset, nextOffsetOf(batches, at));
      yield chunk;
      this.#listener.onRead(batches.length);
      skippedSizeBytes -= batches.length;
    }
    this.#listener.onRead(skippedSizeBytes);
    if (this.endOffset < recoveryPoint) {
      throw new KafkaDirectoryError(
        `the log is damaged or truncated at offset ${this.endOffset}: Kafka had synced it up to offset ${recoveryPoint}`,
      );
    }
    if (this.endOffset < this.#endOffsetMin) {
      throw new KafkaDirectoryError(
        `the log ends at offset ${this.endOffset}, and Kafka had committed records up to ${this.#endOffsetMin}`,
      );
    }
    for (const message of tornTails) this.#listener.warn(`${path}: ${message}`);
  }
}
