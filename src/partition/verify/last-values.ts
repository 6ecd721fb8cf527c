/**
 * Compares the last committed value of each key between replicas that keep compacting, each at its own pace.
 *
 * A key is suspect while some replica lacks its latest record. It differs if that record has a value, or if it is a
 * tombstone and a replica without it has an earlier value. A second pass looks for these values. Compaction removes the
 * records of a key in order, so a value that is still there proves that the first pass missed no later record.
 */
import type { Step } from '../../../protocol/batch';
import { OffsetMap, SLOT_SIZE_BYTES } from '../../../storage';
import type { VerifyFinding } from '../../telemetry/reports';
import { differenceFinding, KeyRow, nodeNames, type Replicas } from './pages';

/** A set of replicas is a bit mask. */
const REPLICAS_MAX = 30;
/** Each round may read the logs twice. */
const ROUNDS_MAX = 8;
const MAP_LOAD_MAX = 0.9;
const MAP_SIZE_BYTES_MIN = 4 * SLOT_SIZE_BYTES;

/** The states of a key in the map. */
const CLEARED = 0;
const lackedValue = (offset: number): number => 2 * offset + 2;
const lackedTombstone = (lacking: number): number => 2 * lacking + 1;
const lackingTombstoneOf = (state: number): number => (state % 2 === 1 ? (state - 1) / 2 : 0);

/** Visits the records that any replica has, in the order of their offsets. */
class MergedRecords {
  /** The current record, and the replicas that lack it. */
  offset = -1;
  lacking = 0;
  #rows = Buffer.alloc(0);
  #at = 0;
  #nextOffset: number;
  readonly #replicas: Replicas;
  readonly #pages;

