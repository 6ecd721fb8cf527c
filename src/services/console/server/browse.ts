/** Pages of records, one record, and the live view. */
import {
  baseOffsetOf,
  baseSequenceOf,
  CompressionCode,
  compressionOf,
  isLogAppendTime,
  isTransactional,
  leaderEpochOf,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
} from '../../../../protocol/batch';
import { heapBytesOf } from '../../../http/json';
import { TEXT_FACTOR } from '../../../http/memory';
import type { RecordDetail, RecordPage, RecordRow, TailLine } from './api';
import type { Context } from './context';
import { DETAIL, Decoder } from './decoder';
import { denialOf } from './denials';
import { addEarlierStates } from './earlier-states';
import { ConsoleError, codeOf, invalid } from './errors';
import { type Filter, filterOf } from './filter';
import type { Input } from './input';
import { parseQuery } from './query';
import {
  cursorOf,
  demandRead,
  logRanges,
  offsetsOf,
  parseCursor,
  partitionsOf,
  type Range,
  spanOf,
  topicIdOf,
} from './ranges';
import { Meter, scan } from './scan';
import { previousOf, recordAt } from './search';

/** For one partition of one page, so that a long run of aborted records does not hold the page up. */
const PAGE_BUDGET_BYTES = 32 * 1024 * 1024;
/** How far back the earlier states of change events are looked for. */
const PAGE_STATES_BYTES = 8 * 1024 * 1024;
const TAIL_STATES_BYTES = 1024 * 1024;
const TAIL_INTERVAL_MS = 200;
const TAIL_RECORDS_MAX = 200;
const TAIL_IDLE_ROUNDS = 15;

interface PageOptions {
  readonly isBackward: boolean;
  readonly showHidden: boolean;
  readonly limit: number;
  readonly filter: Filter;
  readonly decoder: Decoder;
}

/**
 * Merges the partitions by time, and shrinks the ranges by what it returns. It holds one page and one response at a
 * time, however many partitions there are.
 */
async function readPage(
  context: Context,
  ranges: readonly Range[],
  options: PageOptions,
  problems: string[],
): Promise<{ records: RecordRow[]; hiddenCount: number }> {
  const { decoder, filter, isBackward, limit, showHidden } = options;
  const page: { rank: number; row: RecordRow; range: Range; hiddenBefore: number }[] = [];
  /** For each range, the first record that did not get into the page. */
  const firstLeft = new Map<Range, { offset: number; hiddenBefore: number }>();
  const rests = new Map<Range, { rest: Range; meter: Meter }>();
  let pageBytes = 0;
  for (const range of ranges) {
    const [rest, meter] = [{ ...range }, new Meter()];
    rests.set(range, { rest, meter });
    const expected = page.length < limit ? limit + 1 : Math.ceil((2 * limit) / ranges.length);
    const isExhausted = (): boolean => meter.bytes > PAGE_BUDGET_BYTES;
    // Timestamps need not grow with offsets. The rank does, so that a page takes a run without holes from each partition.
    let rank = Number.NEGATIVE_INFINITY;
    try {
      for await (const record of scan(
        context,
        rest,
        {
          isBackward,
          showHidden,
          expected,
          isExhausted,
          prefilter: filter.prefilter,
          mayMatch: filter.mayMatch,
        },
        meter,
      )) {
        if (!(await filter.matches(record))) continue;
        rank = Math.max(rank, isBackward ? -record.timestamp : record.timestamp);
        const at = page.findLastIndex((entry) => entry.rank <= rank) + 1;
        if (at === limit) {
          firstLeft.set(range, { offset: record.offset, hiddenBefore: meter.hidden });
          break;
        }
        page.splice(at, 0, { rank, row: await decoder.row(record), range, hiddenBefore: meter.hidden });
        pageBytes += heapBytesOf(page[at]!.row);
        const dropped = page.length > limit ? page.pop()! : null;
        if (dropped !== null) pageBytes -= heapBytesOf(dropped.row);
        if (dropped !== null)
          firstLeft.set(dropped.range, { offset: dropped.row.offset, hiddenBefore: dropped.hiddenBefore });
        await context.memory.reserve('records', pageBytes);
      }
    } catch (error) {
      if (codeOf(error) === null || codeOf(error) === 'forbidden' || codeOf(error) === 'busy') throw error;
      problems.push(
        `${(error as Error).message}; offsets ${rest.startOffset} to ${rest.endOffset - 1} are not shown.`,
      );
      rest.endOffset = rest.startOffset;
      await context.pause();
    }
  }
  let hiddenCount = 0;
  for (const [range, { meter, rest }] of rests) {
    const left = firstLeft.get(range);
    hiddenCount += left?.hiddenBefore ?? meter.hidden;
    if (left === undefined) Object.assign(range, rest);
    else if (isBackward) range.endOffset = left.offset + 1;
    else range.startOffset = left.offset;
  }
  return { records: page.map(({ row }) => row), hiddenCount };
}

export async function selectedLogs(input: Input, context: Context, problems: string[]): Promise<Range[]> {
  const topic = input.name('topic');
  demandRead(context, topic);
  return logRanges(context, await partitionsOf(context, topic, input.partitions()), problems);
}

const endsOf = (logs: readonly Range[]): Range[] =>
  logs.map((log) => ({ ...log, startOffset: log.endOffset }));

