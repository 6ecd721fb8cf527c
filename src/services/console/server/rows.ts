/** One page of the rows of a change topic. */

import { columnsOfRow } from '../../../client/cdc/change-event';
import { TableFold, type TableRow } from '../../../client/cdc/table';
import { keyMatcher } from '../../../client/cdc/table-lookup';
import type { Part } from '../../../client/cdc/table-records';
import { RangeStore, SharedKeyError } from '../../../client/cdc/table-stores';
import { compacts } from '../../../config/topic-config';
import { parseTime } from '../../../text/time';
import { selectedLogs } from './browse';
import type { RowPage, RowsLine } from './cdc-api';
import { shortJson, shortText } from './changes';
import { type Context, connectionOptions, registryOptions } from './context';
import { Decoder, PARSED_SIZE_BYTES_MAX, PARSED_VALUES_MAX } from './decoder';
import { ConsoleError, invalid } from './errors';
import type { Input } from './input';
import type { Decoded } from './payloads';
import { spanOf } from './ranges';
import { Meter, scan } from './scan';
import { shownCommand } from './shown-commands';
import type { StoredRecord } from './stored-record';

const ROWS_MAX = 200;
/** A page ends between two keys, so it grows if tables share its last key or a table without a key repeats a row. */
const ROWS_HARD_MAX = 1_200;
const COLUMNS_MAX = 100;
const RANGE_BYTES = 3 * 1024 * 1024;
const KEY_CHANGES_BYTES = 1024 * 1024;
const QUERY_LENGTH_MAX = 1_000;
/** These records of each partition are read whatever their keys, because they tell the table's current columns. */
const NEWEST_OFFSETS = 20;
const PROGRESS_INTERVAL_MS = 300;
const USE_COMMAND = 'use pyralog consume --table';
const SCAN = {
  isBackward: false,
  showHidden: false,
  expected: 1_000,
  isLent: true,
  waitsForQuota: true,
  isExhausted: () => false,
} as const;

type Logs = Awaited<ReturnType<typeof selectedLogs>>;

class TopicReader {
  usedRegistry = false;
  #progressMs: number;

  constructor(
    private readonly context: Context,
    private readonly decoder: Decoder,
  ) {
    this.#progressMs = context.broker.services.host.monotonic.nowMs() + PROGRESS_INTERVAL_MS;
  }

  async *read(ranges: Logs, table: TableFold): AsyncGenerator<RowsLine> {
    const { broker, memory } = this.context;
    const { monotonic } = broker.services.host;
    // A scan advances the start of its range.
    const logs = ranges.map((range) => ({ ...range }));
    await memory.reserve('records', RANGE_BYTES + KEY_CHANGES_BYTES);
    for (const log of logs) {
      for await (const record of scan(this.context, log, SCAN, new Meter())) {
        if (monotonic.nowMs() >= this.#progressMs) {
          yield { fraction: 1 - spanOf(logs) / spanOf(ranges) };
          await memory.reserve('records', RANGE_BYTES + KEY_CHANGES_BYTES);
          this.#progressMs = monotonic.nowMs() + PROGRESS_INTERVAL_MS;
        }
        if (record.kind !== 'record') continue;
        const key = this.#partOf(await this.decoder.decode(record, 'key'));
        if (key !== null && key.bytes.length > PARSED_SIZE_BYTES_MAX / 16)
          throw invalid(`The key at offset ${record.offset} is too large; ${USE_COMMAND}`);
        if (record.offset >= log.endOffset - NEWEST_OFFSETS || table.wants(record, key))
          await this.#add(table, record, key);
      }
    }
  }

  async #add(table: TableFold, record: StoredRecord, key: Part | null): Promise<void> {
    try {
      table.add(record, key, this.#partOf(await this.decoder.decode(record, 'value')));
    } catch (error) {
      throw error instanceof SharedKeyError ? invalid(`${error.message}; ${USE_COMMAND}`) : error;
    }
  }

  #partOf(decoded: Decoded | null): Part | null {
    if (decoded === null) return null;
    const { bytes, problem, schemaId } = decoded;
    this.usedRegistry ||= schemaId !== undefined;
    const isUnreadable = problem !== undefined || bytes.length > PARSED_SIZE_BYTES_MAX;
    return { bytes, schema: this.decoder.schemaOf(decoded), isUnreadable };
  }
}

