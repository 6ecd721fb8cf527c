/**
 * Members that compete for one place in a group: they share an instance id, or one removes the other. A member that has lost
 * its place goes on committing, also long afterwards, and must be rejected from the moment at which its loss was confirmed.
 */
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  errorName,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  SyncGroupRequest,
  SyncGroupResponse,
} from '../../../protocol';
import { check } from '../violation';
import { accept, SimulatedClient } from './client';
import { rejoinCodes } from './member';
import type { RivalGroup } from './plan';
import { committedPosition, registerOf } from './positions';
import type { Scene } from './scene';

const REBALANCE_TIMEOUT_MS = 200;
const INSTANCE_ID_VERSION = 5;
const EPOCH_VERSION = 9;
const LEAVES = -1;
const LEAVES_FOR_A_WHILE = -2;
const heartbeat = { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse };

const rejections: ReadonlySet<number> = new Set<number>([
  ...rejoinCodes,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.UNRELEASED_INSTANCE_ID,
]);

/** A membership that the coordinator has stored. */
export interface Seat {
  readonly memberId: string;
  /** The generation, or the member epoch. */
  readonly epoch: number;
  readonly joinedMs: number;
  /** `Scene.rewinds` at that time. */
  readonly rewinds: number;
  isLost: boolean;
}

export class RivalMember extends SimulatedClient {
  readonly #instanceId: string | null;
  readonly #share = { topicName: this.scene.plan.topics[0]!.name, index: 0 };
  #count = 0;

  /** @param seats  Those of all members of the group. */
  constructor(
    scene: Scene,
    name: string,
    private readonly groupId: string,
    private readonly group: RivalGroup,
    private readonly seats: Seat[],
  ) {
    super(scene, name);
    this.#instanceId = group.isStatic ? 'instance' : null;
  }

