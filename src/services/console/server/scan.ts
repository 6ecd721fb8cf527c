/**
 * Reads a range of one partition in either direction, through Fetch requests of the user and in slices of the event
 * loop. It walks batches, so gaps from compaction, markers and aborted records cost no more than their bytes.
 */
import { ErrorCode } from '../../../../protocol';
import {
  baseOffsetOf,
  borrowDecompressed,
  type CompressionCode,
  compressionOf,
  copyDecompressed,
  HEADER_SIZE_BYTES,
  nextOffsetOf,
  producerIdOf,
  RecordCursor,
} from '../../../../protocol/batch';
import { partitionName } from '../../../client/admin/offsets';
import { type Batch, fetchClassified } from '../../../client/consume/fetch-batches';
import { check } from '../../../client/errors';
import { chargedCodecs } from '../../../http/charged-codecs';
import { RejectedRequestError } from '../../../http/errors';
import { VALUE_BYTES } from '../../../http/memory';
import type { Context } from './context';
import { ConsoleError } from './errors';
import { outcomesIn } from './outcomes';
import { leaderOf, logRanges, type Range } from './ranges';
import { StoredRecord } from './stored-record';

const FETCH_SIZE_BYTES = 512 * 1024;
const DECOMPRESSED_SIZE_BYTES_MAX = 64 * 1024 * 1024;
/** Of one batch at a time; a batch with more is walked again for the rest. */
const HELD_RECORDS_MAX = 20_000;
const QUOTA_PAUSE_MS = 100;
const UNCHARGED_RECORDS_MAX = 100;
const WALKED_BYTES_PER_CLOCK_CHECK = 32 * 1024;
const TESTED_BYTES_PER_CLOCK_CHECK = 2048;

export interface ScanOptions {
  readonly isBackward: boolean;
  readonly showHidden: boolean;
  /** About how many records the caller needs; it sizes the first request. */
  readonly expected: number;
  /** For the bytes of one batch, returns a cheap test that passes at least all matching records, or null if none match. */
  readonly prefilter?:
    | ((records: Buffer) => ((start: number, end: number, cursor: RecordCursor) => boolean) | null)
    | undefined;
  /** Drops records before they are yielded, which costs far more than most tests. */
  readonly mayMatch?: ((record: StoredRecord) => boolean) | undefined;
  /** A record is valid only until the next is requested. No other request may use the context's cluster at the same time. */
  readonly isLent?: boolean;
  /** Otherwise a quota that is used up fails the scan. */
  readonly waitsForQuota?: boolean;
  /** Checked between batches, to end the scan early. */
  readonly isExhausted: () => boolean;
}

export class Meter {
  bytes = 0;
  records = 0;
  /** Aborted records and markers that were skipped. */
  hidden = 0;
}

/** Shrinks `range` as it goes: it always excludes the records that were yielded. */
export async function* scan(
  context: Context,
  range: Range,
  options: ScanOptions,
  meter: Meter,
): AsyncGenerator<StoredRecord> {
  const { expected, isBackward, isExhausted, isLent } = options;
  let span = expected;
  let sizeBytes = Math.min(FETCH_SIZE_BYTES, expected * 4096);
  let previous: Batch | undefined;
  while (range.startOffset < range.endOffset && !isExhausted()) {
    if (isLent && previous !== undefined) context.buffers.recycle(previous.bytes);
    const from = isBackward ? Math.max(range.startOffset, range.endOffset - span) : range.startOffset;
    previous = undefined;
    context.memory.release('fetch', 'batch', 'members');
    const fetched = await context.memory.retrying(() => fetchRange(context, range, from, sizeBytes));
    if (fetched === 'throttled') {
      const message = `Topic ${range.topic}, partition ${range.partition}: the quota of ${context.principal} is used up`;
      if (options.waitsForQuota !== true) throw new ConsoleError('busy', message);
      freeHeldRecords(context);
      await context.pause(QUOTA_PAUSE_MS);
      continue;
    }
    const { batches, logStartOffset } = fetched;
    previous = batches[0];
    await context.pause();
    if (logStartOffset > from) {
      range.startOffset = Math.min(logStartOffset, range.endOffset);
      continue;
    }
    const reached = batches.length === 0 ? range.endOffset : nextOffsetOf(batches.at(-1)!.bytes, 0);
    const wanted = batches.filter(({ bytes }) => baseOffsetOf(bytes, 0) < range.endOffset);
    sizeBytes = Math.min(FETCH_SIZE_BYTES, 4 * sizeBytes);
    if (isBackward && reached < range.endOffset) {
      // The response did not get to the end, so the newest records are not in it.
      span = Math.max(1, Math.min(range.endOffset - reached, Math.floor(0.9 * (reached - from))));
      continue;
    }
    for (const batch of isBackward ? wanted.reverse() : wanted) {
      yield* scanBatch(context, batch, range, options, meter);
      if (isExhausted()) return;
    }
    if (!isBackward) range.startOffset = Math.min(Math.max(range.startOffset, reached), range.endOffset);
    else {
      range.endOffset = Math.min(range.endOffset, from);
      const usedBytes = wanted.reduce((sum, { bytes }) => sum + bytes.length, 1);
      span = Math.max(1, Math.floor(span * Math.min(4, (0.85 * sizeBytes) / usedBytes)));
    }
  }
}

