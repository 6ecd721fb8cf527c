/** The tables of the matrix, and seeded random SQL for them. */
import type { SeededRandom } from '../../tests/sim/random';
import { ALL_TYPES, type Columns, type Dialect, LARGE, LARGE_ARRAYS, SMALL } from './columns';

type Action = 'insert' | 'update' | 'touch' | 'delete' | 'rekey' | 'truncate' | 'reuse' | 'alter' | 'clear';

export interface Table {
  readonly name: string;
  /** Besides `id` and `number_small`. */
  readonly columns: Columns;
  /** The primary key; `id` by default. */
  readonly key?: string | null;
  readonly hasFullIdentity?: boolean;
  readonly actions: readonly Action[];
  /** The last transaction, so that every seed has what the table is meant to show. */
  readonly ending: readonly Action[];
}

const SAME_KEY: readonly Action[] = ['insert', 'insert', 'update', 'touch', 'delete'];
const ANY: readonly Action[] = [...SAME_KEY, 'rekey', 'reuse'];
const INSERTS: readonly Action[] = Array(6).fill('insert');
const TRANSACTIONS = 12;

export function tablesOf(dialect: Dialect): Table[] {
  const small = { columns: SMALL, actions: ANY, ending: ['insert', 'delete'] } as const;
  const large = { columns: LARGE[dialect], actions: SAME_KEY, ending: ['insert', 'touch', 'touch'] } as const;
  const rekeyed = { ...large, actions: ANY, ending: ['insert', 'rekey', 'rekey', 'touch'] } as const;
  const truncated = {
    ...small,
    actions: [...ANY, 'truncate'],
    ending: [...INSERTS, 'truncate', ...INSERTS, 'update', 'delete'],
  } as const;
  const { date_day, number_decimal, text_uuid } = ALL_TYPES[dialect];
  const keyColumns = { date_day: date_day!, number_decimal: number_decimal!, text_uuid: text_uuid! };
  const ofPostgres = [
    { ...rekeyed, name: 'large_full', columns: { ...large.columns, ...LARGE_ARRAYS }, hasFullIdentity: true },
    { ...rekeyed, name: 'large_rekeyed' },
    { ...large, name: 'large_arrays', columns: LARGE_ARRAYS },
  ];
  return [
    { ...small, name: 'types', columns: ALL_TYPES[dialect] },
    { ...small, name: 'composite', columns: keyColumns, key: `id, ${Object.keys(keyColumns)}` },
    { ...large, name: 'large' },
    { ...truncated, name: 'truncated' },
    { ...small, name: 'reloaded', ending: [...INSERTS, 'truncate', 'reuse'] },
    { ...truncated, name: 'keyless', key: null, hasFullIdentity: true },
    { ...small, name: 'shard_1' },
    { ...small, name: 'shard_2' },
    { ...small, name: 'altered', ending: ['insert', 'alter', 'insert'] },
    {
      ...small,
      name: 'defaults',
      columns: { text_state: ["varchar(9) DEFAULT 'new'", () => "'paid'"] },
      ending: ['insert', 'clear'],
    },
    ...(dialect === 'postgres' ? ofPostgres : []),
  ];
}

export class Workload {
  readonly #columns: Columns;
  #live: number[] = [];
  readonly #freed: number[] = [];
  #nextId = 1;

  constructor(
    private readonly dialect: Dialect,
    private readonly table: Table,
    private readonly random: SeededRandom,
  ) {
    this.#columns = { number_small: SMALL.number_small!, ...table.columns };
  }

  /** Creates the table with the rows of the snapshot. Only TRUNCATE removes row 0, so the shards share a key. */
  create(): string {
    const { columns, hasFullIdentity, key = 'id', name } = this.table;
    const parts = Object.entries(this.#columns).map(([column, [type]]) => `${column} ${type}`);
    // Without compression, the size of a value decides whether it is stored outside its row.
    const changes = name.startsWith('large')
      ? Object.keys(columns).map((column) => `ALTER ${column} SET STORAGE EXTERNAL`)
      : [];
    if (hasFullIdentity) changes.push('REPLICA IDENTITY FULL');
    return [
      `CREATE TABLE ${name} (id int, ${parts}${key === null ? '' : `, PRIMARY KEY (${key})`})`,
      ...(this.dialect === 'postgres' && changes.length > 0 ? [`ALTER TABLE ${name} ${changes}`] : []),
      this.#insert(0, false),
      ...INSERTS.map((action) => this.#statement(action, false)),
    ].join(';\n');
  }

  change(): string {
    const { random, table } = this;
    const transactions = Array.from({ length: TRANSACTIONS }, () =>
      Array.from({ length: random.between(1, 4) }, () => this.#statement(random.pick(table.actions), false)),
    );
    transactions.push(table.ending.map((action) => this.#statement(action, true)));
    return transactions.map((statements) => `BEGIN; ${statements.join(';\n')}; COMMIT;`).join('\n');
  }

  /** @param isEnding  Takes the newest row, and writes no random NULL. */
  #statement(action: Action, isEnding: boolean): string {
    const { name } = this.table;
    const id = isEnding ? this.#live.at(-1) : this.random.pick(this.#live);
    if (action === 'insert' || action === 'reuse' || id === undefined) {
      this.#live.push((action === 'reuse' && this.#freed.pop()) || this.#nextId++);
      return this.#insert(this.#live.at(-1)!, isEnding);
    }
    const update = (assignment: string): string => `UPDATE ${name} SET ${assignment} WHERE id = ${id}`;
    const column = this.random.pick(Object.keys(this.table.columns));
    switch (action) {
      case 'update':
        return update(`${column} = ${this.#value(column, isEnding)}`);
      case 'clear':
        return update(`${column} = NULL`);
      case 'touch':
        return `${update('number_small = coalesce(number_small, 0) + 1')} OR id = ${id - 1}`;
      case 'alter':
        return `ALTER TABLE ${name} ADD number_added int NOT NULL DEFAULT 7`;
      case 'truncate':
        this.#freed.push(...this.#live.splice(0));
        return `TRUNCATE TABLE ${name}`;
      default:
        this.#live = this.#live.filter((other) => other !== id);
        this.#freed.push(id);
        if (action === 'delete') return `DELETE FROM ${name} WHERE id = ${id}`;
        this.#live.push(this.#nextId);
        return update(`id = ${this.#nextId++}`);
    }
  }

  /** A table without a key gets some rows twice. */
  #insert(id: number, isEnding: boolean): string {
    const names = Object.keys(this.#columns);
    const row = `(${id}, ${names.map((name) => this.#value(name, isEnding))})`;
    const rows = this.table.key === null && this.random.chance(0.3) ? [row, row] : [row];
    return `INSERT INTO ${this.table.name} (id, ${names}) VALUES ${rows}`;
  }

  #value(column: string, isEnding: boolean): string {
    const isNull = !isEnding && !this.table.key?.includes(column) && this.random.chance(0.15);
    return isNull ? 'NULL' : this.#columns[column]![1](this.random);
  }
}
