import type { MetadataImage } from '../../../metadata/types';
import type { MachineRecord } from '../../../replicated/machine';
import { type Assignment, NOTHING } from '../assignors/assignment';
import { FIRST_EPOCH } from '../modern/epochs';
import { type CommittedTopic, ReconcilingGroup } from '../modern/reconciling-group';
import { type ConsumerMember, epochOf, newMember } from './member';
import { groupTombstones } from './records';
import type { ConsumerGroupState } from './types';

/** The topics that matched a regular expression, as of metadata `version`. */
export interface MatchedTopics {
  readonly topics: readonly string[];
  readonly version: number;
  readonly timestampMs: number;
}

/** A group to which the broker assigns partitions (KIP-848). */
export class ConsumerGroup extends ReconcilingGroup<ConsumerMember, Assignment> {
  readonly type = 'consumer';
  readonly emptyTarget = NOTHING;
  epoch = FIRST_EPOCH;
  /** See `hashOfTopics`; a bigint if Kafka wrote it. */
  topicsHash: number | bigint = 0;
  readonly matches = new Map<string, MatchedTopics>();
  /** The metadata with which `topicsHash` was last compared; null: not by this coordinator. */
  checkedImage: MetadataImage | null = null;
  /** Regular expressions are being resolved to topics. */
  isMatching = false;
  /** The topics that existed at the last search; null if this coordinator has not searched yet. */
  matchedTopics: MetadataImage['topicsByName'] | null = null;
  /** The owner of each partition, by topic id. */
  readonly #owners = new Map<string, Map<number, string>>();
  #subscribed: ReadonlySet<string> | null = null;
  /** Number of members that subscribe to a regular expression. */
  #patternCount = 0;

  get hasPatterns(): boolean {
    return this.#patternCount > 0;
  }

  override retained(): readonly unknown[] {
    return [...super.retained(), this.matches, this.#owners, this.#subscribed];
  }

  get state(): ConsumerGroupState {
    return this.memberCount === 0 ? 'Empty' : this.rebalanceState;
  }

  isFree(topicId: string, partition: number): boolean {
    return this.#owners.get(topicId)?.has(partition) !== true;
  }

  protected newMember(memberId: string): ConsumerMember {
    return newMember(memberId);
  }

  protected override index(member: ConsumerMember): void {
    if (member.subscribedTopicRegex !== '') this.#patternCount++;
    for (const owned of [member.assigned, member.revoking]) {
      for (const [topicId, partitions] of owned) {
        let owners = this.#owners.get(topicId);
        if (owners === undefined) {
          owners = new Map();
          this.#owners.set(topicId, owners);
        }
        for (const partition of partitions.keys()) owners.set(partition, member.memberId);
      }
    }
    this.#subscribed = null;
  }

  /** After a compaction, an older record of another member may still claim the same partition. */
  protected override unindex({ assigned, memberId, revoking, subscribedTopicRegex }: ConsumerMember): void {
    if (subscribedTopicRegex !== '') this.#patternCount--;
    for (const owned of [assigned, revoking]) {
      for (const [topicId, partitions] of owned) {
        const owners = this.#owners.get(topicId);
        for (const partition of partitions.keys()) {
          if (owners?.get(partition) === memberId) owners.delete(partition);
        }
        if (owners?.size === 0) this.#owners.delete(topicId);
      }
    }
    this.#subscribed = null;
  }

  setMatch(pattern: string, matched: MatchedTopics | null): void {
    if (matched === null) this.matches.delete(pattern);
    else this.matches.set(pattern, matched);
    this.#subscribed = null;
  }

  /** Subscribed topic names, whether or not the topics exist, including regular expression matches. */
  get subscribedTopics(): ReadonlySet<string> {
    this.#subscribed ??= new Set([...this.members.values()].flatMap((member) => this.topicNamesOf(member)));
    return this.#subscribed;
  }

  topicNamesOf({ subscribedTopicNames, subscribedTopicRegex }: ConsumerMember): readonly string[] {
    const matched = subscribedTopicRegex === '' ? undefined : this.matches.get(subscribedTopicRegex)?.topics;
    return matched === undefined ? subscribedTopicNames : [...subscribedTopicNames, ...matched];
  }

  isSubscribed(topicName: string): boolean {
    return this.subscribedTopics.has(topicName);
  }

  protected ownedSince(
    member: ConsumerMember,
    { topicId }: CommittedTopic,
    partition: number,
  ): number | undefined {
    return epochOf(member, topicId, partition);
  }

  protected override isClassic({ classic }: ConsumerMember): boolean {
    return classic !== null;
  }

  tombstones(): readonly MachineRecord[] {
    return groupTombstones(this.groupId, [...this.members.keys()], [...this.matches.keys()]);
  }
}
