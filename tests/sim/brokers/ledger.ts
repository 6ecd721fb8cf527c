/**
 * Records what clients were told, and checks it. Every record has a unique value, so each offset that is read
 * shows which client wrote it. What one reader saw at an offset, all others must see there.
 */
import {
  baseOffsetOf,
  baseSequenceOf,
  batchPositions,
  crcOf,
  isControl,
  isCrcValid,
  nextOffsetOf,
  type PlainRecord,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
  recordsOf,
} from '../../../protocol/batch';
import { check } from '../violation';
import { CompactionModel, type SentRecord } from './compaction-model';
import { retentionMsOf, SettingsModel } from './settings-model';

/** The partition that a record was sent to. */
export interface Location {
  readonly topicId: string;
  readonly index: number;
}

/** The result of one Fetch for one partition. */
export interface Reading {
  readonly fromOffset: number;
  readonly records: Buffer;
  readonly startOffset: number;
  /** An answered DeleteRecords had deleted the records below before this request. */
  readonly startOffsetMin: number;
  readonly stableOffset: number;
  readonly highWatermark: number;
  readonly isCommittedOnly: boolean;
  /** No clock of a broker is beyond this time. */
  readonly clockMsMax: number;
}

const DAY_MS = 86_400_000;

/** The most that any settings of a topic have allowed so far. */
interface Cleanup {
  mayCompact: boolean;
  /** No run lasts for the default of `delete.retention.ms`. */
  mayDropTombstones: boolean;
  /** Infinity without retention, and -Infinity with a limit on the size. */
  retentionMs: number;
}

interface Batch {
  readonly nextOffset: number;
  readonly crc: number;
  /** Of its records. */
  readonly offsets: readonly number[];
}

export interface StoredBatch {
  readonly bytes: Buffer;
  readonly baseOffset: number;
}

interface Promised {
  readonly value: string;
  readonly by: string;
}

export class PartitionLedger {
  readonly name: string;
  /** By offset, as a reader saw it. */
  readonly values = new Map<number, string>();
  readonly batches = new Map<number, Batch>();
  readonly promised = new Map<number, Promised>();
  readonly sent = new Map<string, SentRecord>();
  readonly compaction: CompactionModel;
  readonly settings = new SettingsModel();
  /** The records that a reader has found to be removed by compaction. */
  readonly compacted = new Set<SentRecord>();
  /** By producer id: some of the last five batches of each idempotent producer, ending with its last one. */
  readonly lastBatches = new Map<number, readonly StoredBatch[]>();
  /** Highest offset of a DeleteRecords request, or to which retention was seen to delete. */
  startOffsetRequested = 0;
  /** Highest offset of an answered DeleteRecords: nothing below may come back. */
  startOffsetPromised = 0;
  /** Clients know that the log reaches this far. */
  knownEndOffset = 0;

  constructor(
    name: string,
    public place: Location,
    readonly cleanup: Readonly<Cleanup>,
  ) {
    this.name = name;
    this.compaction = new CompactionModel(cleanup);
  }

  get hasRetention(): boolean {
    return this.cleanup.retentionMs < Number.POSITIVE_INFINITY;
  }

  /** A record is about to be sent. */
  written(record: SentRecord): void {
    this.sent.set(record.name, record);
    this.compaction.add(record);
  }

  recordAt(offset: number): SentRecord | undefined {
    return this.sent.get(this.values.get(offset) ?? this.promised.get(offset)?.value ?? '');
  }

  mayBeDeleted(offset: number): boolean {
    if (offset < this.startOffsetRequested) return true;
    return this.hasRetention && this.settings.retentionMsAt(offset) < Number.POSITIVE_INFINITY;
  }

  mayBeCompacted(offset: number): boolean {
    const record = this.recordAt(offset);
    if (!this.cleanup.mayCompact || !this.settings.mayCompactAt(offset)) return false;
    return record === undefined || this.compaction.mayRemove(record, offset);
  }

