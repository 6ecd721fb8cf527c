/** Finds the framing that most of a topic's latest records have, so that one stray record does not decide it. */
import { BACKGROUND_STEPS, Budget, COLD_STEPS, INLINE_STEPS } from '../../schema/budget';
import { isConnectEnvelope } from '../../schema/connect-json';
import { LimitError, PayloadError, SchemaError } from '../../schema/errors';
import type { MessageSelector, PayloadCodec, SchemaType } from '../../schema/format';
import { framingOf, javaClassHeader, type TopicFraming } from '../../schema/frame-writer';
import { contentOf, type Frame, readFrames, type SchemaName, type Side } from '../../schema/framing';
import { type JsonObject, JsonSyntaxError, parseJson } from '../../schema/json';
import { latestSamples, type SampledTopic } from '../consume/latest-samples';
import type { ReadRecord } from '../consume/reader';
import { decodeFrames } from './framed-records';

const CLASS_NAME_BYTES_MAX = 1_000;

export interface SchemaLookup {
  /** Empty for an unknown schema. */
  subjectsOf(name: SchemaName): Promise<readonly string[]>;
  load(name: SchemaName): Promise<{
    readonly type: SchemaType;
    codec(message: MessageSelector, budget: Budget): PayloadCodec | null;
  } | null>;
}

export interface FramingSearch extends SampledTopic {
  readonly side: Side;
  readonly schemas: SchemaLookup;
}

type Sample = TopicFraming & { readonly timestamp: number };

/** null if no record was found that names a schema. @throws ResponseError, BrokerConnectionError, RegistryError */
export async function findTopicFraming(search: FramingSearch): Promise<TopicFraming | null | 'denied'> {
  const { side } = search;
  const latest = await latestSamples({
    ...search,
    isCandidate: ({ headers, [side]: bytes }) =>
      bytes !== null && readFrames(bytes, headers, side).length > 0,
    sampleOf: (record) => sampleOf(record, search),
  });
  if (latest === 'denied') return latest;
  const countOf = ({ framing }: Sample): number => latest.filter((one) => one.framing === framing).length;
  // Of two that are equally common, the consumers have been reading the older one.
  const [common] = latest.toReversed().sort((left, right) => countOf(right) - countOf(left));
  return latest.find(({ framing }) => framing === common!.framing) ?? null;
}

/** The latest envelope of Connect's JSON converter, if at least half of the topic's latest records have one. */
export async function findConnectEnvelope(search: SampledTopic, side: Side): Promise<JsonObject | null> {
  const latest = await latestSamples({
    ...search,
    isCandidate: (record) => record[side] !== null,
    sampleOf({ timestamp, [side]: bytes }) {
      const envelope = connectEnvelopeIn(bytes!);
      // The null of a flattened deletion need not have the schema of a row.
      return envelope?.get('payload') === null ? null : { envelope, timestamp };
    },
  });
  if (latest === 'denied') return null;
  const envelopes = latest.flatMap(({ envelope }) => envelope ?? []);
  return 2 * envelopes.length >= latest.length ? (envelopes[0] ?? null) : null;
}

function connectEnvelopeIn(bytes: Buffer): JsonObject | null {
  try {
    const json = parseJson(bytes, new Budget(BACKGROUND_STEPS));
    return isConnectEnvelope(json) ? json : null;
  } catch (error) {
    if (error instanceof JsonSyntaxError || isOfRecord(error)) return null;
    throw error;
  }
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
