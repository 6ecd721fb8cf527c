/**
 * Knows to whom each group member belongs, and keeps those that a test has left open out of the way of later tests.
 *
 * A consumer is the application's if it joined its group during a setup, looked for the coordinator then, or replaces such
 * a consumer. Any other gives way to a later test's consumer of the same group and topic: until the next reset, or for good
 * if its test has failed. Consumers are recognized by their member ids, and by their client ids if a restart loses those.
 */
import type { JoinGroupRequest } from '../../../protocol';
import { offsetsByKey, partitionKey } from '../../client/admin/offsets';
import { subscriptionOf } from '../../coordinator/group/subscription';
import { Key } from './api-keys';
import { idleResponse } from './idle-member';
import type { Link, Links } from './links';
import type { Operations } from './operations';
import { removeMember } from './remove-member';
import type { Setup } from './setup';

/** A classic member that polls joins again at its next heartbeat: after 3 s, or in kafkajs after a fetch of 5 s. */
const REJOIN_MS_MAX = 6_000;
/** In the consumer protocol, handing a partition over takes two heartbeats of 5 s. */
const RECONCILE_MS_MAX = 12_000;
/** How long a restart waits for members to join, before and after it. That may take a heartbeat interval of 3 s. */
const JOINING_MS_MAX = 4_000;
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
  /** The number of resets before it first joined. */
  readonly resetCount: number;
  /** The API with which it joins. */
  readonly apiKey: number;
  readonly isOfSetup: boolean;
  /** The name of the setup that has started it, or the consumer that it replaces; null if a test has. */
  readonly setupName: string | null;
  /** By name: the topics that existed when this consumer joined its group. Null if it joined after a reset. */
  readonly earlierTopics: ReadonlyMap<string, unknown> | null;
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
  isOfFailedTest: boolean;
  /** It has not joined since it was removed or the data was replaced. */
  mustRejoin: boolean;
  /** When it began to join or was told to; null once it has asked for its assignment. */
  joiningSinceMs: number | null;
  /** A new member with the same client id, which counts as this one unless this one is heard from again. */
  successor: Consumer | null;
}

interface Group {
  consumers: Consumer[];
  /** These two are as of the beginning of this test. */
  applicationCount: number;
  offsets: ReadonlyMap<string, number>;
}

const keyOf = (groupId: string, { client }: Link): string => `${client} ${groupId}`;

/** Whether a consumer may become unrecognizable when it has to join again. */
const isFragile = ({ apiKey, link }: Consumer): boolean =>
  apiKey === Key.joinGroup && !link.hasOneGroupConnection;

const overlaps = (one: Consumer, other: Consumer): boolean =>
  one.topics.some((topic) => other.topics.includes(topic));

const describe = ({ groupId, link, reason }: Consumer): string =>
  `Consumer ${link.client} of group ${groupId} was left open by an earlier test${reason === null ? '' : `, and was removed from the group because ${reason}`}`;

export class Consumers {
  /** Resolves when the workers of failed tests have noticed their removal, or have had the time to. */
  stopping: Promise<unknown> = Promise.resolve();
  readonly #groups = new Map<string, Group>();
  /** The clients that have looked for a group during a setup, and have not joined it yet. */
  readonly #expected = new Map<string, Link>();
  #resetCount = 0;
  #testAtLastReset = 0;
  #isStopping = false;
  /** During a restart: the fragile consumers of tests that it has cut off. */
  #cutOff: readonly Consumer[] = [];
  #sweepAtSize = 0;
  #hasWarnedOfRivals = false;

