/** Judges answers of a log against the model: exact bytes, whole batches, right bounds. */
import { CorruptEntryError, OffsetOutOfRangeError } from '../../../storage/errors';
import type { LogEntry, ReadResult, StoredLog } from '../../../storage/types';
import { check } from '../violation';
import { differenceOf, isBatch, type ModelLog, name } from './model';

export interface ReadRequest {
  readonly offset: number;
  readonly endOffset: number;
  readonly sizeBytesMax: number;
  readonly atLeastOne: boolean;
}

/**
 * The state at the time of a question. An answer may come after a change, and is
 * judged only where both states agree.
 */
export interface Requested {
  readonly model: ModelLog;
  readonly truncationCount: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Segments may be removed between question and answer. */
  readonly log: StoredLog;
  /** The entries that the log showed then, by index - 1; null where compaction removed one. */
  readonly view: readonly (LogEntry | null)[];
  /** Number of states of the compacted segments up to then. */
  readonly stateCount: number;
}

export function request(model: ModelLog, log: StoredLog): Requested {
  const { truncationCount, startOffset, endOffset } = model;
  const view = viewOf(model, log);
  const { stateCount } = model.content;
  return { model, truncationCount, startOffset, endOffset, log, view, stateCount };
}

/**
 * What the log showed at each state since the question. Compaction may replace segments between a read
 * and its answer, or while the caller keeps the answer: it must match one of the states, not
 * necessarily the first or the last.
 */
function* viewsSince({ model, log, view, stateCount }: Requested): Generator<readonly (LogEntry | null)[]> {
  yield view;
  if (model.isCompacted) yield* model.content.viewsSince(stateCount, model, log);
}

/** Compaction replaced a segment since the question was asked. */
function isSwapped({ model, log, view }: Requested): boolean {
  return model.isCompacted && viewOf(model, log).some((entry, at) => at < view.length && entry !== view[at]);
}

const isUnchanged = ({ model, truncationCount, startOffset }: Requested): boolean =>
  model.truncationCount === truncationCount && model.startOffset === startOffset && model.deletion === null;

/** Batches from the one that contains `offset` on, as far as they end at or below `endOffset`. */
export function expectedBatches(
  { model, view }: Pick<Requested, 'model' | 'view'>,
  offset: number,
  endOffset: number,
): LogEntry[] {
  const batches: LogEntry[] = [];
  for (let at = positionOf(model.entries, offset); at < view.length; at++) {
    const entry = view[at];
    if (entry === null || entry === undefined) continue;
    if (entry.nextOffset > endOffset) break;
    if (isBatch(entry)) batches.push(entry);
  }
  return batches;
}

export function viewOf(model: ModelLog, log: StoredLog): readonly (LogEntry | null)[] {
  return model.isCompacted ? model.content.view(model, log) : model.entries;
}

/** What a read must have found: compactions between question and answer may show or not. */
export function fitting(
  requested: Requested,
  request: ReadRequest,
  expected: readonly LogEntry[],
  result: ReadResult | null,
): readonly LogEntry[] {
  const { model } = requested;
  if (!model.isCompacted || result === null || model.deletion !== null) return expected;
  let candidate = expected;
  for (const view of viewsSince(requested)) {
    if (view !== requested.view)
      candidate = expectedBatches({ model, view }, request.offset, request.endOffset);
    const { reason, count } = compareBatches(candidate, result.buffers, result.sizeBytes);
    if (reason === null && (count > 0 || mayBeEmpty(request, candidate))) return candidate;
  }
  return candidate;
}

/** There is no batch, or no room for the first one. */
const mayBeEmpty = ({ atLeastOne, sizeBytesMax }: ReadRequest, [first]: readonly LogEntry[]): boolean =>
  first === undefined || (!atLeastOne && first.bytes.length > sizeBytesMax);

