/**
 * Keeps the metadata log bounded: the controller writes the whole state again as one batch, and moves the
 * start of the log to it. Snapshots therefore need no files, format or transfer of their own. Each begins a segment on every
 * replica, so the records before it are erased like those of a topic. That is also how removed secrets leave the disks.
 */
import { ErrorCode } from '../../../protocol';
import type { Host } from '../../host/host';
import { proposeLogStart } from '../../partition/replica/commands';
import type { PartitionReplica } from '../../partition/replica/partition';
import type { MachineRecord, Runtime } from '../../replicated/machine';
import type { ControllerState } from '../controller/state';
import { encodeMetadataRecord, type MetadataRecord } from '../records';
import { partitionRecord } from '../transitions';
import type { TopicImage } from '../types';
import type { MetadataMachine } from './machine';

type State = Pick<ControllerState, 'deletedEpochs' | 'image' | 'nextProducerId'> & {
  readonly deletedTopics?: Iterable<string>;
};

/** The whole state as records, in an order in which records refer only to earlier ones. */
export function* snapshotRecords(state: State): Generator<MetadataRecord> {
  yield* clusterRecords(state);
  for (const topic of state.image.topicsById.values()) yield* topicRecords(topic);
}

function* clusterRecords(state: State): Generator<MetadataRecord> {
  const { deletedEpochs, deletedTopics = [], image, nextProducerId } = state;
  yield { kind: 'snapshot', deletedEpochs: deletedEpochs.entries(), deletedTopicIds: [...deletedTopics] };
  for (const [name, level] of image.features) yield { kind: 'feature-level', name, level };
  for (const broker of image.nodes.values()) yield { kind: 'register-broker', broker };
  if (image.voterIds !== null) yield { kind: 'voters', nodeIds: image.voterIds };
  for (const { type, name, configs } of image.resources.values()) {
    for (const [key, value] of configs)
      yield { kind: 'resource-config', resourceType: type, resourceName: name, name: key, value };
  }
  for (const { name: user, credentials } of image.users.values()) {
    for (const [mechanism, credential] of credentials)
      yield { kind: 'scram-credential', user, mechanism, credential };
  }
  for (const acl of image.acls.values()) yield { kind: 'acl', acl };
  for (const token of image.tokens.values()) yield { kind: 'token', token };
  for (const { entity, values } of image.quotas.values()) {
    for (const [name, value] of values) yield { kind: 'quota', entity, name, value };
  }
  yield { kind: 'producer-ids', brokerId: -1, brokerEpoch: -1, nextProducerId };
}

function* topicRecords({ configs, id, name, partitions }: TopicImage): Generator<MetadataRecord> {
  yield { kind: 'topic', name, topicId: id };
  for (const [key, value] of configs) yield { kind: 'topic-config', topicName: name, name: key, value };
  for (const partition of partitions) yield partitionRecord(id, partition);
}

const encodeAll = (records: Iterable<MetadataRecord>): readonly MachineRecord[] =>
  Array.from(records, (record) => ({ key: null, value: encodeMetadataRecord(record) }));

type EncodedTopics = Map<TopicImage, readonly MachineRecord[]>;

/** A start replays this many outdated records in a short time. */
const OUTDATED_RECORDS_MAX = 5000;
const RECORDS_PER_TURN = 200;
/** Many removals of secrets share one snapshot. With the store's erasure, this stays within the minute that the manual allows. */
const SECRET_DELAY_MS = 10_000;

export interface SnapshotsOptions {
  readonly host: Pick<Host, 'endOfTurn' | 'monotonic'>;
  readonly runtime: Runtime<MetadataMachine>;
  readonly log: PartitionReplica;
  /** `metadata.log.max.record.bytes.between.snapshots`. */
  readonly sizeBytesMax: number;
}

