/** The group members whose clients are running. Unlike the coordinators' state, this outlives a rewind. */
import type { RunningBroker } from '../../broker/broker';
import type { MemberName } from '../../host/host';
import { isRunning } from '../common/control-client';
import { type Link, type Links, RECONNECT_MS } from './links';

/** Ids that were not used for this long are forgotten. It is the highest session timeout by default. */
const SILENCE_MS_MAX = 30 * 60_000;
/** Beyond this, the oldest member id of a connection is forgotten. */
const IDS_PER_LINK_MAX = 256;

export interface SeenMember {
  readonly link: Link;
  /** The API of its heartbeats. */
  readonly heartbeatKey: number;
  readonly firstSeenMs: number;
  readonly lastSeenMs: number;
}

export interface LiveGroup {
  readonly groupId: string;
  /** By member id; '' is a client that is joining and has no id yet. */
  readonly members: Map<string, SeenMember>;
  isShare: boolean;
  /** Like `topics`, the number of its running members. */
  memberCount: number;
  /** The subscribed topics, as of the last `survey` at which the coordinator knew members. */
  topics: readonly string[];
  /** Its consumers were seen to apply `auto.offset.reset=earliest`. */
  startsAtEarliest: boolean;
  /** The client that has just fetched the committed offsets, and will look up the missing ones next. */
  startingClient: string | null;
  /** When a member last found a partition without a committed offset. */
  startedMs: number;
  /** When a member last joined or got an assignment. Its earlier positions may not count any more. */
  assignedMs: number;
}

export class Members {
  readonly #groups = new Map<string, LiveGroup>();
  readonly #idsByLink = new WeakMap<Link, (readonly [groupId: string, memberId: string])[]>();
  #additionsUntilSweep = 0;
  #disturbedUntilMs = 0;

  constructor(private readonly links: Links) {}

