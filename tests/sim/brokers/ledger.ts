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
  producerEpochOf,
  producerIdOf,
  recordCountOf,
  recordsOf,
} from '../../../protocol/batch';
import { check } from '../violation';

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
}

interface Batch {
  readonly nextOffset: number;
  readonly crc: number;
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
  /** Highest offset of a DeleteRecords request. */
  startOffsetRequested = 0;
  /** Highest offset of an answered DeleteRecords: nothing below may come back. */
  startOffsetPromised = 0;

  constructor(
    name: string,
    readonly place: Location,
  ) {
    this.name = name;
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
    check(
      startOffset >= reading.startOffsetMin && startOffset <= this.startOffsetRequested,
      () =>
        `log-start: ${name} begins at ${startOffset}, deleted was up to ${reading.startOffsetMin}, asked up to ${this.startOffsetRequested}`,
    );
    let due = fromOffset;
    for (const at of batchPositions(records)) {
      const base = baseOffsetOf(records, at);
      const isFirst = due === fromOffset;
      check(
        isFirst ? base <= due : base === due,
        () => `gapless: ${name}: batch ${base} where ${due} was due`,
      );
      due = nextOffsetOf(records, at);
      check(due <= bound, () => `visible: ${name}: records up to ${due} are shown, ${bound} is the bound`);
      this.#readBatch(records, at);
    }
    this.#nothingMissing(fromOffset, due);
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

  #readBatch(records: Buffer, at: number): void {
    const { name } = this;
    const base = baseOffsetOf(records, at);
    const nextOffset = nextOffsetOf(records, at);
    const crc = crcOf(records, at);
    const known = this.batches.get(base);
    if (known !== undefined) {
      check(
        known.crc === crc && known.nextOffset === nextOffset,
        () => `unchanged: ${name}: the batch at ${base} is another than before`,
      );
      return;
    }
    check(isCrcValid(records, at), () => `checksum: ${name}: the batch at ${base} is damaged`);
    this.batches.set(base, { nextOffset, crc });
    if (isControl(records, at)) return;
    for (const { offset, value } of recordsOf(records, at)) this.#readRecord(offset, nameIn(value));
  }

  #readRecord(offset: number, value: string): void {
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
    this.values.set(offset, value);
  }

  #nothingMissing(fromOffset: number, nextOffset: number): void {
    for (let offset = fromOffset; offset < nextOffset; offset++) {
      const promised = this.promised.get(offset);
      check(
        promised === undefined || this.values.get(offset) === promised.value,
        () => `acknowledged: ${this.name}: ${promised?.value}, acknowledged at ${offset}, is not there`,
      );
    }
  }
}

/** A value is a word that names the record, then filling. */
export function nameIn(value: Buffer | null): string {
  const text = value?.toString('latin1') ?? '';
  const end = text.indexOf(' ');
  return end < 0 ? text : text.slice(0, end);
}

/** Sequences of each producer in a log that is read from its start: each once, in order, without a gap. */
export class SequenceCheck {
  readonly #next = new Map<string, number>();

  constructor(readonly name: string) {}

  read(records: Buffer): void {
    for (const at of batchPositions(records)) {
      const producerId = producerIdOf(records, at);
      if (producerId < 0 || isControl(records, at)) continue;
      const producer = `${producerId}/${producerEpochOf(records, at)}`;
      const sequence = baseSequenceOf(records, at);
      const due = this.#next.get(producer);
      check(
        due === undefined || due === sequence,
        () => `once: ${this.name}: sequence ${sequence} of producer ${producer} where ${due} was due`,
      );
      this.#next.set(producer, sequence + recordCountOf(records, at));
    }
  }
}

export class Ledger {
  readonly #partitions = new Map<string, PartitionLedger>();
  /** The partition each value was sent to, and the offset where it was found. */
  readonly #values = new Map<string, { readonly place: Location; foundAt: number }>();
  acknowledged = 0;

  partition(topicName: string, location: Location): PartitionLedger {
    const key = `${location.topicId}/${location.index}`;
    const known = this.#partitions.get(key);
    if (known !== undefined) return known;
    const ledger = new PartitionLedger(`${topicName}-${location.index}`, location);
    this.#partitions.set(key, ledger);
    return ledger;
  }

  partitions(): Iterable<PartitionLedger> {
    return this.#partitions.values();
  }

  /** A value is about to be sent. */
  written(value: string, place: Location): void {
    this.#values.set(value, { place, foundAt: -1 });
  }

  /** After reading: every value was sent to this partition and stands there once. */
  close(): void {
    for (const { name, place, values } of this.#partitions.values()) {
      for (const [offset, value] of values) {
        const written = this.#values.get(value);
        check(
          written !== undefined &&
            written.place.topicId === place.topicId &&
            written.place.index === place.index,
          () => `own-partition: ${name}: ${value} at ${offset} was never written here`,
        );
        check(
          written.foundAt < 0,
          () => `once: ${name}: ${value} stands at ${written.foundAt} and at ${offset}`,
        );
        written.foundAt = offset;
      }
    }
  }
}
