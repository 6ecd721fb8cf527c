/**
 * Opens a data directory to inspect it, with the same code as `openLogStore` but without writing anything.
 * Damage is reported with file and position, and the rest is still read.
 */
import type { Slab } from '../disk/arena';
import type { Disk, DiskError } from '../disk/disk';
import { readOnlyDisk } from '../disk/read-only-disk';
import { DamagedStoreError, NewerFormatError } from '../errors';
import { CLEAN_PATH, decodeCleanMark } from '../format/clean-mark';
import { decodeIdentity, IDENTITY_PATH, saltOf } from '../format/identity';
import { decodeJournalCount, JOURNAL_COUNT_PATH } from '../format/journal-count';
import { JournalFlag } from '../format/journal-format';
import { readSmallFile } from '../format/small-file';
import { journalPath } from '../journal/journal';
import type { Log } from '../log/log';
import { type Recovered, recover } from '../open/recovery';
import { type FoundWrite, Replay } from '../open/replay';
import { decodeManifestFile, MANIFEST_PATH, type Manifest } from '../store/manifest';
import { loadManifest } from '../store/manifest-files';
import type { StoreIdentity } from '../types';
import { type Damage, type FindPosition, MISSING } from './damage';

export class NoStoreError extends Error {
  override readonly name = 'NoStoreError';
  readonly code = 'NO_STORE';

  constructor(location: string) {
    super(`${location} is not a data directory: it has no file '${IDENTITY_PATH}'`);
  }
}

export interface InspectedJournal {
  /** The recorded number of files; -1 if it cannot be read. */
  readonly countedFiles: number;
  readonly files: readonly { readonly path: string; readonly sizeBytes: number }[];
  /** The directory was closed cleanly, and has not been written since. */
  readonly isClean: boolean;
  /** Number of complete journal writes after the manifest. */
  readonly writeCount: number;
  /** Number of those writes that contain only the mark. */
  readonly markCount: number;
  readonly boot: number;
  /** Where the last write ends, with the generation of the file and the sequence of the write. */
  readonly place: Recovered['place'];
  /** A later write or a clean close proves that the last write was complete, so damage in it is not cut. */
  readonly isMarked: boolean;
  /** An incomplete write at the end. Nothing in it was acknowledged. */
  readonly torn: { readonly file: string; readonly position: number; readonly sizeBytes: number } | null;
}

export interface Inspection {
  readonly disk: Disk;
  readonly identity: StoreIdentity | null;
  readonly manifest: Manifest | null;
  readonly journal: InspectedJournal | null;
  /** The logs according to the manifest and the readable journal, sorted by topic id and partition. */
  readonly logs: readonly Log[];
  readonly positionOf: FindPosition;
  readonly nextSegmentGeneration: number;
  /** Damage in the files of the directory itself. A LogWalk finds the damage in logs. */
  readonly damages: readonly Damage[];
  /** Manifest and journal were read completely, so `logs` is complete. */
  readonly isWhole: boolean;
}

export type InspectionDone = (error: Error | null, inspection: Inspection) => void;

/** Errors: NoStoreError, NewerFormatError, DiskError. */
export function inspectDirectory(disk: Disk, done: InspectionDone): void {
  new Inspector(readOnlyDisk(disk), done).start();
}

const NOTHING = Buffer.alloc(0);

class Inspector {
  readonly #disk: Disk;
  readonly #done: InspectionDone;
  readonly #damages: Damage[] = [];
  readonly #chunks = new Map<Slab, { readonly file: string; readonly from: number }>();
  #identity: StoreIdentity | null = null;
  #countedFiles = -1;
  #marks = 0;
  #last: FoundWrite | null = null;
  #torn: FoundWrite | null = null;

  constructor(disk: Disk, done: InspectionDone) {
    this.#disk = disk;
    this.#done = done;
  }

