/** Creates, edits, deletes, pauses, resumes and restarts connectors, through Connect's REST API. */
import { publicConfig } from '../../../client/cdc/secrets';
import type { Change } from './common-api';
import { demandConfigAccess, demandControl } from './connect-access';
import { callConnect, curlCommand, shownMessage, URL_KEY } from './connect-rest';
import { parseSettings, type StoredSettings, withoutNulls, withStoredSecrets } from './connector-settings';
import type { Context } from './context';
import { ConsoleError, invalid } from './errors';
import { Input } from './input';

const ACTIONS = {
  pause: ['PUT', 'pause'],
  resume: ['PUT', 'resume'],
  restart: ['POST', 'restart?includeTasks=true'],
} as const;
const ERRORS_MAX = 20;

interface Validation {
  readonly configs: readonly {
    readonly value?: { readonly name: string; readonly errors?: readonly string[] };
  }[];
}

const isPathSegment = (name: string): boolean => !/^\.{0,2}$|\p{Surrogate}/u.test(name);
const pathOf = (name: string): string => `/connectors/${encodeURIComponent(name)}`;

/** The name of the connector that the page shows. Another Connect cluster may have one of the same name. */
async function shownConnector(input: Input, context: Context): Promise<string> {
  const [name, worker] = [input.name('connector'), input.name('worker')];
  if (!isPathSegment(name)) throw new ConsoleError('not-found', `There is no connector ${name}`);
  const status = await callConnect<{ connector: { worker_id: string } }>(
    context,
    'GET',
    `${pathOf(name)}/status`,
  );
  if (status?.connector?.worker_id !== worker)
    throw new ConsoleError(
      'conflict',
      `${URL_KEY} names another Connect cluster, or ${name} has just moved to another worker`,
    );
  return name;
}

export async function controlConnector(input: Input, context: Context): Promise<Change> {
  await demandControl(context);
  const action = input.choice('action', Object.keys(ACTIONS) as (keyof typeof ACTIONS)[]);
  const name = await shownConnector(input, context);
  const [method, path] = ACTIONS[action];
  await callConnect(context, method, `${pathOf(name)}/${path}`);
  context.changed(`${action} connector ${name}`);
  return curlCommand(context, method, `${pathOf(name)}/${path}`);
}

/** Connect also validates when it saves, but then does not say which setting an error belongs to. */
async function validate(context: Context, body: StoredSettings): Promise<void> {
  const settings = withoutNulls(body);
  const plugin = settings['connector.class'] ?? '';
  if (!isPathSegment(plugin)) throw invalid('connector.class: expected the class of a connector');
  const path = `/connector-plugins/${encodeURIComponent(plugin)}/config/validate`;
  const result = await callConnect<Validation>(context, 'PUT', path, { body, settings });
  const errors = (result?.configs ?? []).flatMap(({ value }) =>
    (value?.errors ?? []).map((error) => ({ key: value!.name, error })),
  );
  const lines = errors
    .slice(0, ERRORS_MAX)
    .map(({ error, key }) => `${key}: ${shownMessage(error, settings)}`);
  if (lines.length > 0) throw invalid(['Connect has rejected the settings.', ...new Set(lines)].join('\n'));
}

export async function listPlugins(_input: Input, context: Context): Promise<{ classNames: string[] }> {
  await demandConfigAccess(context);
  const plugins = await callConnect<{ class: unknown }[]>(context, 'GET', '/connector-plugins');
  const names = Array.isArray(plugins) ? plugins.map((plugin) => plugin?.class) : [];
  // Connect lists each version of a plugin.
  return { classNames: [...new Set(names.filter((name) => typeof name === 'string'))].sort() };
}

export async function createConnector(
  input: Input,
  context: Context,
): Promise<Change & { connector: string }> {
  await demandConfigAccess(context);
  const config = withStoredSecrets(parseSettings(input.text('config')), {});
  const name = config.name ?? '';
  if (name === '') throw invalid('name: it is missing; add a setting such as "name": "shop"');
  // Connect would create such a connector, and then reject the requests that change or delete it.
  if (!isPathSegment(name) || name !== name.trim() || /[/\\%]/.test(name))
    throw invalid('name: expected a name without /, \\, % or surrounding spaces');
  await validate(context, config);
  // Unlike PUT, this never replaces a connector.
  await callConnect(context, 'POST', '/connectors', {
    body: { name, config },
    settings: withoutNulls(config),
  });
  context.changed(`create connector ${name}`);
  return { connector: name, ...curlCommand(context, 'PUT', `${pathOf(name)}/config`, true) };
}

export async function alterConnector(input: Input, context: Context): Promise<Change> {
  await demandConfigAccess(context);
  const edited = parseSettings(input.text('config'));
  const original = new Input(input.fields.original, 'original').fields;
  const name = await shownConnector(input, context);
  if ((edited.name ?? name) !== name) throw invalid('name: a connector cannot be renamed');
  const path = `${pathOf(name)}/config`;
  const stored = ((await callConnect(context, 'GET', path)) ?? {}) as StoredSettings;
  const current = publicConfig(withoutNulls(stored));
  if (Object.keys({ ...current, ...original }).some((key) => current[key] !== original[key]))
    throw new ConsoleError(
      'conflict',
      `The settings of ${name} have changed since you opened the editor. Open it again.`,
    );
  const body = { ...withStoredSecrets(edited, stored), name };
  await validate(context, body);
  await callConnect(context, 'PUT', path, { body, settings: withoutNulls(body) });
  context.changed(`edit connector ${name}`);
  return curlCommand(context, 'PUT', path, true);
}

export async function deleteConnector(input: Input, context: Context): Promise<Change> {
  await demandConfigAccess(context);
  const name = await shownConnector(input, context);
  await callConnect(context, 'DELETE', pathOf(name));
  context.changed(`delete connector ${name}`);
  return curlCommand(context, 'DELETE', pathOf(name));
}
