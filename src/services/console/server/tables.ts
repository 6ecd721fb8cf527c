/** The tables behind change topics, and their traffic. */

import type { Connector } from '../../../client/cdc/connect-state';
import { sinksOf } from '../../../client/cdc/connector-topics';
import { Operation } from '../../../security/authorizer/actions';
import type { TableSummary } from './cdc-api';
import { eventIn, shortText } from './changes';
import { type Context, seesTopic } from './context';
import { Decoder } from './decoder';
import { unlessExpected } from './errors';
import { groupSummaries } from './group-list';
import { logRanges, partitionsOf } from './ranges';
import { Meter, scan } from './scan';

const TABLES_MAX = 50;
/** For the rates of all tables together. A busy topic is measured over a shorter time. */
const MEASURED_BYTES = 8 * 1024 * 1024;
const RATE_WINDOW_MS = 60_000;
/** Each costs a report from every broker. */
const LAG_QUERIES_MAX = 10;

export async function measureTables(
  all: readonly string[],
  sinks: readonly Connector[],
  context: Context,
): Promise<{ tables: TableSummary[]; omitted: number }> {
  const { topicsByName } = context.broker.services.metadata.image;
  const topics = all.filter((topic) => topicsByName.has(topic) && seesTopic(context, topic));
  const shown = topics.slice(0, TABLES_MAX);
  const { groups } = shown.length === 0 ? { groups: [] } : await groupSummaries(context, {});
  const decoder = new Decoder(context);
  const tables: TableSummary[] = [];
  let lagQueries = 0;
  for (const topic of shown) {
    let own = groups.filter((group) => group.topics.includes(topic));
    const isMixed = ({ lag, topics: read }: (typeof own)[number]): boolean => lag !== 0 && read.length > 1;
    const isExact = !own.some(isMixed) || ++lagQueries <= LAG_QUERIES_MAX;
    if (isExact && own.some(isMixed))
      own = (await groupSummaries(context, { topic })).groups.filter((group) => group.topics.includes(topic));
    const traffic = seesTopic(context, topic, Operation.read)
      ? await measureTraffic(topic, MEASURED_BYTES / shown.length, decoder, context).catch(unlessExpected)
      : null;
    const readers = new Map<string, TableSummary['sinks'][number]>(
      own.map((one) => [one.group, { group: one.group, lagMs: isExact || !isMixed(one) ? one.lagMs : null }]),
    );
    // A sink that has failed on its first record has neither members nor offsets in its group.
    for (const { group, name } of sinksOf(sinks, [topic]))
      readers.set(group!, { group: group!, lagMs: readers.get(group!)?.lagMs ?? null, connector: name });
    tables.push({
      topic,
      ...(traffic ?? { table: null, changesPerSecond: null, delayMs: null, lastChangeMs: null }),
      sinks: [...readers.values()],
    });
  }
  return { tables, omitted: all.length - shown.length };
}

/** Tombstones are not counted, since Debezium writes one after each deletion. */
async function measureTraffic(topic: string, budgetBytes: number, decoder: Decoder, context: Context) {
  const problems: string[] = [];
  const logs = await logRanges(context, await partitionsOf(context, topic, null), problems);
  const traffic: Omit<TableSummary, 'sinks' | 'topic'> = {
    table: null,
    changesPerSecond: 0,
    delayMs: null,
    lastChangeMs: null,
  };
  for (const log of logs) {
    const meter = new Meter();
    const isExhausted = (): boolean => meter.bytes > budgetBytes / logs.length;
    let [count, windowMs, isWhole] = [0, 0, false];
    for await (const record of scan(
      context,
      log,
      { isBackward: true, showHidden: false, expected: 20, isExhausted },
      meter,
    )) {
      const { timestamp } = record;
      if (record.value === null) continue;
      if (count === 0 && timestamp >= (traffic.lastChangeMs ?? 0)) {
        const event = eventIn((await decoder.decode(record, 'value'))!);
        const committedAtMs = event?.operation === 'snapshot' ? null : (event?.committedAtMs ?? null);
        traffic.lastChangeMs = timestamp;
        traffic.table = event && shortText(event.table);
        traffic.delayMs = committedAtMs === null ? null : timestamp - committedAtMs;
      }
      isWhole = context.nowMs - timestamp > RATE_WINDOW_MS;
      if (isWhole) break;
      count++;
      windowMs = Math.max(windowMs, context.nowMs - timestamp);
    }
    const measuredMs = isWhole || log.startOffset >= log.endOffset ? RATE_WINDOW_MS : Math.max(windowMs, 1);
    traffic.changesPerSecond! += (1000 * count) / measuredMs;
  }
  return problems.length > 0 ? { ...traffic, changesPerSecond: null } : traffic;
}
