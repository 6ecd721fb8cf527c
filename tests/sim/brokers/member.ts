/**
 * Members of consumer groups: join, assign partitions, read from the committed offset, commit, leave, return.
 */
import {
  ErrorCode,
  errorName,
  HeartbeatRequest,
  HeartbeatResponse,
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
import { accept, ResponseError } from './client';
import { LostError } from './connection';
import { committedPosition, registerOf, type Share } from './positions';
import { Reader } from './reader';
import type { Scene } from './scene';

const REBALANCE_TIMEOUT_MS = 3_000;
const MEMBER_ID_VERSION = 4;
const READ_WAIT_MS = 20;

/** Errors after which another member may own the partitions. */
export const rejoinCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
]);

/** Identifies a committing member: a coordinator refuses earlier generations. */
export interface Membership {
  readonly groupId: string;
  readonly generationId: number;
  readonly memberId: string;
}

/** All assignments by leaders of a group: a member must get its own, of its generation. */
export type Assignments = Set<string>;

export class Member extends Reader {
  #memberId = '';
  #generationId = -1;
  /**
   * When the last request was sent that the coordinator took for a sign of life. As in Kafka, SyncGroup is none once
   * the group is stable, nor is a JoinGroup that leaves the member in its generation.
   */
  #heardMs = 0;
  #commitCount = 0;

  constructor(
    scene: Scene,
    name: string,
    readonly groupId: string,
    readonly assignments: Assignments,
  ) {
    super(scene, name);
  }

  protected get membership(): Membership {
    return { groupId: this.groupId, generationId: this.#generationId, memberId: this.#memberId };
  }

  override async play(): Promise<void> {
    while (this.scene.phase === 'storm') {
      const shares = await this.insist(() => this.#join());
      if (shares === null) return;
      await this.insist(() => this.work(shares));
      if (this.random.chance(0.3)) await this.#leave();
    }
    await this.#leave();
  }

  async #join(): Promise<readonly Share[]> {
    const { groupId } = this;
    for (;;) {
      const node = await this.coordinatorOf(groupId);
      const exchange = { request: JoinGroupRequest, response: JoinGroupResponse };
      const body = {
        groupId,
        sessionTimeoutMs: this.scene.plan.sessionMs,
        rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
        memberId: this.#memberId,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata: Buffer.from(this.name) }],
      };
      const requesting = { versionMin: MEMBER_ID_VERSION, waitMs: REBALANCE_TIMEOUT_MS };
      const sentMs = this.scene.world.scheduler.nowMs;
      const joined = await this.request(node, exchange, body, requesting);
      const { errorCode } = joined;
      if (errorCode === ErrorCode.MEMBER_ID_REQUIRED) this.#memberId = joined.memberId;
      else if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.#memberId = '';
      else {
        accept(errorCode, `JoinGroup ${groupId}`);
        const isRepeated = joined.generationId === this.#generationId && joined.memberId === this.#memberId;
        if (!isRepeated) this.#heardMs = sentMs;
        this.#memberId = joined.memberId;
        this.#generationId = joined.generationId;
        const isLeader = joined.leader === joined.memberId;
        const shares = await this.#sync(node, isLeader ? joined.members.map(({ memberId }) => memberId) : []);
        if (shares !== null) return shares;
      }
    }
  }

  /** null: the generation ended before it began. `memberIds`: the members that the leader has to assign. */
  async #sync(node: number, memberIds: readonly string[]): Promise<readonly Share[] | null> {
    const exchange = { request: SyncGroupRequest, response: SyncGroupResponse };
    const assignments = this.#shareOut(memberIds);
    for (const { memberId, assignment } of assignments) this.assignments.add(`${memberId} ${assignment}`);
    const body = {
      groupId: this.groupId,
      generationId: this.#generationId,
      memberId: this.#memberId,
      protocolType: 'consumer',
      protocolName: 'range',
      assignments,
    };
    const { errorCode, assignment } = await this.request(node, exchange, body, {
      waitMs: REBALANCE_TIMEOUT_MS,
    });
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.#memberId = '';
    if (rejoinCodes.has(errorCode)) return null;
    accept(errorCode, `SyncGroup ${this.groupId}`);
    const text = assignment.toString();
    check(
      this.assignments.has(`${this.#memberId} ${text}`) && text.startsWith(`${this.#generationId}:`),
      () => `${this.groupId}: ${this.name} in generation ${this.#generationId} was given "${text}"`,
    );
    this.note(() => `owns ${text} in ${this.groupId}`);
    const words = text.slice(text.indexOf(':') + 1).split(' ');
    return words.filter(Boolean).map((word) => {
      const [topicName, index] = word.split('/');
      return { topicName: topicName!, index: Number(index) };
    });
  }

