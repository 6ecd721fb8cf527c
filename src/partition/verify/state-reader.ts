/** Reads the pages about the transactions, producers and keys of a replica on this broker. */
import {
  batchEnd,
  batchPositions,
  type Codecs,
  decompressSteps,
  HeldRecords,
  isControl,
  isTransactional,
  nextOffsetOf,
  RecordCursor,
  recordCountOf,
  type Step,
} from '../../../protocol/batch';
import { EntryKind, hashInto, type LogEntry, OffsetOutOfRangeError, type ReadResult } from '../../../storage';
import type { Host } from '../../host/host';
import { infoOf } from '../producers/producer-entry';
import { decodeProducerExpiry } from '../producers/producer-snapshot';
import type { PartitionReplica } from '../replica/partition';
import { resultOf } from '../steps';
import { ENTRIES_PER_PAGE, READ_SIZE_BYTES, RECORDS_PER_PAGE, RECORDS_PER_STEP } from './checksums';
import {
  CHANGING,
  KeyRow,
  type NoPage,
  type ProducerChange,
  type StateKind,
  type StatePage,
  type StatePages,
  type StateQuery,
  unavailable,
} from './pages';
import { abortedFinder, checkAbortedOrder, checkMarkers } from './transactions';

const PRODUCERS_PER_PAGE = 1_024;

type Content<Kind extends StateKind> = (StatePages[Kind]['page'] & { readBytes: number }) | NoPage;

const briefly = (reason: string): NoPage => ({ ...unavailable(reason), isBrief: true });
const SHRINKING = briefly('retention or compaction keeps removing what is being read');

export class StateReader {
  readonly #host: Pick<Host, 'codecs' | 'monotonic'>;
  /** A replica gets another producer state whenever its log is opened or replaced. */
  readonly #openings = new WeakMap<object, string>();
  #openingCount = 0;

  constructor(host: Pick<Host, 'codecs' | 'monotonic'>) {
    this.#host = host;
  }

