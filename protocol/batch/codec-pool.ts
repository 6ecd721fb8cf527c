/** The threads for batches of ordinary size. They start one by one as the load requires. */
import { type CodecWorker, EMPTY_TASK, type OnResponse } from './codec-worker';
import type { CodecTask } from './codecs-thread';

/** A thread has its next tasks at hand while the event loop is busy. Further tasks wait here, without a copy of their bytes. */
const TASKS_PER_THREAD = 8;
/** The time before another attempt if a thread could not start. */
const RETRY_MS = 5_000;

export class CodecPool {
  readonly #queue: { readonly create: () => CodecTask; readonly onResponse: OnResponse }[] = [];
  #mayGrowAtMs = 0;
  #runningCount = 0;

  constructor(
    private readonly workers: readonly CodecWorker[],
    private readonly nowMs: () => number,
  ) {}

  get isReady(): boolean {
    return this.workers.some(({ isReady }) => isReady);
  }

  /** A new task would wait for at most one other. */
  get hasFreeThread(): boolean {
    return this.workers.some(({ isReady, taskCount }) => isReady && taskCount <= 1);
  }

  /** Starts another thread, unless one is idle or starting. */
  grow(): void {
    for (const { isReady, taskCount } of this.workers) {
      const isIdle = isReady && taskCount === 0;
      const isStarting = !isReady && taskCount > 0;
      if (isIdle || isStarting) return;
    }
    const stopped = this.workers.find(({ isReady }) => !isReady);
    if (stopped === undefined || this.nowMs() < this.#mayGrowAtMs) return;
    stopped.submit(EMPTY_TASK, (error) => {
      if (error !== null) this.#mayGrowAtMs = this.nowMs() + RETRY_MS;
      this.#dispatch();
    });
  }

  /** @param create  Called when a thread has room. Unless the pool is ready, the task waits for a start. */
  submit(create: () => CodecTask, onResponse: OnResponse): void {
    this.#queue.push({ create, onResponse });
    this.#dispatch();
  }

  close(): void {
    for (const worker of this.workers) worker.close();
  }

  #dispatch(): void {
    while (this.#queue.length > 0) {
      // If all threads have ended meanwhile, the first one starts again.
      const worker = this.workers.reduce((best, each) =>
        each.isReady && (!best.isReady || each.taskCount < best.taskCount) ? each : best,
      );
      // A thread may have tasks from elsewhere, whose end would not bring this queue its turn.
      if (worker.taskCount >= TASKS_PER_THREAD && this.#runningCount > 0) return;
      this.#runningCount++;
      const { create, onResponse } = this.#queue.shift()!;
      worker.submit(create(), (error, response) => {
        this.#runningCount--;
        this.#dispatch();
        onResponse(error, response);
      });
    }
  }
}
