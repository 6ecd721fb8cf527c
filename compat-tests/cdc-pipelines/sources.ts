/** The databases, set up as the manual says, and an application that writes to them. */
import { readFileSync } from 'node:fs';
import { MongoDb } from '../cdc-rows/mongodb';
import { MySql } from '../cdc-rows/mysql';
import { Postgres } from '../connect/postgres';
import type { Config } from '../connect/worker';
import { example, settingsOf } from './manual';

export const TABLE_TOPIC = 'shop.shop.stock';
export const EVENT_TOPIC = 'outbox.event.order';
const ROUND_SIZE = 50;

/** Each row or event as its id and the values of its other columns, sorted. */
export interface Content {
  readonly rows: readonly string[];
  readonly events: readonly string[];
}

export interface Source {
  /** By name: `shop` captures a table, and `events` an outbox. */
  readonly connectors: Readonly<Record<string, Config>>;
  /** Only if the names of the connectors do not tell them. */
  readonly topics?: readonly string[];
  readonly environment: Config;
  /** Inserts, updates and deletes rows, and writes events. */
  write(): Promise<void>;
  /** Adds a column, which later writes fill. */
  alter(): Promise<void>;
  content(): Promise<Content>;
  stop(): Promise<void>;
}

export interface SqlSource extends Source {
  run(statements: string): Promise<string>;
}

export const rowText = (values: readonly unknown[]): string =>
  values
    .filter((value) => value !== null && value !== undefined && value !== 'NULL' && value !== '')
    .join(' ');

const roundIds = (round: number): number[] =>
  Array.from({ length: ROUND_SIZE }, (_, at) => round * ROUND_SIZE + at);

/** @param rowsIn  Splits what the database's client prints. */
async function sqlApplication(
  run: SqlSource['run'],
  rowsIn: (output: string) => string[][],
  hasTable: boolean,
): Promise<Pick<SqlSource, 'alter' | 'content' | 'run' | 'write'>> {
  await run(`CREATE TABLE stock (id int PRIMARY KEY, available int);
    CREATE TABLE orders (id int PRIMARY KEY, product varchar(20)); ${example('outbox-table')}`);
  let [round, isAltered] = [0, false];
  const select = async (table: string) =>
    rowsIn(await run(`SELECT * FROM ${table}`))
      .map(rowText)
      .sort();
  const order = (id: number): string => `BEGIN;
    INSERT INTO stock (id, available) VALUES (${id}, 1);
    INSERT INTO orders VALUES (${id}, 'p${id}');
    INSERT INTO outbox (id, aggregatetype, aggregateid, payload) VALUES ('e${id}', 'order', '${id % 7}', '{"id": ${id}, "product": "p${id}"}');
    DELETE FROM outbox; COMMIT;`;
  return {
    run,
    async write() {
      await run(`${roundIds(round++).map(order).join('')}
        UPDATE stock SET available = available + 1${isAltered ? `, note = 'n${round}'` : ''} WHERE id % 3 = ${round % 3};
        DELETE FROM stock WHERE id % 11 = ${round % 11};`);
    },
    async alter() {
      await run('ALTER TABLE stock ADD note varchar(20); ALTER TABLE outbox ADD note varchar(20)');
      isAltered = true;
    },
    content: async () => ({ rows: hasTable ? await select('stock') : [], events: await select('orders') }),
  };
}

const cellsOf = (output: string, separator: string): string[][] =>
  output
    .split('\n')
    .filter(Boolean)
    .map((line) => line.split(separator));

