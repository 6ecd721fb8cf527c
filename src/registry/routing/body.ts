/** Reads request bodies. */
import { RegistryError, RegistryErrorCode } from '../state/errors';
import { type JsonFields, requireObject } from '../state/fields';
import type { Call } from './call';

/** Outside of strings. The time that parsing takes depends on this number far more than on the size. */
const VALUES_MAX = 5000;
const [QUOTE, BACKSLASH, COMMA, OPEN_ARRAY, OPEN_OBJECT] = Buffer.from('"\\,[{');

function checkValueCount(body: Buffer): void {
  let count = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at];
    if (byte === QUOTE) {
      for (at++; at < body.length && body[at] !== QUOTE; at++) if (body[at] === BACKSLASH) at++;
    } else if ((byte === COMMA || byte === OPEN_ARRAY || byte === OPEN_OBJECT) && ++count > VALUES_MAX) {
      const message = `The request body exceeds the limit of ${VALUES_MAX} JSON values`;
      throw new RegistryError(RegistryErrorCode.BODY_TOO_LARGE, message);
    }
  }
}

export function readText(body: Buffer): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(body);
  } catch {
    throw new RegistryError(RegistryErrorCode.BAD_REQUEST, 'The request body is not valid UTF-8');
  }
}

export function readBody({ request: { body } }: Call): JsonFields {
  if (body.length > VALUES_MAX) checkValueCount(body);
  const text = readText(body);
  let value: unknown;
  try {
    value = text.trim() === '' ? null : JSON.parse(text);
  } catch (error) {
    const message = `The request body is not valid JSON: ${(error as Error).message}`;
    throw new RegistryError(RegistryErrorCode.BAD_REQUEST, message);
  }
  if (value === null) throw new RegistryError(RegistryErrorCode.INVALID_REQUEST, 'The request needs a body');
  return requireObject(value, 'The request body');
}
