/**
 * The API between the console's page and the broker. Types only, without those of Node: the page imports this file.
 *
 * Every request is `POST console/api/NAME`, relative to the page, with a JSON body and the header
 * `x-pyralog-console`, whose value is the token from `login`, or `anonymous`. A name of `Calls` returns one JSON value.
 * A name of `Streams` returns JSON lines until it is done or the page aborts it. A status other than 200 has a
 * `Failure` as its body. Times are Unix milliseconds on the broker's clock, which tests can move.
 */

import type { Framing } from '../../../text/framing-names';
import type { AdminCalls } from './admin-api';
import type { CdcCalls, CdcStreams } from './cdc-api';
import type { Call, Change, Decodings, Denial, Empty, Stream } from './common-api';

export interface Calls extends AdminCalls, CdcCalls {
  /** Needs no login. The page polls it: it also reports a restart and the state of the test controls. */
  session: Call<Empty, Session>;
  login: Call<{ user: string; password: string }, { token: string; expiresAtMs: number }>;
  logout: Call<Empty, Empty>;

  overview: Call<Empty, Overview>;
  /** Newest first. At most one of `topic`, `group`, `transaction` and `clientId` is usually set. */
  events: Call<EventFilter, { events: BrokerEvent[] } & Gathered>;
  explain: Call<
    | { topic: string; withoutEvents?: true }
    | { group: string }
    | { transaction: string }
    | { connector: string }
    | { disk: true },
    { lines: string[] }
  >;

  topics: Call<Empty, { topics: TopicSummary[]; creationDenial: Denial } & Gathered>;
  /** What every tab of a topic needs. Unlike `topic`, it reads nothing from other brokers or about groups. */
  outline: Call<{ topic: string }, TopicOutline>;
  topic: Call<{ topic: string }, TopicDetail>;
  'topic/create': Call<
    { topic: string; partitions?: number; replicationFactor?: number; configs?: Record<string, string> },
    Change
  >;
  /** null resets a setting to its default. `partitions` is the new total. */
  'topic/alter': Call<
    { topic: string; configs?: Record<string, string | null>; partitions?: number },
    Change
  >;
  /** Deletes all records and keeps the topic. */
  'topic/empty': Call<{ topic: string }, Change>;
  'topic/delete': Call<{ topic: string }, Change>;

  records: Call<RecordsRequest, RecordPage>;
  record: Call<RecordAddress & Decodings, RecordDetail>;
  /** What has become of records whose transactions were open, in the same order. At most 5,000. */
  outcomes: Call<{ records: OpenRecord[] }, { outcomes: Outcome[] }>;
  /** Checks a write, and changes nothing. With its result, the page can settle a write whose response is lost. */
  plan: Call<ProduceRequest, WritePlan>;
  produce: Call<ProduceRequest, ProduceResult>;

  /** `mostLagging`: only the five groups with the largest lag, with their trends. */
  groups: Call<{ mostLagging?: boolean }, { groups: GroupSummary[]; isIncomplete?: boolean } & Gathered>;
  group: Call<{ group: string }, GroupDetail>;
  'group/reset': Call<ResetRequest, ResetResult>;
  'group/delete': Call<{ group: string }, Change>;

  clients: Call<Empty, { clients: Client[] } & Gathered>;

  /** Fails with `unavailable` if `Session.hasSchemas` is false. */
  subjects: Call<Empty, { subjects: SubjectSummary[] }>;
  subject: Call<{ subject: string }, SubjectDetail>;

  /** Runs a command of `pyralog test` (docs/start/other-languages.md), and returns what `POST /test/COMMAND` returns. */
  test: Call<
    { command: string; args: Record<string, unknown> },
    Change & { result: Record<string, unknown> }
  >;
}

export interface Streams extends CdcStreams {
  /**
   * Records from `cursor` on, oldest first, as they arrive. An idle stream sends an empty line every few seconds.
   * Fails with `conflict` if the topic was replaced.
   */
  tail: Stream<TailRequest, TailLine>;
  search: Stream<SearchRequest, SearchLine>;
  /** The records of one key, newest first: a search that starts in the key's partition, with complete `change`s. */
  history: Stream<RecordAddress & Decodings & { cursor?: string }, SearchLine>;
  /** Oldest first in each partition, as an attachment. It ends with a `Failure` if it may be incomplete, and with a `warning` if a value is not decoded. */
  download: Stream<DownloadRequest, unknown>;
}

