/**
 * What only one broker knows, as JSON in Pyralog's tagged fields of DescribeCluster. A broker reports on itself, and
 * only what the client may see. Brokers of several versions share these types: add fields, and change none.
 */

import { IN_PROCESS_LISTENER } from '../config/in-process-listener';
import type { KeptValue } from '../config/kept-values';
import type { MemoryReport } from '../config/memory-limits';
import type { IdFloors } from '../host/id-floors';
import type { LastTimeout } from './causes';
import type { BrokerEvent, EventKind } from './events';
import type { Problem, ProblemQuery } from './problem';
import type { UnfitReason } from './unfit-reasons';

/** The id of the console's own clients, which reports leave out. */
export const CONSOLE_CLIENT_ID = 'pyralog-console';

export const isConsole = (listenerName: string, clientId: string | null): boolean =>
  clientId === CONSOLE_CLIENT_ID && listenerName === IN_PROCESS_LISTENER;

export interface Reports {
  events: { query: EventQuery; report: BrokerEvent[] };
  /** Worst first. */
  problems: { query: ProblemQuery; report: Problem[] };
  /** Concerns the whole cluster. */
  outages: { query: object; report: OutagesReport };
  /** Empty without Describe on the cluster. */
  'kept-values': { query: object; report: KeptValue[] };
  identity: { query: object; report: IdentityReport };
  /** See `IdFloors`; 0 if the broker's data has never gone back in time. */
  'schema-id-floor': { query: object; report: number };
  /** null without Describe on the cluster, as are `status` and `memory`. */
  clients: { query: { topic?: string }; report: ConnectionsReport[] | null };
  status: { query: object; report: StatusReport | null };
  memory: { query: object; report: MemoryReport | null };
  /** null if the broker's disk takes appends, and without Describe on the cluster. */
  disk: { query: object; report: DiskReport | null };
  /** The nodes that the broker knows to be unfit. Empty without Describe on the cluster. */
  unfit: { query: object; report: { id: number; reason: UnfitReason; message: string }[] };
  /** Those of the broker and of its peers. Empty without Describe on the cluster. */
  'link-faults': { query: object; report: LinkFaultReport[] };
  /** Concerns the whole cluster. `nodeIds` are all its nodes. null without Describe on the cluster. */
  'stop-check': { query: { node: string }; report: { nodeIds: number[]; obstacles: StopObstacle[] } | null };
  /** The logs that the broker has set aside. Empty without Describe on the cluster. */
  strays: { query: object; report: StrayReport[] };
  /** The partitions that the broker leads. */
  partitions: { query: { topic?: string }; report: PartitionReport[] };
  /** The groups that the broker coordinates; with `topic`, only their lag in that topic. */
  groups: { query: { topic?: string }; report: GroupReport[] };
  /** null unless the broker leads the partition and the client may read it, or if too many were aborted. */
  transactions: {
    query: { topic: string; partition: number; startOffset: number; endOffset: number };
    report: TransactionsReport | null;
  };
  /** See `CompactionHolds`. null without ClusterAction, as are the next two. */
  'backup-hold': { query: { id: string; action: 'begin' | 'renew' | 'end' }; report: HoldReport | null };
  /** See `CommitPause`. */
  'backup-commits': { query: { action: 'pause' | 'resume' }; report: CommitsReport[] | null };
  'backup-metadata': { query: object; report: MetadataReport | null };
  /**
   * Committed batches from `startOffset` on, also those after damage. `fromIndex` is the `nextIndex` of any replica's
   * last report. null if this replica has none, or without ClusterAction and Read on the topic.
   */
  'backup-batches': {
    query: { topic: string; partition: number; startOffset: number; fromIndex: number };
    report: BatchesReport | null;
  };
  'explain-topic': { query: { topic: string }; report: [partition: number, lines: string[]][] };
  'explain-shares': {
    query: { group: string };
    report: [topic: string, partition: number, lines: string[]][];
  };
  'explain-disk': { query: object; report: string[] };
  /** All topics and the metadata log. null without Alter on the cluster, as is `verify-step`. */
  'verify-topics': {
    query: object;
    report: (readonly [name: string, id: string, partitions: number])[] | null;
  };
  'verify-step': { query: { topicId: string; partition: number } & VerifyRange; report: VerifyStep | null };
}

export interface OutagesReport {
  /** Those that are down or unfit. The reason needs Describe on the cluster. */
  readonly brokers: readonly { readonly id: number; readonly unfitMessage: string | null }[];
  /** `count` partitions of the topic have this problem. Without Describe on the cluster, only a missing leader counts. */
  readonly partitions: readonly { topic: string; count: number; takesWrites: boolean; message: string }[];
  /** The user may not read all topics, or not describe the cluster. */
  readonly isRestricted: boolean;
  /** Those that the user may describe but not read. */
  readonly unreadableTopics: readonly string[];
  /** The value of `explain.silenced.codes`, for the problems that a client finds. */
  readonly silencedCodes: readonly string[];
  /** What the brokers advertise on all their listeners. Empty for a user who may not describe the cluster. */
  readonly addresses: readonly { readonly host: string; readonly port: number }[];
}

/** Tells a client whom it has reached. */
export interface IdentityReport {
  readonly clusterId: string | null;
  readonly nodeId: number;
  /** The listener of the client's connection. */
  readonly listener: string;
}

export interface DiskReport {
  readonly message: string;
  /** What ends the problem. `wait`: a stall or a shortage, which may pass. */
  readonly remedy: 'restart' | 'space' | 'wait';
}

