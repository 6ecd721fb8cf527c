/**
 * One thread that runs codecs-thread.ts. It starts with its first task. It ends after some idle time, because only its
 * end frees the memory that the largest batch took.
 */
import { Worker } from 'node:worker_threads';
import type { CodecResponse, CodecTask } from './codecs-thread';
import { CompressionError } from './compression/error';

export interface Program {
  /** The program itself, or the name of its file. */
  readonly source: string;
  readonly isText: boolean;
}

/** Exactly one of the two is null. */
export type OnResponse = (error: Error | null, response: CodecResponse | null) => void;

/** The thread keeps no objects between tasks, so a larger young generation would only hold more garbage. */
const YOUNG_GENERATION_MB = 3;

/** Its response shows that a thread has loaded its program. */
export const EMPTY_TASK: CodecTask = {
  kind: 'validate',
  bytes: new Uint8Array(),
  batches: [],
  sizeBytesMax: 0,
};

export class CodecWorker {
  /** The running thread has responded, so a task need not wait for its start. */
  isReady = false;
  #thread: Worker | null = null;
  /** In task order, which is also the order of the results. */
  readonly #waiting: OnResponse[] = [];
  /** They keep their bytes until the thread has started, so that the caller can do the work if it does not. */
  #unposted: CodecTask[] = [];
  #idle: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(
    private readonly program: Program,
    private readonly idleMs: number,
    private readonly onFailure: (error: Error) => void,
  ) {}

  get taskCount(): number {
    return this.#waiting.length;
  }

  /** Takes over the whole ArrayBuffer of `task.bytes`, unless that is shared or the thread cannot start. */
  submit(task: CodecTask, onResponse: OnResponse): void {
    try {
      this.#thread ??= this.#begin();
      if (this.isReady) this.#post(task);
      else this.#unposted.push(task);
      this.#waiting.push(onResponse);
    } catch (error) {
      // The system may allow no further thread.
      this.onFailure(error as Error);
      setImmediate(onResponse, error as Error, null);
    }
  }

  #post(task: CodecTask): void {
    const { buffer } = task.bytes;
    const isMoved = buffer.byteLength > 0 && !(buffer instanceof SharedArrayBuffer);
    this.#thread!.postMessage(task, isMoved ? [buffer as ArrayBuffer] : []);
  }

  /** Ends the thread as soon as it is idle. Later tasks still work. */
  close(): void {
    this.#isClosed = true;
    this.#endIfIdle();
  }

  #begin(): Worker {
    // Without the options of this process: the thread must not load the modules that this process preloads.
    const thread = new Worker(this.program.source, {
      execArgv: [],
      eval: this.program.isText,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    });
    const ended = (error: Error): void => {
      if (this.#thread !== thread) return;
      const waiting = this.#waiting.splice(0);
      this.#unposted = [];
      this.onFailure(error);
      this.#endIfIdle();
      for (const onResponse of waiting) onResponse(error, null);
    };
    thread.on('message', (response: CodecResponse) => {
      if (this.#thread !== thread) return;
      if (this.isReady) return this.#onResponse(response);
      this.isReady = true;
      // The first message has done the work of an empty task. Repeating it would make the thread look busy.
      const isStartAwaited = this.#unposted[0] === EMPTY_TASK;
      try {
        for (const task of this.#unposted.splice(0).slice(isStartAwaited ? 1 : 0)) this.#post(task);
      } catch (error) {
        return ended(error as Error);
      }
      if (isStartAwaited) this.#onResponse(response);
    });
    thread.postMessage(EMPTY_TASK);
    thread.on('error', ended);
    thread.on('exit', () => ended(new Error('a worker thread for compression has exited')));
    thread.unref();
    return thread;
  }

  #onResponse(response: CodecResponse): void {
    const onResponse = this.#waiting.shift()!;
    if (this.#isClosed) this.#endIfIdle();
    else if (this.#idle === null) this.#idle = setTimeout(this.#endIfIdle, this.idleMs).unref();
    else this.#idle.refresh();
    const { failure } = response;
    if (failure === undefined) onResponse(null, response);
    else if (failure.code === null) onResponse(new Error(failure.message), null);
    else onResponse(new CompressionError(failure.code, failure.message), null);
  }

  readonly #endIfIdle = (): void => {
    if (this.#waiting.length > 0) return;
    if (this.#idle !== null) clearTimeout(this.#idle);
    void this.#thread?.terminate();
    this.#idle = this.#thread = null;
    this.isReady = false;
  };
}
