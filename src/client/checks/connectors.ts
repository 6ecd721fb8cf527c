/** The connectors of Kafka Connect whose data does not flow. */
import { remedyWith } from '../../telemetry/problem';
import { type Command, optionWith, suggestedCommand } from '../../text/command-line';
import { visibleName } from '../../text/printable';
import type { Connector } from '../cdc/connect-state';
import { heartbeatIntervalMsOf, isRunning } from '../cdc/connector-flow';
import { readConnect } from '../cdc/connectors';
import { POSTGRES, readsOutbox, recoveryOf, retriesSilently, sourceClassOf } from '../cdc/source-classes';
import { checkCapturedTables } from './captured-tables';
import type { Check, Finding } from './check';
import { checkConnectorTopics } from './connector-topics';
import { checkSchemaHistories, historyRemedyOf } from './schema-history';
import { checkSharedResources } from './shared-resources';

/** The words of Debezium and of MongoDB when the database's log no longer reaches back to the connector's position. */
const LOST_POSITION = /no longer available on the server|ChangeStreamHistoryLost/;
const LOST_POSITION_REMEDY =
  'The database has discarded changes that the connector has not read, so a restart does not help. Take a new snapshot into new topics, as docs/operate/cdc-restore.md describes.';

const LOST_EVENTS_REMEDY =
  'The database has discarded outbox events that the connector has not read. Neither a restart nor a snapshot brings them back. To go on without them, follow "An outbox" in docs/operate/cdc-restore.md.';
const SLOT_AHEAD_REMEDY =
  'The replication slot is gone, or is ahead of the connector, as after a restore. Take no snapshot, which would skip the outbox events that the slot still has. Set offset.mismatch.strategy=trust_slot, as "An outbox" in docs/operate/cdc-restore.md describes.';
/** Debezium's words when its schema history is gone. */
const LOST_HISTORY = 'history topic is missing';

const TOO_LARGE = 'RecordTooLargeException';
const TOO_LARGE_REMEDY =
  'Raise both producer.override.max.request.size of the connector and max.message.bytes of the topic that it writes to. Then run:';
/** With a slot that PostgreSQL has invalidated, Debezium's task keeps starting, and logs only that it cannot obtain the slot. */
const LOST_SLOT_HINT =
  'In PostgreSQL, check pg_replication_slots. If the wal_status of the slot is "lost", changes are gone and a restart does not help, so follow docs/operate/cdc-restore.md. Otherwise look';

const ended = (text: string): string => text.replace(/(?<![.?!])$/, '.');

function lostPositionRemedyOf({ config }: Connector): string {
  if (config === null || !readsOutbox(config)) return LOST_POSITION_REMEDY;
  return recoveryOf(config) === 'outbox' ? SLOT_AHEAD_REMEDY : LOST_EVENTS_REMEDY;
}

/** Debezium stays RUNNING while it repeats a login, and records the error only in the worker's log. */
async function silenceCauseOf({ options }: Check, { name, reasons }: Connector): Promise<string> {
  if (!reasons.includes('no-heartbeat') || options.settingErrorsOf === undefined) return '';
  const errors = await options.settingErrorsOf(name);
  if (errors === null) return ' To have a worker try its login, name one with --connect.';
  return errors.length === 0 ? '' : ended(` Connect now rejects its settings: ${errors[0]}`);
}

function* findingsOf(connector: Connector, silenceCause: string): Generator<Finding> {
  const { config, failure, name, state, warning } = connector;
  const subject = { type: 'connector', name } as const;
  const explain: Command = ['explain', [], optionWith('--connector', name)];
  const restart: Command = ['connector restart', [name]];
  if (failure !== null)
    yield {
      code: 'connector-stopped',
      severity: 'error',
      subject,
      cause: ended(`The connector has stopped: ${failure}`),
      ...remedyWith(
        `Remove the cause, which \`${suggestedCommand(...explain) ?? 'pyralog explain --help'}\` shows in detail. Then start the worker if it is down, or else run:`,
        restart,
      ),
      commands: [explain, restart],
      ...(failure.includes(TOO_LARGE) && remedyWith(TOO_LARGE_REMEDY, restart)),
      ...(LOST_POSITION.test(failure) && { remedy: lostPositionRemedyOf(connector), commands: [] }),
      ...(failure.includes(LOST_HISTORY) && { remedy: historyRemedyOf(connector), commands: [] }),
    };
  else if (state === 'PAUSED' || state === 'STOPPED')
    yield {
      code: 'connector-paused',
      severity: 'warning',
      subject,
      cause: `A user has ${state.toLowerCase()} the connector, so it copies no data.`,
      ...remedyWith('Delete it if it is no longer needed. To resume it, run:', ['connector resume', [name]]),
    };
  const hasSlot = sourceClassOf(config) === POSTGRES;
  if (warning !== null)
    yield {
      code: 'connector-degraded',
      severity: 'warning',
      subject,
      cause: ended(`The data of the connector may not arrive: ${warning}`) + silenceCause,
      ...remedyWith(
        `${hasSlot ? LOST_SLOT_HINT : 'Look'} for the cause in the worker's log. For the details, run:`,
        explain,
      ),
    };
}

const mayHideOutage = (connector: Connector): boolean =>
  connector.kind === 'source' &&
  isRunning(connector) &&
  retriesSilently(connector.config) &&
  heartbeatIntervalMsOf(connector) === 0;

/** Each Connect cluster has one config topic and one offsets topic, and a connector may have its own offsets topic. */
async function hasForeignOffsets(
  { cluster, options }: Check,
  connectors: readonly Connector[],
): Promise<boolean> {
  if (![...options.known.values()].includes('offsets')) return false;
  const own = new Set(connectors.map(({ config }) => config?.['offsets.storage.topic']));
  const roles = (await cluster.describe(null)).topics.map(
    ({ id, name }) => !own.has(name) && options.known.get(id),
  );
  const countOf = (role: string): number => roles.filter((one) => one === role).length;
  return countOf('offsets') > countOf('config');
}

export async function checkConnectors(check: Check): Promise<void> {
  const { cluster, options } = check;
  if (options.lacksConnect) return;
  const { connectors, problems, workers } = await readConnect(cluster, options);
  // Without any of Connect's topics, what could not be read is no problem of Connect.
  if ([...options.known.values()].some(Boolean)) for (const problem of problems) check.skipped(problem);
  else if (workers.length > 0)
    check.skipped("The connectors were not checked, because Connect's topics could not be read.");
  checkSharedResources(check, connectors);
  for (const connector of connectors)
    for (const finding of findingsOf(connector, await silenceCauseOf(check, connector))) check.found(finding);
  for (const { name } of connectors.filter(mayHideOutage))
    check.skipped(
      `Whether connector ${visibleName(name)} reaches its database was not checked, because it sets no heartbeat.interval.ms.`,
    );
  if (await hasForeignOffsets(check, connectors))
    check.skipped(
      "A topic holds the offsets of a source that no visible Connect cluster runs, such as Debezium's embedded engine or Debezium Server. Whether that source runs was not checked.",
    );
  await checkConnectorTopics(check, connectors);
  await checkSchemaHistories(check, connectors);
  await checkCapturedTables(check, connectors);
}
