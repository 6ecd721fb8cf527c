/** Changes connectors through Connect's REST API, for the command line and the console. The caller checks permissions. */
import { setTimeout as delay } from 'node:timers/promises';
import { type Connect, ConnectError, invalid, requestConnect, shownMessage } from './connect-api';
import { type StoredSettings, withoutNulls, withStoredSecrets } from './connector-settings';

export const ACTIONS = {
  pause: ['PUT', 'pause'],
  stop: ['PUT', 'stop'],
  resume: ['PUT', 'resume'],
  restart: ['POST', 'restart?includeTasks=true'],
} as const;
const ERRORS_MAX = 20;
const STOP_POLL_MS = 250;
const STOP_POLLS_MAX = 240;
/** With any other `snapshot.mode`, Debezium may skip to the end of the database's log instead of reading the rows. */
const SNAPSHOT_MODES: readonly string[] = ['initial', 'initial_only', 'always', 'when_needed'];
const SNAPSHOT_TABLES = 'snapshot.include.collection.list';

interface Status {
  readonly type: string;
  readonly connector: { readonly state: string; readonly worker_id: string };
  readonly tasks: readonly unknown[];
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

/** Connect also validates when it saves, but then does not say which setting an error belongs to. */
async function validate(connect: Connect, body: StoredSettings): Promise<void> {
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
  if (lines.length > 0) throw invalid(['Connect has rejected the settings.', ...new Set(lines)].join('\n'));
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
export async function create(connect: Connect, settings: StoredSettings): Promise<string> {
  const config = withStoredSecrets(settings, {});
  const name = nameIn(config);
  await validate(connect, config);
  // Unlike PUT, this never replaces a connector.
  await requestConnect(connect, 'POST', '/connectors', {
    body: { name, config },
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
  await validate(connect, body);
  await requestConnect(connect, 'PUT', `${pathOf(name)}/config`, { body, settings: withoutNulls(body) });
}

export async function remove(connect: Connect, name: string): Promise<void> {
  await requestConnect(connect, 'DELETE', pathOf(name));
}

/** @throws ConnectError  unless the connector would read its source again after losing its offsets. */
export async function checkSnapshot(connect: Connect, name: string): Promise<void> {
  if ((await statusOf(connect, name))?.type !== 'source')
    throw invalid(`${name} is not a source connector, so it takes no snapshot`);
  const settings = await storedSettingsOf(connect, name);
  const mode = settings['snapshot.mode'] ?? 'initial';
  if (!SNAPSHOT_MODES.includes(mode.trim().toLowerCase()))
    throw invalid(
      `With snapshot.mode=${mode}, ${name} could lose its position without reading the rows again. Set snapshot.mode=initial first.`,
    );
  if (settings[SNAPSHOT_TABLES]?.trim())
    throw invalid(
      `With ${SNAPSHOT_TABLES}, ${name} would lose its position in all tables, but read only the listed ones again. Remove that setting first.`,
    );
}

/** Returns its state. A connector that has failed by itself, and not in a task, may stay FAILED. */
async function waitUntilStopped(connect: Connect, name: string): Promise<string> {
  for (let poll = 0; poll < STOP_POLLS_MAX; poll++) {
    const status = await statusOf(connect, name);
    const state = status?.connector?.state;
    if ((state === 'STOPPED' || state === 'FAILED') && status?.tasks?.length === 0) return state;
    await delay(STOP_POLL_MS);
  }
  throw new ConnectError('unavailable', `The tasks of ${name} have not stopped within a minute`);
}

/** Stops a source connector, deletes its offsets, and resumes it. */
export async function snapshotAgain(connect: Connect, name: string): Promise<void> {
  await checkSnapshot(connect, name);
  await control(connect, name, 'stop');
  try {
    const state = await waitUntilStopped(connect, name);
    await requestConnect(connect, 'DELETE', `${pathOf(name)}/offsets`);
    await control(connect, name, 'resume');
    if (state === 'FAILED') await control(connect, name, 'restart');
  } catch (error) {
    if (!(error instanceof ConnectError)) throw error;
    throw new ConnectError(
      error.code,
      `${error.message}\n${name} may be left stopped. Ask for the snapshot again, or resume the connector.`,
    );
  }
}