  /** Checks the result of a read and records it. Returns the offset to read from next. */
  read(reading: Reading): number {
    const { fromOffset, records, startOffset, stableOffset, highWatermark } = reading;
    const { name } = this;
    const bound = reading.isCommittedOnly ? stableOffset : highWatermark;
    check(
      startOffset <= stableOffset && stableOffset <= highWatermark,
      () => `bounds: ${name}: start ${startOffset}, stable ${stableOffset}, high watermark ${highWatermark}`,
    );
    this.checkRetention(startOffset, reading.clockMsMax);
    check(
      startOffset >= reading.startOffsetMin && startOffset <= this.startOffsetRequested,
      () =>
        `log-start: ${name} begins at ${startOffset}, deleted was up to ${reading.startOffsetMin}, asked up to ${this.startOffsetRequested}`,
    );
    let due = fromOffset;
    const found = new Set<number>();
    for (const at of batchPositions(records)) {
      const base = baseOffsetOf(records, at);
      const isFirst = due === fromOffset;
      check(
        base === due || (base < due ? isFirst : this.cleanup.mayCompact),
        () => `gapless: ${name}: batch ${base} where ${due} was due`,
      );
      due = nextOffsetOf(records, at);
      check(due <= bound, () => `visible: ${name}: records up to ${due} are shown, ${bound} is the bound`);
      for (const offset of this.#readBatch(records, at)) found.add(offset);
    }
    this.#nothingMissing(fromOffset, due, found);
    return due;
  }

  /** The same for batches that come without bounds, as those for a share group do. */
  readBatches(records: Buffer): void {
    for (const at of batchPositions(records)) this.#readBatch(records, at);
  }

  /** A producer was told that `values` stand from `baseOffset` on. */
  promise(baseOffset: number, values: readonly string[], by: string): void {
    values.forEach((value, at) => {
      const offset = baseOffset + at;
      const other = this.promised.get(offset);
      check(
        other === undefined || other.value === value,
        () => `acknowledged: ${this.name}: offset ${offset} was promised to ${other?.value} and to ${value}`,
      );
      const found = this.values.get(offset);
      check(
        found === undefined || found === value,
        () => `acknowledged: ${this.name}: ${value} was acknowledged at ${offset}, where ${found} stands`,
      );
      this.promised.set(offset, { value, by });
      this.#locate(value, offset);
    });
  }

  /** The whole log was read, from `startOffset` to `endOffset`. */
  close(startOffset: number, endOffset: number): void {
    for (const [offset, { value, by }] of this.promised) {
      if (offset < startOffset) continue;
      check(
        offset < endOffset,
        () =>
          `acknowledged: ${this.name}: ${value} of ${by}, acknowledged at ${offset}, is lost (end ${endOffset})`,
      );
    }
  }

  /** The log has gone back to `endOffset`. Returns the records that are known to be lost. */
  truncate(endOffset: number): readonly SentRecord[] {
    for (const byOffset of [this.values, this.batches, this.promised])
      for (const offset of byOffset.keys()) if (offset >= endOffset) byOffset.delete(offset);
    this.knownEndOffset = Math.min(this.knownEndOffset, endOffset);
    this.startOffsetRequested = Math.min(this.startOffsetRequested, endOffset);
    const beyond = [...this.sent.values()].filter(({ offset }) => offset !== null && offset >= endOffset);
    for (const record of beyond) record.offset = null;
    const lost = beyond.filter(({ mayRepeat }) => !mayRepeat);
    for (const record of lost) {
      this.sent.delete(record.name);
      this.compaction.remove(record);
    }
    return lost;
  }

  /** A leader's log starts at `startOffset`. No clock of a broker is beyond `clockMsMax`. */
  checkRetention(startOffset: number, clockMsMax: number): void {
    if (!this.hasRetention) return;
    for (; this.startOffsetRequested < startOffset; this.startOffsetRequested++) {
      const offset = this.startOffsetRequested;
      const record = this.recordAt(offset);
      const retentionMs = Math.max(this.cleanup.retentionMs, this.settings.retentionMsAt(offset));
      check(
        record === undefined || clockMsMax - record.timestamp > retentionMs || this.mayBeCompacted(offset),
        () =>
          `log-start: ${this.name}: retention has deleted offset ${offset}, which is kept for ${retentionMs} ms`,
      );
    }
  }

  /** Returns the offsets of its records. */
  #readBatch(records: Buffer, at: number): readonly number[] {
    const { name } = this;
    const base = baseOffsetOf(records, at);
    const nextOffset = nextOffsetOf(records, at);
    const crc = crcOf(records, at);
    check(isCrcValid(records, at), () => `checksum: ${name}: the batch at ${base} is damaged`);
    const known = this.batches.get(base);
    if (known?.crc === crc && known.nextOffset === nextOffset) return known.offsets;
    check(
      known === undefined || this.cleanup.mayCompact,
      () => `unchanged: ${name}: the batch at ${base} is another than before`,
    );
    const offsets: number[] = [];
    this.batches.set(base, { nextOffset, crc, offsets });
    for (const record of isControl(records, at) ? [] : recordsOf(records, at)) {
      this.#readRecord(record);
      offsets.push(record.offset);
    }
    return offsets;
  }

