/**
 * Groups of every kind: what they have in common, and how a kind is added.
 *
 * This folder has the groups of each partition of `__consumer_offsets` (`shard.ts`), their committed offsets, expiry,
 * deletion, listing and deadlines, and runs operations on them (`coordinator.ts`). It knows no protocol. Each
 * kind is a folder beside it:
 *
 * 1. `types.ts`: the requests and responses of its protocol, and an interface with one call for each.
 * 2. A class that implements `Group` (`group.ts`): state, members, and what this kind allows.
 * 3. A `GroupKind`: the names of its records in `__consumer_offsets`, and how each changes the group.
 * Operations return
 *    records and a response (`Change` in `context.ts`). They change nothing themselves: the records are replayed when
 *    they are in the log, on this broker and on its followers. Sessions and other time limits are deadlines
 * that begin
 *    in `lead`, when this broker begins to lead, and in `replayed` of each change.
 * 4. A class that implements its interface over `GroupOperations` (`coordinator.ts`): `change` finds the shard of a
 *    group, runs an operation there, and responds when its records are committed. `consumer/requests.ts` is an
 * example.
 * 5. A line in `all/coordinator.ts` for the kind and one for the class, its folder in
 * `tests/tidy/layers.ts`, a
 *    handler for each API key, and last the level of its feature in `src/metadata/features.ts`.
 *
 * Kinds whose partitions the broker assigns share `assignors/` (partition assignment) and `modern/` (sessions,
 * settings of one group, and what the group knows of its topics).
 */

import type { ErrorCode } from '../../../protocol';
import type { MemoryClient } from '../../config/memory-limits';
import type { MemberName } from '../../host/host';
import type { RecordsTransaction, RespondWhen, TransactionEnd } from '../../replicated/machine';
import type { LastTimeout } from '../../telemetry/causes';
import type { CommittedOffset } from './offset-records';

/** As in ListGroups responses. */
export type GroupType = 'classic' | 'consumer' | 'share' | 'streams';

/** A request that may wait for other members. */
export interface ParkedRequest {
  /**
   * The client disconnected: `done` is not called any more. As in Kafka, the member stays until its session
   * expires. No effect after `done`.
   */
  cancel(): void;
}

/** The client, as `kafka-consumer-groups --describe --members` shows it. */
export interface GroupClient {
  readonly clientId: string;
  /** In Kafka's form, with a slash before the address: `/127.0.0.1`. */
  readonly clientHost: string;
}

export interface CommitOffsets {
  readonly groupId: string;
  /** -1: not a member. */
  readonly generationId: number;
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  /** Retention time of the offsets in milliseconds (versions 2-4); -1: the broker's setting. */
  readonly retentionTimeMs: number;
  /**
   * Version 9 and later, in a transaction 6: an unknown group gives GROUP_ID_NOT_FOUND and an old epoch
   * STALE_MEMBER_EPOCH, before that ILLEGAL_GENERATION.
   */
  readonly canMissGroup: boolean;
  /** Sent by a test control, which may commit for a group with members. */
  readonly isForced?: boolean;
  /** The offsets take effect when this transaction commits (KIP-98). */
  readonly transaction?: RecordsTransaction | undefined;
  /** Only partitions that exist: the handler reports errors for the others. */
  readonly topics: readonly {
    readonly name: string;
    /** Stored with the offsets; the zero id if unknown. */
    readonly topicId: string;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      readonly committedOffset: number;
      /** -1: unknown. */
      readonly committedLeaderEpoch: number;
      readonly committedMetadata: string | null;
      /**
       * The offset was read from a deleted topic of that name. A member gets an error, since the group would skip
       * records. From any other client, such as a tool that restores a backup, the offset is stored.
       */
      readonly isOutdated?: boolean;
    }[];
  }[];
  /** See `MemoryTable.check`. */
  readonly client?: MemoryClient | undefined;
}

/** One result per topic and partition, in order. An error of the request is in every result. */
export interface CommittedOffsets {
  readonly topics: readonly {
    readonly name: string;
    readonly topicId: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: ErrorCode }[];
  }[];
}

