/** The tables behind change topics: their traffic, and their rows. */

import type { Connector } from '../../../client/cdc/connect-state';
import { sinksOf } from '../../../client/cdc/connector-topics';
import { gapWarnings, TablePass } from '../../../client/cdc/table';
import { Operation } from '../../../security/authorizer/actions';
import { selectedLogs } from './browse';
import type { RowsLine, TableSummary } from './cdc-api';
import { eventIn, shortJson, shortText } from './changes';
import { type Context, seesTopic } from './context';
import { Decoder, PARSED_SIZE_BYTES_MAX, PARSED_VALUES_MAX } from './decoder';
import { ConsoleError, invalid, unlessExpected } from './errors';
import { groupSummaries } from './group-list';
import type { Input } from './input';
import { logRanges, partitionsOf, spanOf } from './ranges';
import { Meter, scan } from './scan';

const TABLES_MAX = 50;
/** For the rates of all tables together. A busy topic is measured over a shorter time. */
const MEASURED_BYTES = 8 * 1024 * 1024;
const RATE_WINDOW_MS = 60_000;
/** Each costs a report from every broker. */
const LAG_QUERIES_MAX = 10;
const ROWS_MAX = 200;
const COLUMNS_MAX = 100;
const PASS_BYTES = 3 * 1024 * 1024;
const PROGRESS_INTERVAL_MS = 300;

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

/** Reads the whole topic for each page, and reports its progress meanwhile. */
export async function* readRows(input: Input, context: Context): AsyncGenerator<RowsLine> {
  const point = input.point('at', context.nowMs, 'end');
  if (point.kind !== 'time' && (point.kind !== 'end' || point.minus > 0))
    throw invalid('at: expected a time, such as @-15m');
  const { config, host, metadata } = context.broker.services;
  const topic = input.name('topic');
  const decoder = new Decoder(context, input);
  const options = {
    isBackward: false,
    showHidden: false,
    expected: 1_000,
    isLent: true,
    waitsForQuota: true,
    isExhausted: () => false,
  };
  let after = input.has('cursor') ? input.text('cursor') : null;
  let progressMs = host.monotonic.nowMs() + PROGRESS_INTERVAL_MS;
  for (;;) {
    const problems: string[] = [];
    const logs = await selectedLogs(input, context, problems);
    if (problems.length > 0) throw new ConsoleError('unavailable', problems[0]!);
    const policy =
      metadata.image.topicsByName.get(topic)?.configs.get('cleanup.policy') ??
      config.value('log.cleanup.policy');
    const gaps = gapWarnings(logs, point.kind === 'time', policy?.includes('compact') === true);
    const totalSpan = spanOf(logs);
    const pass = new TablePass({
      after,
      atMs: point.kind === 'time' ? point.timestampMs : Number.POSITIVE_INFINITY,
      sizeBytesMax: PASS_BYTES,
      valuesMax: PARSED_VALUES_MAX,
      hasPartitions: logs.length > 1,
    });
    await context.memory.reserve('records', PASS_BYTES);
    for (const log of logs) {
      for await (const record of scan(context, log, options, new Meter())) {
        if (host.monotonic.nowMs() >= progressMs) {
          yield { fraction: 1 - spanOf(logs) / totalSpan };
          await context.memory.reserve('records', PASS_BYTES);
          progressMs = host.monotonic.nowMs() + PROGRESS_INTERVAL_MS;
        }
        if (record.kind !== 'record') continue;
        const key = (await decoder.decode(record, 'key'))?.bytes ?? null;
        if (key !== null && key.length > PARSED_SIZE_BYTES_MAX / 16)
          throw invalid(`The key at offset ${record.offset} is too large; use pyralog consume --table`);
        if (!pass.wants(key)) continue;
        const value = await decoder.decode(record, 'value');
        const isUnreadable =
          value !== null && (value.problem !== undefined || value.bytes.length > PARSED_SIZE_BYTES_MAX);
        const { offset, partition, timestamp } = record;
        pass.add({
          partition,
          offset,
          timestamp,
          key,
          value: isUnreadable ? 'unreadable' : (value?.bytes ?? null),
        });
      }
    }
    const { next, rows, warnings } = pass.finish(ROWS_MAX);
    after = next;
    if (rows.length === 0 && next !== null) continue;
    const names = [...new Set(rows.flatMap(({ columns }) => [...columns.keys()]))];
    const shown = names.slice(0, COLUMNS_MAX);
    const omitted =
      names.length > COLUMNS_MAX ? [`Only ${COLUMNS_MAX} of ${names.length} columns are shown.`] : [];
    const page = {
      columns: shown.map(shortText),
      rows: rows.map(({ columns, offset, partition }) => ({
        partition,
        offset,
        values: shown.map((name) => (columns.has(name) ? shortJson(columns.get(name)!) : null)),
      })),
      next,
      warnings: [...gaps, ...warnings, ...omitted],
    };
    yield { fraction: 1, page };
    return;
  }
}
