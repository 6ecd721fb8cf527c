/**
 * Writes a new segment for compaction or a rebuild. The segment is used only when both of its files are
 * durable.
 */

import { crc32c } from '../../protocol/batch';
import type { DiskError } from '../disk/disk';
import { ROW_SIZE_BYTES, slotsOf, writeOverflow, writeRow } from '../format/rows';
import { Segment } from '../log/segment';
import { EntryKind, type LogEntry } from '../types';
import type { RewriteOwner } from './rewrite-owner';

/** `space` is null for a rewrite that will not free any space. */
export interface OutputOwner extends Pick<RewriteOwner, 'disk' | 'files' | 'gate'> {
  readonly space: RewriteOwner['space'] | null;
}

/** The journal would queue behind one sync of a whole segment. */
const UNSYNCED_SIZE_BYTES_MAX = 2 << 20;

type Written = (error: DiskError | null) => void;

export class CompactOutput {
  readonly segment: Segment;
  readonly #owner: OutputOwner;
  #batches: Buffer[] = [];
  #rows: Buffer[] = [];
  #batchesSizeBytes = 0;
  #slots = 0;
  /** By path. */
  readonly #unsyncedSizeBytes = new Map<string, number>();

  /** @param first  Gives the first index and offset of the new segment. */
  constructor(owner: OutputOwner, first: Segment, generation: number) {
    this.#owner = owner;
    this.segment = Segment.compacted(first, generation);
  }

  /** Size of the entries that are not written yet. */
  get pendingSizeBytes(): number {
    return this.#batchesSizeBytes + this.#slots * ROW_SIZE_BYTES;
  }

  /** `entry.bytes` are borrowed until `write` is done. */
  add(entry: LogEntry): void {
    const { segment } = this;
    const { index, kind, term, baseOffset, nextOffset, maxTimestamp, bytes } = entry;
    const isBatch = kind === EntryKind.batch;
    const slots = slotsOf(kind, bytes.length);
    const rows = Buffer.allocUnsafe(slots * ROW_SIZE_BYTES);
    const { generation } = segment;
    const position = segment.sizeBytes;
    const { length } = bytes;
    const fields = { index, kind, term, generation, baseOffset, nextOffset, maxTimestamp, position, length };
    writeRow(rows, 0, fields, isBatch ? maxTimestamp : crc32c(bytes));
    if (!isBatch) writeOverflow(rows, ROW_SIZE_BYTES, index, generation, bytes);
    segment.addPoint(rows, 0, segment.slots, maxTimestamp);
    segment.append(fields);
    this.#rows.push(rows);
    this.#slots += slots;
    if (!isBatch) return;
    this.#batches.push(bytes);
    this.#batchesSizeBytes += bytes.length;
  }

  create(done: Written): void {
    const { dataPath, rowsPath, directory } = this.segment;
    this.#create(dataPath, (dataError) => {
      if (dataError !== null) return done(dataError);
      this.#create(rowsPath, (rowsError) => {
        if (rowsError !== null) return done(rowsError);
        this.#owner.disk.syncDirectory(directory, done);
      });
    });
  }

  /** Writes the added entries. They are durable only after `finish`. */
  write(done: Written): void {
    const { segment } = this;
    const batches = this.#batches;
    const rows = this.#rows;
    const position = segment.sizeBytes - this.#batchesSizeBytes;
    const slot = segment.slots - this.#slots;
    this.#batches = [];
    this.#rows = [];
    this.#batchesSizeBytes = this.#slots = 0;
    this.#write(segment.dataPath, position, batches, (error) => {
      if (error !== null) return done(error);
      this.#write(
        segment.rowsPath,
        slot * ROW_SIZE_BYTES,
        rows.length > 1 ? [Buffer.concat(rows)] : rows,
        done,
      );
    });
  }

  /** Syncs both files. The segment is then complete and ends where `last` ended. */
  finish(last: Pick<Segment, 'nextIndex' | 'nextOffset'>, done: Written): void {
    const { segment } = this;
    this.#sync(segment.dataPath, (dataError) => {
      if (dataError !== null) return done(dataError);
      this.#sync(segment.rowsPath, (rowsError) => {
        if (rowsError !== null) return done(rowsError);
        segment.completed(last);
        done(null);
      });
    });
  }

  /** Deletes the files. If that fails, a later start removes them as orphans. */
  discard(done: () => void): void {
    const { dataPath, rowsPath } = this.segment;
    this.#owner.files.forget(dataPath);
    this.#owner.files.forget(rowsPath);
    this.#owner.disk.remove(dataPath, () => this.#owner.disk.remove(rowsPath, () => done()));
  }

  #create(path: string, done: Written): void {
    this.#owner.files.use(path, true, (error) => {
      if (error !== null) return done(error);
      this.#owner.files.done(path);
      done(null);
    });
  }

  #write(path: string, position: number, buffers: readonly Buffer[], done: Written): void {
    if (buffers.length === 0) return done(null);
    const sizeBytes = buffers.reduce(
      (sum, { length }) => sum + length,
      this.#unsyncedSizeBytes.get(path) ?? 0,
    );
    this.#unsyncedSizeBytes.set(path, sizeBytes);
    const written: Written = (error) =>
      error === null && sizeBytes >= UNSYNCED_SIZE_BYTES_MAX ? this.#sync(path, done) : done(error);
    this.#tryWrite(path, position, buffers, (error) => {
      const { space } = this.#owner;
      if (error?.code !== 'ENOSPC' || space === null) return written(error);
      space.lend((isLent) => {
        if (isLent) this.#tryWrite(path, position, buffers, written);
        else done(error);
      });
    });
  }

  #tryWrite(path: string, position: number, buffers: readonly Buffer[], done: Written): void {
    this.#owner.files.use(path, false, (openError, file) => {
      if (openError !== null) return done(openError);
      this.#owner.gate.write(file, { position, buffers, isDirect: false }, (error) => {
        this.#owner.files.done(path);
        done(error);
      });
    });
  }

  #sync(path: string, done: Written): void {
    this.#owner.files.use(path, false, (openError, file) => {
      if (openError !== null) return done(openError);
      const sizeBytes = this.#unsyncedSizeBytes.get(path) ?? 0;
      this.#unsyncedSizeBytes.delete(path);
      this.#owner.gate.sync(file.sync.bind(file), { sizeBytes }, (error) => {
        this.#owner.files.done(path);
        done(error);
      });
    });
  }
}
