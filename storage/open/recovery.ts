/**
 * Reads the journal writes after the manifest and applies them in order.
 *
 * After a crash the last write may be incomplete. Nothing in it was acknowledged, and it is cut. The same
 * holds for the one before it, if the last write says that both were in flight together. Any other write was
 * complete once: if it is damaged, the directory is refused or the log is quarantined, but acknowledged
 * entries are never cut.
 */

import { crcOf } from '../../protocol/batch';
import { Slab } from '../disk/arena';
import type { Disk, DiskError, DiskFile } from '../disk/disk';
import { DamagedStoreError, NewerFormatError } from '../errors';
import { JOURNAL_COUNT_PATH } from '../format/journal-count';
import {
  JOURNAL_VERSION,
  JournalFlag,
  type JournalHeader,
  readJournalHeader,
} from '../format/journal-format';
import { decodeLastWrite, LAST_WRITE_PATH } from '../format/last-write';
import { readSmallFile } from '../format/small-file';
import { JOURNAL_WRITE_SIZE_BYTES_MAX, type JournalPosition, journalPath } from '../journal/journal';
import { batchDamage } from '../read/batch-walk';
import type { Manifest } from '../store/manifest';
import { abandonedIn, type BypassedBytes, checkWrite, type FoundWrite, Replay } from './replay';

const CHUNK_SIZE_BYTES_MIN = 1 << 18;
const CHUNK_SIZE_BYTES_MAX = 2 * JOURNAL_WRITE_SIZE_BYTES_MAX;

/** Read at once when only the headers of writes matter. A multiple of every alignment. */
const SCAN_SIZE_BYTES = 1 << 19;

interface ScannedFile {
  readonly number: number;
  readonly sizeBytes: number;
  /** The recorded number of files includes this one. */
  readonly isCounted: boolean;
  lastSequence: number;
}

export interface Recovered {
  readonly replay: Replay;
  readonly place: JournalPosition;
  readonly boot: number;
  readonly nextGeneration: number;
  readonly files: readonly ScannedFile[];
  /** The directory was closed cleanly, and no process has written to it since. */
  readonly isClean: boolean;
  /** Set if the journal is shorter than it is known to have been. What it still has is consistent. */
  readonly lostEnd: DamagedStoreError | null;
  readonly writeCount: number;
  /** Of all writes that were read. */
  readonly sizeBytes: number;
}

export type RecoveredDone = (error: Error | null, recovered: Recovered) => void;

/** Gets the writes while they are read, for the inspection of a directory. */
export interface RecoveryObserver {
  /** A complete write. Single entries in it may be damaged. */
  found(write: FoundWrite): void;
  /** An incomplete write, which is cut. It may have been reported as complete before. */
  torn(write: FoundWrite): void;
}

export interface RecoveryOptions {
  readonly manifest: Manifest;
  /** The recorded number of journal files. */
  readonly journalCount: number;
  readonly salt: number;
  /** The clean shutdown mark names the manifest. The journal is read anyway, since the mark may be an old copy. */
  readonly isClean: boolean;
  readonly observer?: RecoveryObserver;
}

export function recover(disk: Disk, options: RecoveryOptions, done: RecoveredDone): void {
  new Recovery(disk, options, done).start();
}

class Recovery {
  readonly #disk: Disk;
  readonly #journalCount: number;
  readonly #salt: number;
  #isClean: boolean;
  /** The journal has had a durable write with this sequence. */
  #knownSequence = 0;
  readonly #observer: RecoveryObserver | undefined;
  readonly #done: RecoveredDone;
  readonly #replay: Replay;
  readonly #files: ScannedFile[] = [];
  readonly #handles: DiskFile[] = [];
  /** Where the last write ends. */
  #position: JournalPosition;
  /** Where the last write begins. */
  #beforeLast: JournalPosition;
  #boot: number;
  #nextGeneration: number;
  #writeCount = 0;
  #sizeBytes = 0;
  /** The last write, not applied yet, because it may be incomplete if no other follows. */
  #last: FoundWrite | null = null;
  /**
   * The write before the last one, already applied, if both were in flight together. It may not be durable.
   */
  #besideLast: FoundWrite | null = null;
  #chunk: { slab: Slab; number: number; position: number } | null = null;
  #chunkSizeBytes = CHUNK_SIZE_BYTES_MIN;
  #scanned: Buffer | null = null;
  #isSearching = false;
  #isNextDue = false;

