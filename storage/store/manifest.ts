/**
 * The manifest: the state of all logs at one place in the journal. A start replays the journal from there. It
 * is written as a whole beside the old one, and renamed over it.
 *
 *   uint32 magic "PYMF", uint32 format version, uint32 size of all, int64 sequence of this manifest
 *   place: uint32 journal file, uint32 generation, int64 position, int64 sequence of the journal write
 *   uint32 boot, uint32 next journal generation, uint32 next log number, uint32 next segment generation
 *   uint32 logs, then each log (`encodeLog`)
 *   optional: the term ids and marks of some logs (`encodeExtras`)
 *   uint32 CRC-32C of all before
 *
 * Version 2 is a split manifest, whose logs lack their large chunks: see `SplitLogs`.
 */

import { crc32c } from '../../protocol/batch';
import type { TermId, TermIds } from '../../src/base/term-ids';
import { DamagedStoreError, NewerFormatError } from '../errors';
import { type ChunkWriter, ListEncoder, sizeOfChunks } from '../format/chunks';
import { FieldReader, FieldWriter } from '../format/fields';
import type { JournalPosition } from '../journal/journal';
import type { LeaderEpoch } from '../log/leader-epochs';
import type { Log } from '../log/log';
import type { LogImage } from '../log/log-image';
import { decodeSegment, encodeSegment, type Segment } from '../log/segment';
import type { SavedAt } from '../types';

export const MANIFEST_PATH = 'manifest';
export const MANIFEST_NEW_PATH = 'manifest.new';
const WHOLE_VERSION = 1;
const SPLIT_VERSION = 2;
const TERM_IDS_VERSION = 1;
/** Added to the number of a log, it marks a checked state. */
const CHECKED_FLAG = 0x8000_0000;
const MAGIC = 0x464d_5950;
/** Segments or epochs in one chunk. */
export const RUN_LENGTH = 32;

export interface ManifestHead {
  readonly sequence: number;
  readonly place: JournalPosition;
  readonly boot: number;
  readonly nextJournalGeneration: number;
  readonly nextLogNumber: number;
  readonly nextSegmentGeneration: number;
}

export interface Manifest extends ManifestHead {
  readonly isSplit: boolean;
  readonly logs: readonly LogImage[];
}

/** Consecutive records of a chunk file, whose chunks belong before the byte `at` of `SplitLogs.fields`. */
export interface ChunkRange {
  readonly at: number;
  readonly position: number;
  readonly sizeBytes: number;
}

/** A logs section whose large chunks are in a chunk file. */
export interface SplitLogs {
  readonly fileNumber: number;
  readonly fields: Buffer;
  readonly ranges: readonly ChunkRange[];
}

export interface ManifestFile {
  readonly head: ManifestHead;
  readonly logs: Buffer | SplitLogs;
}

/** The logs section of a manifest without logs. */
export const NO_LOGS = Buffer.alloc(4);

/** @param logs  The number of logs, then each log as written by `encodeLog`. */
export const encodeManifest = (head: ManifestHead, logs: Buffer): Buffer =>
  encodeFile(WHOLE_VERSION, head, logs);

export function encodeSplitManifest(head: ManifestHead, logs: SplitLogs): Buffer {
  const fields = new FieldWriter();
  fields.int64(logs.fileNumber);
  fields.bytes(logs.fields);
  fields.uint32(logs.ranges.length);
  for (const { at, position, sizeBytes } of logs.ranges) {
    fields.uint32(at);
    fields.int64(position);
    fields.uint32(sizeBytes);
  }
  return encodeFile(SPLIT_VERSION, head, fields.view());
}

function encodeFile(version: number, head: ManifestHead, logs: Buffer): Buffer {
  const fields = new FieldWriter();
  fields.uint32(MAGIC);
  fields.uint32(version);
  fields.uint32(0);
  fields.int64(head.sequence);
  fields.uint32(head.place.number);
  fields.uint32(head.place.generation);
  fields.int64(head.place.position);
  fields.int64(head.place.sequence);
  fields.uint32(head.boot);
  fields.uint32(head.nextJournalGeneration);
  fields.uint32(head.nextLogNumber);
  fields.uint32(head.nextSegmentGeneration);
  const start = Buffer.from(fields.view());
  const whole = Buffer.allocUnsafe(start.length + logs.length + 4);
  start.copy(whole);
  logs.copy(whole, start.length);
  whole.writeUInt32LE(whole.length, 8);
  whole.writeUInt32LE(crc32c(whole, 0, whole.length - 4), whole.length - 4);
  return whole;
}

