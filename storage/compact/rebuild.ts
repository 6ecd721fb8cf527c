/**
 * Rebuilds a log from another replica that no longer has all entries that this log lacks. The entries that
 * are left are written to new segments. Then a manifest replaces the whole log at once: after a crash before
 * that, the log is unchanged, so everything that it acknowledged is still there.
 */
import { assert } from '../../src/base/assert';
import type { DiskError } from '../disk/disk';
import { RebuildEndedError } from '../errors';
import type { Log } from '../log/log';
import { Segment } from '../log/segment';
import {
  beginsSegment,
  type LogBeginning,
  type LogDone,
  type LogEdge,
  type LogEntry,
  type LogRebuild,
} from '../types';
import { CompactOutput } from './output';
import type { RewriteOwner } from './rewrite-owner';

/** Largest range of offsets of a segment. */
const OFFSETS_MAX = 0x7fff_ffff;

export class Rebuild implements LogRebuild {
  readonly #log: Log;
  readonly #owner: RewriteOwner;
  readonly #beginning: LogBeginning;
  readonly #segments: Segment[] = [];
  #output: CompactOutput | null = null;
  #lastIndex = 0;
  #isOver = false;
  /** The segment that takes no more entries. */
  #rolled: Segment | null = null;

  constructor(log: Log, beginning: LogBeginning, owner: RewriteOwner) {
    this.#log = log;
    this.#beginning = beginning;
    this.#owner = owner;
  }

  add(entries: readonly LogEntry[], done: LogDone): void {
    const [first] = entries;
    if (this.#hasEnded(done)) return;
    if (first === undefined) return done(null);
    assert(first.index > this.#lastIndex && first.index >= this.#beginning.index);
    const { config } = this.#log;
    const next = entries.findIndex((entry) => entry !== first && beginsSegment(entry, config));
    if (next > 0)
      return this.add(entries.slice(0, next), (error) =>
        error === null ? this.add(entries.slice(next), done) : done(error),
      );
    if (beginsSegment(first, config)) this.roll();
    const output = this.#output;
    if (output !== null && this.#isFull(output, entries)) {
      return this.#close(output, first.index, first.baseOffset, (error) =>
        error === null ? this.add(entries, done) : this.#fail(error, done),
      );
    }
    if (output !== null) return this.#write(output, entries, done);
    const before = this.#segments[this.#segments.length - 1];
    const index = before?.nextIndex ?? this.#beginning.index;
    const offset = before?.nextOffset ?? this.#beginning.offset;
    const begin = new Segment(this.#log, 0, index, offset);
    const { disk, files, gate, numbers } = this.#owner;
    const created = new CompactOutput({ disk, files, gate, space: null }, begin, numbers.takeGeneration());
    this.#output = created;
    this.#makeDirectory((directoryError) => {
      if (directoryError !== null) return this.#fail(directoryError, done);
      created.create((error) =>
        error === null ? this.#write(created, entries, done) : this.#fail(error, done),
      );
    });
  }

  roll(): void {
    if (this.#output !== null && this.#output.segment.sizeBytes > 0) this.#rolled = this.#output.segment;
  }

  finish(edge: LogEdge, done: LogDone): void {
    if (this.#hasEnded(done)) return;
    assert(edge.index >= this.#lastIndex);
    const replace = (): void => this.#whenWritten(() => this.#replace(edge, done));
    if (this.#output === null) return replace();
    this.#close(this.#output, edge.index + 1, edge.nextOffset, (error) =>
      error === null ? replace() : this.#fail(error, done),
    );
  }

  abort(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#output?.discard(() => {});
    // No manifest names the finished segments, so they can be deleted.
    this.#remove(this.#segments);
  }

  #makeDirectory(done: (error: DiskError | null) => void): void {
    const { directories, disk } = this.#owner;
    directories.create(this.#log.directory, (error) => {
      if (error !== null) return done(error);
      disk.syncDirectory('logs', done);
    });
  }

  #isFull({ segment }: CompactOutput, entries: readonly LogEntry[]): boolean {
    const segmentSizeBytesMax = Math.min(
      this.#log.config.segmentSizeBytesMax,
      this.#owner.space.segmentSizeBytesMax,
    );
    const sizeBytes = entries.reduce((sum, { bytes }) => sum + bytes.length, segment.sizeBytes);
    const last = entries[entries.length - 1]!;
    const spansTooMuch = last.nextOffset - segment.baseOffset > OFFSETS_MAX;
    // Retention removes whole segments, so old records must not share one with much newer ones.
    const endMs = segment.firstTimestamp + this.#log.config.segmentAgeMsMax;
    const isOld = segment.firstTimestamp >= 0 && entries.some(({ maxTimestamp }) => maxTimestamp > endMs);
    const isLarge = sizeBytes > segmentSizeBytesMax || spansTooMuch;
    return segment.slots > 0 && (isLarge || isOld || segment === this.#rolled);
  }

  #write(output: CompactOutput, entries: readonly LogEntry[], done: LogDone): void {
    for (const entry of entries) output.add(entry);
    this.#lastIndex = entries[entries.length - 1]!.index;
    output.write((error) => (error === null ? done(null) : this.#fail(error, done)));
  }

  #close(
    output: CompactOutput,
    nextIndex: number,
    nextOffset: number,
    done: (error: DiskError | null) => void,
  ): void {
    output.finish({ nextIndex, nextOffset }, (error) => {
      if (error !== null) return done(error);
      this.#output = null;
      this.#segments.push(output.segment);
      done(null);
    });
  }

  /** Calls `run` when all entries of the log are in its segments and no write is in flight. */
  #whenWritten(run: () => void): void {
    const { tailCount, files } = this.#log;
    if (tailCount === 0 && !files.isBusy) run();
    else this.#owner.checkpointThen(() => this.#whenWritten(run));
  }

  #replace(edge: LogEdge, done: LogDone): void {
    if (this.#hasEnded(done)) return;
    const log = this.#log;
    for (const segment of this.#segments) segment.rebuilt(edge.compactedIndex);
    const old = log.become(edge, this.#beginning, this.#segments);
    this.#owner.commit.dropSegments(old);
    this.#isOver = true;
    // The journal must first create a log that was never used.
    if (!log.journal.isRecorded) this.#owner.commit.queue(log);
    this.#owner.checkpointThen(() => {
      this.#remove(old);
      done(null);
    });
  }

  /** Their files are deleted after the next flush. */
  #remove(segments: readonly Segment[]): void {
    const { durableIndex } = this.#log;
    this.#owner.commit.removed(this.#log, { entries: [], segments, durableIndex, isUnsynced: false });
  }

  #hasEnded(done: LogDone): boolean {
    if (!this.#isOver && !this.#log.isDeleted && !this.#owner.isClosing) return false;
    this.abort();
    done(new RebuildEndedError('the log was deleted or the store was closed'));
    return true;
  }

  #fail(error: Error, done: LogDone): void {
    this.abort();
    done(error);
  }
}