  constructor(disk: Disk, options: RecoveryOptions, done: RecoveredDone) {
    this.#disk = disk;
    this.#journalCount = options.journalCount;
    this.#salt = options.salt;
    this.#isClean = options.isClean;
    this.#observer = options.observer;
    this.#done = done;
    this.#replay = new Replay(options.manifest);
    this.#position = this.#beforeLast = options.manifest.place;
    this.#boot = options.manifest.boot;
    this.#nextGeneration = options.manifest.nextJournalGeneration;
  }

  start(): void {
    // Before the journal, which grows while the directory of a running broker is inspected.
    readSmallFile(this.#disk, LAST_WRITE_PATH, (error, bytes) => {
      if (error !== null && error.code !== 'ENOENT') return this.#finish(error);
      this.#knownSequence = decodeLastWrite(bytes, this.#salt);
      this.#readJournal();
    });
  }

  #readJournal(): void {
    this.#openFiles(0, () => {
      if (this.#files[this.#position.number] === undefined) {
        if (this.#position.sequence > 0) {
          const reason = `it counts ${this.#files.length} files, and the manifest names file ${this.#position.number}`;
          return this.#finish(new DamagedStoreError(JOURNAL_COUNT_PATH, 0, reason));
        }
        this.#files.push({ number: 0, sizeBytes: 0, isCounted: false, lastSequence: 0 });
        return this.#finish(null);
      }
      this.#next();
    });
  }

  /** Opens all journal files. They are numbered without gaps and never removed. */
  #openFiles(number: number, done: () => void): void {
    this.#disk.open(journalPath(number), { create: 'never' }, (error, file) => {
      if (error?.code === 'ENOENT') {
        if (number >= this.#journalCount) return done();
        // The lost file may hold votes and acknowledged entries of any log.
        return this.#finish(new DamagedStoreError(journalPath(number), 0, 'the file is missing'));
      }
      if (error !== null) return this.#finish(error);
      this.#handles.push(file);
      file.size((sizeError, sizeBytes) => {
        if (sizeError !== null) return this.#finish(sizeError);
        this.#files.push({ number, sizeBytes, isCounted: number < this.#journalCount, lastSequence: 0 });
        this.#openFiles(number + 1, done);
      });
    });
  }

  /** Continues after the last write, in a loop: one chunk may hold thousands of small writes. */
  #next(): void {
    this.#isNextDue = true;
    if (this.#isSearching) return;
    this.#isSearching = true;
    while (this.#isNextDue) {
      this.#isNextDue = false;
      this.#search();
    }
    this.#isSearching = false;
  }

  /** Looks for the next write: directly after the last one, or at the beginning of another file. */
  #search(): void {
    const { number, position } = this.#position;
    this.#findWrite(number, position, (write) => {
      if (write !== null) return this.#take(write, number);
      this.#nextFile(0);
    });
  }

  #nextFile(number: number): void {
    if (number === this.#files.length) return this.#ended(null);
    const goOn = (): void => this.#nextFile(number + 1);
    if (number === this.#position.number && this.#position.position === 0) return goOn();
    this.#findWrite(number, 0, (write) => (write === null ? goOn() : this.#take(write, number)));
  }

  /** Reads the write at `position`, if its header says that it follows the last one. */
  #findWrite(number: number, position: number, done: (write: FoundWrite | null) => void): void {
    this.#load(number, position, this.#disk.alignmentBytes, (at) => {
      const header = at < 0 ? null : readJournalHeader(this.#chunk!.slab.memory, at, this.#salt);
      if (header === null || !this.#follows(header, number, position)) return done(null);
      this.#load(number, position, header.sizeBytes, (writeAt) => {
        if (writeAt < 0) return done(null);
        const { slab } = this.#chunk!;
        done({ file: journalPath(number), position, header, slab, at: writeAt, brokenAt: -1, damaged: [] });
      });
    });
  }

  #follows(header: JournalHeader, number: number, position: number): boolean {
    const journalPosition = this.#position;
    const isSameFile = number === journalPosition.number && position === journalPosition.position;
    return (
      header.sequence === journalPosition.sequence + 1 &&
      header.previousGeneration === journalPosition.generation &&
      header.previousEnd === journalPosition.position &&
      (isSameFile
        ? header.fileGeneration === journalPosition.generation
        : header.fileGeneration > journalPosition.generation) &&
      (header.boot === this.#boot || (header.boot > this.#boot && (header.flags & JournalFlag.boot) !== 0))
    );
  }

  #take(write: FoundWrite, number: number): void {
    const version = write.slab.memory.readUInt16LE(write.at + 4);
    if (version !== JOURNAL_VERSION)
      return this.#finish(new NewerFormatError(write.file, version, JOURNAL_VERSION));
    checkWrite(write);
    if (write.brokenAt < 0 && write.damaged.length === 0) return this.#accept(write, number);
    this.#findLater(write.header.sequence + 1, (exists) => {
      // A later write proves that this one was complete and may be acknowledged. Then it is not cut.
      if (!exists) return this.#ended(write);
      if (write.brokenAt < 0) return this.#accept(write, number);
      this.#finish(new DamagedStoreError(write.file, write.brokenAt, 'a completed journal write is damaged'));
    });
  }

  #accept(write: FoundWrite, number: number): void {
    const { header } = write;
    this.#besideLast = isBeside(header) ? this.#last : null;
    if (!this.#applyLast(null, abandonedIn(write))) return;
    this.#observer?.found(write);
    this.#last = write;
    // Only an idle mark can follow the last manifest of a clean shutdown.
    if ((header.flags & JournalFlag.mark) === 0) this.#isClean = false;
    this.#boot = header.boot;
    this.#nextGeneration = Math.max(this.#nextGeneration, header.fileGeneration + 1);
    this.#beforeLast = this.#position;
    this.#position = {
      number,
      generation: header.fileGeneration,
      position: write.position + header.sizeBytes,
      sequence: header.sequence,
    };
    this.#files[number]!.lastSequence = header.sequence;
    this.#writeCount++;
    this.#sizeBytes += header.sizeBytes;
    this.#next();
  }

  #applyLast(bypassed: readonly BypassedBytes[] | null, abandoned: ReadonlySet<number> = new Set()): boolean {
    const last = this.#last;
    this.#last = null;
    if (last === null) return true;
    try {
      this.#replay.apply(last, bypassed, abandoned);
      return true;
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      this.#finish(error);
      return false;
    }
  }

  /** Called at the end of the journal. `torn` is an incomplete write there, or null. */
  #ended(torn: FoundWrite | null): void {
    if (torn !== null) {
      this.#observer?.torn(torn);
      if (isBeside(torn.header)) return this.#checkLast();
      // It was begun after the previous one was complete.
      if (this.#applyLast(null)) this.#finish(null);
      return;
    }
    const missing = (): void => {
      const file = journalPath(this.#position.number);
      this.#finish(
        new DamagedStoreError(file, this.#position.position, 'a completed journal write is damaged'),
      );
    };
    // It was accepted because of a later write, but none follows it: old blocks have replaced both.
    if (this.#last !== null && this.#last.damaged.length > 0) return missing();
    this.#findLater(this.#position.sequence + 2, (exists) => (exists ? missing() : this.#checkLast()));
  }

  /** Applies the last write if it is complete, with its bypassed batches, and cuts it otherwise. */
  #checkLast(): void {
    const last = this.#last;
    if (last === null) return this.#finish(null);
    let bypassed: BypassedBytes[];
    try {
      bypassed = this.#replay.bypassedBytes(last);
    } catch (error) {
      return this.#finish(error as Error);
    }
    this.#rewriteBypassed(bypassed, 0, (isWhole, error) => {
      if (error !== null) return this.#finish(error);
      if (!isWhole) {
        this.#observer?.torn(last);
        this.#last = null;
        this.#cutLast();
        return this.#finish(null);
      }
      this.#writeAgain([this.#besideLast, last], (rewriteError) => {
        if (rewriteError !== null) return this.#finish(rewriteError);
        if (this.#applyLast(bypassed)) this.#finish(null);
      });
    });
  }

  #cutLast(): void {
    const { number } = this.#position;
    this.#writeCount--;
    this.#position = this.#beforeLast;
    this.#files[number]!.lastSequence = this.#position.number === number ? this.#position.sequence : 0;
  }

  /**
   * Checks the bypassed batches, and writes and syncs them again: they may have been in the page cache only.
   */
  #rewriteBypassed(
    all: readonly BypassedBytes[],
    number: number,
    done: (isWhole: boolean, error: DiskError | null) => void,
  ): void {
    const one = all[number];
    if (one === undefined) return done(true, null);
    this.#disk.open(one.path, { create: 'never' }, (openError, file) => {
      if (openError !== null) return done(false, openError.code === 'ENOENT' ? null : openError);
      const finish = (isWhole: boolean, error: DiskError | null): void =>
        file.close(() => {
          if (!isWhole || error !== null) return done(isWhole, error);
          this.#rewriteBypassed(all, number + 1, done);
        });
      const bytes = Buffer.allocUnsafeSlow(one.length);
      file.read(one.position, bytes, (readError, count) => {
        if (readError !== null) return finish(false, readError);
        const isWhole =
          count === one.length &&
          batchDamage(bytes, 0, one.length, one.baseOffset, one.term) === null &&
          one.checksum === crcOf(bytes, 0);
        if (!isWhole) return finish(false, null);
        one.bytes = bytes;
        file.write(one.position, [bytes], (writeError) => {
          if (writeError !== null) return finish(true, writeError);
          file.sync((syncError) => {
            if (syncError !== null) return finish(true, syncError);
            this.#syncNames(one.path, (error) => finish(true, error));
          });
        });
      });
    });
  }

  #syncNames(path: string, done: (error: DiskError | null) => void): void {
    this.#disk.syncDirectory(path.slice(0, path.lastIndexOf('/')), (error) => {
      if (error !== null) return done(error);
      this.#disk.syncDirectory('logs', done);
    });
  }

  /** Writes the last writes again, because they may have been in the page cache only. */
  #writeAgain(writes: (FoundWrite | null)[], done: (error: DiskError | null) => void): void {
    const write = writes.shift();
    if (write === undefined) return done(null);
    if (write === null) return this.#writeAgain(writes, done);
    const { sizeBytes } = write.header;
    const memory = this.#disk.allocateAligned(sizeBytes);
    write.slab.memory.copy(memory, 0, write.at, write.at + sizeBytes);
    this.#disk.open(write.file, { create: 'never', direct: true }, (openError, file) => {
      if (openError !== null) return done(openError);
      file.write(write.position, [memory], (error) => {
        file.close(() => (error === null ? this.#writeAgain(writes, done) : done(error)));
      });
    });
  }

  /**
   * Calls `done(true)` if the journal has a write of this sequence or later, which proves that the write
   * before `sequence` was complete.
   */
  #findLater(sequence: number, done: (exists: boolean) => void): void {
    const { number, position } = this.#position;
    const align = this.#disk.alignmentBytes;
    const reach = JOURNAL_WRITE_SIZE_BYTES_MAX + align;
    // If the next write did not fit into this file, it and later ones are in another file.
    const isNearEnd = position + JOURNAL_WRITE_SIZE_BYTES_MAX > this.#files[number]!.sizeBytes;
    const inFile = (other: number): void => {
      if (other === this.#files.length) return done(false);
      const end = isNearEnd && other !== number ? reach : align;
      this.#scanForLater(other, 0, end, sequence, (exists) => (exists ? done(true) : inFile(other + 1)));
    };
    this.#scanForLater(number, position, position + reach, sequence, (exists) => {
      if (exists) return done(true);
      inFile(0);
    });
  }

  #scanForLater(
    number: number,
    from: number,
    to: number,
    sequence: number,
    done: (exists: boolean) => void,
  ): void {
    const sizeBytes = Math.min(to, this.#files[number]!.sizeBytes) - from;
    if (sizeBytes <= 0) return done(false);
    this.#scanned ??= Buffer.allocUnsafeSlow(SCAN_SIZE_BYTES);
    const memory = this.#scanned.subarray(0, sizeBytes);
    this.#handles[number]!.read(from, memory, (error, count) => {
      if (error !== null) return this.#finish(error);
      for (let at = 0; at < count; at += this.#disk.alignmentBytes) {
        const header = readJournalHeader(memory, at, this.#salt);
        if (header === null || header.sequence < sequence || header.boot < this.#boot) continue;
        if (header.sequence > sequence || !isBeside(header)) return done(true);
      }
      if (count < memory.length) return done(false);
      this.#scanForLater(number, from + count, to, sequence, done);
    });
  }

  /**
   * Loads a range of a file into the chunk. `done` gets its position there, or -1 if the file is too short.
   */
  #load(number: number, position: number, sizeBytes: number, done: (at: number) => void): void {
    const chunk = this.#chunk;
    if (chunk !== null && chunk.number === number && position >= chunk.position) {
      const at = position - chunk.position;
      if (at + sizeBytes <= chunk.slab.memory.length) return done(at);
    }
    const left = this.#files[number]!.sizeBytes - position;
    if (left < sizeBytes) return done(-1);
    const wanted = Math.max(sizeBytes, number === this.#position.number ? this.#chunkSizeBytes : 0);
    this.#chunkSizeBytes = Math.min(this.#chunkSizeBytes * 2, CHUNK_SIZE_BYTES_MAX);
    const memory = Buffer.allocUnsafeSlow(Math.min(left, wanted));
    this.#handles[number]!.read(position, memory, (error, count) => {
      if (error !== null) return this.#finish(error);
      if (count < sizeBytes) return done(-1);
      const slab = new Slab(memory.subarray(0, count), false);
      this.#chunk = { slab, number, position };
      done(0);
    });
  }

  #lostEnd(): DamagedStoreError | null {
    const { number, position, sequence } = this.#position;
    if (sequence >= this.#knownSequence) return null;
    const reason = `the journal was rolled back: it ends after write ${sequence}, but write ${this.#knownSequence} was durable`;
    const alternative = `delete the file '${LAST_WRITE_PATH}' to give up the lost records, unless other brokers have them`;
    return new DamagedStoreError(journalPath(number), position, reason, alternative);
  }

  #finish(error: Error | null): void {
    const lostEnd = this.#lostEnd();
    const close = (number: number): void => {
      const handle = this.#handles[number];
      if (handle !== undefined) return handle.close(() => close(number + 1));
      this.#done(error, {
        replay: this.#replay,
        place: this.#position,
        boot: this.#boot,
        nextGeneration: this.#nextGeneration,
        files: this.#files,
        isClean: this.#isClean && error === null && lostEnd === null,
        lostEnd,
        writeCount: this.#writeCount,
        sizeBytes: this.#sizeBytes,
      });
    };
    close(0);
  }
}

const isBeside = (header: JournalHeader): boolean => (header.flags & JournalFlag.beside) !== 0;
