/** How transactions have ended. Fetch tells that only below the last stable offset, so this asks the leader's index. */
import { partitionKey, type TopicPartition } from '../../../client/admin/offsets';
import { requestReport } from '../../../client/admin/reports';
import type { Calls, OpenRecord, Outcome } from './api';
import type { Context } from './context';
import { invalid } from './errors';
import { Input } from './input';
import { demandRead, leaderOf } from './ranges';

const RECORDS_MAX = 5_000;

/** For offsets from `startOffset` to before `endOffset`. What the leader cannot tell is still `open`. */
export async function outcomesIn(
  context: Context,
  { partition, topic }: TopicPartition,
  startOffset: number,
  endOffset: number,
): Promise<(producerId: number, offset: number) => Outcome> {
  const leaderId = leaderOf(context, { topic, partition });
  const query = { topic, partition, startOffset, endOffset };
  const report = leaderId < 0 ? null : await requestReport(context.cluster, leaderId, 'transactions', query);
  if (!report) return () => 'open';
  const open = new Map(report.open);
  const aborted = new Map<number, [firstOffset: number, lastOffset: number][]>();
  for (const [producerId, ...offsets] of report.aborted)
    if (aborted.get(producerId)?.push(offsets) === undefined) aborted.set(producerId, [offsets]);
  return (producerId, offset) => {
    if (offset >= Math.min(report.highWatermark, open.get(producerId) ?? Number.POSITIVE_INFINITY))
      return 'open';
    return aborted.get(producerId)?.some(([first, last]) => first <= offset && offset <= last)
      ? 'aborted'
      : 'record';
  };
}

export async function readOutcomes(input: Input, context: Context): Promise<Calls['outcomes']['response']> {
  const listed = input.list('records', (value) => typeof value === 'object');
  if (listed.length > RECORDS_MAX) throw invalid(`records: there are more than ${RECORDS_MAX}`);
  const large = { max: Number.MAX_SAFE_INTEGER - 1 };
  const byPartition = new Map<string, (OpenRecord & { readonly at: number })[]>();
  for (const [at, value] of listed.entries()) {
    const one = new Input(value, 'A record');
    const [topic, partition] = [one.name('topic'), one.integer('partition')];
    const record = {
      at,
      topic,
      partition,
      offset: one.integer('offset', large),
      producerId: one.integer('producerId', large),
    };
    const key = partitionKey(record);
    if (byPartition.get(key)?.push(record) === undefined) byPartition.set(key, [record]);
  }
  const outcomes: Outcome[] = [];
  for (const records of byPartition.values()) {
    demandRead(context, records[0]!.topic);
    const offsets = records.map(({ offset }) => offset);
    const outcomeOf = await outcomesIn(context, records[0]!, Math.min(...offsets), Math.max(...offsets) + 1);
    for (const { at, offset, producerId } of records) {
      if (context.isSliceOver()) await context.pause();
      outcomes[at] = outcomeOf(producerId, offset);
    }
  }
  return { outcomes };
}