  /** Throws the errors of reading and decoding the log. */
  *page(replica: PartitionReplica, query: StateQuery): Generator<Step, StatePage | NoPage> {
    const { log, membership, producers } = replica;
    if (membership.isOpening) return CHANGING;
    if (membership.appliedIndex > log.lastIndex) return briefly('its disk lacks committed entries');
    if (replica.isProvisional) return briefly('it is catching up after a copy');
    const content = yield* this.#content(replica, query);
    if ('failure' in content) return content;
    if (replica.producers !== producers) return CHANGING;
    if (!this.#openings.has(producers))
      this.#openings.set(producers, `${this.#host.monotonic.nowMs()}/${++this.#openingCount}`);
    const position = {
      opening: this.#openings.get(producers)!,
      appliedIndex: membership.appliedIndex,
      startOffset: replica.startOffset,
      compactedOffset: log.compacted.nextOffset,
      lastStableOffset: replica.lastStableOffset,
      highWatermark: replica.highWatermark,
    };
    return { ...content, position };
  }

  *#content(replica: PartitionReplica, query: StateQuery): Generator<Step, Content<StateKind>> {
    try {
      switch (query.kind) {
        case 'transactions':
          return yield* transactionsPage(replica, query);
        case 'producers':
          return producersPage(replica, query.fromId);
        case 'changes':
          return yield* changesPage(replica, query.fromIndex);
        case 'keys':
          return yield* keysPage(replica, query.fromOffset, this.#host.codecs);
      }
    } catch (error) {
      if (error instanceof OffsetOutOfRangeError) return SHRINKING;
      throw error;
    }
  }
}

/**
 * Copies of the first batches in a range that have records. The replica still has them when this returns, and so it
 * still lists their aborted transactions. Null if it may not.
 */
function* readBatches(replica: PartitionReplica, fromOffset: number, limitOffset: number) {
  const { log } = replica;
  const { rewriteCount } = log;
  const offset = Math.max(fromOffset, log.startOffset);
  let bytes = Buffer.alloc(0);
  if (offset < limitOffset) {
    const request = { offset, endOffset: limitOffset, sizeBytesMax: READ_SIZE_BYTES, atLeastOne: true };
    const result = yield* resultOf<ReadResult>((done) => log.read(request, done));
    bytes = Buffer.concat(result.buffers);
    result.release();
  }
  if (log.rewriteCount !== rewriteCount || log.startOffset > offset) return null;
  const batches: Buffer[] = [];
  let endOffset = limitOffset;
  for (const at of batchPositions(bytes)) {
    if (batches.length === ENTRIES_PER_PAGE) break;
    endOffset = nextOffsetOf(bytes, at);
    if (recordCountOf(bytes, at) > 0) batches.push(bytes.subarray(at, batchEnd(bytes, at)));
  }
  const aborted = replica.producers.abortedBetween(offset, endOffset);
  return { batches, aborted, endOffset, readBytes: bytes.length };
}

function* transactionsPage(
  replica: PartitionReplica,
  { fromOffset, isPlain }: StatePages['transactions']['query'],
): Generator<Step, Content<'transactions'>> {
  const { highWatermark, producers, startOffset } = replica;
  const list = producers.inspect().aborted;
  const contradiction = fromOffset === 0 ? checkAbortedOrder(list, startOffset) : null;
  if (contradiction !== null || (isPlain && list.length === 0))
    return { items: [], endOffset: highWatermark, contradiction, readBytes: 0 };
  const read = yield* readBatches(replica, fromOffset, highWatermark);
  if (read === null) return SHRINKING;
  const { aborted, batches, endOffset, readBytes } = read;
  const infos = batches
    .filter((batch) => isTransactional(batch, 0))
    .flatMap((batch) => infoOf(batch, 0) ?? []);
  const { table } = producers.inspect();
  const openOffsetOf = (producerId: number): number => table.get(producerId)?.transactionFirstOffset ?? -1;
  return { ...checkMarkers(infos, endOffset, aborted, openOffsetOf), endOffset, readBytes };
}

function producersPage({ producers }: PartitionReplica, fromId: number): Content<'producers'> {
  const all = producers.inspect().table.slice(fromId, PRODUCERS_PER_PAGE + 1);
  const entries = all
    .slice(0, PRODUCERS_PER_PAGE)
    .map((entry) => ({ ...entry, batches: entry.batches.slice(-1) }));
  return { entries, endId: all[PRODUCERS_PER_PAGE]?.producerId ?? null, readBytes: 0 };
}

function* changesPage({ log }: PartitionReplica, fromIndex: number): Generator<Step, Content<'changes'>> {
  const read = yield* resultOf<readonly LogEntry[]>((done) =>
    log.readEntries(fromIndex, READ_SIZE_BYTES, done),
  );
  if (fromIndex <= log.compacted.index || read.length === 0)
    return unavailable('it has removed entries that another replica had not applied yet');
  const entries = read.slice(0, ENTRIES_PER_PAGE);
  const changes = entries.flatMap(({ bytes, index, kind }): ProducerChange[] => {
    if (kind === EntryKind.producerExpiry) return [[index, decodeProducerExpiry(bytes)]];
    const info = kind === EntryKind.batch ? infoOf(bytes, 0) : null;
    return info === null ? [] : [[index, info]];
  });
  const readBytes = read.reduce((sum, { bytes }) => sum + bytes.length, 0);
  return { changes, endIndex: entries.at(-1)!.index + 1, readBytes };
}

function* keysPage(
  replica: PartitionReplica,
  fromOffset: number,
  codecs: Codecs | null,
): Generator<Step, Content<'keys'>> {
  const { lastStableOffset } = replica;
  if (lastStableOffset <= fromOffset)
    return briefly(`its last stable offset is behind, at ${lastStableOffset}`);
  const read = yield* readBatches(replica, fromOffset, lastStableOffset);
  if (read === null) return SHRINKING;
  const abortedOf = abortedFinder(read.aborted);
  const rows = Buffer.alloc(RECORDS_PER_PAGE * KeyRow.sizeBytes);
  const hash = new Int32Array(KeyRow.hashSizeBytes / 4);
  const cursor = new RecordCursor();
  const held = new HeldRecords();
  let at = 0;
  let count = 0;
  const pageUpTo = (endOffset: number) => ({
    rows: rows.toString('base64', 0, at),
    endOffset,
    readBytes: read.readBytes,
  });
  for (const batch of read.batches) {
    const info = infoOf(batch, 0);
    if (isControl(batch, 0) || (info?.isTransactional === true && abortedOf(info) !== undefined)) continue;
    const plain = yield* decompressSteps(batch, codecs, held);
    if (plain !== null) yield;
    cursor.openPlain(batch, 0, plain, Number.POSITIVE_INFINITY);
    while (cursor.next()) {
      if (++count % RECORDS_PER_STEP === 0) yield;
      if (cursor.offset < fromOffset || cursor.keyLength < 0) continue;
      if (at === rows.length) return pageUpTo(cursor.offset);
      hashInto(hash, cursor.bytes, cursor.keyAt, cursor.keyLength);
      at = rows.writeDoubleBE(cursor.offset, at);
      at = rows.writeUInt8(Number(cursor.valueLength >= 0), at);
      for (const word of hash) at = rows.writeInt32BE(word, at);
    }
  }
  return pageUpTo(read.endOffset);
}
