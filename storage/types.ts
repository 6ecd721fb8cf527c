/**
 * The public types of `storage/`. For the on-disk format, see docs/internals/storage-format.md.
 *
 * Offsets and indexes are safe integers. `startOffset` is inclusive, `endOffset` exclusive.
 */

import type { Codecs } from '../protocol/batch';
import type { TermIds } from '../src/base/term-ids';
import type { DiskError } from './disk/disk';
import type { ProcessUsage } from './disk/process-usage';
import type { FullDiskUse } from './disk/space-watch';

/** The kind of an entry, stored as one byte. A store with an unknown kind is not opened. */
export const EntryKind = { batch: 0, noop: 1, membership: 2, logStart: 3, producerExpiry: 4 } as const;
export type EntryKind = (typeof EntryKind)[keyof typeof EntryKind];

/**
 * One Raft entry. `kind: batch` carries exactly one Kafka record batch (magic 2) with base offset and leader
 * epoch stamped, as clients see it; it spans [baseOffset, nextOffset). Every other kind spans no offsets
 * (`baseOffset === nextOffset`) and its `bytes` are a small payload that stands in the journal and the row
 * file's overflow, never in the data file (so a fetch is one contiguous read).
 */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  readonly kind: EntryKind;
  readonly baseOffset: number;
  readonly nextOffset: number;
  /** Largest record timestamp of the batch; -1 for other kinds. */
  readonly maxTimestamp: number;
  /** Borrowed from the submitter until the entry is stored (large frames own their memory). */
  readonly bytes: Buffer;
}

/** The state that a replica must persist before it responds to other replicas (Raft paper, figure 2). */
export interface HardState {
  readonly term: number;
  /** Node that got our vote in `term`, -1 for none. */
  readonly votedFor: number;
  /** Incarnation of that node, '' for none. */
  readonly votedForIncarnation: string;
}

/** Identity of a log. A recreated topic has another id: names on disk never repeat. */
export interface LogKey {
  /** Canonical lower-case UUID text. The metadata log uses METADATA_TOPIC_ID. */
  readonly topicId: string;
  readonly partition: number;
}

export interface LogConfig {
  readonly segmentSizeBytesMax: number;
  /** The active segment rolls when its first batch is older than this, by the timestamps of batches. */
  readonly segmentAgeMsMax: number;
  /**
   * Batches count as stored before they are synced, within these caps. Null or omitted disables this. It is
   * not persisted, so it must be set after each start. The log owns the bytes of such a batch from `append`
   * on.
   */
  readonly writeCaching?: WriteCaching | null;
  /** Not persisted either. Defaults to none of the reserve. */
  readonly fullDiskUse?: FullDiskUse;
  /** Whether a batch must not share a segment with earlier ones. Not persisted. The caller of `append` rolls; a rebuild does so itself. */
  readonly beginsSegment?: ((batch: Buffer) => boolean) | undefined;
}

export const beginsSegment = ({ bytes, kind }: LogEntry, config: LogConfig): boolean =>
  config.beginsSegment !== undefined && kind === EntryKind.batch && config.beginsSegment(bytes);

export type { FullDiskUse };

/** How much data that counted as stored a crash may lose. Beyond these caps, a batch counts only once synced. */
export interface WriteCaching {
  readonly msMax: number;
  readonly sizeBytesMax: number;
}

export interface JournalConfig {
  /** Size of one journal file. A checkpoint begins when four are in use, which bounds the replay. */
  readonly fileSizeBytes: number;
  /** With at least this many bytes for one journal write, a partition writes them straight to its segment. */
  readonly bypassSizeBytesMin: number;
  /**
   * Limit for bytes that are in the journal and not yet in their segments: the next write waits. With few logs a lower
   * one applies: see `LazyMemory`.
   */
  readonly lazySizeBytesMax: number;
  /**
   * Limit for the memory that a start after a crash needs for the journal. A checkpoint begins at half of it, and at the
   * limit writes wait for that checkpoint. Defaults to none.
   */
  readonly replaySizeBytesMax?: number;
  /**
   * Bytes of large batches kept in memory for readers, because they are not in the page cache. Freed after
   * two minutes without a large batch. If negative or omitted: `lazySizeBytesMax`, at most 16 MiB.
   */
  readonly recentSizeBytesMax?: number;
  /**
   * Bytes of data files that no log uses any more, kept for future large batches. Removed after two minutes
   * without a large batch, or at once when the disk is full. Defaults to none.
   */
  readonly recycledSizeBytesMax?: number;
  /**
   * What readers allow themselves in results that are not released. Read-ahead takes up to a quarter as much, and
   * stops when half is in use. Defaults to 128 MiB.
   */
  readonly unsentSizeBytesMax?: number;
  /** Small journal writes and cached reads block the event loop while their mean duration is at most this. Defaults to 0: never. */
  readonly blockingMsMax?: number;
}

