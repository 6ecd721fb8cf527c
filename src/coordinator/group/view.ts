import type { LastTimeout } from '../../telemetry/causes';
import type { Group } from './group';
import type { GroupOffsets, OffsetStore } from './offset-store';
import type { GroupView } from './types';

/** Unpacks the offsets of its group only if they are read. */
export class LazyView implements GroupView {
  readonly groupId: string;
  readonly type: Group['type'];
  readonly state: string;
  readonly memberCount: number;
  readonly #store: OffsetStore;
  readonly #group: Group;

  constructor(group: Group, store: OffsetStore) {
    this.groupId = group.groupId;
    this.type = group.type;
    this.state = group.state;
    this.memberCount = group.memberCount;
    this.#group = group;
    this.#store = store;
  }

  isSubscribed(topicName: string): boolean {
    // To protect its offsets, a classic group that has not chosen a protocol yet claims every topic.
    return this.#group.subscribedTopics !== null && this.#group.isSubscribed(topicName);
  }

  get lastTimeout(): LastTimeout | null {
    return this.#group.lastTimeout;
  }

  get subscribedTopics(): Iterable<string> {
    return this.#group.subscribedTopics ?? [];
  }

  get offsets(): GroupOffsets {
    return this.#store.group(this.groupId) ?? new Map();
  }
}
