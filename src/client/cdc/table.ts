/** Folds the records of a change topic into the rows of its table. */
import { KeyChanges } from './table-key-changes';
import { noteOn } from './table-notes';
import { ChangeReader, idOf, keyOrNull, leavesKey, type Part, type TableRecord } from './table-records';
import type { RowStore } from './table-stores';
import { compareStamps, latestVersions, type Stamp, stampOf, type Version } from './table-versions';
import { TABLES_MAX, TableWarnings, type TopicInfo } from './table-warnings';

export interface TableOptions extends TopicInfo {
  /** Later changes are ignored. The time of a change is that of its commit in the database, or else its timestamp. */
  readonly atMs: number | null;
  /** For the large values of rows whose primary key has changed. */
  readonly keyChangesSizeBytesMax: number;
  readonly valuesMax?: number;
  /** Leaves out the rows with other keys. */
  readonly matches?: ((key: Buffer) => boolean) | undefined;
}

export interface TableRow {
  /** Rows are sorted by it. Those of several tables may share it, and so do equal rows without a key. */
  readonly id: string;
  readonly json: string;
  /** Of the record that wrote it last. */
  readonly partition: number;
  readonly offset: number;
}

export class TableFold {
  /** The last one of each table. */
  readonly #truncations = new Map<string, Stamp>();
  readonly #keyChanges: KeyChanges;
  #warnings!: TableWarnings;
  #reader!: ChangeReader;
  #isSecondRead = false;
  #hasKeylessRows = false;
  #needsOldKeys = false;

  constructor(
    private readonly store: RowStore,
    private readonly options: TableOptions,
  ) {
    this.#keyChanges = new KeyChanges(options.keyChangesSizeBytesMax);
    this.#beginRead();
  }

  /** If false, the record need not be added, which saves decoding its value. */
  wants(record: TableRecord, part: Part | null): boolean {
    const key = keyOrNull(part);
    if (key === null) return true;
    const id = idOf(key.bytes);
    return this.#shows(id, key) || (this.#isSecondRead ? this.#keyChanges.isOldKey(id) : leavesKey(record));
  }

  /** In the order of offsets within each partition. The buffers are lent. */
  add(record: TableRecord, part: Part | null, value: Part | null): void {
    const key = keyOrNull(part);
    for (const [id, change] of this.#reader.read(record, key, value)) {
      if (change.operation === 'truncate') return void this.#truncate(change);
      if (this.#isSecondRead) this.#keyChanges.follow(id, change);
      else if (leavesKey(record)) this.#keyChanges.addOldKey(id);
      if (!this.#shows(id, key)) continue;
      this.#hasKeylessRows ||= change.copies !== undefined;
      this.#needsOldKeys ||= change.keyChange !== undefined && change.hasPlaceholders === true;
      if (!(this.#isSecondRead && change.copies !== undefined && this.#isTruncated(change.table, change)))
        this.store.add(id, change);
    }
  }

  /**
   * Ends a read of the topic. If it returns true, which it does at most once, the topic must be read again:
   * large values are under a row's old key, or rows without a key can only now be counted from the last TRUNCATE.
   */
  maybeRestart(): boolean {
    if (this.#isSecondRead || !(this.#needsOldKeys || (this.#hasKeylessRows && this.#truncations.size > 0)))
      return false;
    this.#isSecondRead = true;
    this.store.clear();
    this.#beginRead();
    return true;
  }

  *rows(): Generator<TableRow> {
    for (const [id, all] of this.store.sorted()) {
      const versions = latestVersions(all).filter((version) => !this.#isTruncated(version.table, version));
      if (versions.filter(({ row }) => row !== null).length > 1 || versions.some(({ isShared }) => isShared))
        this.#warnings.add('shared');
      for (const version of versions) {
        const { copies = 1, isUnordered, offset, overwritten, partition, table } = version;
        if (overwritten && !this.#isTruncated(table, overwritten)) this.#warnings.add('overwritten');
        if (isUnordered) this.#warnings.add('unordered');
        if (copies < 0) this.#warnings.add('unmatched');
        if (version.row === null || copies <= 0) continue;
        if (version.hasPlaceholders) this.#keyChanges.complete(version);
        this.#warnings.check(version);
        for (let copy = 0; copy < copies; copy++) yield { id, json: version.row, partition, offset };
      }
    }
  }

  /** Why the rows that `rows` has yielded so far may differ from the table. */
  warnings(): string[] {
    return this.#warnings.messages();
  }

  /** Whether Debezium's `ExtractNewRecordState` has written rows. It drops every TRUNCATE without a trace. */
  get isFlattened(): boolean {
    return this.#warnings.hasFlattenedRows;
  }

  /** Debezium skips TRUNCATE by default, and only such an event shows that this connector does not. */
  get mayLackTruncate(): boolean {
    return this.#warnings.hasEvents && this.#truncations.size === 0;
  }

  get note(): string | null {
    return noteOn(this.#reader.connector, this);
  }

  #beginRead(): void {
    const { atMs, valuesMax } = this.options;
    this.#warnings = new TableWarnings(this.options, atMs !== null);
    this.#reader = new ChangeReader(this.#warnings, atMs ?? Number.POSITIVE_INFINITY, valuesMax);
  }

  #shows(id: string, key: Part | null): boolean {
    const { matches } = this.options;
    return this.store.covers(id) && (matches === undefined || (key !== null && matches(key.bytes)));
  }

  #truncate(change: Version): void {
    const last = this.#truncations.get(change.table);
    if (last === undefined && this.#truncations.size === TABLES_MAX) this.#warnings.add('tooManyTables');
    else if (last === undefined || (compareStamps(last, change) || last.timestamp - change.timestamp) < 0) {
      this.#truncations.set(change.table, stampOf(change));
      if (this.#isSecondRead && this.#hasKeylessRows) this.#warnings.add('truncatedMeanwhile');
    }
  }

  #isTruncated(table: string, stamp: Stamp): boolean {
    const truncation = this.#truncations.get(table);
    if (truncation === undefined) return false;
    const order = compareStamps(stamp, truncation);
    if (order === 0) this.#warnings.add('unordered');
    return (order || stamp.timestamp - truncation.timestamp) < 0;
  }
}
