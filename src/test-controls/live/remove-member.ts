/** Lets a member leave its group as if it had asked to, so that `explain` does not blame its heartbeats. */
import { Key } from './api-keys';
import type { Operations } from './operations';

const LEAVING = {
  memberEpoch: -1,
  clientId: '',
  clientHost: '',
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: -1,
  subscribedTopicNames: null,
  subscribedTopicRegex: null,
  serverAssignor: null,
  topicPartitions: null,
  canLackMemberId: false,
  seesTopic: () => true,
};

export function removeMember(
  operations: Operations,
  apiKey: number,
  groupId: string,
  memberId: string,
): void {
  const groups = operations.coordinatorOf(groupId);
  const members = [{ memberId, groupInstanceId: null, reason: 'an earlier test left it open' }];
  const heartbeat = { ...LEAVING, groupId, memberId };
  if (apiKey === Key.joinGroup) groups?.classic.leave({ groupId, members }, () => {});
  else if (apiKey === Key.consumerGroupHeartbeat) groups?.consumer.heartbeat(heartbeat, () => {});
  else if (apiKey === Key.shareGroupHeartbeat) groups?.share.heartbeat(heartbeat, () => {});
  else groups?.expireMembers((one) => one.groupId === groupId && one.memberId === memberId);
}
