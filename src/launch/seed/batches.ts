/**
 * Gives seed records their partitions and offsets, and groups them into batches. The result depends only on the seeds
 * and the partition counts, so a batch from another broker or an earlier start is recognized as a duplicate.
 */
import { partitionOf } from '../../client/produce/partitioner';
import { dataSizeOf } from '../../client/produce/record-json';
import { recordsOf, type SeedRecord, type Seeds } from './seeds';
import { SeedError } from './sources';

export interface PlacedRecord extends SeedRecord {
  readonly partition: number;
  readonly offset: number;
  readonly gap: number;
}

const BATCH_SIZE_BYTES_MAX = 256 * 1024;
const BATCH_RECORDS_MAX = 10_000;
/** Limits for the unfinished batches of all partitions together. */
const PENDING_SIZE_BYTES_MAX = 8 * 1024 * 1024;
const PENDING_RECORDS_MAX = 20_000;
/** The objects of a header, which far outweigh its JSON. */
const HEADER_BYTES = 200;
/** The offsets within a batch are 32-bit integers. */
const BATCH_OFFSETS_MAX = 0x7fff_ffff;

export interface PartitionLayout {
  /** null: the partition has no records. */
  firstOffset: number | null;
  endOffset: number;
}

interface Pending extends PartitionLayout {
  records: PlacedRecord[];
  sizeBytes: number;
}

interface TopicState {
  readonly partitions: readonly Pending[];
  turn: number;
  isRenumbered: boolean;
}

export class SeedBatches {
  readonly #seeds: Seeds;
  readonly #warn: (message: string) => void;
  readonly #topics = new Map<string, TopicState>();
  readonly #unfinished = new Set<Pending>();

  /**
   * @param partitionCounts  Of the topics to write.
   * @param allowsGaps  The batches are sent as a broker; a client may not skip offsets. A batch with gaps is
   *   stored uncompressed, whatever the `compression.type` of the topic.
   */
  constructor(
    seeds: Seeds,
    partitionCounts: ReadonlyMap<string, number>,
    warn: (message: string) => void,
    private readonly allowsGaps: boolean,
  ) {
    this.#seeds = seeds;
    this.#warn = warn;
    for (const [name, length] of partitionCounts) {
      const partitions = Array.from({ length }, () => ({
        firstOffset: null,
        endOffset: 0,
        records: [],
        sizeBytes: 0,
      }));
      this.#topics.set(name, { partitions, turn: 0, isRenumbered: false });
    }
  }

  /** Known after `rounds` has ended. */
  layoutOf(topic: string): readonly PartitionLayout[] {
    return this.#topics.get(topic)?.partitions ?? [];
  }

  /** Yields lists of batches, with at most one for each partition. Some lists are empty. @throws SeedError */
  *rounds(): Generator<readonly (readonly PlacedRecord[])[]> {
    let [count, readSizeBytes] = [0, 0];
    for (const [record, jsonSizeBytes] of recordsOf(this.#seeds)) {
      const topic = this.#topics.get(record.topic);
      if (topic !== undefined) {
        const placed = this.#place(record, topic);
        const pending = topic.partitions[placed.partition]!;
        const sizeBytes = dataSizeOf(placed);
        if (!fits(pending, placed, sizeBytes)) yield [this.#take(pending)];
        pending.records.push(placed);
        pending.sizeBytes += sizeBytes;
        this.#unfinished.add(pending);
      }
      // Records are views of the chunks that were read, so all that was read may still be in memory.
      readSizeBytes += jsonSizeBytes + HEADER_BYTES * (record.headers?.length ?? 0);
      if (++count < PENDING_RECORDS_MAX && readSizeBytes < PENDING_SIZE_BYTES_MAX) continue;
      [count, readSizeBytes] = [0, 0];
      yield [...this.#unfinished].map((pending) => this.#take(pending));
    }
    yield [...this.#unfinished].map((pending) => this.#take(pending));
  }

  #take(pending: Pending): readonly PlacedRecord[] {
    this.#unfinished.delete(pending);
    pending.sizeBytes = 0;
    return pending.records.splice(0);
  }

  /** The partition is the one that the record names, that of its key, or the next in turn. */
  #place(record: SeedRecord, topic: TopicState): PlacedRecord {
    const { length } = topic.partitions;
    const { headers = [], key, timestamp, value, where } = record;
    const partition = record.partition ?? (key === null ? topic.turn++ % length : partitionOf(key, length));
    const pending = topic.partitions[partition];
    if (pending === undefined)
      throw new SeedError(
        `${where}: partition: ${record.topic} has no partition ${partition}, only 0 to ${length - 1}`,
      );
    const next = pending.endOffset;
    const problem = offsetProblem(record, next, length, this.allowsGaps);
    if (problem !== null) this.#renumber(record, topic, partition, problem);
    const offset = problem === null ? (record.offset ?? next) : next;
    pending.firstOffset ??= offset;
    pending.endOffset = offset + 1;
    return {
      topic: record.topic,
      partition,
      offset,
      gap: offset - next,
      timestamp,
      key,
      value,
      headers,
      where,
    };
  }

  /** A group's offset would then point at another record, so that is an error. */
  #renumber(
    { offset, topic, where }: SeedRecord,
    state: TopicState,
    partition: number,
    problem: string,
  ): void {
    const message = `${where}: offset ${offset} cannot be kept, because ${problem}`;
    const commit = this.#seeds.offsets.find((one) => one.topic === topic && one.partition === partition);
    if (commit !== undefined) {
      const effect = `The offset of group ${commit.group} at ${commit.where} would refer to another record`;
      throw new SeedError(`${message}. ${effect}: correct the offsets, or remove them from the records`);
    }
    if (!state.isRenumbered) this.#warn(`${message}. Such records of ${topic} get the next free offset`);
    state.isRenumbered = true;
  }
}

/** Why a record cannot keep its offset in a partition that ends at `next`, or null. */
function offsetProblem(
  { offset, partition }: SeedRecord,
  next: number,
  partitionCount: number,
  allowsGaps: boolean,
): string | null {
  if (offset === null || offset === next) return null;
  if (partition === null && partitionCount > 1) return 'the record names no partition';
  if (offset < next) return `an earlier record of its partition has offset ${next - 1}`;
  if (!allowsGaps) return 'a cluster is seeded through a client listener, which cannot skip offsets';
  return offset - next < BATCH_OFFSETS_MAX
    ? null
    : `a record can skip at most ${BATCH_OFFSETS_MAX - 1} offsets`;
}

function fits({ records, sizeBytes }: Pending, record: PlacedRecord, ownSizeBytes: number): boolean {
  const [first] = records;
  if (first === undefined) return true;
  const isSmall = records.length < BATCH_RECORDS_MAX && sizeBytes + ownSizeBytes <= BATCH_SIZE_BYTES_MAX;
  return isSmall && record.offset - (first.offset - first.gap) < BATCH_OFFSETS_MAX;
}
