/**
 * The steps in which a leader copies its log to a follower, as bodies of requests between brokers:
 *
 *   uint32 size of the head, the head as JSON, uint32 size of the state, the state, then entries to the end:
 *      0 float64 index           16 float64 next offset       32 int32 term        37 uint32 size of the bytes
 *      8 float64 base offset     24 float64 max timestamp     36 uint8 kind        41 the bytes
 *
 * Big-endian. A head may get new fields. A broker refuses steps that it does not know.
 */
import type { AwaitedState, EntryKind, LogBeginning, LogEntry, LogKey } from '../../../storage';
import type { CopyEdge } from './dropped-log';

const ENTRY_HEAD_SIZE_BYTES = 41;
const NO_BYTES = Buffer.alloc(0);

interface StepHead {
  readonly key: LogKey;
  /** The term of the leader. */
  readonly term: number;
  /** Number of the copy, unique for one process of the leader. */
  readonly copy: number;
  /** The copy has the whole log of the leader, and replaces a damaged one. */
  readonly isWhole: boolean;
}

/** What a copy will contain. */
export interface CopyOutline {
  readonly edge: CopyEdge;
  readonly sizeBytes: number;
  /** The leader has found damage in its own log, so the copy will probably fail. */
  readonly isDamaged: boolean;
}

export type RebuildStep = StepHead &
  (
    | { readonly step: 'begin'; readonly beginning: LogBeginning; readonly outline: CopyOutline }
    | { readonly step: 'add' }
    // Carries the awaited state.
    | { readonly step: 'await'; readonly entry: Omit<AwaitedState, 'bytes'> }
    | { readonly step: 'finish'; readonly edge: CopyEdge }
  );

export class RebuildFormatError extends Error {
  override readonly name = 'RebuildFormatError';
  readonly code = 'REBUILD_FORMAT';
}

export function encodeRebuildStep(
  step: RebuildStep,
  state: Buffer = NO_BYTES,
  entries: readonly LogEntry[] = [],
): Buffer {
  const head = Buffer.from(JSON.stringify(step));
  let sizeBytes = 8 + head.length + state.length;
  for (const { bytes } of entries) sizeBytes += ENTRY_HEAD_SIZE_BYTES + bytes.length;
  const body = Buffer.allocUnsafe(sizeBytes);
  let at = body.writeUInt32BE(head.length, 0);
  at += head.copy(body, at);
  at = body.writeUInt32BE(state.length, at);
  at += state.copy(body, at);
  for (const { index, baseOffset, nextOffset, maxTimestamp, term, kind, bytes } of entries) {
    for (const value of [index, baseOffset, nextOffset, maxTimestamp]) at = body.writeDoubleBE(value, at);
    at = body.writeInt32BE(term, at);
    at = body.writeUInt8(kind, at);
    at = body.writeUInt32BE(bytes.length, at);
    at += bytes.copy(body, at);
  }
  return body;
}

/** The result has views of `body`. @throws RebuildFormatError */
export function decodeRebuildStep(body: Buffer): {
  readonly step: RebuildStep;
  readonly state: Buffer;
  readonly entries: readonly LogEntry[];
} {
  try {
    const headEnd = 4 + body.readUInt32BE(0);
    const step = JSON.parse(body.toString('utf8', 4, headEnd)) as RebuildStep;
    const stateEnd = headEnd + 4 + body.readUInt32BE(headEnd);
    const entries: LogEntry[] = [];
    for (let at = stateEnd; at < body.length;) {
      const end = at + ENTRY_HEAD_SIZE_BYTES + body.readUInt32BE(at + 37);
      if (end > body.length) throw new RangeError('an entry ends early');
      entries.push({
        index: body.readDoubleBE(at),
        baseOffset: body.readDoubleBE(at + 8),
        nextOffset: body.readDoubleBE(at + 16),
        maxTimestamp: body.readDoubleBE(at + 24),
        term: body.readInt32BE(at + 32),
        kind: body.readUInt8(at + 36) as EntryKind,
        bytes: body.subarray(at + ENTRY_HEAD_SIZE_BYTES, end),
      });
      at = end;
    }
    return { step, state: body.subarray(headEnd + 4, stateEnd), entries };
  } catch (error) {
    throw new RebuildFormatError(`a step of a rebuild cannot be read: ${(error as Error).message}`);
  }
}
