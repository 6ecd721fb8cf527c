/** Searches topics, and lists the records of one key. */

import { baseOffsetOf, recordCountOf } from '../../../../protocol/batch';
import { topicRole } from '../../../client/cdc/connect-topics';
import { partitionOf } from '../../../client/produce/partitioner';
import { heapBytesOf } from '../../../http/json';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { Operation } from '../../../security/authorizer/actions';
import { counted } from '../../../text/counted';
import type { RecordAddress, RecordRow, SearchLine } from './api';
import { connectOptionsOf } from './connect-access';
import { type Context, seesTopic } from './context';
import { Decoder, HISTORY } from './decoder';
import { ConsoleError, codeOf, unlessExpected } from './errors';
import { excerptOf, type Filter, filterOf, narrowed } from './filter';
import { type Input, isName } from './input';
import { meaningOf, parseQuery } from './query';
import {
  cursorOf,
  demandRead,
  logRanges,
  parseCursor,
  partitionsOf,
  type Range,
  spanOf,
  topicIdOf,
} from './ranges';
import { Meter, scan } from './scan';
import type { StoredRecord } from './stored-record';

/** For one request; the page offers to continue. */
const BUDGET_BYTES = 1024 * 1024 * 1024;
/** After this much, the next partition has its turn, so that the recent records of all are searched first. */
const TURN_BYTES = 16 * 1024 * 1024;
const PREVIOUS_BUDGET_BYTES = 32 * 1024 * 1024;
const PROGRESS_INTERVAL_MS = 200;
const PROBLEMS_MAX = 20;

const keyFilter = (key: Buffer): Filter => ({
  prefilter: (records) =>
    records.includes(key)
      ? (_start, _end, { keyAt, keyLength }) =>
          keyLength === key.length && key.compare(records, keyAt, keyAt + keyLength) === 0
      : null,
  matches: () => true,
});

export async function recordAt(input: Input, context: Context): Promise<StoredRecord> {
  const [topic, partition] = [input.name('topic'), input.integer('partition')];
  const offset = input.integer('offset', { max: Number.MAX_SAFE_INTEGER - 1 });
  demandRead(context, topic);
  const [log] = await logRanges(context, await partitionsOf(context, topic, [partition]));
  if (log === undefined)
    throw new ConsoleError('unavailable', `${topic}-${partition} has no available leader`);
  const range = {
    ...log,
    startOffset: Math.max(offset, log.startOffset),
    endOffset: Math.min(offset + 1, log.endOffset),
  };
  const options = { isBackward: false, showHidden: true, expected: 1, isExhausted: () => false };
  for await (const record of scan(context, range, options, new Meter())) return record;
  throw new ConsoleError('not-found', `${topic}-${partition} has no record at offset ${offset}`);
}

/** The last earlier record with the same key in the same partition, if it is near enough. */
export async function previousOf(
  record: RecordAddress & Pick<StoredRecord, 'key'>,
  context: Context,
): Promise<StoredRecord | null> {
  const { key, offset, partition, topic } = record;
  const [log] = await logRanges(context, [{ topic, partition }]);
  if (key === null || log === undefined) return null;
  const meter = new Meter();
  const { prefilter } = keyFilter(key);
  const options = {
    isBackward: true,
    showHidden: false,
    expected: 100,
    prefilter,
    isExhausted: () => meter.bytes > PREVIOUS_BUDGET_BYTES,
  };
  for await (const earlier of scan(context, { ...log, endOffset: offset }, options, meter)) return earlier;
  return null;
}

interface Search {
  readonly filter: Filter;
  readonly ranges: Range[];
  readonly totalSpan: number;
  readonly problems: string[];
  /** These partitions are searched first, and to their end. */
  isPreferred(range: Range): boolean;
  row(record: StoredRecord): Promise<RecordRow>;
  readonly firstLine?: Pick<SearchLine, 'meanings' | 'tailCursor'>;
}