export interface ReadRequest {
  /** Inclusive. */
  readonly offset: number;
  /** Exclusive. */
  readonly endOffset: number;
  readonly sizeBytesMax: number;
  /** The first batch is returned whatever its size. */
  readonly atLeastOne: boolean;
  /** Called before memory is taken for a batch above `sizeBytesMax`. If it returns false, the result is empty. */
  readonly admitsBatch?: ((sizeBytes: number) => boolean) | undefined;
}

/** Batches read for a fetch, in offset order and contiguous as on disk. */
export interface ReadResult {
  /** Whole batches. Empty when nothing lies between the bounds. */
  readonly buffers: readonly Buffer[];
  readonly sizeBytes: number;
  /** Call exactly once, when the bytes have been sent. Storage may then reuse the memory. */
  release(): void;
}

/** Called once. `error` is a DiskError, CorruptEntryError or OffsetOutOfRangeError (storage/errors.ts). */
export type LogDone<T = void> = (error: Error | null, value: T) => void;

/** A producer's last entry in the log, which compaction keeps as long as the producer is known. */
export interface LastOfProducer {
  /** -1 if there is only a marker. */
  readonly lastDataOffset: number;
  readonly producerEpoch: number;
}

/** An aborted transaction: its records must never reach read_committed consumers. */
export interface AbortedTransaction {
  readonly producerId: number;
  /** Offset of the first record of the transaction. */
  readonly firstOffset: number;
  /** Offset of the abort marker. */
  readonly lastOffset: number;
  /** Last stable offset of the partition once this transaction was over. */
  readonly lastStableOffset: number;
}

export interface CompactionRequest {
  /**
   * Keys are collected from this offset on, in segments that end at or below `endOffset`. That range is
   * committed, and its transactions have ended.
   */
  readonly firstDirtyOffset: number;
  readonly endOffset: number;
  /** Broker time. */
  readonly nowMs: number;
  readonly deleteRetentionMs: number;
  /** Aborted transactions below `endOffset`, by first offset. */
  readonly aborted: readonly AbortedTransaction[];
  readonly lastOfProducers: Pick<ReadonlyMap<number, LastOfProducer>, 'get'>;
  /** A manifest must record the log's current state first, even if it already has a state with the same index. */
  readonly isStateNew: boolean;
  /** Small segments that follow each other are merged into one of up to this size. */
  readonly segmentSizeBytesMax: number;
  readonly limits: CompactionLimits;
  /** Checked before each step. Segments that have been replaced by then stay compacted. */
  readonly isCancelled?: () => boolean;
}

export interface CompactionLimits {
  /** Memory for the offsets of keys, how full it may get, and bytes that are read at once. */
  readonly mapSizeBytesMax: number;
  readonly mapLoadMax: number;
  readonly readSizeBytes: number;
  /** Limit for reads plus writes; Infinity for none. */
  readonly bytesPerSecondMax: number;
}

export interface CompactionResult {
  /** False when there was nothing to do. */
  readonly hasCleaned: boolean;
  readonly readSizeBytes: number;
  readonly writtenSizeBytes: number;
  readonly keyCount: number;
  /** Aborted transactions of which only the marker is left: the caller need not remember them any longer. */
  readonly emptied: readonly AbortedTransaction[];
}

