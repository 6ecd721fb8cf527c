/** Reads broker settings from a container's environment, following the conventions of the public Kafka images. */
import { brokerKeys } from '../broker-config';
import { baseKeyOfListenerKey } from '../listener-keys';
import { apache } from './apache';
import { withBaseFiles } from './base-files';
import { bitnami } from './bitnami';
import { confluent } from './confluent';
import { confluentLocalDefaults } from './confluent-local';
import { createdTopics, type TopicSpecs } from './created-topics';
import { type DataLocation, hasData, locateData, storedNodeId } from './data-location';
import { debezium } from './debezium';
import { emptyVariablesOf, ignoredVariables } from './ignored-variables';
import { type DialectName, dialectOf, earlierDialectOf, suitsDebezium, suitsTwoImages } from './image-choice';
import { retentionToKeep, withLongerRetention } from './longer-retention';
import { withSecurityVariables } from './security-variables';
import { expectedId, otherBrokers } from './several-brokers';
import { defaultRoleOf, nodeIdIn, unusedVariables, withDebeziumVariables } from './single-image-variables';
import { withStagedUsers } from './staged-users';
import { LOGIN_FILE, loginFileOf } from './users';
import { type ContainerSources, type Dialect, type ImageSettings, variableFor } from './variables';
import { wurstmeister } from './wurstmeister';

export const dialects = { apache, confluent, bitnami, wurstmeister, debezium } as const satisfies Record<
  DialectName,
  Dialect
>;

export const isDialect = (name: string): name is DialectName => Object.hasOwn(dialects, name);

/**
 * An empty file in a store whose cluster was founded with today's reading of its variables. It has no records that an
 * earlier reading would keep. Earlier releases ignore the hidden files of this folder.
 */
export const READING_MARK = 'states/.variables-0.6';

export interface Environment extends ImageSettings {
  readonly dialect: DialectName;
  readonly topics: TopicSpecs | null;
  /** The directory is new. See `READING_MARK`. */
  readonly needsMark: boolean;
  /** See `BrokerConfigInput`. */
  readonly emptyVariables: ReadonlyMap<string, string>;
  /**
   * Rewrites a message about settings to name the variables that set them, or could set them.
   * @param others  Settings from another source, which keep their names.
   */
  named(message: string, others?: ReadonlyMap<string, string>): string;
}

/** The settings as one image reads them. */
interface Reading extends ImageSettings {
  readonly dialect: DialectName;
}

/**
 * @param name  null: detected from the variables.
 * @param ownDirectory  The data directory that the command line names.
 */
export function readEnvironment(
  sources: ContainerSources,
  name: DialectName | null,
  ownDirectory?: string,
): Environment {
  const dialect = name ?? dialectOf(sources);
  const mayBeDebezium = dialect === 'debezium' || (name === null && suitsDebezium(sources, dialect));
  const plain = readAs(dialect, sources);
  const guessed = name === null && suitsTwoImages(sources) ? withLongerRetention(plain, sources) : plain;
  const read = withDefaults(mayBeDebezium ? withDebeziumVariables(guessed, sources) : guessed, dialect);
  const earlierDialect = name ?? earlierDialectOf(sources);
  const earlier = earlierDialect === dialect ? null : readAs(earlierDialect, { ...sources, run: () => '' });
  const location =
    ownDirectory === undefined
      ? locationOf(sources, plain, earlier, expectedId(read))
      : { directory: ownDirectory, warnings: [] };
  const { directory } = location;
  // The directory of `--nodes` has one for each node.
  const isUsed = hasData(sources, directory) || hasData(sources, `${directory}/0`);
  const image = withStoredId(read, storedNodeId(sources, directory), [plain, earlier]);
  const settings = new Map(image.settings);
  const isMarked = [directory, `${directory}/0`].some(
    (one) => sources.file(`${sources.storeOf?.(one) ?? one}/${READING_MARK}`) !== null,
  );
  const kept = earlier === null || isMarked ? [] : keepRetention(settings, plain, earlier, isUsed);
  if (directory !== settings.get('log.dir')) settings.set('log.dirs', directory);
  // As in all images, the id applies only to a new directory; an existing one keeps its id.
  if (isUsed) settings.delete('cluster.id');
  const cluster = otherBrokers(image, sources, directory, dialect === 'apache' || dialect === 'confluent');
  for (const [key, value] of cluster.settings) settings.set(key, value);
  const named: Environment['named'] = (message, others) =>
    inVariables(message, dialects[dialect], image, others ?? new Map());
  const ignored = ignoredVariables(read, sources, dialect, dialects[dialect].prefix);
  const { topics, warnings: ofTopics } = createdTopics(sources, mayBeDebezium);
  const aboutSettings = [
    ...unusedVariables(read, sources, dialect),
    ...location.warnings,
    ...cluster.warnings,
  ];
  return {
    ...image,
    settings,
    dialect,
    topics,
    needsMark: !isUsed,
    emptyVariables: emptyVariablesOf(sources),
    named,
    unknown: ignored.unknown,
    warnings: [
      ...image.warnings,
      ...ignored.warnings,
      ...ofTopics,
      ...kept,
      ...aboutSettings.map((line) => named(line)),
    ],
    problems: [...image.problems, ...cluster.problems.map((line) => named(line))],
  };
}

