/** Reads the records of one response. What was fetched beyond them is dropped, so nothing is held between reads. */

import { partitionKey } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import { pause } from '../../../client/cluster';
import type { PartitionOffset } from '../../../client/consume/assignment';
import { Reader, type ReaderOptions, type ReadLimits, type ReadRecord } from '../../../client/consume/reader';
import { dataSizeOf } from '../../../client/produce/record-json';
import { chargedCodecs } from '../../../http/charged-codecs';
import { type MemoryAccount, RECORD_BYTES, VALUE_BYTES } from '../../../http/memory';
import type { Caller } from '../../../security/principal';
import type { RestContext } from '../context';
import { RestError, RestErrorCode } from '../errors';
import { RecordPrinter, type RecordShape } from '../formats';
import { Pacer, type Turns } from '../pacer';

/** What the reads of one API share. */
export interface PageResources {
  readonly context: Pick<RestContext, 'codecs' | 'runTask' | 'schemasFor'>;
  readonly turns: Turns;
}

export interface PageOptions {
  readonly resources: PageResources;
  /** Holds the page until the next read or the end of the request. */
  readonly memory: MemoryAccount;
  readonly caller: Caller;
  readonly shape: RecordShape;
  readonly isolation: ReaderOptions['isolation'];
  /** On the clock of `performance.now`. */
  readonly deadlineMs: number;
  /** The read waits until keys and values have this size. */
  readonly sizeBytesMin: number;
  /** For keys and values. Like the next limit, it does not apply to the first record. */
  readonly sizeBytesMax: number;
  /** For the printed records. */
  readonly lengthMax: number;
  /** A printed record above this length is an error. */
  readonly recordLengthMax: number;
  readonly countMax: number;
  isCancelled(): boolean;
}

export interface PageRecord extends PartitionOffset {
  readonly json: string;
}

export interface Page {
  readonly records: readonly PageRecord[];
  /** After the records. */
  readonly positions: readonly PartitionOffset[];
  /** Partitions that could not be read, and may have more records. */
  readonly unavailable: readonly PartitionOffset[];
}

export const READ_TIMEOUT_MS_MAX = 60_000;
export const ISOLATION_LEVELS = ['read_uncommitted', 'read_committed'] as const;
/** The longest time for which a cancelled read goes on. */
const FETCH_WAIT_MS_MAX = 500;
const FETCH_SIZE_BYTES_MAX = 1024 * 1024;
const READ_LIMITS: ReadLimits = {
  batchSizeBytesMax: 16 * 1024 * 1024,
  headersMax: 10_000,
  pollRecordsMax: 1_000,
};
/** Once it has enough, a read collects more for this long, so that a steady producer cannot delay it. */
const COLLECT_MS = 50;

/** A failure after the first record ends the page instead; the next read meets it again. */
export async function readPage(
  cluster: Cluster,
  from: readonly PartitionOffset[],
  options: PageOptions,
): Promise<Page> {
  const { memory } = options;
  memory.release('text');
  try {
    return await memory.retrying(() => collect(cluster, from, options));
  } finally {
    memory.release(...FETCHED);
  }
}

const FETCHED = ['fetch', 'batch', 'records'] as const;

/** Records of a large batch are views of it, and it is charged by itself. */
function bytesOf(records: readonly ReadRecord[]): number {
  const dataBytes = records.reduce((sum, record) => sum + dataSizeOf(record), 0);
  const objectBytes = records.reduce(
    (sum, { headers }) => sum + RECORD_BYTES + VALUE_BYTES * headers.length,
    0,
  );
  return Math.min(dataBytes, FETCH_SIZE_BYTES_MAX) + objectBytes;
}