export interface Gathered {
  /** Brokers that did not respond, so that their part is missing. */
  missingBrokers: number[];
}

export interface Session {
  version: string;
  clusterId: string;
  nodeId: number;
  /** Changes when the broker restarts. */
  startedAtMs: number;
  nowMs: number;
  isReadOnly: boolean;
  needsLogin: boolean;
  /** Such as `User:ANONYMOUS`; null until the user has logged in. */
  principal: string | null;
  /** Only without a principal. */
  loginReason?: string;
  /** ACLs may hide topics, groups and events from the principal. */
  isRestricted: boolean;
  hasSchemas: boolean;
  /** The options that make a command reach this cluster. */
  connection: string[];
  registryConnection: string[];
  /** null without --test-controls, or if this browser may not use them. */
  tests: TestState | null;
  /** For the banner, which every user sees. null without --test-controls. */
  testEffects:
    | ({ isFrozen: boolean; movedMs: number; activeFaults: number } & Pick<
        TestState,
        'failedNodes' | 'isRecording'
      >)
    | null;
}

export interface TestState {
  isFrozen: boolean;
  /** How far the broker's clock is ahead of real time. */
  movedMs: number;
  /** Brokers on which an injected disk failure has occurred. They write nothing until they restart. */
  failedNodes: number[];
  isRecording: boolean;
  faults: { id: number; rule: Record<string, unknown>; seen: number; hits: number; isOver: boolean }[];
}

// Records

export interface RecordAddress {
  topic: string;
  partition: number;
  offset: number;
}

/** A key, a value or a header's value. null stands for Kafka's null; an empty one has `sizeBytes` 0. */
export interface Payload {
  /** All but `text` and `binary` have JSON in `text`; never pass it through `JSON.parse`. */
  format:
    | 'text'
    | 'json'
    | 'connect-json'
    | 'avro'
    | 'protobuf'
    | 'json-schema'
    | 'internal'
    | 'number'
    | 'binary';
  /** Hex digits if `binary`. */
  text: string;
  /** `text` is only the beginning: 1,000 characters in lists, and 1,000,000 in `record`. */
  isTruncated: boolean;
  sizeBytes: number;
  schemaId?: number;
  framing?: Framing;
  /** The full name of a Protobuf message. */
  message?: string;
  /** Only for a truncated JSON value in a list: its first members. A name or JSON that is cut ends in `…`. */
  members?: [name: string, json: string][];
  /** Why it was not decoded. */
  problem?: string;
  /** The stored bytes. Only in `record`, and only up to 1 MiB. */
  base64?: string;
}

/** `record`: committed. */
export type Outcome = 'record' | 'open' | 'aborted';

export interface OpenRecord extends RecordAddress {
  producerId: number;
}

export interface RecordRow extends RecordAddress {
  timestampMs: number;
  /** `aborted`, `commit` and `abort` appear only with `showHidden`. `open`: its transaction has not ended. */
  kind: Outcome | 'commit' | 'abort';
  /** Only if `open`, for `outcomes`. */
  producerId?: number;
  key: Payload | null;
  value: Payload | null;
  /** In lists the first 20, with values of up to 200 characters. */
  headers: { name: string; value: Payload | null }[];
  headerCount: number;
  change?: DataChange;
  /** Only in a search: the text that was found. `place` is `key`, `value` or `header.NAME`. */
  match?: { place: string; before: string; text: string; after: string } | undefined;
}

export interface RecordDetail extends RecordRow {
  resendDenial: Denial;
  batch: {
    baseOffset: number;
    lastOffset: number;
    recordCount: number;
    sizeBytes: number;
    compression: string;
    timestampType: 'CreateTime' | 'LogAppendTime';
    leaderEpoch: number;
    /** null without idempotence. */
    producer: { id: number; epoch: number; sequence: number; isTransactional: boolean } | null;
  };
}

/** A Debezium change event. */
export interface DataChange {
  operation: 'create' | 'update' | 'delete' | 'snapshot' | 'truncate' | 'message';
  /** Such as `public.orders`. */
  table: string;
  /** Such as `id=7`. */
  key: string;
  /** `previous-record`: the event has no `before`, or only its key, so the key's previous record was used. */
  comparedWith: 'before' | 'previous-record' | 'nothing';
  /** Values are JSON, with decimals and dates decoded; null if that side is unknown. Lists have 8 fields at most. */
  fields: { name: string; before: string | null; after: string | null; isChanged: boolean }[];
  omittedFields?: number;
}

