/** `uniform` for members that subscribe to different topics: loads are evened out topic by topic. */
import { type Assigned, Draft, type GroupToAssign, type MemberToAssign } from './assignment';
import { Loads } from './loads';

/** Rounds over all topics; later ones gain next to nothing. */
const ROUNDS_MAX = 16;
const NOBODY = -1;

interface Topic {
  readonly id: string;
  /** Indexes into the list of members. */
  readonly subscribers: number[];
  /** The member of each partition. */
  readonly owners: number[];
}

export function assignMixed({ members, partitionCountOf }: GroupToAssign): Assigned {
  return new Mixed(members, partitionCountOf).assign();
}

class Mixed {
  readonly #members: readonly MemberToAssign[];
  readonly #drafts: readonly Draft[];
  /** Number of partitions per member. */
  readonly #loads: number[];
  readonly #topics = new Map<string, Topic>();

  constructor(members: readonly MemberToAssign[], partitionCountOf: (topicId: string) => number) {
    this.#members = members;
    this.#drafts = members.map(({ assigned }) => new Draft(assigned));
    this.#loads = members.map(() => 0);
    for (const [member, { topicIds }] of members.entries()) {
      for (const id of topicIds) {
        let topic = this.#topics.get(id);
        if (topic === undefined) {
          topic = { id, subscribers: [], owners: new Array(partitionCountOf(id)).fill(NOBODY) };
          this.#topics.set(id, topic);
        }
        topic.subscribers.push(member);
      }
    }
  }

  assign(): Assigned {
    for (const [member, { assigned, topicIds }] of this.#members.entries()) {
      const isWanted = new Set(topicIds);
      for (const [topicId, partitions] of assigned) {
        if (!isWanted.has(topicId)) {
          this.#drafts[member]!.removeTopic(topicId);
          continue;
        }
        const { owners } = this.#topics.get(topicId)!;
        for (const partition of partitions) owners[partition] = member;
        this.#loads[member]! += partitions.length;
      }
    }
    const topics = [...this.#topics.values()].sort(inOrder);
    for (const topic of topics) this.#assignFree(topic);
    this.#balance(topics.filter(({ subscribers }) => subscribers.length > 1));
    return new Map(this.#members.map(({ memberId }, at) => [memberId, this.#drafts[at]!.done()]));
  }

  #loadsOf({ subscribers }: Topic): Loads {
    return new Loads(subscribers, (member) => this.#loads[member]!);
  }

  #assignFree(topic: Topic): void {
    if (!topic.owners.includes(NOBODY)) return;
    const loads = this.#loadsOf(topic);
    for (const [partition, owner] of topic.owners.entries()) {
      if (owner === NOBODY) this.#give(topic, partition, loads.nextTaker());
    }
  }

  /** Repeats until a whole round moves nothing. */
  #balance(topics: readonly Topic[]): void {
    let last: Topic | null = null;
    for (let round = 0; round < ROUNDS_MAX; round++) {
      for (const topic of topics) {
        if (topic === last) return;
        if (this.#balanceTopic(topic) || last === null) last = topic;
      }
    }
  }

  /** Returns whether a partition has moved. */
  #balanceTopic(topic: Topic): boolean {
    const loads = this.#loadsOf(topic);
    if (loads.difference <= 1) return false;
    const owned = new Map<number, number[]>();
    for (const [partition, owner] of topic.owners.entries()) {
      const partitions = owned.get(owner);
      if (partitions === undefined) owned.set(owner, [partition]);
      else partitions.push(partition);
    }
    let hasMoved = false;
    while (!loads.isEven) {
      const giver = loads.nextGiver((member) => (owned.get(member)?.length ?? 0) > 0);
      if (giver === null) break;
      const partition = owned.get(giver)!.pop()!;
      const taker = loads.nextTaker();
      if (loads.isEven) break;
      this.#give(topic, partition, taker);
      hasMoved = true;
    }
    return hasMoved;
  }

  #give({ id, owners }: Topic, partition: number, member: number): void {
    const before = owners[partition]!;
    if (before !== NOBODY) {
      this.#drafts[before]!.remove(id, partition);
      this.#loads[before]!--;
    }
    owners[partition] = member;
    this.#drafts[member]!.add(id, partition);
    this.#loads[member]!++;
  }
}

/** Topics with the most partitions for each subscriber first, then those with the fewest subscribers. */
function inOrder(one: Topic, other: Topic): number {
  const perSubscriber = ({ owners, subscribers }: Topic): number => owners.length / subscribers.length;
  const difference =
    perSubscriber(other) - perSubscriber(one) || one.subscribers.length - other.subscribers.length;
  if (difference !== 0 || one.id === other.id) return difference;
  return signedOrder(one.id) < signedOrder(other.id) ? -1 : 1;
}

/** Kafka compares topic ids as two signed numbers of 64 bits. */
function signedOrder(id: string): string {
  const hex = id.replaceAll('-', '');
  const half = (at: number): string =>
    (Number.parseInt(hex[at]!, 16) ^ 8).toString(16) + hex.slice(at + 1, at + 16);
  return half(0) + half(16);
}
