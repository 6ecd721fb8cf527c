/**
 * Codecs on a second thread. The thread starts with the first large batch. It ends after some idle time,
 * because only its end frees the memory that the largest batch took.
 */
import fs from 'node:fs';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { HEADER_SIZE_BYTES, sizeBytesOf } from './batch';
import { copySteps } from './codec-steps';
import type { CodecDone, Codecs, ProducedBatch } from './codecs';
import { codecsInTurns } from './codecs-in-turns';
import type { CodecResponse, CodecTask } from './codecs-thread';
import type { CompressionCode } from './compression/compression';
import { CompressionError } from './compression/error';
import { keepZstdLibrary } from './compression/zstd';
import { embeddedFile } from './embedded-files';
import { validateBatch } from './validate';
import type { BatchResult } from './verdict';

const LIMITS = {
  /** zstd takes 0.5 ms for this much, gzip 4 ms; a task on the other thread costs 0.1 ms more. */
  hereSizeBytesMax: 256 << 10,
  /** Above the default of `max.message.bytes`, so that most batches never wait for the other thread. */
  validatedHereSizeBytesMax: 2 << 20,
};
const IDLE_MS = 5000;
/** Delay, so that this work does not slow down startup. */
const KEPT_MS = 1000;

/** @param file  Program of the thread. If a bundler left it out, all work is done on this thread. */
export function nodeCodecs(file = path.join(__dirname, PROGRAM)): Codecs {
  setTimeout(keepZstdLibrary, KEPT_MS).unref();
  const embedded = embeddedFile(PROGRAM);
  if (embedded !== null) return new ThreadCodecs({ source: embedded.toString(), isText: true });
  if (fs.existsSync(file)) return new ThreadCodecs({ source: file, isText: false });
  return codecsInTurns(setImmediate, LIMITS);
}

const PROGRAM = 'codecs.js';

interface Program {
  /** The program itself, or the name of its file. */
  readonly source: string;
  readonly isText: boolean;
}

class ThreadCodecs implements Codecs {
  readonly hereSizeBytesMax = LIMITS.hereSizeBytesMax;
  readonly validatedHereSizeBytesMax = LIMITS.validatedHereSizeBytesMax;
  readonly #program: Program;
  #thread: Worker | null = null;
  /** In task order, which is also the order of the results. */
  readonly #waiting: OnResponse[] = [];
  /** Start the validation of one batch each. One runs at a time, because each copies its batch. */
  readonly #produced: (() => void)[] = [];
  #idle: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(program: Program) {
    this.#program = program;
  }

  compress(code: CompressionCode, level: number | null, bytes: Buffer, done: CodecDone): void {
    this.#submit({ kind: 'compress', code, bound: level, bytes }, respondWith(done));
  }

  decompress(code: CompressionCode, bytes: Buffer, sizeBytesMax: number, done: CodecDone): void {
    this.#submit({ kind: 'decompress', code, bound: sizeBytesMax, bytes }, respondWith(done));
  }

  validate(batch: ProducedBatch, done: (result: BatchResult) => void): void {
    const { records, ...rest } = batch;
    const onResponse: OnResponse = (error, response) => {
      this.#produced.shift();
      this.#produced[0]?.();
      done(error === null ? checkResultOf(records, response!) : validateHere(batch));
    };
    this.#produced.push(() =>
      copyInTurns(records, (bytes) => this.#submit({ kind: 'validate', bytes, batch: rest }, onResponse)),
    );
    if (this.#produced.length === 1) this.#produced[0]!();
  }

  close(): void {
    this.#isClosed = true;
    this.#endWhenIdle();
  }

  #endWhenIdle(): void {
    if (this.#waiting.length > 0) return;
    if (this.#isClosed) this.#end();
    else this.#idle = setTimeout(() => this.#end(), IDLE_MS).unref();
  }

  #submit(task: CodecTask, onResponse: OnResponse): void {
    if (this.#idle !== null) clearTimeout(this.#idle);
    this.#idle = null;
    this.#waiting.push(onResponse);
    this.#thread ??= this.#begin();
    this.#thread.postMessage(task, [task.bytes.buffer as ArrayBuffer]);
  }

  #begin(): Worker {
    // Without the options of this process: the thread must not load the modules that this process preloads.
    const { source, isText } = this.#program;
    const thread = new Worker(source, { execArgv: [], eval: isText });
    const ended = (error: Error): void => {
      if (this.#thread !== thread) return;
      this.#thread = null;
      for (const onResponse of this.#waiting.splice(0)) onResponse(error, null);
    };
    thread.on('message', (response: CodecResponse) => this.#onResponse(response));
    thread.on('error', ended);
    thread.on('exit', () => ended(new Error('the worker thread for large batches has exited')));
    thread.unref();
    return thread;
  }

  #onResponse(response: CodecResponse): void {
    const onResponse = this.#waiting.shift()!;
    this.#endWhenIdle();
    const { failure } = response;
    if (failure === null) onResponse(null, response);
    else if (failure.code === null) onResponse(new Error(failure.message), null);
    else onResponse(new CompressionError(failure.code, failure.message), null);
  }

  #end(): void {
    const thread = this.#thread;
    this.#thread = null;
    void thread?.terminate();
  }
}

/** Exactly one of the two is null. */
type OnResponse = (error: Error | null, response: CodecResponse | null) => void;

const bufferOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, length);

const respondWith =
  (done: CodecDone): OnResponse =>
  (error, response) =>
    done(error, error === null ? bufferOf(response!.bytes!) : (undefined as unknown as Buffer));

function copyInTurns(bytes: Buffer, done: (copy: Buffer) => void): void {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  const steps = copySteps(copy, 0, bytes);
  const step = (): void => {
    if (steps.next().done === true) done(copy);
    else setImmediate(step);
  };
  setImmediate(step);
}

/** The thread validated a copy: applies its changes of the header to `records`. */
function checkResultOf(records: Buffer, { result, bytes }: CodecResponse): BatchResult {
  if (result!.errorCode !== 0) return result!;
  const isNew = bytes!.length > HEADER_SIZE_BYTES;
  if (isNew) return { ...result!, batch: bufferOf(bytes!) };
  records.set(bytes!);
  return { ...result!, batch: records.subarray(0, sizeBytesOf(records, 0)) };
}

const validateHere = ({ records, config, nowMs, apiVersion }: ProducedBatch): BatchResult =>
  validateBatch(records, config, nowMs, apiVersion);
