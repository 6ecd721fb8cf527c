/**
 * Keeps the metadata log bounded: the controller writes the whole state again as one batch, and moves the
 * start of the log to it. Snapshots therefore need no files, format or transfer of their own.
 */
import { ErrorCode } from '../../../protocol';
import type { Host } from '../../host/host';
import { proposeLogStart } from '../../partition/replica/commands';
import type { PartitionReplica } from '../../partition/replica/partition';
import type { Runtime } from '../../replicated/machine';
import type { ControllerState } from '../controller/state';
import { encodeMetadataRecord, type MetadataRecord } from '../records';
import { partitionRecord } from '../transitions';
import type { MetadataMachine } from './machine';

/** The whole state as records, in an order in which records refer only to earlier ones. */
export function* snapshotRecords({
  deletedEpochs,
  deletedTopics = [],
  image,
  nextProducerId,
}: Pick<ControllerState, 'deletedEpochs' | 'image' | 'nextProducerId'> & {
  readonly deletedTopics?: Iterable<string>;
}): Generator<MetadataRecord> {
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
  for (const { configs, id, name, partitions } of image.topicsById.values()) {
    yield { kind: 'topic', name, topicId: id };
    for (const [key, value] of configs) yield { kind: 'topic-config', topicName: name, name: key, value };
    for (const partition of partitions) yield partitionRecord(id, partition);
  }
}

/** A start replays this many outdated records in a short time. */
const OUTDATED_RECORDS_MAX = 5000;
const ATTEMPTS_MAX = 3;

export interface SnapshotsOptions {
  readonly host: Pick<Host, 'endOfTurn'>;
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

  constructor(options: SnapshotsOptions) {
    this.#options = options;
    const { sizeBytes, startOffset } = options.log.log;
    // An earlier process wrote a snapshot: a restart alone is no reason for another one.
    this.#settledSizeBytes = startOffset > 0 ? sizeBytes : 0;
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
   * records are outdated.
   */
  onGrown(): void {
    const { log, runtime, sizeBytesMax } = this.#options;
    const { sizeBytes } = log.log;
    this.#settledSizeBytes = Math.min(this.#settledSizeBytes, sizeBytes);
    const newSizeBytes = sizeBytes - this.#settledSizeBytes;
    if (this.#isUnderWay || !runtime.isReady) return;
    if (newSizeBytes < Math.max(sizeBytesMax, this.#snapshotSizeBytes) && !this.#isMostlyOutdated()) return;
    this.#isUnderWay = true;
    this.#encode(1);
  }

  /** Encoding and writing take about equally long, so each gets a turn, unless the state keeps changing between them. */
  #encode(attempt: number): void {
    const { host, runtime } = this.#options;
    if (!runtime.isReady) {
      this.#isUnderWay = false;
      return;
    }
    const { image } = runtime.machine;
    const values = Array.from(snapshotRecords(runtime.machine), encodeMetadataRecord);
    if (attempt === ATTEMPTS_MAX) return this.#write(values, image.endOffset);
    host.endOfTurn(() => {
      if (runtime.isReady && runtime.machine.image === image) this.#write(values, image.endOffset);
      else this.#encode(attempt + 1);
    });
  }

  #write(values: readonly Buffer[], startOffset: number): void {
    const { log, runtime } = this.#options;
    const { sizeBytes } = log.log;
    runtime.operate(
      () => ({ records: values.map((value) => ({ key: null, value })), response: null }),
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
