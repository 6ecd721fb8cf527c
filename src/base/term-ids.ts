/**
 * A disk that was rolled back can use a term a second time. So each leader puts a random id into its no-op, and replicas
 * compare it along with the term (docs/internals/decisions/0022-rollbacks.md). Raft and the storage share this list.
 */

export interface TermId {
  readonly term: number;
  /** The index of the no-op. */
  readonly index: number;
  readonly id: number;
}

/** Ascending, and never changed in place. Ids may be missing at the beginning, but not after the first one. */
export type TermIds = readonly TermId[];

const VERSION = 1;
const SIZE_BYTES = 5;
/** Ids of terms that retention has removed. They identify the history of a replica that returns after a long time. */
const REMOVED_TERMS_MAX = 16;

/** The payload of a no-op: a version byte and the id as a big-endian uint32. */
export function encodeTermId(id: number): Uint8Array {
  const bytes = Buffer.alloc(SIZE_BYTES, VERSION);
  bytes.writeUInt32BE(id, 1);
  return bytes;
}

/** undefined for the no-op of a single broker or of an earlier release. */
export function decodeTermId(bytes: Uint8Array): number | undefined {
  if (bytes.length !== SIZE_BYTES || bytes[0] !== VERSION) return undefined;
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(1);
}

/** Adds the id of a no-op that is appended to a log that begins at `firstIndex`. */
export function withTermId(
  ids: TermIds,
  { bytes, index, term }: { readonly bytes: Uint8Array; readonly index: number; readonly term: number },
  firstIndex: number,
): TermIds {
  const id = decodeTermId(bytes);
  if (id === undefined) return ids;
  const removedCount = ids.findLastIndex((one) => one.index < firstIndex);
  return ids.slice(Math.max(0, removedCount - REMOVED_TERMS_MAX)).concat({ term, index, id });
}

export const termIdsUpTo = (ids: TermIds, index: number): TermIds => ids.filter((one) => one.index <= index);

/** The id of the entry at `index`. A term without an id has that of the term before it. undefined: not known. */
export function termIdAt(ids: TermIds, index: number): number | undefined {
  for (let at = ids.length - 1; at >= 0; at--) if (ids[at]!.index <= index) return ids[at]!.id;
  return undefined;
}
