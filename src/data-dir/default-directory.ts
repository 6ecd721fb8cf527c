/** The data directory of a properties file: its default, and names that its author cannot have meant. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listElements } from '../config/keys';
import { storeDirectory } from './location';

export const DEFAULT_DIRECTORY = './data';
/** Kafka's default, which the system may empty at any time. */
export const KAFKA_DIRECTORY = '/tmp/kafka-logs';

const MOUNTS = '/proc/self/mountinfo';

/** Images have a directory at every possible mount point, so only the system knows whether a volume is mounted. */
export const isVolume = (path: string): boolean =>
  existsSync(MOUNTS) &&
  readFileSync(MOUNTS, 'utf8')
    .split('\n')
    .some((line) => line.split(' ')[4] === path);

/** For a file without `log.dirs`. Kafka's default applies only if it has data, was formatted, or is a volume. */
export function defaultDirectory(own = DEFAULT_DIRECTORY, ofKafka = KAFKA_DIRECTORY): string {
  const used = [ofKafka, own].find((directory) => existsSync(join(storeDirectory(directory), 'identity')));
  // Kafka writes this file before any data.
  return used ?? (existsSync(join(ofKafka, 'meta.properties')) || isVolume(ofKafka) ? ofKafka : own);
}

/**
 * Properties files and lists of variables keep quotes and comments in a value, so the broker would create a directory of
 * that name, outside the volume.
 *
 * @returns The error; null if the value is plausible, or its directories exist.
 */
export function misreadDirectory(key: string, value: string): string | null {
  const hasQuotes = listElements(value).some((path) =>
    /^["'`\u201c\u201d\u201e\u2018\u2019]|["`\u201c\u201d\u2018\u2019']$/.test(path),
  );
  const hasComment = /\s(?:[#;!]|\/\/)/.test(value) || value.startsWith('#');
  if (!(hasQuotes || hasComment) || listElements(value).every((path) => existsSync(path))) return null;
  const [what, them] = hasComment ? ['comment', 'it'] : ['quotes', 'them'];
  return `${key}=${value}: the ${what} would be part of the directory's name. Remove ${them}. If you do mean that name, create the directory first`;
}
