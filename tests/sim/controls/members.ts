/** The only member of a group of each type. It keeps its member id and epoch whatever happens to the brokers. */
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  errorName,
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
  SyncGroupRequest,
  SyncGroupResponse,
} from '../../../protocol';
import { accept } from '../brokers/client';
import { LostError } from '../brokers/connection';
import { check } from '../violation';
import { TopicClient } from './topics';

const TIMEOUT_MS = 30_000;
const LEAVE = -1;
const REJOIN: ReadonlySet<number> = new Set<number>([
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.UNKNOWN_MEMBER_ID,
]);

export interface Member {
  readonly name: string;
  /** Resolves when the group has formed and this member has its assignment. */
  join(): Promise<void>;
  /** Whether the coordinator accepts its next heartbeat. */
  isMember(): Promise<boolean | null>;
  /** Disconnects without leaving. */
  close(): void;
}

function checkForgotten(groupId: string, errorCode: number): void {
  check(
    errorCode === ErrorCode.UNKNOWN_MEMBER_ID,
    () => `a member of ${groupId} from before the data was replaced gets ${errorName(errorCode)}`,
  );
}

interface ClassicIdentity {
  readonly groupId: string;
  readonly memberId: string;
  readonly generationId: number;
}

export class ClassicMember extends TopicClient implements Member {
  #identity: ClassicIdentity | null = null;
  #rewindCount = 0;

  async join(): Promise<void> {
    if (this.#identity !== null) await this.insist(() => this.#leave(this.#identity!));
    this.#rewindCount = this.model.rewindCount;
    const groupId = this.name;
    const timeouts = { sessionTimeoutMs: TIMEOUT_MS, rebalanceTimeoutMs: TIMEOUT_MS };
    const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
    let memberId = '';
    await this.insist(async () => {
      const joined = await this.request(
        await this.coordinatorOf(groupId),
        { request: JoinGroupRequest, response: JoinGroupResponse },
        { groupId, memberId, ...timeouts, protocolType: 'test', protocols },
        { versionMin: 4 },
      );
      if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
        memberId = joined.memberId;
        this.model.issued(`member id ${memberId}`);
      }
      if (joined.errorCode === ErrorCode.UNKNOWN_MEMBER_ID) memberId = '';
      if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED || REJOIN.has(joined.errorCode))
        throw new LostError('joins again');
      accept(joined.errorCode, 'JoinGroup');
      check(joined.members.length === 1, () => `${groupId} has kept an earlier member`);
      this.#identity = { groupId, memberId, generationId: joined.generationId };
    });
    await this.insist(async () => {
      const exchange = { request: SyncGroupRequest, response: SyncGroupResponse };
      const body = { ...this.#identity!, protocolType: 'test', protocolName: 'range', assignments: [] };
      const { errorCode } = await this.request(await this.coordinatorOf(groupId), exchange, body);
      if (!REJOIN.has(errorCode)) accept(errorCode, 'SyncGroup');
    });
  }

  isMember(): Promise<boolean | null> {
    return this.insist(async () => {
      const exchange = { request: HeartbeatRequest, response: HeartbeatResponse };
      const { errorCode } = await this.request(
        await this.coordinatorOf(this.name),
        exchange,
        this.#identity!,
      );
      if (!REJOIN.has(errorCode)) accept(errorCode, 'Heartbeat');
      return errorCode === ErrorCode.NONE;
    });
  }

  /** Leaves, which only a member can do. */
  async #leave({ groupId, memberId }: ClassicIdentity): Promise<void> {
    const exchange = { request: LeaveGroupRequest, response: LeaveGroupResponse };
    const body = { groupId, memberId, members: [{ memberId }] };
    const response = await this.request(await this.coordinatorOf(groupId), exchange, body);
    const errorCode = response.members[0]?.errorCode ?? response.errorCode;
    if (!REJOIN.has(errorCode)) accept(errorCode, 'LeaveGroup');
    if (this.#rewindCount < this.model.rewindCount) checkForgotten(groupId, errorCode);
  }
}

interface Heartbeat {
  readonly errorCode: number;
  readonly memberEpoch: number;
  /** undefined: unchanged. */
  readonly assignedCount: number | undefined;
}

interface Identity {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
}

abstract class ModernMember extends TopicClient implements Member {
  #epoch = 0;
  #rewindCount = 0;
  #assignedCount = 0;

  protected abstract heartbeat(node: number, identity: Identity): Promise<Heartbeat>;

  async join(): Promise<void> {
    if (this.#epoch > 0 && this.random.chance(0.5)) await this.insist(() => this.#send(LEAVE));
    await this.insist(async () => {
      await this.#send(this.#epoch);
      if (this.#assignedCount === 0) throw new LostError('no assignment yet');
    });
  }

  async isMember(): Promise<boolean> {
    await this.insist(() => this.#send(this.#epoch));
    return this.#epoch > 0;
  }

  async #send(memberEpoch: number): Promise<void> {
    const groupId = this.name;
    const identity = { groupId, memberId: 'survivor', memberEpoch };
    const response = await this.heartbeat(await this.coordinatorOf(groupId), identity);
    if (!REJOIN.has(response.errorCode)) accept(response.errorCode, `heartbeat of ${groupId}`);
    const isMember = response.errorCode === ErrorCode.NONE && memberEpoch !== LEAVE;
    this.#epoch = isMember ? response.memberEpoch : 0;
    this.#assignedCount = isMember ? (response.assignedCount ?? this.#assignedCount) : 0;
    if (memberEpoch !== 0 && this.#rewindCount < this.model.rewindCount)
      checkForgotten(groupId, response.errorCode);
    this.#rewindCount = this.model.rewindCount;
  }
}

export class ConsumerMember extends ModernMember {
  readonly #subscription = this.random.pick([
    { subscribedTopicNames: ['orders'] },
    { subscribedTopicRegex: 'ord.*' },
  ]);

  protected async heartbeat(node: number, identity: Identity): Promise<Heartbeat> {
    const response = await this.request(
      node,
      { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
      { ...identity, ...this.#subscription, rebalanceTimeoutMs: TIMEOUT_MS, topicPartitions: [] },
      { versionMin: 1 },
    );
    return { ...response, assignedCount: response.assignment?.topicPartitions.length };
  }
}

export class ShareMember extends ModernMember {
  protected async heartbeat(node: number, identity: Identity): Promise<Heartbeat> {
    const exchange = { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse };
    const response = await this.request(node, exchange, { ...identity, subscribedTopicNames: ['orders'] });
    return { ...response, assignedCount: response.assignment?.topicPartitions.length };
  }
}

const SUBTOPOLOGY = {
  subtopologyId: '0',
  sourceTopics: ['orders'],
  sourceTopicRegex: [],
  stateChangelogTopics: [],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
};

export class StreamsMember extends ModernMember {
  protected async heartbeat(node: number, identity: Identity): Promise<Heartbeat> {
    const joining = {
      rebalanceTimeoutMs: TIMEOUT_MS,
      activeTasks: [],
      standbyTasks: [],
      warmupTasks: [],
      processId: this.name,
      clientTags: [],
      topology: { epoch: 0, subtopologies: [SUBTOPOLOGY] },
    };
    const response = await this.request(
      node,
      { request: StreamsGroupHeartbeatRequest, response: StreamsGroupHeartbeatResponse },
      { ...identity, endpointInformationEpoch: -1, ...(identity.memberEpoch === 0 ? joining : {}) },
    );
    return { ...response, assignedCount: response.activeTasks?.length };
  }
}
