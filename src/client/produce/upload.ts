/**
 * Writes a long list of records with several requests in flight, and tells of each record whether it is written, not
 * written or unknown. `pyralog produce` and the console share it.
 */
import { HEADER_SIZE_BYTES } from '../../../protocol/batch';
import { InputError } from '../../text/encoding';
import { Ranges } from '../../text/ranges';
import { type Doubt, positionsOf, SEQUENCES, type Stored, UndecidableError, WrongTopicError } from './doubts';
import { type BatchOutcome, type PartitionWriter, USUAL_BATCH_SIZE_BYTES_MAX } from './partition-writer';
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
  /** With these, a later upload settles `unknown`. Only an idempotent producer has them. */
  readonly doubts: readonly Doubt[];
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

/** Where records go: to the upload's own producer, or to the writer that continues a doubt. */
interface Target {
  readonly partition: number;
  readonly writer?: PartitionWriter;
}

/** The doubt of an earlier upload. */
interface Resumed extends Required<Target> {
  readonly doubt: Doubt;
  /** The records that the log lacks. */
  readonly lacking: Ranges;
  /** Those of them that `add` has not got yet. */
  readonly awaited: Iterator<number>;
}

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
  /** For each partition that has got records: those without an outcome are not stored before this offset. */
  readonly #offsets: Map<number, number>;
  readonly #doubts: Doubt[] = [];
  readonly #resumed: Resumed[] = [];
  #resumedPositions = Ranges.NONE;
  /** The positions among those that are now known to be written. */
  readonly #confirmed: Ranges[] = [];

  /**
   * @param producer  Started, and not used otherwise meanwhile.
   * @param endOffsets  By partition, where the caller has read them already.
   */
  constructor(
    producer: Producer,
    listeners: UploadListeners = {},
    endOffsets: Iterable<[number, number]> = [],
  ) {
    this.#offsets = new Map(endOffsets);
    this.#producer = producer;
    this.#listeners = listeners;
  }

  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /**
   * Call it before `add`, which must then get the records of the doubts too. It sends only those that the log lacks.
   *
   * @throws WrongTopicError, UndecidableError, and what `findStored` throws. Nothing has been sent then.
   */
  async resume(doubts: readonly Doubt[], findStored: (doubt: Doubt) => Promise<Stored>): Promise<void> {
    const { topic, topicMark } = this.#producer;
    if (doubts.some((doubt) => doubt.topicMark !== topicMark)) throw new WrongTopicError(topic);
    const found: (Stored & { doubt: Doubt; lacking: Ranges })[] = [];
    for (const doubt of doubts) {
      const stored = await findStored(doubt);
      found.push({ ...stored, doubt, lacking: doubt.positions.without(doubt.positions.first(stored.count)) });
    }
    const uncertain = found.filter(({ uncertainty }) => uncertainty !== null);
    if (uncertain.length > 0)
      throw new UndecidableError(
        uncertain[0]!.uncertainty!,
        Ranges.unionOf(uncertain.map(({ lacking }) => lacking)),
        found.filter(({ uncertainty }) => uncertainty === null).map(({ doubt }) => doubt),
      );
    for (const { batches, count, doubt, lacking } of found) {
      const { partition, positions, producerId, sequence } = doubt;
      const identity = { producerId, producerEpoch: 0 };
      const writer = this.#producer.writerOf(partition, identity, (sequence + count) % SEQUENCES);
      this.#resumed.push({ partition, writer, doubt, lacking, awaited: lacking.numbers() });
      this.#confirmed.push(positions.first(count));
      this.#writtenCount += count;
      for (const batch of batches) await this.#listeners.onWritten?.({ partition, ...batch });
    }
    this.#resumedPositions = positionsOf(doubts);
  }

  /**
   * Resolves when the records are on their way. Calls must not overlap. After a failure nothing more is sent, so what a
   * partition has got is never followed by a gap and further records.
   */
  async add(all: readonly NumberedRecord[]): Promise<void> {
    const records = this.#resumed.length === 0 ? all : await this.#sendResumed(all);
    if (records.length === 0) return;
    const placing = this.#hasFailed ? null : this.#producer.place(records);
    const byPartition = await placing?.catch((error: Error) => this.fail(error));
    if (!byPartition) return this.#skip(records);
    const unseen = [...byPartition.keys()].filter((partition) => !this.#offsets.has(partition));
    if (unseen.length > 0 && this.#producer.producerId >= 0) {
      const ends = await this.#producer.endOffsets(unseen);
      for (const partition of unseen) this.#offsets.set(partition, ends.get(partition) ?? 0);
    }
    for (const [partition, list] of byPartition) await this.#send({ partition }, list);
  }

  /** Returns the records that are not in doubt. */
  async #sendResumed(records: readonly NumberedRecord[]): Promise<readonly NumberedRecord[]> {
    const others = records.filter(({ position }) => !this.#resumedPositions.has(position));
    if (others.length === records.length) return others;
    for (const target of this.#resumed) {
      const own = records.filter(({ position }) => target.lacking.has(position));
      // The next record would get the sequence of a missing one, and the log would then vouch for the wrong record.
      const next = own.find(({ position }) => position !== target.awaited.next().value);
      if (next !== undefined)
        this.fail(
          new InputError(next.line, 'an earlier record, whose outcome is unknown, is missing from the input'),
        );
      await this.#send(target, own);
      // The next records of the partition have another producer, so the broker would not keep them in order.
      if (own.length > 0) await this.#pending.at(-1);
    }
    return others;
  }

  async #send(target: Target, list: readonly NumberedRecord[]): Promise<void> {
    let from = 0;
    while (from < list.length && !this.#hasFailed) from = await this.#sendBatch(target, list, from);
    this.#skip(list.slice(from));
  }

  /** Sends nothing more. The batches that are on their way still get their outcomes. */
  fail(error: Error, line: number | null = null): void {
    this.#failure ??= { error, line };
    this.#stop();
  }

  /** Waits for the outcome of all records that were added. */
  async settled(): Promise<UploadOutcome> {
    await this.#pending.at(-1);
    const unsettled = this.#resumedPositions.without(Ranges.unionOf(this.#confirmed));
    const earlier = this.#resumed.filter(({ lacking }) => lacking.without(unsettled).count < lacking.count);
    return {
      writtenCount: this.#writtenCount,
      notWritten: Ranges.of(this.#positions['not-written']).without(this.#resumedPositions),
      unknown: Ranges.of(this.#positions.unknown).union(unsettled),
      doubts: [...earlier.map(({ doubt }) => doubt), ...this.#doubts],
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
  async #sendBatch(target: Target, list: readonly NumberedRecord[], from: number): Promise<number> {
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
      const outcomes =
        target.writer?.write(records, this.#stop) ??
        this.#producer.send(target.partition, records, this.#stop);
      this.#pendingSizeBytes += sizeBytes;
      this.#pending.push(this.#account({ target, sizeBytes, ...numbersOf(records) }, outcomes));
      return to;
    } catch (error) {
      // The batch could not be built.
      this.fail(error as Error);
      return from;
    }
  }

  async #account(
    batch: { target: Target; sizeBytes: number; lines: Float64Array; positions: Float64Array },
    coming: Promise<readonly BatchOutcome[]>,
  ): Promise<void> {
    const { lines, positions, sizeBytes, target } = batch;
    const { partition, writer } = target;
    const [sentMs, previous] = [performance.now(), this.#pending.at(-1)];
    const outcomes = await coming;
    const isQuick = performance.now() - sentMs < QUICK_SHARE_OF_TIMEOUT * this.#producer.timeoutMs;
    this.#windowSizeBytes = isQuick
      ? Math.min(WINDOW_SIZE_BYTES_MAX, this.#windowSizeBytes + sizeBytes)
      : Math.max(WINDOW_SIZE_BYTES_MIN, this.#windowSizeBytes - sizeBytes);
    await previous;
    for (const outcome of outcomes) {
      const { count, index } = outcome;
      const own = (): Ranges => Ranges.of([...positions.subarray(index, index + count)]);
      if (outcome.kind === 'written') {
        this.#writtenCount += count;
        if (writer !== undefined) this.#confirmed.push(own());
        else if (!this.#hasFailed) this.#offsets.set(partition, outcome.baseOffset + count);
        try {
          await this.#listeners.onWritten?.({ partition, baseOffset: outcome.baseOffset, count });
        } catch (error) {
          this.fail(error as Error);
        }
      } else {
        for (let at = index; at < index + count; at++) this.#positions[outcome.kind].push(positions[at]!);
        if (outcome.kind === 'unknown' && writer === undefined)
          this.#addDoubt(partition, outcome.sequence, own());
        this.fail(outcome.error, lines[outcome.rejectedIndex ?? -1] ?? null);
      }
    }
    this.#pendingSizeBytes -= sizeBytes;
    this.#pending.shift();
  }

  #addDoubt(partition: number, sequence: number, positions: Ranges): void {
    const { producerId, topicMark } = this.#producer;
    if (producerId < 0) return;
    const at = this.#doubts.findLastIndex((doubt) => doubt.partition === partition);
    const last = this.#doubts[at];
    if (last !== undefined && (last.sequence + last.positions.count) % SEQUENCES === sequence)
      this.#doubts[at] = { ...last, positions: last.positions.union(positions) };
    else
      this.#doubts.push({
        topicMark,
        producerId,
        partition,
        sequence,
        offset: this.#offsets.get(partition)!,
        positions,
      });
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
