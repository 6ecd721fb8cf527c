/**
 * The state of a replica, saved beside its log, so that only later entries are replayed when the log is
 * opened:
 *
 *      0 uint8   version, 1          9 uint32  size of the memberships
 *      1 float64 high watermark     13         memberships (raft/membership-codec.ts), then producers (to the end)
 *
 * Big-endian. It is the state after one applied entry. The storage keeps the index of that entry.
 */
import type { MembershipAt } from '../../../raft';
import { decodeMembershipHistory, encodeMembershipHistory } from '../../../raft';
import { type Chunk, joinChunks, type SavedAt, type StoredLog, sizeOfChunks } from '../../../storage';
import { ProducerState } from '../producers/producer-state';

const VERSION = 1;
const HEADER_SIZE_BYTES = 13;
/** A smaller state takes less memory as one buffer. */
const CHUNKED_SIZE_BYTES_MIN = 2_048;

export interface SavedState {
  readonly highWatermark: number;
  readonly memberships: MembershipAt[];
  readonly producers: ProducerState;
}

type StateMarks = Pick<SavedAt, 'awaited' | 'isChecked'>;

/** The state was written by a newer release, or is damaged. */
export class SavedStateFormatError extends Error {
  override readonly name = 'SavedStateFormatError';
  readonly code = 'SAVED_STATE_FORMAT';
}

export const encodeSavedState = (state: SavedState): Buffer => joinChunks(chunksOf(state));

/** False if `checkSavedState` could not read the log. The states that follow from this one are unchecked too. */
export const hasCheckedState = ({ savedState }: StoredLog): boolean =>
  savedState === null || savedState.isChecked === true;

/** The state from which a copy of this log is recovered. */
export const savedStateOf = ({ savedState }: StoredLog): SavedAt =>
  savedState ?? savedAt(0, { highWatermark: 0, memberships: [], producers: new ProducerState() });

/** The state for a checkpoint. A large one shares its memory with the producers, and is copied only on demand. */
export function savedAt(index: number, state: SavedState, marks: StateMarks = { isChecked: true }): SavedAt {
  const chunks = chunksOf(state);
  if (sizeOfChunks(chunks) < CHUNKED_SIZE_BYTES_MIN) return { index, bytes: joinChunks(chunks), ...marks };
  return {
    index,
    chunks,
    ...marks,
    get bytes() {
      return joinChunks(chunks);
    },
  };
}

function chunksOf({ highWatermark, memberships, producers }: SavedState): Chunk[] {
  const membershipBytes = encodeMembershipHistory(memberships);
  const header = Buffer.alloc(HEADER_SIZE_BYTES);
  header.writeUInt8(VERSION, 0);
  header.writeDoubleBE(highWatermark, 1);
  header.writeUInt32BE(membershipBytes.byteLength, 9);
  return [Buffer.concat([header, membershipBytes]), ...producers.chunks()];
}

/** The next offset after the entry of an encoded state. */
export const highWatermarkOf = (bytes: Buffer): number => bytes.readDoubleBE(1);

/** @throws SavedStateFormatError, MembershipFormatError, SnapshotFormatError */
export function decodeSavedState(bytes: Buffer): SavedState {
  const version = bytes[0];
  if (version !== VERSION) {
    throw new SavedStateFormatError(
      `partition state version ${version}; this release supports version ${VERSION}`,
    );
  }
  if (bytes.length < HEADER_SIZE_BYTES) throw new SavedStateFormatError('partition state ends early');
  const producersAt = HEADER_SIZE_BYTES + bytes.readUInt32BE(9);
  if (producersAt > bytes.length) throw new SavedStateFormatError('partition state ends early');
  return {
    highWatermark: highWatermarkOf(bytes),
    memberships: decodeMembershipHistory(bytes.subarray(HEADER_SIZE_BYTES, producersAt)),
    producers: ProducerState.decode(bytes.subarray(producersAt)),
  };
}
