/**
 * Reads and replaces the manifest. That of a store with large states is split: the large chunks are in a chunk file,
 * where they stay as long as they do not change.
 */
import type { Disk, Done } from '../disk/disk';
import type { SpaceWatch } from '../disk/space-watch';
import type { ChunkWriter } from '../format/chunks';
import { replaceSmallFile } from '../format/small-file';
import { ChunkFile, chunkFilePath, isChunkFile, readSplitLogs } from './chunk-file';
import {
  decodeLogs,
  encodeManifest,
  encodeSplitManifest,
  MANIFEST_NEW_PATH,
  MANIFEST_PATH,
  type Manifest,
  type ManifestFile,
  type ManifestHead,
} from './manifest';

/** Writing fewer bytes again costs less than syncing a second file. */
const SPLIT_SIZE_BYTES_MIN = 128 << 10;
const PATHS = { path: MANIFEST_PATH, temporaryPath: MANIFEST_NEW_PATH };

/** Decodes the logs of a manifest, for which it may read the chunk file. Errors: DamagedStoreError, DiskError. */
export function loadManifest(
  disk: Disk,
  { head, logs }: ManifestFile,
  done: (result: Manifest | Error) => void,
): void {
  if (!('ranges' in logs)) return done(attempt(() => ({ ...head, isSplit: false, logs: decodeLogs(logs) })));
  readSplitLogs(disk, logs, (error, bytes) =>
    done(error ?? attempt(() => ({ ...head, isSplit: true, logs: decodeLogs(bytes) }))),
  );
}

function attempt<T>(decode: () => T): T | Error {
  try {
    return decode();
  } catch (error) {
    return error as Error;
  }
}

export class ManifestWriter {
  readonly #disk: Disk;
  readonly #space: SpaceWatch;
  readonly #splitSizeBytesMin: number;
  #chunkFile: ChunkFile | null = null;
  /** There may be chunk files that the next manifest does not need. */
  #hasLeftovers: boolean;

  constructor(
    disk: Disk,
    space: SpaceWatch,
    found: { readonly isManifestSplit: boolean; readonly wasClean: boolean; readonly isNew: boolean },
    splitSizeBytesMin = SPLIT_SIZE_BYTES_MIN,
  ) {
    this.#disk = disk;
    this.#space = space;
    this.#splitSizeBytesMin = splitSizeBytesMin;
    this.#hasLeftovers = found.isManifestSplit || !(found.wasClean || found.isNew);
  }

  /** Replaces the manifest durably. On a full disk it waits for space. */
  write(head: ManifestHead, logs: ChunkWriter, done: Done): void {
    const step = (run: (ended: Done) => void, next: () => void): void =>
      run((error) => {
        if (error === null) return next();
        if (error.code !== 'ENOSPC') return done(error);
        this.#space.full(error, () => step(run, next));
      });
    const file = this.#chunkFileFor(head, logs);
    const replace = (bytes: Buffer): void =>
      step(
        (ended) => this.#replace(bytes, ended),
        () => this.#replaced(file, () => done(null)),
      );
    if (file === null) return replace(encodeManifest(head, logs.joined()));
    step(
      (ended) => file.add(logs, ended),
      () =>
        replace(
          encodeSplitManifest(head, {
            fileNumber: file.number,
            fields: logs.view(),
            ranges: file.rangesOf(logs),
          }),
        ),
    );
  }

  /** A new file begins when more than half of the current one is obsolete. */
  #chunkFileFor({ sequence }: ManifestHead, { sharedSizeBytes }: ChunkWriter): ChunkFile | null {
    if (sharedSizeBytes < this.#splitSizeBytesMin) return null;
    const file = this.#chunkFile;
    return file !== null && file.sizeBytes <= 2 * sharedSizeBytes
      ? file
      : new ChunkFile(this.#disk, sequence);
  }

  #replace(bytes: Buffer, done: Done): void {
    // One sync covers the directories of all new logs. A copy of the store may lack `logs` if it was empty.
    this.#disk.syncDirectory('logs', (error) => {
      if (error === null || error.code === 'ENOENT') replaceSmallFile(this.#disk, PATHS, bytes, done);
      else done(error);
    });
  }

  /** Removes the chunk files that the new manifest does not need. One that stays is removed with its successor. */
  #replaced(file: ChunkFile | null, done: () => void): void {
    const hasLeftovers = this.#hasLeftovers || file !== this.#chunkFile;
    this.#hasLeftovers = false;
    this.#chunkFile = file;
    if (!hasLeftovers) return done();
    const needed = file === null ? null : chunkFilePath(file.number);
    this.#disk.list('', (error, names) => {
      const unused = error === null ? names.filter((name) => isChunkFile(name) && name !== needed) : [];
      const removeNext = (): void => {
        const name = unused.pop();
        if (name === undefined) done();
        else this.#disk.remove(name, removeNext);
      };
      removeNext();
    });
  }
}
