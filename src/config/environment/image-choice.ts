/**
 * Detects the image that a container's variables were written for. Files often keep variables of an image that they used
 * before, so the settings that a broker cannot do without decide: its listeners, its roles or ZooKeeper, and its id.
 */
import { listElements } from '../keys';
import { MOUNTED_FILE } from './apache';
import { hasBitnamiFiles, hasBitnamiSigns, hasOnlyOldNames, usesPrefix } from './bitnami';
import { loginFileOf } from './users';
import { BITNAMI_ESSENTIAL, type ContainerSources, hasVariable, PLAIN_ESSENTIAL } from './variables';
import { ownVariables } from './wurstmeister';

export type DialectName = 'apache' | 'confluent' | 'bitnami' | 'wurstmeister' | 'debezium';

/** The spellings of Debezium's and wurstmeister's images. */
const OTHER_ESSENTIAL = /^(?:NODE_ROLE|ZOOKEEPER_CONNECT|KAFKA_ADVERTISED_HOST_NAME)$/;
const LISTENERS = /^KAFKA_(?:CFG_)?LISTENERS$/;

export function dialectOf(sources: ContainerSources): DialectName {
  const has = (pattern: RegExp): boolean => hasVariable(sources, pattern);
  if (hasBitnamiSigns(sources) && !isForAnotherImage(sources)) return 'bitnami';
  if (sources.file(MOUNTED_FILE) !== null) return 'apache';
  // Wurstmeister's image has no KRaft, and Debezium's has its own variable for the roles.
  if (has(/^KAFKA_PROCESS_ROLES$/))
    return needsCommands(sources) ? 'wurstmeister' : apacheOrConfluent(sources);
  if (has(/^(?:NODE_ROLE|ZOOKEEPER_CONNECT)$/) && !has(/^KAFKA_ZOOKEEPER_CONNECT$/)) return 'debezium';
  return hasWurstmeisterSigns(sources) ? 'wurstmeister' : apacheOrConfluent(sources);
}

/**
 * The other images of which the file has variables. It may have been written for one of them, and the broker's data may be
 * where that image keeps it. Bitnami's image has its own spelling for everything, so a file for it has no such rival.
 */
export function rivalsOf(sources: ContainerSources, chosen: DialectName): DialectName[] {
  if (chosen === 'bitnami') return [];
  const signs: readonly (readonly [DialectName, boolean])[] = [
    ['bitnami', hasBitnamiSigns(sources)],
    ['debezium', ['NODE_ROLE', 'ZOOKEEPER_CONNECT'].some((name) => sources.variables.has(name))],
    ['wurstmeister', hasWurstmeisterSigns(sources)],
  ];
  return signs.flatMap(([name, hasSigns]) => (hasSigns && name !== chosen ? name : []));
}

/** Whether Debezium's image could run the file, although another one was detected. It ignores KAFKA_ZOOKEEPER_CONNECT. */
export const suitsDebezium = (sources: ContainerSources, detected: DialectName): boolean =>
  sources.file(MOUNTED_FILE) === null &&
  !(detected === 'bitnami' && (hasVariable(sources, BITNAMI_ESSENTIAL) || hasBitnamiFiles(sources))) &&
  (!hasVariable(sources, /^KAFKA_ZOOKEEPER_CONNECT$/) ||
    hasVariable(sources, /^(?:ZOOKEEPER_CONNECT|KAFKA_PROCESS_ROLES)$/));

const hasWurstmeisterSigns = ({ variables }: ContainerSources): boolean =>
  ownVariables.some((name) => variables.has(name));

/** Whether an address or the id is incomplete without the commands of wurstmeister's image. */
const needsCommands = (sources: ContainerSources): boolean =>
  [...sources.variables].some(
    ([name, value]) => PLAIN_ESSENTIAL.test(name) && /_\{\w+_COMMAND\}/.test(value),
  ) ||
  (hasVariable(sources, /^BROKER_ID_COMMAND$/) && !hasVariable(sources, /^KAFKA_(?:NODE|BROKER)_ID$/));

/** With advertised listeners, these two images give the variables the same meaning. */
const apacheOrConfluent = (sources: ContainerSources): DialectName =>
  hasVariable(sources, /^KAFKA_ADVERTISED_LISTENERS$/) &&
  hasVariable(sources, /^(?:(?:KAFKA_)?CONFLUENT_|KAFKA_ZOOKEEPER_CONNECT$)/)
    ? 'confluent'
    : 'apache';