function readAs(dialect: DialectName, sources: ContainerSources): Reading {
  const own = withSecurityVariables(withLoginFile(dialects[dialect].read(sources), sources), sources);
  return { ...withStagedUsers(withBaseFiles(own, dialects[dialect], sources), sources), dialect };
}

function withDefaults(image: ImageSettings, dialect: DialectName): ImageSettings {
  const add = (to: ImageSettings, defaults: ReadonlyMap<string, string>): ImageSettings => ({
    ...to,
    settings: new Map([...to.settings, ...defaults]),
  });
  const local =
    dialect === 'apache' || dialect === 'confluent'
      ? add(image, confluentLocalDefaults(image.settings))
      : image;
  const isDebezium =
    dialect === 'debezium' ||
    [...image.variableOf.values()].some((name) => /^(?:NODE|BROKER)_(?:ID|ROLE)$/.test(name));
  return isDebezium ? add(local, defaultRoleOf(local)) : local;
}

function locationOf(
  sources: ContainerSources,
  own: Reading,
  earlier: Reading | null,
  nodeId: number | null,
): DataLocation {
  const directoryOf = ({ settings }: Reading): string | null =>
    settings.get('log.dirs') ?? settings.get('log.dir') ?? null;
  return locateData(sources, {
    configured: directoryOf(own),
    earlier: earlier && directoryOf(earlier),
    own: dialects[own.dialect].volumes,
    ofEarlier: earlier && dialects[earlier.dialect].volumes,
    // The volume at /kafka/data is more specific than one at /kafka.
    all: [debezium, bitnami, wurstmeister, apache].flatMap(({ volumes }) => volumes),
    hasUsedCommon: own.dialect === 'debezium' || own.dialect === 'confluent',
    nodeId,
  });
}

/** A directory keeps the id that another reading of the same variables has given it. Any other conflict fails the start. */
function withStoredId(
  image: ImageSettings,
  storedId: number | null,
  readings: readonly (Reading | null)[],
): ImageSettings {
  const idOf = ({ settings }: ImageSettings): number => Number(nodeIdIn(settings) ?? 1);
  const former = readings.find((one) => one !== null && idOf(one) === storedId);
  if (!former || idOf(image) === storedId) return image;
  const [settings, variableOf] = [new Map(image.settings), new Map(image.variableOf)];
  const variable = variableOf.get('node.id') ?? variableOf.get('broker.id');
  for (const key of ['node.id', 'broker.id']) {
    variableOf.delete(key);
    settings.delete(key);
    if (former.settings.has(key)) settings.set(key, String(storedId));
  }
  const warning = `The broker keeps the id ${storedId} of its data directory. ${variable ?? 'The default id'} applies only to a new directory`;
  return { ...image, settings, variableOf, warnings: [...image.warnings, warning] };
}

/** Changes `settings` if the directory is in use. Returns warnings. */
function keepRetention(
  settings: Map<string, string>,
  own: Reading,
  earlier: Reading,
  isUsed: boolean,
): readonly string[] {
  const changes = [...retentionToKeep(settings, earlier.settings)];
  if (changes.length === 0) return [];
  for (const [key, value] of isUsed ? changes : [])
    if (value === null) settings.delete(key);
    else settings.set(key, value);
  const variables = changes.flatMap(([key]) =>
    [earlier, own].flatMap((one) => one.variableOf.get(key) ?? []),
  );
  const values = changes.flatMap(([key, value]) => (value === null ? [] : `${key}=${value}`));
  return [
    `Releases before 0.6.0 took these variables for the ${earlier.dialect} image, and read ${[...new Set(variables)].join(', ') || 'the retention'} differently. ` +
      `So that an upgrade deletes nothing, the broker uses ${values.join(', ')} ${isUsed ? 'on this existing directory' : 'from its next start if other nodes vote in its cluster'}. ` +
      `To avoid that, remove the variables of the ${earlier.dialect} image, or pass --env ${own.dialect}`,
  ];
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
