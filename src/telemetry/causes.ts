/**
 * Why something happened, as data. A diagnosis reads these fields and never a sentence, which contains the names that
 * users chose. Brokers of several versions share these types.
 */
import type { HandshakeFailure } from '../host/host';

/** Why the broker closes a connection without a response. Each code is also that of a problem. */
export interface Closure {
  readonly code:
    | HandshakeFailure
    | 'tls-not-expected'
    | 'sasl-required'
    | 'sasl-authentication-failed'
    | 'sasl-session-expired'
    | 'authentication-timed-out'
    | 'controller-listener'
    | 'unsupported-version'
    | 'request-too-large'
    | 'invalid-request'
    | 'too-many-connections'
    | 'connection-closed';
  /** The particulars, for people to read. */
  readonly reason: string;
}

export const closureSentence = ({ reason }: Closure): string => `The connection was closed: ${reason}.`;

/** A group has removed a member that did not ask to leave. */
export interface Departure {
  readonly type: 'departure';
  readonly memberId: string;
  /** The step that the member did not take in time. */
  readonly missed: 'heartbeat' | 'join' | 'sync' | 'revocation';
  readonly timeoutMs: number;
}

/** The departure that has left a group without members. The group's record keeps it, so that it outlasts the coordinator. */
export interface LastTimeout extends Pick<Departure, 'missed' | 'timeoutMs'> {
  readonly atMs: number;
  /** A few of those that the group subscribed to. A group that has never committed keeps no other trace of them. */
  readonly topics: readonly string[];
}

/** Completes "The member was removed, because …". */
export const departureReason = ({ missed, timeoutMs }: Departure | LastTimeout): string =>
  ({
    heartbeat: `its session has ended after ${timeoutMs} ms without a heartbeat`,
    join: `it did not join the rebalance within ${timeoutMs} ms`,
    sync: `it did not send SyncGroup within ${timeoutMs} ms`,
    revocation: `it did not revoke its assignment within ${timeoutMs} ms`,
  })[missed];

/** The ACLs have denied an operation. The event has the principal. */
export interface Denial {
  readonly type: 'denial';
  /** As in Kafka's log, such as `DESCRIBE_CONFIGS` and `TransactionalId`. */
  readonly operation: string;
  readonly resourceType: string;
  readonly name: string;
  readonly host: string;
  /** The name of the API. */
  readonly request: string;
}

/** The broker has aborted a transaction. */
export type Abort =
  | { readonly type: 'abort'; readonly reason: 'timeout'; readonly timeoutMs: number }
  | { readonly type: 'abort'; readonly reason: 'reset' };

/** Completes "The transaction …". */
export const abortReason = (abort: Abort): string =>
  abort.reason === 'timeout' ? `was open for more than ${abort.timeoutMs} ms` : 'was open at a reset';

/** Records were deleted. */
export interface Deletion {
  readonly type: 'deletion';
  /** Such as `time` or `request`. */
  readonly rule: string;
  /** The first few in which a group had not read the records. */
  readonly unreadPartitions?: readonly number[];
}

export type EventCause =
  | Deletion
  /** Records were past their retention when they arrived. */
  | { readonly type: 'expired-on-arrival' }
  | (Closure & { readonly type: 'closure'; readonly address: string })
  | Departure
  | Denial
  | Abort
  /** A rebalance of a classic group has ended. */
  | { readonly type: 'generation'; readonly memberCount: number }
  /** The first occurrence of a problem. */
  | { readonly type: 'problem'; readonly code: string }
  /** Credentials were rejected on an HTTP port. */
  | { readonly type: 'http-login' };
