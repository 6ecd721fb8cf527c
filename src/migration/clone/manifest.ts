/** `clone.json`, which describes a clone. The batches are beside it, in Kafka's layout: `TOPIC-N/*.log`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkTopicName } from '../../metadata/topic-names';
import { CopyError } from '../common/errors';
import type { SourceGroup } from '../common/groups';

export const MANIFEST_FILE = 'clone.json';
/** Seed data. */
export const SCHEMAS_FILE = 'schemas.jsonl';

export interface ClonedPartition {
  readonly startOffset: number;
  readonly endOffset: number;
  /** Of its segment files, so that a missing one is noticed. */
  readonly sizeBytes: number;
}

export interface ClonedTopic {
  readonly name: string;
  readonly configs: Readonly<Record<string, string>>;
  readonly partitions: readonly ClonedPartition[];
}

export interface Manifest {
  readonly version: 1;
  readonly topics: readonly ClonedTopic[];
  readonly groups: readonly Omit<SourceGroup, 'hasMembers'>[];
}

type Check = (value: unknown) => boolean;
const isText: Check = (value) => typeof value === 'string';
const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isObject: Check = (value) => typeof value === 'object' && value !== null;
const listOf =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check);
const objectOf =
  (fields: Readonly<Record<string, Check>>): Check =>
  (value) =>
    isObject(value) &&
    Object.entries(fields).every(([name, check]) => check((value as Record<string, unknown>)[name]));

const hasFields = objectOf({
  topics: listOf(
    objectOf({
      name: (name) => isText(name) && checkTopicName(name as string) === null,
      configs: (configs) => isObject(configs) && Object.values(configs as object).every(isText),
      partitions: listOf(objectOf({ startOffset: isCount, endOffset: isCount, sizeBytes: isCount })),
    }),
  ),
  groups: listOf(
    objectOf({
      group: isText,
      offsets: listOf(
        objectOf({
          topic: isText,
          partition: isCount,
          offset: isCount,
          metadata: (text) => text === null || isText(text),
        }),
      ),
    }),
  ),
});

/** @throws CopyError */
export function readManifest(folder: string): Manifest {
  const path = join(folder, MANIFEST_FILE);
  let manifest: Manifest | null;
  try {
    manifest = JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new CopyError(
      code === 'ENOENT'
        ? `${folder} is not a finished clone: it has no ${MANIFEST_FILE}`
        : `${path}: ${message}`,
    );
  }
  if (manifest?.version !== 1)
    throw new CopyError(`${path} has version ${manifest?.version}; this release reads version 1`);
  if (!hasFields(manifest)) throw new CopyError(`${path} has a missing or invalid field`);
  return manifest;
}
