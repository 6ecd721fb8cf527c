/**
 * What each known class of source connector can do, according to its source code. Advice that deletes a position or a
 * topic must rest on this table, because the same step repairs one connector and loses the changes of another.
 */
import { canonicalHost } from '../../base/loopback';
import type { SourcePosition } from './connect-state';

type Config = Readonly<Record<string, string | null>>;

export interface SourceClass {
  readonly className: string;
  /**
   * Whether the source keeps what a connector has read, for a time, so that an older position can be replayed.
   * null if the connector may skip changes without failing once its source has discarded them.
   */
  replays(config: Config): boolean | null;
  /** Why a start without a position would not read everything, and what to change; null if it would. */
  snapshotGap(config: Config): string | null;
  /** It cannot restart without its whole schema history. */
  readonly needsHistory: boolean;
  readonly resource?: OwnResource | undefined;
}

/** What a connector needs for itself on its database server. */
interface OwnResource {
  /** The setting that names it. */
  readonly key: 'slot.name' | 'database.server.id';
  readonly defaultName: string;
  readonly defaultPort: string;
}

const SLOT: OwnResource = { key: 'slot.name', defaultName: 'debezium', defaultPort: '5432' };
const SERVER_ID: OwnResource = { key: 'database.server.id', defaultName: '', defaultPort: '3306' };

/** With any other `snapshot.mode`, Debezium may skip to the end of the database's log instead of reading the rows. */
const READING_MODES: readonly string[] = ['initial', 'initial_only', 'always', 'when_needed'];
/** With these, Debezium may give up a position that the log no longer has, and does not fail. */
const SKIPPING_MODES: readonly string[] = ['when_needed', 'configuration_based', 'custom'];
const SNAPSHOT_FILTERS: readonly string[] = [
  'snapshot.include.collection.list',
  'snapshot.select.statement.overrides',
  'snapshot.collection.filter.overrides',
];
const COPY_FILTERS: readonly string[] = ['startup.mode.copy.existing', 'copy.existing'].flatMap((prefix) => [
  `${prefix}.pipeline`,
  `${prefix}.namespace.regex`,
]);

const settingOf = (config: Config, key: string): string => config[key]?.trim() ?? '';

export const snapshotModeOf = (config: Config): string =>
  settingOf(config, 'snapshot.mode').toLowerCase() || 'initial';

function filterGap(config: Config, filters: readonly string[]): string | null {
  const filter = filters.find((key) => settingOf(config, key) !== '');
  return filter === undefined
    ? null
    : `With ${filter}, it reads only a part of its source again. Remove that setting first.`;
}

const debezium = (
  name: string,
  { needsHistory = false, keepsLog = true },
  resource?: OwnResource,
): SourceClass => ({
  className: `io.debezium.connector.${name}Connector`,
  needsHistory,
  resource,
  replays(config) {
    const mode = snapshotModeOf(config);
    const adapter = settingOf(config, 'database.connection.adapter').toLowerCase();
    // With `always`, every start takes a snapshot instead. Oracle's XStream discards what was confirmed, like a slot.
    if (!keepsLog || mode === 'always' || adapter === 'xstream') return false;
    // OpenLogReplicator is a process of its own, to which the connector also confirms what it has read.
    return SKIPPING_MODES.includes(mode) || adapter === 'olr' ? null : true;
  },
  snapshotGap: (config) =>
    READING_MODES.includes(snapshotModeOf(config))
      ? filterGap(config, SNAPSHOT_FILTERS)
      : `With snapshot.mode=${snapshotModeOf(config)}, it may not read the rows again. Set snapshot.mode=initial first.`,
});

export const POSTGRES = debezium('postgresql.Postgres', { keepsLog: false }, SLOT);

const MONGODB: SourceClass = {
  className: 'com.mongodb.kafka.connect.MongoSourceConnector',
  needsHistory: false,
  replays(config) {
    const tolerance = settingOf(config, 'mongo.errors.tolerance') || settingOf(config, 'errors.tolerance');
    return tolerance.toLowerCase() === 'all' ? null : true;
  },
  snapshotGap(config) {
    const isLegacyCopy = settingOf(config, 'copy.existing').toLowerCase() === 'true';
    const mode = settingOf(config, 'startup.mode').toLowerCase() || (isLegacyCopy ? 'copy_existing' : '');
    return mode === 'copy_existing'
      ? filterGap(config, COPY_FILTERS)
      : 'It does not read the existing documents. Set startup.mode=copy_existing first.';
  },
};

const SOURCE_CLASSES: readonly SourceClass[] = [
  POSTGRES,
  debezium('mysql.MySql', { needsHistory: true }, SERVER_ID),
  debezium('mariadb.MariaDb', { needsHistory: true }, SERVER_ID),
  debezium('sqlserver.SqlServer', { needsHistory: true }),
  debezium('oracle.Oracle', { needsHistory: true }),
  debezium('mongodb.MongoDb', {}),
  MONGODB,
  {
    className: 'org.apache.kafka.connect.file.FileStreamSourceConnector',
    needsHistory: false,
    replays: (config) => settingOf(config, 'file') !== '',
    snapshotGap: (config) =>
      settingOf(config, 'file') === '' ? 'It reads standard input, and no file.' : null,
  },
];

/** null for an unknown class. Connect also accepts a class without its package, and then without `Connector`. */
export function sourceClassOf(config: Config | null): SourceClass | null {
  const name = settingOf(config ?? {}, 'connector.class');
  const isNamed = ({ className }: SourceClass): boolean =>
    className === name || [name, `${name}Connector`].includes(className.split('.').at(-1)!);
  return SOURCE_CLASSES.find(isNamed) ?? null;
}

