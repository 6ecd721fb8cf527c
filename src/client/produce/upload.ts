/**
 * Writes a long list of records with several requests in flight, and tells of each record whether it is written, not
 * written or unknown. `pyralog produce` and the console share it.
 */
import { HEADER_SIZE_BYTES } from '../../../protocol/batch';
import { Ranges } from '../../text/ranges';
import { type BatchOutcome, USUAL_BATCH_SIZE_BYTES_MAX } from './partition-writer';
import type { ProducedRecord, Producer, Written } from './producer';
import { encodedSizeBound } from './topic-limits';

export interface NumberedRecord extends ProducedRecord {
  /** For messages. Several JSON records may share a line. */
  readonly line: number;
  /** Identifies the record in the outcome. */
  readonly position: number;
}

export interface UploadOutcome {
  readonly writtenCount: number;
  /** The positions of records that can be sent again without a duplicate. */
  readonly notWritten: Ranges;
  /** The positions of records that were sent, but that no response has confirmed or ruled out. */
  readonly unknown: Ranges;
  /** The first one, with the line of the record that caused it if that is known. */
  readonly failure: { readonly error: Error; readonly line: number | null } | null;
}

export interface UploadListeners {
  /** Called in the order of sending. If it throws, the upload fails. */
  readonly onWritten?: (written: Written) => unknown;
  readonly onFailure?: () => void;
}

/**
 * The window limits the bytes without an outcome. It grows only while responses are quick, so that requests do not time
 * out behind each other on a slow link.
 */
const WINDOW_SIZE_BYTES_MIN = 256 * 1024;
const WINDOW_SIZE_BYTES_MAX = 16 * 1024 * 1024;
const QUICK_SHARE_OF_TIMEOUT = 1 / 8;
/** A batch up to this size is not worth a request for the topic's limit. */
const SMALL_BATCH_SIZE_BYTES = 64 * 1024;

export class Upload {
  readonly #producer: Producer;
  readonly #listeners: UploadListeners;
  /** One for each batch in the window, oldest first. It resolves when that batch and all before it are accounted for. */
  readonly #pending: Promise<void>[] = [];
  #pendingSizeBytes = 0;
  #windowSizeBytes = WINDOW_SIZE_BYTES_MIN;
  #writtenCount = 0;
  readonly #positions = { 'not-written': [] as number[], unknown: [] as number[] };
  #failure: UploadOutcome['failure'] = null;
  #hasFailed = false;

  /** @param producer  Started, and not used otherwise meanwhile. */
  constructor(producer: Producer, listeners: UploadListeners = {}) {
    this.#producer = producer;
    this.#listeners = listeners;
  }

  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /**
   * Resolves when the records are on their way. Calls must not overlap. After a failure nothing more is sent, so what a
   * partition has got is never followed by a gap and further records.
   */
  async add(records: readonly NumberedRecord[]): Promise<void> {
    if (records.length === 0) return;
    const placing = this.#hasFailed ? null : this.#producer.place(records);
    const byPartition = await placing?.catch((error: Error) => this.fail(error));
    if (!byPartition) return this.#skip(records);
    for (const [partition, list] of byPartition) {
      let from = 0;
      while (from < list.length && !this.#hasFailed) from = await this.#sendBatch(partition, list, from);
      this.#skip(list.slice(from));
    }
  }

  /** Sends nothing more. The batches that are on their way still get their outcomes. */
  fail(error: Error, line: number | null = null): void {
    this.#failure ??= { error, line };
    this.#stop();
  }

  /** Waits for the outcome of all records that were added. */
  async settled(): Promise<UploadOutcome> {
    await this.#pending.at(-1);
    return {
      writtenCount: this.#writtenCount,
      notWritten: Ranges.of(this.#positions['not-written']),
      unknown: Ranges.of(this.#positions.unknown),
      failure: this.#failure,
    };
  }

  readonly #stop = (): void => {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#listeners.onFailure?.();
  };

  #skip(records: readonly NumberedRecord[]): void {
    for (const { position } of records) this.#positions['not-written'].push(position);
  }

  /** Returns the index of the first record that it has not sent. */
  async #sendBatch(partition: number, list: readonly NumberedRecord[], from: number): Promise<number> {
    let [to, sizeBytes] = batchEnd(list, from, SMALL_BATCH_SIZE_BYTES);
    if (to < list.length) {
      const { batchSizeBytesMax } = await this.#producer.limits();
      const sizeBytesMax = Math.min(batchSizeBytesMax, USUAL_BATCH_SIZE_BYTES_MAX, this.#windowSizeBytes / 2);
      [to, sizeBytes] = batchEnd(list, from, sizeBytesMax);
    }
    while (this.#pending.length > 0 && this.#pendingSizeBytes + sizeBytes > this.#windowSizeBytes)
      await this.#pending[0];
    if (this.#hasFailed) return from;
    const records = list.slice(from, to);
    try {
      const outcomes = this.#producer.send(partition, records, this.#stop);
      this.#pendingSizeBytes += sizeBytes;
      this.#pending.push(this.#account({ partition, sizeBytes, ...numbersOf(records) }, outcomes));
      return to;
    } catch (error) {
      // The batch could not be built.
      this.fail(error as Error);
      return from;
    }
  }

  async #account(
    batch: { partition: number; sizeBytes: number; lines: Float64Array; positions: Float64Array },
    coming: Promise<readonly BatchOutcome[]>,
  ): Promise<void> {
    const { lines, partition, positions, sizeBytes } = batch;
    const [sentMs, previous] = [performance.now(), this.#pending.at(-1)];
    const outcomes = await coming;
    const isQuick = performance.now() - sentMs < QUICK_SHARE_OF_TIMEOUT * this.#producer.timeoutMs;
    this.#windowSizeBytes = isQuick
      ? Math.min(WINDOW_SIZE_BYTES_MAX, this.#windowSizeBytes + sizeBytes)
      : Math.max(WINDOW_SIZE_BYTES_MIN, this.#windowSizeBytes - sizeBytes);
    await previous;
    for (const outcome of outcomes) {
      const { count, index } = outcome;
      if (outcome.kind === 'written') {
        this.#writtenCount += count;
        try {
          await this.#listeners.onWritten?.({ partition, baseOffset: outcome.baseOffset, count });
        } catch (error) {
          this.fail(error as Error);
        }
      } else {
        for (let at = index; at < index + count; at++) this.#positions[outcome.kind].push(positions[at]!);
        this.fail(outcome.error, lines[outcome.rejectedIndex ?? -1] ?? null);
      }
    }
    this.#pendingSizeBytes -= sizeBytes;
    this.#pending.shift();
  }
}

/** The records themselves would outlive the young generation while their batch waits for its outcome. */
function numbersOf(records: readonly NumberedRecord[]): { lines: Float64Array; positions: Float64Array } {
  const [lines, positions] = [new Float64Array(records.length), new Float64Array(records.length)];
  for (let at = 0; at < records.length; at++) {
    lines[at] = records[at]!.line;
    positions[at] = records[at]!.position;
  }
  return { lines, positions };
}

/** Where a batch ends that has at least one record, and a bound of its size. */
function batchEnd(
  records: readonly NumberedRecord[],
  from: number,
  sizeBytesMax: number,
): [to: number, sizeBytes: number] {
  let sizeBytes = HEADER_SIZE_BYTES + encodedSizeBound(records[from]!);
  let to = from + 1;
  for (; to < records.length; to++) {
    const next = sizeBytes + encodedSizeBound(records[to]!);
    if (next > sizeBytesMax) break;
    sizeBytes = next;
  }
  return [to, sizeBytes];
}
