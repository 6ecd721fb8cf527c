/**
 * The requests of other brokers that wait until this one has an image and knows the leaders of some partitions. That may
 * never happen, and the sender gives up without a notice, so the oldest requests are dropped above a limit.
 */
import type { PartitionName } from '../controller/changes';
import type { BrokerMetadata } from './metadata';

/** In partitions, of about 100 bytes each. */
const SIZE_MAX = 100_000;
/** The size of a request without its partitions. */
const REQUEST_SIZE = 10;

export type Progress = Pick<BrokerMetadata, 'image' | 'whenAllStand'>;

interface Wait {
  readonly endOffset: number;
  /** Those that have not been checked yet. */
  readonly partitions: PartitionName[];
  readonly size: number;
  readonly done: () => void;
  /** The set in which it waits. */
  queue: Set<Wait> | null;
}

export class ProgressWaits {
  readonly #metadata: () => Progress;
  readonly #sizeMax: number;
  /** Oldest first. */
  readonly #all = new Set<Wait>();
  readonly #forImage = new Set<Wait>();
  /** By partition. A callback for a leader cannot be cancelled, so all requests share one. */
  readonly #forLeader = new Map<string, Set<Wait>>();
  #size = 0;

  constructor(metadata: () => Progress, sizeMax = SIZE_MAX) {
    this.#metadata = metadata;
    this.#sizeMax = sizeMax;
  }

  /** Takes ownership of `partitions`. `done` is never called for a request that is dropped. */
  add(endOffset: number, partitions: PartitionName[], done: () => void): void {
    const wait = { endOffset, partitions, size: REQUEST_SIZE + partitions.length, done, queue: null };
    this.#all.add(wait);
    this.#size += wait.size;
    if (this.#metadata().image.endOffset >= endOffset) this.#advance(wait);
    else enqueue(wait, this.#forImage);
    for (const oldest of this.#all) {
      if (this.#size <= this.#sizeMax) break;
      this.#remove(oldest);
    }
  }

  onImage(endOffset: number): void {
    for (const wait of this.#forImage) if (wait.endOffset <= endOffset) this.#advance(wait);
  }

  /** Ends all waits, because this broker may make no more progress. */
  releaseAll(): void {
    for (const wait of this.#all) {
      this.#remove(wait);
      wait.done();
    }
  }

  #advance(wait: Wait): void {
    wait.queue?.delete(wait);
    for (let next = wait.partitions.pop(); next !== undefined; next = wait.partitions.pop()) {
      const queue = this.#queueFor(next);
      if (queue !== null) return enqueue(wait, queue);
    }
    this.#remove(wait);
    wait.done();
  }

  /** null if the partition has a leader, or does not exist. */
  #queueFor(partition: PartitionName): Set<Wait> | null {
    const { index, topicId } = partition;
    const metadata = this.#metadata();
    if (metadata.image.topicsById.get(topicId)?.partitions[index] === undefined) return null;
    const key = `${topicId}/${index}`;
    if (!this.#forLeader.has(key)) {
      const queue = new Set<Wait>();
      this.#forLeader.set(key, queue);
      metadata.whenAllStand([partition], () => {
        this.#forLeader.delete(key);
        for (const wait of queue) this.#advance(wait);
      });
    }
    return this.#forLeader.get(key) ?? null;
  }

  #remove(wait: Wait): void {
    wait.queue?.delete(wait);
    this.#all.delete(wait);
    this.#size -= wait.size;
  }
}

function enqueue(wait: Wait, queue: Set<Wait>): void {
  wait.queue = queue;
  queue.add(wait);
}
