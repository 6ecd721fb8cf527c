/** Random logs as plain data, and what each of them means. The model shares no code with the broker. */
import { buildBatch, buildEndMarker } from '../../protocol/batch';
import type { SeededRandom } from '../sim/random';

export interface HistoryRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

export interface HistoryBatch {
  readonly kind: 'plain' | 'transactional' | 'commit' | 'abort';
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  /** Empty for a marker. */
  readonly records: readonly HistoryRecord[];
}

export type History = readonly HistoryBatch[];

export const KEY_COUNT = 8;

export const endOf = (history: History): number => history.at(-1)?.nextOffset ?? 0;
export const isMarker = ({ kind }: Pick<HistoryBatch, 'kind'>): boolean =>
  kind === 'commit' || kind === 'abort';

/** Interleaves an idempotent producer with three transactional ones. The last has no sequences, like a coordinator. */
export function randomHistory(random: SeededRandom, length: number): History {
  const producers = [0, 1, 2, 3].map((id) => ({ id, epoch: 0, sequence: 0, isOpen: false }));
  const history: HistoryBatch[] = [];
  while (history.length < length) {
    const producer = random.pick(producers);
    const ends = producer.id > 0 && random.chance(producer.isOpen ? 0.6 : 0.1);
    if ((ends || !producer.isOpen) && random.chance(0.2))
      Object.assign(producer, { epoch: producer.epoch + 1, sequence: 0 });
    const baseOffset = endOf(history);
    const records = Array.from({ length: ends ? 0 : 1 + random.below(3) }, (_, at) => ({
      offset: baseOffset + at,
      key: String(random.below(KEY_COUNT)),
      value: random.chance(0.2) ? null : String(baseOffset + at),
    }));
    const dataKind = producer.id === 0 ? 'plain' : 'transactional';
    const kind = ends ? random.pick(['commit', 'abort'] as const) : dataKind;
    history.push({
      kind,
      baseOffset,
      nextOffset: baseOffset + Math.max(1, records.length),
      producerId: producer.id,
      producerEpoch: producer.epoch,
      baseSequence: ends || producer.id === 3 ? -1 : producer.sequence,
      records,
    });
    producer.sequence += records.length;
    producer.isOpen = kind === 'transactional';
  }
  return history;
}

/** Each word is a batch: `a=1`, the tombstone `a=`, `7:a=1` in a transaction of producer 7, `7:commit` or `7:abort`. */
export function historyOf(text: string): History {
  return text.split(' ').map((word, offset) => {
    const [, producer, key, value] = /^(?:(\d+):)?(\w+)(?:=(\w*))?$/.exec(word)!;
    const dataKind = producer === undefined ? 'plain' : 'transactional';
    return {
      kind: value === undefined ? (key as 'commit' | 'abort') : dataKind,
      baseOffset: offset,
      nextOffset: offset + 1,
      producerId: Number(producer ?? -1),
      producerEpoch: producer === undefined ? -1 : 0,
      baseSequence: -1,
      records: value === undefined ? [] : [{ offset, key: key!, value: value || null }],
    };
  });
}

const asText = ({ key, value }: HistoryRecord): { key: Buffer | null; value: Buffer | null } => ({
  key: Buffer.from(key),
  value: value === null ? null : Buffer.from(value),
});

export function encodeBatch(batch: HistoryBatch, timestamp: number, encodeRecord = asText): Buffer {
  const { baseOffset, baseSequence, kind, producerEpoch, producerId } = batch;
  const header = { baseOffset, producerId, producerEpoch };
  if (isMarker(batch))
    return buildEndMarker({
      ...header,
      isCommit: kind === 'commit',
      coordinatorEpoch: 0,
      timestampMs: timestamp,
    });
  const records = batch.records.map((record) => ({ timestamp, ...encodeRecord(record) }));
  return buildBatch({ ...header, baseSequence, isTransactional: kind === 'transactional', records });
}

/** Adds a commit marker for each open transaction. */
export function completed(history: History): History {
  const open = producersOf(history).filter(({ transactionStartOffset }) => transactionStartOffset >= 0);
  const markers = open.map(({ producerEpoch, producerId }, at): HistoryBatch => {
    const baseOffset = endOf(history) + at;
    return {
      kind: 'commit',
      baseOffset,
      nextOffset: baseOffset + 1,
      producerId,
      producerEpoch,
      baseSequence: -1,
      records: [],
    };
  });
  return [...history, ...markers];
}

/** A transactional batch is committed if the next marker of its producer is a commit marker. */
export const committedRecordsOf = (history: History): HistoryRecord[] =>
  history.flatMap(({ kind, producerId, records }, at) => {
    const marker = history.slice(at).find((later) => later.producerId === producerId && isMarker(later));
    return kind === 'plain' || marker?.kind === 'commit' ? records : [];
  });

export const tableOf = (records: readonly Omit<HistoryRecord, 'offset'>[]): Record<string, string | null> =>
  Object.fromEntries(
    [...new Map(records.map(({ key, value }) => [key, value]))].filter(([, value]) => value !== null),
  );

/** In ascending order of ids. */
export function producersOf(history: History) {
  const ids = [...new Set(history.map(({ producerId }) => producerId))].filter((id) => id >= 0);
  return ids
    .sort((one, other) => one - other)
    .map((producerId) => {
      const own = history.filter((batch) => batch.producerId === producerId);
      const { producerEpoch } = own.at(-1)!;
      const last = own.findLast((batch) => batch.producerEpoch === producerEpoch && batch.baseSequence >= 0);
      const open = own.slice(own.findLastIndex(isMarker) + 1).find(({ kind }) => kind === 'transactional');
      return {
        producerId,
        producerEpoch,
        lastSequence: last === undefined ? -1 : last.baseSequence + last.nextOffset - last.baseOffset - 1,
        transactionStartOffset: open?.baseOffset ?? -1,
      };
    });
}

export function lastStableOffsetOf(history: History, startOffset: number): number {
  const open = producersOf(history).map(({ transactionStartOffset }) => transactionStartOffset);
  return Math.max(startOffset, Math.min(endOf(history), ...open.filter((offset) => offset >= 0)));
}
