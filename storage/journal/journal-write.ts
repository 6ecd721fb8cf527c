/**
 * Lays out a journal write: the rows and bytes of entries, and all other changes to the logs. The write's
 * memory serves reads until the bytes are in the segments.
 */

import { crc32c, crcOf } from '../../protocol/batch';
import { assert } from '../../src/base/assert';
import type { Arena, Slab } from '../disk/arena';
import { FieldWriter } from '../format/fields';
import { writeUint32LittleEndian } from '../format/int32';
import {
  BYPASSED_SIZE_BYTES,
  JOURNAL_HEADER_SIZE_BYTES,
  JournalFlag,
  RECORD_HEADER_SIZE_BYTES,
  RecordType,
  recordSizeBytes,
  stampOf,
  writeRecordHeader,
} from '../format/journal-format';
import { ROW_SIZE_BYTES, writeRow } from '../format/rows';
import type { Log } from '../log/log';
import { encodeSegment } from '../log/segment';
import type { TailEntry } from '../log/tail-entry';
import { EntryKind, type HardState } from '../types';

/** The part of one log that a journal write makes durable. */
export interface StoredPart {
  readonly log: Log;
  /** Last index of the log in this write. */
  readonly index: number;
  readonly hasEntries: boolean;
  readonly hardState: HardState | null;
}

export interface BypassedPart {
  readonly log: Log;
  readonly entry: TailEntry;
}

export interface JournalWrite {
  readonly sequence: number;
  readonly flags: number;
  readonly slab: Slab;
  readonly memory: Buffer;
  readonly usedSizeBytes: number;
  readonly recordCount: number;
  readonly parts: readonly StoredPart[];
  /** The last entry of each log whose bytes are not in the write, but in a segment. */
  readonly bypassed: readonly BypassedPart[];
  /** Bytes of entries that become durable with it. */
  readonly pendingSizeBytes: number;
  /** The part of it that is not for background logs. */
  readonly clientSizeBytes: number;
}

export interface JournalWriteOptions {
  readonly arena: Arena;
  readonly alignmentBytes: number;
  readonly sizeBytesMax: number;
  readonly boot: number;
}

/** Largest record that is not an entry: the longest has a topic id or an incarnation. */
const CONTROL_SIZE_BYTES_MAX = 512;
/** The record of an entry without its bytes, with the most padding. */
const ENTRY_OVERHEAD_BYTES = recordSizeBytes(ROW_SIZE_BYTES + 7);

/** Buffer's own method checks its arguments in ten calls, and then calls this one. */
const { fill } = Uint8Array.prototype;

export class JournalWriteBuilder {
  readonly #options: JournalWriteOptions;
  #fieldWriter: FieldWriter | null = null;
  readonly #writes: JournalWrite[] = [];
  #sequence: number;
  #stamp = 0;
  #sizeHintBytes: number;
  #slab: Slab | null = null;
  #start = 0;
  #at = 0;
  #end = 0;
  #recordCount = 0;
  #parts: StoredPart[] = [];
  #bypassed: BypassedPart[] = [];
  #pendingSizeBytes = 0;
  #clientSizeBytes = 0;

  /** @param sizeHintBytes  Approximate total size of the records. */
  constructor(options: JournalWriteOptions, firstSequence: number, sizeHintBytes: number) {
    this.#options = options;
    this.#sequence = firstSequence;
    this.#sizeHintBytes = sizeHintBytes;
  }