export interface RecordSelection extends Decodings {
  topic: string;
  /** By default all. */
  partitions?: number[];
  /** Include aborted records and transaction markers. */
  showHidden?: boolean;
}

export interface RecordsRequest extends RecordSelection {
  /** By default `newest`: backwards from `position`, which is included. `oldest` reads forwards from it. */
  order?: 'newest' | 'oldest';
  /** As on the command line: `start`, `end`, `42`, `+10`, `-10`, `@-15m`, `@2026-05-01T12:00Z`. */
  position?: string;
  /** `RecordPage.next`; replaces `position`. */
  cursor?: string;
  /** By default 100, at most 500. */
  limit?: number;
}

export interface RecordPage {
  records: RecordRow[];
  /** null at the end. A page may be short, or even empty, and still have a successor. */
  next: string | null;
  /** The end of the partitions when the page was read, for `tail`. */
  tailCursor: string;
  /** Aborted records and markers that were skipped. */
  hiddenCount: number;
  /** Partitions that could not be read, with the reason. */
  problems: string[];
}

export interface TailRequest extends RecordSelection {
  /** By default the end. */
  cursor?: string;
  /** As in `search`. */
  query?: string;
  /** Sends no records, only what happens to the logs. */
  isPaused?: boolean;
}

export interface TailLine {
  records: RecordRow[];
  /** Offsets that were passed over because records arrive faster than the page takes them. */
  skipped: number;
  /** Why the query may have missed records. */
  problems?: string[];
  /** Only if it differs from the last one, or at first from a topic that is complete and available. */
  logs?: {
    /** By partition, where it is above 0. Earlier records have been deleted. */
    startOffsets: Record<number, number>;
    /** Why partitions cannot be followed now. */
    problems: string[];
  };
  /** Resumes the stream, for instance when a hidden tab is shown again. */
  cursor: string;
}

export interface SearchRequest extends Decodings {
  /**
   * Terms that must all match: `word`, `"two words"` and `/regex/` anywhere; `key:7` (equal), `key~7` (contains),
   * `key:/regex/`, and the same for `value`, `header.NAME`, `key.PATH` and `value.PATH`; `>`, `>=`, `<`, `<=` for paths,
   * `offset`, `partition` and `time`; `value:null`; `-term` negates. Values and path segments may be JSON strings:
   * `value."a b".0:"x y"`. docs/guides/console.md has the rest.
   */
  query: string;
  /** Empty: every topic that the user may read, except internal ones. */
  topics: string[];
  partitions?: number[];
  showHidden?: boolean;
  /** `SearchProgress.next`. */
  cursor?: string;
  /** Matches after which the search pauses; by default 100, at most 500. */
  limit?: number;
}

/** Matches come newest first within a partition. The last line has `end`. */
export interface SearchLine {
  records: RecordRow[];
  progress: SearchProgress;
  /** In the first line of a search of one topic: where the search began, for `tail`. */
  tailCursor?: string;
  /** In the first line of a search: how each term was read. */
  meanings?: string[];
}

export interface SearchProgress {
  /** Of this request alone. */
  scannedBytes: number;
  scannedRecords: number;
  /** From 0 to 1, by offsets, including earlier requests of the same search. */
  fraction: number;
  end?: 'done' | 'limit' | 'budget';
  /** Continues after this line. In the last line unless it is `done`, and in a few others each second. */
  next?: string;
  /** In the last line of the first request: the partitions that have not had a turn. */
  waitingPartitions?: number;
  /** What could not be searched, with the reason. */
  problems?: string[];
}

/** `stored` has the lines of `pyralog consume --json`. In `csv`, each line is one row as a JSON string. */
export type DownloadFormat = 'stored' | 'decoded' | 'csv';

export interface DownloadRequest extends Decodings {
  format?: DownloadFormat;
  topic: string;
  partitions?: number[];
  query?: string;
  /** Positions; by default `start` and `end`. `to` is exclusive. A time is compared with each record's timestamp. */
  from?: string;
  to?: string;
}