/** The segment properties that retention and compaction use. */
export interface SegmentInfo {
  readonly baseOffset: number;
  /** Exclusive. */
  readonly nextOffset: number;
  readonly nextIndex: number;
  /** Total size of its batches. */
  readonly sizeBytes: number;
  /** Largest timestamp of its batches, or an upper bound after a truncation; -1 without batches. */
  readonly maxTimestamp: number;
  /** Largest timestamp of its first batch; -1 without batches. */
  readonly firstTimestamp: number;
  /** Elapsed broker time of its last batch, or at which this process found it. Compaction keeps that time. */
  readonly writtenMs: number;
  /** It accepts no more entries. */
  readonly isSealed?: boolean;
}

/** Bytes that never change: a buffer, or a string with one character for each byte. */
export type Chunk = Buffer | { readonly latin1: string };

/** The state of a partition as of the entry at `index`. */
export interface SavedAt {
  readonly index: number;
  readonly bytes: Buffer;
  /** The same bytes in pieces. A checkpoint uses these if they are present, and writes only the new ones. */
  readonly chunks?: readonly Chunk[];
  /** The state is known to agree with the log. */
  readonly isChecked?: boolean;
  /** Only a checked state has one. */
  readonly awaited?: AwaitedState | undefined;
}

/** The leader's state after a later, committed entry. It replaces the state of a copied log that reaches this entry. */
export interface AwaitedState {
  readonly index: number;
  readonly term: number;
  readonly bytes: Buffer;
}

/** One entry of another replica's log, and that replica's state up to it. */
export interface LogEdge {
  readonly index: number;
  readonly term: number;
  /** First offset after the entry. */
  readonly nextOffset: number;
  readonly startOffset: number;
  /** The terms that have entries, up to the edge. Used only if there are entries. */
  readonly epochs: StoredLog['epochs'];
  /** Up to the edge. Absent: they are not known. */
  readonly termIds?: TermIds;
  /** State of the partition as of `stateIndex`, as for `StoredLog.saveState`. */
  readonly state: Buffer;
  readonly stateIndex: number;
  /** See `SavedAt.isChecked`. */
  readonly isStateChecked?: boolean;
  readonly awaitedState?: AwaitedState | undefined;
  /** Compaction may have removed entries up to here: see `StoredLog.compacted`. */
  readonly compactedIndex: number;
  /** See `StoredLog.isDropped`. */
  readonly isDropped?: boolean;
}

/** The first entry of another replica's log, even if compaction has removed it. */
export interface LogBeginning {
  readonly index: number;
  readonly offset: number;
  /** Term of the preceding entry. */
  readonly previousTerm: number;
}

/** See `StoredLog.rebuild`. No call is allowed after an error or after `finish`. */
export interface LogRebuild {
  /** Entries below the edge, ascending, perhaps with holes. Their bytes are lent until `done`. */
  add(entries: readonly LogEntry[], done: LogDone): void;
  /** The next entries begin a new segment, unless the current one has no batch. */
  roll(): void;
  /**
   * Replaces the log with the added entries, up to `edge`; without any entries it starts after `edge`. `done`
   * is called when that is durable: an earlier crash restores the old log. Until then only reads are allowed,
   * and `snapshotState` must return null for the log.
   */
  finish(edge: LogEdge, done: LogDone): void;
  /** The log stays as it is. No effect after `finish` was called. */
  abort(): void;
}

/** One replica's log: the stable log of its Raft group and the Kafka partition's data at the same time. */
export interface StoredLog {
  readonly key: LogKey;
  readonly isDeleted: boolean;
  readonly config: LogConfig;
  readonly hardState: HardState;
  /** First index present; `lastIndex === firstIndex - 1` when empty. The first entry ever has index 1. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** Everything up to here is on stable storage. */
  readonly durableIndex: number;
  /** Everything up to here may be acknowledged: it is durable, or write caching counts it. */
  readonly storedIndex: number;
  /**
   * Entries up to here have their position in the journal: a crash that loses one of them also loses
   * everything appended from now on, to any log of the store.
   */
  readonly placedIndex: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Bytes of batches from the start to the end of the log. */
  readonly sizeBytes: number;
  /** Whether there is enough free space to accept a batch. */
  readonly hasSpace: boolean;
  /** The same for a batch that may use this much of the reserve. */
  hasSpaceFor(use: FullDiskUse): boolean;
  /** Term of an entry; 0 for index 0; undefined when the entry is not present. Answered from memory. */
  termAt(index: number): number | undefined;
  /** The ids in the no-ops of this log. They outlast compaction and retention. */
  readonly termIds: TermIds;
  /** (term, first offset, first index) of every term that has entries, ascending. */
  readonly epochs: readonly {
    readonly epoch: number;
    readonly startOffset: number;
    readonly startIndex: number;
  }[];