export async function startMySql(dialect: 'mysql' | 'mariadb'): Promise<SqlSource> {
  const database = await MySql.start(dialect);
  // MariaDB's installer creates an anonymous user, who would match local logins first.
  await database.run(
    `DELETE FROM mysql.user WHERE user = ''; FLUSH PRIVILEGES; CREATE DATABASE shop; ${example('mysql-user')}`,
  );
  const own = {
    'database.port': String(database.port),
    ...(dialect === 'mariadb' && { 'connector.class': 'io.debezium.connector.mariadb.MariaDbConnector' }),
  };
  const run = (statements: string) => database.run(statements, 'shop');
  return {
    ...(await sqlApplication(run, (output) => cellsOf(output, '\t').slice(1), true)),
    connectors: {
      shop: { ...settingsOf('mysql-connector'), ...own },
      events: { ...settingsOf('mysql-connector', 'outbox-connector', 'outbox-mysql'), ...own },
    },
    environment: { DB_PASSWORD: 'secret' },
    stop: () => database.stop(),
  };
}

/** The router then gets only the changes of the outbox. */
const WITH_TABLE: Config = {
  'topic.prefix': 'shop',
  'table.include.list': 'public.outbox,shop.stock',
  'publication.autocreate.mode': 'filtered',
  predicates: 'outbox',
  'predicates.outbox.type': 'org.apache.kafka.connect.transforms.predicates.TopicNameMatches',
  'predicates.outbox.pattern': 'shop.public.outbox',
  'transforms.outbox.predicate': 'outbox',
};

/** One connector for an outbox, and perhaps a table. The tutorial itself covers a table alone. */
export async function startPostgres(hasTable: boolean): Promise<SqlSource> {
  const database = await Postgres.start();
  const run = (statements: string) => database.run(`SET search_path = public, shop; ${statements}`);
  const application = await sqlApplication(run, (output) => cellsOf(output, '|'), hasTable);
  await run('CREATE SCHEMA shop; ALTER TABLE stock SET SCHEMA shop');
  const ofTutorial: Config = JSON.parse(readFileSync('docs/examples/debezium/connector.json', 'utf8'));
  return {
    ...application,
    ...(hasTable && { topics: [TABLE_TOPIC, EVENT_TOPIC] }),
    connectors: {
      events: {
        ...ofTutorial,
        ...settingsOf('outbox-connector', 'outbox-postgres'),
        ...(hasTable && WITH_TABLE),
      },
    },
    environment: Object.fromEntries(
      Object.entries(database.address).map(([key, value]) => [`PG${key.toUpperCase()}`, value]),
    ),
    stop: () => database.stop(),
  };
}

export async function startMongoDb(): Promise<Source> {
  const database = await MongoDb.start({ isSecured: true });
  await database.run([{ createUser: 'root', pwd: 'root', roles: ['root'], $db: 'admin' }]);
  const run = (...commands: readonly object[]) =>
    database.run(
      commands.map((command) => ({ ...command, $db: 'createUser' in command ? 'admin' : 'shop' })),
      'root:root',
    );
  await run(settingsOf('mongodb-user'));
  let [round, isAltered] = [0, false];
  return {
    connectors: { shop: { ...settingsOf('mongodb-connector'), 'mongodb.connection.string': database.url } },
    environment: { DB_PASSWORD: 'secret' },
    async write() {
      const documents = roundIds(round++).map((_id) => ({ _id, available: 1 }));
      const u = { $inc: { available: 1 }, ...(isAltered && { $set: { note: `n${round}` } }) };
      await run(
        { insert: 'stock', documents },
        { update: 'stock', updates: [{ q: { _id: { $mod: [3, round % 3] } }, u, multi: true }] },
        { delete: 'stock', deletes: [{ q: { _id: { $mod: [11, round % 11] } }, limit: 0 }] },
      );
    },
    async alter() {
      await run({ createIndexes: 'stock', indexes: [{ key: { note: 1 }, name: 'note' }] });
      isAltered = true;
    },
    async content() {
      const [result] = await run({ find: 'stock', batchSize: 100_000 });
      const documents: object[] = JSON.parse(result!).cursor.firstBatch;
      return { rows: documents.map((document) => rowText(Object.values(document))).sort(), events: [] };
    },
    stop: () => database.stop(),
  };
}