  seen(groupId: string, memberId: string, heartbeatKey: number, link: Link): void {
    const known = this.#groups.get(groupId)?.members.get(memberId);
    if (known === undefined && this.#additionsUntilSweep-- <= 0)
      this.#additionsUntilSweep = this.live().reduce((sum, { members }) => sum + members.size, 0);
    if (known?.link !== link) this.#limit(link, groupId, memberId);
    const { members } = this.#groups.getOrInsertComputed(groupId, () => this.#newGroup(groupId));
    if (known === undefined) {
      // The new id replaces one that this client had before it joined again.
      const [oldId] =
        [...members].find(
          ([id, old]) => old.link.client === link.client && (id === '' || !old.link.isOpen),
        ) ?? [];
      if (oldId !== undefined) members.delete(oldId);
    }
    const nowMs = this.links.nowMs();
    members.set(memberId, {
      link,
      heartbeatKey,
      firstSeenMs: known?.firstSeenMs ?? nowMs,
      lastSeenMs: nowMs,
    });
  }

  /** Also forgets the ids that the member had earlier on its connection. */
  left(groupId: string, memberId: string): void {
    const members = this.#groups.get(groupId)?.members;
    const leaving = members?.get(memberId);
    if (members === undefined || leaving === undefined) return;
    for (const [id, { lastSeenMs, link }] of members)
      if (id === memberId || (link === leaving.link && lastSeenMs <= leaving.firstSeenMs)) members.delete(id);
  }

  assigned(groupId: string): void {
    const group = this.#groups.get(groupId);
    if (group !== undefined) group.assignedMs = this.links.nowMs();
  }

  fetchedOffsets(groupId: string, { client }: Link, hasFoundAll: boolean): void {
    const group = this.#groups.get(groupId);
    if (group === undefined || !clientsOf([group]).includes(client)) return;
    group.startingClient = hasFoundAll ? null : client;
    if (!hasFoundAll) group.startedMs = this.links.nowMs();
  }

  listedOffsets({ client }: Link, isEarliest: boolean): void {
    for (const group of this.#groups.values()) {
      if (group.startingClient !== client) continue;
      // Kafka Streams also looks up the end to compute its lag, before or after its start. Other clients' later lookups
      // say nothing: Sarama always asks for both ends.
      if (!client.includes('-StreamThread-')) group.startingClient = null;
      group.startsAtEarliest ||= isEarliest;
    }
  }

  /** After a fault or a failover, running clients close the connection to their coordinator for a moment. */
  disturbed(): void {
    this.#disturbedUntilMs = this.links.nowMs() + RECONNECT_MS;
  }

  /** The member if its client is running; without a member id, the one that was seen last. */
  find({ groupId, memberId }: MemberName): SeenMember | undefined {
    const members = this.#groups.get(groupId)?.members;
    if (members === undefined) return undefined;
    const candidates =
      memberId === null
        ? [...members.values()].sort((one, other) => other.lastSeenMs - one.lastSeenMs)
        : [members.get(memberId) ?? members.get('')];
    return candidates.find((member) => member !== undefined && this.#isLive(member));
  }

  /** The groups that have a running member. The others are forgotten. */
  live(): readonly LiveGroup[] {
    for (const { groupId, members } of this.#groups.values()) {
      for (const [id, member] of members) if (!this.#isLive(member)) members.delete(id);
      if (members.size === 0) this.#groups.delete(groupId);
    }
    return [...this.#groups.values()];
  }

  /** Copies the subscriptions from the coordinators. Call before anything that makes those forget members. */
  survey(brokers: readonly RunningBroker[]): readonly LiveGroup[] {
    const groups = this.live();
    for (const { services } of groups.length === 0 ? [] : brokers.filter(isRunning)) {
      const names = [...services.metadata.image.topicsByName.keys()];
      for (const view of services.groups.views()) {
        const group = this.#groups.get(view.groupId);
        if (group === undefined || view.memberCount === 0) continue;
        group.memberCount = Math.min(view.memberCount, group.members.size);
        group.isShare = view.type === 'share';
        const topics = names.filter((name) => view.isSubscribed(name));
        // A group that is forming again has no subscriptions yet.
        if (topics.length > 0) group.topics = topics;
      }
    }
    return groups;
  }

  #limit(link: Link, groupId: string, memberId: string): void {
    const ids = (this.#idsByLink.get(link) ?? []).filter(
      ([group, id]) => this.#groups.get(group)?.members.get(id)?.link === link,
    );
    this.#idsByLink.set(link, ids);
    if (ids.push([groupId, memberId]) <= IDS_PER_LINK_MAX) return;
    const [group, id] = ids.shift()!;
    this.#groups.get(group)!.members.delete(id);
  }

  #newGroup(groupId: string): LiveGroup {
    return {
      groupId,
      members: new Map(),
      isShare: false,
      memberCount: 0,
      topics: [],
      startsAtEarliest: false,
      startingClient: null,
      startedMs: Number.NEGATIVE_INFINITY,
      assignedMs: this.links.nowMs(),
    };
  }

  #isLive({ lastSeenMs, link }: SeenMember): boolean {
    const nowMs = this.links.nowMs();
    if (nowMs - lastSeenMs > SILENCE_MS_MAX) return false;
    return link.isLive(nowMs) || (nowMs < this.#disturbedUntilMs && this.links.hasClient(link.client));
  }
}

export const clientsOf = (groups: readonly LiveGroup[]): readonly string[] => [
  ...new Set(groups.flatMap(({ members }) => Array.from(members.values(), ({ link }) => link.client))),
];

/** Kafka Streams names its internal topics after its group, and fails if one of them disappears. */
export const isStreamsTopic = ({ groupId }: LiveGroup, name: string): boolean =>
  name.startsWith(`${groupId}-`) && /-(?:changelog|repartition)$/.test(name);

export const needsTopic = (group: LiveGroup, name: string): boolean =>
  group.topics.includes(name) || isStreamsTopic(group, name);
