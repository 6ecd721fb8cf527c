/** Writes the `{"schema": …, "payload": …}` of Connect's JSON converter, which needs no registry. */
import type { Budget } from './budget';
import { checkConnectValue } from './connect-values';
import { isJsonObject, type JsonObject, type JsonValue, printJson } from './json';

export const isConnectEnvelope = (json: JsonValue): json is JsonObject =>
  isJsonObject(json) && json.size === 2 && json.has('schema') && json.has('payload');

/**
 * Checks a payload against the schema beside it. A bare payload gets the schema of `model`. The result has no white
 * space, as from the converter, so that an equal key has equal bytes.
 *
 * @throws PayloadError
 */
export function writeConnectJson(json: JsonValue, model: JsonObject, budget: Budget): Buffer {
  const envelope = isConnectEnvelope(json) ? json : new Map(model).set('payload', json);
  checkConnectValue(envelope.get('schema'), envelope.get('payload')!, budget);
  return Buffer.from(printJson(envelope, budget));
}
