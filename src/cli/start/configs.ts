/** Makes the configuration of each broker from the arguments of `pyralog start`, its file and its environment. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { descriptorsPerBroker } from '../../../storage';
import { type BrokerConfig, brokerKeys, loadBrokerConfig } from '../../config/broker-config';
import { isForDevelopment } from '../../config/client-timing';
import type { Environment } from '../../config/environment/environment';
import { joinUsers, USERS_KEY } from '../../config/environment/staged-users';
import { listElements } from '../../config/keys';
import { baseKeyOfListenerKey } from '../../config/listener-keys';
import { clientListener, namedHost, withClientPort } from '../../config/listeners';
import { suggestionFor } from '../../config/misspelled-keys';
import { parseProperties, readProperties } from '../../config/properties';
import { withoutSampleRetention } from '../../config/sample-values';
import { isForeignKey } from '../../config/served-keys';
import { DEFAULT_ADMIN_PORT } from '../../config/setting-layers';
import {
  DEFAULT_DIRECTORY,
  defaultDirectory,
  isVolume,
  KAFKA_DIRECTORY,
  misreadDirectory,
} from '../../data-dir/default-directory';
import { nodeMemoryPlan } from '../../host/node/heap';
import { hasClusterId, hasIdentity, hasKafkaData } from '../../launch/directory-contents';
import { forLocalNodes, LOCAL_NODES_MAX, localNodeOverrides, ONE_COPY } from '../../launch/local-nodes';
import { IN_MEMORY_DEFAULTS } from '../../launch/node-storage';
import type { Logger } from '../../telemetry/logger';
import { decodeText } from '../../text/encoding';
import { overridesIn, type StartArguments, UsageError } from './arguments';
import { defaultHostOf } from './default-host';
import { loadLeniently } from './lenient';

export interface StartConfig {
  readonly config: BrokerConfig;
  /** The admin port is configured explicitly, or a program will use its test controls: the start fails without it. */
  readonly needsAdmin: boolean;
  /** The warnings about settings, which are also logged. */
  readonly warnings: readonly string[];
  /** Rewrites a message to use the user's names for settings: with `--env`, the variable names. */
  named(message: string): string;
}

/**
 * One configuration for each broker of the command.
 *
 * @param logger  null if another process logs the same.
 * @param freePorts  For `--port 0 --nodes N`. Until they are known, the configurations have the default ports.
 */
export function readConfigs(
  args: StartArguments,
  environment: Environment | null,
  logger: Logger | null,
  freePorts?: readonly number[],
): readonly StartConfig[] {
  args.override.forEach(checkOverride);
  if (args.lenient && args.testControls === undefined)
    throw new UsageError(
      '--lenient needs --test-controls: it may ignore security settings, so it is only for tests',
    );
  if (args.readyJson && !args.lenient) checkKeys(args.override);
  const fixedPorts = nodePortsOf(args);
  if (args.memory) checkMemory(args);
  if (args.processes !== undefined) checkProcesses(args);
  const file = environment?.settings ?? (args.config === undefined ? null : readFile(args.config, logger));
  const options = withDemoRegistry(withFreeAdminPort(withDefaultHost(args), file), file);
  const { memory, processes } = options;
  const nodes = processes ?? options.nodes;
  const option = processes === undefined ? '--nodes' : '--processes';
  if (nodes === undefined) {
    if (memory) return [readConfig(options, file, logger, environment)];
    checkOneDirectory(configuredDirectory(options, file) ?? '', environment);
    const isDefault = file !== null && configuredDirectory(options, file) === undefined;
    return [readConfig(options, isDefault ? withDefaultDirectory(file, logger) : file, logger, environment)];
  }
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > LOCAL_NODES_MAX)
    throw new UsageError(`${option} ${nodes}: expected a whole number from 1 to ${LOCAL_NODES_MAX}`);
  const listener = clientListener(file?.get('listeners') ?? '', file?.get('controller.listener.names') ?? '');
  const host = options.host ?? /:\/\/\[?(.*?)\]?:-?\d+$/.exec(listener ?? '')?.[1] ?? '';
  if (!servesLoopback.test(host)) {
    const at = options.host === undefined ? `listeners=${listener}` : `--host ${host}`;
    throw new UsageError(`${at} ${option}: the nodes connect to each other at 127.0.0.1`);
  }
  const dataDir = memory ? DEFAULT_DIRECTORY : nodesDirectory(options, file, logger);
  checkOneDirectory(dataDir, environment);
  const firstPort = options.port || DEFAULT_PORT;
  const ports = Array.from(
    { length: nodes },
    (_, index) => fixedPorts[index] || (freePorts?.[index] ?? firstPort + index),
  );
  const shared = file === null ? null : forLocalNodes(file, listener);
  return ports.map((own, index) => {
    const ofNode = [...localNodeOverrides(index, ports)].map(([key, value]) => `${key}=${value}`);
    // The first node of a process serves health and metrics.
    const silent = index === 0 || processes !== undefined ? [] : ['admin.port=-1'];
    const copies =
      processes === undefined ? [] : ONE_COPY.filter((setting) => !file?.has(setting.split('=')[0]!));
    const override = [...ofNode, ...silent, ...copies, ...options.override];
    const ofOne = { ...options, override, port: own, dataDir: join(dataDir, String(index)) };
    return readConfig(ofOne, shared, index === 0 ? logger : null, environment);
  });
}

