/** The ids of the topics with unlimited retention that the size cap has had to shorten. Its magic is "PYSZ". */
import type { Disk, Done } from '../disk/disk';
import { type JsonFile, readJsonFile, writeJsonFile } from './json-file';

const FILE: JsonFile = { path: 'size-cap', magic: 0x5a53_5950, version: 1 };

/** The list is empty if the file is missing or cannot be read. */
export function readShortenedTopicIds(disk: Disk, done: (topicIds: readonly string[]) => void): void {
  readJsonFile<{ topicIds: string[] }>(disk, FILE, (value) => done(value?.topicIds ?? []));
}

export function writeShortenedTopicIds(disk: Disk, topicIds: readonly string[], done: Done): void {
  writeJsonFile(disk, FILE, { topicIds }, done);
}
