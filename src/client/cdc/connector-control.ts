/** Changes connectors through Connect's REST API, for the command line and the console. The caller checks permissions. */
import { suggestedCommand } from '../../text/command-line';
import { visibleName } from '../../text/printable';
import { type Connect, ConnectError, invalid, pause, requestConnect, shownMessage } from './connect-api';
import {
  type ConnectorFile,
  type StoredSettings,
  withoutNulls,
  withStoredSecrets,
} from './connector-settings';
import { resourceOf, snapshotRefusalOf } from './source-classes';

export const ACTIONS = {
  pause: ['PUT', 'pause'],
  stop: ['PUT', 'stop'],
  resume: ['PUT', 'resume'],
  restart: ['POST', 'restart?includeTasks=true'],
} as const;
const ERRORS_MAX = 20;
const STOP_POLL_MS = 250;
const STOP_POLLS_MAX = 240;

export interface TaskStatus {
  readonly id: number;
  readonly state: string;
  readonly trace?: string;
}

interface Status {
  readonly type: string;
  readonly connector: Omit<TaskStatus, 'id'> & { readonly worker_id: string };
  readonly tasks: readonly TaskStatus[];
}

interface Validation {
  readonly configs: readonly {
    readonly value?: { readonly name: string; readonly errors?: readonly string[] };
  }[];
}

const isPathSegment = (name: string): boolean => !/^\.{0,2}$|\p{Surrogate}/u.test(name);

export function pathOf(name: string): string {
  if (!isPathSegment(name)) throw new ConnectError('not-found', `There is no connector ${name}`);
  return `/connectors/${encodeURIComponent(name)}`;
}

export const statusOf = (connect: Connect, name: string) =>
  requestConnect<Status>(connect, 'GET', `${pathOf(name)}/status`);

export const storedSettingsOf = async (connect: Connect, name: string): Promise<StoredSettings> =>
  ((await requestConnect(connect, 'GET', `${pathOf(name)}/config`)) ?? {}) as StoredSettings;

export async function servesCluster(connect: Connect, clusterId: string | null): Promise<boolean> {
  const worker = await requestConnect<{ kafka_cluster_id: string }>(connect, 'GET', '/');
  return clusterId !== null && worker?.kafka_cluster_id === clusterId;
}

/** Connect carries out the action after it has responded. */
export async function control(connect: Connect, name: string, action: keyof typeof ACTIONS): Promise<void> {
  const [method, path] = ACTIONS[action];
  await requestConnect(connect, method, `${pathOf(name)}/${path}`);
}

/** One line for each error. Debezium also logs in to its database for this. */
export async function settingErrorsOf(connect: Connect, body: StoredSettings): Promise<string[]> {
  const settings = withoutNulls(body);
  const plugin = settings['connector.class'] ?? '';
  if (!isPathSegment(plugin)) throw invalid('connector.class: expected the class of a connector');
  const path = `/connector-plugins/${encodeURIComponent(plugin)}/config/validate`;
  const result = await requestConnect<Validation>(connect, 'PUT', path, { body, settings });
  const errors = (result?.configs ?? []).flatMap(({ value }) =>
    (value?.errors ?? []).map((error) => ({ key: value!.name, error })),
  );
  const lines = errors
    .slice(0, ERRORS_MAX)
    .map(({ error, key }) => `${key}: ${shownMessage(error, settings)}`);
  return [...new Set(lines)];
}

/** Connect also validates when it saves, but then does not say which setting an error belongs to. */
async function validate(connect: Connect, body: StoredSettings): Promise<void> {
  const lines = await settingErrorsOf(connect, body);
  if (lines.length > 0) throw invalid(['Connect has rejected the settings.', ...lines].join('\n'));
}

/** Debezium accepts such settings, and the connectors then take changes or connections from each other. */
async function refuseSharedResource(
  connect: Connect,
  settings: StoredSettings,
  stored: StoredSettings = {},
): Promise<void> {
  const wanted = resourceOf(settings, 'RUNNING');
  if (wanted === null || wanted.id === resourceOf(stored, 'RUNNING')?.id) return;
  type Expanded = { readonly info?: { readonly config?: StoredSettings } };
  const all = await requestConnect<Record<string, Expanded>>(connect, 'GET', '/connectors?expand=info');
  for (const [name, { info } = {}] of Object.entries(all ?? {})) {
    const takesIt = (state = 'RUNNING'): boolean => resourceOf(info?.config ?? null, state)?.id === wanted.id;
    if (name !== settings.name && takesIt() && takesIt((await statusOf(connect, name))?.connector?.state))
      throw invalid(
        `${wanted.key}: connector ${visibleName(name)} has the same one on that server. Give each connector its own. If this one replaces the other, delete that first.`,
      );
  }
}

export function nameIn(settings: StoredSettings): string {
  const name = settings.name ?? '';
  if (name === '') throw invalid('name: it is missing; add a setting such as "name": "shop"');
  // Connect would create such a connector, and then reject the requests that change or delete it.
  if (!isPathSegment(name) || name !== name.trim() || /[/\\%]/.test(name))
    throw invalid('name: expected a name without /, \\, % or surrounding spaces');
  return name;
}

