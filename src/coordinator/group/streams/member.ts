/** A streams group member, usually an application thread, and its tasks. Immutable: a change replaces the object. */

import type { MemberState } from '../modern/reconciling-group';
import type { GroupClient } from '../types';
import { OWNS_NO_TASKS, type OwnedTasks, sameOwnedTasks } from './tasks';
import type { Endpoint } from './types';

/** The metadata that a member reports about itself. */
export interface MemberProfile extends GroupClient {
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly rebalanceTimeoutMs: number;
  readonly topologyEpoch: number;
  readonly processId: string;
  readonly userEndpoint: Endpoint | null;
  readonly clientTags: ReadonlyMap<string, string>;
}

export interface StreamsMember extends MemberProfile {
  readonly memberId: string;
  /** `LEAVE_GROUP_STATIC_EPOCH` for a static member that has left temporarily. */
  readonly memberEpoch: number;
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly assigned: OwnedTasks;
  /** Tasks pending revocation. */
  readonly revoking: OwnedTasks;
}

export function newMember(memberId: string): StreamsMember {
  return {
    memberId,
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    rebalanceTimeoutMs: -1,
    topologyEpoch: -1,
    processId: '',
    userEndpoint: null,
    clientTags: new Map(),
    memberEpoch: 0,
    previousEpoch: 0,
    state: 'stable',
    assigned: OWNS_NO_TASKS,
    revoking: OWNS_NO_TASKS,
  };
}

export const sameProfile = (one: MemberProfile, other: MemberProfile): boolean =>
  one.instanceId === other.instanceId &&
  one.clientId === other.clientId &&
  one.clientHost === other.clientHost &&
  one.rebalanceTimeoutMs === other.rebalanceTimeoutMs &&
  sameEndpoint(one.userEndpoint, other.userEndpoint) &&
  sameForTasks(one, other);

/** Compares only the fields that affect task assignment. */
export const sameForTasks = (one: MemberProfile, other: MemberProfile): boolean =>
  one.topologyEpoch === other.topologyEpoch &&
  one.rackId === other.rackId &&
  one.processId === other.processId &&
  sameTags(one.clientTags, other.clientTags);

export const sameEndpoint = (one: Endpoint | null, other: Endpoint | null): boolean =>
  one?.host === other?.host && one?.port === other?.port;

function sameTags(one: ReadonlyMap<string, string>, other: ReadonlyMap<string, string>): boolean {
  if (one.size !== other.size) return false;
  for (const [key, value] of one) if (other.get(key) !== value) return false;
  return true;
}

/** Are both at the same stage of reconciliation? */
export const samePlace = (one: StreamsMember, other: StreamsMember): boolean =>
  one === other ||
  (one.memberEpoch === other.memberEpoch &&
    one.previousEpoch === other.previousEpoch &&
    one.state === other.state &&
    sameOwnedTasks(one.assigned, other.assigned) &&
    sameOwnedTasks(one.revoking, other.revoking));