/** Position of the first entry whose span ends after `offset`. */
function positionOf(entries: readonly LogEntry[], offset: number): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (entries[middle]!.nextOffset > offset) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The caller releases the result. `isFaulty`: reads may fail, because the run injects such faults. */
export function verifyRead(
  requested: Requested,
  request: ReadRequest,
  expected: readonly LogEntry[],
  error: Error | null,
  result: ReadResult,
  isFaulty: boolean,
): void {
  const { model } = requested;
  const title = (): string =>
    `${name(model.key)}: read [${request.offset}, ${request.endOffset}) of ${request.sizeBytesMax} bytes`;
  if (error !== null) {
    if (isExcused(requested, error, isFaulty)) return;
    const isOutside = request.offset < requested.startOffset || request.offset > requested.endOffset;
    check(error instanceof OffsetOutOfRangeError && isOutside, () => `${title()}: ${error.message}`);
    return;
  }
  const isInside = request.offset >= requested.startOffset && request.offset <= requested.endOffset;
  if (isUnchanged(requested)) check(isInside, () => `${title()}: answered outside the log`);
  const mismatch = compareBatches(expected, result.buffers, result.sizeBytes);
  const isChecked = requested.truncationCount === model.truncationCount && model.deletion === null;
  if (isChecked) {
    check(mismatch.reason === null, () => `${title()}: ${mismatch.reason}`);
    // A damaged length may make the first batch seem too large
    // for the answer: then only `atLeastOne` gets the error.
    if (!mayBeEmpty(request, expected) && (request.atLeastOne || !model.isDamaged)) {
      check(mismatch.count > 0, () => `${title()}: nothing, expected at least one batch`);
    }
    const isWithin = result.sizeBytes <= request.sizeBytesMax || (mismatch.count === 1 && request.atLeastOne);
    check(isWithin, () => `${title()}: ${result.sizeBytes} bytes in ${mismatch.count} batches`);
  }
}

interface Comparison {
  readonly reason: string | null;
  readonly count: number;
}

/** Whether the buffers, joined, are the first of the expected batches, whole. */
function compareBatches(
  expected: readonly LogEntry[],
  buffers: readonly Buffer[],
  sizeBytes: number,
): Comparison {
  const joined = buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers);
  if (joined.length !== sizeBytes)
    return { reason: `says ${sizeBytes} bytes, has ${joined.length}`, count: 0 };
  let at = 0;
  let count = 0;
  while (at < joined.length) {
    const entry = expected[count];
    if (entry === undefined) return { reason: `${joined.length - at} bytes too many`, count };
    const end = at + entry.bytes.length;
    if (end > joined.length) return { reason: `batch at ${entry.baseOffset} is cut`, count };
    if (joined.compare(entry.bytes, 0, entry.bytes.length, at, end) !== 0) {
      const first = entry.bytes.findIndex((byte, number) => joined[at + number] !== byte);
      const location = `batch at ${entry.baseOffset} (index ${entry.index})`;
      return { reason: `${location} has other bytes from byte ${first} on`, count };
    }
    at = end;
    count++;
  }
  return { reason: null, count };
}

export function checkEntries(
  requested: Requested,
  fromIndex: number,
  error: Error | null,
  entries: readonly LogEntry[],
  isFaulty: boolean,
  batchSizeBytesMax = Number.POSITIVE_INFINITY,
): void {
  const { model } = requested;
  const title = (): string => `${name(model.key)}: entries from ${fromIndex}`;
  if (requested.truncationCount !== model.truncationCount || model.deletion !== null) return;
  if (error !== null) {
    const isFreed = error instanceof OffsetOutOfRangeError && fromIndex < requested.log.firstIndex;
    if (isFreed || isExcused(requested, error, isFaulty)) return;
    check(false, () => `${title()}: ${error.message}`);
  }
  if (fromIndex <= model.lastIndex) check(entries.length > 0, () => `${title()}: nothing`);
  let wrong: string | null = null;
  for (const view of viewsSince(requested)) {
    const reason = wrongEntry(view, fromIndex, entries, batchSizeBytesMax);
    if (reason === null) return;
    wrong ??= reason;
  }
  check(false, () => `${title()}: ${wrong}`);
}

/** The error in entries that should be those of `view` from `fromIndex` on, or null. */
function wrongEntry(
  view: readonly (LogEntry | null)[],
  fromIndex: number,
  entries: readonly LogEntry[],
  batchSizeBytesMax: number,
): string | null {
  let at = fromIndex - 1;
  for (const entry of entries) {
    while (view[at] === null) at++;
    const expected = view[at++];
    if (expected === undefined || expected === null) return 'more than the log has';
    const isCut = isBatch(expected) && expected.bytes.length > batchSizeBytesMax;
    const wanted = isCut ? { ...expected, bytes: expected.bytes.subarray(0, batchSizeBytesMax) } : expected;
    const difference = differenceOf(wanted, entry);
    if (difference !== null) return `entry ${expected.index}: ${difference}`;
  }
  return null;
}

export function verifyBatch(
  requested: Requested,
  title: string,
  expected: LogEntry | undefined,
  error: Error | null,
  bytes: Buffer | null,
  isFaulty: boolean,
): void {
  if (!isUnchanged(requested) || isSwapped(requested)) return;
  if (error !== null) {
    if (isExcused(requested, error, isFaulty)) return;
    check(false, () => `${name(requested.model.key)}: ${title}: ${error.message}`);
  }
  const isSame = expected === undefined ? bytes === null : bytes !== null && expected.bytes.equals(bytes);
  check(isSame, () => {
    const actual = bytes === null ? 'nothing' : `the batch at ${Number(bytes.readBigInt64BE(0))}`;
    const wanted = expected === undefined ? 'nothing' : `the batch at ${expected.baseOffset}`;
    return `${name(requested.model.key)}: ${title}: ${actual}, expected ${wanted}`;
  });
}