  /** `generation:topic/partition topic/partition` for each member, partitions dealt in turn. */
  #shareOut(memberIds: readonly string[]): { readonly memberId: string; readonly assignment: Buffer }[] {
    const partitions = this.scene.plan.topics.flatMap((topic) =>
      Array.from({ length: topic.partitions }, (_, index) => `${topic.name}/${index}`),
    );
    return memberIds.map((memberId, at) => {
      const own = partitions.filter((_, number) => number % memberIds.length === at);
      return { memberId, assignment: Buffer.from(`${this.#generationId}:${own.join(' ')}`) };
    });
  }

  /** Returns when the member has to rejoin or wants to leave. */
  protected async work(shares: readonly Share[]): Promise<void> {
    const offsets = new Map(shares.map((share) => [share, -1]));
    for (const share of shares)
      offsets.set(share, Math.max(0, await committedPosition(this, this.groupId, share, false)));
    for (let count = this.random.between(2, 20); count > 0 && this.scene.phase === 'storm'; count--) {
      for (const [share, offset] of offsets) {
        const view = await this.steadyView(share.topicName);
        const at = this.positionIn(share.topicName, view, share.index);
        const fetched = await this.fetch(at, offset, READ_WAIT_MS);
        offsets.set(share, fetched?.nextOffset ?? (await this.listOffset(at, -2)));
      }
      if (this.random.chance(0.5) && !(await this.#commit(offsets))) return;
      if (!(await this.isMember())) return;
      await this.scene.rest(this.scene.plan.restMs);
    }
  }

  /** False: too late, another member may own the partitions. */
  async #commit(offsets: ReadonlyMap<Share, number>): Promise<boolean> {
    const exchange = { request: OffsetCommitRequest, response: OffsetCommitResponse };
    const { groupId, scene } = this;
    const node = await this.coordinatorOf(groupId);
    const [share, offset] = this.random.pick([...offsets].concat([[{ topicName: '', index: 0 }, 0]]));
    if (share.topicName === '') return true;
    const view = await this.steadyView(share.topicName);
    const metadata = `${this.name}.${++this.#commitCount}`;
    const key = registerOf(groupId, share);
    const commit = scene.commits.begin(key, offset, metadata, scene.world.scheduler.nowMs);
    const partitions = [
      { partitionIndex: share.index, committedOffset: offset, committedMetadata: metadata },
    ];
    const response = await this.request(node, exchange, {
      groupId,
      generationIdOrMemberEpoch: this.#generationId,
      memberId: this.#memberId,
      topics: [{ name: share.topicName, topicId: view.topicId, partitions }],
    });
    const { errorCode } = response.topics[0]!.partitions[0]!;
    this.note(() => `commits ${offset} of ${key} as ${metadata}: ${errorName(errorCode)}`);
    if (errorCode === ErrorCode.NONE) {
      commit.endedMs = scene.world.scheduler.nowMs;
      scene.coverage.acted('classicGroups', `${share.topicName}-${share.index}`);
    } else if (rejoinCodes.has(errorCode)) {
      commit.isRefused = true;
      return false;
    }
    accept(errorCode, `OffsetCommit of ${key}`);
    return true;
  }

  protected async isMember(): Promise<boolean> {
    const exchange = { request: HeartbeatRequest, response: HeartbeatResponse };
    const node = await this.coordinatorOf(this.groupId);
    const body = { groupId: this.groupId, generationId: this.#generationId, memberId: this.#memberId };
    const { scheduler } = this.scene.world;
    const sentMs = scheduler.nowMs;
    const { errorCode } = await this.request(node, exchange, body);
    const maxWaitMs = Math.min(this.scene.plan.sessionMs, REBALANCE_TIMEOUT_MS);
    const mayHaveExpired = scheduler.nowMs - this.#heardMs >= maxWaitMs;
    check(
      errorCode !== ErrorCode.UNKNOWN_MEMBER_ID || mayHaveExpired,
      () => `${this.groupId}: ${this.name} was expelled, though it was heard at ${this.#heardMs}`,
    );
    if (rejoinCodes.has(errorCode)) return false;
    accept(errorCode, `Heartbeat of ${this.groupId}`);
    // As in Kafka, a coordinator that is loading accepts every heartbeat, even one whose session has expired.
    if (!mayHaveExpired) this.#heardMs = sentMs;
    return true;
  }

  async #leave(): Promise<void> {
    if (this.#memberId === '') return;
    const { groupId } = this;
    const memberId = this.#memberId;
    this.#memberId = '';
    try {
      const exchange = { request: LeaveGroupRequest, response: LeaveGroupResponse };
      const node = await this.coordinatorOf(groupId);
      await this.request(node, exchange, { groupId, memberId, members: [{ memberId }] });
    } catch (error) {
      if (!(error instanceof LostError || error instanceof ResponseError)) throw error;
    }
  }
}
