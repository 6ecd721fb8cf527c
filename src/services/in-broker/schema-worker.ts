/** Runs costly schema jobs on a thread, which starts with the first job and ends when it is idle. */
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { embeddedFile } from '../../../protocol/batch';
import type { JobResult, Job as RegistryJob } from '../registry/job';
import { RegistryError, RegistryErrorCode } from '../registry/state/errors';
import type { ThreadRequest } from './schema-thread';

const PROGRAM = 'schema-thread.js';

export interface WorkerLimits {
  /** Jobs that wait or run. */
  readonly jobsMax: number;
  /** Several times what a job's budget allows: it ends work that the budget does not count. */
  readonly timeoutMs: number;
  readonly heapMbMax: number;
  readonly idleMs: number;
}

const DEFAULT_LIMITS: WorkerLimits = { jobsMax: 256, timeoutMs: 30_000, heapMbMax: 512, idleMs: 10_000 };

/** The result of a job that has used up the thread's time or memory. */
export interface OverBudget {
  readonly kind: 'over-budget';
  readonly message: string;
}

interface Queued<Job, Result> {
  readonly job: Job;
  resolve(result: Result | OverBudget): void;
  reject(error: Error): void;
}

const failure = (message: string): RegistryError => new RegistryError(RegistryErrorCode.STORE_ERROR, message);

export class SchemaWorker<Job extends ThreadRequest = RegistryJob, Result = JobResult> {
  readonly #file: string;
  readonly #limits: WorkerLimits;
  /** The first one is running. */
  readonly #queue: Queued<Job, Result>[] = [];
  #thread: Worker | null = null;
  /** The timeout of the running job, or of the idle thread. */
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(file = join(__dirname, PROGRAM), limits: Partial<WorkerLimits> = {}) {
    this.#file = file;
    this.#limits = { ...DEFAULT_LIMITS, ...limits };
  }

  /** See `JobRunner`. */
  readonly run = (job: Job): Promise<Result | OverBudget> =>
    new Promise((resolve, reject) => {
      const { jobsMax } = this.#limits;
      if (this.#isClosed) reject(failure('The schema registry is stopping'));
      else if (this.#queue.length >= jobsMax)
        reject(
          failure(`The limit of ${jobsMax} costly schemas that wait for their check is reached; try again`),
        );
      else if (this.#queue.push({ job, resolve, reject }) === 1) this.#startNext();
    });

  close(): void {
    this.#isClosed = true;
    this.#endThread();
    for (const { reject } of this.#queue.splice(0)) reject(failure('The schema registry is stopping'));
  }

  #startNext(): void {
    const { idleMs, timeoutMs } = this.#limits;
    const [next] = this.#queue;
    clearTimeout(this.#timer);
    if (next === undefined) {
      // Only the end of the thread frees the memory of its largest job.
      this.#timer = setTimeout(() => this.#endThread(), idleMs).unref();
      return;
    }
    // The thread cannot interrupt itself.
    this.#timer = setTimeout(() => this.#abort(`${timeoutMs} ms`), timeoutMs);
    try {
      this.#thread ??= this.#startThread();
      this.#thread.postMessage(next.job);
    } catch (error) {
      this.#fail(error as Error);
    }
  }

  #startThread(): Worker {
    const { heapMbMax } = this.#limits;
    const embedded = embeddedFile(PROGRAM);
    // Without the options of this process: the thread must not load the modules that this process preloads.
    const thread = new Worker(embedded?.toString() ?? this.#file, {
      eval: embedded !== null,
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: heapMbMax },
    });
    thread.on('message', (result: Result) => {
      if (this.#thread === thread) this.#finish(({ resolve }) => resolve(result));
    });
    thread.on('error', (error: NodeJS.ErrnoException) => {
      if (this.#thread !== thread) return;
      if (error.code === 'ERR_WORKER_OUT_OF_MEMORY') this.#abort(`${heapMbMax} MiB of memory`);
      else this.#fail(error);
    });
    thread.unref();
    return thread;
  }

  #abort(limit: string): void {
    this.#endThread();
    this.#finish(({ resolve }) =>
      resolve({ kind: 'over-budget', message: `the schema exceeds the limit of ${limit}` }),
    );
  }

  #fail({ message }: Error): void {
    this.#endThread();
    this.#finish(({ reject }) =>
      reject(failure(`The thread that checks costly schemas has failed: ${message}`)),
    );
  }

  #finish(settle: (job: Queued<Job, Result>) => void): void {
    const running = this.#queue.shift();
    if (running !== undefined) settle(running);
    this.#startNext();
  }

  #endThread(): void {
    clearTimeout(this.#timer);
    void this.#thread?.terminate();
    this.#thread = null;
  }
}
