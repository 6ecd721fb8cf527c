/** The command `send`: one record, in the form of a seed or of `produce --json`. */
import { ErrorCode } from '../../../protocol';
import { CompressionCode } from '../../../protocol/batch';
import type { Cluster } from '../../client/cluster';
import { type ProducedRecord, Producer } from '../../client/produce/producer';
import { fieldsOf, recordOf } from '../../client/produce/record-json';
import { parseJson } from '../../text/json-syntax';
import { TestControlError } from '../common/errors';
import { type RecordSchemas, SIDES, type Side } from './schemas';

/** The arguments of `send` in `commands.ts`, whose names and kinds have been checked. */
export type Sending = Readonly<Record<string, unknown>>;

export interface Sent {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface SendContext {
  /** Its cached topics are current, except for their leaders. */
  readonly cluster: Cluster;
  readonly nowMs: number;
  /** Only a change of leader makes the client send a record again. */
  readonly mayFailOver: boolean;
  schemas(): Promise<RecordSchemas>;
}

export async function sendRecord(values: Sending, context: SendContext): Promise<Sent> {
  const topic = values.topic as string;
  let record = plainRecordOf(values, context.nowMs);
  const producer = new Producer(context.cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    // Records without a key keep their order, even while partition 0 is offline.
    partition: record.partition ?? (record.key === null ? 0 : null),
    allowAutoTopicCreation: true,
    isIdempotent: context.mayFailOver,
  });
  const { topics } = await context.cluster.describeOnce([topic]);
  await producer.start(topics.find(({ errorCode, name }) => name === topic && errorCode === ErrorCode.NONE));
  for (const side of SIDES)
    if (values[`${side}Schema`] != null && record[side] !== null)
      record = await encoded(record, side, values, await context.schemas());
  const { baseOffset, partition } = (await producer.write([record]))[0]!;
  return { topic, partition, offset: baseOffset };
}

function plainRecordOf(values: Sending, nowMs: number): ProducedRecord {
  const { headers, key, keyBase64, partition, timestamp, value, valueBase64 } = values;
  try {
    const line = JSON.stringify({ headers, key, keyBase64, partition, timestamp, value, valueBase64 }, exact);
    const fields = new Map(fieldsOf(parseJson(Buffer.from(line))));
    for (const side of SIDES) {
      const json = values[`${side}Json`];
      if (values[`${side}Base64`] !== undefined && values[`${side}Schema`] != null)
        throw new Error(`${side}: a schema encodes JSON, not bytes`);
      if (json === undefined) continue;
      if (values[side] != null) throw new Error(`${side} and ${side}Json: set only one of them`);
      fields.set(side, parseJson(Buffer.from(json as string)));
    }
    return recordOf(fields, nowMs, () => {});
  } catch (error) {
    throw new TestControlError((error as Error).message);
  }
}

function exact(_name: string, value: unknown): unknown {
  if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
  throw new Error(
    `the number ${value} may have lost digits; pass the JSON as a text in keyJson or valueJson`,
  );
}

async function encoded(
  record: ProducedRecord,
  side: Side,
  values: Sending,
  schemas: RecordSchemas,
): Promise<ProducedRecord> {
  const named = values[`${side}Schema`];
  const schema =
    typeof named === 'string'
      ? { subject: named }
      : typeof named === 'number'
        ? { id: named }
        : (named as object);
  const encode = (json: string): Promise<ProducedRecord> =>
    schemas.encode({ ...record, [side]: Buffer.from(json) }, side, schema, values.topic as string);
  const text = values[side];
  if (typeof text !== 'string')
    return encode((values[`${side}Json`] as string | undefined) ?? JSON.stringify(text));
  // A text stands for itself if the schema takes a string, and otherwise for the JSON that it contains.
  return encode(JSON.stringify(text)).catch(() => encode(text));
}