  /** Sequence of the write being laid out. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Created on first use: most writes hold only entries. */
  get #fields(): FieldWriter {
    this.#fieldWriter ??= new FieldWriter(CONTROL_SIZE_BYTES_MAX);
    return this.#fieldWriter;
  }

  addDeleted(log: Log): void {
    this.#fields.reset();
    this.#control(RecordType.deleteLog, log.number);
  }

  /**
   * Adds all pending changes of `log`, with entries up to `lastIndex`. The hard state precedes any entry that
   * relies on it.
   */
  addLog(log: Log, lastIndex: number): void {
    const { changes, number } = log;
    if (log.hasChanges || !log.journal.isRecorded) this.#addChanges(log);
    const hasEntries = this.#addEntries(log, lastIndex) || changes.truncation !== null;
    if (changes.start) {
      const fields = this.#fields;
      fields.reset();
      fields.int64(log.startOffset);
      fields.uint32(log.segments[0]?.isRecorded === true ? log.segments[0].generation : 0);
      fields.int32(log.previousTerm);
      this.#control(RecordType.start, number);
    }
    const hardState = changes.hardState ? log.hardState : null;
    this.#parts.push({ log, index: lastIndex, hasEntries, hardState });
  }

  /** The changes that precede the entries. */
  #addChanges(log: Log): void {
    const { changes, key, number } = log;
    const fields = this.#fields;
    if (!log.journal.isRecorded) {
      fields.reset();
      fields.string(key.topicId);
      fields.uint32(key.partition);
      writeConfig(fields, log);
      this.#control(RecordType.createLog, number);
    } else if (changes.config) {
      fields.reset();
      writeConfig(fields, log);
      this.#control(RecordType.configure, number);
    }
    if (changes.hardState) {
      fields.reset();
      fields.int32(log.hardState.term);
      fields.int32(log.hardState.votedFor);
      fields.string(log.hardState.votedForIncarnation);
      this.#control(RecordType.hardState, number);
    }
    for (const { firstGeneration, lastGeneration, segment } of changes.replacements) {
      fields.reset();
      fields.uint32(firstGeneration);
      fields.uint32(lastGeneration);
      encodeSegment(fields, segment);
      this.#control(RecordType.replace, number);
    }
    if (changes.truncation !== null) {
      fields.reset();
      fields.int64(changes.truncation.index);
      fields.uint32(changes.truncation.generation);
      fields.int64(changes.truncation.sizeBytes);
      fields.uint32(changes.truncation.slots);
      fields.int64(changes.truncation.nextOffset);
      this.#control(RecordType.truncate, number);
    }
  }

  /**
   * Drops the bypassed entries of these logs in the write before it, because writing their batches failed.
   */
  static abandoning(options: JournalWriteOptions, sequence: number, logs: readonly Log[]): JournalWrite {
    const builder = new JournalWriteBuilder(options, sequence, 0);
    builder.#fields.reset();
    for (const log of logs) builder.#control(RecordType.abandon, log.number);
    return builder.#close(JournalFlag.none);
  }

  /** A write without records, which only marks where the previous write ends. */
  static bare(options: JournalWriteOptions, sequence: number, flags: number): JournalWrite {
    const builder = new JournalWriteBuilder(options, sequence, 0);
    builder.#open(0);
    return builder.#close(flags);
  }

  finish(): readonly JournalWrite[] {
    if (this.#slab !== null) this.#writes.push(this.#close(JournalFlag.none));
    return this.#writes;
  }

  #addEntries(log: Log, lastIndex: number): boolean {
    const from = log.tailAt(log.formedIndex + 1);
    if (from === undefined || from.index > lastIndex) return false;
    let bypassed: TailEntry | null = null;
    for (let { index } = from; index <= lastIndex; index++) {
      const entry = log.tailAt(index)!;
      const { segment } = entry;
      const writeCount = this.#writes.length;
      if (!segment.isRecorded) {
        this.#fields.reset();
        this.#fields.uint32(segment.generation);
        this.#fields.int64(segment.firstIndex);
        this.#fields.int64(segment.baseOffset);
        this.#control(RecordType.createSegment, log.number);
        segment.recorded();
      }
      if (entry.isBypassed) this.#addRow(log, entry);
      else this.#addInline(log, entry);
      // If a log's entries span two writes, the first write makes them durable up to the boundary.
      if (this.#writes.length > writeCount) {
        if (index > from.index) this.#splitPart(log, index - 1, bypassed);
        bypassed = null;
      }
      if (entry.isBypassed) bypassed = entry;
      this.#pendingSizeBytes += entry.length;
      if (!log.isBackground) this.#clientSizeBytes += entry.length;
    }
    if (bypassed !== null) this.#bypassed.push({ log, entry: bypassed });
    return true;
  }

  /** The write before the current one ends with entry `index` of `log`. */
  #splitPart(log: Log, index: number, bypassed: TailEntry | null): void {
    const previous = this.#writes[this.#writes.length - 1]!;
    (previous.parts as StoredPart[]).push({ log, index, hasEntries: true, hardState: null });
    if (bypassed !== null) (previous.bypassed as BypassedPart[]).push({ log, entry: bypassed });
  }

  #addInline(log: Log, entry: TailEntry): void {
    const at = this.#record(RecordType.entry, ROW_SIZE_BYTES + entry.length, log.number);
    const slab = this.#slab!;
    const bytes = entry.bytes!;
    assert(entry.slab === null);
    writeRow(slab.memory, at, entry, rowTimestampOrChecksum(entry, bytes));
    slab.memory.set(bytes, at + ROW_SIZE_BYTES);
    slab.addUse();
    entry.copied(slab, at, this.#sequence);
  }

  #addRow(log: Log, entry: TailEntry): void {
    const at = this.#record(RecordType.bypassedEntry, BYPASSED_SIZE_BYTES, log.number);
    const { memory } = this.#slab!;
    writeRow(memory, at, entry, rowTimestampOrChecksum(entry, entry.bytes!));
    // The file may be a recycled one, with a valid batch of another log at exactly this position.
    writeUint32LittleEndian(memory, at + ROW_SIZE_BYTES, crcOf(entry.bytes!, 0));
    entry.journaled(this.#sequence);
  }

  #control(type: number, logNumber: number): void {
    const body = this.#fields.view();
    const at = this.#record(type, body.length + 4, logNumber);
    const { memory } = this.#slab!;
    body.copy(memory, at);
    const end = at + body.length;
    writeUint32LittleEndian(memory, end, crc32c(memory, at - RECORD_HEADER_SIZE_BYTES, end));
  }

  /** Makes room for a record, in the next write if need be; returns where its body goes. */
  #record(type: number, bodySizeBytes: number, logNumber: number): number {
    const sizeBytes = recordSizeBytes(bodySizeBytes);
    if (this.#slab !== null && this.#at + sizeBytes > this.#end && !this.#grow(sizeBytes))
      this.#writes.push(this.#close(JournalFlag.none));
    if (this.#slab === null) this.#open(sizeBytes);
    const at = this.#at;
    const { view } = this.#slab!;
    // The last word first: it is padding unless the body is longer, and is overwritten then.
    view.setUint32(at + sizeBytes - 4, 0);
    writeRecordHeader(view, at, type, bodySizeBytes, logNumber, this.#stamp);
    this.#at += sizeBytes;
    this.#recordCount++;
    return at + RECORD_HEADER_SIZE_BYTES;
  }

  /** The size hint was too small: the write takes more of its slab, if there is more. */
  #grow(recordBytes: number): boolean {
    const { alignmentBytes, sizeBytesMax } = this.#options;
    const sizeBytes = roundUp(this.#at - this.#start + recordBytes, alignmentBytes);
    if (sizeBytes > sizeBytesMax || this.#start + sizeBytes > this.#slab!.memory.length) return false;
    this.#end = this.#start + sizeBytes;
    return true;
  }

  #open(recordBytes: number): void {
    const { arena, alignmentBytes, sizeBytesMax, boot } = this.#options;
    const wanted = Math.max(this.#sizeHintBytes, recordBytes) + JOURNAL_HEADER_SIZE_BYTES;
    const sizeBytes = Math.min(roundUp(wanted, alignmentBytes), sizeBytesMax);
    assert(recordBytes + JOURNAL_HEADER_SIZE_BYTES <= sizeBytes);
    this.#slab = arena.take(sizeBytes);
    this.#start = this.#slab.at;
    this.#at = this.#start + JOURNAL_HEADER_SIZE_BYTES;
    this.#end = this.#start + sizeBytes;
    this.#stamp = stampOf(this.#sequence, boot);
  }

  #close(flags: number): JournalWrite {
    const slab = this.#slab!;
    const usedSizeBytes = this.#at - this.#start;
    const sizeBytes = roundUp(usedSizeBytes, this.#options.alignmentBytes);
    fill.call(slab.memory, 0, this.#at, this.#start + sizeBytes);
    slab.fill(sizeBytes);
    this.#sizeHintBytes = Math.max(0, this.#sizeHintBytes - usedSizeBytes);
    const write: JournalWrite = {
      sequence: this.#sequence,
      flags,
      slab,
      memory: slab.range(this.#start, sizeBytes),
      usedSizeBytes,
      recordCount: this.#recordCount,
      parts: this.#parts,
      bypassed: this.#bypassed,
      pendingSizeBytes: this.#pendingSizeBytes,
      clientSizeBytes: this.#clientSizeBytes,
    };
    this.#sequence++;
    this.#slab = null;
    this.#recordCount = 0;
    this.#parts = [];
    this.#bypassed = [];
    this.#pendingSizeBytes = this.#clientSizeBytes = 0;
    return write;
  }
}

/** A batch of this size fits in a journal write, whatever other records its log adds. */
export const inlineSizeBytesMax = (sizeBytesMax: number): number =>
  sizeBytesMax / 2 - JOURNAL_HEADER_SIZE_BYTES - CONTROL_SIZE_BYTES_MAX;

/** Approximate journal size of the records of `log` up to `lastIndex`. */
export function pendingRecordsSizeBytes(log: Log, lastIndex: number): number {
  let sizeBytes = CONTROL_SIZE_BYTES_MAX;
  for (let index = log.formedIndex + 1; index <= lastIndex; index++) {
    const entry = log.tailAt(index)!;
    sizeBytes += ENTRY_OVERHEAD_BYTES + (entry.isBypassed ? 0 : entry.length);
  }
  return sizeBytes;
}

export function rowTimestampOrChecksum(entry: TailEntry, bytes: Buffer): number {
  return entry.kind === EntryKind.batch ? entry.maxTimestamp : crc32c(bytes);
}

function writeConfig(fields: FieldWriter, log: Log): void {
  fields.int64(log.config.segmentSizeBytesMax);
  fields.int64(log.config.segmentAgeMsMax);
}

const roundUp = (value: number, multiple: number): number => Math.ceil(value / multiple) * multiple;
