/** The interface of a handler, and the services it may use. */

import type { Api, ErrorCode } from '../../../protocol';
import type { Lease } from '../../base/lease';
import type { BrokerConfig } from '../../config/broker-config';
import type { MemoryBudget } from '../../config/memory-limits';
import type { GroupCoordinator } from '../../coordinator/group/all/coordinator';
import type { ShareStates } from '../../coordinator/share-state/types';
import type { JoinTransaction } from '../../coordinator/transaction/joining';
import type { TransactionCoordinator } from '../../coordinator/transaction/types';
import type { Host, Stream, StreamHandler } from '../../host/host';
import type { PartitionProblem } from '../../metadata/availability';
import type { MetadataRecord } from '../../metadata/records';
import type { Metadata, MetadataImage } from '../../metadata/types';
import type { RecordConverter } from '../../old-formats/converter';
import type { FetchMemory } from '../../partition/fetch-memory';
import type { Partition, Partitions, SequenceReuse } from '../../partition/types';
import type { CompactionHolds } from '../../partition/upkeep/compaction-holds';
import type { ReplicaVerifier } from '../../partition/verify/verifier';
import type { ClientQuotas } from '../../quotas/client-quotas';
import type { SchemaLog } from '../../replicated/schema-log/schema-log';
import type { Authorizer } from '../../security/authorizer/authorizer';
import type { Permissions } from '../../security/authorizer/permissions';
import type { ListenerSecurity } from '../../security/listeners/listener-security';
import type { ClientSession } from '../../security/listeners/session';
import type { DelegationTokens } from '../../security/sasl/delegation-tokens';
import type { SharePartitions } from '../../share/share-partitions';
import type { Bottlenecks } from '../../telemetry/bottlenecks';
import type { Closure } from '../../telemetry/causes';
import type { ClientActivity } from '../../telemetry/client-activity';
import type { ClientMetrics } from '../../telemetry/client-metrics/client-metrics';
import type { BrokerCounters, ConnectionDetails } from '../../telemetry/counters';
import type { EventLog } from '../../telemetry/events';
import type { LogLevels } from '../../telemetry/levels';
import type { Logger } from '../../telemetry/logger';
import type { MirrorMetrics } from '../../telemetry/mirrors';
import type { ProblemLog } from '../../telemetry/problem-log';
import type { DiskReport, LinkFaultReport, StopObstacle } from '../../telemetry/reports';
import type { FitnessView } from '../../telemetry/unfit-reasons';
import type { FetchSessions } from '../fetch/fetch-sessions';
import type { PendingResponse } from './pending-response';
import type { RejectedBatches } from './rejected-batches';
import type { RequestOrder } from './request-order';
import type { UnseenTopics } from './unseen-topics';

export interface RequestHeader {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
}

export interface ConnectionInfo {
  readonly id: number;
  readonly listenerName: string;
  readonly securityProtocol: string;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  readonly session: ClientSession;
  /** Set when the connection is admitted; the broker's own connections have none. */
  activity?: ClientActivity | undefined;
  /** Set at the same time. `end` closes the connection after the responses to the requests that were read. */
  client?: Pick<ConnectionDetails, 'software'> & {
    readonly isEmpty: boolean;
    readonly lastActiveMs: number;
    end(): void;
    /** The client sees the connection close. Requests that it has sent by then still run. */
    endWriting(): void;
    /** Reads and starts no request for this long. The throttle time of a response does so by itself. */
    throttle(throttleTimeMs: number): void;
  };
  /** See `turnAway`. */
  turnAwayAtMs?: number;
  /** See `afterElections`. */
  awaitsElection?: boolean;
  /** A test has advanced the clock past the session of a running member on this connection. */
  wasEvictedByTest?: boolean;
  /** The error codes that a test has injected into the requests of this connection. */
  injectedErrors?: WeakMap<RequestHeader, number>;
  /** Set while a fetch of this connection waits for records: makes it respond now. */
  endLongPoll?: (() => void) | undefined;
  /** What ends that wait by arriving behind it. A workaround sets it for clients that then fetch again. */
  pollYieldsTo?: 'any request' | 'other APIs' | undefined;
  /** The first partition that the last Fetch left out for lack of memory. The next one begins there. */
  skippedPartition?: { readonly topicName: string; readonly index: number } | undefined;
  readonly order: Readonly<RequestOrder>;
}