  start(): void {
    this.#read(IDENTITY_PATH, 'the cluster id and node id', decodeIdentity, (identity) => {
      this.#identity = identity;
      this.#readManifest((manifest) => {
        const isEmpty = manifest === null || manifest.logs.length === 0;
        if (identity === null && isEmpty) return this.#checkStore(manifest);
        const count = 'the number of journal files, which a broker needs to start';
        this.#read(JOURNAL_COUNT_PATH, count, decodeJournalCount, (journalCount) => {
          this.#countedFiles = journalCount ?? -1;
          if (identity === null || manifest === null) return this.#finish(manifest, null);
          this.#readClean(identity, manifest, journalCount ?? 0);
        });
      });
    });
  }

  /** If the manifest or its chunk file is damaged, reports that and passes null to `done`. */
  #readManifest(done: (manifest: Manifest | null) => void, failedSequence = -1): void {
    const lost = 'the list of logs and their start offsets';
    this.#read(MANIFEST_PATH, lost, decodeManifestFile, (found) => {
      if (found === null) return done(null);
      loadManifest(this.#disk, found, (result) => {
        if ('logs' in result) return done(result);
        const damage = result instanceof RangeError ? new DamagedStoreError(MANIFEST_PATH, 0, CUT) : result;
        if (!(damage instanceof DamagedStoreError)) return this.#fail(damage);
        // A running broker may have replaced both files meanwhile.
        if (found.head.sequence !== failedSequence) return this.#readManifest(done, found.head.sequence);
        const { file, position, reason } = damage;
        this.#damages.push({ file, position, reason, log: null, lost });
        done(null);
      });
    });
  }

  /** Without identity, logs and journal, this is not a data directory, or is an incomplete new one. */
  #checkStore(manifest: Manifest | null): void {
    this.#disk.open(journalPath(0), { create: 'never' }, (error, file) => {
      const isMissing = this.#damages.every(
        ({ file: path, reason }) => path !== IDENTITY_PATH || reason === MISSING,
      );
      if (error !== null && isMissing) return this.#fail(new NoStoreError(this.#disk.location));
      const finish = (): void => this.#finish(manifest, null);
      if (error !== null) return finish();
      file.close(finish);
    });
  }

  #readClean(identity: StoreIdentity, manifest: Manifest, journalCount: number): void {
    readSmallFile(this.#disk, CLEAN_PATH, (error, bytes) => {
      if (error !== null && error.code !== 'ENOENT') return this.#fail(error);
      const isClean = error === null && decodeCleanMark(bytes) === manifest.sequence;
      const observer = {
        found: (write: FoundWrite) => this.#applied(write),
        torn: (write: FoundWrite) => {
          this.#torn = write;
        },
      };
      const options = { manifest, journalCount, salt: saltOf(identity), isClean, observer };
      recover(this.#disk, options, (failure, recovered) => {
        const recoverError = failure ?? recovered.lostEnd;
        // A write that was durable is lost, not torn.
        if (recovered.lostEnd !== null) this.#torn = null;
        if (recoverError === null) return this.#finish(manifest, recovered);
        if (!(recoverError instanceof DamagedStoreError)) return this.#fail(recoverError);
        const { file, position, reason } = recoverError;
        const { sequence } = recovered.place;
        const lost = `all entries, votes and truncations after journal write ${sequence}`;
        this.#damages.push({ file, position, reason, log: null, lost });
        this.#finish(manifest, recovered);
      });
    });
  }

  #applied(write: FoundWrite): void {
    this.#last = write;
    if ((write.header.flags & JournalFlag.mark) !== 0) this.#marks++;
    this.#chunks.set(write.slab, { file: write.file, from: write.position - write.at });
  }

  #finish(manifest: Manifest | null, recovered: Recovered | null): void {
    // The journal cannot be read without the identity. Then the logs are as of the manifest.
    const replay = recovered?.replay ?? (manifest === null ? null : new Replay(manifest));
    const logs = replay === null ? [] : [...replay.logs.values()];
    const inspection: Omit<Inspection, 'journal'> = {
      disk: this.#disk,
      identity: this.#identity,
      manifest,
      logs: logs.sort(byKey),
      positionOf: (slab, at) => {
        const chunk = this.#chunks.get(slab);
        return chunk === undefined
          ? { file: 'journal', position: at }
          : { file: chunk.file, position: chunk.from + at };
      },
      nextSegmentGeneration: replay?.numbers.nextSegmentGeneration ?? 0,
      damages: this.#damages,
      isWhole: this.#damages.length === 0,
    };
    if (recovered === null) return this.#done(null, { ...inspection, journal: null });
    this.#done(null, { ...inspection, journal: this.#journal(recovered) });
  }

  #journal(recovered: Recovered): InspectedJournal {
    const { isClean } = recovered;
    const torn = this.#torn;
    const last = this.#last;
    return {
      countedFiles: this.#countedFiles,
      files: recovered.files.map(({ number, sizeBytes }) => ({ path: journalPath(number), sizeBytes })),
      isClean,
      writeCount: recovered.writeCount,
      markCount: this.#marks,
      boot: recovered.boot,
      place: recovered.place,
      // A write begins only after the previous one is complete, so an incomplete write is proof too.
      isMarked: isClean || torn !== null || last === null || (last.header.flags & JournalFlag.mark) !== 0,
      torn:
        torn === null ? null : { file: torn.file, position: torn.position, sizeBytes: torn.header.sizeBytes },
    };
  }

  /** Reads a file that every directory has. If it is damaged, reports that and passes null to `done`. */
  #read<T>(path: string, lost: string, decode: (bytes: Buffer) => T, done: (value: T | null) => void): void {
    readSmallFile(this.#disk, path, (error, bytes) => {
      if (error !== null && error.code !== 'ENOENT') return this.#fail(error);
      let value: T | null = null;
      try {
        value = decode(error === null ? bytes : NOTHING);
      } catch (problem) {
        if (problem instanceof NewerFormatError) return this.#fail(problem);
        const isDamage = problem instanceof DamagedStoreError || problem instanceof RangeError;
        if (!isDamage) throw problem;
        const reason = error !== null ? MISSING : problem instanceof DamagedStoreError ? problem.reason : CUT;
        this.#damages.push({ file: path, position: 0, reason, log: null, lost });
      }
      done(value);
    });
  }

  #fail(error: Error | DiskError): void {
    this.#done(error, undefined as unknown as Inspection);
  }
}

const CUT = 'the file ends';

function byKey({ key: left }: Log, { key: right }: Log): number {
  if (left.topicId === right.topicId) return left.partition - right.partition;
  return left.topicId < right.topicId ? -1 : 1;
}