export class Snapshots {
  readonly #options: SnapshotsOptions;
  /** Size of the log after the last snapshot, with segments before its start that still exist. */
  #settledSizeBytes: number;
  #snapshotSizeBytes = 0;
  /** The number of records in the log at which the outdated ones are counted next. */
  #recountAt = OUTDATED_RECORDS_MAX;
  #isUnderWay = false;
  #secretDelay: { cancel(): void } | null = null;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
    const { sizeBytes, startOffset } = options.log.log;
    // An earlier process wrote a snapshot: a restart alone is no reason for another one.
    this.#settledSizeBytes = startOffset > 0 ? sizeBytes : 0;
  }

  close(): void {
    this.#secretDelay?.cancel();
  }

  get #hasRemovedSecret(): boolean {
    const { log, runtime } = this.#options;
    return runtime.isReady && runtime.machine.secretRemovalOffset >= log.startOffset;
  }

  /** Unlike the count of new bytes, this does not begin again with each process. */
  #isMostlyOutdated(): boolean {
    const { log, runtime } = this.#options;
    const recordCount = log.endOffset - log.startOffset;
    if (recordCount < this.#recountAt) return false;
    let liveCount = 0;
    for (const _record of snapshotRecords(runtime.machine)) liveCount++;
    this.#recountAt = 2 * liveCount + OUTDATED_RECORDS_MAX;
    return recordCount >= 2 * liveCount;
  }

  /**
   * Writes a snapshot after `sizeBytesMax` new bytes, and at least as many as the last snapshot had; or earlier if most
   * records are outdated, or one has a removed secret.
   */
  onGrown(): void {
    const { host, log, runtime, sizeBytesMax } = this.#options;
    if (this.#hasRemovedSecret)
      this.#secretDelay ??= host.monotonic.after(SECRET_DELAY_MS, () => {
        this.#secretDelay = null;
        if (this.#isUnderWay) this.onGrown();
        else if (this.#hasRemovedSecret) this.#begin();
      });
    const { sizeBytes } = log.log;
    this.#settledSizeBytes = Math.min(this.#settledSizeBytes, sizeBytes);
    const newSizeBytes = sizeBytes - this.#settledSizeBytes;
    if (this.#isUnderWay || !runtime.isReady) return;
    if (newSizeBytes >= Math.max(sizeBytesMax, this.#snapshotSizeBytes) || this.#isMostlyOutdated())
      this.#begin();
  }

  #begin(): void {
    this.#isUnderWay = true;
    this.#encode([...this.#options.runtime.machine.image.topicsById.values()], new Map());
  }

  /** Encodes the topics over several turns. Those that change meanwhile are encoded again by `#write`. */
  #encode(topics: TopicImage[], encoded: EncodedTopics): void {
    this.#options.host.endOfTurn(() => {
      if (topics.length === 0) return this.#write(encoded);
      for (let count = 0; count < RECORDS_PER_TURN && topics.length > 0;) {
        const topic = topics.pop()!;
        const records = encodeAll(topicRecords(topic));
        encoded.set(topic, records);
        count += records.length;
      }
      this.#encode(topics, encoded);
    });
  }

  #write(encoded: EncodedTopics): void {
    const { log, runtime } = this.#options;
    if (!runtime.isReady) {
      this.#isUnderWay = false;
      return;
    }
    const { sizeBytes } = log.log;
    const { endOffset: startOffset, topicsById } = runtime.machine.image;
    const records = encodeAll(clusterRecords(runtime.machine)).concat(
      [...topicsById.values()].flatMap((topic) => encoded.get(topic) ?? encodeAll(topicRecords(topic))),
    );
    runtime.operate(
      // The machine has this state already, so the records need not be decoded again.
      () => ({ records, response: null, apply: () => {} }),
      ({ refused }) => {
        if (refused !== null) {
          // Too large for one batch, or another broker leads: retried when the log has doubled.
          this.#snapshotSizeBytes = sizeBytes;
          this.#recountAt = Math.max(this.#recountAt, 2 * (log.endOffset - log.startOffset));
          this.#done();
          return;
        }
        this.#snapshotSizeBytes = log.log.sizeBytes - sizeBytes;
        const refusal = proposeLogStart(log, startOffset, { timeoutMs: -1, done: () => this.#done() });
        if (refusal !== ErrorCode.NONE) this.#done();
      },
    );
  }

  #done(): void {
    this.#isUnderWay = false;
    this.#settledSizeBytes = this.#options.log.log.sizeBytes;
  }
}