function nodePortsOf({ nodePorts, nodes }: StartArguments): readonly number[] {
  if (nodePorts === undefined) return [];
  if (nodes === undefined) throw new UsageError('--node-ports needs --nodes');
  const ports = listElements(nodePorts);
  if (ports.length !== nodes || !ports.every((port) => /^\d+$/.test(port)))
    throw new UsageError(`--node-ports ${nodePorts}: expected one port for each of ${nodes} nodes`);
  return ports.map((port) => checkedPort('--node-ports', Number(port)));
}

function withDefaultHost(args: StartArguments): StartArguments {
  const host = defaultHostOf(args);
  if (host === null) return args;
  const override = ['admin.host=localhost', ...args.override];
  // The other ports follow the listeners, which are all on loopback.
  if (overridesIn(override).get('listeners')) return { ...args, override };
  // Each client is told the address that has worked for it, since `localhost` may not.
  if (host === 'localhost') override.unshift('advertised.listeners=PLAINTEXT://:0');
  return { ...args, host, override };
}

/** `--demo` opens the registry on its usual port, or on a free one with `--port 0`. */
function withDemoRegistry(options: StartArguments, file: ReadonlyMap<string, string> | null): StartArguments {
  if (!options.demo || file?.has('registry.port')) return options;
  // Later overrides and --registry-port take precedence.
  return { ...options, override: [`registry.port=${options.port === 0 ? 0 : 8081}`, ...options.override] };
}

/** Without `--memory` or `--ready-json`, `--port 0` leaves the admin port at its default, where scripts expect it. */
function withFreeAdminPort(
  options: StartArguments,
  file: ReadonlyMap<string, string> | null,
): StartArguments {
  const { adminPort, memory, override, port, readyJson } = options;
  const isSet = adminPort !== undefined || overridesIn(override).has('admin.port') || file?.has('admin.port');
  return port === 0 && (memory || readyJson) && !isSet ? { ...options, adminPort: 0 } : options;
}

/** undefined if the command relies on a default. */
function configuredDirectory(
  { dataDir, override }: StartArguments,
  file: ReadonlyMap<string, string> | null,
): string | undefined {
  const settings = new Map([...(file ?? []), ...overridesIn(override)]);
  return dataDir ?? settings.get('log.dirs') ?? settings.get('log.dir');
}

function withDefaultDirectory(
  file: ReadonlyMap<string, string>,
  logger: Logger | null,
): ReadonlyMap<string, string> {
  const directory = defaultDirectory();
  if (directory === KAFKA_DIRECTORY && !isVolume(directory))
    logger?.warn(
      `log.dirs is not set, and the data stays in ${directory}, which the system may empty at any time. Move that directory, and set log.dirs.`,
    );
  return new Map(file).set('log.dirs', directory);
}

/** The directory that contains those of the nodes. */
function nodesDirectory(
  options: StartArguments,
  file: ReadonlyMap<string, string> | null,
  logger: Logger | null,
): string {
  const directory = configuredDirectory(options, file) ?? DEFAULT_DIRECTORY;
  const hasNodes = (path: string): boolean => existsSync(join(path, '0', 'identity'));
  // Earlier releases ignored log.dirs here, and their data must stay in use.
  if (options.dataDir === undefined && !hasNodes(directory) && hasNodes(DEFAULT_DIRECTORY)) {
    logger?.warn(
      `log.dirs=${directory} is not used, because the nodes have data in ${DEFAULT_DIRECTORY}. Choose one with --data-dir.`,
    );
    return DEFAULT_DIRECTORY;
  }
  return directory;
}

