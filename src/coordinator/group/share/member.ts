/** A share group member. Immutable: a change replaces the object. */
import { type Assignment, NOTHING, sameAssignment } from '../assignors/assignment';
import { sameNames } from '../modern/topics';
import type { GroupClient } from '../types';

export interface ShareMember extends GroupClient {
  readonly memberId: string;
  readonly rackId: string | null;
  /** Sorted, without duplicates. */
  readonly subscribedTopicNames: readonly string[];
  readonly memberEpoch: number;
  readonly previousEpoch: number;
  readonly assigned: Assignment;
}

export const newMember = (memberId: string): ShareMember => ({
  memberId,
  rackId: null,
  clientId: '',
  clientHost: '',
  subscribedTopicNames: [],
  memberEpoch: 0,
  previousEpoch: -1,
  assigned: NOTHING,
});

export function sameProfile(one: ShareMember, other: ShareMember): boolean {
  return (
    one.rackId === other.rackId &&
    one.clientId === other.clientId &&
    one.clientHost === other.clientHost &&
    sameNames(one.subscribedTopicNames, other.subscribedTopicNames)
  );
}

export function samePlace(one: ShareMember, other: ShareMember): boolean {
  return (
    one.memberEpoch === other.memberEpoch &&
    one.previousEpoch === other.previousEpoch &&
    sameAssignment(one.assigned, other.assigned)
  );
}
