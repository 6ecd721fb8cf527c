/** Checks the data directory of `pyralog start`, and corrects the command if it does not fit. */

import { dirname, resolve } from 'node:path';
import { type BrokerConfig, brokerKeys } from '../../config/broker-config';
import { dialects, type Environment } from '../../config/environment/environment';
import { variableFor } from '../../config/environment/variables';
import { baseKeyOfListenerKey } from '../../config/listener-keys';
import { type CheckedDirectory, checkDirectory, type Remedy } from '../../launch/directory-check';
import type { Logger } from '../../telemetry/logger';
import { shellWords } from '../../text/command-line';
import { type StartArguments, startOptions } from './arguments';
import { logStreamOf } from './ready';

/** @param config  Of the first broker. @throws DataDirectoryError */
export async function checkDirectoryOf(
  options: StartArguments,
  environment: Environment | null,
  config: BrokerConfig,
  logger: Logger,
): Promise<CheckedDirectory['importData']> {
  const nodes = options.processes ?? options.nodes ?? null;
  const directory = nodes === null ? config.logDir : dirname(config.logDir);
  const spell = (remedy: Remedy): string => correctedStart(options, environment, directory, remedy);
  const stream = logStreamOf(options);
  const draw = stream.isTTY ? (text: string) => void stream.write(text) : null;
  const { importData, warnings } = await checkDirectory({
    config,
    directory,
    nodes,
    spell,
    output: { draw, logger },
  });
  for (const warning of warnings) logger.warn(warning);
  return importData;
}

/**
 * The user's command with the remedy applied. With `--env`, the variables to set, if those are enough.
 *
 * @param directory  The data directory of the user's command.
 */
function correctedStart(
  options: StartArguments,
  environment: Environment | null,
  directory: string,
  remedy: Remedy,
): string {
  const isMoved = resolve(directory) !== remedy.directory;
  const isSingle = remedy.nodes === null && (options.nodes ?? options.processes) === undefined;
  const hasOverrides = options.dataDir !== undefined || options.override.length > 0;
  if (environment !== null && isSingle && !hasOverrides) {
    const settings = Object.entries({ ...(isMoved && { 'log.dirs': remedy.directory }), ...remedy.settings });
    const variables = settings.map(([key, value]) => `${variableOf(environment, key)}=${value}`);
    if (variables.length > 0) return `set ${variables.join(' and ')}`;
  }
  const count = remedy.nodes ?? undefined;
  const corrected: StartArguments = {
    ...options,
    override: overridesOf(options, remedy),
    // The default directory of a properties file differs with and without --nodes.
    dataDir: isMoved || !isSingle ? remedy.directory : options.dataDir,
    nodes: options.processes === undefined ? count : undefined,
    processes: options.processes === undefined ? undefined : count,
  };
  const args = Object.keys(startOptions).flatMap((name) => {
    const property = name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    const values = [corrected[property as keyof StartArguments] ?? []].flat();
    return values
      .filter((value) => value !== false)
      .flatMap((value) => (value === '' || value === true ? [`--${name}`] : [`--${name}`, String(value)]));
  });
  const file = options.config === undefined ? [] : [options.config];
  return shellWords('pyralog', 'start', ...file, ...args);
}

function variableOf({ dialect, variableOf }: Environment, key: string): string {
  const known = variableOf.get(key) ?? (key === 'node.id' ? variableOf.get('broker.id') : undefined);
  return known ?? variableFor(dialects[dialect].prefix, key);
}

function overridesOf({ config, env, override }: StartArguments, { nodes, settings }: Remedy): string[] {
  const keyOf = (text: string): string => text.slice(0, text.indexOf('=')).trim();
  const replaced = Object.keys(settings);
  if (nodes !== null || 'node.id' in settings) replaced.push('node.id', 'broker.id');
  const kept = override.filter((text) => !replaced.includes(keyOf(text)));
  const hasDefaults = config === undefined && env === undefined;
  const added = Object.entries(settings).map((pair) => pair.join('='));
  return [
    ...kept.map((text) => (mayBeSecret(keyOf(text)) ? `${keyOf(text)}=...` : text)),
    ...added.filter((text) => !(hasDefaults && text === 'node.id=1')),
  ];
}

/** The command goes to the log. An unknown key may be a misspelled password. */
const mayBeSecret = (key: string): boolean =>
  (brokerKeys.get(baseKeyOfListenerKey(key) ?? key)?.type ?? 'PASSWORD') === 'PASSWORD';
