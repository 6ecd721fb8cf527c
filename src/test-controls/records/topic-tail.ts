/** Follows the committed records of one topic for `wait-for-records`, without a group. */
import type { Cluster } from '../../client/cluster';
import { Reader, type ReadRecord } from '../../client/consume/reader';
import type { TopicImage } from '../../metadata/types';
import { bytesJson } from '../../text/bytes-json';
import { counted } from '../../text/counted';
import { printable } from '../../text/printable';
import { TestControlError } from '../common/errors';
import type { Operations } from '../live/operations';
import type { RecordSchemas, Side } from './schemas';

/** For the JSON of the records that one wait returns, and for a decompressed batch. */
const SIZE_BYTES_MAX = 16 * 1024 * 1024;
const HEADERS_MAX = 10_000;
const RECORDS_SHOWN = 10;
const LINE_LENGTH_MAX = 300;

/** Bytes that are not UTF-8 are in the field with `Base64`. */
export interface RecordJson {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key?: string | null;
  readonly keyBase64?: string;
  readonly value?: string | null;
  readonly valueBase64?: string;
  readonly headers: readonly {
    readonly name: string;
    readonly value?: string | null;
    readonly valueBase64?: string;
  }[];
}

export class TopicTail {
  /** Names the first record that its schema could not decode. */
  readonly warnings: string[] = [];
  readonly #reader: Reader;
  readonly #matches: { readonly record: RecordJson; readonly orderMs: number }[] = [];
  /** By partition, the highest timestamp so far. Sorting by it keeps the order of each partition. */
  readonly #latestMs: number[] = [];
  readonly #lastLines: string[] = [];
  #readCount = 0;
  #sizeBytes = 0;

  /** @param schemas  Returns null while the registry is empty. */
  constructor(
    readonly topic: TopicImage,
    cluster: Cluster,
    private readonly operations: Operations,
    private readonly schemas: () => Promise<RecordSchemas> | null,
    private readonly isMatch: (record: RecordJson) => boolean,
  ) {
    const positions = topic.partitions.map(({ index }) => {
      const partition = { topic: topic.name, partition: index };
      return { ...partition, offset: operations.logOf(partition)?.startOffset ?? 0, endOffset: null };
    });
    const limits = { batchSizeBytesMax: SIZE_BYTES_MAX, headersMax: HEADERS_MAX };
    this.#reader = new Reader(cluster, positions, { isolation: 'read_committed', waitMs: 0, limits });
  }

  get matchCount(): number {
    return this.#matches.length;
  }

  /** Oldest first. */
  records(): RecordJson[] {
    return this.#matches.toSorted((one, other) => one.orderMs - other.orderMs).map(({ record }) => record);
  }

  /** Waits up to `waitMs` for a new record, and then reads all that are committed. Returns false without a leader. */
  async read(waitMs: number): Promise<boolean> {
    const { operations } = this;
    const { positions } = this.#reader;
    const total = (): number => positions.reduce((sum, { offset }) => sum + offset, 0);
    await this.#poll(waitMs);
    // The end is unknown if the leader runs in another process.
    const ends = positions.map((one) => operations.logOf(one)?.lastStableOffset ?? Number.POSITIVE_INFINITY);
    while (positions.some(({ offset }, index) => offset < ends[index]!)) {
      const before = total();
      await this.#poll(0);
      if (total() === before) return !operations.hasWholeCluster;
    }
    return true;
  }

  /** What has arrived, for the message of a timeout. */
  describe(rejectedCount: number): string {
    const matchCount = Math.max(0, this.matchCount - rejectedCount);
    const [count, shown] = [this.#readCount, this.#lastLines];
    const matching = matchCount === count ? '' : `, of which ${matchCount} matched`;
    const hidden = count > shown.length ? [`(${count - shown.length} not shown)`] : [];
    return [`${counted(count, 'record')} arrived${matching}`, ...hidden, ...shown].join('\n  ');
  }

  async #poll(waitMs: number): Promise<void> {
    for (const read of await this.#reader.poll(waitMs)) {
      const { offset, partition, timestamp, topic } = read;
      const content = {
        ...(await this.#field(read, 'key')),
        ...(await this.#field(read, 'value')),
        headers: read.headers.map(({ key, value }) => ({ name: key, ...bytesJson('value', value) })),
      };
      const record = { topic, partition, offset, timestamp, ...content };
      const line = `${topic}-${partition} at ${offset}: ${JSON.stringify(content)}`;
      const shown = line.length > LINE_LENGTH_MAX ? `${line.slice(0, LINE_LENGTH_MAX)}…` : line;
      if (this.#lastLines.push(printable(shown)) > RECORDS_SHOWN) this.#lastLines.shift();
      this.#readCount++;
      if (this.isMatch(record)) this.#keep(record);
    }
  }

  #keep(record: RecordJson): void {
    const { partition, timestamp, topic } = record;
    this.#sizeBytes += Buffer.byteLength(JSON.stringify(record));
    if (this.#sizeBytes > SIZE_BYTES_MAX)
      throw new TestControlError(
        `the records of ${topic} exceed the limit of ${SIZE_BYTES_MAX} bytes for one wait; select some with key, contains or headers, or use a consumer`,
      );
    const orderMs = Math.max(this.#latestMs[partition] ?? timestamp, timestamp);
    this.#latestMs[partition] = orderMs;
    this.#matches.push({ record, orderMs });
  }

  async #field(record: ReadRecord, side: Side): Promise<object> {
    const decoded = await (await this.schemas())?.decode(record, side);
    if (decoded && 'json' in decoded)
      return { [side]: decoded.json.startsWith('"') ? JSON.parse(decoded.json) : decoded.json };
    if (decoded && this.warnings.length === 0)
      this.warnings.push(
        `The ${side} at offset ${record.offset} of ${record.topic}-${record.partition} is not decoded: ${decoded.problem}`,
      );
    return bytesJson(side, record[side]);
  }
}