/** What the server reports about clients, so that their mistakes become problems. None of these throws. */
export interface ClientEvents {
  /** By API key, for the few APIs that are observed. */
  readonly onResponse: readonly (
    | ((request: unknown, response: unknown, context: RequestContext) => void)
    | undefined
  )[];
  /** The response has an error code. Beside a code, a handler may put a `cause` that is not sent to the client. */
  onErrors(api: Api, request: unknown, response: unknown, context: RequestContext): void;
  onThrottled(api: Api, throttleTimeMs: number, context: RequestContext): void;
  /** The broker closes or rejects the connection, and logs why. */
  onClosed(connection: ConnectionInfo, closure: Closure): void;
}

export interface BrokerServices {
  readonly nodeId: number;
  readonly config: BrokerConfig;
  readonly host: Host;
  readonly memory: MemoryBudget;
  /** Set by the first HTTP port that needs it, and opaque to the broker. */
  httpMemory?: object;
  /** Set by the first request that needs it: see `converterOf`. */
  converter?: RecordConverter;
  readonly metadata: Metadata;
  readonly partitions: Partitions;
  /** The problems of all partitions of the cluster, null for a healthy one; `refresh` asks the other brokers first. */
  readonly availability: {
    refresh(done: () => void): void;
    problems(): Iterable<(PartitionProblem & { readonly leaderId: number }) | null>;
    /** See `recoversByItself` in src/metadata/availability.ts. `failedId` is a broker whose replica has just reported a storage error. */
    recoversByItself(topicId: string, index: number, acks: number, failedId?: number): boolean;
  };
  linkFaults(): LinkFaultReport[];
  readonly stopCheck: { check(nodeId: number, done: (obstacles: StopObstacle[]) => void): void };
  readonly groups: GroupCoordinator;
  /** Reaches the group's coordinator, here or on another broker. */
  readonly routedOffsets: Pick<GroupCoordinator, 'commitOffsets' | 'fetchOffsets'> & { close(): void };
  readonly transactions: TransactionCoordinator;
  /** The share partition states that this broker coordinates. */
  readonly shareStates: ShareStates;
  readonly shares: SharePartitions;
  readonly schemaLog: SchemaLog;
  readonly verifier: ReplicaVerifier;
  /** What this broker reports about mirrors. A status has the names and values of read-only settings. */
  readonly mirrors?: {
    statusOf(name: string): Iterable<readonly [string, string]>;
    metrics(): readonly MirrorMetrics[];
  };
  readonly compactionHolds: CompactionHolds;
  /** The committed metadata, as the records of a snapshot. */
  metadataSnapshot(): Iterable<MetadataRecord>;
  readonly fetchMemory: FetchMemory;
  readonly fetchSessions: FetchSessions;
  readonly unseenTopics: UnseenTopics;
  readonly rejectedBatches: RejectedBatches;
  readonly clientMetrics: ClientMetrics;
  readonly logger: Logger;
  readonly logLevels: LogLevels;
  readonly counters: BrokerCounters;
  readonly events: EventLog;
  readonly problems: ProblemLog;
  readonly clientEvents: ClientEvents;
  readonly startedAtMs: number;
  /** Why the disk takes no writes; null if it does. */
  diskProblem(): string | null;
  /** The same with its remedy, for health checks. */
  diskReport(): Promise<DiskReport | null>;
  readonly bottlenecks: Bottlenecks;
  readonly fitness: FitnessView;
  /** This broker may lack users or ACLs that the cluster has acknowledged, so it must reject no client for good. */
  mayLackGrants(): boolean;
  readonly security: ListenerSecurity;
  readonly quotas: ClientQuotas;
  readonly tokens: DelegationTokens;
  /** null: every client may do everything. */
  readonly authorizer: Authorizer | null;
  /**
   * Sends a request to the transaction's coordinator, here or on another broker. Returns one code for each
   * partition, in order.
   */
  joinTransaction(request: JoinTransaction, done: (errorCodes: readonly ErrorCode[]) => void): void;
  /** The offsets of `Partition.endOffsetForEpoch`, wherever the leaders are; null if no leader responds. */
  epochEndOffsets(
    queries: readonly (readonly [topicId: string, index: number, epoch: number])[],
    done: (offsets: readonly (number | null)[]) => void,
  ): void;
  /** High watermarks of partitions, wherever their leaders are; -1 if the leader does not respond. */
  endOffsets(
    partitions: readonly (readonly [topicId: string, index: number])[],
    done: (offsets: readonly number[]) => void,
  ): void;
  /**
   * Takes over a connection that starts with another broker's hello; null if this broker is not in a cluster.
   */
  readonly acceptPeer: ((stream: Stream, hello: Buffer, connection: ConnectionInfo) => StreamHandler) | null;
  /**
   * The address of broker `nodeId` for this connection, or null if that broker lacks the connection's
   * listener.
   */
  advertisedEndpoint(
    nodeId: number,
    connection: Pick<ConnectionInfo, 'listenerName' | 'localAddress' | 'localPort'>,
  ): { readonly host: string; readonly port: number } | null;
}

