/** Decodes a request body. A large one is decoded on the thread, because Node cannot do that in steps. */
import { isUtf8 } from 'node:buffer';
import { DEPTH_MAX } from '../../schema/budget';
import { bufferOf } from '../../schema/record-tasks';
import { Utf8Stream } from '../../text/encoding';
import { measureJson } from '../../text/json-size';
import { RegistryError, RegistryErrorCode } from './state/errors';

export interface BodyJob {
  readonly body: Uint8Array;
  /** false: the result is the text. */
  readonly isJson: boolean;
}

/** Outside of strings. The time that parsing takes depends on this number far more than on the size. */
export const VALUES_MAX = 5000;

const badRequest = (problem: string): RegistryError =>
  new RegistryError(RegistryErrorCode.BAD_REQUEST, `The request body ${problem}`);

const tooLarge = (limit: string): RegistryError =>
  new RegistryError(RegistryErrorCode.BODY_TOO_LARGE, `The request body exceeds the limit of ${limit}`);

function checkSize(body: Buffer): void {
  const { depth, values } = measureJson(body, VALUES_MAX);
  if (depth > DEPTH_MAX) throw tooLarge(`${DEPTH_MAX} levels of JSON`);
  if (values > VALUES_MAX) throw tooLarge(`${VALUES_MAX} JSON values`);
}

/** Windows tools write a byte order mark, and some of them UTF-16. Confluent reads both. */
function asUtf8(bytes: Buffer): Buffer {
  try {
    return new Utf8Stream(true).add(bytes, true);
  } catch {
    throw badRequest('is not valid UTF-16');
  }
}

/** Empty JSON is null. @throws RegistryError */
export function decodeBody({ body, isJson }: BodyJob): unknown {
  const bytes = asUtf8(bufferOf(body));
  if (isJson && bytes.length > VALUES_MAX) checkSize(bytes);
  if (!isUtf8(bytes)) throw badRequest('is not valid UTF-8');
  const text = bytes.toString();
  if (!isJson) return text;
  try {
    return text.trim() === '' ? null : JSON.parse(text);
  } catch (error) {
    throw badRequest(`is not valid JSON: ${(error as Error).message}`);
  }
}