export async function readRecords(input: Input, context: Context): Promise<RecordPage> {
  const order = input.fields.order ?? 'newest';
  if (order !== 'newest' && order !== 'oldest') throw invalid('order: expected newest or oldest');
  const isBackward = order === 'newest';
  const point = input.point('position', context.nowMs, isBackward ? 'end' : 'start');
  const limit = input.integer('limit', { min: 1, max: 500, otherwise: 100 });
  const problems: string[] = [];
  const logs = await selectedLogs(input, context, problems);
  const offsets = await offsetsOf(context, logs, point);
  const fromPosition = (log: Range, at: number): Range => {
    if (!isBackward) return { ...log, startOffset: offsets[at]! };
    // The offset for a time is that of the first later record.
    return { ...log, endOffset: Math.min(log.endOffset, offsets[at]! + (point.kind === 'time' ? 0 : 1)) };
  };
  const ranges = input.has('cursor') ? parseCursor(input, context).ranges : logs.map(fromPosition);
  const options = {
    isBackward,
    limit,
    showHidden: input.flag('showHidden'),
    filter: { matches: () => true },
    decoder: new Decoder(context, input),
  };
  const page = await readPage(context, ranges, options, problems);
  await addEarlierStates(page.records, options.decoder, PAGE_STATES_BYTES, context);
  const rest = ranges.filter(({ endOffset, startOffset }) => startOffset < endOffset);
  return {
    ...page,
    next: rest.length === 0 ? null : cursorOf(rest),
    tailCursor: cursorOf(endsOf(logs), 0, topicIdOf(context, input.name('topic'))),
    problems,
  };
}

export async function readRecord(input: Input, context: Context): Promise<RecordDetail> {
  const record = await recordAt(input, context);
  const { batch, offset } = record;
  const { memory } = context;
  // The size of a decoded record is unknown, and the view cuts what is longer.
  await memory.reserve('text', TEXT_FACTOR * Math.min(memory.textLengthMax, 4 * DETAIL.length));
  const id = producerIdOf(batch, 0);
  const baseSequence = baseSequenceOf(batch, 0);
  const sequence = baseSequence < 0 ? -1 : (baseSequence + offset - baseOffsetOf(batch, 0)) % 2 ** 31;
  return {
    ...(await new Decoder(context, input).row(record, DETAIL, () => previousOf(record, context))),
    resendDenial: denialOf(context, 'Write', 'topic', record.topic),
    batch: {
      baseOffset: baseOffsetOf(batch, 0),
      lastOffset: nextOffsetOf(batch, 0) - 1,
      recordCount: recordCountOf(batch, 0),
      sizeBytes: batch.length,
      compression: Object.keys(CompressionCode)[compressionOf(batch, 0)]!,
      timestampType: isLogAppendTime(batch, 0) ? 'LogAppendTime' : 'CreateTime',
      leaderEpoch: leaderEpochOf(batch, 0),
      producer:
        id < 0
          ? null
          : { id, epoch: producerEpochOf(batch, 0), sequence, isTransactional: isTransactional(batch, 0) },
    },
  };
}

const stateOf = (logs: readonly Range[], problems: string[]): NonNullable<TailLine['logs']> => ({
  startOffsets: Object.fromEntries(
    logs.filter(({ startOffset }) => startOffset > 0).map((log) => [log.partition, log.startOffset]),
  ),
  problems,
});

/** Each round sends the newest records since the last one and skips the rest, so nothing is buffered for a slow page. */
export async function* tail(input: Input, context: Context): AsyncGenerator<TailLine | string> {
  const terms = parseQuery(input.has('query') ? input.text('query') : '');
  const topic = input.name('topic');
  const isPaused = input.flag('isPaused');
  const { ranges: start, topicId } = input.has('cursor')
    ? parseCursor(input, context)
    : { ranges: await selectedLogs(input, context, []), topicId: topicIdOf(context, topic) };
  const positions = new Map(endsOf(start).map((range) => [range.partition, range]));
  let sentState = JSON.stringify(stateOf([], []));
  for (let round = 0; ; round++) {
    const unavailable: string[] = [];
    const logs = await selectedLogs(input, context, unavailable);
    const state = stateOf(logs, unavailable);
    const hasChanged = JSON.stringify(state) !== sentState;
    sentState = JSON.stringify(state);
    const ranges = logs.map((log) => {
      const position = positions.get(log.partition)?.endOffset ?? 0;
      if (topicId !== topicIdOf(context, topic) || position > log.endOffset)
        throw new ConsoleError('conflict', `The records of topic ${topic} have been replaced`);
      return { ...log, startOffset: isPaused ? log.endOffset : Math.max(position, log.startOffset) };
    });
    const hasNews = spanOf(ranges) > 0;
    const decoder = new Decoder(context, input);
    const options = {
      isBackward: true,
      limit: TAIL_RECORDS_MAX,
      showHidden: input.flag('showHidden'),
      filter: filterOf(terms, decoder, [topic], context),
      decoder,
    };
    const problems: string[] = [];
    const { records } = await readPage(context, ranges, options, problems);
    if (problems.length > 0) throw new ConsoleError('unavailable', problems[0]!);
    await addEarlierStates(records, decoder, TAIL_STATES_BYTES, context);
    for (const end of endsOf(logs)) positions.set(end.partition, end);
    const missed = options.filter.problems?.() ?? [];
    if (hasNews || hasChanged)
      yield {
        ...(hasChanged && { logs: state }),
        ...(missed.length > 0 ? { problems: missed } : {}),
        records: records.splice(0).reverse(),
        skipped: spanOf(ranges),
        cursor: cursorOf([...positions.values()], 0, topicId),
      };
    else if (round % TAIL_IDLE_ROUNDS === 0) yield '\n';
    await context.pause(TAIL_INTERVAL_MS);
  }
}
