/**
 * Members of groups whose partitions the broker assigns (KIP-848): they say what they have, and take and give up
 * partitions as they are told.
 */
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  errorName,
  type InputOf,
  OffsetCommitRequest,
  OffsetCommitResponse,
} from '../../../protocol';
import { check } from '../violation';
import { accept, ResponseError } from './client';
import { LostError } from './connection';
import { committedPosition, registerOf, type Share } from './positions';
import { Reader } from './reader';
import type { Scene } from './scene';
import type { Tenures } from './tenures';

const REBALANCE_TIMEOUT_MS = 3_000;
/** From this version on, members choose their ids, and may subscribe to an expression. */
const OWN_ID_VERSION = 1;
/** From this version on, a commit has the epoch of the member. */
const EPOCH_VERSION = 9;
const EARLIEST = -2;
const READ_WAIT_MS = 5;
const LEAVES = -1;

export class ConsumerMember extends Reader {
  readonly #hasOwnId: boolean;
  readonly #pattern: string | null;
  readonly #topicIds = new Map<string, string>();
  #memberId = '';
  #epoch = 0;
  /** When the last heartbeat was sent that was answered. */
  #heardMs = 0;
  /** The same for the last one after which there was nothing to give up. */
  #settledMs = 0;
  /** What it was told to have. It needs a while to give up the rest, and its heartbeats go on meanwhile. */
  #wanted: ReadonlyMap<string, Share> | null = null;
  /** The next heartbeat says everything. */
  #isFull = true;
  #commitCount = 0;
  readonly #offsets = new Map<string, number>();

  constructor(
    scene: Scene,
    name: string,
    readonly groupId: string,
    readonly tenures: Tenures<Share>,
  ) {
    super(scene, name);
    this.#hasOwnId = this.versionOf(ConsumerGroupHeartbeatRequest) >= OWN_ID_VERSION;
    this.#pattern = this.#hasOwnId && this.random.chance(0.2) ? 'steady-.*' : null;
  }

  /** The coordinator may have removed this member, which cannot know it yet. */
  get mayBeOut(): boolean {
    const { nowMs } = this.scene.world.scheduler;
    return (
      nowMs - this.#heardMs >= this.scene.plan.sessionMs || nowMs - this.#settledMs >= REBALANCE_TIMEOUT_MS
    );
  }