/** `schema`: JSON, encoded with that schema or with the latest version of that subject; for Protobuf as `message`, or else as the first message. */
export type PayloadInput =
  | null
  /** With `isConnectJson`, a bare payload gets the schema of `original`, or else that of the topic's records. */
  | { text: string; isConnectJson?: boolean; original?: { base64: string } }
  | { base64: string }
  | {
      text: string;
      schema: ({ id: number } | { subject: string }) & { message?: string; framing?: Framing };
    };

export type ProduceRequest = {
  topic: string;
  /** From `plan`, for the same request. */
  plan?: string[];
  /** What an earlier attempt has left. By default all records are sent. */
  rest?: Rest;
} & (
  | {
      partition?: number;
      key: PayloadInput;
      value: PayloadInput;
      headers: { name: string; value: PayloadInput }[];
    }
  | {
      /** The lines of a download; at most 8 MiB. */
      lines: string;
      /** For records that retention would delete. `keep` sets `retention.ms=-1`. */
      oldRecords?: 'keep' | 'expire';
      mayLoseSchema?: boolean;
      /** As in `pyralog produce`. */
      partitionBy?: 'key' | 'input';
    }
);

/** The records that a failed write has not confirmed. They are counted from 1. */
export interface Rest {
  topicId: string;
  /** The number of records in the file. */
  total: number;
  /** Such as `1-3,7`, or empty. */
  notWritten: string;
  /** The records that may be written, in the form of `pyralog produce --settle`. The broker looks which are. */
  doubts: string[];
}

/** The broker cannot tell whether it has ever stored `count` of the records in doubt. The user chooses the next `rest`. */
export interface Undecidable {
  reason: string;
  count: number;
  including: Rest;
  /** null if nothing else is left. */
  excluding: Rest | null;
}

/** What the request must decide before anything is written. */
export interface Questions {
  /** It lacks `oldRecords`. */
  expired?: ExpiredRecords;
  /** It lacks `mayLoseSchema`, and the file has decoded records, which would be written as plain JSON. */
  losesSchema?: true;
  /** It lacks `partitionBy`, and this record's key belongs to another partition. */
  misplaced?: { line: number; partition: number; partitionOfKey: number; advice: 'key' | 'input' };
}

export interface WritePlan {
  questions?: Questions;
  plan: string[];
  /** What is left if the write gets no response. */
  rest: Rest;
}

/** The records of an upload that are older than the topic's retention. */
export interface ExpiredRecords {
  count: number;
  /** Of the first. */
  line: number;
  /** null without DescribeConfigs: they are older than the default. */
  retentionMs: number | null;
  keepDenial: Denial;
}

export interface ProduceResult extends Change {
  /** Nothing is written then. */
  undecidable?: Undecidable;
  /** The records that this request has written, or found to be written. */
  count: number;
  /** The first 1,000 of them. */
  records: RecordAddress[];
  /** Nothing is written. */
  questions?: Questions;
  /** Why an upload has stopped, and how many of its records are not confirmed. */
  failure?: { message: string; rest: Rest; restCount: number };
}

// Topics

export interface TopicSummary {
  topic: string;
  isInternal: boolean;
  partitions: number;
  replicationFactor: number;
  /** End minus start offsets. Not a number of records: compaction and markers leave gaps. */
  offsetSpan: number;
  /** Of the leaders' logs. */
  sizeBytes: number;
  /** The timestamp of its newest record; null if it is empty. */
  lastWriteMs: number | null;
  isCompacted: boolean;
  /** Partitions without a leader, or with replicas that are out of sync. */
  unhealthyPartitions: number;
  /** Partitions that no broker has reported, and which the figures above therefore lack. */
  unknownPartitions: number;
}

export type TopicDenials = Record<
  'download' | 'produce' | 'addPartitions' | 'configure' | 'empty' | 'delete',
  Denial
>;

export interface TopicOutline {
  denials: TopicDenials;
  isInternal: boolean;
  partitionCount: number;
  topicId: string;
}

export interface TopicDetail extends Gathered {
  topic: string;
  topicId: string;
  denials: TopicDenials;
  isInternal: boolean;
  partitions: {
    partition: number;
    /** null: none. */
    leader: number | null;
    replicas: number[];
    inSyncReplicas: number[];
    /** These are null without a leader. */
    startOffset: number | null;
    endOffset: number | null;
    sizeBytes: number | null;
  }[];
  /** null without DescribeConfigs. */
  configs: { name: string; value: string | null; isDefault: boolean; documentation: string | null }[] | null;
  /** null without Describe on the cluster. */
  writers: TopicClient[] | null;
  readers: TopicClient[] | null;
  groups: Pick<GroupSummary, 'group' | 'lag' | 'isLagEstimate' | 'uncommitted'>[];
}

