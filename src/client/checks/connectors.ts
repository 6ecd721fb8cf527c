/** The connectors of Kafka Connect whose data does not flow. */
import { remedyWith } from '../../telemetry/problem';
import { type Command, optionWith, suggestedCommand } from '../../text/command-line';
import { visibleName } from '../../text/printable';
import type { Connector } from '../cdc/connect-state';
import { heartbeatIntervalMsOf, isRunning } from '../cdc/connector-flow';
import { readConnect } from '../cdc/connectors';
import type { Check, Finding } from './check';
import { checkConnectorTopics } from './connector-topics';

/** Debezium's words when the database's log no longer reaches back to the connector's position. */
const LOST_POSITION = 'no longer available on the server';
const LOST_POSITION_REMEDY =
  'The database has discarded changes that the connector has not read, so a restart does not help. Take a new snapshot into new topics, as docs/operate/cdc-restore.md describes.';

const TOO_LARGE = 'RecordTooLargeException';
const TOO_LARGE_REMEDY =
  'Raise both producer.override.max.request.size of the connector and max.message.bytes of the topic that it writes to. Then run:';
/** With a slot that PostgreSQL has invalidated, Debezium's task keeps starting, and logs only that it cannot obtain the slot. */
const LOST_SLOT_HINT =
  'In PostgreSQL, check pg_replication_slots. If the wal_status of the slot is "lost", changes are gone and a restart does not help, so follow docs/operate/cdc-restore.md. Otherwise look';

const ended = (text: string): string => text.replace(/(?<![.?!])$/, '.');

function* findingsOf({ config, failure, name, state, warning }: Connector): Generator<Finding> {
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
      ...(failure.includes(LOST_POSITION) && { remedy: LOST_POSITION_REMEDY, commands: [] }),
    };
  else if (state === 'PAUSED' || state === 'STOPPED')
    yield {
      code: 'connector-paused',
      severity: 'warning',
      subject,
      cause: `A user has ${state.toLowerCase()} the connector, so it copies no data.`,
      ...remedyWith('Delete it if it is no longer needed. To resume it, run:', ['connector resume', [name]]),
    };
  const hasSlot = config?.['connector.class']?.endsWith('PostgresConnector');
  if (warning !== null)
    yield {
      code: 'connector-degraded',
      severity: 'warning',
      subject,
      cause: ended(`The data of the connector may not arrive: ${warning}`),
      ...remedyWith(
        `${hasSlot ? LOST_SLOT_HINT : 'Look'} for the cause in the worker's log. For the details, run:`,
        explain,
      ),
    };
}

/** Debezium stays RUNNING while it tries to reconnect, so without heartbeats an outage looks like an idle database. */
const mayHideOutage = (connector: Connector): boolean =>
  connector.kind === 'source' &&
  isRunning(connector) &&
  connector.config?.['connector.class']?.startsWith('io.debezium.') === true &&
  heartbeatIntervalMsOf(connector) === 0;

export async function checkConnectors(check: Check): Promise<void> {
  const { cluster, options } = check;
  if (options.lacksConnect) return;
  const { connectors, problems, workers } = await readConnect(cluster, options);
  // Without any of Connect's topics, what could not be read is no problem of Connect.
  if ([...options.known.values()].some(Boolean)) for (const problem of problems) check.skipped(problem);
  else if (workers.length > 0)
    check.skipped("The connectors were not checked, because Connect's topics could not be read.");
  for (const connector of connectors) for (const finding of findingsOf(connector)) check.found(finding);
  for (const { name } of connectors.filter(mayHideOutage))
    check.skipped(
      `Whether connector ${visibleName(name)} reaches its database was not checked, because it sets no heartbeat.interval.ms.`,
    );
  await checkConnectorTopics(check, connectors);
}