/** A link between two nodes whose login or TLS handshake keeps failing. */
export interface LinkFaultReport {
  readonly fromId: number;
  readonly toId: number;
  /** The ends whose settings are probably wrong. */
  readonly suspectIds: readonly number[];
  readonly message: string;
}

/** A partition that would take no writes if a node stopped. */
export interface StopObstacle {
  readonly topic: string;
  readonly partition: number;
  readonly message: string;
  /** It needs the node even while all its replicas are healthy. */
  readonly isUnavoidable: boolean;
  /** It stands for a `LinkFaultReport`, and has the metadata log as its partition. */
  readonly isLinkFault?: true;
}

export interface StrayReport {
  /** `TOPIC_ID-PARTITION`, as in the log of the broker. */
  readonly id: string;
  readonly topicId: string;
  readonly partition: number;
  /** null: the metadata did not know the topic. */
  readonly topic: string | null;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly sizeBytes: number;
}

export interface VerifyRange {
  fromIndex: number;
  /** Exclusive. If omitted, the range ends after the entries that are committed now. */
  endIndex?: number | undefined;
  /** No entry before the range is a transactional batch. */
  before?: 'plain' | undefined;
  /** Continues the comparison of the derived state that an earlier step has begun. */
  session?: string | undefined;
}

/** The result of comparing the beginning of a range between all replicas. */
export interface VerifyStep {
  /** 0: the partition does not exist. */
  replicaCount: number;
  /** Summed over the replicas. */
  sizeBytes: number;
  findings: VerifyFinding[];
  /** null after the end of the range, after a difference, and if no replica could be read. */
  rest: VerifyRange | null;
  /** Messages about the derived state that a limit kept from being compared. */
  unchecked?: string[];
}

export interface VerifyFinding {
  /** Only `unavailable` is worth a retry. */
  kind: 'different' | 'damaged' | 'unavailable';
  nodeIds: number[];
  message: string;
  /** For `different`: the first such offset, and the nodes grouped by what they have there. */
  offset?: number;
  groups?: number[][];
  /** For `different`: the derived state that differs, although the entries do not. */
  subject?: 'transactions' | 'producers' | 'values';
}

export interface HoldReport {
  isHeld: boolean;
  compactedTopics: string[];
  floors: IdFloors;
}

/** A partition of `__transaction_state`. Between two equal reports, no commit was decided in it. */
export interface CommitsReport {
  partition: number;
  leaderEpoch: number;
  commitCount: number;
  /** A decided commit still lacks some of its markers. */
  isCommitting: boolean;
}

export interface MetadataReport {
  clusterId: string;
  /** Of the metadata log. */
  endOffset: number;
  voterIds: readonly number[];
  /** A snapshot, with each record in Base64. */
  records: string[];
  omittedSettings: string[];
}

export interface EventQuery {
  topic?: string;
  group?: string;
  transaction?: string;
  clientId?: string;
  kinds?: readonly EventKind[];
  limit?: number;
}

/** The connections with one client id, principal and address. */
export interface ConnectionsReport {
  clientId: string;
  principal: string;
  address: string;
  software: string | null;
  connections: number;
  brokers: number[];
  advertised: string[];
  firstSeenMs: number;
  lastSeenMs: number;
  requests: { api: string; count: number; errors: number; lastError: string | null }[];
  /** Requests that Kafka 4 would reject, such as `Fetch v3`; absent if there were none. */
  removedVersions?: string[];
  writes: TrafficReport[];
  reads: TrafficReport[];
}

export interface TrafficReport {
  topic: string;
  bytes: number;
  lastAtMs: number;
}

export interface StatusReport {
  version: string;
  startedAtMs: number;
  connections: number;
  logBytes: number;
  /** -1: unknown. */
  diskTotalBytes: number;
  diskFreeBytes: number;
  /** Since the start. */
  totals: { bytesIn: number; bytesOut: number; recordsIn: number; requests: number };
  /** Warnings that the disk or the CPU quota slows clients down; absent if there are none. */
  bottlenecks?: string[];
}

/** `lastWriteMs` is the largest timestamp in the newest segment that has records, or -1. */
export type PartitionReport = [
  topic: string,
  partition: number,
  startOffset: number,
  highWatermark: number,
  lastStableOffset: number,
  sizeBytes: number,
  lastWriteMs: number,
  /** Only for a damaged log without other replicas, whose high watermark may stop at the damage. */
  damagedEndOffset?: number,
];

export interface BatchesReport {
  /** In Base64. null: the entry before `nextIndex` cannot be read. */
  batches: string[] | null;
  nextIndex: number;
}

/** The transactions of a range of one partition that are not committed. */
export interface TransactionsReport {
  highWatermark: number;
  open: [producerId: number, firstOffset: number][];
  aborted: [producerId: number, firstOffset: number, lastOffset: number][];
}

export interface GroupReport {
  group: string;
  type: 'classic' | 'consumer' | 'share' | 'streams';
  state: string;
  members: number;
  topics: string[];
  /** The partitions that its members subscribe to, but for which it has no offsets. */
  uncommitted?: [topic: string, partitions: number[]][];
  /** Only if a timeout has removed its last member. */
  lastTimeout?: LastTimeout;
  /** null: the group has no offsets, or the ends of its partitions are unknown. */
  lag: number | null;
  /** The partitions with lag, largest first. */
  unread: [topic: string, partition: number, offset: number, endOffset: number][];
  /** The end of a partition is unknown, or `unread` was cut to bound the size of the report. */
  hasMoreUnread: boolean;
  /** Only in the last entry: the number of further groups that did not fit into the report. */
  omittedGroups?: number;
}
