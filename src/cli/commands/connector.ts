/** `pyralog connector …`: shows the connectors of Kafka Connect from its topics, and changes them through its REST API. */
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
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
  snapshotAgain,
  statusOf,
  storedSettingsOf,
  update,
} from '../../client/cdc/connector-control';
import { parseConnector, withStoredSecrets } from '../../client/cdc/connector-settings';
import {
  evidenceText,
  type Goal,
  waitForState,
  watchPositions,
  watchStates,
} from '../../client/cdc/connector-wait';
import { readConnect } from '../../client/cdc/connectors';
import { SNAPSHOT_CAUTION } from '../../text/cautions';
import { decodeText } from '../../text/encoding';
import { visible } from '../../text/printable';
import { type ConnectArguments as Arguments, connectOf, connectOption } from './connect-option';
import { dryRunOption, tellDryRun } from './dry-run';
import { ArgumentError, tell } from './output';
import { connectionOptions, inSession, type Session, withSessionOptions } from './session';

interface Named extends Arguments {
  readonly name: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly acceptLoss?: boolean;
  readonly wait?: boolean;
}

const withName = <T>(command: Argv<T>) =>
  command.positional('name', { type: 'string', demandOption: true, describe: 'Connector' });

const withWait = <T>(command: Argv<T>) =>
  command.option('wait', {
    type: 'boolean',
    describe:
      'End when the connector works, and say what shows it, or fail with the cause; waits up to two minutes',
  });

const withNameAndWait = <T>(command: Argv<T>) => withWait(withName(command));

const run =
  <T extends Arguments>(work: (session: Session, argv: T) => Promise<unknown>) =>
  (argv: unknown): Promise<void> =>
    inSession(argv as T, async (session) => void (await work(session, argv as T)));

export function connectorCommand(command: Argv): Argv {
  return withSessionOptions(command)
    .option('connect', connectOption)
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
        withWait(own)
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
    .command(
      'resume <name>',
      'Resume a paused or stopped connector',
      withNameAndWait,
      run(controlWith('resume')),
    )
    .command(
      'restart <name>',
      'Restart a connector and its tasks',
      withNameAndWait,
      run(controlWith('restart')),
    )
    .command(
      'snapshot <name>',
      'Make a source connector read its whole source again',
      (own) =>
        withNameAndWait(own)
          .option('yes', { type: 'boolean', describe: 'Confirm that every row is repeated' })
          .option('accept-loss', {
            type: 'boolean',
            describe: 'Go on although the connector may skip the changes that it has not read',
          })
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

/** Like `report`, once the connector has reached its state. */
async function reportAfterWait(
  session: Session,
  connect: Connect,
  { name, ...goal }: Omit<Goal, 'watchPositions'> & { readonly name: string },
  action: string,
  lines: readonly string[],
): Promise<unknown> {
  const evidence = await waitForState(connect, name, {
    ...goal,
    watchPositions: () => watchPositions(session.cluster, name),
  });
  const shown = (goal.state ?? 'RUNNING') === 'RUNNING' ? [...lines, evidenceText(name, evidence)] : lines;
  return session.show({ connector: name, action, evidence }, () => session.line(shown.join('\n')));
}

/** Such a connector would never reach the state that `--wait` waits for. */
async function refuseIfHalted(connect: Connect, name: string): Promise<void> {
  const state = (await statusOf(connect, name))?.connector?.state;
  if (state === 'PAUSED' || state === 'STOPPED')
    throw new ArgumentError(
      `Nothing was changed. ${name} is ${state.toLowerCase()}, so leave out --wait, and then run connector resume with it`,
    );
}

async function apply(
  session: Session,
  argv: Arguments & { file: string; name?: string; wait?: boolean },
): Promise<unknown> {
  const file = parseConnector(
    decodeText(argv.file === '-' ? await buffer(process.stdin) : readFileSync(argv.file)),
  );
  const inFile = file.settings;
  if (argv.name !== undefined && (inFile.name ?? argv.name) !== argv.name)
    throw new ArgumentError(`--name ${argv.name}: the file names the connector ${inFile.name}`);
  const settings = argv.name === undefined ? inFile : { ...inFile, name: argv.name };
  const name = nameIn(settings);
  const connect = await connectOf(session, argv);
  const stored = await storedSettingsOf(connect, name).catch((error: unknown) => {
    if (error instanceof ConnectError && error.code === 'not-found') return null;
    throw error;
  });
  if (stored === null) {
    await create(connect, { ...file, settings });
    if (argv.wait)
      return reportAfterWait(session, connect, { name, state: file.initialState }, 'create', [
        `${name} created`,
      ]);
    return report(session, name, 'create', `${name} created`);
  }
  if (file.initialState !== undefined) tell(`${visible(name)} exists, so initial_state does not apply\n`);
  if (argv.wait) await refuseIfHalted(connect, name);
  // Connect restarts the tasks only if a setting has changed.
  const isChanged = !isDeepStrictEqual({ ...withStoredSecrets(settings, stored), name }, { ...stored, name });
  const newStates = argv.wait && isChanged ? await watchStates(session.cluster, name, 'update') : undefined;
  await update(connect, name, settings, stored);
  if (argv.wait) return reportAfterWait(session, connect, { name, newStates }, 'update', [`${name} updated`]);
  return report(session, name, 'update', `${name} updated`);
}

const controlWith =
  (action: keyof typeof ACTIONS) =>
  async (session: Session, argv: Named): Promise<unknown> => {
    const { name, wait } = argv;
    const connect = await connectOf(session, argv);
    const awaitsRestart = wait && action === 'restart';
    if (awaitsRestart) await refuseIfHalted(connect, name);
    const newStates = awaitsRestart ? await watchStates(session.cluster, name, 'restart') : undefined;
    await control(connect, name, action);
    if (wait) return reportAfterWait(session, connect, { name, newStates }, action, []);
    return report(session, name, action, `Connect will ${action} ${name}`);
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
  // The URL is shown without its password.
  const worker = argv.connect === undefined ? [] : ['--connect', endpointOf(workerUrls(connect)[0]!).base];
  const options = { acceptsLoss: argv.acceptLoss, commandOptions: [...worker, ...connectionOptions(argv)] };
  const { risk } = await checkSnapshot(connect, name, options);
  const { connectors } = await readConnect(session.cluster, { known: new Map() });
  const topics = connectors.flatMap((connector) => (connector.name === name ? connector.topics : []));
  tell(
    `${risk === null ? SNAPSHOT_CAUTION : visible(risk)}\n${topics.length === 0 ? '' : `It writes to ${visible(topics.join(', '))}.\n`}`,
  );
  const outcome = risk === null ? 'take a new snapshot' : 'start without its position';
  if (argv.dryRun) {
    tellDryRun();
    return report(session, name, 'snapshot', `${name} would ${outcome}`);
  }
  if (!argv.yes) throw new ArgumentError('Nothing was changed. To take the snapshot, add --yes');
  const newStates = argv.wait ? await watchStates(session.cluster, name, 'restart') : undefined;
  await snapshotAgain(connect, name, options);
  if (argv.wait)
    return reportAfterWait(session, connect, { name, newStates }, 'snapshot', [
      `${name} has started again without its position; a snapshot may still be in progress`,
    ]);
  return report(session, name, 'snapshot', `${name} will ${outcome}`);
}