async function* scanBatch(
  context: Context,
  batch: Batch,
  range: Range,
  options: ScanOptions,
  meter: Meter,
): AsyncGenerator<StoredRecord> {
  const { bytes, kind } = batch;
  const { isBackward, isLent = false, mayMatch, prefilter, showHidden } = options;
  const [baseOffset, nextOffset] = [baseOffsetOf(bytes, 0), nextOffsetOf(bytes, 0)];
  const count = Math.max(0, Math.min(nextOffset, range.endOffset) - Math.max(baseOffset, range.startOffset));
  const isShown = showHidden || kind === 'record' || kind === 'open';
  if (!isShown) meter.hidden += count;
  else meter.records += Math.min(count, bytes.readInt32BE(HEADER_SIZE_BYTES - 4));
  const plain =
    isShown && compressionOf(bytes, 0) !== 0
      ? ((await decompressedHere(context, bytes, isLent)) ??
        (await context.memory.retrying(() => decompressedOnThread(context, bytes, range))))
      : null;
  meter.bytes += plain?.length ?? bytes.length;
  const heldMax = Math.min(HELD_RECORDS_MAX, 2 * Math.floor(context.memory.valuesMax / 32));
  const heldCount = Math.min(count, heldMax);
  if (isShown && heldCount > UNCHARGED_RECORDS_MAX)
    await context.memory.reserve('members', heldCount * VALUE_BYTES);
  for (let isPartial = isShown; isPartial;) {
    const isCandidate = prefilter === undefined ? () => true : prefilter(plain ?? bytes);
    if (isCandidate === null) break;
    isPartial = false;
    let held: StoredRecord[] = [];
    let testedBytes = 0;
    const cursor = new RecordCursor();
    cursor.openPlain(bytes, 0, plain, Number.POSITIVE_INFINITY);
    const walk = { cursor, range, isCandidate, checkedAt: 0 };
    for (let step = nextCandidate(walk); step !== 'end'; step = nextCandidate(walk)) {
      if (step === 'check') {
        if (context.isSliceOver()) await context.pause();
        continue;
      }
      const record = new StoredRecord(range, kind, bytes, cursor);
      const isHeld = mayMatch?.(record) ?? true;
      testedBytes += cursor.endAt - cursor.startAt;
      if (testedBytes >= TESTED_BYTES_PER_CLOCK_CHECK) {
        testedBytes = 0;
        if (context.isSliceOver()) await context.pause();
      }
      if (!isHeld || held.push(record) < heldMax) continue;
      isPartial = true;
      if (!isBackward) break;
      held = held.slice(heldMax / 2);
    }
    for (const record of isBackward ? held.reverse() : held) {
      if (isBackward) range.endOffset = record.offset;
      else range.startOffset = record.offset + 1;
      yield record;
      if (context.isSliceOver()) await context.pause();
    }
  }
  if (isBackward) range.endOffset = Math.max(range.startOffset, Math.min(range.endOffset, baseOffset));
  else range.startOffset = Math.min(range.endOffset, Math.max(range.startOffset, nextOffset));
  if (context.isSliceOver()) await context.pause();
}

interface Walk {
  readonly cursor: RecordCursor;
  readonly range: Range;
  readonly isCandidate: (start: number, end: number, cursor: RecordCursor) => boolean;
  /** The position at the last `check`. */
  checkedAt: number;
}