/** Bitnami's image also reads most of the essential settings without `CFG`, so these alone prove nothing. */
function isForAnotherImage(sources: ContainerSources): boolean {
  const has = (pattern: RegExp): boolean => hasVariable(sources, pattern);
  const isKraft = (prefix: string): boolean =>
    ['PROCESS_ROLES', 'CONTROLLER_LISTENER_NAMES'].every((name) => has(new RegExp(`^${prefix}${name}$`)));
  if (isKraft('KAFKA_CFG_')) return false;
  // That image ignores the controller's listener in this spelling.
  if (isKraft('KAFKA_')) return true;
  if (hasBitnamiFiles(sources)) return false;
  const hasMountedFile = sources.file(MOUNTED_FILE) !== null;
  if (!hasMountedFile && needsBitnami(sources)) return false;
  // Read as Bitnami's, such a file has no leftover variable. Confluent's examples differ from it: they have only
  // advertised listeners, and a replication factor without which that image cannot run a single broker.
  const isConfluentStyle =
    has(/^KAFKA_ADVERTISED_LISTENERS$/) && !has(LISTENERS) && has(/^KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR$/);
  if (suitsTwoImages(sources) && usesPrefix(sources) && hasOnlyOldNames(sources) && !isConfluentStyle)
    return false;
  const isComplete =
    has(/^(?:NODE_ROLE|(?:KAFKA_)?ZOOKEEPER_CONNECT)$/) && has(/^KAFKA_ADVERTISED_(?:LISTENERS|HOST_NAME)$/);
  if (hasMountedFile || isComplete) return true;
  // No image runs without roles or ZooKeeper. Such a file was written for Pyralog, which has applied all its variables.
  const hasMode = has(/^(?:NODE_ROLE|KAFKA_PROCESS_ROLES|(?:KAFKA_)?ZOOKEEPER_CONNECT)$/);
  if (!hasMode && usesPrefix(sources) && hasOnlyOldNames(sources)) return false;
  return !has(BITNAMI_ESSENTIAL) && (has(PLAIN_ESSENTIAL) || has(OTHER_ESSENTIAL));
}

/** Whether the essential settings are valid for both Bitnami's image and Confluent's, which only happens with ZooKeeper. */
const suitsTwoImages = (sources: ContainerSources): boolean =>
  hasVariable(sources, /^KAFKA_ZOOKEEPER_CONNECT$/) &&
  !hasVariable(sources, /^KAFKA_(?:PROCESS_ROLES|ADVERTISED_HOST_NAME)$/) &&
  sources.file(MOUNTED_FILE) === null &&
  !hasBitnamiFiles(sources) &&
  !needsDerivedListeners(sources) &&
  !needsCommands(sources);

/** Bitnami's image does not derive the listeners from the advertised ones. By default it has only PLAINTEXT. */
const needsDerivedListeners = (sources: ContainerSources): boolean =>
  !hasVariable(sources, LISTENERS) &&
  advertisedIn(sources).some((listener) => !/^PLAINTEXT:/i.test(listener));

const advertisedIn = ({ variables }: ContainerSources): readonly string[] =>
  listElements(variables.get('KAFKA_ADVERTISED_LISTENERS') ?? '');

/**
 * Whether the listeners depend on that image's variables: to allow plaintext, which it required until August 2023, to give
 * them a protocol, or to name the users for SASL.
 */
function needsBitnami(sources: ContainerSources): boolean {
  if (hasVariable(sources, /^ALLOW_PLAINTEXT_LISTENER$/) && !needsDerivedListeners(sources)) return true;
  const lacksProtocols =
    advertisedIn(sources).some((listener) => !/^(?:SASL_)?(?:PLAINTEXT|SSL):/i.test(listener)) &&
    !hasVariable(sources, /^KAFKA_LISTENER_SECURITY_PROTOCOL_MAP$/);
  if (lacksProtocols && hasVariable(sources, /^KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP$/)) return true;
  const hasLogins = loginFileOf(sources) !== '' || hasVariable(sources, /^KAFKA_(?!CFG_)\w*JAAS_CONFIG$/);
  const hasSasl = [...sources.variables].some(
    ([name, value]) => name.includes('LISTENER') && value.includes('SASL_'),
  );
  return hasSasl && !hasLogins && hasVariable(sources, /^KAFKA_(?:CLIENT_USERS|BROKER_USER)$/);
}
