/** A consumer group member and its assignment. Immutable: a change replaces the object. */
import { OWNS_NOTHING, type Owned, sameOwned } from '../modern/owned';
import type { MemberState } from '../modern/reconciling-group';
import { sameNames } from '../modern/topics';
import type { GroupClient } from '../types';

/** Metadata of a member that uses the classic protocol while the group migrates. */
export interface ClassicSide {
  readonly sessionTimeoutMs: number;
  /** In order of preference. */
  readonly supportedProtocols: readonly { readonly name: string; readonly metadata: Buffer }[];
}

/** The metadata that a member reports about itself. */
export interface MemberProfile extends GroupClient {
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** Sorted, without duplicates. */
  readonly subscribedTopicNames: readonly string[];
  /** Empty: none. */
  readonly subscribedTopicRegex: string;
  readonly rebalanceTimeoutMs: number;
  readonly serverAssignor: string | null;
  readonly classic: ClassicSide | null;
}

export interface ConsumerMember extends MemberProfile {
  readonly memberId: string;
  /** `LEAVE_GROUP_STATIC_EPOCH` for a static member that has left temporarily. */
  readonly memberEpoch: number;
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly assigned: Owned;
  /** Partitions pending revocation. */
  readonly revoking: Owned;
}

export function newMember(memberId: string): ConsumerMember {
  return {
    memberId,
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    subscribedTopicNames: [],
    subscribedTopicRegex: '',
    rebalanceTimeoutMs: -1,
    serverAssignor: null,
    classic: null,
    memberEpoch: 0,
    previousEpoch: 0,
    state: 'stable',
    assigned: OWNS_NOTHING,
    revoking: OWNS_NOTHING,
  };
}

export function sameProfile(one: MemberProfile, other: MemberProfile): boolean {
  return (
    one.instanceId === other.instanceId &&
    one.rackId === other.rackId &&
    one.clientId === other.clientId &&
    one.clientHost === other.clientHost &&
    one.subscribedTopicRegex === other.subscribedTopicRegex &&
    one.rebalanceTimeoutMs === other.rebalanceTimeoutMs &&
    one.serverAssignor === other.serverAssignor &&
    sameNames(one.subscribedTopicNames, other.subscribedTopicNames) &&
    sameClassicSide(one.classic, other.classic)
  );
}

function sameClassicSide(one: ClassicSide | null, other: ClassicSide | null): boolean {
  if (one === null || other === null) return one === other;
  if (one.sessionTimeoutMs !== other.sessionTimeoutMs) return false;
  if (one.supportedProtocols.length !== other.supportedProtocols.length) return false;
  return one.supportedProtocols.every(({ metadata, name }, at) => {
    const theirs = other.supportedProtocols[at]!;
    return name === theirs.name && metadata.equals(theirs.metadata);
  });
}

/** Are both at the same stage of reconciliation? */
export function samePlace(one: ConsumerMember, other: ConsumerMember): boolean {
  return (
    one === other ||
    (one.memberEpoch === other.memberEpoch &&
      one.previousEpoch === other.previousEpoch &&
      one.state === other.state &&
      sameOwned(one.assigned, other.assigned) &&
      sameOwned(one.revoking, other.revoking))
  );
}

/** The epoch at which the member was assigned a partition; undefined if it does not own it. */
export function epochOf(
  { assigned, revoking }: ConsumerMember,
  topicId: string,
  partition: number,
): number | undefined {
  return assigned.get(topicId)?.get(partition) ?? revoking.get(topicId)?.get(partition);
}