async function collect(
  cluster: Cluster,
  from: readonly PartitionOffset[],
  options: PageOptions,
): Promise<Page> {
  const { memory } = options;
  const page = new PageBuilder(from, options);
  const reader = new Reader(
    cluster,
    from.map((position) => ({ ...position, endOffset: null })),
    {
      isolation: options.isolation,
      limits: {
        ...READ_LIMITS,
        batchSizeBytesMax: Math.min(READ_LIMITS.batchSizeBytesMax, memory.batchSizeBytesMax),
      },
      codecs: chargedCodecs(options.resources.context.codecs, memory),
      onFetched: (sizeBytes) => memory.charge('fetch', sizeBytes),
      waitMs: 0,
      sizeBytesMax: Math.min(options.sizeBytesMax, FETCH_SIZE_BYTES_MAX, Math.floor(memory.bytesMax / 64)),
    },
  );
  let { deadlineMs } = options;
  // A long poll holds no memory, so the first fetch, which may meet a backlog, does not wait.
  memory.charge('fetch', memory.fetchBytes);
  try {
    for (let isFirst = true; ; isFirst = false) {
      const hasEnough = page.records.length > 0 && page.sizeBytes >= options.sizeBytesMin;
      if (hasEnough) deadlineMs = Math.min(deadlineMs, performance.now() + COLLECT_MS);
      const remainingMs = Math.max(0, Math.ceil(deadlineMs - performance.now()));
      const waitMs = hasEnough || isFirst ? 0 : Math.min(remainingMs, FETCH_WAIT_MS_MAX);
      if (from.length === 0) await pause(waitMs);
      const records = await reader.poll(waitMs);
      if (records.length === 0) memory.release(...FETCHED);
      memory.charge('records', bytesOf(records));
      if (options.isCancelled() || !(await page.maybeAddAll(records))) break;
      // The reader also passes transaction markers and aborted records.
      for (const position of reader.positions) page.moveTo(position);
      if (memory.isContended && page.records.length > 0) break;
      if (remainingMs === 0 || (hasEnough && records.length === 0)) break;
    }
  } catch (error) {
    if (page.records.length === 0) throw error;
  }
  return { records: page.records, positions: [...page.positions.values()], unavailable: reader.unavailable };
}

class PageBuilder {
  readonly records: PageRecord[] = [];
  readonly positions = new Map<string, PartitionOffset>();
  sizeBytes = 0;
  /** Of the printed records. */
  length = 0;
  /** Its slices include the time that fetching takes. */
  readonly #pacer: Pacer;
  readonly #printer: RecordPrinter;

  constructor(
    from: readonly PartitionOffset[],
    private readonly options: PageOptions,
  ) {
    const { caller, memory, resources, shape } = options;
    const { context, turns } = resources;
    this.#pacer = new Pacer(turns);
    // For each page, so that a stream follows changes of the caller's permissions.
    this.#printer = new RecordPrinter(shape, () => context.schemasFor(caller), context.runTask, memory);
    for (const position of from) this.moveTo(position);
  }

  moveTo({ offset, partition, topic }: PartitionOffset): void {
    this.positions.set(partitionKey({ topic, partition }), { topic, partition, offset });
  }

  /** false: the page is full. */
  async maybeAddAll(records: readonly ReadRecord[]): Promise<boolean> {
    const { countMax, lengthMax, recordLengthMax, sizeBytesMax } = this.options;
    for (const record of records) {
      if (this.#pacer.isDue) await this.#pacer.pause();
      const { key, offset, partition, topic, value } = record;
      const isFirst = this.records.length === 0;
      this.sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
      if (!isFirst && this.sizeBytes > sizeBytesMax) return false;
      const json = await this.#printer.print(record);
      this.length += json.length;
      if (!isFirst && this.length > lengthMax) return false;
      if (json.length > recordLengthMax) {
        const where = `topic ${topic}, partition ${partition}, offset ${offset}`;
        const message = `The record at ${where} exceeds the limit of ${recordLengthMax} bytes between brokers; send the request to the broker that created the instance`;
        throw new RestError(RestErrorCode.TOO_LARGE, message);
      }
      this.records.push({ json, topic, partition, offset });
      this.moveTo({ topic, partition, offset: offset + 1 });
      if (this.records.length === countMax) return false;
    }
    return true;
  }
}

/** Starts each read at another partition, so that a busy one cannot starve the rest. */
export function rotated<T>(items: readonly T[], turn: number): readonly T[] {
  const first = turn % items.length;
  return [...items.slice(first), ...items.slice(0, first)];
}

/** One join, because each further concatenation would copy the whole text again when it is sent. */
export function jsonList(records: readonly PageRecord[], prefix = '', suffix = ''): string {
  const items = records.length === 0 ? [''] : records.map(({ json }) => json);
  items[0] = `${prefix}[${items[0]}`;
  items[items.length - 1] += `]${suffix}`;
  return items.join(',');
}
