/**
 * The topics with unlimited retention that the size cap has had to shorten. A log's start is no evidence of that, because
 * DeleteRecords and an earlier retention move it too. The file is read on first use.
 */
import { type Disk, readShortenedTopicIds, writeShortenedTopicIds } from '../../../storage';

/** Above it, the oldest ids are forgotten, which spares their topics again. */
const TOPICS_MAX = 10_000;

export class ShortenedTopics {
  readonly #disk: Disk;
  /** null until the file has been read. */
  #topicIds: Set<string> | null = null;
  /** These wait for the read or write that is in progress; null if there is none. */
  #waiting: (() => void)[] | null = null;
  #isSaved = true;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** False until the file has been read. */
  has(topicId: string): boolean {
    return this.#topicIds?.has(topicId) === true;
  }

  /** Calls `run` when the file has been read, which may be at once. It also repeats a write that has failed. */
  whenRead(run: () => void): void {
    if (this.#topicIds !== null) {
      run();
      this.#save();
    } else if (this.#waiting !== null) {
      this.#waiting.push(() => this.whenRead(run));
    } else {
      this.#waiting = [() => this.whenRead(run)];
      readShortenedTopicIds(this.#disk, (topicIds) => {
        this.#topicIds = new Set(topicIds);
        for (const waiter of this.#takeWaiting()) waiter();
      });
    }
  }

  add(topicId: string): void {
    this.whenRead(() => {
      const topicIds = this.#topicIds!;
      if (topicIds.has(topicId)) return;
      topicIds.add(topicId);
      if (topicIds.size > TOPICS_MAX) topicIds.delete(topicIds.values().next().value!);
      this.#isSaved = false;
    });
  }

  /** Calls `done` when the file is no longer in use. */
  whenIdle(done: () => void): void {
    if (this.#waiting === null) done();
    else this.#waiting.push(() => this.whenIdle(done));
  }

  #takeWaiting(): readonly (() => void)[] {
    const waiting = this.#waiting!;
    this.#waiting = null;
    return waiting;
  }

  #save(): void {
    if (this.#isSaved || this.#waiting !== null) return;
    this.#isSaved = true;
    this.#waiting = [];
    writeShortenedTopicIds(this.#disk, [...this.#topicIds!], (error) => {
      const waiting = this.#takeWaiting();
      // The disk may be full, so the next check of the cap repeats a failed write.
      if (error !== null) this.#isSaved = false;
      else this.#save();
      for (const run of waiting) run();
    });
  }
}