/**
 * The resource that a connector takes, with an `id` that is equal for the connectors of one Connect cluster that would share it.
 * null if it takes none. A slot keeps the changes of a stopped connector, whereas a server id is free meanwhile.
 */
export function resourceOf(config: Config | null, state: string) {
  const resource = sourceClassOf(config)?.resource;
  if (config === null || resource === undefined || snapshotModeOf(config) === 'initial_only') return null;
  const { defaultName, defaultPort, key } = resource;
  const [host, name] = [settingOf(config, 'database.hostname'), settingOf(config, key) || defaultName];
  if (host === '' || name === '' || (state === 'STOPPED' && resource !== SLOT)) return null;
  const port = settingOf(config, 'database.port') || defaultPort;
  return { key, id: JSON.stringify([key, canonicalHost(host), port, name]) };
}

export const isDebezium = (config: Config | null): boolean =>
  (sourceClassOf(config)?.className ?? settingOf(config ?? {}, 'connector.class')).startsWith('io.debezium.');

/** Whether it stays RUNNING while it tries to reconnect, so that only heartbeats tell an outage from an idle database. */
export const retriesSilently = (config: Config | null): boolean =>
  isDebezium(config) || sourceClassOf(config) === MONGODB;

const transformsOf = (config: Config): string[] =>
  settingOf(config, 'transforms')
    .split(',')
    .map((alias) => settingOf(config, `transforms.${alias.trim()}.type`));

/** Whether the name of a topic may not tell its table. Any delimiter but a dot may also be part of a table's name. */
export const routesRecords = (config: Config): boolean =>
  !['', '.'].includes(settingOf(config, 'topic.delimiter')) ||
  settingOf(config, 'topic.naming.strategy') !== '' ||
  transformsOf(config).some((type) => type !== '' && !/ExtractNew\w+State$/.test(type));

/** Its key, and the expressions for the tables or collections that it captures; null if it has no such list. */
export function includeListOf(config: Config): { key: string; value: string } | null {
  const key = ['table.include.list', 'collection.include.list'].find((one) => settingOf(config, one) !== '');
  return key === undefined ? null : { key, value: settingOf(config, key) };
}

/** An application deletes the rows of an outbox, so its events exist only in the database's log. */
export const readsOutbox = (config: Config): boolean =>
  transformsOf(config).some((type) => /EventRouter$|DecodeLogicalDecodingMessageContent$/.test(type)) ||
  /outbox/i.test(includeListOf(config)?.value ?? settingOf(config, 'collection'));

/** Whether its list names one table and no pattern. An outbox may otherwise share its connector with other tables. */
export const capturesOneTable = (config: Config): boolean =>
  /^\w+(?:\\?\.\w+)+$/.test(includeListOf(config)?.value ?? '');

/** Why deleting the connector's position could lose changes; null if its snapshot is known to read everything. */
export function snapshotRefusalOf(config: Config): string | null {
  if (readsOutbox(config))
    return 'It reads an outbox, and a snapshot does not bring back the events whose rows were deleted.';
  const known = sourceClassOf(config);
  return known === null
    ? `It is not known whether ${settingOf(config, 'connector.class') || 'its class'} reads everything again without a position. Many connectors skip to the end instead.`
    : known.snapshotGap(config);
}

/** What a source needs after its position has gone back in time. */
export type Recovery = 'replay' | 'snapshot' | 'outbox' | 'unknown';

export function recoveryOf(config: Config): Recovery {
  const known = sourceClassOf(config);
  const replays = known?.replays(config) ?? null;
  if (replays === null) return 'unknown';
  if (replays) return 'replay';
  if (readsOutbox(config)) return known === POSTGRES ? 'outbox' : 'unknown';
  return isDebezium(config) ? 'snapshot' : 'unknown';
}

/** Debezium and MongoDB's connector mark a position within their first snapshot, and then start again from the present. */
const IN_SNAPSHOT = /"(?:snapshot|initsync|copy)":"?(?:true|INITIAL)\b/;
const SNAPSHOT_ENDED = /"(?:snapshot_completed|last_snapshot_record)":true/;

/** Whether the connector would read on from these positions. Debezium ignores those that it saved under another prefix. */
export function continuesFrom(config: Config, positions: readonly SourcePosition[]): boolean {
  const prefix = settingOf(config, 'topic.prefix');
  const isNamed = isDebezium(config) && prefix !== '' && !prefix.includes('${');
  const own = positions.filter(
    ({ partition }) => !isNamed || partition.includes(`:${JSON.stringify(prefix)}`),
  );
  return (
    own.length > 0 && own.every(({ offset }) => !IN_SNAPSHOT.test(offset) || SNAPSHOT_ENDED.test(offset))
  );
}

/** The topic of its schema history and that cluster's bootstrap servers, or null. A copied setting has no effect on a class that keeps no history. */
export function historyTopicOf(
  config: Config | null,
): { key: string; topic: string; servers: string } | null {
  if (config === null || sourceClassOf(config)?.needsHistory === false) return null;
  // The second prefix is that of Debezium 1.
  for (const prefix of ['schema.history.internal', 'database.history']) {
    const key = `${prefix}.kafka.topic`;
    if (settingOf(config, key) !== '' && /^$|\.Kafka\w+History$/.test(settingOf(config, prefix)))
      return {
        key,
        topic: settingOf(config, key),
        servers:
          settingOf(config, `${prefix}.producer.bootstrap.servers`) ||
          settingOf(config, `${prefix}.kafka.bootstrap.servers`),
      };
  }
  return null;
}
