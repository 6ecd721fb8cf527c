/** The members of a group of consumers, in one form for both protocols. */
import { DecodeError, decodeConsumerProtocolAssignment } from '../../../protocol';
import type { DescribedGroup } from '../../coordinator/group/classic/types';
import type { DescribedConsumerGroup } from '../../coordinator/group/consumer/types';
import { subscriptionOf } from '../../coordinator/group/subscription';
import type { ProblemClient } from '../../telemetry/problem';
import type { Watch } from './observer';

/** What this broker has seen on the last connection of a member. */
export interface MemberConnection {
  readonly client: ProblemClient;
  readonly isOpen: boolean;
  /** Its max.poll.interval.ms; 0 if it has joined on another connection. */
  readonly pollIntervalMs: number;
  /** Its library leaves the group when that interval has passed, so its heartbeats show that the application polls. */
  readonly leavesUnlessPolled: boolean;
}

type Partitions = ReadonlyMap<string, readonly number[]>;

export interface GroupMember {
  readonly id: string;
  readonly client: ProblemClient;
  /** It has sent a request on a connection that is still open, or waits in a JoinGroup. */
  readonly isConnected: boolean;
  /** Its connection to this broker has closed. A member that still looks for its new coordinator has had none. */
  readonly hasDisconnected: boolean;
  readonly pollIntervalMs: number;
  readonly leavesUnlessPolled: boolean;
  readonly isJoining: boolean;
  readonly isStatic: boolean;
  /** Sorted. null: it subscribes to a pattern, or the group is not stable. */
  readonly topics: readonly string[] | null;
  /** Partitions by the name of their topic. */
  readonly assigned: Partitions;
  /** Those with which it has joined. In a cooperative rebalance, it gives some up only when the application polls next. */
  readonly claimed: Partitions;
}

export interface GroupState {
  /** `joining`: no member of a classic group gets partitions until all have joined. */
  readonly phase: 'stable' | 'joining' | 'changing';
  /** Kafka Streams has spare threads, and stops reading while it restores its state. */
  readonly isStreams: boolean;
  readonly members: readonly GroupMember[];
}

const byTopic = (list: readonly { topic: string; partitions: readonly number[] }[] = []): Partitions =>
  new Map(list.map(({ partitions, topic }) => [topic, partitions]));

function assignedIn(bytes: Buffer): Partitions {
  try {
    return byTopic(decodeConsumerProtocolAssignment(bytes).assignedPartitions);
  } catch (error) {
    if (error instanceof DecodeError) return new Map();
    throw error;
  }
}

/**
 * Calls `done` once; with null unless it is a group of consumers that has members.
 *
 * @param connections  By member id.
 */
export function describeGroup(
  { broker: { groups, metadata }, guarded }: Watch,
  groupId: string,
  connections: ReadonlyMap<string, MemberConnection> | undefined,
  done: (group: GroupState | null) => void,
): void {
  const identify = (
    member: { memberId: string; clientId: string; clientHost: string },
    isJoining: boolean,
  ) => {
    const connection = connections?.get(member.memberId);
    const isConnected = connection?.isOpen === true || isJoining;
    return {
      id: member.memberId,
      client: connection?.client ?? {
        clientId: member.clientId,
        address: member.clientHost.replace(/^\//, ''),
        user: null,
      },
      isConnected,
      hasDisconnected: connection !== undefined && !isConnected,
      pollIntervalMs: connection?.pollIntervalMs ?? 0,
      leavesUnlessPolled: connection?.leavesUnlessPolled === true,
      isJoining,
    };
  };
  const onConsumerGroup = ([group]: readonly DescribedConsumerGroup[]): void => {
    if (group === undefined || group.members.length === 0) return done(null);
    const nameOf = (topicId: string): string => metadata.image.topicsById.get(topicId)?.name ?? '';
    done({
      phase: group.groupState === 'Stable' ? 'stable' : 'changing',
      isStreams: false,
      members: group.members.map((member) => ({
        ...identify(member, false),
        isStatic: member.instanceId !== null,
        topics: member.subscribedTopicRegex ? null : member.subscribedTopicNames,
        assigned: new Map([...member.assignment].map(([topicId, indexes]) => [nameOf(topicId), indexes])),
        claimed: new Map(),
      })),
    });
  };
  const onClassicGroup = ([group]: readonly DescribedGroup[]): void => {
    if (group?.protocolType !== 'consumer' || group.members.length === 0)
      return groups.consumer.describe([groupId], guarded(onConsumerGroup));
    const isStable = group.groupState === 'Stable';
    done({
      phase: isStable ? 'stable' : group.groupState === 'PreparingRebalance' ? 'joining' : 'changing',
      isStreams: group.protocolData === 'stream',
      members: group.members.map((member) => ({
        ...identify(member, member.isJoining),
        isStatic: member.groupInstanceId !== null,
        // Version 0 has the topics. kafka-go declares version 1, but omits its field.
        topics: isStable ? (subscriptionOf(member.memberMetadata, 0)?.topics.toSorted() ?? null) : null,
        assigned: isStable ? assignedIn(member.memberAssignment) : new Map(),
        claimed: byTopic(isStable ? subscriptionOf(member.memberMetadata)?.ownedPartitions : []),
      })),
    });
  };
  groups.classic.describe([groupId], guarded(onClassicGroup));
}
