import { createHash } from 'node:crypto';
import { CompressionCode, type Step, type ValidateConfig } from '../../../protocol/batch';

/** A topic that takes any batch. */
export const anyTopic: ValidateConfig = {
  partitionName: 't-0',
  messageSizeBytesMax: 1 << 28,
  segmentSizeBytesMax: 1 << 30,
  decompressedSizeBytesMax: 1 << 28,
  isCompacted: false,
  timestampType: 'CreateTime',
  timestampBeforeMsMax: 2 ** 63,
  timestampAfterMsMax: 2 ** 63,
  compression: 'producer',
  compressionLevel: null,
};

/** Runs a conversion that has no other thread to wait for. */
export function finished<Result>(steps: Generator<Step, Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

const { gzip, lz4, none, snappy } = CompressionCode;

/** Each old format with each of its codecs. */
export const CASES = ([0, 1] as const).flatMap((magic) =>
  [none, gzip, snappy, lz4].map((codec) => ({ magic, codec })),
);

/** One to eight records with unordered times, whose keys and values are null, empty, short or long. */
export function randomRecords(seed: number, magic: number) {
  const random = createHash('sha512').update(`${seed}`).digest();
  const field = (byte: number): Buffer | null =>
    byte % 4 === 0 ? null : Buffer.alloc(byte % 4 === 1 ? 0 : byte, random.subarray(byte % 32));
  return Array.from({ length: 1 + (seed % 8) }, (_, at) => ({
    timestamp: magic === 0 ? -1 : random.readUInt32BE(8 * at),
    key: field(random[8 * at + 4]!),
    value: field(random[8 * at + 5]!),
  }));
}