  get #seats(): Seat[] {
    return this.seats.filter(({ rewinds }) => rewinds === this.scene.rewinds);
  }

  async play(): Promise<void> {
    const { random, scene } = this;
    while (scene.phase === 'storm') {
      await this.once(async () => {
        const seat = await (this.group.protocol === 'classic' ? this.#joinClassic() : this.#joinConsumer());
        if (seat === null) return;
        for (let count = random.between(1, 4); count > 0 && scene.phase === 'storm'; count--) {
          await this.#commit(random.chance(0.7) ? seat : random.pick(this.#seats.slice(-4)));
          await scene.rest(scene.contenderRestMs);
        }
        if (this.group.protocol === 'consumer') await Promise.all([this.#leave(seat), this.#commit(seat)]);
        await committedPosition(this, this.groupId, this.#share, false);
      });
      await scene.rest(2 * scene.plan.restMs);
    }
  }

  async #joinClassic(): Promise<Seat | null> {
    const { groupId, scene } = this;
    const groupInstanceId = this.#instanceId;
    const node = await this.coordinatorOf(groupId);
    if (groupInstanceId === null) await this.#removeOthers(node);
    const sentMs = scene.nowMs;
    const join = (memberId: string) =>
      this.request(
        node,
        { request: JoinGroupRequest, response: JoinGroupResponse },
        {
          groupId,
          groupInstanceId,
          memberId,
          sessionTimeoutMs: scene.plan.sessionMs,
          rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
          protocolType: 'consumer',
          protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
        },
        { versionMin: INSTANCE_ID_VERSION, waitMs: REBALANCE_TIMEOUT_MS },
      );
    let joined = await join('');
    if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) joined = await join(joined.memberId);
    if (!this.#isAccepted(joined.errorCode, 'JoinGroup')) return null;
    const { generationId, memberId, members } = joined;
    const joinedMs = scene.nowMs;
    const assignments = members.map((member) => ({ memberId: member.memberId, assignment: Buffer.alloc(0) }));
    const protocol = { protocolType: 'consumer', protocolName: 'range' };
    const synced = await this.request(
      node,
      { request: SyncGroupRequest, response: SyncGroupResponse },
      { groupId, groupInstanceId, generationId, memberId, assignments, ...protocol },
      { versionMin: 3, waitMs: REBALANCE_TIMEOUT_MS },
    );
    // As in Kafka, a generation is stored only with its assignment.
    if (!this.#isAccepted(synced.errorCode, 'SyncGroup')) return null;
    for (const seat of this.#seats) if (seat.epoch < generationId) seat.isLost = true;
    return this.#take(memberId, generationId, sentMs, joinedMs);
  }

  async #removeOthers(node: number): Promise<void> {
    const members = this.#seats.filter(({ isLost }) => !isLost).map(({ memberId }) => ({ memberId }));
    if (members.length === 0) return;
    const exchange = { request: LeaveGroupRequest, response: LeaveGroupResponse };
    await this.request(node, exchange, { groupId: this.groupId, memberId: '', members }, { versionMin: 3 });
  }

  /** Each attempt has a new member id, so that a late request cannot bring an earlier member back. */
  async #joinConsumer(): Promise<Seat | null> {
    const { groupId, scene } = this;
    const node = await this.coordinatorOf(groupId);
    const sentMs = scene.nowMs;
    const body = {
      groupId,
      memberId: `${this.name}.${++this.#count}`,
      memberEpoch: 0,
      instanceId: this.#instanceId,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      subscribedTopicNames: [this.#share.topicName],
      topicPartitions: [],
    };
    const { errorCode, memberEpoch, memberId } = await this.request(node, heartbeat, body);
    if (!this.#isAccepted(errorCode, 'ConsumerGroupHeartbeat')) return null;
    return this.#take(memberId!, memberEpoch, sentMs, scene.nowMs);
  }

  /** A static member leaves its place to the next member that joins with its instance id. */
  async #leave(seat: Seat): Promise<void> {
    const { groupId } = this;
    const memberEpoch = this.group.isStatic && this.random.chance(0.8) ? LEAVES_FOR_A_WHILE : LEAVES;
    const body = { groupId, memberId: seat.memberId, memberEpoch, instanceId: this.#instanceId };
    await this.once(async () => {
      const { errorCode } = await this.request(await this.coordinatorOf(groupId), heartbeat, body);
      if (this.#isAccepted(errorCode, 'the leave') && memberEpoch === LEAVES) seat.isLost = true;
    });
  }

  #take(memberId: string, epoch: number, sentMs: number, joinedMs: number): Seat {
    if (this.group.isStatic) for (const seat of this.#seats) if (seat.joinedMs < sentMs) seat.isLost = true;
    const seat = { memberId, epoch, joinedMs, rewinds: this.scene.rewinds, isLost: false };
    this.seats.push(seat);
    this.note(() => `is ${memberId} in epoch ${epoch} of ${this.groupId}`);
    return seat;
  }

  async #commit(seat: Seat): Promise<void> {
    const { groupId, scene } = this;
    const { index, topicName } = this.#share;
    await this.once(async () => {
      const { topicId } = await this.steadyView(topicName);
      const node = await this.coordinatorOf(groupId);
      const { epoch, isLost, memberId } = seat;
      // A copy of the cluster would lower an offset beyond the end of its log.
      const offset = scene.ledger.partition(topicName, { topicId, index }).knownEndOffset;
      const metadata = `${this.name}.${++this.#count}`;
      const commit = scene.commits.begin(registerOf(groupId, this.#share), offset, metadata, scene.nowMs);
      commit.isRefused = isLost;
      const partitions = [{ partitionIndex: index, committedOffset: offset, committedMetadata: metadata }];
      const member = { memberId, generationIdOrMemberEpoch: epoch, groupInstanceId: this.#instanceId };
      const { topics } = await this.request(
        node,
        { request: OffsetCommitRequest, response: OffsetCommitResponse },
        { groupId, ...member, topics: [{ name: topicName, topicId, partitions }] },
        { versionMin: EPOCH_VERSION },
      );
      if (this.#isAccepted(topics[0]!.partitions[0]!.errorCode, `the commit ${metadata} as ${memberId}`)) {
        check(
          !isLost,
          () => `fenced: ${memberId} commits in epoch ${epoch} of ${groupId}, which it has lost`,
        );
        commit.endedMs = scene.nowMs;
        return;
      }
      commit.isRefused = true;
      const feature = this.group.isStatic ? 'rivalStaticMembers' : 'removedMembers';
      if (isLost) scene.coverage.acted(feature, `${topicName}-${index}`);
    });
  }

  /** @throws ResponseError */
  #isAccepted(errorCode: number, what: string): boolean {
    this.note(() => `${what}: ${errorName(errorCode)}`);
    if (rejections.has(errorCode)) return false;
    accept(errorCode, `${what} in ${this.groupId}`);
    return true;
  }
}
