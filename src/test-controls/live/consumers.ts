/** Knows to whom each group member belongs, and keeps those that a test has left open out of the way of later tests. */
import type { JoinGroupRequest } from '../../../protocol';
import { partitionKey } from '../../client/admin/offsets';
import { subscriptionOf } from '../../coordinator/group/subscription';
import { Key } from './api-keys';
import { idleResponse } from './idle-member';
import type { Link, Links } from './links';
import type { Operations } from './operations';
import type { Setup } from './setup';

/** A classic member that polls joins again at its next heartbeat: after 3 s, or in kafkajs after a fetch of 5 s. */
const REJOIN_MS_MAX = 6_000;
/** In the consumer protocol, handing a partition over takes two heartbeats of 5 s. */
const RECONCILE_MS_MAX = 12_000;
const LOOKUPS_MAX = 10_000;

export interface MemberRequest extends Partial<Pick<JoinGroupRequest, 'protocols' | 'protocolType'>> {
  readonly groupId: string;
  readonly memberId: string;
  /** Absent in the classic protocol; 0 to join, and negative to leave. */
  readonly memberEpoch?: number;
  readonly subscribedTopicNames?: readonly string[] | null;
}

interface Consumer {
  readonly groupId: string;
  /** The number of the test in which it first joined. */
  readonly test: number;
  /** The API with which it joins. */
  readonly apiKey: number;
  isOfApplication: boolean;
  link: Link;
  memberId: string;
  topics: readonly string[];
  joinedMs: number;
  /** `removed`: it is out of its group, and has yet to notice. `idle`: it gets `idleResponse`. */
  state: 'member' | 'removed' | 'idle';
  /** Why it was last removed; null if it never was. */
  reason: string | null;
  isNamed: boolean;
  /** It would compete with the application, so a reset does not let it back in. */
  staysOut: boolean;
  /** It has not joined since the data was replaced. */
  mustRejoin: boolean;
  /** In this test it was recognized only by its client id, so it may be a new consumer with the same one. */
  isPresumed: boolean;
}

interface Group {
  consumers: Consumer[];
  /** These two are as of the beginning of this test. */
  applicationCount: number;
  offsets: ReadonlyMap<string, number>;
}

const keyOf = (groupId: string, { client }: Link): string => `${client} ${groupId}`;

const overlaps = (one: Consumer, other: Consumer): boolean =>
  one.topics.some((topic) => other.topics.includes(topic));

const describe = ({ groupId, link, reason }: Consumer): string =>
  `Consumer ${link.client} of group ${groupId} was left open by an earlier test${reason === null ? '' : `, and was removed from the group because ${reason}`}`;

export class Consumers {
  readonly #groups = new Map<string, Group>();
  /** The clients that have looked for a group during a setup, and have not joined it yet. */
  readonly #expected = new Map<string, Link>();
  /** The clients of the application that a restart has cut off from a group. They may return without a member id. */
  readonly #restarted = new Map<string, Link>();
  #test = 0;
  #sweepAtSize = 0;

  constructor(
    private readonly setup: Setup,
    private readonly links: Links,
    private readonly operations: Operations,
    private readonly warn: (message: string) => void,
  ) {}

