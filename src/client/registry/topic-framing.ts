/** Finds the framing that most of a topic's latest records have, so that one stray record does not decide it. */
import { ErrorCode } from '../../../protocol';
import { Budget, COLD_STEPS, INLINE_STEPS } from '../../schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../schema/errors';
import type { MessageSelector, PayloadCodec, SchemaType } from '../../schema/format';
import { framingOf, javaClassHeader, type TopicFraming } from '../../schema/frame-writer';
import { contentOf, type Frame, readFrames, type SchemaName, type Side } from '../../schema/framing';
import { availableOffsets, logRanges } from '../admin/offsets';
import type { Cluster } from '../cluster';
import {
  type Position,
  Reader,
  type ReaderOptions,
  ReadLimitError,
  type ReadRecord,
} from '../consume/reader';
import { ResponseError } from '../errors';
import { decodeFrames } from './framed-records';

const SAMPLES = 15;
const PARTITIONS_MAX = 4;
/** How far to look past tombstones, transaction markers and records without a schema. */
const OFFSETS_MAX = 1_000;
const POLLS_MAX = 4;
const CLASS_NAME_BYTES_MAX = 1_000;

export interface SchemaLookup {
  /** Empty for an unknown schema. */
  subjectsOf(name: SchemaName): Promise<readonly string[]>;
  load(name: SchemaName): Promise<{
    readonly type: SchemaType;
    codec(message: MessageSelector, budget: Budget): PayloadCodec | null;
  } | null>;
}

export interface FramingSearch {
  readonly cluster: Cluster;
  readonly topic: string;
  readonly side: Side;
  readonly schemas: SchemaLookup;
  readonly reading?: Omit<ReaderOptions, 'isolation' | 'waitMs'>;
}

type Sample = TopicFraming & { readonly timestamp: number };

/** null if no record was found that names a schema. @throws ResponseError, BrokerConnectionError, RegistryError */
export async function findTopicFraming(search: FramingSearch): Promise<TopicFraming | null | 'denied'> {
  try {
    const all = await search.cluster.retrying(() => sampleTopic(search));
    const latest = all.sort((left, right) => right.timestamp - left.timestamp).slice(0, SAMPLES);
    const countOf = ({ framing }: Sample): number => latest.filter((one) => one.framing === framing).length;
    // Of two that are equally common, the consumers have been reading the older one.
    const [common] = latest.toReversed().sort((left, right) => countOf(right) - countOf(left));
    return latest.find(({ framing }) => framing === common!.framing) ?? null;
  } catch (error) {
    if (error instanceof ResponseError && error.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
      return 'denied';
    throw error;
  }
}

async function sampleTopic(search: FramingSearch): Promise<Sample[]> {
  const { cluster, topic } = search;
  const { topics } = await cluster.describe([topic]);
  const partitions = topics[0]!.partitions.map(({ index }) => ({ topic, partition: index }));
  const ranges = (await logRanges(cluster, partitions, availableOffsets))
    .filter(({ endOffset, startOffset }) => endOffset > startOffset)
    .sort((left, right) => right.endOffset - left.endOffset)
    .slice(0, PARTITIONS_MAX);
  const samples: Sample[] = [];
  let searched = 0;
  for (const distance of [SAMPLES, OFFSETS_MAX, Number.POSITIVE_INFINITY]) {
    for (const { endOffset, partition, startOffset } of ranges) {
      const offset = Math.max(startOffset, endOffset - distance);
      const end = Math.min(endOffset - searched, offset + OFFSETS_MAX);
      samples.push(...(await sampleRange(search, { topic, partition, offset, endOffset: end })));
    }
    if (samples.length > 0) break;
    searched = distance;
  }
  return samples;
}

/** The latest first. */
async function sampleRange(search: FramingSearch, position: Position): Promise<Sample[]> {
  const { cluster, reading, side } = search;
  const reader = new Reader(cluster, [position], { ...reading, isolation: 'read_uncommitted', waitMs: 0 });
  const samples: Sample[] = [];
  const isFramed = ({ headers, [side]: bytes }: ReadRecord): boolean =>
    bytes !== null && readFrames(bytes, headers, side).length > 0;
  try {
    for (let polls = 0; polls < POLLS_MAX && !reader.isAtEnd; polls++) {
      for (const record of (await reader.poll()).filter(isFramed).slice(-SAMPLES)) {
        const sample = await sampleOf(record, search);
        if (sample !== null) samples.unshift(sample);
      }
    }
  } catch (error) {
    const isDeleted = error instanceof ResponseError && error.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE;
    if (!(isDeleted || error instanceof ReadLimitError)) throw error;
  }
  return samples;
}

async function sampleOf(record: ReadRecord, { schemas, side, topic }: FramingSearch): Promise<Sample | null> {
  const { headers, timestamp } = record;
  const bytes = record[side]!;
  const frames = readFrames(bytes, headers, side);
  const decode = async (frame: Frame): Promise<Sample> => {
    const schema = await schemas.load(frame.schema);
    if (schema === null) throw new PayloadError(`schema ${frame.schema} does not exist`);
    // The consumers of Avro's JSON encoding follow the header that names the encoding.
    if (frame.isAvroJson) return { framing: frame.form, timestamp };
    const { message, payload } = contentOf(bytes, frame, schema.type);
    const codec = schema.codec(message, new Budget(INLINE_STEPS));
    if (codec !== null && (frames.length > 1 || frame.resembles !== null)) checkStart(codec, payload);
    const sample = { framing: framingOf(bytes, frame, schema.type, codec), timestamp };
    const name = headers.findLast(({ key }) => key === javaClassHeader(side))?.value;
    return name && codec && name.length <= CLASS_NAME_BYTES_MAX
      ? { ...sample, javaClass: { name: name.toString(), recordName: codec.recordName } }
      : sample;
  };
  const subjectsOf = (name: SchemaName) =>
    schemas.subjectsOf(name).catch((error: unknown) => (isOfRecord(error) ? [] : Promise.reject(error)));
  const result = await decodeFrames(frames, { topic, side }, { subjectsOf, decode, isOfRecord });
  return result !== null && 'decoded' in result ? result.decoded : null;
}

/** Tells a frame from other bytes. A payload that is valid until the budget ends counts as valid. */
function checkStart(codec: PayloadCodec, payload: Buffer): void {
  try {
    const problem = codec.validate(payload, 0, payload.length, new Budget(COLD_STEPS));
    if (problem !== null) throw new PayloadError(problem);
  } catch (error) {
    if (!(error instanceof LimitError)) throw error;
  }
}

/** Includes a schema that the registry denies, does not have or cannot parse. */
const isOfRecord = (error: unknown): boolean =>
  [PayloadError, SchemaError, LimitError].some((type) => error instanceof type) ||
  /^(?:403|404|422)/.test(`${(error as { errorCode?: number }).errorCode}`);
