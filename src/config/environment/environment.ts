/** Settings of the broker from the environment of a container, in the dialects of the public images of Kafka. */
import { brokerKeys } from '../broker-config';
import { baseKeyOfListenerKey } from '../listener-keys';
import { apache, MOUNTED_FILE } from './apache';
import { bitnami, isForBitnami } from './bitnami';
import { confluent } from './confluent';
import { withSecurityVariables } from './security-variables';
import { otherBrokers } from './several-brokers';
import { LOGIN_FILE, loginFileOf } from './users';
import {
  type ContainerSources,
  type Dialect,
  type ImageSettings,
  type Volume,
  variableFor,
} from './variables';
import { ownVariables, wurstmeister } from './wurstmeister';

export const dialects = { apache, confluent, bitnami, wurstmeister } as const;
export type DialectName = keyof typeof dialects;

export const isDialect = (name: string): name is DialectName => Object.hasOwn(dialects, name);

export interface Environment extends ImageSettings {
  readonly dialect: DialectName;
  /**
   * A message about settings, in the names of the variables that set them or could set them.
   * @param others  Settings that have another source, and keep their names.
   */
  named(message: string, others?: ReadonlyMap<string, string>): string;
}

const ofConfluent = /^(?:(?:KAFKA_)?CONFLUENT_|KAFKA_ZOOKEEPER_CONNECT$)/;

/**
 * The image that the variables were written for. The images of Apache and Confluent read most variables alike,
 * so that it matters little which of them is found.
 */
export function dialectOf(sources: ContainerSources): DialectName {
  const { file, variables } = sources;
  const has = (pattern: RegExp): boolean => [...variables.keys()].some((name) => pattern.test(name));
  if (isForBitnami(sources)) return 'bitnami';
  if (file(MOUNTED_FILE) !== null) return 'apache';
  if (ownVariables.some((name) => variables.has(name))) return 'wurstmeister';
  return variables.get('KAFKA_ADVERTISED_LISTENERS') && has(ofConfluent) ? 'confluent' : 'apache';
}

/** @param name  null: found out from the variables. */
export function readEnvironment(sources: ContainerSources, name: DialectName | null): Environment {
  const dialect = name ?? dialectOf(sources);
  const image = withSecurityVariables(withLoginFile(dialects[dialect].read(sources), sources), sources);
  const settings = new Map(image.settings);
  if (!settings.has('log.dirs') && !settings.has('log.dir'))
    settings.set('log.dirs', directoryOf(sources, dialect));
  // As with all images, the id is for a new directory, and one that is in use keeps its own.
  const directory = settings.get('log.dirs') ?? settings.get('log.dir');
  if (sources.file(`${directory}/identity`) !== null) settings.delete('cluster.id');
  const cluster = otherBrokers(image);
  if (cluster.voters !== null) settings.set('controller.quorum.voters', cluster.voters);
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

/** Java has the file from its own options, which are no settings of the image. */
function withLoginFile(image: ImageSettings, sources: ContainerSources): ImageSettings {
  const path = loginFileOf(sources);
  if (path === '' || image.settings.has(LOGIN_FILE)) return image;
  return {
    ...image,
    settings: new Map([...image.settings, [LOGIN_FILE, path]]),
    variableOf: new Map([...image.variableOf, [LOGIN_FILE, 'KAFKA_OPTS']]),
  };
}

/** Where all images have a volume, ours too. */
const commonVolume: Readonly<Volume> = ['/var/lib/kafka/data', '/var/lib/kafka/data'];

/** The data directory in the first volume that there is; without a volume that of every start. */
function directoryOf({ isVolume }: ContainerSources, dialect: DialectName): string {
  const volumes = [...dialects[dialect].volumes, commonVolume];
  return volumes.find(([mountPoint]) => isVolume(mountPoint))?.[1] ?? './data';
}

/** Names of settings, as `log.dirs`. Only one that matters here has no dot. */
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
    // The setting of a file has its own name.
    const isKnown = brokerKeys.has(baseKeyOfListenerKey(setting) ?? setting);
    return isKnown && !settings.has(setting) ? variableFor(prefix, setting) : text;
  });
}