/** Kafka spreads its data over several directories; Pyralog has written to one of them at most. */
function checkOneDirectory(setting: string, environment: Environment | null): void {
  const key = environment?.variableOf.get('log.dirs') ?? environment?.variableOf.get('log.dir') ?? 'log.dirs';
  const misread = misreadDirectory(key, setting);
  if (misread !== null) throw new UsageError(misread);
  const directories = listElements(setting);
  if (directories.length < 2) return;
  const hasData = (path: string): boolean => hasIdentity(path) || hasIdentity(join(path, '0'));
  const own = directories.find(hasData);
  const advice =
    own === undefined && directories.some(hasKafkaData)
      ? `They contain Apache Kafka's data. Import it, with the directories of any other nodes: pyralog import ${directories.join(' ')}`
      : `Use ${key}=${own ?? directories[0]}`;
  throw new UsageError(
    `${key}=${directories.join()}: only one data directory is supported, ${directories.length} are named. ${advice}`,
  );
}

/** The text may be a password, or a key with another separator before its value, so only a known key is quoted. */
function checkOverride(text: string, index: number): void {
  if (/^\s*[^=\s]+\s*=/.test(text)) return;
  const [name] = /^[\w.-]*/.exec(text)!;
  const isKey = brokerKeys.has(baseKeyOfListenerKey(name) ?? name);
  throw new UsageError(`--override ${isKey ? name : `number ${index + 1}`}: expected key=value`);
}

/** A program that waits for the ready line does not read the log, so a warning would go unseen. */
function checkKeys(override: readonly string[]): void {
  const problems = [...overridesIn(override)]
    .filter(([name]) => !brokerKeys.has(baseKeyOfListenerKey(name) ?? name) && !isForeignKey(name))
    .map(([name, text]) => {
      const suggestion = suggestionFor(name, text, [...brokerKeys.keys()]);
      return `Unknown configuration key ${name}${suggestion === null ? '' : `; ${suggestion}`}`;
    });
  if (problems.length > 0) throw new UsageError(problems.join('\n'));
}

/** The directory of a properties file or an image is overridden, as it is by `--data-dir`. */
function checkMemory(options: StartArguments): void {
  if (configuredDirectory(options, null) === undefined) return;
  const other = options.dataDir === undefined ? 'log.dirs or log.dir' : '--data-dir';
  throw new UsageError(`--memory cannot be combined with ${other}: the data is not stored in a directory`);
}

function checkProcesses({ faults, memory, nodes, port, readyJson, testControls }: StartArguments): void {
  if (nodes !== undefined) throw new UsageError('--processes and --nodes cannot be combined');
  if (port === 0)
    throw new UsageError(
      '--port 0 --processes: the nodes need fixed ports to connect to each other; use --nodes',
    );
  if (memory || readyJson)
    throw new UsageError(
      `--processes ${memory ? '--memory' : '--ready-json'}: this needs all brokers in one process; use --nodes`,
    );
  if (testControls === undefined && faults === undefined) return;
  const other = testControls === undefined ? '--faults' : '--test-controls';
  throw new UsageError(`--processes ${other}: test controls need all brokers in one process; use --nodes`);
}

