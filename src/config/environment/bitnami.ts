/** The variables and files of `bitnami/kafka` and `bitnamilegacy/kafka`. */

import { sampleValues } from '../sample-values';
import { isSecurityKey } from '../security-settings';
import { MOUNTED_FILE } from './apache';
import { addMountedCertificates, IMAGE_FOLDER, valueOrFile } from './secrets';
import { addUsers } from './users';
import {
  addSetting,
  type ContainerSources,
  type Dialect,
  isLeftAlone,
  outputOf,
  propertiesAt,
  settingsOf,
} from './variables';

const PREFIX = 'KAFKA_CFG_';
const CONFIG_FOLDER = '/bitnami/kafka/config';

/** Settings that older versions of the image took without `CFG`. */
const oldNames: ReadonlySet<string> = new Set([
  'ADVERTISED_LISTENERS',
  'AUTO_CREATE_TOPICS_ENABLE',
  'BROKER_ID',
  'CONTROLLER_QUORUM_VOTERS',
  'DEFAULT_REPLICATION_FACTOR',
  'DELETE_TOPIC_ENABLE',
  'INTER_BROKER_LISTENER_NAME',
  'LISTENERS',
  'LISTENER_SECURITY_PROTOCOL_MAP',
  'LOG_DIRS',
  'LOG_FLUSH_INTERVAL_MESSAGES',
  'LOG_FLUSH_INTERVAL_MS',
  'LOG_MESSAGE_FORMAT_VERSION',
  'LOG_RETENTION_BYTES',
  'LOG_RETENTION_HOURS',
  'LOG_SEGMENT_BYTES',
  'MESSAGE_MAX_BYTES',
  'NODE_ID',
  'NUM_IO_THREADS',
  'NUM_NETWORK_THREADS',
  'NUM_PARTITIONS',
  'NUM_RECOVERY_THREADS_PER_DATA_DIR',
  'OFFSETS_TOPIC_REPLICATION_FACTOR',
  'PROCESS_ROLES',
  'SOCKET_RECEIVE_BUFFER_BYTES',
  'SOCKET_REQUEST_MAX_BYTES',
  'SOCKET_SEND_BUFFER_BYTES',
  'SSL_ENDPOINT_IDENTIFICATION_ALGORITHM',
  'TRANSACTION_STATE_LOG_MIN_ISR',
  'TRANSACTION_STATE_LOG_REPLICATION_FACTOR',
  'ZOOKEEPER_CONNECT',
  'ZOOKEEPER_CONNECTION_TIMEOUT_MS',
]);

/** Renamed settings. */
const renamed: ReadonlyMap<string, string> = new Map([
  ['LOGS_DIRS', 'log.dirs'],
  ['SEGMENT_BYTES', 'log.segment.bytes'],
  ['MAX_MESSAGE_BYTES', 'message.max.bytes'],
  ['ZOOKEEPER_CONNECT_TIMEOUT_MS', 'zookeeper.connection.timeout.ms'],
]);

/** Variables with a command that prints the value. The last one for a setting wins. */
const commands: readonly (readonly [variable: string, setting: string])[] = [
  ['BROKER_ID_COMMAND', 'broker.id'],
  ['KAFKA_BROKER_ID_COMMAND', 'broker.id'],
  ['KAFKA_NODE_ID_COMMAND', 'node.id'],
  ['KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND', 'controller.quorum.voters'],
  ['KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS_COMMAND', 'controller.quorum.bootstrap.servers'],
];

/** Users and passwords apply only to SASL listeners, certificates only to TLS listeners. */
const ofProtectedListeners =
  /^KAFKA_(?:CLIENT_\w+|BROKER_(?:USER|PASSWORD)|INTER_BROKER_(?:USER|PASSWORD)|CONTROLLER_(?:USER|PASSWORD)|CERTIFICATE_PASSWORD|TLS_\w+|ZOOKEEPER_(?:PROTOCOL|USER|PASSWORD|TLS_\w+)|\w+_BOOTSTRAP_SCRAM_USERS)(?:_FILE)?$/;
/** Setup steps of the Bitnami image that this broker does not need. */
const ofImage =
  /^KAFKA_(?:ENABLE_KRAFT|SKIP_KRAFT_STORAGE_INIT|INITIAL_CONTROLLERS(?:_COMMAND)?|(?:KRAFT_)?CLUSTER_ID(?:_FILE)?|(?:BASE|VOLUME|DATA|CONF|MOUNTED_CONF|CERTS|INITSCRIPTS|LOG)_DIR|CONF_FILE|DAEMON_(?:USER|GROUP))$/;

const settingOf = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll('_', '.')
    .replace('sasl.ssl', 'sasl_ssl')
    .replace('sasl.plaintext', 'sasl_plaintext');

