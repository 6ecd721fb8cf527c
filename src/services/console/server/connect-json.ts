/** Writes the `{"schema": …, "payload": …}` of Connect's JSON converter, which needs no registry. */
import { Budget } from '../../../schema/budget';
import { checkConnectValue } from '../../../schema/connect-values';
import type { Side } from '../../../schema/framing';
import { isJsonObject, type JsonObject, type JsonValue, parseJson, printJson } from '../../../schema/json';
import { Operation } from '../../../security/authorizer/actions';
import type { RecordRow } from './api';
import { readRecord, readRecords } from './browse';
import { type Context, seesTopic } from './context';
import { PAYLOAD_STEPS } from './decoder';
import { codeOf, invalid } from './errors';
import { Input } from './input';

const SAMPLES = 15;

const isEnvelope = (json: JsonValue): json is JsonObject =>
  isJsonObject(json) && json.size === 2 && json.has('schema') && json.has('payload');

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
  if (isEnvelope(json)) return json;
  throw invalid(
    `expected {"schema": …, "payload": …}, because no schema was found in the last records of ${topic}`,
  );
}

/**
 * Checks a payload against the schema beside it. A bare payload gets the schema of the topic's newest record. The result
 * has no white space, as from the converter, so that an equal key has equal bytes.
 */
export async function encodeConnectJson(
  text: Buffer,
  side: Side,
  topic: string,
  context: Context,
): Promise<Buffer> {
  const budget = new Budget(PAYLOAD_STEPS, `checking the ${side}`);
  try {
    const json = parseJson(text, budget);
    const envelope = isEnvelope(json)
      ? json
      : new Map(await newestEnvelope(context, topic, side, budget)).set('payload', json);
    checkConnectValue(envelope.get('schema'), envelope.get('payload')!, budget);
    return Buffer.from(printJson(envelope, budget));
  } catch (error) {
    if (codeOf(error) !== 'invalid') throw error;
    throw invalid(
      `The ${side} cannot be sent as Connect's JSON: ${(error as Error).message}. Choose Text to send it unchecked.`,
    );
  }
}
