/** Replays Kafka's KRaft metadata: the newest snapshot, then the log after it. */
import { readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  array,
  decode,
  decodeControlKey,
  decodeMetadataRecord as decodeKafkaRecord,
  int16,
  int32,
  type MetadataRecord as KafkaRecord,
  message,
  string,
  struct,
  uint16,
  uuid,
} from '../../../protocol';
import {
  baseOffsetOf,
  batchPositions,
  isControl,
  leaderEpochOf,
  nextOffsetOf,
  recordsOf,
} from '../../../protocol/batch';
import { ResourceType } from '../../config/config-entry';
import { resourceKey } from '../../metadata/image';
import { decodeMetadataRecord, type MetadataRecord } from '../../metadata/records';
import { entityKey } from '../../quotas/entity';
import { concerning, KafkaDirectoryError } from './errors';
import { textIfThere } from './files';
import type { PartitionFolder } from './log-directory';
import { readBatches } from './segments';

export interface KraftPartition {
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** Complete replicas outside the ISR (KIP-966). */
  readonly eligible: readonly number[];
  readonly lastKnownEligible: readonly number[];
  readonly leader: number;
  readonly leaderEpoch: number;
}

export interface KraftTopic {
  readonly name: string;
  readonly id: string;
  readonly partitions: Map<number, KraftPartition>;
}

export interface ResourceConfigs {
  readonly type: number;
  readonly name: string;
  readonly values: Map<string, string>;
}

/** Record types without a schema in `protocol/`. */
const Type = { migration: 21, begin: 23, end: 24, abort: 25 } as const;
/** Registration of nodes, fencing of brokers, no-ops, and clearing of ELRs. */
const SKIPPED_TYPES: ReadonlySet<number> = new Set([0, 1, 7, 8, 17, 20, 27, 28, 29]);
/** The states of a migration from ZooKeeper in which ZooKeeper may have newer metadata. */
const MIGRATING_STATES: readonly number[] = [1, 2];
const PREFIX_BYTES = 3;
const NO_LEADER_CHANGE = -2;
/** The snapshot at offset 0 comes from formatting; the first controller copies its records to the log. */
const SNAPSHOT = /^(?!0{20})\d{20}-\d{10}\.checkpoint$/;
const ControlType = { snapshotFooter: 4, voters: 6 } as const;

/** The controllers of a dynamic quorum (KIP-853). */
const VotersRecord = message({
  name: 'VotersRecord',
  versions: [0, 0],
  flexibleFrom: 0,
  fields: {
    version: int16,
    voters: array(
      struct({
        voterId: int32,
        voterDirectoryId: uuid,
        endpoints: array(struct({ name: string, host: string, port: uint16 })),
        kRaftVersionFeature: struct({ minSupportedVersion: int16, maxSupportedVersion: int16 }),
      }),
    ),
  },
});

export class KraftMetadata {
  /** By id. */
  readonly topics = new Map<string, KraftTopic>();
  /** By `resourceKey`. */
  readonly configs = new Map<string, ResourceConfigs>();
  /** The current ACLs, SCRAM credentials, quotas and delegation tokens. */
  readonly security = new Map<string, MetadataRecord>();
  /** The voters of the quorum; empty if they are not known. */
  controllerIds: readonly number[] = [];
  nextProducerId = 0;
  endOffset = 0;
  /** The leader epoch of the last record. */
  epoch = -1;
  isMigrating = false;
  /** The records of an open metadata transaction (KIP-868), which count only when it ends. */
  #pending: { readonly value: Buffer; readonly offset: number }[] | null = null;

  /** @throws KafkaDirectoryError */
  static read(folder: PartitionFolder, warn: (message: string) => void): Promise<KraftMetadata> {
    return concerning(folder.path, async () => {
      const metadata = new KraftMetadata();
      // A static quorum is listed here, and a dynamic one in the log.
      const state = (await textIfThere(join(folder.path, 'quorum-state'))) ?? '';
      metadata.controllerIds = [...state.matchAll(/"voterId":(\d+)/g)].map((match) => Number(match[1]));
      await metadata.#readSnapshot(folder.path);
      await metadata.#readLog(folder, (message) => warn(`${folder.path}: ${message}`));
      return metadata;
    });
  }

