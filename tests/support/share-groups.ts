/** Members of share groups, as a client has them. */
import {
  type InputOf,
  ShareAcknowledgeRequest,
  ShareAcknowledgeResponse,
  ShareFetchRequest,
  ShareFetchResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  type ValueOf,
} from '../../protocol';
import { startGroupBroker } from './groups';
import { decodeReply, elapse, elapseUntil, type MemoryClient } from './memory-client';
import type { SimulatedBroker } from './simulated-broker';
import { texts } from './topics';

type Fetched = ValueOf<typeof ShareFetchResponse>;
type FetchedPartition = Fetched['responses'][number]['partitions'][number];
type Acknowledgement = InputOf<
  typeof ShareFetchRequest
>['topics'][number]['partitions'][number]['acknowledgementBatches'][number];

/** A broker with few partitions of groups and of their states. */
export const startShareBroker = (
  overrides: Readonly<Record<string, string>> = {},
): Promise<SimulatedBroker> =>
  startGroupBroker({
    'share.coordinator.state.topic.num.partitions': '3',
    'group.share.assignment.interval.ms': '0',
    ...overrides,
  });

export class ShareMember {
  memberEpoch = 0;
  sessionEpoch = 0;
  client!: MemoryClient;

  private constructor(
    readonly broker: SimulatedBroker,
    readonly memberId: string,
    readonly groupId: string,
  ) {}

  static async connect(broker: SimulatedBroker, memberId: string, groupId = 'g'): Promise<ShareMember> {
    const member = new ShareMember(broker, memberId, groupId);
    member.client = await broker.connect();
    return member;
  }

  /** Joins, and waits until it may read all partitions that the broker gives it. */
  static async join(
    broker: SimulatedBroker,
    memberId: string,
    topics: readonly string[] = ['t'],
    groupId = 'g',
  ): Promise<ShareMember> {
    const member = await ShareMember.connect(broker, memberId, groupId);
    await member.beat({ subscribedTopicNames: [...topics] });
    for (let beats = 0; beats < 20; beats++) {
      await elapse(broker.world, 50);
      const { assignment } = await member.beat({ subscribedTopicNames: [...topics] });
      if ((assignment?.topicPartitions.length ?? 0) > 0) return member;
    }
    throw new Error(`${memberId} gets no partitions`);
  }

  async beat(
    body: Partial<InputOf<typeof ShareGroupHeartbeatRequest>>,
  ): Promise<ValueOf<typeof ShareGroupHeartbeatResponse>> {
    const { groupId, memberEpoch, memberId } = this;
    const requested = { groupId, memberId, memberEpoch, ...body };
    const response = await this.broker.request(
      ShareGroupHeartbeatRequest,
      ShareGroupHeartbeatResponse,
      1,
      requested,
    );
    if (response.errorCode === 0) this.memberEpoch = response.memberEpoch;
    return response;
  }

  /** Sends a ShareFetch for partition 0 and returns how to await its answer. */
  send(
    topicId: string,
    body: Partial<InputOf<typeof ShareFetchRequest>> & {
      readonly acknowledged?: readonly Acknowledgement[];
    } = {},
    version = 2,
  ): () => Promise<Fetched> {
    const { acknowledged = [], ...rest } = body;
    const partitions = [{ partitionIndex: 0, acknowledgementBatches: [...acknowledged] }];
    const expected = this.client.frames.length;
    this.client.send(ShareFetchRequest, version, {
      groupId: this.groupId,
      memberId: this.memberId,
      shareSessionEpoch: this.sessionEpoch,
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes: 1 << 20,
      maxRecords: 500,
      batchSize: 500,
      topics: [{ topicId, partitions }],
      forgottenTopicsData: [],
      ...rest,
    });
    return async () => {
      await elapseUntil(this.broker.world, () => this.client.frames.length > expected, 20_000);
      const response = decodeReply(ShareFetchResponse, version, this.client.frames[expected]!);
      if (response.errorCode === 0) this.sessionEpoch++;
      return response;
    };
  }

  async fetch(...sent: Parameters<ShareMember['send']>): Promise<FetchedPartition> {
    const response = await this.send(...sent)();
    if (response.errorCode !== 0)
      throw new Error(`ShareFetch: ${response.errorCode} ${response.errorMessage}`);
    return response.responses[0]?.partitions[0] ?? nothing;
  }

  async acknowledge(
    topicId: string,
    acknowledged: readonly Acknowledgement[],
    body: Partial<InputOf<typeof ShareAcknowledgeRequest>> = {},
    version = 2,
  ): Promise<ValueOf<typeof ShareAcknowledgeResponse>> {
    const partitions = [{ partitionIndex: 0, acknowledgementBatches: [...acknowledged] }];
    const expected = this.client.frames.length;
    this.client.send(ShareAcknowledgeRequest, version, {
      groupId: this.groupId,
      memberId: this.memberId,
      shareSessionEpoch: this.sessionEpoch,
      topics: [{ topicId, partitions }],
      ...body,
    });
    await elapseUntil(this.broker.world, () => this.client.frames.length > expected, 20_000);
    const response = decodeReply(ShareAcknowledgeResponse, version, this.client.frames[expected]!);
    if (response.errorCode === 0) this.sessionEpoch++;
    return response;
  }
}

const nothing: FetchedPartition = {
  partitionIndex: 0,
  errorCode: 0,
  errorMessage: null,
  acknowledgeErrorCode: 0,
  acknowledgeErrorMessage: null,
  currentLeader: { leaderId: 0, leaderEpoch: 0 },
  records: Buffer.alloc(0),
  acquiredRecords: [],
};

/** `0:a`, but only records that the member holds, each with `*` for every earlier delivery. */
export function heldTexts({ acquiredRecords, records }: FetchedPartition): string[] {
  return texts(records).flatMap((text) => {
    const offset = Number(text.slice(0, text.indexOf(':')));
    const range = acquiredRecords.find(
      ({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset,
    );
    return range === undefined ? [] : [text + '*'.repeat(range.deliveryCount - 1)];
  });
}

export const settled = (firstOffset: number, lastOffset: number, ...acknowledgeTypes: number[]) => ({
  firstOffset,
  lastOffset,
  acknowledgeTypes,
});