/** Apart from `scanBatch`, because V8 optimizes a loop far better outside a generator. `check`: look at the clock. */
function nextCandidate(walk: Walk): 'found' | 'check' | 'end' {
  const { cursor, isCandidate } = walk;
  const { endOffset, startOffset } = walk.range;
  const checkAt = walk.checkedAt + WALKED_BYTES_PER_CLOCK_CHECK;
  while (cursor.endAt < checkAt) {
    if (!cursor.next() || cursor.offset >= endOffset) return 'end';
    if (cursor.offset >= startOffset && isCandidate(cursor.startAt, cursor.endAt, cursor)) return 'found';
  }
  walk.checkedAt = cursor.endAt;
  return 'check';
}

/** The records that the scan yields are views of the result. Null if the batch is large or damaged. */
async function decompressedHere(context: Context, batch: Buffer, isLent: boolean): Promise<Buffer | null> {
  const { broker, buffers, memory } = context;
  const { hereSizeBytesMax } = broker.services.host.codecs;
  // A lent scan no longer holds the large batch that may have come before this one.
  if (isLent) memory.release('batch');
  await memory.reserve(isLent ? 'held' : 'batch', hereSizeBytesMax);
  const [code, payload] = [compressionOf(batch, 0), batch.subarray(HEADER_SIZE_BYTES)];
  try {
    if (!isLent) return copyDecompressed(code, payload, hereSizeBytesMax);
    return buffers.records.hold(borrowDecompressed(code, payload, hereSizeBytesMax));
  } catch {
    // A large record may need all memory of the request. The thread reports the error again if it is not about the size.
    if (isLent) freeHeldRecords(context);
    return null;
  }
}

function freeHeldRecords({ buffers, memory }: Context): void {
  buffers.records.free();
  memory.release('held');
}

async function decompressedOnThread(context: Context, batch: Buffer, range: Range): Promise<Buffer> {
  const { memory } = context;
  const codecs = chargedCodecs(context.broker.services.host.codecs, memory);
  const code = compressionOf(batch, 0) as CompressionCode;
  const payload = batch.subarray(HEADER_SIZE_BYTES);
  const large = await new Promise<Buffer | Error>((resolve) =>
    codecs.decompress(
      code,
      payload,
      Math.min(DECOMPRESSED_SIZE_BYTES_MAX, memory.batchSizeBytesMax),
      (error, bytes) => resolve(error ?? bytes),
    ),
  );
  if (Buffer.isBuffer(large)) return large;
  if (large instanceof RejectedRequestError) throw large;
  const offsets = `offsets ${baseOffsetOf(batch, 0)} to ${nextOffsetOf(batch, 0) - 1}`;
  throw new ConsoleError(
    'invalid',
    `${partitionName(range)}: the batch with ${offsets} cannot be shown: ${large.message}`,
  );
}

async function fetchRange(
  context: Context,
  range: Range,
  fetchOffset: number,
  maxBytes: number,
): Promise<{ batches: Batch[]; logStartOffset: number } | 'throttled'> {
  const { partition, topic } = range;
  const about = `Topic ${topic}, partition ${partition}`;
  const leaderId = leaderOf(context, range);
  if (leaderId < 0) check(ErrorCode.LEADER_NOT_AVAILABLE, about);
  const connection = await context.cluster.broker(leaderId);
  context.memory.charge('fetch', context.memory.fetchBytes);
  const data = await fetchClassified(connection, { topic, partition, offset: fetchOffset }, maxBytes);
  if (data === 'throttled') return data;
  const { batches, errorCode, logStartOffset, records } = data;
  if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
    // Retention may have passed the range, and a response with an error does not tell where the log starts.
    const [log] = await logRanges(context, [{ topic, partition }]);
    if (log !== undefined && log.startOffset > fetchOffset)
      return { batches: [], logStartOffset: log.startOffset };
  }
  check(errorCode, about);
  context.memory.charge('fetch', records.length + batches.length * VALUE_BYTES);
  if (!batches.some(({ kind }) => kind === 'open')) return { batches, logStartOffset };
  // A transaction that has ended behind an open one may have its marker beyond this response.
  const outcomeOf = await outcomesIn(
    context,
    range,
    baseOffsetOf(batches[0]!.bytes, 0),
    nextOffsetOf(batches.at(-1)!.bytes, 0),
  );
  const resolved = batches.map(({ bytes, kind }) => ({
    bytes,
    kind: kind === 'open' ? outcomeOf(producerIdOf(bytes, 0), baseOffsetOf(bytes, 0)) : kind,
  }));
  return { batches: resolved, logStartOffset };
}
