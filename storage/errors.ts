/** Storage errors. Each tells the operator which file is affected, where, and what is wrong. */
import type { DiskError } from './disk/disk';

/** Stored bytes are corrupt. They are not served, and are never removed as a repair. */
export class CorruptEntryError extends Error {
  override readonly name = 'CorruptEntryError';
  readonly code = 'CORRUPT_ENTRY';

  constructor(
    readonly file: string,
    readonly position: number,
    readonly reason: string,
  ) {
    super(`${file} at byte ${position}: ${reason}`);
  }
}

/** Classifies a failed read of a required file: a missing file is corruption, anything else a disk error. */
export function readFailure(error: DiskError): Error {
  return error.code === 'ENOENT' ? new CorruptEntryError(error.path, 0, 'the file is missing') : error;
}

/** The offset is outside [startOffset, endOffset], perhaps because of retention or a truncation. */
export class OffsetOutOfRangeError extends Error {
  override readonly name = 'OffsetOutOfRangeError';
  readonly code = 'OFFSET_OUT_OF_RANGE';

  constructor(
    readonly offset: number,
    readonly startOffset: number,
    readonly endOffset: number,
  ) {
    super(`offset ${offset} is outside [${startOffset}, ${endOffset}]`);
  }
}

/** Appends are rejected until there is space again; reads still work. */
export class DiskFullError extends Error {
  override readonly name = 'DiskFullError';
  readonly code = 'DISK_FULL';

  constructor(readonly diskError: DiskError) {
    super(`the disk is full: ${diskError.message}`);
  }
}

/** Appends are rejected permanently: a write or fsync failed, so the data it covered cannot be trusted. */
export class StorageFailedError extends Error {
  override readonly name = 'StorageFailedError';
  readonly code = 'STORAGE_FAILED';
}

/** A compaction ended early because the log was deleted, the store is closing, or its segments are gone. */
export class CompactionEndedError extends Error {
  override readonly name = 'CompactionEndedError';
  readonly code = 'COMPACTION_ENDED';
}

/** A rebuild ended early because the log was deleted or the store is closing. The log is unchanged. */
export class RebuildEndedError extends Error {
  override readonly name = 'RebuildEndedError';
  readonly code = 'REBUILD_ENDED';
}

/** The directory has a format that this program does not know, such as that of a newer release. */
export class NewerFormatError extends Error {
  override readonly name = 'NewerFormatError';
  readonly code = 'NEWER_FORMAT';

  constructor(
    readonly file: string,
    readonly version: number,
    readonly versionKnown: number,
  ) {
    super(
      `${file} has format version ${version}, this program supports versions up to ${versionKnown}: ` +
        'start the version that wrote it, or a newer one',
    );
  }
}

/** Corruption that leaves no intact prefix to serve: in the identity, the manifest, or the journal's structure. */
export class DamagedStoreError extends Error {
  override readonly name = 'DamagedStoreError';
  readonly code = 'DAMAGED_STORE';

  constructor(
    readonly file: string,
    readonly position: number,
    readonly reason: string,
    alternative = 'start with an empty one and let the other replicas fill it',
  ) {
    super(
      `${file} at byte ${position}: ${reason}. Nothing was changed. Restore the directory from a copy, or ${alternative}`,
    );
  }
}
