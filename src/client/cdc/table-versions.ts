/** The state of one row of a change topic, and how a later change alters it. */
import { type ChangeOperation, columnsOfRow, isUnavailable, rowOf } from './change-event';

/** Where and when a change was recorded. */
export interface Stamp {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly committedAtMs: number | null;
  readonly position: readonly number[] | null;
}

/** One change, or the result of several. It is plain JSON, so that it can be written to a file. */
export interface Version extends Stamp {
  /** Several tables may be routed to one topic. Empty if the record does not name its table. */
  readonly table: string;
  /** The `__table` of a flattened row. A transform may give several tables one schema, and thus one `table`. */
  shard?: string;
  /** `put` and `tombstone` come from records that are no change events. */
  readonly operation: ChangeOperation | 'put' | 'tombstone';
  /** JSON; null if the row is deleted. */
  row: string | null;
  /** A checksum of the column names; 0 for documents and plain JSON, whose fields may differ freely. */
  readonly shape: number;
  /** Only in a table without a key: how many copies of the row were added, or removed if it is negative. */
  copies?: number;
  /** Only the key is known. */
  isUnreadable?: boolean;
  /** Some columns have Debezium's placeholder for an unchanged large value. */
  hasPlaceholders?: boolean;
  /** Identifies the change of a primary key that created or deleted the row. */
  keyChange?: string;
  /** An update that may lack unchanged large values. */
  mayBePartial?: boolean;
  /** The columns whose large arrays became null in such an update. */
  nulledArrays?: readonly string[];
  /** The nullable columns that have their default. */
  defaulted?: readonly string[];
  /** The oldest record of the row is an update. */
  lacksInsert?: boolean;
  /** The latest row that an insert replaced although nothing had deleted it. */
  overwritten?: Stamp;
  /** It replaced the rows of several tables. */
  isShared?: boolean;
  /** It depends on records in different partitions whose order is unknown. */
  isUnordered?: boolean;
  /** The timestamp of the oldest record from which it has taken a large value. */
  filledSinceMs?: number;
}

/** PostgreSQL moves values out of a row of 2 KiB, the largest first. */
const LARGE_ARRAY_LENGTH_MIN = 200;

export const stampOf = ({ committedAtMs, offset, partition, position, timestamp }: Stamp): Stamp => ({
  partition,
  offset,
  timestamp,
  committedAtMs,
  position,
});

/** 0 if the positions are equal or unknown. */
export function comparePositions({ position: left }: Stamp, { position: right }: Stamp): number {
  if (left === null || left.length !== right?.length) return 0;
  return left.reduce((order, part, at) => order || part - right[at]!, 0);
}

/** Negative if `left` happened first; 0 if the records do not tell. */
export function compareStamps(left: Stamp, right: Stamp): number {
  if (left.partition === right.partition) return left.offset - right.offset;
  const [byPosition, byTimestamp] = [comparePositions(left, right), left.timestamp - right.timestamp];
  const byCommit =
    left.committedAtMs === null || right.committedAtMs === null
      ? byTimestamp
      : left.committedAtMs - right.committedAtMs;
  // Positions start again when the database is replaced, and then both clocks contradict them.
  const isNewLog = byPosition * byCommit < 0 && byPosition * byTimestamp < 0;
  return byPosition === 0 || isNewLog ? byCommit : byPosition;
}

export const isEvent = ({ operation }: Version): boolean => operation !== 'put' && operation !== 'tombstone';

/** Events and flattened rows name their tables differently, so those names cannot be compared. */
const mayShareTable = (left: Version, right: Version): boolean =>
  (left.table === right.table && (left.shard ?? right.shard) === (right.shard ?? left.shard)) ||
  left.table === '' ||
  right.table === '' ||
  isEvent(left) !== isEvent(right);

/** Replaces the placeholders of `later` with the values of `earlier`, and notes the arrays that may have been lost. */
export function inheritValues(later: Version, earlier: Version): void {
  if (later.row === null || earlier.row === null) return;
  const mayLoseArrays =
    later.mayBePartial && later.row.includes(':null') && (earlier.nulledArrays || earlier.row.includes(':['));
  if (!later.hasPlaceholders && !mayLoseArrays) return;
  const [columns, old] = [new Map(columnsOfRow(later.row)), columnsOfRow(earlier.row)];
  const nulled = new Set(later.nulledArrays);
  for (const [name, json] of columns) {
    const before = old.get(name) ?? json;
    const wasLarge =
      (before.startsWith('[') && before.length >= LARGE_ARRAY_LENGTH_MIN) ||
      earlier.nulledArrays?.includes(name);
    if (isUnavailable(json)) columns.set(name, before);
    else if (mayLoseArrays && json === 'null' && wasLarge) nulled.add(name);
  }
  if (nulled.size > 0) later.nulledArrays = [...nulled];
  if (later.hasPlaceholders) later.filledSinceMs = earlier.filledSinceMs ?? earlier.timestamp;
  later.row = rowOf(columns);
  later.hasPlaceholders = [...columns.values()].some(isUnavailable);
}

