/** Gives typed keys and values the envelope of Connect's JSON converter. */
import { Budget } from '../../../schema/budget';
import { isConnectEnvelope, writeConnectJson } from '../../../schema/connect-json';
import type { Side } from '../../../schema/framing';
import { type JsonObject, parseJson } from '../../../schema/json';
import { Operation } from '../../../security/authorizer/actions';
import type { RecordRow } from './api';
import { readRecord, readRecords } from './browse';
import { type Context, seesTopic } from './context';
import { PAYLOAD_STEPS } from './decoder';
import { codeOf, invalid } from './errors';
import { Input } from './input';

const SAMPLES = 15;

/** Looks only at the topic's last few records, and only if the user may read them. */
export async function newestConnectJson(
  context: Context,
  topic: string,
  side: Side,
): Promise<RecordRow | undefined> {
  if (!seesTopic(context, topic, Operation.read)) return undefined;
  const { records } = await readRecords(new Input({ topic, limit: SAMPLES }), context);
  // The null of a flattened deletion need not have the schema of a row.
  return records.find(({ [side]: part }) => part?.format === 'connect-json' && part.text !== 'null');
}

async function newestEnvelope(
  context: Context,
  topic: string,
  side: Side,
  budget: Budget,
): Promise<JsonObject> {
  const row = await newestConnectJson(context, topic, side);
  const record =
    row && (await readRecord(new Input({ topic, partition: row.partition, offset: row.offset }), context));
  const base64 = record?.[side]?.base64;
  const json = base64 === undefined ? null : parseJson(Buffer.from(base64, 'base64'), budget);
  if (isConnectEnvelope(json)) return json;
  throw invalid(
    `expected {"schema": …, "payload": …}, because no schema was found in the last records of ${topic}`,
  );
}

/** A bare payload gets the schema of the topic's newest record. */
export async function encodeConnectJson(
  text: Buffer,
  side: Side,
  topic: string,
  context: Context,
): Promise<Buffer> {
  const budget = new Budget(PAYLOAD_STEPS, `checking the ${side}`);
  try {
    const json = parseJson(text, budget);
    const model = isConnectEnvelope(json) ? json : await newestEnvelope(context, topic, side, budget);
    return writeConnectJson(json, model, budget);
  } catch (error) {
    if (codeOf(error) !== 'invalid') throw error;
    throw invalid(
      `The ${side} cannot be sent as Connect's JSON: ${(error as Error).message}. Choose Text to send it unchecked.`,
    );
  }
}
