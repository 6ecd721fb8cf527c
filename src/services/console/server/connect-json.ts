/** Gives typed keys and values the envelope of Connect's JSON converter. */
import type { ConnectSchema } from '../../../client/cdc/connect-schema';
import { mayBeEnvelope } from '../../../client/cdc/logical-values';
import { storedJson } from '../../../client/cdc/stored-values';
import { Budget } from '../../../schema/budget';
import { isConnectEnvelope, writeConnectJson } from '../../../schema/connect-json';
import type { Side } from '../../../schema/framing';
import { type JsonObject, type JsonValue, parseJson, printJson, toPlain } from '../../../schema/json';
import { Operation } from '../../../security/authorizer/actions';
import type { RecordRow } from './api';
import { readRecord, readRecords } from './browse';
import { type Context, seesTopic } from './context';
import { PARSED_VALUES_MAX, PAYLOAD_STEPS } from './decoder';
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

/**
 * A bare payload has decimals and dates as the console shows them. A whole envelope is written as it is.
 *
 * @param original  The stored form of the record that was edited. Without it, the topic's newest record has the schema.
 */
export async function encodeConnectJson(
  text: Buffer,
  original: Buffer | null,
  side: Side,
  topic: string,
  context: Context,
): Promise<Buffer> {
  const budget = new Budget(PAYLOAD_STEPS, `checking the ${side}`);
  try {
    const json = parseJson(text, budget);
    if (isConnectEnvelope(json)) return writeConnectJson(json, json, budget);
    const model =
      original === null ? await newestEnvelope(context, topic, side, budget) : parseJson(original, budget);
    if (!isConnectEnvelope(model)) throw invalid('the original has no schema');
    const bytesOf = (value: JsonValue): Buffer => Buffer.from(printJson(value, budget));
    const schema = toPlain(model.get('schema')!) as ConnectSchema | null;
    const payload = storedJson(bytesOf(json), schema, PARSED_VALUES_MAX, bytesOf(model.get('payload')!));
    return writeConnectJson(parseJson(payload, budget), model, budget);
  } catch (error) {
    if (codeOf(error) !== 'invalid') throw error;
    // As text, a bare payload would lack the schema that the topic's consumers need.
    const way = mayBeEnvelope(text) ? ' Choose Text to send it unchecked.' : '';
    throw invalid(`The ${side} cannot be sent as Connect's JSON: ${(error as Error).message}.${way}`);
  }
}
