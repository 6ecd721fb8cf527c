/**
 * A batch that alone exceeds the share of its response. A few consumers that stop reading such batches would hold all of
 * `FetchMemory`. So the socket gets only copies of small pieces, and while others wait, the batch is dropped and later read
 * from the log again.
 */
import { baseOffsetOf } from '../../protocol/batch';
import type { Evictable, FetchMemory, ResponseBudget } from './fetch-memory';
import type { FetchOutcome, Partition } from './types';

/** The offset, length, leader epoch, magic byte and checksum of a batch. */
const IDENTITY_SIZE_BYTES = 21;

export class EvictableBatch implements Evictable {
  readonly sizeBytes: number;
  /** Checks by `FetchMemory` since the last copy. */
  idleCheckCount = 0;
  readonly #offset: number;
  readonly #identity: Buffer;
  /** null while the batch is not in memory. */
  #outcome: FetchOutcome | null;
  #isReleased = false;

  /** Takes over `outcome`, whose only buffer is the batch, and which a read at `offset` has returned. */
  constructor(
    private readonly memory: FetchMemory,
    private readonly budget: ResponseBudget,
    private readonly partition: Partition,
    offset: number,
    outcome: FetchOutcome,
  ) {
    const bytes = outcome.buffers[0]!;
    this.sizeBytes = bytes.length;
    this.#offset = Math.max(offset, baseOffsetOf(bytes, 0));
    this.#identity = Buffer.from(bytes.subarray(0, IDENTITY_SIZE_BYTES));
    this.#outcome = outcome;
    memory.offered.set(bytes, this);
  }

  get isEvicted(): boolean {
    return this.#outcome === null;
  }

  /** Returns the number of bytes copied. The batch must not be evicted. */
  copy(position: number, into: Buffer): number {
    this.idleCheckCount = 0;
    return this.#outcome!.buffers[0]!.copy(into, 0, position);
  }

  evict(): void {
    this.memory.evictedBytes += this.sizeBytes;
    this.#drop();
  }

  /** Calls `done` from the event loop, unless the batch is released first. It stays evicted if the log no longer has it. */
  reload(done: () => void): void {
    this.memory.waitToResume(this.budget, this.sizeBytes, () => {
      if (this.#isReleased) return;
      const read = {
        offset: this.#offset,
        sizeBytesMax: 0,
        atLeastOne: true,
        isolation: 'read_uncommitted',
        currentLeaderEpoch: -1,
        lastFetchedEpoch: -1,
        readsFollowers: true,
      } as const;
      this.partition.fetch(read, (outcome) => {
        if (this.#isReleased) return outcome.release();
        if (outcome.buffers[0]?.subarray(0, IDENTITY_SIZE_BYTES).equals(this.#identity)) {
          this.#outcome = outcome;
          this.memory.evictedBytes -= this.sizeBytes;
          this.memory.evictable.add(this);
        } else outcome.release();
        done();
      });
    });
  }

  /** Call it once, when the response is written or its connection is closed. */
  release(): void {
    this.#isReleased = true;
    if (this.isEvicted) this.memory.evictedBytes -= this.sizeBytes;
    this.memory.stopWaiting(this.budget);
    this.#drop();
  }

  #drop(): void {
    this.memory.evictable.delete(this);
    if (this.#outcome !== null) this.memory.offered.delete(this.#outcome.buffers[0]!);
    this.#outcome?.release();
    this.#outcome = null;
    this.budget.release();
  }
}