  /**
   * Appends entries that follow the last one (index + 1, base offset = previous next offset, term not lower:
   * asserted). Synchronous: reads see them at once. They are handed to the journal by the next
   * `LogStore.flush()` and reported through `LogStoreOptions.onStored` when durable.
   *
   * @param isPromised  Other replicas count on these entries: a full disk does not refuse them, they wait for
   *   space.
   * @throws DiskFullError  for batches on a full disk; StorageFailedError when the log takes nothing more.
   */
  append(entries: readonly LogEntry[], isPromised?: boolean): void;
  /** No client waits for the appends to this log, so its large batches are written as bulk work. It is not persisted. */
  readonly isBackground: boolean;
  setBackground(isBackground: boolean): void;
  /** Wraps the callback of a read that holds up the partition. Until it is called, this log's reads do not yield to writes. */
  expedited<T>(done: LogDone<T>): LogDone<T>;
  /**
   * Removes entries from `index` on, durable ones too; the removal is durable with the next flush. If the row
   * of `index` is in memory, as it is for new entries, `done` is called before this returns. Otherwise the
   * row is read first, and no other call is allowed until `done`. Without `done` a failed read throws.
   */
  truncateSuffix(index: number, done?: (error: Error | null) => void): void;
  /** Replaces term and vote; durable with the next flush, reported through `onHardStateStored`. */
  saveHardState(state: HardState): void;
  /** Moves the start of the log forward; durable with the next flush. Frees no space. */
  advanceStart(startOffset: number): void;
  /**
   * Removes whole segments that lie below the start, and their files when that is durable. A segment stays
   * until the manifest has a saved state that covers its entries: a manifest is written for it, and then the
   * segment is removed.
   */
  freeBelowStart(): void;
  /** The next entry begins a new segment, unless the last one is empty. */
  roll(): void;
  /** Oldest first; the last one grows. */
  readonly segments: readonly SegmentInfo[];
  /** Compaction has looked at every key below this offset. */
  readonly cleanedOffset: number;
  /**
   * The last entry of the range from which compaction may have removed entries, and the offset after it.
   * Another replica gets that range as a whole or not at all. Without such a range, this is the entry before
   * the first one, or entry 1 if the log begins there with an offset above 0.
   */
  readonly compacted: { readonly index: number; readonly nextOffset: number };
  /**
   * Keeps the last record of each key, as Kafka's cleaner does, in segments that a saved state covers; waits
   * for such a state if there is none. Offsets stay. Works in slices of a few milliseconds, one compaction at
   * a time for a log. Segments are replaced one after the other until `done`, each durably with the next
   * journal write; reads go on. Errors: DiskError, CorruptEntryError, CompressionError, RecordFormatError,
   * CompactionEndedError.
   */
  compact(request: CompactionRequest, done: LogDone<CompactionResult>): void;
  readonly isCompacting: boolean;
  /** Grows whenever compaction or a rebuild replaces segments. */
  readonly rewriteCount: number;

  /**
   * Starts replacing the whole log with the remaining entries of another replica, which no longer has the
   * entries that follow this log's end. The log is unchanged until `finish`. Errors: DiskError,
   * RebuildEndedError.
   */
  rebuild(beginning: LogBeginning): LogRebuild;

