/** Compares the change events of a list that have no `before` with the previous records of their keys. */
import { partitionKey } from '../../../client/admin/offsets';
import type { RecordRow } from './api';
import { lacksEarlierState } from './changes';
import type { Context } from './context';
import { type Decoder, LIST } from './decoder';
import { unlessExpected } from './errors';
import { logRanges } from './ranges';
import { Meter, scan } from './scan';
import type { StoredRecord } from './stored-record';

/** Reads each partition backwards once, with an equal share of `budgetBytes`. Older states stay unknown. */
export async function addEarlierStates(
  rows: readonly RecordRow[],
  decoder: Decoder,
  budgetBytes: number,
  context: Context,
): Promise<void> {
  const lacking = rows.filter(({ change, key }) => key !== null && change && lacksEarlierState(change));
  if (lacking.length === 0) return;
  const logs = await logRanges(context, [
    ...new Map(lacking.map((row) => [partitionKey(row), row])).values(),
  ]);
  for (const log of logs) {
    const own = lacking.filter((row) => partitionKey(row) === partitionKey(log));
    const wanted = new Map(own.map((row) => [row.offset, row]));
    /** By key: the events whose previous record has not come yet. */
    const waiting = new Map<string, StoredRecord>();
    const meter = new Meter();
    const options = {
      isBackward: true,
      showHidden: false,
      expected: 1_000,
      isExhausted: () => meter.bytes > budgetBytes / logs.length,
    };
    const read = async (): Promise<void> => {
      const range = { ...log, endOffset: Math.max(...wanted.keys()) + 1 };
      for await (const record of scan(context, range, options, meter)) {
        const key = record.key?.toString('latin1');
        if (key === undefined) continue;
        const later = waiting.get(key);
        if (later !== undefined) {
          wanted.get(later.offset)!.change = (await decoder.row(later, LIST, async () => record)).change!;
          wanted.delete(later.offset);
          waiting.delete(key);
        }
        if (wanted.has(record.offset)) waiting.set(key, record);
        if (wanted.size === 0) return;
      }
    };
    await read().catch(unlessExpected);
  }
}