/** Whether `later` is another row with the key of `earlier`, and not a change of it. */
function overwrites(later: Version, earlier: Version): boolean {
  const { committedAtMs, operation, partition, position, row } = later;
  // In another partition, a deletion may have preceded the insert.
  if (earlier.row === null || partition !== earlier.partition) return false;
  // A flattened row is known to be an insert only if it comes from a change of its key.
  if (operation === 'put') return later.keyChange !== undefined && row !== null && row !== earlier.row;
  if (operation !== 'create' && operation !== 'snapshot') return false;
  // A connector that restarts sends inserts again, but with their old positions and commit times.
  if (position === null || earlier.position === null)
    return (
      operation === 'create' &&
      earlier.operation !== 'snapshot' &&
      (earlier.committedAtMs ?? Number.POSITIVE_INFINITY) < (committedAtMs ?? 0)
    );
  const order = comparePositions(earlier, later);
  // The rows of one snapshot share a position, and so may those of one COPY.
  return order === 0
    ? operation === earlier.operation && row !== earlier.row
    : operation === 'create' && order < 0;
}

/** Makes `later` the result of both. */
function supersede(later: Version, earlier: Version): void {
  if (later.copies !== undefined) later.copies += earlier.copies!;
  else if (overwrites(later, earlier)) later.overwritten = stampOf(earlier);
  else if (earlier.overwritten) later.overwritten ??= earlier.overwritten;
  if (earlier.isShared) later.isShared = true;
  later.lacksInsert &&= earlier.lacksInsert === true;
  if (later.keyChange !== undefined || later.row === null || earlier.row === null) return;
  inheritValues(later, earlier);
  if (earlier.keyChange !== undefined) later.keyChange = earlier.keyChange;
}

function replacing(versions: readonly Version[], replaced: readonly Version[], later: Version): Version[] {
  for (const earlier of replaced) supersede(later, earlier);
  if (replaced.length > 1) later.isShared = true;
  return [...versions.filter((version) => !replaced.includes(version)), later];
}

/**
 * Partitions are read in any order, so a key has a version for each table and partition until `latestVersions` merges them.
 *
 * @param change  The next one of its partition. It is kept and modified.
 */
export function withChange(versions: readonly Version[], change: Version): readonly Version[] {
  const own = versions.filter(({ partition }) => partition === change.partition);
  const last = own.at(-1);
  // The tombstone after a deletion says less than the deletion, which names its table and position.
  if (change.operation === 'tombstone' && last?.row === null && last.operation !== 'tombstone')
    return versions;
  return replacing(
    versions,
    own.filter((version) => mayShareTable(version, change)),
    change,
  );
}

/** One version for each table. */
export function latestVersions(versions: readonly Version[]): readonly Version[] {
  if (versions.length === 1) return versions;
  let latest: Version[] = [];
  for (const version of versions.toSorted(
    (left, right) => compareStamps(left, right) || left.timestamp - right.timestamp,
  )) {
    const replaced = latest.filter((other) => mayShareTable(other, version));
    const isUnordered =
      version.copies === undefined &&
      replaced.some(
        (other) =>
          compareStamps(other, version) === 0 ||
          other.timestamp >= (version.filledSinceMs ?? Number.POSITIVE_INFINITY),
      );
    latest = replacing(latest, replaced, { ...version, isUnordered });
  }
  return latest.sort((left, right) =>
    (left.table === right.table ? left.shard! < right.shard! : left.table < right.table) ? -1 : 1,
  );
}

/** An estimate of the heap that they take. */
export const sizeBytesOf = (id: string, versions: readonly Version[]): number =>
  versions.reduce(
    (sum, { defaulted, keyChange, nulledArrays, row, shard = '', table }) =>
      sum +
      400 +
      2 * (id.length + table.length + shard.length + (row?.length ?? 0) + (keyChange?.length ?? 0)) +
      48 * ((defaulted?.length ?? 0) + (nulledArrays?.length ?? 0)),
    0,
  );