  /**
   * Reads whole batches, beginning with the batch that contains `offset`, below `endOffset`.
   * `sizeBytesMax` is soft: the first batch is returned whatever its size (KIP-74) when `atLeastOne`.
   * Completes before the call returns when the bytes are in memory.
   * Errors: OffsetOutOfRangeError outside [startOffset, endOffset of the log]; CorruptEntryError.
   */
  read(request: ReadRequest, done: LogDone<ReadResult>): void;
  /** The next read of this entry opens its files again: an open file stays readable after it is deleted or replaced. */
  closeFilesOf(index: number): void;
  /** The position in `segments` of the last one whose first index is not above `index`, or -1. */
  segmentOfIndex(index: number): number;
  /** Entries from `fromIndex` on, at least one if present, up to about `sizeBytesMax`. */
  readEntries(fromIndex: number, sizeBytesMax: number, done: LogDone<readonly LogEntry[]>): void;
  /** Like `readEntries`, but damage is only returned as an error, and does not quarantine the log. */
  checkEntries(fromIndex: number, sizeBytesMax: number, done: LogDone<readonly LogEntry[]>): void;
  /**
   * Entries from `fromIndex` on, some hundreds at most, with only the first 128 bytes of each batch: enough
   * to rebuild the state of a partition. The bytes are lent for the call of `done`. The headers of batches
   * are compared with their rows, their checksums are not computed. Errors: OffsetOutOfRangeError for an
   * index outside the log; CorruptEntryError.
   */
  readHeads(fromIndex: number, done: LogDone<readonly LogEntry[]>): void;
  /**
   * The bytes of the first batch with `maxTimestamp >= timestamp` among those that end after `fromOffset` and
   * by `endOffset`; null if there is none.
   */
  batchByTimestamp(
    timestamp: number,
    fromOffset: number,
    endOffset: number,
    done: LogDone<Buffer | null>,
  ): void;
  /** The first batch that holds the largest maxTimestamp below `endOffset`, or null when there is none. */
  batchOfMaxTimestamp(endOffset: number, done: LogDone<Buffer | null>): void;

  /** State of the partition as of `index`. The next open replays only later entries. */
  saveState(index: number, bytes: Buffer, isChecked?: boolean): void;
  /** The same for a committed entry. It replaces all older states. */
  saveCommittedState(state: SavedAt): void;
  /** The newest state saved at or below `lastIndex`, as recovered. */
  readonly savedState: SavedAt | null;
  /** The index of the newest saved state that is on the disk; 0 for none. */
  readonly checkpointedIndex: number;
  /** Why this log is not served beyond its undamaged prefix, or null. Damaged entries are never removed. */
  readonly quarantine: { readonly reason: string; readonly offset: number } | null;
  /** Its entries were removed to make room for a copy of another replica. It is quarantined until that arrives. */
  readonly isDropped: boolean;
}

/** The first start writes it into the identity file, and every later start reads it there. */
export interface StoreIdentity {
  readonly clusterId: string;
  readonly nodeId: number;
  /** New for every empty directory, because a node that lost its disk also lost its votes. */
  readonly incarnation: string;
}

