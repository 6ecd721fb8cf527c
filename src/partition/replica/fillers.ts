/**
 * A filler is an empty batch that stands for offsets which a mirrored or cloned log lacks. Kafka has nothing there, and
 * segmentio/kafka-go panics at two empty batches in a row, so a filler is served only where it ends the log.
 */
import {
  HEADER_SIZE_BYTES,
  LOG_OVERHEAD_BYTES,
  maxTimestampOf,
  nextOffsetOf,
  producerIdOf,
} from '../../../protocol/batch';

/** The empty batches that compaction leaves keep their timestamp or their producer. */
const isFiller = (batches: Buffer, at: number): boolean =>
  maxTimestampOf(batches, at) === -1 && producerIdOf(batches, at) === -1;

/** Returns `buffers` itself if their batches include no filler, and otherwise views of the other batches. */
export function withoutFillers(buffers: readonly Buffer[]): readonly Buffer[] {
  let kept: Buffer[] | null = null;
  for (let index = 0; index < buffers.length; index++) {
    const bytes = buffers[index]!;
    let from = 0;
    for (let at = 0, end = 0; at < bytes.length; at = end) {
      // Every fetched batch passes here, so its length is read without a call.
      const length =
        (bytes[at + 8]! << 24) | (bytes[at + 9]! << 16) | (bytes[at + 10]! << 8) | bytes[at + 11]!;
      end = at + LOG_OVERHEAD_BYTES + (length >>> 0);
      if (end - at !== HEADER_SIZE_BYTES || !isFiller(bytes, at)) continue;
      kept ??= buffers.slice(0, index);
      if (at > from) kept.push(bytes.subarray(from, at));
      from = end;
    }
    if (from < bytes.length) kept?.push(bytes.subarray(from));
  }
  return kept ?? buffers;
}

/** @param fillers  Nothing but fillers. Returns the last one, and the offset after it. */
export function lastFiller(fillers: readonly Buffer[]): {
  readonly batch: Buffer;
  readonly nextOffset: number;
} {
  const batch = fillers.at(-1)!.subarray(-HEADER_SIZE_BYTES);
  return { batch, nextOffset: nextOffsetOf(batch, 0) };
}
