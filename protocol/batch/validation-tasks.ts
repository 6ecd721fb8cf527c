/**
 * Hands the batches of Produce requests to the threads. The requests of one turn share their tasks: that saves messages, and
 * their results arrive together, so they also share a write to the journal and the responses to consumers.
 */
import { markReleased } from '../../src/base/released';
import { Attribute, HEADER_SIZE_BYTES, headerOf, sizeBytesOf } from './batch';
import type { CodecPool } from './codec-pool';
import type { ProducedBatch } from './codecs';
import type { CodecResponse, CodecTask } from './codecs-thread';
import type { BatchResult, ValidateConfig, ValidBatch } from './verdict';

/** A larger request is divided among the threads. */
const TASK_SIZE_BYTES = 128 << 10;
const SHARED_SIZE_BYTES = 2 * TASK_SIZE_BYTES;

type Results = (BatchResult | null)[];

/** Consecutive batches of one request. */
interface Part {
  readonly batches: readonly ProducedBatch[];
  readonly done: (results: Results) => void;
}

export class ValidationTasks {
  /** The parts that have arrived in this turn and do not fill a task yet. */
  readonly #gathered: Part[] = [];
  #gatheredSizeBytes = 0;
  /** At most one for each task that the pool runs at a time. */
  readonly #freeMemory: SharedArrayBuffer[] = [];

  /** @param sizeBytesMax  See `validateAhead`. */
  constructor(
    private readonly choosePool: () => CodecPool,
    private readonly sizeBytesMax: number,
    private readonly endOfTurn: (run: () => void) => void,
  ) {}

  add(batches: readonly ProducedBatch[], done: (results: Results) => void): void {
    const groups = groupsOf(batches);
    const results: Results[] = [];
    let leftCount = groups.length;
    groups.forEach((group, at) => {
      const part: Part = {
        batches: group,
        done: (ofGroup) => {
          results[at] = ofGroup;
          if (--leftCount === 0) done(results.flat());
        },
      };
      // Recompression can take so long that other requests should not wait for it while a thread is free.
      if (sizeOf(part) >= TASK_SIZE_BYTES || group.some(mayBeRecompressed)) this.#submit([part]);
      else this.#gather(part);
    });
  }

  /** A full task does not wait for the end of the turn: the pool must know its backlog, or light clients would queue behind it. */
  #gather(part: Part): void {
    if (this.#gathered.push(part) === 1) this.endOfTurn(this.#submitGathered);
    this.#gatheredSizeBytes += sizeOf(part);
    if (this.#gatheredSizeBytes >= TASK_SIZE_BYTES) this.#submitGathered();
  }

  readonly #submitGathered = (): void => {
    this.#gatheredSizeBytes = 0;
    if (this.#gathered.length > 0) this.#submit(this.#gathered.splice(0));
  };

  #submit(parts: readonly Part[]): void {
    const batches = parts.flatMap((part) => part.batches);
    let joined: Buffer;
    this.choosePool().submit(
      () => {
        joined = this.#join(batches);
        return validationTask(batches, joined, this.sizeBytesMax);
      },
      (_, response) => {
        if (joined.buffer instanceof SharedArrayBuffer) {
          markReleased(joined);
          this.#freeMemory.push(joined.buffer);
        }
        const results = resultsOf(batches, response);
        for (const part of parts) part.done(results.splice(0, part.batches.length));
      },
    );
  }

  /** Reuses shared memory where the records fit: new memory costs page faults, and the thread frees it late. */
  #join(batches: readonly ProducedBatch[]): Buffer {
    const sizeBytes = sizeOf({ batches });
    const joined =
      sizeBytes > SHARED_SIZE_BYTES
        ? Buffer.allocUnsafeSlow(sizeBytes)
        : Buffer.from(this.#freeMemory.pop() ?? new SharedArrayBuffer(SHARED_SIZE_BYTES), 0, sizeBytes);
    let at = 0;
    for (const { records } of batches) {
      // `copy` and `set` move shared memory byte by byte.
      if (records.length > 0) joined.fill(records, at, at + records.length);
      at += records.length;
    }
    return joined;
  }
}

const sizeOf = ({ batches }: Pick<Part, 'batches'>): number =>
  batches.reduce((sum, { records }) => sum + records.length, 0);

const mayBeRecompressed = ({ config }: ProducedBatch): boolean => config.compression !== 'producer';

/** A group ends as soon as it has the size of a task. */
function groupsOf(batches: readonly ProducedBatch[]): ProducedBatch[][] {
  const groups: ProducedBatch[][] = [[]];
  let sizeBytes = 0;
  for (const batch of batches) {
    if (sizeBytes >= TASK_SIZE_BYTES) {
      groups.push([]);
      sizeBytes = 0;
    }
    groups.at(-1)!.push(batch);
    sizeBytes += batch.records.length;
  }
  return groups;
}

function haveSameSettings(one: ValidateConfig, other: ValidateConfig): boolean {
  const names = Object.keys(one) as (keyof ValidateConfig)[];
  if (names.length !== Object.keys(other).length) return false;
  return names.every((name) => name === 'partitionName' || one[name] === other[name]);
}

/** Copying an object to a thread takes a tenth as long as validating a small batch, so equal settings are one object. */
export function validationTask(
  batches: readonly ProducedBatch[],
  bytes: Buffer,
  sizeBytesMax: number | null,
): CodecTask {
  let settings: ValidateConfig | undefined;
  return {
    kind: 'validate',
    bytes,
    sizeBytesMax,
    batches: batches.map(({ records, config, nowMs, apiVersion }) => {
      if (settings === undefined || !haveSameSettings(settings, config)) settings = config;
      return [records.length, config.partitionName, settings, nowMs, apiVersion];
    }),
  };
}

/** The thread validated copies, so this applies its changes of the headers to the batches. */
export function resultsOf(batches: readonly ProducedBatch[], response: CodecResponse | null): Results {
  return batches.map(({ records }, at) => {
    const result = response?.results?.[at] ?? null;
    if (typeof result === 'number') return unchanged(firstBatchOf(records), result);
    if (result === null || result.errorCode !== 0) return result;
    const { buffer, byteOffset, length } = result.batch;
    if (length > HEADER_SIZE_BYTES) return { ...result, batch: Buffer.from(buffer, byteOffset, length) };
    records.set(result.batch);
    return { ...result, batch: firstBatchOf(records) };
  });
}

function firstBatchOf(records: Buffer): Buffer {
  const sizeBytes = sizeBytesOf(records, 0);
  return sizeBytes === records.length ? records : records.subarray(0, sizeBytes);
}

/** The header of a valid batch has the rest of its result. */
function unchanged(batch: Buffer, offsetOfMaxTimestampDelta: number): ValidBatch {
  const header = headerOf(batch, 0);
  return {
    errorCode: 0,
    batch,
    recordCount: header.recordCount,
    lastOffsetDelta: header.lastOffsetDelta,
    maxTimestamp: header.maxTimestamp,
    offsetOfMaxTimestampDelta,
    producerId: header.producerId,
    producerEpoch: header.producerEpoch,
    baseSequence: header.baseSequence,
    isTransactional: (header.attributes & Attribute.transactional) !== 0,
    logAppendTimeMs: header.attributes & Attribute.logAppendTime ? header.maxTimestamp : -1,
  };
}