export interface LogStoreOptions {
  /** Used only when the directory is empty; otherwise the directory keeps its identity. */
  readonly identityIfNew: StoreIdentity;
  /** For write caching, marks in the journal, lazy writes and checkpoints. */
  readonly timers: {
    /** Monotonic milliseconds, not negative. */
    nowMs(): number;
    after(delayMs: number, run: () => void): { cancel(): void };
  };
  /**
   * Clock for the age of segments whose records have no timestamps; tests advance it by days. Defaults to
   * `timers`.
   */
  readonly elapsedMs?: () => number;
  /** Runs `run` one turn of the event loop later, so that a journal write can wait for more entries. */
  readonly endOfTurn?: (run: () => void) => void;
  /** Runs `run` after the current callback of the event loop. It completes journal writes that have blocked. */
  readonly afterCall?: (run: () => void) => void;
  readonly journal: JournalConfig;
  /** Compresses large batches on other threads. If omitted, compaction does so itself, whatever their size. */
  readonly codecs?: Codecs;
  /** A file that is deleted when the disk is full, to free space. Made `delayMs` after the open. */
  readonly reserve?: { readonly sizeBytes: number; readonly delayMs: number };
  /**
   * Entries up to `index` are durable; the last of them has `term`. With write caching they may be within its
   * caps instead, and this may be called from inside `flush`.
   */
  onStored(log: StoredLog, index: number, term: number): void;
  onHardStateStored(log: StoredLog, state: HardState): void;
  /**
   * Appends to this log, or with null to all logs, fail from now on; after ENOSPC until `onStorageHealed`.
   */
  onStorageFailed(log: StoredLog | null, error: DiskError): void;
  onStorageHealed(): void;
  /** A read found damage: the log has a `quarantine` now. Called from inside the read. */
  onDamaged(log: StoredLog): void;
  /**
   * Entries were given their journal position (`StoredLog.placedIndex`). Entries appended before this returns
   * join the same journal write if there is room. Returns whether there were any.
   */
  readonly onPlaced?: () => boolean;
  /** A journal write with records took this long to become durable, with the batches that bypass it. */
  readonly onSyncedWrite?: (durationMs: number) => void;
  /** A checkpoint took this long from its snapshot to its durable manifest. */
  readonly onCheckpoint?: (durationMs: number) => void;
  /** Appends waited this long for their journal write to start, because segment writes or a checkpoint were behind. */
  readonly onWritesHeld?: (durationMs: number) => void;
  readonly processUsage?: ProcessUsage | undefined;
  /** `close` gives its checkpoint and its erasure only a few seconds, even if they progress. */
  readonly isCloseBounded?: boolean;
  /** Time from a removal to the erasure of its copies. Defaults to 30 seconds. */
  readonly erasureDelayMs?: number;
  /** Bytes of a manifest encoded per event loop turn. Defaults to 32 KiB. */
  readonly snapshotSliceSizeBytes?: number;
  /** Largest read of a data file; a larger fetch takes several reads. Defaults to 2 MiB. */
  readonly readPieceSizeBytes?: number;
  /** A manifest with this many bytes of large chunks keeps them in a second file. Defaults to 128 KiB. */
  readonly splitManifestSizeBytesMin?: number;
  /**
   * Called when a segment rolls and for a checkpoint. Returns the state of a committed entry, which replaces all
   * saved states, or null for nothing new.
   */
  snapshotState(log: StoredLog): SavedAt | null;
  /** One line for the operator, for instance about a recovery, damage or a full disk. */
  onNotice(level: 'info' | 'warn' | 'error', message: string): void;
}

/** All logs of one data directory, with one journal. `openLogStore` opens it. */
export interface LogStore {
  readonly identity: StoreIdentity;
  /** True when this open found an empty directory. */
  readonly isNew: boolean;
  /** True when the last process closed the store: nothing was replayed. */
  readonly wasClean: boolean;
  logs(): Iterable<StoredLog>;
  log(key: LogKey): StoredLog | undefined;
  /** Creates an empty log, usable at once. It survives a crash only once an entry or hard state of it is durable. */
  create(key: LogKey, config: LogConfig): StoredLog;
  /** Durable with the next journal write. `onStored` is not called for this log any more. */
  delete(key: LogKey): void;
  configure(log: StoredLog, config: LogConfig): void;
  /**
   * Hands everything that changed since the last call to the journal, as one write. While a write is in
   * flight later changes wait for the next one, which begins by itself. Call once per turn of the event loop;
   * free when nothing changed.
   */
  flush(): void;
  /** Like `flush`, but includes the entries that write caching holds back. */
  flushAll(): void;
  /** Rejects appends from now on, as if a check had found no free space, until one finds enough. */
  assumeFull(): void;
  /** Makes `close` erase what earlier processes have removed. Otherwise that happens some time after the start. */
  assumeRemoved(): void;
  /** Releases the descriptors of the segment files that are not in use. */
  closeIdleFiles(): void;
  /** Deletes the files that are kept only for performance. */
  deleteSpareFiles(done: () => void): void;
  /** Bytes that were appended and are not durable yet. The broker limits what it accepts by this. */
  readonly pendingSizeBytes: number;
  /** Bulk work pauses to leave a slow disk to the journal, and will continue by itself. */
  readonly isResting: boolean;
  /** `close` was called. */
  readonly isClosing: boolean;
  /**
   * Makes everything durable in the segments, writes the clean shutdown mark, and erases what was removed. No call is
   * allowed afterwards.
   */
  close(done: (error: Error | null) => void): void;
}
