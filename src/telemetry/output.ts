/**
 * Log output. Logging must never block the broker: while the reader falls behind or the disk is full, lines
 * are dropped and counted, and the next line that gets through reports the count.
 */
import { fstatSync, writeSync } from 'node:fs';
import { maybeStopBlocking } from './stdio-internals';

export interface LineTarget {
  /** false: the line is dropped. Never waits. */
  take(line: string): boolean;
  /** Calls `done` once all accepted lines have been flushed, or can never be. */
  whenWritten(done: () => void): void;
  /** `run` is called when there is room again after a line was dropped, if the target can tell. */
  onRoom(run: () => void): void;
}

/** The part of a writable stream that is used here. */
export interface LineStream {
  readonly writableLength: number;
  readonly destroyed: boolean;
  write(text: string, written: (error?: Error | null) => void): boolean;
  listenerCount(event: 'error'): number;
  once(event: 'error', listener: () => void): unknown;
}

/** Limit on buffered bytes: a few thousand lines. */
const UNREAD_SIZE_BYTES_MAX = 1024 * 1024;

/** A stream to a reader: a pipe, a socket or a terminal. */
export class StreamTarget implements LineTarget {
  readonly #stream: LineStream;
  /** Set at the limit. Lines are accepted again only once the buffer has drained, so that the log has few gaps. */
  #isFull = false;
  #room: () => void = () => {};

  constructor(stream: LineStream) {
    this.#stream = stream;
  }

  take(line: string): boolean {
    if (this.#isFull || this.#stream.destroyed) return false;
    this.#stream.write(line, this.#written);
    this.#isFull = this.#stream.writableLength >= UNREAD_SIZE_BYTES_MAX;
    return true;
  }

  whenWritten(done: () => void): void {
    if (this.#stream.destroyed || this.#stream.writableLength === 0) done();
    else this.#stream.write('', done);
  }

  onRoom(run: () => void): void {
    this.#room = run;
  }

  readonly #written = (error?: Error | null): void => {
    // An unhandled error would crash the process. A closed reader must only stop the logging.
    if (error && this.#stream.listenerCount('error') === 0) this.#stream.once('error', () => {});
    if (!this.#isFull || this.#stream.writableLength > 0) return;
    this.#isFull = false;
    this.#room();
  };
}

/** A file. Each line is written at once; after a failure the next line is tried again. */
export class FileTarget implements LineTarget {
  readonly #descriptor: number;
  /** The last line was only partly written. */
  #isTorn = false;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  take(line: string): boolean {
    const bytes = Buffer.from(this.#isTorn ? `\n${line}` : line);
    let written = 0;
    try {
      while (written < bytes.length) written += writeSync(this.#descriptor, bytes, written);
      this.#isTorn = false;
      return true;
    } catch {
      this.#isTorn ||= written > 0;
      return false;
    }
  }

  whenWritten(done: () => void): void {
    done();
  }

  onRoom(): void {}
}

/** Standard output or standard error, for a process in which only the log writes to it. */
export function standardOutput(
  stream: typeof process.stdout | typeof process.stderr = process.stdout,
): LineTarget {
  const kind = fstatSync(stream.fd);
  if (!stream.isTTY && !kind.isFIFO() && !kind.isSocket()) return new FileTarget(stream.fd);
  // Node's terminal writes block, and a terminal stalls while its user selects text or has pressed Ctrl-S.
  maybeStopBlocking(stream);
  return new StreamTarget(stream);
}

export class LogOutput {
  readonly #target: LineTarget;
  readonly #lossLine: (lostLines: number) => string;
  #lostLines = 0;

  /** @param lossLine  The line that reports a loss. */
  constructor(target: LineTarget, lossLine: (lostLines: number) => string) {
    this.#target = target;
    this.#lossLine = lossLine;
    target.onRoom(() => void this.#hasReportedLoss());
  }

  write(line: string): void {
    if (!this.#hasReportedLoss() || !this.#target.take(line)) this.#lostLines++;
  }

  #hasReportedLoss(): boolean {
    if (this.#lostLines === 0) return true;
    if (!this.#target.take(this.#lossLine(this.#lostLines))) return false;
    this.#lostLines = 0;
    return true;
  }
}