export interface TopicClient extends Traffic {
  clientId: string;
  principal: string;
  address: string;
}

export interface Traffic {
  bytes: number;
  lastAtMs: number;
}

// Groups

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams';

export interface GroupSummary {
  group: string;
  type: GroupType;
  state: string;
  members: number;
  topics: string[];
  /** In offsets; null: unknown. */
  lag: number | null;
  /** The offsets in its partitions without a commit, which may be unread too. */
  uncommitted?: number;
  /** The age of the oldest first unread record; null if unknown, as without Read on the topics. */
  lagMs: number | null;
  /** Some partitions with lag were not read, so `lagMs` is a lower bound. */
  isLagMsPartial: boolean;
  /** Some partitions were not checked, so `lag` may differ from that on the group's page. */
  isLagEstimate: boolean;
  trend?: GroupDetail['trend'];
}

export type GroupDenials = Record<'reset' | 'delete', Denial>;

export interface GroupDetail extends Gathered {
  group: string;
  denials: GroupDenials;
  type: GroupType;
  state: string;
  assignor: string;
  coordinator: number;
  epoch: number | null;
  members: {
    memberId: string;
    instanceId: string | null;
    clientId: string;
    host: string;
    assigned: { topic: string; partitions: number[] }[];
    /** What it is to get, if that differs. */
    target: { topic: string; partitions: number[] }[] | null;
  }[];
  partitions: GroupPartition[];
  /** Of the partitions whose lag is known; null if none of them has lag and another's is unknown. */
  lag: number | null;
  /** The lag of some partition is unknown, so `lag` and `lagMs` are lower bounds. */
  isLagPartial: boolean;
  lagMs: number | null;
  /** Samples of the total lag, oldest first, taken whenever a page requests this group or the list. */
  trend: { atMs: number; lag: number }[];
  /** Newest first. */
  timeline: BrokerEvent[];
}

export interface GroupPartition {
  topic: string;
  partition: number;
  /** null: nothing is committed. */
  offset: number | null;
  endOffset: number | null;
  /** 0 if only markers or aborted records are left; `note` then says so. */
  lag: number | null;
  /** Without a commit: the offsets in the log, which may be unread. */
  uncommitted?: number;
  /** The age of the first unread record; null if unknown, as without Read on the topic. */
  lagMs: number | null;
  /** The offset of the first unread record, for `record`. */
  nextOffset: number | null;
  memberIds: string[];
  note: string | null;
}

export interface ResetRequest {
  group: string;
  /** A position, as in `RecordsRequest`; or `current+N` or `current-N`. */
  to: string;
  /** By default every partition of the topics that the group has offsets for. */
  topic?: string;
  partitions?: number[];
  /** false only previews. */
  execute: boolean;
}

export interface ResetResult extends Change {
  partitions: { topic: string; partition: number; from: number | null; to: number; endOffset: number }[];
  /** The time that `to` stands for; null for other positions. */
  timestampMs: number | null;
  /** Why it cannot be executed now, such as active members. */
  obstacle: string | null;
  /** One for each partition whose log does not have the requested offset. */
  warnings: readonly string[];
}

// Events

export type EventKind =
  | 'rebalance'
  | 'group-stable'
  | 'member-joined'
  | 'member-left'
  | 'group'
  | 'records-rejected'
  | 'schema-rejected'
  | 'leader-changed'
  | 'size-cap'
  | 'records-deleted'
  /** Records are, or will be, deleted earlier than a user may expect. */
  | 'retention'
  | 'transaction'
  | 'authentication-failed'
  | 'access-denied'
  | 'connection-closed'
  | 'console-change'
  | 'broker';

export interface BrokerEvent {
  /** Of the last occurrence. */
  atMs: number;
  nodeId: number;
  kind: EventKind;
  level: 'info' | 'warn' | 'error';
  /** A sentence with the cause. */
  message: string;
  /** Repeats are merged. */
  count: number;
  group?: string;
  topic?: string;
  partition?: number;
  transaction?: string;
  clientId?: string;
  principal?: string;
  /** The generation or epoch of a group, or the leader epoch. */
  epoch?: number;
  /** Only the causes that the page uses are spelled out. */
  cause?:
    | { type: 'denial'; operation: string; resourceType: string; name: string; host: string }
    | { type: 'generation'; memberCount: number }
    | {
        type:
          | 'closure'
          | 'departure'
          | 'abort'
          | 'http-login'
          | 'deletion'
          | 'expired-on-arrival'
          | 'problem';
      };
}