  async #readSnapshot(folder: string): Promise<void> {
    const name = (await readdir(folder)).sort().findLast((each) => SNAPSHOT.test(each));
    if (name === undefined) return;
    const path = join(folder, name);
    const file = { path, baseOffset: 0, sizeBytes: (await stat(path)).size };
    let hasFooter = false;
    for await (const { batches } of readBatches([file])) {
      for (const at of batchPositions(batches)) {
        hasFooter = controlRecords(batches, at).at(-1)?.type === ControlType.snapshotFooter;
        this.#replayBatch(batches, at, 0);
      }
    }
    if (!hasFooter) throw new KafkaDirectoryError(`the snapshot ${basename(path)} is incomplete`);
    this.endOffset = Number(name.slice(0, 20));
    this.epoch = Number(name.slice(21, 31));
  }

  async #readLog({ segments }: PartitionFolder, onTornTail: (message: string) => void): Promise<void> {
    const needed = segments.filter((_, at) => (segments[at + 1]?.baseOffset ?? Infinity) > this.endOffset);
    const checkFollows = (offset: number): void => {
      if (offset > this.endOffset)
        throw new KafkaDirectoryError(`offsets ${this.endOffset} to ${offset - 1} are missing`);
    };
    for await (const { batches } of readBatches(needed, { onTornTail })) {
      for (const at of batchPositions(batches)) {
        if (nextOffsetOf(batches, at) <= this.endOffset) continue;
        checkFollows(baseOffsetOf(batches, at));
        this.#replayBatch(batches, at, this.endOffset);
        this.endOffset = nextOffsetOf(batches, at);
        this.epoch = leaderEpochOf(batches, at);
      }
    }
    checkFollows(needed.at(-1)?.baseOffset ?? 0);
  }

  #replayBatch(batches: Buffer, at: number, fromOffset: number): void {
    for (const { type, value } of controlRecords(batches, at)) {
      if (type !== ControlType.voters || value === null) continue;
      this.controllerIds = decode(VotersRecord, 0, value, 0).voters.map(({ voterId }) => voterId);
    }
    if (isControl(batches, at)) return;
    for (const { offset, value } of recordsOf(batches, at)) {
      if (offset < fromOffset) continue;
      if (value === null || value.length < PREFIX_BYTES)
        throw new KafkaDirectoryError(`the record at offset ${offset} is not a metadata record`);
      const type = value[1]!;
      if (SKIPPED_TYPES.has(type)) continue;
      if (type === Type.begin) this.#pending = [];
      else if (type === Type.end || type === Type.abort) {
        for (const record of type === Type.end ? (this.#pending ?? []) : [])
          this.#replay(record.value, record.offset);
        this.#pending = null;
      } else if (this.#pending !== null) this.#pending.push({ value: Buffer.from(value), offset });
      else this.#replay(value, offset);
    }
  }

  #replay(value: Buffer, offset: number): void {
    if (value[1] === Type.migration) {
      this.isMigrating = MIGRATING_STATES.includes(value[PREFIX_BYTES]!);
      return;
    }
    const record = decodeKafkaRecord(value);
    switch (record.name) {
      case 'TopicRecord': {
        const { name, topicId: id } = record.value;
        this.topics.set(id, { name, id, partitions: new Map() });
        return;
      }
      case 'RemoveTopicRecord':
        this.configs.delete(resourceKey(ResourceType.topic, this.#topic(record.value.topicId, offset).name));
        this.topics.delete(record.value.topicId);
        return;
      case 'PartitionRecord':
      case 'PartitionChangeRecord':
        this.#replayPartition(record, offset);
        return;
      case 'ConfigRecord': {
        const { name, resourceName, resourceType, value: text } = record.value;
        const key = resourceKey(resourceType, resourceName);
        const configs = this.configs.get(key) ?? {
          type: resourceType,
          name: resourceName,
          values: new Map(),
        };
        if (text === null) configs.values.delete(name);
        else configs.values.set(name, text);
        this.configs.set(key, configs);
        return;
      }
      case 'ProducerIdsRecord':
        this.nextProducerId = Number(record.value.nextProducerId);
        return;
      case 'FeatureLevelRecord':
        return;
      default:
        this.#replaySecurity(decodeMetadataRecord(value, offset));
    }
  }

  #replayPartition(
    { name, value }: Extract<KafkaRecord, { name: 'PartitionRecord' | 'PartitionChangeRecord' }>,
    offset: number,
  ): void {
    const { partitions } = this.#topic(value.topicId, offset);
    const before = name === 'PartitionRecord' ? null : partitions.get(value.partitionId);
    if (before === undefined)
      throw new KafkaDirectoryError(`the record at offset ${offset} changes an unknown partition`);
    const isLeaderKept = before !== null && value.leader === NO_LEADER_CHANGE;
    partitions.set(value.partitionId, {
      replicas: value.replicas ?? before!.replicas,
      isr: value.isr ?? before!.isr,
      eligible: value.eligibleLeaderReplicas ?? before?.eligible ?? [],
      lastKnownEligible: value.lastKnownElr ?? before?.lastKnownEligible ?? [],
      leader: isLeaderKept ? before.leader : value.leader,
      leaderEpoch:
        name === 'PartitionRecord' ? value.leaderEpoch : before!.leaderEpoch + (isLeaderKept ? 0 : 1),
    });
  }

  #replaySecurity(record: MetadataRecord): void {
    const put = (key: string, isRemoval: boolean): void => {
      if (isRemoval) this.security.delete(key);
      else this.security.set(key, record);
    };
    if (record.kind === 'acl') put(`acl ${record.acl.id}`, false);
    else if (record.kind === 'remove-acl') put(`acl ${record.id}`, true);
    else if (record.kind === 'token') put(`token ${record.token.id}`, false);
    else if (record.kind === 'remove-token') put(`token ${record.id}`, true);
    else if (record.kind === 'quota')
      put(`quota ${record.name} ${entityKey(record.entity)}`, record.value === null);
    else if (record.kind === 'scram-credential' || record.kind === 'remove-scram-credential')
      put(`user ${record.mechanism} ${record.user}`, record.kind !== 'scram-credential');
  }

  #topic(id: string, offset: number): KraftTopic {
    const topic = this.topics.get(id);
    if (topic === undefined)
      throw new KafkaDirectoryError(`the record at offset ${offset} names the unknown topic id ${id}`);
    return topic;
  }
}

/** Empty for a batch of other records. */
function controlRecords(batches: Buffer, at: number): readonly { type: number; value: Buffer | null }[] {
  const records = isControl(batches, at) ? [...recordsOf(batches, at)] : [];
  return records.map(({ key, value }) => ({ type: key === null ? -1 : decodeControlKey(key), value }));
}
