/**
 * Committed offsets by group, topic and partition. Most groups of an old broker are no longer used, so the offsets
 * of those that have not committed recently are packed into one string each.
 */
import { flatStringBytes, MAP_SLOT_BYTES, stringBytes } from '../../config/memory-estimate';
import { Multimap } from '../multimap';
import type { CommittedOffset } from './offset-records';
import type { CommitOffsets } from './types';

export type TopicOffsets = ReadonlyMap<number, CommittedOffset>;
export type GroupOffsets = ReadonlyMap<string, TopicOffsets>;
type Topics = Map<string, Map<number, CommittedOffset>>;

interface Unpacked {
  readonly groupId: string;
  readonly topics: Topics;
  sizeBytes: number;
}

/** A larger group is never packed, because reading one of its offsets would take too long. */
const PACKABLE_BYTES_MAX = 64 << 10;

/** Estimated size of a nested map, including its key in the parent map. */
const mapBytes = (key: string): number => 240 + stringBytes(key);
const offsetBytes = (metadata: string | undefined): number =>
  metadata === undefined ? 0 : 130 + stringBytes(metadata);
/** Includes the entries in the index by topic. */
const packedBytes = (packed: string, { size }: GroupOffsets): number =>
  flatStringBytes(packed) + MAP_SLOT_BYTES * (1 + size);

/** The topic id is left out if it is that of the previous row. */
type Row = [
  partition: number,
  offset: number,
  leaderEpoch: number,
  metadata: string,
  commitTimestampMs: number,
  expireTimestampMs: number,
  recordOffset: number,
  topicId?: string,
];

function pack(topics: GroupOffsets): string {
  let topicId: string | undefined;
  const rowOf = ([partition, one]: [number, CommittedOffset]): Row => {
    const { offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs, recordOffset } = one;
    const row: Row = [
      partition,
      offset,
      leaderEpoch,
      metadata,
      commitTimestampMs,
      expireTimestampMs,
      recordOffset,
    ];
    if (one.topicId !== topicId) row.push(one.topicId);
    topicId = one.topicId;
    return row;
  };
  const text = JSON.stringify(
    Array.from(topics, ([topic, partitions]) => [topic, Array.from(partitions, rowOf)]),
  );
  // V8 builds the text from pieces, which take more memory than a copy.
  return Buffer.from(text).toString();
}

function unpack(packed: string): Topics {
  const topics: Topics = new Map();
  let topicId = '';
  for (const [topic, rows] of JSON.parse(packed) as [string, Row[]][]) {
    const partitions = new Map<number, CommittedOffset>();
    for (const row of rows) {
      const [partition, offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs, recordOffset] =
        row;
      topicId = row[7] ?? topicId;
      partitions.set(partition, {
        topicId,
        offset,
        leaderEpoch,
        metadata,
        commitTimestampMs,
        expireTimestampMs,
        recordOffset,
      });
    }
    topics.set(topic, partitions);
  }
  return topics;
}

/** Contains no empty maps. */
export class OffsetStore {
  readonly #groups = new Map<string, Unpacked | string>();
  readonly #groupIdsByTopic = new Multimap();
  /** The groups that will be packed, in the order in which they were unpacked. */
  readonly #recent = new Set<Unpacked>();
  readonly #recentBytesMax: number;
  #recentBytes = 0;
  #sizeBytes = 0;

  /** @param recentBytesMax  The memory for groups that could be packed but are not. */
  constructor(recentBytesMax: number) {
    this.#recentBytesMax = recentBytesMax;
  }

  /** Estimated memory use. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The result may not reflect later changes. */
  group(groupId: string): GroupOffsets | undefined {
    const group = this.#groups.get(groupId);
    return typeof group === 'string' ? unpack(group) : group?.topics;
  }