export const bitnami: Dialect = {
  prefix: PREFIX,
  volumes: [
    ['/bitnami/kafka', '/bitnami/kafka/data'],
    ['/bitnami', '/bitnami/kafka/data'],
  ],
  baseFiles: [`${IMAGE_FOLDER}/server.properties`, `${IMAGE_FOLDER}/kraft/server.properties`],
  read(sources) {
    const { variables } = sources;
    const folder = variables.get('KAFKA_MOUNTED_CONF_DIR') || CONFIG_FOLDER;
    const mounted = propertiesAt(sources, `${folder}/server.properties`);
    // As in that image, a mounted file replaces all variables.
    if (mounted !== null) {
      // Security variables are not replaced; see security-variables.ts.
      const names = [...variables.keys()].filter(
        (name) => name.startsWith(PREFIX) && !isSecurityKey(settingOf(name.slice(PREFIX.length))),
      );
      const ignored = names.length === 0 ? [] : [`${folder}/server.properties replaces ${names.join(', ')}`];
      return {
        settings: mounted.values,
        variableOf: new Map(),
        unknown: [...variables.keys()].filter((name) =>
          /^KAFKA_SSL_\w+_(?:FILENAME|CREDENTIALS)$/.test(name),
        ),
        warnings: [...mounted.warnings, ...ignored],
        problems: mounted.problem === null ? [] : [mounted.problem],
      };
    }
    const named = settingsOf(variables, PREFIX, settingOf);
    // If no variable uses this image's naming convention, all variables in another image's convention apply.
    const others = usesPrefix(sources) ? new Map<string, string>() : settingsByVariable(variables);
    // As in that image, an old name wins.
    for (const [variable, value] of variables) {
      if (!variable.startsWith('KAFKA_') || variable.startsWith(PREFIX) || isLeftAlone(variable, value))
        continue;
      const setting = oldSettingOf(variable) ?? others.get(variable) ?? null;
      if (setting !== null) addSetting(named, setting, value, variable);
      else if (!isOfOthers(variable)) named.unknown.push(variable);
    }
    const warnings: string[] = [];
    const problems: string[] = [];
    for (const [variable, setting] of commands)
      addSetting(named, setting, outputOf(sources, variable, warnings), variable);
    for (const variable of ['KAFKA_KRAFT_CLUSTER_ID', 'KAFKA_CLUSTER_ID'])
      addSetting(named, 'cluster.id', valueOrFile(sources, variable, problems), variable);
    addMountedCertificates(named, sources, folder, problems);
    addUsers(named, sources, folder, problems);
    return { ...named, settings: new Map([...sampleValues, ...named.settings]), warnings, problems };
  },
};

const isOfOthers = (variable: string): boolean =>
  ofProtectedListeners.test(variable) ||
  ofImage.test(variable) ||
  commands.some(([command]) => command === variable);

function oldSettingOf(variable: string): string | null {
  const name = variable.slice('KAFKA_'.length);
  return renamed.get(name) ?? (oldNames.has(name) ? settingOf(name) : null);
}

/** The settings that the images of Apache and Confluent would read from the variables. */
const settingsByVariable = (variables: ReadonlyMap<string, string>): ReadonlyMap<string, string> =>
  new Map([...settingsOf(variables, 'KAFKA_').variableOf].map(([setting, variable]) => [variable, setting]));

export const usesPrefix = ({ variables }: ContainerSources): boolean =>
  [...variables.keys()].some((name) => name.startsWith(PREFIX));

/** Whether this image reads every setting that the images of Apache and Confluent would. */
export const hasOnlyOldNames = ({ variables }: ContainerSources): boolean =>
  [...settingsByVariable(variables).keys()].every((variable) => oldSettingOf(variable) !== null);

const hasBitnamiVolume = ({ isVolume }: ContainerSources): boolean =>
  bitnami.volumes.some(([mountPoint]) => isVolume(mountPoint));

/** Data, settings or certificates are mounted where only this image looks for them. */
export const hasBitnamiFiles = (sources: ContainerSources): boolean =>
  hasBitnamiVolume(sources) ||
  [CONFIG_FOLDER, IMAGE_FOLDER].some((folder) =>
    ['jks', 'pem'].some((type) => sources.file(`${folder}/certs/kafka.keystore.${type}`) !== null),
  ) ||
  sources.file(`${CONFIG_FOLDER}/server.properties`) !== null;

/**
 * Whether anything points to this image. ALLOW_PLAINTEXT_LISTENER is often left over in files for other images, so it
 * counts only if this image would read all the settings, or if there is other evidence.
 */
export function hasBitnamiSigns(sources: ContainerSources): boolean {
  const { file, variables } = sources;
  const names = [...variables.keys()];
  if (names.some((name) => /^(?:KAFKA_CFG_|BITNAMI_|KAFKA_ENABLE_KRAFT$|KAFKA_KRAFT_)/.test(name)))
    return true;
  if (!variables.has('ALLOW_PLAINTEXT_LISTENER') || file(MOUNTED_FILE) !== null) return false;
  const ofOthers = settingsByVariable(variables);
  return (
    hasOnlyOldNames(sources) ||
    hasBitnamiVolume(sources) ||
    file(`${CONFIG_FOLDER}/server.properties`) !== null ||
    [...variables].some(
      ([name, value]) => !ofOthers.has(name) && isOfOthers(name) && !isLeftAlone(name, value),
    )
  );
}
