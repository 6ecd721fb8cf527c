/** Public interface of `raft/`: other folders import only from here. */
export { isIndispensable } from './alone';
export {
  allReplicas,
  bootstrapMembership,
  isJoint,
  isVoter,
  type MembershipTarget,
  membershipAt,
  sameReplica,
} from './membership';
export {
  decodeMembership,
  decodeMembershipHistory,
  encodeMembership,
  encodeMembershipHistory,
  MembershipFormatError,
  noteMembership,
} from './membership-codec';
export { Node, type NodeOptions } from './node';
export { renderEntry, renderMembership, renderMessage, renderReady, renderReplica } from './render';
export { SharedMemberships } from './shared-memberships';
export * from './types';
