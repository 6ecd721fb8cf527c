/** The console's routes that change connectors. */
import {
  control,
  create,
  remove,
  snapshotAgain,
  statusOf,
  storedSettingsOf,
  update,
} from '../../../client/cdc/connector-control';
import { parseConnector, parseSettings, withoutNulls } from '../../../client/cdc/connector-settings';
import { publicConfig } from '../../../client/cdc/secrets';
import { optionWith } from '../../../text/command-line';
import type { Change } from './common-api';
import { demandConfigAccess, demandControl } from './connect-access';
import { callConnect, connectOf, shownUrl, URL_KEY } from './connect-rest';
import { type Context, connectionOptions } from './context';
import { ConsoleError, failUnchanged, invalid } from './errors';
import { Input } from './input';
import { shownCommand, type Verb } from './shown-commands';

/** A command names a file for the settings, which keeps their secrets off the screen. */
const SETTINGS_FILE = 'connector.json';

const commandOf = (
  context: Context,
  verb: Verb<'connector'>,
  name: string,
  options: readonly string[] = [],
): Change => ({
  command: shownCommand(
    `connector ${verb}`,
    [name],
    [...options, '--connect', shownUrl(context), ...connectionOptions(context)],
  ),
});

/** The name of the connector that the page shows. Another Connect cluster may have one of the same name. */
async function shownConnector(input: Input, context: Context): Promise<string> {
  const [name, worker] = [input.name('connector'), input.name('worker')];
  const status = await statusOf(connectOf(context), name).catch(failUnchanged);
  if (status?.connector?.worker_id !== worker)
    throw new ConsoleError(
      'conflict',
      `${URL_KEY} names another Connect cluster, or ${name} has just moved to another worker`,
    );
  return name;
}

export async function controlConnector(input: Input, context: Context): Promise<Change> {
  await demandControl(context);
  const action = input.choice('action', ['pause', 'resume', 'restart']);
  const name = await shownConnector(input, context);
  await control(connectOf(context), name, action);
  context.changed(`${action} connector ${name}`);
  return commandOf(context, action, name);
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
  const name = await create(connectOf(context), parseConnector(input.text('config')));
  context.changed(`create connector ${name}`);
  return { connector: name, ...commandOf(context, 'apply', SETTINGS_FILE) };
}

export async function alterConnector(input: Input, context: Context): Promise<Change> {
  await demandConfigAccess(context);
  const edited = parseSettings(input.text('config'));
  const original = new Input(input.fields.original, 'original').fields;
  const name = await shownConnector(input, context);
  if ((edited.name ?? name) !== name) throw invalid('name: a connector cannot be renamed');
  const stored = await storedSettingsOf(connectOf(context), name);
  const current = publicConfig(withoutNulls(stored));
  if (Object.keys({ ...current, ...original }).some((key) => current[key] !== original[key]))
    throw new ConsoleError(
      'conflict',
      `The settings of ${name} have changed since you opened the editor. Open it again.`,
    );
  await update(connectOf(context), name, edited, stored);
  context.changed(`edit connector ${name}`);
  return commandOf(context, 'apply', SETTINGS_FILE, optionWith('--name', name));
}

export async function deleteConnector(input: Input, context: Context): Promise<Change> {
  await demandConfigAccess(context);
  const name = await shownConnector(input, context);
  await remove(connectOf(context), name);
  context.changed(`delete connector ${name}`);
  return commandOf(context, 'delete', name);
}

/** It needs the permissions of a deletion, because the connector's offsets cannot be brought back. */
export async function snapshotConnector(input: Input, context: Context): Promise<Change> {
  await demandConfigAccess(context);
  const name = await shownConnector(input, context);
  await snapshotAgain(connectOf(context), name);
  context.changed(`reset the offsets of connector ${name} for a new snapshot`);
  return commandOf(context, 'snapshot', name, ['--yes']);
}
