/**
 * Compares each key's last committed value in two logs whose common records are equal. Only the key of a record that one
 * side lacks can differ. Such keys are compared in rounds of a limited size, which bounds the memory.
 */
import { RecordCursor } from '../../../../protocol/batch';
import { OffsetMap, SLOT_SIZE_BYTES } from '../../../../storage';
import { latestTimestamp } from '../../../client/admin/offsets';
import type { Batch } from '../../../client/consume/fetch-batches';
import { DECOMPRESSED_SIZE_BYTES_MAX } from '../../common/compare';
import { batchesOf, pairsOf, type Readers } from './pairs';

const KEYS_PER_ROUND = 1_000_000;
/** The bits of a key's state: the sides on which it has a value, and whether both have it from the same record. */
const [SOURCE, HERE, SAME] = [1, 2, 4];
const BOTH = SOURCE | HERE;
const DIFFERENCES: Readonly<Record<number, string>> = {
  [SOURCE]: 'has a value in the source, and none here',
  [HERE]: 'has a value here, and none in the source',
  [BOTH]: 'has another last value here',
};

interface Range {
  /** They read committed records. */
  readonly readers: Readers;
  readonly startOffset: number;
  readonly endOffset: number;
}

/** Positioned at the first record; null if a consumer would get none. */
function cursorOf(batch: Batch | undefined): RecordCursor | null {
  if (batch?.kind !== 'record') return null;
  const cursor = new RecordCursor();
  cursor.open(batch.bytes, 0, Number.POSITIVE_INFINITY, DECOMPRESSED_SIZE_BYTES_MAX);
  return cursor.next() ? cursor : null;
}

/** Visits the records with a key, and the sides that have them. Returns the first offset that `isWanted`, or the end. */
async function scan(
  { endOffset, readers }: Range,
  from: number,
  isWanted: (record: RecordCursor, sides: number) => boolean,
): Promise<number> {
  for await (const pair of pairsOf(readers, from, endOffset)) {
    let [left, right] = [cursorOf(pair[0]), cursorOf(pair[1])];
    while (left !== null || right !== null) {
      const offset = Math.min(left?.offset ?? Infinity, right?.offset ?? Infinity);
      const sides = (left?.offset === offset ? SOURCE : 0) | (right?.offset === offset ? HERE : 0);
      const record = (sides & SOURCE ? left : right)!;
      if (offset >= from && record.keyLength >= 0 && isWanted(record, sides)) return offset;
      if (sides & SOURCE && !left!.next()) left = null;
      if (sides & HERE && !right!.next()) right = null;
    }
  }
  return endOffset;
}

/** Returns the first difference, or null. */
export async function compareLastValues(range: Range, keysPerRound = KEYS_PER_ROUND): Promise<string | null> {
  const { endOffset, readers, startOffset } = range;
  for (let from = startOffset; from < endOffset;) {
    // A full map would reject updates too, so it has twice the room.
    const states = new OffsetMap((2 * keysPerRound + 16) * SLOT_SIZE_BYTES, 0.9);
    let differenceCount = 0;
    const stateOf = ({ bytes, keyAt, keyLength }: RecordCursor): number =>
      states.get(bytes, keyAt, keyLength);
    const update = (record: RecordCursor, sides: number): boolean => {
      const before = stateOf(record);
      if (before < 0) return false;
      const after =
        (before & BOTH & ~sides) | (record.valueLength < 0 ? 0 : sides) | (sides === BOTH ? SAME : 0);
      differenceCount += Number(after in DIFFERENCES) - Number(before in DIFFERENCES);
      states.put(record.bytes, record.keyAt, record.keyLength, after);
      return false;
    };
    from = await scan(range, from, ({ bytes, keyAt, keyLength }, sides) => {
      if (sides === BOTH) return false;
      if (states.count === keysPerRound) return true;
      states.put(bytes, keyAt, keyLength, 0);
      return false;
    });
    await scan(range, startOffset, update);
    // A record after the range may have caused the compaction of its key on one side.
    for (const reader of differenceCount > 0 ? readers : []) {
      for await (const batch of batchesOf(reader, endOffset, await reader.offsetAt(latestTimestamp))) {
        for (let record = cursorOf(batch); record !== null; record = record.next() ? record : null)
          if (record.keyLength >= 0) update(record, BOTH);
      }
    }
    if (differenceCount === 0) continue;
    let state = 0;
    const offset = await scan(range, startOffset, (record, sides) => {
      state = stateOf(record);
      return sides !== BOTH && state in DIFFERENCES;
    });
    if (offset < endOffset) return `the key of the record at offset ${offset} ${DIFFERENCES[state]}`;
  }
  return null;
}