  override async play(): Promise<void> {
    for (const { name } of this.scene.plan.topics) {
      const view = await this.insist(() => this.steadyView(name));
      if (view !== null) this.#topicIds.set(view.topicId, name);
    }
    while (this.scene.phase === 'storm') {
      await this.insist(() => this.#beat());
      await this.insist(() => this.#work());
      if (this.random.chance(0.05)) await this.#leave();
      await this.scene.rest(this.scene.plan.restMs);
    }
    await this.#leave();
  }

  async #beat(): Promise<void> {
    const { groupId, scene } = this;
    const exchange = { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse };
    if (this.#epoch === 0) {
      this.#isFull = true;
      if (this.#hasOwnId) this.#memberId ||= `${this.name}.${this.random.below(1e9)}`;
    }
    // After a long silence, others may have what it was told to have: the answer says so.
    if (this.#wanted !== null && !this.mayBeOut && this.random.chance(0.5)) this.#own(this.#wanted);
    const node = await this.coordinatorOf(groupId);
    const isFull = this.#isFull;
    // If the answer is lost, the next heartbeat says everything, and learns what was in it.
    this.#isFull = true;
    const sentMs = scene.world.scheduler.nowMs;
    const response = await this.request(node, exchange, {
      groupId,
      memberId: this.#memberId,
      memberEpoch: this.#epoch,
      ...(isFull ? this.#everything() : {}),
    });
    const { assignment, errorCode, memberEpoch } = response;
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_MEMBER_EPOCH) {
      check(
        errorCode !== ErrorCode.UNKNOWN_MEMBER_ID || this.mayBeOut,
        () => `${groupId}: ${this.name} was expelled, though it was heard at ${this.#heardMs}`,
      );
      this.#forget();
      return;
    }
    accept(errorCode, `ConsumerGroupHeartbeat of ${groupId}: ${response.errorMessage}`);
    this.#heardMs = sentMs;
    this.#memberId = response.memberId!;
    this.#epoch = memberEpoch;
    this.#isFull = false;
    if (assignment !== null) this.#wanted = this.#sharesIn(assignment.topicPartitions);
    const kept = this.tenures.sharesOf(this).map((share) => registerOf(groupId, share));
    if (kept.every((key) => this.#wanted?.has(key) ?? true)) this.#settledMs = sentMs;
  }

  #everything(): Partial<InputOf<typeof ConsumerGroupHeartbeatRequest>> {
    const names = this.scene.plan.topics.map(({ name }) => name);
    const topics = [...this.#topicIds].map(([topicId, name]) => ({
      topicId,
      partitions: this.tenures
        .sharesOf(this)
        .filter(({ topicName }) => topicName === name)
        .map(({ index }) => index),
    }));
    return {
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      subscribedTopicNames: this.#pattern === null ? names : null,
      ...(this.#pattern === null ? {} : { subscribedTopicRegex: this.#pattern }),
      topicPartitions: topics.filter(({ partitions }) => partitions.length > 0),
    };
  }

  #sharesIn(
    topics: readonly { readonly topicId: string; readonly partitions: readonly number[] }[],
  ): ReadonlyMap<string, Share> {
    const shares = new Map<string, Share>();
    for (const { partitions, topicId } of topics) {
      const topicName = this.#topicIds.get(topicId)!;
      for (const index of partitions) {
        const share = { topicName, index };
        shares.set(registerOf(this.groupId, share), share);
      }
    }
    return shares;
  }

  /** The next heartbeat reports it. */
  #own(shares: ReadonlyMap<string, Share>): void {
    this.note(() => `owns ${[...shares.keys()].join(', ') || 'nothing'} in epoch ${this.#epoch}`);
    this.tenures.release(this, (key) => shares.has(key));
    for (const key of this.#offsets.keys()) if (!shares.has(key)) this.#offsets.delete(key);
    for (const [key, share] of shares) this.tenures.take(key, { owner: this, share });
    this.#wanted = null;
    this.#isFull = true;
  }

  #forget(): void {
    this.tenures.release(this);
    this.#offsets.clear();
    this.#wanted = null;
    this.#epoch = 0;
  }

  /** Reads one of the partitions from the committed offset on, and sometimes commits. */
  async #work(): Promise<void> {
    const shares = this.tenures.sharesOf(this);
    if (shares.length === 0) return;
    const share = this.random.pick(shares);
    const key = registerOf(this.groupId, share);
    const offset =
      this.#offsets.get(key) ?? Math.max(0, await committedPosition(this, this.groupId, share, false));
    const at = this.positionIn(share.topicName, await this.steadyView(share.topicName), share.index);
    const fetched = await this.fetch(at, offset, READ_WAIT_MS);
    const next = fetched?.nextOffset ?? (await this.listOffset(at, EARLIEST));
    this.#offsets.set(key, next);
    if (this.random.chance(0.5)) await this.#commit(share, at.topicId, next);
  }

  async #commit(share: Share, topicId: string, offset: number): Promise<void> {
    const { groupId, scene } = this;
    const exchange = { request: OffsetCommitRequest, response: OffsetCommitResponse };
    const node = await this.coordinatorOf(groupId);
    const metadata = `${this.name}.${++this.#commitCount}`;
    const key = registerOf(groupId, share);
    const { nowMs } = scene.world.scheduler;
    const commit = scene.commits.begin(key, offset, metadata, nowMs, this.name);
    const partitions = [
      { partitionIndex: share.index, committedOffset: offset, committedMetadata: metadata },
    ];
    const topics = [{ name: share.topicName, topicId, partitions }];
    const body = { groupId, generationIdOrMemberEpoch: this.#epoch, memberId: this.#memberId, topics };
    const response = await this.request(node, exchange, body, { versionMin: EPOCH_VERSION });
    const { errorCode } = response.topics[0]!.partitions[0]!;
    this.note(() => `commits ${offset} of ${key} as ${metadata}: ${errorName(errorCode)}`);
    if (errorCode === ErrorCode.NONE) {
      commit.endedMs = scene.world.scheduler.nowMs;
      scene.coverage.acted('consumerGroups', `${share.topicName}-${share.index}`);
    } else if (errorCode === ErrorCode.STALE_MEMBER_EPOCH || errorCode === ErrorCode.UNKNOWN_MEMBER_ID) {
      // The next heartbeat tells why.
      commit.isRefused = true;
    } else accept(errorCode, `OffsetCommit of ${key}`);
  }

  async #leave(): Promise<void> {
    const { groupId } = this;
    const memberId = this.#memberId;
    const isMember = this.#epoch > 0;
    this.#forget();
    this.#memberId = '';
    if (!isMember) return;
    try {
      const exchange = { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse };
      const node = await this.coordinatorOf(groupId);
      await this.request(node, exchange, { groupId, memberId, memberEpoch: LEAVES });
    } catch (error) {
      if (!(error instanceof LostError || error instanceof ResponseError)) throw error;
    }
  }
}
