import { baseOffsetOf, batchEnd, nextOffsetOf } from '../../../protocol/batch';
import type { ReadResult, StoredLog } from '../../../storage';
import { withoutRecursion } from '../../base/without-recursion';
import { type TurnHost, TurnQueue } from '../../host/turn-queue';

/** The replay of one read blocks the event loop, so reads are small. */
const READ_SIZE_BYTES = 32 << 10;
/** For all partitions together. */
const REPLAYED_BYTES_PER_TURN = 256 << 10;
/** The storage checks a read when it completes, and all reads in flight may complete in the same turn. */
const READS_MAX = 4;

/** Shared by the replays of all partitions. */
export class ReplayLimits {
  readonly turns: TurnQueue;
  readonly #waiting: (() => void)[] = [];
  #readCount = 0;

  constructor(host: TurnHost) {
    this.turns = new TurnQueue(host, REPLAYED_BYTES_PER_TURN);
  }

  /** Calls `read` when few others are in flight. The caller calls `endRead` when it has completed. */
  beginRead(read: () => void): void {
    if (this.#readCount >= READS_MAX) return void this.#waiting.push(read);
    this.#readCount++;
    read();
  }

  endRead(): void {
    this.#readCount--;
    this.#beginWaiting();
  }

  readonly #beginWaiting = withoutRecursion(() => {
    while (this.#readCount < READS_MAX && this.#waiting.length > 0) this.beginRead(this.#waiting.shift()!);
  });
}

/** See `MachinePartition.replayCommitted`. */
export function replayCommitted(
  replica: { readonly log: StoredLog; readonly startOffset: number; readonly highWatermark: number },
  limits: ReplayLimits,
  fromOffset: number,
  visit: (batch: Buffer, baseOffset: number, nextOffset: number) => void,
  done: (error: Error | null, nextOffset: number) => void,
): void {
  let offset = Math.max(fromOffset, replica.startOffset);
  let failure: Error | null = null;

  const visitBuffer = (buffer: Buffer) => {
    for (let at = 0, next = batchEnd(buffer, 0); next > 0; at = next, next = batchEnd(buffer, at)) {
      offset = nextOffsetOf(buffer, at);
      visit(buffer.subarray(at, next), baseOffsetOf(buffer, at), offset);
    }
  };
  const read = () => {
    const endOffset = replica.highWatermark;
    const request = { offset, endOffset, sizeBytesMax: READ_SIZE_BYTES, atLeastOne: true };
    const take = replica.log.expedited<ReadResult>((error, result) => {
      const sizeBytes = error === null ? result.buffers.reduce((sum, { length }) => sum + length, 0) : 0;
      limits.endRead();
      limits.turns.run(sizeBytes, () => {
        failure = error;
        if (error === null) {
          const before = offset;
          for (const buffer of result.buffers) visitBuffer(buffer);
          result.release();
          // Compaction has removed everything in this range.
          if (offset === before) offset = endOffset;
        }
        readNext();
      });
    });
    replica.log.read(request, take);
  };
  const readNext = withoutRecursion(() => {
    if (failure === null && offset < replica.highWatermark) limits.beginRead(read);
    else done(failure, offset);
  });
  readNext();
}
