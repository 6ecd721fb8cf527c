/** `pyralog connector …`: shows the connectors of Kafka Connect from its topics, and changes them through its REST API. */
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import type { Argv } from 'yargs';
import { type Connect, ConnectError, endpointOf, workerUrls } from '../../client/cdc/connect-api';
import type { Connector } from '../../client/cdc/connect-state';
import {
  type ACTIONS,
  checkSnapshot,
  control,
  create,
  nameIn,
  remove,
  servesCluster,
  snapshotAgain,
  storedSettingsOf,
  update,
} from '../../client/cdc/connector-control';
import { parseSettings } from '../../client/cdc/connector-settings';
import { readConnect } from '../../client/cdc/connectors';
import { connectUrlsIn, isConnectUrl } from '../../config/connect-urls';
import { SNAPSHOT_CAUTION } from '../../text/cautions';
import { decodeText } from '../../text/encoding';
import { visible } from '../../text/printable';
import { dryRunOption, tellDryRun } from './dry-run';
import { ArgumentError, tell } from './output';
import { inSession, type Session, type SessionArguments, withSessionOptions } from './session';

interface Arguments extends SessionArguments {
  readonly connect: string | undefined;
}

interface Named extends Arguments {
  readonly name: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const URL_VARIABLE = 'PYRALOG_CONNECT_URL';
const DEFAULT_URL = 'http://localhost:8083';

const withName = <T>(command: Argv<T>) =>
  command.positional('name', { type: 'string', demandOption: true, describe: 'Connector' });

const run =
  <T extends Arguments>(work: (session: Session, argv: T) => Promise<unknown>) =>
  (argv: unknown): Promise<void> =>
    inSession(argv as T, async (session) => void (await work(session, argv as T)));

export function connectorCommand(command: Argv): Argv {
  return withSessionOptions(command)
    .option('connect', {
      type: 'string',
      describe: "Connect's REST API: URLs of workers, separated by commas",
      defaultDescription: `$${URL_VARIABLE}, or ${DEFAULT_URL}`,
    })
    .usage('$0 connector <what>')
    .command('list', 'List the connectors with their states', (own) => own, run(list))
    .command(
      'describe <name>',
      "Show a connector's tasks, topics, position and settings",
      withName,
      run(describe),
    )
    .command(
      'apply <file>',
      'Create a connector from a file, or replace its settings',
      (own) =>
        own
          .positional('file', {
            type: 'string',
            demandOption: true,
            describe: 'JSON file, or - for standard input',
          })
          // Without nargs, yargs turns a lone - into an empty string.
          .nargs('file', 1)
          .option('name', {
            type: 'string',
            describe: 'Connector',
            defaultDescription: 'the name in the file',
          }),
      run(apply),
    )
    .command('pause <name>', 'Pause a connector', withName, run(controlWith('pause')))
    .command('stop <name>', 'Stop a connector, and shut its tasks down', withName, run(controlWith('stop')))
    .command('resume <name>', 'Resume a paused or stopped connector', withName, run(controlWith('resume')))
    .command('restart <name>', 'Restart a connector and its tasks', withName, run(controlWith('restart')))
    .command(
      'snapshot <name>',
      'Make a source connector read its whole source again',
      (own) =>
        withName(own)
          .option('yes', { type: 'boolean', describe: 'Confirm that every row is repeated' })
          .option('dry-run', dryRunOption),
      run(snapshot),
    )
    .command(
      'delete <name>',
      'Delete a connector; its topics and offsets remain',
      (own) => withName(own).option('dry-run', dryRunOption),
      run(deleteConnector),
    )
    .demandCommand(1, 'Missing subcommand, for example: pyralog connector list') as Argv;
}

/** Another cluster's Connect may have a connector of the same name. */
async function connectOf({ cluster }: Session, argv: Arguments): Promise<Connect> {
  const given = argv.connect ?? (process.env[URL_VARIABLE] || DEFAULT_URL);
  const urls = given.includes('://')
    ? connectUrlsIn(given)
    : given.split(',').map((address) => `http://${address.trim()}`);
  // The value is not quoted, because it may hold a password.
  if (!urls.every(isConnectUrl))
    throw new ArgumentError(`--connect or ${URL_VARIABLE}: expected URLs such as ${DEFAULT_URL}`);
  const connect = { urls, session: {} };
  const { clusterId } = await cluster.describe([]);
  const isOwn = await servesCluster(connect, clusterId).catch((error: unknown) => {
    if (!(error instanceof ConnectError)) throw error;
    throw new ConnectError(error.code, `${error.message}\nName a worker with --connect or ${URL_VARIABLE}.`);
  });
  if (isOwn) return connect;
  const { base } = endpointOf(workerUrls(connect)[0]!);
  throw new ArgumentError(
    `${base} is no Connect worker of the Kafka cluster at ${argv.bootstrap}: check --connect and --bootstrap`,
  );
}

async function readConnectors({ cluster, failed }: Session, name?: string): Promise<readonly Connector[]> {
  const { connectors, problems } = await readConnect(cluster, {
    known: new Map(),
    ...(name !== undefined && { positionsOf: name }),
  });
  for (const problem of problems) failed(problem);
  return connectors.filter((connector) => name === undefined || connector.name === name);
}

/** Connect reports a connector as RUNNING even if all its tasks have failed. */
function healthOf({ failure, state, warning }: Connector): string {
  if (state !== 'RUNNING') return state;
  return failure !== null ? 'FAILED' : warning !== null ? 'DEGRADED' : state;
}

async function list(session: Session): Promise<unknown> {
  const rows = (await readConnectors(session)).map((connector) => ({
    name: connector.name,
    kind: connector.kind,
    state: healthOf(connector),
    tasks: connector.tasks.length,
    runningTasks: connector.tasks.filter(({ state }) => state === 'RUNNING').length,
    className: connector.config?.['connector.class'] ?? null,
  }));
  return session.show(rows, () =>
    session.table(['CONNECTOR', 'KIND', 'STATE', 'TASKS', 'RUNNING', 'CLASS'], rows.map(Object.values)),
  );
}

async function describe(session: Session, { name }: Named): Promise<unknown> {
  const found = await readConnectors(session, name);
  if (found.length === 0)
    throw new ArgumentError(`There is no connector ${name} in the topics of Connect that you may read`);
  const lines = found.flatMap((connector) => {
    const { config, failure, kind, positions, tasks, topics, warning, worker } = connector;
    return [
      `${kind ?? 'connector'} ${name}: ${healthOf(connector)} on ${worker}`,
      ...[failure, warning].flatMap((text) => (text === null ? [] : `Problem: ${text}`)),
      ...tasks.map((task) => `Task ${task.id}: ${task.state} on ${task.worker}`),
      `Topics: ${topics.join(', ') || 'none'}`,
      ...positions.map(({ offset, partition }) => `Position in ${partition}: ${offset}`),
      config === null ? "Its settings cannot be read from Connect's config topic" : 'Settings:',
      ...Object.entries(config ?? {})
        .map(([key, value]) => `  ${key}=${value ?? '[hidden]'}`)
        .sort(),
    ];
  });
  // Several Connect clusters may have a connector of this name.
  const value = found.map((connector) => ({ ...connector, state: healthOf(connector) }));
  return session.show(value, () => session.line(lines.map(visible).join('\n')));
}

const report = (session: Session, connector: string, action: string, text: string): Promise<unknown> =>
  session.show({ connector, action }, () => session.line(text));

async function apply(session: Session, argv: Arguments & { file: string; name?: string }): Promise<unknown> {
  const inFile = parseSettings(
    decodeText(argv.file === '-' ? await buffer(process.stdin) : readFileSync(argv.file)),
  );
  if (argv.name !== undefined && (inFile.name ?? argv.name) !== argv.name)
    throw new ArgumentError(`--name ${argv.name}: the file names the connector ${inFile.name}`);
  const settings = argv.name === undefined ? inFile : { ...inFile, name: argv.name };
  const name = nameIn(settings);
  const connect = await connectOf(session, argv);
  const stored = await storedSettingsOf(connect, name).catch((error: unknown) => {
    if (error instanceof ConnectError && error.code === 'not-found') return null;
    throw error;
  });
  await (stored === null ? create(connect, settings) : update(connect, name, settings, stored));
  const action = stored === null ? 'create' : 'update';
  return report(session, name, action, `${name} ${action}d`);
}

const controlWith =
  (action: keyof typeof ACTIONS) =>
  async (session: Session, argv: Named): Promise<unknown> => {
    await control(await connectOf(session, argv), argv.name, action);
    return report(session, argv.name, action, `Connect will ${action} ${argv.name}`);
  };

async function deleteConnector(session: Session, argv: Named): Promise<unknown> {
  const { dryRun, name } = argv;
  const connect = await connectOf(session, argv);
  await (dryRun ? storedSettingsOf(connect, name) : remove(connect, name));
  if (dryRun) tellDryRun();
  tell(
    'Its topics and offsets remain, and so does anything that it has created in a database, such as a replication slot\n',
  );
  return report(session, name, 'delete', `${name} ${dryRun ? 'would be ' : ''}deleted`);
}

async function snapshot(session: Session, argv: Named): Promise<unknown> {
  const { name } = argv;
  const connect = await connectOf(session, argv);
  await checkSnapshot(connect, name);
  const { connectors } = await readConnect(session.cluster, { known: new Map() });
  const topics = connectors.flatMap((connector) => (connector.name === name ? connector.topics : []));
  tell(`${SNAPSHOT_CAUTION}\n${topics.length === 0 ? '' : `It writes to ${visible(topics.join(', '))}.\n`}`);
  if (argv.dryRun) {
    tellDryRun();
    return report(session, name, 'snapshot', `${name} would take a new snapshot`);
  }
  if (!argv.yes) throw new ArgumentError('Nothing was changed. To take the snapshot, add --yes');
  await snapshotAgain(connect, name);
  return report(session, name, 'snapshot', `${name} will take a new snapshot`);
}