/** The topics of a search that names none. Connect's settings hold passwords, and its error traces may quote them. */
async function searchedTopics(context: Context, problems: string[]) {
  const visible = [...context.broker.services.metadata.image.topicsByName.values()].filter(
    ({ isInternal, name }) => !isInternal && name !== SCHEMAS_TOPIC_NAME && seesTopic(context, name),
  );
  const readable = visible.filter(({ name }) => seesTopic(context, name, Operation.read));
  if (readable.length < visible.length)
    problems.push(
      `Not searched: ${counted(visible.length - readable.length, 'topic')} that ${context.principal} may not read.`,
    );
  const options = connectOptionsOf(context);
  const searched: typeof readable = [];
  for (const topic of readable) {
    const hasSecrets = await topicRole(context.cluster, topic, options).then(
      (role) => role === 'config' || role === 'status',
      unlessExpected,
    );
    if (hasSecrets === null) problems.push(`Not searched: ${topic.name}, which is not available.`);
    else if (!hasSecrets) searched.push(topic);
  }
  context.memory.release('batch');
  return searched;
}

export async function* search(input: Input, context: Context): AsyncGenerator<SearchLine> {
  const terms = parseQuery(input.text('query'));
  const decoder = new Decoder(context, input);
  const { topicsByName } = context.broker.services.metadata.image;
  const named = [...new Set(input.list('topics', isName))];
  const filter = filterOf(terms, decoder, named.length > 0 ? named : [''], context);
  for (const topic of named) demandRead(context, topic);
  const missing = named.find((topic) => !topicsByName.has(topic));
  if (missing !== undefined) throw new ConsoleError('not-found', `There is no topic ${missing}`);
  const problems: string[] = [];
  const topics =
    named.length > 0
      ? named.map((topic) => topicsByName.get(topic)!)
      : await searchedTopics(context, problems);
  const indexes = input.partitions();
  const partitions = topics.flatMap(({ name, partitions: all }) =>
    all
      .filter(({ index }) => indexes?.includes(index) ?? true)
      .map(({ index }) => ({ topic: name, partition: index })),
  );
  const key = terms.find(
    (one) =>
      one.field === 'key' &&
      one.path.length === 0 &&
      one.operator === ':' &&
      !one.isNegated &&
      one.pattern === null,
  );
  const logs = input.has('cursor') ? null : await logRanges(context, partitions, problems);
  const start = await rangesOf(input, context, () => narrowed(logs!, terms, context));
  const hasTail = named.length === 1 && logs !== null;
  yield* run(input, context, {
    ...start,
    filter,
    problems,
    isPreferred: ({ partition, topic }) =>
      key !== undefined &&
      partition === partitionOf(Buffer.from(key.text), topicsByName.get(topic)?.partitions.length ?? 1),
    async row(record) {
      const match = await excerptOf(record, terms, decoder);
      return { ...(await decoder.row(record)), ...(match && { match }) };
    },
    firstLine: {
      meanings: terms.map(meaningOf),
      ...(hasTail ? { tailCursor: cursorOf(logs, 0, topicIdOf(context, named[0]!)) } : {}),
    },
  });
}

export async function* history(input: Input, context: Context): AsyncGenerator<SearchLine> {
  const { key, partition, topic } = await recordAt(input, context);
  if (key === null) throw new ConsoleError('invalid', 'This record has no key');
  const decoder = new Decoder(context, input);
  const problems: string[] = [];
  yield* run(input, context, {
    ...(await rangesOf(input, context, async () =>
      logRanges(context, await partitionsOf(context, topic, null), problems),
    )),
    filter: keyFilter(key),
    problems,
    isPreferred: (range) => range.partition === partition,
    row: (record) => decoder.row(record, HISTORY, () => previousOf(record, context)),
  });
}

async function rangesOf(
  input: Input,
  context: Context,
  all: () => Promise<Range[]>,
): Promise<Pick<Search, 'ranges' | 'totalSpan'>> {
  if (input.has('cursor')) return parseCursor(input, context);
  const ranges = await all();
  return { ranges, totalSpan: spanOf(ranges) };
}