export interface EventFilter {
  topic?: string;
  group?: string;
  transaction?: string;
  clientId?: string;
  kinds?: EventKind[];
  /** Words that must all occur in the event, in either case. */
  text?: string;
  /** Only warnings and errors. */
  onlyProblems?: boolean;
  /** By default 200, at most 1,000. */
  limit?: number;
}

// Clients

/** The connections, on all brokers, with one client id, principal and address. Needs Describe on the cluster. */
export interface Client {
  clientId: string;
  principal: string;
  address: string;
  /** Such as `librdkafka 2.3.0`; null if the client does not say. */
  software: string | null;
  /** 0: it has disconnected. */
  connections: number;
  brokers: number[];
  /** The addresses that the brokers advertise on the listeners that it uses. */
  advertised: string[];
  firstSeenMs: number;
  lastSeenMs: number;
  requests: { api: string; count: number; errors: number; lastError: string | null }[];
  /** Requests that Kafka 4 would reject, such as `Fetch v3`; absent if there were none. */
  removedVersions?: string[];
  writes: ({ topic: string } & Traffic)[];
  reads: ({ topic: string } & Traffic)[];
}

// Schemas

export interface SubjectSummary {
  subject: string;
  type: 'AVRO' | 'PROTOBUF' | 'JSON';
  latestVersion: number;
  versions: number;
  compatibility: string;
  /** The subject has no level of its own. */
  isInherited: boolean;
}

export interface SubjectDetail {
  subject: string;
  compatibility: string;
  isInherited: boolean;
  denials: Record<'register' | 'configure' | 'delete', Denial>;
  /** Oldest first. `schema` is indented, so that versions can be compared by line. */
  versions: {
    version: number;
    id: number;
    type: SubjectSummary['type'];
    schema: string;
    references: { name: string; subject: string; version: number }[];
  }[];
}

// Overview

export interface Overview extends Gathered {
  clusterId: string;
  /** How to connect. `registry` and `rest` are ports of this broker, or null. */
  connect: {
    listeners: { name: string; address: string; protocol: string }[];
    registry: number | null;
    rest: number | null;
  };
  /** These count what the user may describe. */
  topics: number;
  partitions: number;
  groups: number;
  /** These two count partitions as `pyralog cluster status` does, with those of internal topics. */
  leaderless: number;
  underReplicated: number;
  brokers: BrokerSummary[];
  problems: Problem[];
  /** Sentences that say what could not be checked. */
  unchecked: string[];
  moves: { topic: string; partition: number; replicas: number[]; adding: number[]; removing: number[] }[];
  /** Open ones. */
  transactions: {
    transaction: string;
    state: string;
    producerId: number;
    startedAtMs: number | null;
    timeoutMs: number;
    partitions: { topic: string; partition: number }[];
  }[];
  /** Rates of the cluster per second, oldest first. Sampled while a page is open; null without Describe on it. */
  throughput:
    | { atMs: number; bytesIn: number; bytesOut: number; recordsIn: number; requests: number }[]
    | null;
}

export interface BrokerSummary {
  nodeId: number;
  address: string;
  rack: string | null;
  isUp: boolean;
  isController: boolean;
  leaders: number;
  replicas: number;
  /** null if it did not respond, or without Describe on the cluster. */
  status: {
    version: string;
    startedAtMs: number;
    connections: number;
    logBytes: number;
    diskTotalBytes: number;
    diskFreeBytes: number;
  } | null;
  /** null whenever `status` is. */
  memory: {
    tables: readonly {
      name: string;
      usedBytes: number;
      limitBytes: number;
      refusals: number;
      expiredEarly: number;
    }[];
  } | null;
}

export interface Problem {
  level: 'warn' | 'error';
  message: string;
  /** What the page links to. */
  topic?: string;
  group?: string;
  clientId?: string;
  connector?: string;
  transaction?: string;
  /** As `pyralog explain` lists it: the parts of `message`, and how often it has occurred. */
  details: { heading: string; cause: string; remedy: string; count: number; lastAtMs: number };
}
