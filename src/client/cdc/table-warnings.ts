/** Collects the reasons why the rows of a change topic may differ from its table. */
import { counted } from '../../text/counted';
import {
  comparePositions,
  compareStamps,
  isEvent,
  type Stamp,
  stampOf,
  type Version,
} from './table-versions';

export interface TopicInfo {
  /** Retention or DeleteRecords has removed the start of a partition. */
  readonly isTrimmed: boolean;
  /** null: unknown. */
  readonly isCompacted: boolean | null;
}

export const TABLES_MAX = 1_000;
const COLUMNS_MAX = 1_000;
const NAMED_COLUMNS_MAX = 5;
const NAME_LENGTH_MAX = 128;

const MESSAGES = {
  mangled: () =>
    "Some values come from Debezium, but in a form that cannot be read as rows, such as StringConverter's. They are shown as they are.",
  enveloped: () =>
    'Some values name a schemaId that was not found, and are shown as they are. On the command line, specify the registry with --registry URL.',
  keyless: () =>
    'Some changes have no key. They may have been applied twice, or not at all if they lack the old row.',
  unmatched: (count: number) =>
    `Without a key, ${counted(count, 'record')} could not replace or delete a row.`,
  truncatedMeanwhile: () => 'The table was truncated while its topic was being read. Read it again.',
  tooManyTables: () =>
    `The topic has more than ${TABLES_MAX} tables, so some of their changes may not have been applied.`,
  reshaped: () =>
    'The columns of the table have changed. Each row is shown as it was last recorded, and may appear twice if its key was renamed.',
  unreadable: (count: number) =>
    `The last record of ${counted(count, 'row')} could not be decoded or has only changes, so only the key is shown.`,
  placeholders: () =>
    'Some values are a form of __debezium_unavailable_value: the database did not send them again, and they were not found in earlier records. REPLICA IDENTITY FULL prevents this.',
  zeroed: () =>
    'Where 0, false or an empty string is shown, the table may have NULL: ProtobufConverter keeps NULL only with optional.for.nullables=true.',
  unordered: (count: number) =>
    `The order of changes in different partitions is unknown for ${counted(count, 'row')}, which may be outdated or missing.`,
  shared: (count: number) =>
    `Several tables share ${counted(count, 'key')}. Each table's row is shown, unless a record that names no table has replaced it.`,
  overwritten: (count: number) =>
    `For ${counted(count, 'key')}, an insert replaced an existing row. Either the key is not unique, or the topic lacks a DELETE or TRUNCATE; see the connector's skipped.operations.`,
  lacksInsert: (count: number) =>
    `The first record of ${counted(count, 'row')} is an update. The topic has no complete snapshot, so unchanged rows may be missing.`,
  notInSnapshot: (count: number) =>
    `A later snapshot lacks ${counted(count, 'row')}, which may have been deleted while the connector was not running.`,
} as const;

const COLUMN_MESSAGES = {
  defaulted: (names: string) =>
    `Where the default of ${names} is shown, the table may have NULL: converters replace it unless replace.null.with.default=false, or ignore.default.for.nullables=true for Confluent's.`,
  nulledArrays: (names: string) =>
    `Where a large array in ${names} became null, the table may still have it: Debezium sends null for some unchanged arrays. REPLICA IDENTITY FULL prevents this.`,
} as const;

type ColumnReason = keyof typeof COLUMN_MESSAGES;
const COLUMN_REASONS = Object.keys(COLUMN_MESSAGES) as readonly ColumnReason[];

interface TableState {
  /** Of the latest record that has a row. */
  latest: Stamp;
  shape: number;
  snapshot: Stamp | null;
}

export class TableWarnings {
  readonly #counts = new Map<keyof typeof MESSAGES, number>();
  readonly #tables = new Map<string, TableState>();
  readonly #trusted = new Set<string>();
  readonly #columns = { defaulted: new Set<string>(), nulledArrays: new Set<string>() };
  /** The first table of events, and that of flattened rows. */
  readonly #firstTables = new Map<boolean, string>();
  #mayShareKeys = false;
  hasFlattenedRows = false;
  hasEvents = false;

  constructor(
    private readonly topic: TopicInfo,
    private readonly isPast: boolean,
  ) {}

  add(reason: keyof typeof MESSAGES): void {
    this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + 1);
  }

  /** A record has shown that the pipeline keeps this column's NULLs, or has a placeholder for it. */
  trust(reason: ColumnReason, column: string): void {
    if (this.#trusted.size < COLUMNS_MAX && column.length <= NAME_LENGTH_MAX)
      this.#trusted.add(`${reason} ${column}`);
  }

  /** Learns from every change, also from one that is replaced later. */
  observe(change: Version, keyNamesTable: boolean): void {
    const { operation, position, row, shape, table } = change;
    if (row === null || change.isUnreadable) return;
    if (!this.#firstTables.has(isEvent(change))) this.#firstTables.set(isEvent(change), table);
    this.#mayShareKeys ||= !keyNamesTable && this.#firstTables.get(isEvent(change)) !== table;
    this.hasFlattenedRows ||= operation === 'put' && shape !== 0;
    this.hasEvents ||= isEvent(change);
    const stamp = stampOf(change);
    const state = this.#tables.get(table) ?? { latest: stamp, shape, snapshot: null };
    if (this.#tables.size < TABLES_MAX) this.#tables.set(table, state);
    else if (!this.#tables.has(table)) this.add('tooManyTables');
    if (compareStamps(state.latest, stamp) < 0) [state.latest, state.shape] = [stamp, shape];
    if (
      operation === 'snapshot' &&
      position !== null &&
      stamp.timestamp >= (state.snapshot ?? stamp).timestamp
    )
      state.snapshot = stamp;
  }

  /** For each row that is shown, after all changes have been observed. */
  check(version: Version): void {
    const { shape = version.shape, snapshot = null } = this.#tables.get(version.table) ?? {};
    if (version.shape !== 0 && version.shape !== shape) this.add('reshaped');
    if (
      snapshot !== null &&
      version.timestamp < snapshot.timestamp &&
      comparePositions(version, snapshot) !== 0
    )
      this.add('notInSnapshot');
    if (version.isUnreadable) this.add('unreadable');
    if (version.hasPlaceholders) this.add('placeholders');
    if (version.lacksInsert && this.topic.isCompacted === false && !this.topic.isTrimmed)
      this.add('lacksInsert');
    for (const reason of COLUMN_REASONS)
      for (const column of version[reason] ?? [])
        if (!this.#trusted.has(`${reason} ${column}`) && this.#columns[reason].size <= NAMED_COLUMNS_MAX)
          this.#columns[reason].add(column.slice(0, NAME_LENGTH_MAX));
  }

  messages(): string[] {
    const { isCompacted, isTrimmed } = this.topic;
    const compacted = isCompacted ? 'The topic is compacted, so' : 'If the topic is compacted,';
    return [
      isTrimmed && 'The oldest records were deleted, so rows that have not changed since then are missing.',
      isCompacted !== false &&
        this.isPast &&
        `${compacted} rows that have changed since that time may be missing.`,
      isCompacted !== false &&
        this.#mayShareKeys &&
        `${compacted} rows may be missing where its tables have equal keys.`,
      ...[...this.#counts].map(([reason, count]) => MESSAGES[reason](count)),
      ...COLUMN_REASONS.map((reason) => {
        const names = [...this.#columns[reason]].fill('…', NAMED_COLUMNS_MAX);
        return names.length > 0 && COLUMN_MESSAGES[reason](names.join(', '));
      }),
    ].filter((message) => message !== false);
  }
}
