/** Reads broker settings from a container's environment, following the conventions of the public Kafka images. */
import { brokerKeys } from '../broker-config';
import { baseKeyOfListenerKey } from '../listener-keys';
import { apache, MOUNTED_FILE } from './apache';
import { withBaseFiles } from './base-files';
import { bitnami, isForBitnami } from './bitnami';
import { confluent } from './confluent';
import { confluentLocalDefaults } from './confluent-local';
import { debezium, isForDebezium } from './debezium';
import { withSecurityVariables } from './security-variables';
import { otherBrokers } from './several-brokers';
import { withStagedUsers } from './staged-users';
import { LOGIN_FILE, loginFileOf } from './users';
import {
  type ContainerSources,
  type Dialect,
  type ImageSettings,
  type Volume,
  variableFor,
} from './variables';
import { ownVariables, wurstmeister } from './wurstmeister';

export const dialects = { apache, confluent, bitnami, wurstmeister, debezium } as const;
export type DialectName = keyof typeof dialects;

export const isDialect = (name: string): name is DialectName => Object.hasOwn(dialects, name);

export interface Environment extends ImageSettings {
  readonly dialect: DialectName;
  /**
   * Rewrites a message about settings to name the variables that set them, or could set them.
   * @param others  Settings from another source, which keep their names.
   */
  named(message: string, others?: ReadonlyMap<string, string>): string;
}

const ofConfluent = /^(?:(?:KAFKA_)?CONFLUENT_|KAFKA_ZOOKEEPER_CONNECT$)/;

/**
 * Detects the image that the variables were written for. The Apache and Confluent images read most variables
 * alike, so confusing the two matters little.
 */
export function dialectOf(sources: ContainerSources): DialectName {
  const { file, variables } = sources;
  const has = (pattern: RegExp): boolean => [...variables.keys()].some((name) => pattern.test(name));
  if (isForBitnami(sources)) return 'bitnami';
  if (file(MOUNTED_FILE) !== null) return 'apache';
  if (isForDebezium(sources)) return 'debezium';
  if (ownVariables.some((name) => variables.has(name))) return 'wurstmeister';
  return variables.get('KAFKA_ADVERTISED_LISTENERS') && has(ofConfluent) ? 'confluent' : 'apache';
}

/** @param name  null: detected from the variables. */
export function readEnvironment(sources: ContainerSources, name: DialectName | null): Environment {
  const dialect = name ?? dialectOf(sources);
  const own = withLoginFile(dialects[dialect].read(sources), sources);
  const read = withStagedUsers(
    withBaseFiles(withSecurityVariables(own, sources), dialects[dialect], sources),
    sources,
  );
  const defaults =
    dialect === 'apache' || dialect === 'confluent' ? confluentLocalDefaults(read.settings) : [];
  const image = { ...read, settings: new Map([...read.settings, ...defaults]) };
  const settings = new Map(image.settings);
  if (!settings.has('log.dirs') && !settings.has('log.dir'))
    settings.set('log.dirs', directoryOf(sources, dialect));
  // As in all images, the id applies only to a new directory; an existing one keeps its id.
  const directory = settings.get('log.dirs') ?? settings.get('log.dir');
  if (sources.file(`${directory}/identity`) !== null) settings.delete('cluster.id');
  const cluster = otherBrokers(image, sources, directory!);
  for (const [key, value] of cluster.settings) settings.set(key, value);
  const named: Environment['named'] = (message, others) =>
    inVariables(message, dialects[dialect], image, others ?? new Map());
  return {
    ...image,
    settings,
    dialect,
    named,
    warnings: [...image.warnings, ...cluster.warnings.map((line) => named(line))],
    problems: [...image.problems, ...cluster.problems.map((line) => named(line))],
  };
}

/** Java gets the JAAS file from JVM options, which are not settings of the image. */
function withLoginFile(image: ImageSettings, sources: ContainerSources): ImageSettings {
  const path = loginFileOf(sources);
  if (path === '' || image.settings.has(LOGIN_FILE)) return image;
  return {
    ...image,
    settings: new Map([...image.settings, [LOGIN_FILE, path]]),
    variableOf: new Map([...image.variableOf, [LOGIN_FILE, 'KAFKA_OPTS']]),
  };
}

/** The volume path that all images share, including ours. */
const commonVolume: Readonly<Volume> = ['/var/lib/kafka/data', '/var/lib/kafka/data'];

/** The data directory in the first mounted volume, or the usual default if none is mounted. */
function directoryOf({ file, isVolume }: ContainerSources, dialect: DialectName): string {
  // Earlier releases did not know Debezium's volume, and stored the data in the common one.
  if (dialect === 'debezium' && file(`${commonVolume[1]}/identity`) !== null) return commonVolume[1];
  const volumes = [...dialects[dialect].volumes, commonVolume];
  return volumes.find(([mountPoint]) => isVolume(mountPoint))?.[1] ?? './data';
}

/** Matches setting names such as `log.dirs`. Only one relevant name has no dot. */
const settingPattern = /(?:configuration )?(?<![\w.:/@-])([a-z]\w*(?:[.-]\w+)+|listeners)(?![\w-]|\.\w|:\d)/g;

function inVariables(
  message: string,
  { prefix }: Dialect,
  { settings, variableOf }: ImageSettings,
  others: ReadonlyMap<string, string>,
): string {
  return message.replace(settingPattern, (text, setting: string) => {
    if (others.has(setting)) return text;
    const variable = variableOf.get(setting);
    if (variable !== undefined) return variable;
    // A setting from a file keeps its name.
    const isKnown = brokerKeys.has(baseKeyOfListenerKey(setting) ?? setting);
    return isKnown && !settings.has(setting) ? variableFor(prefix, setting) : text;
  });
}