  *groups(): Generator<readonly [string, GroupOffsets]> {
    for (const groupId of this.#groups.keys()) yield [groupId, this.group(groupId)!];
  }

  /** The groups that have committed an offset for this topic. */
  groupIdsOf(topic: string): Iterable<string> {
    return this.#groupIdsByTopic.get(topic);
  }

  put(groupId: string, topic: string, partition: number, committed: CommittedOffset): void {
    const known = this.#groups.get(groupId);
    const group = typeof known === 'object' ? known : this.#open(groupId, known);
    let partitions = group.topics.get(topic);
    if (partitions === undefined) {
      partitions = new Map();
      group.topics.set(topic, partitions);
      this.#groupIdsByTopic.add(topic, group.groupId);
      this.#resize(group, mapBytes(topic));
    }
    const previous = partitions.get(partition)?.metadata;
    if (previous !== committed.metadata)
      this.#resize(group, offsetBytes(committed.metadata) - offsetBytes(previous));
    partitions.set(partition, sharingId(committed, partitions));
  }

  remove(groupId: string, topic: string, partition: number): void {
    const known = this.#groups.get(groupId);
    if (known === undefined) return;
    const group = typeof known === 'object' ? known : this.#open(groupId, known);
    const partitions = group.topics.get(topic);
    if (partitions === undefined) return;
    this.#resize(group, -offsetBytes(partitions.get(partition)?.metadata));
    partitions.delete(partition);
    if (partitions.size > 0) return;
    group.topics.delete(topic);
    this.#groupIdsByTopic.delete(topic, groupId);
    this.#resize(group, -mapBytes(topic));
    if (group.topics.size > 0) return;
    this.#close(group);
    this.#groups.delete(groupId);
  }

  clear(): void {
    this.#groups.clear();
    this.#groupIdsByTopic.clear();
    this.#recent.clear();
    this.#sizeBytes = this.#recentBytes = 0;
  }

  /** Upper bound on how much a commit grows the store. 0 if it replaces offsets with as much metadata. */
  growthBytes({ groupId, topics }: CommitOffsets): number {
    const known = this.group(groupId);
    let bytes = known === undefined ? mapBytes(groupId) : 0;
    for (const { name, partitions } of topics) {
      const offsets = known?.get(name);
      if (offsets === undefined) bytes += mapBytes(name);
      for (const { committedMetadata, partitionIndex } of partitions)
        bytes += Math.max(
          0,
          offsetBytes(committedMetadata ?? '') - offsetBytes(offsets?.get(partitionIndex)?.metadata),
        );
    }
    return bytes;
  }

  /** Makes a new or packed group changeable, after packing others to make room for it. */
  #open(groupId: string, packed: string | undefined): Unpacked {
    for (const oldest of this.#recent) {
      if (this.#recentBytes <= this.#recentBytesMax) break;
      const text = pack(oldest.topics);
      this.#close(oldest);
      this.#groups.set(oldest.groupId, text);
      this.#sizeBytes += packedBytes(text, oldest.topics);
    }
    const topics: Topics = packed === undefined ? new Map() : unpack(packed);
    if (packed !== undefined) this.#sizeBytes -= packedBytes(packed, topics);
    let bytes = mapBytes(groupId);
    for (const [topic, partitions] of topics) {
      bytes += mapBytes(topic);
      for (const { metadata } of partitions.values()) bytes += offsetBytes(metadata);
    }
    const group = { groupId, topics, sizeBytes: 0 };
    this.#groups.set(groupId, group);
    this.#recent.add(group);
    this.#resize(group, bytes);
    return group;
  }

  #close(group: Unpacked): void {
    this.#resize(group, -group.sizeBytes);
    this.#recent.delete(group);
  }

  #resize(group: Unpacked, addedBytes: number): void {
    group.sizeBytes += addedBytes;
    this.#sizeBytes += addedBytes;
    if (!this.#recent.has(group)) return;
    this.#recentBytes += addedBytes;
    if (group.sizeBytes <= PACKABLE_BYTES_MAX) return;
    this.#recent.delete(group);
    this.#recentBytes -= group.sizeBytes;
  }
}

/** Records have separate copies of the topic id; the partitions of a topic share one. */
function sharingId(committed: CommittedOffset, others: TopicOffsets): CommittedOffset {
  const [other] = others.values();
  return other?.topicId === committed.topicId
    ? copyOf(committed, other.topicId, committed.recordOffset)
    : committed;
}

/** Field by field, because a spread takes several times as long. */
export function copyOf(
  from: Omit<CommittedOffset, 'recordOffset'>,
  topicId: string,
  recordOffset: number,
): CommittedOffset {
  const { offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs } = from;
  return { topicId, offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs, recordOffset };
}