export interface RequestContext {
  readonly header: RequestHeader;
  readonly connection: ConnectionInfo;
  /** What the client may do. */
  readonly permissions: Permissions;
  /** The metadata when the request was authorized. `findTopic` finds only topics that existed then. */
  readonly arrival: MetadataImage;
  /** The metadata before the request waited for the current ACLs. Absent if it has not. */
  readonly firstArrival?: MetadataImage;
  /** When the request was read, on the monotonic clock. It may have waited for earlier ones since. */
  readonly arrivedMs: number;
  /** The request's frame. Retain it to use views of the frame after the response. */
  readonly lease: Lease;
  readonly broker: BrokerServices;
  /** See `AppendRequest`. A workaround sets it. */
  readonly sequenceReuse?: SequenceReuse;
  /** Called before TxnOffsetCommit writes to this partition without asking the transaction's coordinator. A workaround sets it. */
  readonly onUnverified?: (partition: Partition) => void;
  /** The response to a heartbeat includes the member's assignment, even if it has not changed. A workaround sets it. */
  readonly needsAssignment?: boolean;
}

/**
 * The result of `handle`.
 * `response`: null sends no response (acks 0), `'close'` closes the connection (acks 0 that failed).
 * Code that wraps a handler and reads its response must call `withPromise`.
 * `ordered`: the connection starts its next request when this settles; by default when `response` does.
 * `cancelled`: called once if the connection closes before the response is ready, to stop waiting for it.
 * `response` must still settle, since that releases the request's memory.
 * `sent`: called once when the response is written or the connection is closed, to release read buffers.
 * `closes`: the connection closes after the response.
 * `hurry`: makes a fetch respond without waiting for records or memory, even if it has not begun to wait yet.
 * `forwardedSizeBytes`: the part of a Produce request that other brokers serve, and charge to the client's quota.
 */
export interface Handled<Response> {
  readonly response:
    | Response
    | null
    | 'close'
    | Promise<Response | null | 'close'>
    | PendingResponse<Response | null | 'close'>;
  readonly ordered?: Promise<void> | 'now' | undefined;
  readonly cancelled?: (() => void) | undefined;
  readonly sent?: (() => void) | undefined;
  readonly closes?: boolean | undefined;
  readonly hurry?: (() => void) | undefined;
  readonly forwardedSizeBytes?: number | undefined;
}

/**
 * One API key: `src/handlers/NN-name.ts` exports its handler, `handlers/index.ts` lists it. Schema and
 * versions come from `protocol/`, so that ApiVersions, decoding and dispatch agree.
 */
export interface Handler<Request = unknown, Response = unknown> {
  readonly apiKey: number;
  handle(request: Request, context: RequestContext): Handled<Response>;
  /** The API's error response, for a failed handler: `errorCode` in every field for an error code. */
  errorResponse(request: Request, errorCode: number, context: RequestContext): Response;
}
