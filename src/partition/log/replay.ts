import { baseOffsetOf, batchEnd, nextOffsetOf } from '../../../protocol/batch';
import type { StoredLog } from '../../../storage';
import type { TurnQueue } from '../../host/turn-queue';

/** The replay of one read blocks the event loop, so reads are small. */
const READ_SIZE_BYTES = 32 << 10;
/** For all partitions together. */
export const REPLAYED_BYTES_PER_TURN = 256 << 10;

/** See `MachinePartition.replayCommitted`. */
export function replayCommitted(
  replica: { readonly log: StoredLog; readonly startOffset: number; readonly highWatermark: number },
  queue: TurnQueue,
  fromOffset: number,
  visit: (batch: Buffer, baseOffset: number, nextOffset: number) => void,
  done: (error: Error | null, nextOffset: number) => void,
): void {
  let offset = Math.max(fromOffset, replica.startOffset);
  let failure: Error | null = null;
  let isReading = false;
  let isLooping = false;

  const visitBuffer = (buffer: Buffer) => {
    for (let at = 0, next = batchEnd(buffer, 0); next > 0; at = next, next = batchEnd(buffer, at)) {
      offset = nextOffsetOf(buffer, at);
      visit(buffer.subarray(at, next), baseOffsetOf(buffer, at), offset);
    }
  };
  // Reads from memory complete at once: a loop instead of a call per piece keeps the stack flat.
  const loop = () => {
    isLooping = true;
    while (!isReading && failure === null && offset < replica.highWatermark) {
      isReading = true;
      const request = {
        offset,
        endOffset: replica.highWatermark,
        sizeBytesMax: READ_SIZE_BYTES,
        atLeastOne: true,
      };
      replica.log.read(request, (error, result) => {
        const sizeBytes = error === null ? result.buffers.reduce((sum, { length }) => sum + length, 0) : 0;
        queue.run(sizeBytes, () => {
          isReading = false;
          failure = error;
          if (error === null) {
            const before = offset;
            for (const buffer of result.buffers) visitBuffer(buffer);
            result.release();
            // Compaction has removed everything in this range.
            if (offset === before) offset = request.endOffset;
          }
          if (!isLooping) loop();
        });
      });
    }
    isLooping = false;
    if (!isReading) done(failure, offset);
  };
  loop();
}
