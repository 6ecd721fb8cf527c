import { buildBatch } from '../../../protocol/batch';
import type { MachineRecord } from '../../replicated/machine';

/** Well below the default `max.message.bytes`. */
const BATCH_SIZE_BYTES = 256 << 10;

/** Consecutive batches from `startOffset` on. The records of a unit stay in one batch. */
export function* batchesOf(
  units: Iterable<readonly MachineRecord[]>,
  timestamp: number,
  leaderEpoch: number,
  startOffset = 0,
): Generator<Buffer> {
  let baseOffset = startOffset;
  let records: (MachineRecord & { readonly timestamp: number })[] = [];
  let sizeBytes = 0;
  for (const unit of units) {
    for (const { key, value } of unit) {
      records.push({ key, value, timestamp });
      sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
    }
    if (sizeBytes < BATCH_SIZE_BYTES) continue;
    yield buildBatch({ baseOffset, leaderEpoch, records });
    baseOffset += records.length;
    records = [];
    sizeBytes = 0;
  }
  if (records.length > 0) yield buildBatch({ baseOffset, leaderEpoch, records });
}