export interface FetchOffsets {
  readonly groupId: string;
  /** null and -1 below version 9, and from clients that do not use the consumer protocol (KIP-848). */
  readonly memberId: string | null;
  readonly memberEpoch: number;
  /** UNSTABLE_OFFSET_COMMIT for partitions whose offset an open transaction may change (KIP-447). */
  readonly requireStable: boolean;
  /** null: all offsets of the group. */
  readonly topics:
    | readonly {
        readonly name: string;
        /** Offsets of an earlier topic of that name are ignored; the zero id, or none: not checked. */
        readonly topicId?: string | undefined;
        readonly partitionIndexes: readonly number[];
      }[]
    | null;
}

export interface FetchedOffsets {
  /** Error of the group; `topics` is empty unless it is NONE. */
  readonly errorCode: ErrorCode;
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      /** -1: none. */
      readonly committedOffset: number;
      readonly committedLeaderEpoch: number;
      readonly metadata: string;
      readonly errorCode: ErrorCode;
    }[];
  }[];
}

export interface DeleteOffsets {
  readonly groupId: string;
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number }[];
  }[];
}

export interface DeletedOffsets {
  /** Error of the whole request; `topics` is empty unless it is NONE. */
  readonly errorCode: ErrorCode;
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: ErrorCode }[];
  }[];
}

export interface ListedGroups {
  /** COORDINATOR_LOAD_IN_PROGRESS while this broker still reads one of the partitions that it leads. */
  readonly errorCode: ErrorCode;
  readonly groups: readonly {
    readonly groupId: string;
    readonly protocolType: string;
    readonly groupState: string;
    readonly groupType: GroupType;
  }[];
}

export interface DeletedGroup {
  readonly groupId: string;
  readonly errorCode: ErrorCode;
}

/** The current state of one group, for display. */
export interface GroupView {
  readonly groupId: string;
  readonly type: GroupType;
  readonly state: string;
  readonly memberCount: number;
  readonly lastTimeout: LastTimeout | null;
  /** Committed offsets by topic and partition. */
  readonly offsets: ReadonlyMap<
    string,
    ReadonlyMap<number, { readonly offset: number; readonly commitTimestampMs: number }>
  >;
  isSubscribed(topicName: string): boolean;
  /** Empty if the group keeps no such list. */
  readonly subscribedTopics: Iterable<string>;
}

/**
 * What handlers, the admin port and the command line ask of all groups, whatever their kind.
 *
 * Every method calls `done` exactly once, with Kafka's error codes, possibly before it returns. The
 * response is given when the state behind it is committed. Every call can return NOT_COORDINATOR (this node
 * does not lead the group's partition of `__consumer_offsets`, or the topic does not exist yet),
 * COORDINATOR_LOAD_IN_PROGRESS (it is still reading that partition), COORDINATOR_NOT_AVAILABLE (the log
 * accepts no records now, or the broker stops) and INVALID_GROUP_ID.
 *
 * Handlers check authorization, topic ids and the existence of partitions. Stored buffers of a request are
 * copied; buffers of a response must not be changed.
 */
export interface CommonGroups {
  /** The groups of this coordinator, without a copy: they may change during the iteration. */
  views(): Iterable<GroupView>;
  /** Partition of `__consumer_offsets` that stores a group; null until this node has a replica of that topic. */
  partitionFor(groupId: string): number | null;
  /** Ends the sessions of some members without waiting for their timeouts. */
  expireMembers(isGone: (member: MemberName) => boolean): void;

  commitOffsets(request: CommitOffsets, done: (response: CommittedOffsets) => void): void;
  /**
   * Writes the marker of a transaction to one partition of `__consumer_offsets`: offsets committed in the
   * transaction take effect, or are dropped. Errors are those of an append to that partition.
   */
  endTransaction(
    partitionIndex: number,
    end: TransactionEnd,
    respondWhen: RespondWhen,
    done: (errorCode: ErrorCode) => void,
  ): void;
  fetchOffsets(request: FetchOffsets, done: (response: FetchedOffsets) => void): void;
  /** Includes offsets whose records are not committed yet. */
  storedOffsets(groupId: string): ReadonlyMap<string, ReadonlyMap<number, CommittedOffset>> | undefined;
  deleteOffsets(request: DeleteOffsets, done: (response: DeletedOffsets) => void): void;

  /** Groups of this coordinator. Filters ignore case; empty ones match all, unknown names none. */
  list(
    filter: { readonly states: readonly string[]; readonly types: readonly string[] },
    done: (response: ListedGroups) => void,
  ): void;
  /** One result per id, in order. */
  deleteGroups(groupIds: readonly string[], done: (groups: readonly DeletedGroup[]) => void): void;
}
