/** Commits offsets for the topics that change during a storm. An offset must last as long as its topic. */
import {
  ErrorCode,
  errorName,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
} from '../../../protocol';
import { accept, SimulatedClient } from './client';
import type { TopicLedger } from './topic-ledger';

/** A name may mean the next topic by the time at which a request arrives. */
const BY_ID = { versionMin: 10 };

interface Bookmark {
  readonly topicName: string;
  readonly topicId: string;
  readonly index: number;
}

const keyOf = ({ index, topicId, topicName }: Bookmark): string => `${topicName}-${index} (${topicId})`;

export class Bookmarker extends SimulatedClient {
  #count = 0;

  get #groupId(): string {
    return `bookmarks-${this.scene.rewinds}`;
  }

  async play(): Promise<void> {
    const { random, scene } = this;
    const bookmarks = new Map<string, Bookmark>();
    const ledger = scene.topics;
    const kept = () => [...bookmarks.values()].filter(({ topicId }) => !ledger.mayBeDeleted(topicId));
    while (scene.phase === 'storm') {
      await scene.rest(scene.plan.restMs);
      await this.once(async () => {
        // Another commit would hide the loss of the first.
        if (kept().length > 0 && random.chance(0.3)) return this.#check(ledger, random.pick(kept()));
        const topicName = random.pick(scene.plan.changingTopics!).name;
        const view = await this.view(topicName);
        if (view === null) return;
        const bookmark = { topicName, topicId: view.topicId, index: random.below(view.leaders.length) };
        if (bookmarks.has(keyOf(bookmark)) && random.chance(0.8)) return;
        await this.#commit(ledger, bookmark);
        bookmarks.set(keyOf(bookmark), bookmark);
      });
    }
    scene.finalChecks.push(async () => {
      if (ledger !== scene.topics) return;
      for (const bookmark of kept()) await this.insist(() => this.#check(ledger, bookmark));
    });
  }

  async #commit({ positions }: TopicLedger, bookmark: Bookmark): Promise<void> {
    const { index, topicId, topicName } = bookmark;
    const groupId = this.#groupId;
    const node = await this.coordinatorOf(groupId);
    const offset = ++this.#count;
    const commit = positions.begin(keyOf(bookmark), offset, String(offset), this.scene.nowMs);
    const partitions = [
      { partitionIndex: index, committedOffset: offset, committedMetadata: String(offset) },
    ];
    const { topics } = await this.request(
      node,
      { request: OffsetCommitRequest, response: OffsetCommitResponse },
      { groupId, topics: [{ name: topicName, topicId, partitions }] },
      BY_ID,
    );
    const { errorCode } = topics[0]!.partitions[0]!;
    this.note(() => `commits ${offset} of ${keyOf(bookmark)} at node ${node}: ${errorName(errorCode)}`);
    if (errorCode === ErrorCode.NONE) commit.endedMs = this.scene.nowMs;
    accept(errorCode, `OffsetCommit of ${keyOf(bookmark)}`);
  }

  async #check(ledger: TopicLedger, bookmark: Bookmark): Promise<void> {
    const { index, topicId, topicName } = bookmark;
    const groupId = this.#groupId;
    const node = await this.coordinatorOf(groupId);
    const requestedMs = this.scene.nowMs;
    const topics = [{ name: topicName, topicId, partitionIndexes: [index] }];
    const { groups } = await this.request(
      node,
      { request: OffsetFetchRequest, response: OffsetFetchResponse },
      { groupId, topics, groups: [{ groupId, topics }], requireStable: false },
      BY_ID,
    );
    accept(groups[0]!.errorCode, `OffsetFetch of ${groupId}`);
    const { committedOffset, errorCode, metadata } = groups[0]!.topics[0]!.partitions[0]!;
    if (ledger.mayBeDeleted(topicId)) return;
    accept(errorCode, `OffsetFetch of ${keyOf(bookmark)}`);
    ledger.positions.check(
      keyOf(bookmark),
      { offset: committedOffset, metadata: metadata ?? '' },
      requestedMs,
    );
  }
}