/** Errors that a correct engine may return here. */
function isExcused(requested: Requested, error: Error, isFaulty: boolean): boolean {
  if (requested.model.isDamaged && error instanceof CorruptEntryError) return true;
  if (isFaulty && 'code' in error && (error.code === 'EIO' || error.code === 'STORAGE_FAILED')) return true;
  if (isFaulty && error.message.includes('EIO before the file was closed')) return true;
  return !isUnchanged(requested) && error instanceof OffsetOutOfRangeError;
}

/** Checks what a log knows without reading: bounds, terms, sizes. */
export function verifyShape(model: ModelLog, stored: StoredLog): void {
  const title = name(model.key);
  check(stored.lastIndex === model.lastIndex, () => {
    return `${title}: last index ${stored.lastIndex}, expected ${model.lastIndex}`;
  });
  check(stored.endOffset === model.endOffset, () => {
    return `${title}: end offset ${stored.endOffset}, expected ${model.endOffset}`;
  });
  check(stored.startOffset === model.startOffset, () => {
    return `${title}: start offset ${stored.startOffset}, expected ${model.startOffset}`;
  });
  const { firstIndex } = stored;
  check(firstIndex >= model.firstIndexSeen, () => {
    return `${title}: first index went back from ${model.firstIndexSeen} to ${firstIndex}`;
  });
  model.firstIndexSeen = firstIndex;
  const spokenFor = stored.savedState?.index ?? 0;
  check(model.hasCutState || firstIndex - 1 <= spokenFor, () => {
    return `${title}: first index ${firstIndex}, but the state is of ${spokenFor}: what lies between is forgotten`;
  });
  const firstNeeded = model.entries.findIndex(
    (entry) => isBatch(entry) && entry.nextOffset > model.startOffset,
  );
  check(firstNeeded < 0 || firstIndex <= firstNeeded + 1, () => {
    return `${title}: first index ${firstIndex} is behind the start offset ${model.startOffset}`;
  });
  verifyTerms(model, stored);
  verifySize(model, stored);
}

function verifyTerms(model: ModelLog, stored: StoredLog): void {
  const title = name(model.key);
  const lastTerm = model.termAt(model.lastIndex);
  check(stored.lastTerm === lastTerm, () => `${title}: last term ${stored.lastTerm}, expected ${lastTerm}`);
  check(stored.termAt(0) === 0, () => `${title}: term at 0 is ${stored.termAt(0)}`);
  check(stored.termAt(stored.lastIndex + 1) === undefined, () => `${title}: a term beyond the end`);
  let epochAt = 0;
  let previousTerm = -1;
  for (let index = stored.firstIndex; index <= stored.lastIndex; index++) {
    const { term, baseOffset } = model.entries[index - 1]!;
    check(stored.termAt(index) === term, () => {
      return `${title}: term at ${index} is ${stored.termAt(index)}, expected ${term}`;
    });
    if (term === previousTerm) continue;
    previousTerm = term;
    while (epochAt < stored.epochs.length && stored.epochs[epochAt]!.epoch < term) epochAt++;
    const epoch = stored.epochs[epochAt];
    check(epoch !== undefined && epoch.epoch === term, () => `${title}: epoch ${term} is missing`);
    if (index === stored.firstIndex) continue;
    check(epoch.startIndex === index && epoch.startOffset === baseOffset, () => {
      return `${title}: epoch ${term} starts at ${epoch.startIndex}/${epoch.startOffset}, expected ${index}/${baseOffset}`;
    });
  }
  const lastEpoch = stored.epochs.at(-1)?.epoch ?? 0;
  const isOnlyPast = stored.lastIndex < stored.firstIndex;
  check(
    isOnlyPast || lastEpoch === stored.lastTerm,
    () => `${title}: last epoch ${lastEpoch}, term ${stored.lastTerm}`,
  );
}

/** The size lies between the bytes above the start offset and the bytes of all entries that still exist. */
function verifySize(model: ModelLog, stored: StoredLog): void {
  let least = 0;
  let most = 0;
  const view = viewOf(model, stored);
  for (let index = stored.firstIndex; index <= stored.lastIndex; index++) {
    const entry = view[index - 1];
    if (entry === null || entry === undefined || !isBatch(entry)) continue;
    most += entry.bytes.length;
    if (entry.nextOffset > model.startOffset) least += entry.bytes.length;
  }
  check(stored.sizeBytes >= least && stored.sizeBytes <= most, () => {
    return `${name(model.key)}: ${stored.sizeBytes} bytes, expected ${least} to ${most}`;
  });
}