function pageOf(table: TableFold, lastId: string | null): Omit<RowPage, 'command'> {
  const rows: TableRow[] = [];
  const omitted: string[] = [];
  let [next, length] = [lastId, 0];
  for (const row of table.rows()) {
    const isSameKey = row.id === rows.at(-1)?.id;
    if (rows.length >= (isSameKey ? ROWS_HARD_MAX : ROWS_MAX) || length > RANGE_BYTES) {
      if (isSameKey) omitted.push(`More rows share the last row's key than a page holds; ${USE_COMMAND}.`);
      next = rows.at(-1)!.id;
      break;
    }
    rows.push(row);
    length += row.json.length;
  }
  const indexes = new Map<string, number>();
  let hasMoreColumns = false;
  const cells = rows.map(({ json }) => {
    const values: string[] = [];
    for (const [name, value] of columnsOfRow(json)) {
      if (!indexes.has(name) && indexes.size < COLUMNS_MAX) indexes.set(name, indexes.size);
      if (indexes.has(name)) values[indexes.get(name)!] = shortJson(value);
      else hasMoreColumns = true;
    }
    return values;
  });
  if (hasMoreColumns) omitted.push(`Only the first ${COLUMNS_MAX} columns are shown.`);
  const columns = [...indexes.keys()].map(shortText);
  return {
    columns,
    rows: rows.map(({ offset, partition }, at) => ({
      partition,
      offset,
      values: columns.map((_, column) => cells[at]![column] ?? null),
    })),
    next,
    warnings: [...table.warnings(), ...omitted],
    ...(table.note !== null && { note: table.note }),
  };
}

/** null for now. An offset would not do, because each partition has its own. */
function timeIn(input: Input, nowMs: number): number | null {
  const text = input.has('at') ? input.name('at').trim() : 'now';
  if (/^(?:now|end|latest|last)$/i.test(text)) return null;
  const time = text.startsWith('@') ? parseTime(text.slice(1), nowMs) : null;
  if (typeof time === 'number') return time;
  throw invalid(`at: expected a time, ${time === null ? 'such as @-15m' : `but ${time.problem}`}`);
}

/** Reads the whole topic for each page, and reports its progress meanwhile. */
export async function* readRows(input: Input, context: Context): AsyncGenerator<RowsLine> {
  const atMs = timeIn(input, context.nowMs);
  const { config, metadata } = context.broker.services;
  const [topic, query] = [input.name('topic'), input.has('key') ? input.text('key') : ''];
  if (query.length > QUERY_LENGTH_MAX) throw invalid(`key: expected at most ${QUERY_LENGTH_MAX} characters`);
  const reader = new TopicReader(context, new Decoder(context, input, true));
  let after = input.has('cursor') ? input.text('cursor') : null;
  const problems: string[] = [];
  const logs = await selectedLogs(input, context, problems);
  if (problems.length > 0) throw new ConsoleError('unavailable', problems[0]!);
  const options = {
    atMs,
    isCompacted: compacts(config, metadata.image.topicsByName.get(topic)?.configs),
    isTrimmed: logs.some(({ startOffset }) => startOffset > 0),
    keyChangesSizeBytesMax: KEY_CHANGES_BYTES,
    valuesMax: PARSED_VALUES_MAX,
    matches: query === '' ? undefined : keyMatcher(query, PARSED_VALUES_MAX),
  };
  const warnings = new Set<string>();
  let page: ReturnType<typeof pageOf>;
  // All rows of a range of keys may have been deleted.
  do {
    const store = new RangeStore({ after, sizeBytesMax: RANGE_BYTES, hasPartitions: logs.length > 1 });
    const table = new TableFold(store, options);
    do yield* reader.read(logs, table);
    while (table.maybeRestart());
    page = pageOf(table, store.lastId);
    for (const warning of page.warnings) warnings.add(warning);
    after = page.next;
  } while (page.rows.length === 0 && after !== null);
  const command = shownCommand(
    'consume',
    [topic],
    [
      '--table',
      ...(options.atMs === null ? [] : ['--at', new Date(options.atMs).toISOString()]),
      ...(reader.usedRegistry ? (registryOptions(context) ?? ['--decode']) : []),
      ...connectionOptions(context),
    ],
  );
  yield { fraction: 1, page: { ...page, warnings: [...warnings], command } };
}
