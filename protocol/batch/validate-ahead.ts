import type { ProducedBatch } from './codecs';
import { validateSmallBatch } from './validate';
import type { BatchResult } from './verdict';

/** Results wait in memory until their request is appended, and only the size of the request is limited. */
const GROWTH_MAX = 4;

/** Like `validateSmallBatch`, but also returns null if recompression makes the batch much larger. */
export function validateAhead(batch: ProducedBatch, sizeBytesMax: number): BatchResult | null {
  const { records, config, nowMs, apiVersion } = batch;
  const result = validateSmallBatch(records, config, nowMs, apiVersion, sizeBytesMax);
  return result?.errorCode === 0 && result.batch.length > GROWTH_MAX * records.length ? null : result;
}
