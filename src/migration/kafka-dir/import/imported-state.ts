/** What an import has read, reduced to values that stay equal when Kafka runs without a change by any client. */
import { createHash } from 'node:crypto';
import { ResourceType } from '../../../config/config-entry';
import { encodeMetadataRecord } from '../../../metadata/records';
import { isInternalTopicName } from '../../../metadata/topic-names';
import type { GroupOffset } from '../groups';
import type { KraftMetadata } from '../kraft-metadata';
import { SECURITY_NOUNS } from '../summary';

export interface ImportedLog {
  readonly startOffset: number;
  readonly endOffset: number;
  /** Only for a partition of `__consumer_offsets`. */
  readonly offsetsDigest?: string;
}

export interface ImportedState {
  /** By partition name. */
  readonly logs: Readonly<Record<string, ImportedLog>>;
  /** Digests of the metadata, by a description such as `topic orders`. */
  readonly metadata: Readonly<Record<string, string>>;
}

/** Does not depend on the order of the items. Receipts store it, so neither it nor its inputs may change. */
function digestOf(items: readonly unknown[]): string {
  const hash = createHash('sha256');
  for (const text of items.map((item) => JSON.stringify(item)).sort()) hash.update(text);
  return hash.digest().toString('base64url', 0, 12);
}

export const offsetsDigest = (offsets: readonly GroupOffset[]): string =>
  digestOf(
    offsets.map(({ committed, group, partition, topic }) => [
      group,
      topic,
      partition,
      String(committed.offset),
      committed.metadata,
    ]),
  );

export function metadataDigests({ configs, security, topics }: KraftMetadata): ImportedState['metadata'] {
  const items = new Map<string, unknown[]>();
  const add = (subject: string, item: unknown): void => {
    if (!items.has(subject)) items.set(subject, []);
    items.get(subject)!.push(item);
  };
  // Kafka creates its internal topics when a client only looks for a coordinator.
  for (const { id, name, partitions } of topics.values())
    if (!isInternalTopicName(name)) add(`topic ${name}`, [id, partitions.size]);
  for (const { name, type, values } of configs.values()) {
    if (type === ResourceType.topic && isInternalTopicName(name)) continue;
    const owner = type === ResourceType.topic ? `topic ${name}` : 'brokers, groups or clients';
    for (const setting of values) add(`the settings of ${owner}`, [type, name, setting]);
  }
  for (const [key, record] of security) {
    // A snapshot may list the parts of a quota's entity in another order than the log.
    const item =
      record.kind === 'quota' ? [key, record.value] : encodeMetadataRecord(record).toString('base64');
    add(`the ${SECURITY_NOUNS[record.kind]}s`, item);
  }
  return Object.fromEntries([...items].map(([subject, list]) => [subject, digestOf(list)]));
}