async function* run(input: Input, context: Context, search: Search): AsyncGenerator<SearchLine> {
  const { filter, isPreferred, problems, ranges, totalSpan } = search;
  const { monotonic } = context.broker.services.host;
  const showHidden = input.flag('showHidden');
  let left = input.integer('limit', { min: 1, max: 500, otherwise: 100 });
  const isOpen = ({ endOffset, startOffset }: Range): boolean => startOffset < endOffset;
  const queue = [...ranges.filter(isPreferred), ...ranges.filter((range) => !isPreferred(range))].filter(
    isOpen,
  );
  // One partition must not fill the results while another has newer matches.
  const turnMatches = Math.ceil(left / queue.length);
  const waiting = new Set(input.has('cursor') ? [] : queue);
  const meter = new Meter();
  const rows: RecordRow[] = [];
  const line = (): SearchLine => ({
    records: rows.splice(0),
    progress: {
      scannedBytes: meter.bytes,
      scannedRecords: meter.records,
      fraction: Math.max(0, 1 - spanOf(queue) / Math.max(1, totalSpan)),
    },
  });
  yield { ...line(), ...search.firstLine };
  let turnStart = 0;
  let rowsBytes = 0;
  let progressMs = monotonic.nowMs() + PROGRESS_INTERVAL_MS;
  const isExhausted = (): boolean =>
    meter.bytes >= turnStart + TURN_BYTES || (meter.bytes > turnStart && monotonic.nowMs() >= progressMs);
  while (queue.length > 0 && left > 0 && meter.bytes < BUDGET_BYTES) {
    const range = queue[0]!;
    const leftAfterTurn = isPreferred(range) ? 0 : Math.max(0, left - turnMatches);
    waiting.delete(range);
    turnStart = meter.bytes;
    try {
      const options = {
        isBackward: true,
        showHidden,
        expected: 1_000,
        isLent: true,
        waitsForQuota: true,
        prefilter: filter.prefilter,
        mayMatch: filter.mayMatch,
        isExhausted,
      };
      for await (const record of scan(context, range, options, meter)) {
        const match = filter.matches(record);
        if (match === true || (match !== false && (await match))) {
          if (rows.length === 0) rowsBytes = 0;
          rows.push(await search.row(record));
          rowsBytes += heapBytesOf(rows.at(-1));
          await context.memory.reserve('records', rowsBytes);
          if (--left > leftAfterTurn) continue;
          // The next turn counts the rest of this batch again.
          const rest = record.offset - Math.max(baseOffsetOf(record.batch, 0), range.startOffset);
          meter.records -= Math.min(rest, recordCountOf(record.batch, 0));
          break;
        }
      }
    } catch (error) {
      if (codeOf(error) === null || codeOf(error) === 'forbidden' || codeOf(error) === 'busy') throw error;
      problems.push(`${(error as Error).message}; offsets below ${range.endOffset} were not searched`);
      range.endOffset = range.startOffset;
      await context.pause();
    }
    if (!isOpen(range)) queue.shift();
    else if (!isPreferred(range)) queue.push(queue.shift()!);
    if (monotonic.nowMs() >= progressMs && queue.length > 0) {
      const { progress, records } = line();
      yield {
        records,
        progress: {
          ...progress,
          next: cursorOf(queue, totalSpan),
          problems: problems.slice(0, PROBLEMS_MAX),
        },
      };
      progressMs = monotonic.nowMs() + PROGRESS_INTERVAL_MS;
    } else if (rows.length > 0) yield line();
  }
  const { progress, records } = line();
  const end = queue.length === 0 ? 'done' : left === 0 ? 'limit' : 'budget';
  const all = [...(filter.problems?.() ?? []), ...problems];
  const more = all.length > PROBLEMS_MAX ? [`${all.length - PROBLEMS_MAX} more problems`] : [];
  const next = end === 'done' ? {} : { next: cursorOf(queue, totalSpan) };
  yield {
    records,
    progress: {
      ...progress,
      end,
      ...next,
      waitingPartitions: waiting.size,
      problems: [...all.slice(0, PROBLEMS_MAX), ...more],
    },
  };
}