  constructor(
    private readonly setup: Setup,
    private readonly links: Links,
    private readonly operations: Operations,
    private readonly hasLiveClients: boolean,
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
    const known = this.#find(groupId, memberId, link);
    if (known === undefined && !isJoin) return null;
    const consumer = known ?? this.#add(groupId, apiKey, link);
    if (this.#isStopping && apiKey === Key.heartbeat && isFragile(consumer))
      return idleResponse(apiKey, request, consumer);
    this.#heardFrom(consumer, link);
    if (isJoin) consumer.joiningSinceMs = this.links.nowMs();
    else if (apiKey === Key.syncGroup && !consumer.mustRejoin) consumer.joiningSinceMs = null;
    consumer.memberId = memberId || consumer.memberId;
    consumer.topics = topicsOf(request) ?? consumer.topics;
    if (isJoin) consumer.joinedMs = this.links.nowMs();
    if (known === undefined && !this.#maybeKeepOut(consumer) && !this.#isLeftOver(consumer))
      this.#makeRoomFor(consumer);
    if (consumer.state === 'removed') {
      // If it was just joining when it was removed, its id is known only now.
      this.#remove(consumer, consumer.reason!);
      if (isJoin) consumer.state = 'idle';
    }
    if (isJoin) consumer.mustRejoin = false;
    if (consumer.state !== 'idle') return null;
    consumer.memberId ||= `idle-${link.connection.id}`;
    return idleResponse(apiKey, request, consumer);
  }

  /** After a restart, a commit may be the only request in which a consumer uses its old member id. */
  commits({ groupId, memberId }: MemberRequest, link: Link): void {
    const consumer = this.#find(groupId, memberId, link);
    if (consumer?.mustRejoin) this.#heardFrom(consumer, link);
  }

  /** Whether the response needs `asRebalance`. */
  mustKeepId({ groupId, memberId }: MemberRequest, link: Link): boolean {
    const consumer = this.#find(groupId, memberId, link);
    return consumer?.mustRejoin === true && isFragile(consumer);
  }

  left(groupId: string, memberId: string, link: Link): void {
    const [group, leaving] = [this.#groups.get(groupId), this.#find(groupId, memberId, link)];
    // Some clients recover from a restart by leaving and joining again.
    if (group === undefined || (leaving?.isOfApplication && leaving.mustRejoin)) return;
    group.consumers = group.consumers.filter((one) => one !== leaving);
  }

  /** The test that has run since the last reset has failed. */
  noteFailure(): void {
    for (const { consumers } of this.#groups.values())
      for (const one of consumers) one.isOfFailedTest ||= one.test >= this.#testAtLastReset;
  }

  /** Call before the data is cleared or replaced. */
  beforeReset(hasFailed: boolean): void {
    if (hasFailed) this.noteFailure();
    this.#sweep();
    for (const [key, { client }] of this.#expected)
      if (!this.links.hasClient(client)) this.#expected.delete(key);
    for (const group of this.#groups.values()) {
      const application = group.consumers.filter((one) => one.isOfApplication && !this.#isReplaced(one));
      const fresh = group.consumers.filter(({ test }) => test >= this.#testAtLastReset);
      const ofTest = fresh.filter(({ isOfApplication }) => !isOfApplication);
      // The test has restarted consumers of the application, unless that has ended and a failure left these open.
      if (!hasFailed || application.length > 0)
        application.push(...ofTest.splice(0, group.applicationCount - application.length));
      for (const one of application) one.isOfApplication = true;
      group.applicationCount = application.length;
      // The consumer of a test that has passed may be an application after all, which the next test needs.
      for (const one of group.consumers)
        if (!this.#maybeKeepOut(one) && !one.isOfFailedTest && one.state !== 'member') {
          one.state = 'member';
          one.mustRejoin = true;
        }
      // Those in groups of their own keep running, and their output may surprise the next test.
      for (const one of hasFailed ? ofTest : [])
        if (!one.isNamed && one.link.isOpen) this.warn(describe(one));
    }
    this.#resetCount++;
    this.#testAtLastReset = this.setup.test;
  }

  /**
   * Call after `beforeReset` if the brokers restart on other data. A consumer that is cut off while it joins has no member
   * id, and kafkajs may even stop for good. So joins in progress are completed, and no heartbeat causes another one.
   */
  async beforeStop(): Promise<void> {
    if (!this.setup.isExplicit) return;
    const all = () => [...this.#groups.values()].flatMap(({ consumers }) => consumers);
    const isJoining = ({ joiningSinceMs, link }: Consumer): boolean =>
      link.isOpen && joiningSinceMs !== null && this.links.nowMs() < joiningSinceMs + JOINING_MS_MAX;
    await this.operations.until(() => !all().filter(isFragile).some(isJoining), JOINING_MS_MAX);
    for (const one of all()) one.mustRejoin = true;
    this.#cutOff = all().filter((one) => isFragile(one) && this.#isLeftOver(one) && one.link.isOpen);
    this.#isStopping = true;
  }

  afterStop(): void {
    this.#isStopping = false;
  }

  /** No test runs yet, so a consumer that now joins without a member id is an old one that has lost its id. */
  async awaitLeftOvers(): Promise<void> {
    await this.operations.until(() => this.#missing().length === 0, JOINING_MS_MAX);
    this.#cutOff = [];
  }

  #missing(): readonly Consumer[] {
    return this.#cutOff.filter((one) => !one.link.isOpen && !this.#isReplaced(one));
  }

  /** Call when the data is ready for the next test. */
  afterReset(): void {
    for (const [groupId, group] of this.#groups)
      group.offsets = offsetsByKey(this.operations.committedOffsets(groupId));
  }

  isMember(groupId: string, link: Link): boolean {
    return this.#running(groupId).some((one) => one.link.client === link.client);
  }

  /** Whether a consumer of this setup is still running. */
  hasAnyOf(name: string): boolean {
    return this.#allRunning().some(({ setupName }) => setupName === name);
  }

  /** Whether a running consumer has started after this topic was created, and before the first reset. */
  hasAnyAfter(topic: string): boolean {
    return this.#allRunning().some(({ earlierTopics }) => earlierTopics?.has(topic));
  }

  /** Whether this is a group of the application that had no offsets yet when the test began. */
  isLate(groupId: string): boolean {
    if (this.#resetCount === 0 || this.setup.isOpen || this.#groups.get(groupId)?.offsets.size !== 0)
      return false;
    return this.hasApplication(groupId);
  }

  hasApplication(groupId: string): boolean {
    return this.#running(groupId).some(({ isOfApplication }) => isOfApplication);
  }

  /** Whether all members of a group are known to belong to tests. */
  isOfTests(groupId: string): boolean {
    return this.setup.isExplicit && this.#running(groupId).every((one) => this.#isLeak(one));
  }

  /** One line for each consumer that is left over from an earlier test. */
  explain(only?: string): string[] {
    return (only === undefined ? [...this.#groups.keys()] : [only])
      .flatMap((groupId) => this.#running(groupId))
      .filter((one) => one.isNamed || (one.link.isOpen && this.#isLeftOver(one)))
      .map(describe);
  }

  #isLeftOver({ isOfApplication, resetCount, test }: Consumer): boolean {
    return !isOfApplication && test < this.setup.test && resetCount < this.#resetCount;
  }

  #isLeak(consumer: Consumer): boolean {
    return this.#isLeftOver(consumer) && this.setup.isLeak(consumer.isOfFailedTest);
  }

  #isReplaced({ groupId, successor }: Consumer): boolean {
    return successor !== null && this.#running(groupId).includes(successor);
  }

  #allRunning(): Consumer[] {
    return [...this.#groups.keys()].flatMap((groupId) => this.#running(groupId));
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

  #heardFrom(consumer: Consumer, link: Link): void {
    consumer.link = link;
    if (consumer.mustRejoin && consumer.state !== 'idle') consumer.joiningSinceMs ??= this.links.nowMs();
    const mistaken = this.#isReplaced(consumer) ? consumer.successor : null;
    consumer.successor = null;
    if (mistaken === null) return;
    mistaken.isOfApplication = mistaken.isOfSetup;
    this.#maybeKeepOut(mistaken);
  }

  /** The consumer of a failed test must not take partitions from the application. */
  #maybeKeepOut(consumer: Consumer): boolean {
    const { groupId, isOfApplication, isOfFailedTest, state } = consumer;
    if (isOfApplication || !isOfFailedTest) return false;
    if (!this.#running(groupId).some((one) => one.isOfApplication && overlaps(one, consumer))) return false;
    if (state === 'member') this.#remove(consumer, 'it competes with the application');
    return true;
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
    const isOfSetup = this.#expected.delete(keyOf(groupId, link)) || this.setup.isOpen;
    // Some clients forget their member id when they lose their connection.
    const former = this.#running(groupId)
      .filter((one) => one.isOfApplication && one.link.client === link.client && !this.#isReplaced(one))
      .find((one) => one.mustRejoin || !one.link.isOpen);
    const leftOver = this.#missing().find(
      (one) => one.groupId === groupId && one.link.client === link.client,
    );
    const isEarly = this.#resetCount === 0 && this.operations.brokers().length > 0;
    const consumer: Consumer = {
      groupId,
      test: leftOver?.test ?? this.setup.test,
      resetCount: leftOver?.resetCount ?? this.#resetCount,
      apiKey,
      isOfSetup,
      setupName: former?.setupName ?? (isOfSetup ? this.setup.name : null),
      earlierTopics: former?.earlierTopics ?? (isEarly ? this.operations.metadata.image.topicsByName : null),
      isOfApplication: isOfSetup || former !== undefined,
      link,
      memberId: '',
      topics: [],
      joinedMs: 0,
      state: 'member',
      reason: null,
      isNamed: false,
      isOfFailedTest: leftOver?.isOfFailedTest ?? false,
      mustRejoin: false,
      joiningSinceMs: null,
      successor: null,
    };
    const replaced = former ?? leftOver;
    if (replaced !== undefined) replaced.successor = consumer;
    const group = this.#groups.getOrInsert(groupId, {
      consumers: [],
      applicationCount: 0,
      offsets: new Map(),
    });
    group.consumers = [...this.#running(groupId), consumer];
    return consumer;
  }

  #makeRoomFor(newcomer: Consumer): void {
    const { groupId } = newcomer;
    const members = this.#running(groupId).filter((one) => one !== newcomer && one.state === 'member');
    const rivals = members.filter((one) => overlaps(one, newcomer));
    const leftOver = rivals.filter((one) => this.#isLeak(one));
    this.#stopOtherReaders(newcomer);
    if (!this.setup.isExplicit) this.#warnOfRivals(newcomer, members);
    if (leftOver.length > 0) {
      for (const one of leftOver) this.#remove(one, 'a later test uses the group');
      if (leftOver.length === rivals.length && leftOver.some(({ link }) => link.isOpen))
        this.#undoCommits(newcomer);
    }
    // A setup can follow a test without a reset. After a restart, only consumers that are polled have joined again.
    const mayBeStuck = (one: Consumer): boolean =>
      this.setup.isOpen ? !one.isOfApplication : this.hasLiveClients && this.#isLeftOver(one);
    // Any other may be an application that is just slow.
    const unwanted = members.filter((one) => one.isOfFailedTest || this.setup.isLeak(false));
    const earlier = unwanted.filter((one) => one.state === 'member' && mayBeStuck(one));
    if (earlier.length > 0) this.#limitRebalance(newcomer, earlier);
  }

  /** Without marks, a consumer from before the last reset may be the application's, so it keeps its place. */
  #warnOfRivals(newcomer: Consumer, members: readonly Consumer[]): void {
    const { groupId, isOfApplication, resetCount } = newcomer;
    const old = members.find(
      (one) =>
        one.resetCount < resetCount && one.link.isOpen && !one.isOfFailedTest && !this.#isReplaced(one),
    );
    if (old === undefined || isOfApplication || this.#hasWarnedOfRivals) return;
    this.#hasWarnedOfRivals = true;
    this.warn(
      `Consumer ${old.link.client} of group ${groupId} has run since before the last reset. Because no setup is marked, a new member shares the partitions with it, and a rebalance waits for it. If a test has left it open, close it, or call end-setup before the first test`,
    );
  }

  /** A failed test's worker in a group of its own would repeat the work of the next test's. */
  #stopOtherReaders(newcomer: Consumer): void {
    const others = [...this.#groups.keys()]
      .flatMap((groupId) => (groupId === newcomer.groupId ? [] : this.#running(groupId)))
      .filter(
        (one) => one.isOfFailedTest && one.state === 'member' && this.#isLeak(one) && overlaps(one, newcomer),
      );
    if (others.length === 0) return;
    for (const one of others) this.#remove(one, 'a later test reads its topic');
    this.stopping = this.operations.until(
      () => others.every(({ state }) => state !== 'removed'),
      REJOIN_MS_MAX,
    );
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
    consumer.mustRejoin = true;
    removeMember(this.operations, consumer.apiKey, consumer.groupId, consumer.memberId);
    // If a control has closed its connection, the new member may be the same consumer.
    if (consumer.isNamed || !consumer.link.isOpen) return;
    consumer.isNamed = true;
    this.warn(describe(consumer));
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