  /** Frameworks start their consumers in the background, so those may join only after the setup. */
  lookedUp(groupId: string, link: Link): void {
    if (this.setup.isOpen && !this.isMember(groupId, link) && this.#expected.size < LOOKUPS_MAX)
      this.#expected.set(keyOf(groupId, link), link);
  }

  /** Notes a request of a member. Returns the response if the request must not reach the coordinator. */
  intercept(apiKey: number, request: MemberRequest, link: Link): object | null {
    const { groupId, memberEpoch, memberId } = request;
    const isJoin = apiKey === Key.joinGroup || memberEpoch === 0;
    const known = this.#find(groupId, memberId, link) ?? (isJoin ? this.#presume(groupId, link) : undefined);
    if (known === undefined && !isJoin) return null;
    const consumer = known ?? this.#add(groupId, apiKey, link);
    consumer.link = link;
    consumer.memberId = memberId || consumer.memberId;
    consumer.topics = topicsOf(request) ?? consumer.topics;
    if (isJoin) {
      consumer.joinedMs = this.links.nowMs();
      consumer.mustRejoin = false;
    }
    if (known === undefined) this.#makeRoomFor(consumer);
    if (consumer.state === 'removed') {
      // If it was just joining when it was removed, its id is known only now.
      this.#remove(consumer, consumer.reason!);
      if (isJoin) consumer.state = 'idle';
    }
    if (consumer.state !== 'idle') return null;
    return idleResponse(apiKey, request, consumer.memberId || `idle-${link.connection.id}`);
  }

  /** After a restart, a commit may be the only request in which a consumer uses its old member id. */
  commits({ groupId, memberId }: MemberRequest, link: Link): void {
    const consumer = this.#find(groupId, memberId, link);
    if (consumer?.mustRejoin) consumer.link = link;
  }

  left(groupId: string, memberId: string, link: Link): void {
    const [group, leaving] = [this.#groups.get(groupId), this.#find(groupId, memberId, link)];
    if (group !== undefined) group.consumers = group.consumers.filter((one) => one !== leaving);
  }

  /** Call before the data is cleared or replaced. */
  endTest(hasFailed: boolean): void {
    this.#sweep();
    for (const clients of [this.#expected, this.#restarted])
      for (const [key, { client }] of clients) if (!this.links.hasClient(client)) clients.delete(key);
    for (const group of this.#groups.values()) {
      const application = group.consumers.filter(({ isOfApplication }) => isOfApplication);
      const fresh = group.consumers.filter((one) => !one.isOfApplication && one.test === this.#test);
      // The test has restarted consumers of the application, unless that has ended and a failure left these open.
      if (!hasFailed || application.length > 0)
        application.push(...fresh.splice(0, group.applicationCount - application.length));
      for (const one of application) one.isOfApplication = true;
      group.applicationCount = application.length;
      for (const one of group.consumers) {
        one.isPresumed = false;
        const isSuspect = one.staysOut || (hasFailed && fresh.includes(one));
        one.staysOut = isSuspect && application.some((other) => overlaps(one, other));
        // It may be an application after all, which the next test needs.
        if (!one.staysOut) one.state = 'member';
        else if (one.state === 'member') this.#remove(one, 'it competes with the application');
      }
    }
    this.#test++;
  }

  /** Call after `endTest` if the brokers restart on other data. */
  restart(): void {
    if (!this.setup.isExplicit) return;
    for (const [groupId, { consumers }] of this.#groups)
      for (const one of consumers) {
        one.mustRejoin = true;
        if (one.isOfApplication) this.#restarted.set(keyOf(groupId, one.link), one.link);
      }
  }

  /** Call when the data is ready for the next test. */
  beginTest(): void {
    for (const [groupId, group] of this.#groups) this.#noteOffsets(groupId, group);
  }

  isMember(groupId: string, link: Link): boolean {
    return this.#running(groupId).some((one) => one.link.client === link.client);
  }

  /** Whether this is a group of the application that had no offsets yet when the test began. */
  isLate(groupId: string): boolean {
    if (this.#test === 0 || this.setup.isOpen || this.#groups.get(groupId)?.offsets.size !== 0) return false;
    return this.#running(groupId).some(({ isOfApplication }) => isOfApplication);
  }

  /** Whether all members of a group are known to belong to tests. */
  isOfTests(groupId: string): boolean {
    return this.setup.isExplicit && !this.#running(groupId).some(({ isOfApplication }) => isOfApplication);
  }

  /** One line for each consumer that is left over from an earlier test. */
  explain(only?: string): string[] {
    return (only === undefined ? [...this.#groups.keys()] : [only])
      .flatMap((groupId) => this.#running(groupId))
      .filter((one) => one.isNamed || (one.link.isOpen && this.#isLeftOver(one)))
      .map(describe);
  }

  #noteOffsets(groupId: string, group: Group): void {
    const offsets = this.operations.committedOffsets(groupId);
    group.offsets = new Map(offsets.map((one) => [partitionKey(one), one.offset]));
  }

  #isLeftOver({ isOfApplication, test }: Consumer): boolean {
    return !isOfApplication && test < this.#test;
  }

  #running(groupId: string): Consumer[] {
    const nowMs = this.links.nowMs();
    return this.#groups.get(groupId)?.consumers.filter(({ link }) => link.isLive(nowMs)) ?? [];
  }

  #find(groupId: string, memberId: string, link: Link): Consumer | undefined {
    const consumers = this.#groups.get(groupId)?.consumers ?? [];
    return (
      consumers.find((one) => memberId !== '' && one.memberId === memberId) ??
      consumers.find((one) => one.link === link)
    );
  }

  #belongsToApplication(groupId: string, link: Link): boolean {
    const key = keyOf(groupId, link);
    return this.setup.isOpen || this.#expected.has(key) || this.#restarted.has(key);
  }

  /** When kafkajs learns that a restart has voided its member id, it joins without one on yet another connection. */
  #presume(groupId: string, link: Link): Consumer | undefined {
    if (link.isLibrdkafka || this.#belongsToApplication(groupId, link)) return undefined;
    const [only, ...others] = this.#running(groupId).filter((one) => one.link.client === link.client);
    if (!only?.mustRejoin || others.length > 0 || !(only.link.isOpen || only.staysOut)) return undefined;
    only.isPresumed = true;
    return only;
  }

  #sweep(): void {
    for (const [groupId, group] of this.#groups) {
      group.consumers = this.#running(groupId);
      if (group.consumers.length === 0) this.#groups.delete(groupId);
    }
    this.#sweepAtSize = 2 * this.#groups.size;
  }

  #add(groupId: string, apiKey: number, link: Link): Consumer {
    if (this.#groups.size > this.#sweepAtSize) this.#sweep();
    // Some clients forget their member id when they lose their connection.
    const former = this.#running(groupId).find(
      (one) => one.isOfApplication && (one.mustRejoin || !one.link.isOpen) && one.link.client === link.client,
    );
    const consumer: Consumer = {
      groupId,
      test: this.#test,
      apiKey,
      isOfApplication: this.#belongsToApplication(groupId, link) || former !== undefined,
      link,
      memberId: '',
      topics: [],
      joinedMs: 0,
      state: 'member',
      reason: null,
      isNamed: false,
      staysOut: false,
      mustRejoin: false,
      isPresumed: false,
    };
    this.#expected.delete(keyOf(groupId, link));
    const group = this.#groups.get(groupId) ?? { consumers: [], applicationCount: 0, offsets: new Map() };
    group.consumers = [...this.#running(groupId).filter((one) => one !== former), consumer];
    this.#groups.set(groupId, group);
    return consumer;
  }

  #makeRoomFor(newcomer: Consumer): void {
    const { groupId } = newcomer;
    const members = this.#running(groupId).filter((one) => one !== newcomer && one.state === 'member');
    const rivals = members.filter((one) => overlaps(one, newcomer));
    const leftOver = rivals.filter(
      (one) => this.#isLeftOver(one) && !(one.isPresumed && one.link.client === newcomer.link.client),
    );
    // Without marked setups they may be an application.
    if (leftOver.length > 0 && this.setup.isExplicit) {
      for (const one of leftOver) this.#remove(one, 'a later test uses the group');
      if (leftOver.length === rivals.length && leftOver.some(({ link }) => link.isOpen))
        this.#undoCommits(newcomer);
    }
    const earlier = members.filter((one) =>
      this.setup.isExplicit ? this.#isLeftOver(one) : one.test < this.#test,
    );
    if (earlier.some(({ state }) => state === 'member')) this.#limitRebalance(newcomer, earlier);
  }

  /** A consumer that is no longer polled still sends heartbeats, and would hold up the rebalance for minutes. */
  #limitRebalance({ apiKey, groupId, joinedMs }: Consumer, earlier: readonly Consumer[]): void {
    const [limitMs, waiting] =
      apiKey === Key.joinGroup ? [REJOIN_MS_MAX, 'PreparingRebalance'] : [RECONCILE_MS_MAX, 'Reconciling'];
    const { operations } = this;
    const late = (): readonly Consumer[] =>
      this.#running(groupId).filter(
        (one) => earlier.includes(one) && one.state === 'member' && one.joinedMs < joinedMs,
      );
    let hasBegun = false;
    // In the newer protocols no member joins again, so only the state shows the end of this rebalance.
    const isOver = (): boolean => {
      const state = operations.groupView(groupId)?.state;
      hasBegun ||= state === waiting;
      return late().length === 0 || state === undefined || (hasBegun && state === 'Stable');
    };
    void operations.until(isOver, limitMs).then((hasEnded) => {
      if (hasEnded || operations.groupView(groupId)?.state !== waiting) return;
      for (const one of late()) {
        this.#remove(one, `it held up a rebalance for ${limitMs / 1000} s`);
        // If it was only slow, it joins again.
        one.state = 'member';
      }
    });
  }

  /** The removed consumers may have read this test's records already. */
  #undoCommits({ groupId, topics }: Consumer): void {
    const { operations } = this;
    const { offsets } = this.#groups.get(groupId)!;
    const before = operations
      .committedOffsets(groupId)
      .filter(({ topic }) => topics.includes(topic))
      .map((one) => ({
        ...one,
        offset: offsets.get(partitionKey(one)) ?? operations.logOf(one)?.startOffset ?? 0,
      }));
    operations.commit(groupId, before).catch((error: Error) => this.warn(error.message));
  }

  #remove(consumer: Consumer, reason: string): void {
    consumer.state = 'removed';
    consumer.reason = reason;
    this.#leave(consumer);
    // If a control has closed its connection, the new member may be the same consumer.
    if (consumer.isNamed || !consumer.link.isOpen) return;
    consumer.isNamed = true;
    this.warn(describe(consumer));
  }

  #leave({ apiKey, groupId, memberId }: Consumer): void {
    const groups = this.operations.coordinatorOf(groupId);
    const members = [{ memberId, groupInstanceId: null, reason: 'an earlier test left it open' }];
    if (apiKey === Key.joinGroup) groups?.classic.leave({ groupId, members }, () => {});
    else groups?.expireMembers((one) => one.groupId === groupId && one.memberId === memberId);
  }
}

/** The subscription, if the request states one. Kafka Streams has none here, since it cannot be kept idle. */
function topicsOf({
  protocols,
  protocolType,
  subscribedTopicNames,
}: MemberRequest): readonly string[] | null {
  const first = protocolType === 'consumer' ? protocols?.[0] : undefined;
  if (first === undefined || first.name === 'stream') return subscribedTopicNames ?? null;
  return subscriptionOf(first.metadata, 0)?.topics ?? null;
}
