/** What a start script has prepared for the broker's first start, with `kafka-storage` or `kafka-configs --zookeeper`. */
import { SAMPLE_FILE } from './base-files';
import { type ContainerSources, type ImageSettings, propertiesAt } from './variables';

/** One user per line, in the syntax of `initial.scram.users`. The image has this file, empty. */
export const STAGED_USERS_FILE = '/etc/kafka/docker/initial-users';

export const USERS_KEY = 'initial.scram.users';

/** The data directory in the sample files, which stand where the original images have one of the defaults below. */
const SAMPLE_DIRECTORY = '/var/lib/kafka/data';

/** The default data directories of Apache's and Bitnami's images. */
const OTHER_DEFAULTS: readonly string[] = [
  '/tmp/kraft-combined-logs',
  '/tmp/kafka-logs',
  '/bitnami/kafka/data',
];

export function withStagedUsers(image: ImageSettings, { file }: ContainerSources): ImageSettings {
  const lines = Buffer.from(file(STAGED_USERS_FILE) ?? [])
    .toString()
    .split('\n');
  return withUsers(image, lines);
}

/**
 * Adds the first users, features and voters of `kafka-storage format`. If nothing names the data directory, a script
 * formats the default one of its image, which need not be the one that the broker uses. Nor need the directory of an
 * unedited sample file.
 */
export function withFormatted(
  image: ImageSettings,
  directory: string,
  sources: ContainerSources,
): ImageSettings {
  const isNamed = image.variableOf.has('log.dirs') || image.variableOf.has('log.dir');
  const defaults = [
    ...(OTHER_DEFAULTS.includes(directory) ? [SAMPLE_DIRECTORY] : []),
    ...(isNamed ? [] : OTHER_DEFAULTS),
  ];
  const formatted = [directory, ...(isInImage(sources) ? defaults : [])]
    .map((one) => initialSettingsIn(one, sources))
    .find((settings) => settings.size > 0);
  if (formatted === undefined) return image;
  const others = [...formatted].filter(([key]) => key !== USERS_KEY);
  const settings = new Map([...others, ...image.settings]);
  return withUsers({ ...image, settings }, formatted.get(USERS_KEY)?.split(';') ?? []);
}

/** Elsewhere those directories may belong to another broker. */
const isInImage = ({ file }: ContainerSources): boolean => file(SAMPLE_FILE) !== null;

function initialSettingsIn(directory: string, sources: ContainerSources): ReadonlyMap<string, string> {
  try {
    const values = propertiesAt(sources, `${directory}/meta.properties`)?.values ?? [];
    return new Map([...values].filter(([key]) => key.startsWith('initial.')));
  } catch {
    // If the broker needs this directory, it reports the error when it opens it.
    return new Map();
  }
}

function withUsers(image: ImageSettings, added: readonly string[]): ImageSettings {
  if (added.every((user) => user === '')) return image;
  const users = joinUsers(image.settings.get(USERS_KEY) ?? '', added.join(';'));
  return { ...image, settings: new Map([...image.settings, [USERS_KEY, users]]) };
}

/** Joins values of `initial.scram.users`. The last password of a user and mechanism wins. */
export function joinUsers(...lists: readonly string[]): string {
  const all = lists.flatMap((list) => list.split(';')).filter((user) => user !== '');
  return [...new Map(all.map((user) => [user.split(',')[0], user])).values()].join(';');
}
