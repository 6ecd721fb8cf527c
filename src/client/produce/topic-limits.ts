/** What a topic demands of each record, so that a write can be checked before it begins. */
import { buildBatch, type CompressionCode, HEADER_SIZE_BYTES, type NewRecord } from '../../../protocol/batch';
import { describeTopicConfig } from '../admin/topics';
import type { Cluster } from '../cluster';

export interface TopicLimits {
  readonly topic: string;
  /** `max.message.bytes`; infinite if it is unknown. */
  readonly batchSizeBytesMax: number;
  readonly needsKeys: boolean;
}

/** A user who may write need not have the permission to read settings. The broker's checks are then the only ones. */
export async function readTopicLimits(cluster: Cluster, topic: string): Promise<TopicLimits> {
  const settings = await describeTopicConfig(cluster, topic).catch(() => []);
  const setting = (name: string) => settings.find(({ key }) => key === name)?.value;
  return {
    topic,
    batchSizeBytesMax: Number(setting('max.message.bytes') ?? Number.POSITIVE_INFINITY),
    needsKeys: setting('cleanup.policy')?.includes('compact') === true,
  };
}

/** The attributes, and the longest encodings of the lengths, the two deltas and the number of headers. */
const RECORD_OVERHEAD_BYTES_MAX = 36;
const HEADER_OVERHEAD_BYTES_MAX = 10;

/** An upper bound of what the record adds to an uncompressed batch. */
export function encodedSizeBound({ headers, key, value }: NewRecord): number {
  let sizeBytes = RECORD_OVERHEAD_BYTES_MAX + (key?.length ?? 0) + (value?.length ?? 0);
  if (headers !== undefined)
    for (const header of headers)
      sizeBytes += HEADER_OVERHEAD_BYTES_MAX + 3 * header.key.length + (header.value?.length ?? 0);
  return sizeBytes;
}

/** Whether a batch of one record with this `encodedSizeBound` fits even if a codec makes it larger. */
export const surelyFits = (sizeBytes: number, { batchSizeBytesMax }: TopicLimits): boolean =>
  2 * (HEADER_SIZE_BYTES + sizeBytes) <= batchSizeBytesMax;

export const sizeRefusal = (sizeBytes: number, { batchSizeBytesMax }: TopicLimits): string | null =>
  sizeBytes > batchSizeBytesMax
    ? `the record makes a batch of ${sizeBytes} bytes, and max.message.bytes is ${batchSizeBytesMax}`
    : null;

/** Why the topic would reject the record; null if its key and size are acceptable. */
export function refusalOf(
  record: NewRecord,
  limits: TopicLimits,
  compression: CompressionCode,
): string | null {
  if (limits.needsKeys && record.key === null)
    return `the record has no key, which the compacted topic ${limits.topic} requires`;
  if (surelyFits(encodedSizeBound(record), limits)) return null;
  return sizeRefusal(buildBatch({ records: [record], compression }).length, limits);
}