  constructor(replicas: Replicas, nodeIds: readonly number[], fromOffset: number) {
    this.#replicas = replicas;
    this.#nextOffset = fromOffset;
    this.#pages = nodeIds.map((nodeId, at) => ({
      nodeId,
      bit: 1 << at,
      rows: this.#rows,
      at: 0,
      endOffset: 0,
    }));
  }

  get hasValue(): boolean {
    return this.#rows[this.#at + KeyRow.hasValueAt] === 1;
  }

  stateIn(map: OffsetMap): number {
    return map.get(this.#rows, this.#at + KeyRow.hashAt, KeyRow.hashSizeBytes);
  }

  setStateIn(map: OffsetMap, state: number): void {
    map.put(this.#rows, this.#at + KeyRow.hashAt, KeyRow.hashSizeBytes, state);
  }

  /** Advances to `endOffset`, or until `isLast` accepts the current record. Returns whether it did. */
  *scan(endOffset: number, isLast: () => boolean): Generator<Step, boolean> {
    while (this.#nextOffset < endOffset) {
      const fromOffset = this.#nextOffset;
      for (const page of this.#pages.filter((each) => each.endOffset <= fromOffset)) {
        const next = yield* this.#replicas.read(page.nodeId, { kind: 'keys', fromOffset });
        Object.assign(page, { rows: Buffer.from(next.rows, 'base64'), at: 0, endOffset: next.endOffset });
      }
      const commonEnd = Math.min(endOffset, ...this.#pages.map((page) => page.endOffset));
      while (this.#next(commonEnd))
        if (this.offset >= this.#replicas.highest.startOffset && isLast()) return true;
      this.#nextOffset = commonEnd;
    }
    return false;
  }

  #next(endOffset: number): boolean {
    let offset = endOffset;
    for (const { at, rows } of this.#pages)
      if (at < rows.length) offset = Math.min(offset, rows.readDoubleBE(at));
    if (offset === endOffset) return false;
    this.offset = offset;
    this.lacking = 0;
    for (const page of this.#pages) {
      if (page.at < page.rows.length && page.rows.readDoubleBE(page.at) === offset) {
        this.#rows = page.rows;
        this.#at = page.at;
        page.at += KeyRow.sizeBytes;
      } else this.lacking |= page.bit;
    }
    return true;
  }
}

/** Fills `map` with the suspect keys of a range, or of its first part if they do not fit. */
function* findSuspects(
  replicas: Replicas,
  records: MergedRecords,
  map: OffsetMap,
  endOffset: number,
): Generator<Step, { count: number; endOffset: number }> {
  let count = 0;
  const clear = (): boolean => {
    if (count > 0 && records.stateIn(map) > CLEARED) {
      records.setStateIn(map, CLEARED);
      count--;
    }
    return count === 0;
  };
  const isFull = yield* records.scan(endOffset, () => {
    clear();
    if (records.lacking === 0) return false;
    records.setStateIn(
      map,
      records.hasValue ? lackedValue(records.offset) : lackedTombstone(records.lacking),
    );
    count++;
    return map.isFull;
  });
  const roundEndOffset = isFull ? records.offset + 1 : endOffset;
  // Any stable record may have been the reason to remove an earlier one.
  if (count > 0) yield* records.scan(replicas.highest.lastStableOffset, clear);
  return { count, endOffset: roundEndOffset };
}

function* confirm(
  replicas: Replicas,
  nodeIds: readonly number[],
  map: OffsetMap,
  endOffset: number,
): Generator<Step, VerifyFinding | null> {
  const records = new MergedRecords(replicas, nodeIds, replicas.highest.startOffset);
  let isDeleted = false;
  let holding = 0;
  const isFound = yield* records.scan(endOffset, () => {
    if (!records.hasValue) return false;
    const state = records.stateIn(map);
    isDeleted = state !== lackedValue(records.offset);
    holding = isDeleted ? lackingTombstoneOf(state) & ~records.lacking : ~records.lacking;
    return holding !== 0;
  });
  if (!isFound) return null;
  const { offset } = records;
  const groups = [1, 0].map((bit) => nodeIds.filter((_, at) => ((holding >> at) & 1) === bit));
  const [holders, others] = groups.map(nodeNames);
  const elsewhere = isDeleted ? `a tombstone deletes it on ${others}` : `is missing on ${others}`;
  const message = `the record at offset ${offset} is the last committed value of its key on ${holders}, but ${elsewhere}`;
  return differenceFinding(groups, { subject: 'values', message, offset });
}

/** @param mapSizeBytes  With more suspect keys than fit, the logs are read in up to `ROUNDS_MAX` rounds. */
export function* compareLastValues(
  replicas: Replicas,
  allNodeIds: readonly number[],
  mapSizeBytes: number,
): Generator<Step, VerifyFinding | null> {
  const nodeIds = allNodeIds.slice(0, REPLICAS_MAX);
  const { compactedOffset, lastStableOffset, startOffset } = replicas.highest;
  const endOffset = Math.min(compactedOffset, lastStableOffset);
  for (let fromOffset = startOffset, round = 0; fromOffset < endOffset; round++) {
    if (round === ROUNDS_MAX) {
      replicas.unchecked.push(
        `the last values at offsets ${fromOffset} to ${endOffset - 1} were not checked: the replicas have compacted more keys differently than fit into ${ROUNDS_MAX} rounds of ${mapSizeBytes} bytes. Verify again after compaction, or raise log.cleaner.dedupe.buffer.size`,
      );
      break;
    }
    const map = new OffsetMap(Math.max(mapSizeBytes, MAP_SIZE_BYTES_MIN), MAP_LOAD_MAX);
    const suspects = yield* findSuspects(
      replicas,
      new MergedRecords(replicas, nodeIds, fromOffset),
      map,
      endOffset,
    );
    const finding = suspects.count > 0 ? yield* confirm(replicas, nodeIds, map, suspects.endOffset) : null;
    if (finding !== null) return finding;
    fromOffset = suspects.endOffset;
  }
  if (allNodeIds.length === nodeIds.length) return null;
  return yield* compareLastValues(replicas, allNodeIds.slice(REPLICAS_MAX - 1), mapSizeBytes);
}
