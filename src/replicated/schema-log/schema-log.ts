/**
 * The leader's side of the schema registry's storage: reads of the committed log, and conditional appends. It knows
 * nothing of schemas, so a broker serves the registries of the others without loading one itself.
 */
import { ErrorCode } from '../../../protocol';
import type { PeerRequester } from '../../cluster/types';
import type { MonotonicClock } from '../../host/host';
import type { PartitionRegistry } from '../../partition/hosted/partitions';
import type { PartitionReplica } from '../../partition/replica/partition';
import {
  idFloorCall,
  type LogRequest,
  type LogResponse,
  logCall,
  NO_BATCHES,
  otherRegistriesCall,
  POLL_MS,
} from './messages';
import { Turns } from './turns';

export interface SchemaLogOptions {
  readonly clock: MonotonicClock;
  readonly partitions: Pick<PartitionRegistry, 'get' | 'parkFetch'>;
  /** null: a single broker. */
  readonly peers: PeerRequester | null;
  /** See `IdFloors`. */
  readonly idFloor?: number | undefined;
  /** The groups of other schema registries that have members and are coordinated here; null while groups load. */
  readonly otherRegistries: (done: (groupIds: readonly string[] | null) => void) => void;
}

export interface RegistryMetrics {
  /** The schemas are loaded, and the last request to the leader succeeded. */
  readonly isUp: boolean;
  readonly subjects: number;
  readonly schemas: number;
  readonly offset: number;
  readonly skippedRecords: number;
  readonly writes: number;
  readonly failedWrites: number;
}

/** What the broker needs of its registry, whose code is loaded on demand. */
export interface OpenRegistry {
  metrics(): RegistryMetrics;
  close(): void;
}

type Respond = (response: LogResponse) => void;

/** Applying this much takes the registry a few milliseconds. */
const READ_SIZE_BYTES = 128 << 10;

const failed = (errorCode: ErrorCode): LogResponse => ({
  errorCode,
  leaderEpoch: -1,
  highWatermark: -1,
  cleanedOffset: -1,
  batches: NO_BATCHES,
});

export class SchemaLog {
  readonly peers: PeerRequester | null;
  readonly otherRegistries: SchemaLogOptions['otherRegistries'];
  /** null until something on this broker uses the registry. */
  registry: OpenRegistry | null = null;
  /** For costly schemas and records. The HTTP API also uses them without a registry. */
  threads: { close(): void } | null = null;
  readonly #partitions: SchemaLogOptions['partitions'];
  readonly #turns: Turns;
  #isClosed = false;

  constructor({ clock, idFloor = 0, otherRegistries, partitions, peers }: SchemaLogOptions) {
    this.peers = peers;
    this.otherRegistries = otherRegistries;
    this.#partitions = partitions;
    this.#turns = new Turns(clock);
    logCall.handle(peers, (request, respond, { nodeId }) => this.serve(nodeId, request, respond));
    otherRegistriesCall.handle(peers, (_request, respond) => otherRegistries(respond));
    idFloorCall.handle(peers, (_request, respond) => respond(idFloor));
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** `respond` may never be called: the caller needs a timeout. */
  serve(nodeId: number, request: LogRequest, respond: Respond): void {
    const partition = this.#partitions.get(request.topicId, 0);
    if (this.#isClosed || partition?.isReady !== true) {
      this.#turns.end(nodeId);
      return respond(failed(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    }
    switch (request.kind) {
      case 'poll':
        return this.#poll(partition, request, respond);
      case 'read':
        return this.#readConfirmed(partition, request, respond);
      case 'take-turn':
        return this.#turns.take(nodeId, () => this.serve(nodeId, { ...request, kind: 'read' }, respond));
      case 'append':
        return this.#append(partition, request, (errorCode) => {
          if (errorCode === ErrorCode.NONE) this.#read(partition, request, respond);
          else respond(failed(errorCode));
          this.#turns.end(nodeId);
        });
      default:
        this.#turns.end(nodeId);
        return respond(failed(ErrorCode.NONE));
    }
  }

  close(): void {
    this.#isClosed = true;
    this.registry?.close();
    this.threads?.close();
    this.#turns.close();
  }

  #poll(partition: PartitionReplica, request: LogRequest, respond: Respond): void {
    const positions = [{ partition, offset: request.offset }];
    this.#partitions.parkFetch(
      { positions, isolation: 'read_uncommitted', sizeBytesMin: 1, waitMs: POLL_MS },
      () => this.#read(partition, request, respond),
    );
  }

  #readConfirmed(partition: PartitionReplica, request: LogRequest, respond: Respond): void {
    partition.membership.confirmLeadership((isLeader) => {
      if (isLeader) this.#read(partition, request, respond);
      else respond(failed(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    });
  }

  #append(partition: PartitionReplica, request: LogRequest, done: (errorCode: ErrorCode) => void): void {
    if (partition.leaderEpoch !== request.leaderEpoch) done(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    // The writer has decided without the records after its offset, committed or not.
    else if (partition.endOffset !== request.offset) done(ErrorCode.CONCURRENT_TRANSACTIONS);
    else partition.propose(request.batches, done);
  }

  #read(partition: PartitionReplica, from: LogRequest, respond: Respond): void {
    if (this.#isClosed) return respond(failed(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    // The readable part of a damaged log may lack schemas.
    if (partition.isQuarantined) return respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    const { leaderEpoch, startOffset } = partition;
    const request = {
      offset: Math.max(from.offset, startOffset),
      sizeBytesMax: READ_SIZE_BYTES,
      atLeastOne: true,
      isolation: 'read_uncommitted',
      currentLeaderEpoch: -1,
      lastFetchedEpoch: from.leaderEpoch === leaderEpoch ? -1 : from.lastEpoch,
    } as const;
    partition.fetch(request, ({ buffers, divergingEpoch, errorCode, highWatermark, release }) => {
      // A compaction during the read may have removed tombstones from these batches.
      const { cleanedOffset } = partition.log;
      const batches = Buffer.concat(buffers);
      release();
      if (divergingEpoch !== null) respond(failed(ErrorCode.OFFSET_OUT_OF_RANGE));
      else respond({ errorCode, leaderEpoch, highWatermark, cleanedOffset, batches });
    });
  }
}