/** @param logger  null if another broker of this process logs the same. */
function readConfig(
  options: StartArguments,
  file: ReadonlyMap<string, string> | null,
  logger: Logger | null,
  environment: Environment | null,
): StartConfig {
  const overrides = overridesIn(options.override);
  const setting = (key: string): string | undefined => overrides.get(key) ?? file?.get(key);
  if (options.port !== undefined) {
    const port = checkedPort('--port', options.port);
    const listeners = setting('listeners') ?? 'PLAINTEXT://:9092';
    overrides.set('listeners', withClientPort(listeners, setting('controller.listener.names') ?? '', port));
  }
  if (options.host !== undefined) {
    const listeners = setting('listeners') ?? 'PLAINTEXT://:9092';
    const changed = clientListener(listeners, setting('controller.listener.names') ?? '') ?? '';
    const address = options.host.includes(':') ? `[${options.host}]` : options.host;
    const atHost = changed.replace(/:\/\/.*(?=:-?\d+$)/, () => `://${address}`);
    overrides.set(
      'listeners',
      listeners.replace(changed, () => atHost),
    );
    // See `adminHostOf` for a wildcard.
    if (namedHost(options.host) !== '' && setting('admin.host') === undefined)
      overrides.set('admin.host', options.host);
  }
  if (options.adminPort !== undefined) {
    overrides.set('admin.port', String(checkedPort('--admin-port', options.adminPort, -1)));
  }
  if (options.registryPort !== undefined)
    overrides.set('registry.port', String(checkedPort('--registry-port', options.registryPort, -1)));
  if (options.restPort !== undefined)
    overrides.set('rest.port', String(checkedPort('--rest-port', options.restPort, -1)));
  if (options.dataDir !== undefined) overrides.set('log.dirs', options.dataDir);
  if (options.asVersion !== undefined) overrides.set('as.version', options.asVersion);
  const defaults = options.memory
    ? Object.entries(IN_MEMORY_DEFAULTS)
    : formatted(setting('log.dirs') ?? setting('log.dir'));
  for (const [key, value] of defaults) {
    const given = setting(key);
    if (given === undefined) overrides.set(key, value);
    // A setup step writes the users of the variables to the file. With `--env`, those of the format are already added.
    else if (key === USERS_KEY && environment === null) overrides.set(key, joinUsers(value, given));
  }
  const hasAdminPort = setting('admin.port') !== undefined;
  const needsAdmin = hasAdminPort || (options.readyJson === true && options.testControls !== undefined);
  if (environment !== null && !hasAdminPort) overrides.set('admin.port', DEFAULT_ADMIN_PORT);
  const sources = {
    variable: (name: string) => process.env[name],
    file: (path: string) => decodeText(readFileSync(path), 'replace'),
  };
  const memory = (totalBytes: number | null) =>
    nodeMemoryPlan({ ...options, totalBytes, storage: options.memory ? 'planned' : 0 });
  const load = options.lenient ? loadLeniently : loadBrokerConfig;
  const descriptorCount = descriptorsPerBroker(options.nodes);
  const source = environment !== null ? 'variables' : file === null ? 'command line' : 'file';
  const loaded = load({
    file,
    isForTests:
      options.memory === true || options.testControls !== undefined || isForDevelopment(setting, source),
    overrides,
    host: options.host,
    sources,
    memory,
    descriptorCount,
    emptyVariables: environment?.emptyVariables ?? new Map(),
    unknownVariables: environment?.unknownVariables ?? new Map(),
  });
  const { config, errors, withoutEffect } = loaded;
  const warnings = [...loaded.warnings, ...loaded.doubts];
  const named = (message: string): string => environment?.named(message, overrides) ?? message;
  for (const warning of warnings) logger?.warn(named(warning));
  if (config === null) throw new UsageError(errors.map(named).join('\n'));
  if (withoutEffect.length > 0) {
    logger?.info(`Kafka settings that have no effect in Pyralog: ${withoutEffect.map(named).join(', ')}`);
  }
  return { config, needsAdmin, warnings: warnings.map(named), named };
}

/**
 * The settings that `kafka-storage format` wrote. Those for a new cluster also apply to a used directory,
 * because a node may restart while it waits for the other voters.
 */
function formatted(directories = ''): readonly (readonly [key: string, value: string])[] {
  const directory = directories.split(',')[0]!.trim();
  if (directory === '') return [];
  try {
    const values = parseProperties(decodeText(readFileSync(join(directory, 'meta.properties')), 'latin1'));
    return [...values].filter(
      ([key]) => key.startsWith('initial.') || (key === 'cluster.id' && !hasClusterId(directory)),
    );
  } catch {
    // The file is missing, or the directory is unusable, which startup reports.
    return [];
  }
}

function readFile(path: string, logger: Logger | null): ReadonlyMap<string, string> {
  try {
    const { values, warnings } = readProperties(withoutSampleRetention(readFileSync(path)));
    for (const warning of warnings) logger?.warn(warning);
    return values;
  } catch (error) {
    throw new UsageError(`Cannot read ${path}: ${(error as Error).message}`);
  }
}

function checkedPort(option: string, port: number, lowest = 0): number {
  if (Number.isInteger(port) && port >= lowest && port <= 65_535) return port;
  throw new UsageError(`${option} ${port}: expected a whole number from ${lowest} to 65535`);
}

/** Addresses of a listener that 127.0.0.1 reaches. */
const servesLoopback = /^(?:|localhost|127\.0\.0\.1|0\.0\.0\.0|::)$/;

const DEFAULT_PORT = 9092;