  #readRecord(record: PlainRecord): void {
    const { key, offset, timestamp } = record;
    const value = nameOf(record);
    const known = this.values.get(offset);
    check(
      known === undefined || known === value,
      () => `unchanged: ${this.name}: offset ${offset} was ${known}, now ${value}`,
    );
    const promised = this.promised.get(offset);
    check(
      promised === undefined || promised.value === value,
      () =>
        `acknowledged: ${this.name}: ${promised?.value} was acknowledged at ${offset}, where ${value} stands`,
    );
    const sent = this.#locate(value, offset);
    check(
      sent.key === (key && String(key)) &&
        sent.timestamp === timestamp &&
        sent.isTombstone === (record.value === null),
      () => `unchanged: ${this.name}: ${value} at ${offset} is not what was sent`,
    );
    this.values.set(offset, value);
  }

  #locate(value: string, offset: number): SentRecord {
    const sent = this.sent.get(value);
    check(
      sent !== undefined,
      () => `own-partition: ${this.name}: ${value} at ${offset} was never written here`,
    );
    check(
      (sent.offset ?? offset) === offset || sent.mayRepeat,
      () => `once: ${this.name}: ${value} stands at ${sent.offset} and at ${offset}`,
    );
    this.knownEndOffset = Math.max(this.knownEndOffset, offset + 1);
    sent.offset = Math.max(offset, sent.offset ?? 0);
    return sent;
  }

  #nothingMissing(fromOffset: number, nextOffset: number, found: ReadonlySet<number>): void {
    for (let offset = fromOffset; offset < nextOffset; offset++) {
      const record = found.has(offset) ? undefined : this.recordAt(offset);
      if (record === undefined) continue;
      check(
        this.mayBeCompacted(offset),
        () => `acknowledged: ${this.name}: ${record.name} is missing at ${offset}`,
      );
      this.compacted.add(record);
    }
  }
}

const NAME_LENGTH_MAX = 100;

/** A value is a word that names the record, then filling. */
export function nameIn(value: Buffer | null): string {
  const text = value?.toString('latin1', 0, NAME_LENGTH_MAX) ?? '';
  const end = text.indexOf(' ');
  return end < 0 ? text : text.slice(0, end);
}

/** A tombstone has its name in a header. */
export const nameOf = ({ headers, value }: PlainRecord): string => nameIn(value ?? headers[0]?.value ?? null);

/** Sequences of each producer in a log that is read from its start: each once, in order, without a gap. */
export class SequenceCheck {
  readonly #next = new Map<string, number>();

  constructor(
    readonly name: string,
    readonly mayHaveGaps: boolean,
  ) {}

  read(records: Buffer): void {
    for (const at of batchPositions(records)) {
      const producerId = producerIdOf(records, at);
      if (producerId < 0 || isControl(records, at)) continue;
      const producer = `${producerId}/${producerEpochOf(records, at)}`;
      const sequence = baseSequenceOf(records, at);
      const due = this.#next.get(producer);
      check(
        due === undefined || due === sequence || (this.mayHaveGaps && due < sequence),
        () => `once: ${this.name}: sequence ${sequence} of producer ${producer} where ${due} was due`,
      );
      this.#next.set(producer, sequence + recordCountOf(records, at));
    }
  }
}

export class Ledger {
  private readonly byPlace = new Map<string, PartitionLedger>();
  private readonly cleanups = new Map<string, Cleanup>();
  acknowledged = 0;

  partition(topicName: string, location: Location): PartitionLedger {
    const key = `${location.topicId}/${location.index}`;
    const known = this.byPlace.get(key);
    if (known !== undefined) return known;
    const ledger = new PartitionLedger(`${topicName}-${location.index}`, location, this.cleanupOf(topicName));
    this.byPlace.set(key, ledger);
    return ledger;
  }

  partitions(): Iterable<PartitionLedger> {
    return this.byPlace.values();
  }

  /** A mirror has copied the topic to a cluster in which it has another id and no producers. */
  migrate(oldTopicId: string, topicId: string): void {
    for (const [key, ledger] of [...this.byPlace]) {
      if (ledger.place.topicId !== oldTopicId) continue;
      ledger.place = { ...ledger.place, topicId };
      ledger.lastBatches.clear();
      this.byPlace.delete(key);
      this.byPlace.set(`${topicId}/${ledger.place.index}`, ledger);
    }
  }

  cleanupOf(topicName: string): Cleanup {
    const cleanup = this.cleanups.get(topicName) ?? {
      mayCompact: false,
      mayDropTombstones: false,
      retentionMs: Number.POSITIVE_INFINITY,
    };
    this.cleanups.set(topicName, cleanup);
    return cleanup;
  }

  /** These settings of a topic are about to be requested. */
  configured(topicName: string, configs: Readonly<Record<string, string>>): void {
    const cleanup = this.cleanupOf(topicName);
    if (configs['cleanup.policy']?.includes('compact')) cleanup.mayCompact = true;
    if (Number(configs['delete.retention.ms']) < DAY_MS) cleanup.mayDropTombstones = true;
    cleanup.retentionMs = Math.min(
      cleanup.retentionMs,
      retentionMsOf((key) => configs[key]),
    );
  }
}