/** Throws NewerFormatError or DamagedStoreError. */
export function decodeManifestFile(bytes: Buffer): ManifestFile {
  if (bytes.length < 16 || bytes.readUInt32LE(0) !== MAGIC) {
    throw new DamagedStoreError(MANIFEST_PATH, 0, 'it does not have a manifest header');
  }
  const version = bytes.readUInt32LE(4);
  if (version > SPLIT_VERSION) throw new NewerFormatError(MANIFEST_PATH, version, SPLIT_VERSION);
  const sizeBytes = bytes.readUInt32LE(8);
  if (sizeBytes !== bytes.length || crc32c(bytes, 0, sizeBytes - 4) !== bytes.readUInt32LE(sizeBytes - 4)) {
    throw new DamagedStoreError(MANIFEST_PATH, 0, 'it fails its checksum');
  }
  const fields = new FieldReader(bytes, 12);
  const head = {
    sequence: fields.int64(),
    place: {
      number: fields.uint32(),
      generation: fields.uint32(),
      position: fields.int64(),
      sequence: fields.int64(),
    },
    boot: fields.uint32(),
    nextJournalGeneration: fields.uint32(),
    nextLogNumber: fields.uint32(),
    nextSegmentGeneration: fields.uint32(),
  };
  if (version !== SPLIT_VERSION) return { head, logs: bytes.subarray(fields.at, -4) };
  const decodeRange = () => ({ at: fields.uint32(), position: fields.int64(), sizeBytes: fields.uint32() });
  return {
    head,
    logs: { fileNumber: fields.int64(), fields: fields.bytes(), ranges: many(fields, decodeRange) },
  };
}

/** Throws NewerFormatError. */
export function decodeLogs(logs: Buffer): LogImage[] {
  const fields = new FieldReader(logs);
  const images = many(fields, decodeLog);
  if (fields.at === logs.length) return images;
  const version = fields.uint32();
  if (version > TERM_IDS_VERSION) throw new NewerFormatError(MANIFEST_PATH, version, TERM_IDS_VERSION);
  const termIds = new Map<number, TermIds>();
  while (fields.at < logs.length) termIds.set(fields.uint32(), many(fields, decodeTermId).slice());
  return images.map((image) => ({
    ...image,
    states: markedStates(image.states, termIds.get(image.number + CHECKED_FLAG)),
    termIds: termIds.get(image.number) ?? [],
  }));
}

/** A mark with a position says that the first of the stored states is the one that the newest awaits. */
function markedStates(states: readonly SavedAt[], mark: TermIds | undefined): readonly SavedAt[] {
  if (mark === undefined) return states;
  const checked = { ...states.at(-1)!, isChecked: true };
  const [position] = mark;
  if (position === undefined) return states.with(-1, checked);
  return [{ ...checked, awaited: { index: position.index, term: position.term, bytes: states[0]!.bytes } }];
}

/** An awaited state is stored under the index of the newest one and before it. */
const storedStates = ({ savedState, states }: Log): readonly SavedAt[] =>
  savedState?.awaited === undefined
    ? states
    : [{ index: savedState.index, bytes: savedState.awaited.bytes }, savedState];

type Encode<Item> = (fields: FieldWriter, item: Item) => void;

function listEncoder<Item extends object>(encode: Encode<Item>): ListEncoder<Item> {
  return new ListEncoder(RUN_LENGTH, (items) => {
    const fields = new FieldWriter();
    for (const item of items) encode(fields, item);
    // A long-lived buffer must not come from Node's pool, all of which it would keep alive.
    return Buffer.alloc(fields.sizeBytes, fields.view());
  });
}

function encodeList<Item extends object>(
  fields: ChunkWriter,
  items: readonly Item[],
  encode: Encode<Item>,
  encoder: ListEncoder<Item> | null,
): void {
  fields.uint32(items.length);
  const { chunks, rest } = encoder?.encode(items) ?? { chunks: [], rest: items };
  for (const chunk of chunks) fields.chunk(chunk);
  for (const item of rest) encode(fields, item);
}