/** Returns its name. */
export async function create(connect: Connect, { initialState, settings }: ConnectorFile): Promise<string> {
  const config = withStoredSecrets(settings, {});
  const name = nameIn(config);
  await refuseSharedResource(connect, config);
  await validate(connect, config);
  // Unlike PUT, this never replaces a connector.
  await requestConnect(connect, 'POST', '/connectors', {
    body: { name, config, initial_state: initialState },
    settings: withoutNulls(config),
  });
  return name;
}

export async function update(
  connect: Connect,
  name: string,
  edited: StoredSettings,
  stored: StoredSettings,
): Promise<void> {
  const body = { ...withStoredSecrets(edited, stored), name };
  await refuseSharedResource(connect, body, stored);
  await validate(connect, body);
  await requestConnect(connect, 'PUT', `${pathOf(name)}/config`, { body, settings: withoutNulls(body) });
}

export async function remove(connect: Connect, name: string): Promise<void> {
  await requestConnect(connect, 'DELETE', pathOf(name));
}

export interface SnapshotOptions {
  /** Goes on although the connector may not read everything again. */
  readonly acceptsLoss?: boolean | undefined;
  /** For the commands that an error suggests. */
  readonly commandOptions?: readonly string[];
}

/**
 * Returns the connector's state, and the risk that the caller has accepted.
 *
 * @throws ConnectError  unless the connector would read its whole source again after losing its offsets.
 */
export async function checkSnapshot(connect: Connect, name: string, { acceptsLoss }: SnapshotOptions = {}) {
  const status = await statusOf(connect, name);
  if (status?.type !== 'source') throw invalid(`${name} is not a source connector, so it takes no snapshot`);
  const refusal = snapshotRefusalOf(await storedSettingsOf(connect, name));
  const risk = refusal && `${name} could lose the changes that it has not yet read, for good. ${refusal}`;
  if (risk !== null && !acceptsLoss)
    throw invalid(
      `${risk}\nNothing was changed. To delete its position all the same, run \`pyralog connector snapshot\` with --accept-loss.`,
    );
  return { state: status.connector?.state, risk };
}

/** Returns its state. A connector that has failed by itself, and not in a task, may stay FAILED. */
async function waitUntilStopped(connect: Connect, name: string): Promise<string> {
  for (let poll = 0; poll < STOP_POLLS_MAX; poll++) {
    const status = await statusOf(connect, name);
    const state = status?.connector?.state;
    if ((state === 'STOPPED' || state === 'FAILED') && status?.tasks?.length === 0) return state;
    await pause(STOP_POLL_MS);
  }
  throw new ConnectError('unavailable', `The tasks of ${name} have not stopped within a minute`);
}

/** Resolves with the error of Connect, or with null. */
const errorOf = (work: Promise<unknown>): Promise<ConnectError | null> =>
  work.then(
    () => null,
    (error: unknown) => {
      if (error instanceof ConnectError) return error;
      throw error;
    },
  );

/** Stops a source connector, deletes its offsets, and resumes it. If the deletion fails, it gets its former state back. */
export async function snapshotAgain(
  connect: Connect,
  name: string,
  options: SnapshotOptions = {},
): Promise<void> {
  const { state: before } = await checkSnapshot(connect, name, options);
  const command = (action: string): string =>
    suggestedCommand(`connector ${action}`, [name], options.commandOptions) ?? `pyralog connector ${action}`;
  let stopped = '';
  const deletePosition = async (): Promise<void> => {
    await control(connect, name, 'stop');
    stopped = await waitUntilStopped(connect, name);
    await requestConnect(connect, 'DELETE', `${pathOf(name)}/offsets`);
  };
  const failure = await errorOf(deletePosition());
  if (failure !== null) {
    // A connector that the user has stopped may be waiting for new topics, which only a snapshot fills.
    const action = before === 'STOPPED' ? null : before === 'PAUSED' ? 'pause' : 'resume';
    const outcome =
      action === null || (await errorOf(control(connect, name, action))) === null
        ? `${name} is ${action === null ? 'still stopped' : `${action}d again`}, and may have kept its position. Repeat the command to take the snapshot.`
        : `${name} may be left stopped. Repeat the command to take the snapshot, or else run: ${command(action)}`;
    throw new ConnectError(failure.code, `${failure.message}\n${outcome}`);
  }
  const actions = stopped === 'FAILED' ? (['resume', 'restart'] as const) : (['resume'] as const);
  for (const [at, action] of actions.entries()) {
    const error = await errorOf(control(connect, name, action));
    if (error !== null)
      throw new ConnectError(
        error.code,
        `${error.message}\nThe position of ${name} is deleted, but it does not run. To start the snapshot, run: ${actions.slice(at).map(command).join(' && ')}`,
      );
  }
}
