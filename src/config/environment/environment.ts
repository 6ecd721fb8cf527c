/** Reads broker settings from a container's environment, following the conventions of the public Kafka images. */
import { brokerKeys } from '../broker-config';
import { baseKeyOfListenerKey } from '../listener-keys';
import { VOTERS } from '../other-brokers';
import { apache } from './apache';
import { withBaseFiles } from './base-files';
import { bitnami } from './bitnami';
import { confluent } from './confluent';
import { confluentLocalDefaults } from './confluent-local';
import { createdTopics, type TopicSpecs } from './created-topics';
import { type DataLocation, hasData, locateData, storedNodeId, withEditedDirectory } from './data-location';
import { debezium } from './debezium';
import { generatedFile, withGeneratedFile } from './generated-file';
import { emptyVariablesOf, ignoredVariables, realSettingOf } from './ignored-variables';
import { type DialectName, dialectOf, rivalsOf, suitsDebezium } from './image-choice';
import { withLongerRetention } from './longer-retention';
import { withSecurityVariables } from './security-variables';
import { expectedId, otherBrokers } from './several-brokers';
import { defaultRoleOf, nodeIdIn, unusedVariables, withDebeziumVariables } from './single-image-variables';
import { withFormatted, withStagedUsers } from './staged-users';
import { LOGIN_FILE, loginFileOf } from './users';
import {
  type ContainerSources,
  type Dialect,
  type ImageSettings,
  settingsOf,
  variableFor,
} from './variables';
import { wurstmeister } from './wurstmeister';

export const dialects = { apache, confluent, bitnami, wurstmeister, debezium } as const satisfies Record<
  DialectName,
  Dialect
>;

const PREFIXES: readonly string[] = [apache.prefix, bitnami.prefix];

export const isDialect = (name: string): name is DialectName => Object.hasOwn(dialects, name);

export interface Environment extends ImageSettings {
  readonly dialect: DialectName;
  readonly topics: TopicSpecs | null;
  readonly derivedVoters: string | undefined;
  /** See `BrokerConfigInput`. */
  readonly emptyVariables: ReadonlyMap<string, string>;
  /** See `BrokerConfigInput`. */
  readonly unknownVariables: ReadonlyMap<string, string>;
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
  const rivals = (name === null ? rivalsOf(sources, dialect) : []).map((rival) =>
    readAs(rival, { ...sources, run: () => '' }),
  );
  const spellings = (name === null ? PREFIXES : []).map((prefix) => settingsOf(sources.variables, prefix));
  const guessed = withLongerRetention(plain, [...spellings, ...rivals], dialect);
  const read = withDefaults(mayBeDebezium ? withDebeziumVariables(guessed, sources) : guessed, dialect);
  const generated = generatedFile(sources);
  const location =
    ownDirectory === undefined
      ? withEditedDirectory(
          locationOf(sources, plain, rivals, spellings, expectedId(read)),
          generated?.values,
          sources,
        )
      : { directory: ownDirectory, warnings: [] };
  const { directory } = location;
  // The directory of `--nodes` has one for each node.
  const isUsed = hasData(sources, directory) || hasData(sources, `${directory}/0`);
  const edited = withGeneratedFile(
    withStoredId(read, storedNodeId(sources, directory), [plain, ...rivals]),
    generated,
  );
  const image = withStagedUsers(withFormatted(edited, directory, sources), sources);
  const settings = new Map(image.settings);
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
    derivedVoters: cluster.settings.get(VOTERS),
    emptyVariables: emptyVariablesOf(sources),
    unknownVariables: new Map(
      [...sources.variables].filter(([one]) => ignored.unknown.includes(one) && realSettingOf(one) === null),
    ),
    named,
    unknown: ignored.unknown,
    warnings: [
      ...image.warnings,
      ...ignored.warnings,
      ...ofTopics,
      ...aboutSettings.map((line) => named(line)),
    ],
    problems: [...image.problems, ...cluster.problems.map((line) => named(line))],
  };
}

function readAs(dialect: DialectName, sources: ContainerSources): Reading {
  const own = withSecurityVariables(withLoginFile(dialects[dialect].read(sources), sources), sources);
  return { ...withBaseFiles(own, dialects[dialect], sources), dialect };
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
  rivals: readonly Reading[],
  spellings: readonly Pick<ImageSettings, 'settings'>[],
  nodeId: number | null,
): DataLocation {
  const directoryOf = ({ settings }: Pick<ImageSettings, 'settings'>): string | null =>
    settings.get('log.dirs') ?? settings.get('log.dir') ?? null;
  return locateData(sources, {
    configured: directoryOf(own),
    otherwiseNamed: spellings.flatMap((one) => directoryOf(one) ?? []),
    own: dialects[own.dialect].volumes,
    rivals: rivals.map((one) => ({ configured: directoryOf(one), volumes: dialects[one.dialect].volumes })),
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
  readings: readonly Reading[],
): ImageSettings {
  const idOf = ({ settings }: ImageSettings): number => Number(nodeIdIn(settings) ?? 1);
  const former = readings.find((one) => idOf(one) === storedId);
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

/** Matches setting names such as `log.dirs`. Only one relevant name has no dot. `--override` takes no variable. */
const settingPattern =
  /(?:configuration )?(?<![\w.:/@-]|--override '?)([a-z]\w*(?:[.-]\w+)+|listeners)(?![\w-]|\.\w|:\d)/g;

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