function encodeEpoch(fields: FieldWriter, { epoch, startOffset, startIndex }: LeaderEpoch): void {
  fields.int32(epoch);
  fields.int64(startOffset);
  fields.int64(startIndex);
}

function encodeTermId(fields: FieldWriter, { id, index, term }: TermId): void {
  fields.int32(term);
  fields.int64(index);
  fields.uint32(id);
}

const decodeTermId = (fields: FieldReader): TermId => ({
  term: fields.int32(),
  index: fields.int64(),
  id: fields.uint32(),
});

/** Adds a log's term ids and the mark of its state to the last section, which stays empty if no log has either. */
export function encodeExtras(section: ChunkWriter, { checkpoint, number, savedState, termIds }: Log): void {
  const isChecked = savedState?.isChecked === true;
  if (section.sizeBytes === 0 && (isChecked || termIds.length > 0)) section.uint32(TERM_IDS_VERSION);
  if (isChecked) {
    section.uint32(number + CHECKED_FLAG);
    const { awaited } = savedState;
    encodeList(section, awaited === undefined ? [] : [{ ...awaited, id: 0 }], encodeTermId, null);
  }
  if (termIds.length === 0) return;
  section.uint32(number);
  if (termIds.length > RUN_LENGTH) checkpoint.termIdEncoder ??= listEncoder(encodeTermId);
  encodeList(section, termIds, encodeTermId, checkpoint.termIdEncoder);
}

/** Encodes the log's current in-memory state. */
export function encodeLog(fields: ChunkWriter, log: Log): void {
  fields.string(log.key.topicId);
  fields.uint32(log.key.partition);
  fields.uint32(log.number);
  fields.int64(log.config.segmentSizeBytesMax);
  fields.int64(log.config.segmentAgeMsMax);
  fields.int32(log.hardState.term);
  fields.int32(log.hardState.votedFor);
  fields.string(log.hardState.votedForIncarnation);
  fields.int64(log.startOffset);
  fields.int64(log.firstIndex);
  fields.int32(log.previousTerm);
  fields.int64(log.endOffset);
  if (log.epochs.length > RUN_LENGTH) log.checkpoint.epochEncoder ??= listEncoder(encodeEpoch);
  encodeList(fields, log.epochs, encodeEpoch, log.checkpoint.epochEncoder);
  if (log.segments.length > RUN_LENGTH) log.checkpoint.segmentEncoder ??= listEncoder<Segment>(encodeSegment);
  encodeList<Segment>(fields, log.segments, encodeSegment, log.checkpoint.segmentEncoder);
  const states = storedStates(log);
  fields.uint32(states.length);
  for (const state of states) {
    fields.int64(state.index);
    const chunks = state.chunks ?? [state.bytes];
    fields.uint32(sizeOfChunks(chunks));
    for (const chunk of chunks) fields.chunk(chunk);
  }
  fields.uint8(log.quarantine === null ? 0 : 1);
  if (log.quarantine === null) return;
  fields.string(log.quarantine.reason);
  fields.int64(log.quarantine.offset);
}

function decodeLog(fields: FieldReader): LogImage {
  return {
    key: { topicId: fields.string(), partition: fields.uint32() },
    number: fields.uint32(),
    config: { segmentSizeBytesMax: fields.int64(), segmentAgeMsMax: fields.int64() },
    hardState: {
      term: fields.int32(),
      votedFor: fields.int32(),
      votedForIncarnation: fields.string(),
    },
    startOffset: fields.int64(),
    firstIndex: fields.int64(),
    previousTerm: fields.int32(),
    endOffset: fields.int64(),
    epochs: many(fields, () => ({
      epoch: fields.int32(),
      startOffset: fields.int64(),
      startIndex: fields.int64(),
    })),
    segments: many(fields, decodeSegment),
    states: many(fields, () => ({ index: fields.int64(), bytes: fields.bytes() })),
    quarantine: fields.uint8() === 0 ? null : { reason: fields.string(), offset: fields.int64() },
  };
}

function many<T>(fields: FieldReader, one: (fields: FieldReader) => T): T[] {
  const count = fields.uint32();
  const all: T[] = [];
  for (let number = 0; number < count; number++) all.push(one(fields));
  return all;
}
