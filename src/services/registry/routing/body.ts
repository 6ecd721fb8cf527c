/** Reads request bodies. */
import { decodeBody } from '../body-job';
import { RegistryError, RegistryErrorCode } from '../state/errors';
import { type JsonFields, requireObject } from '../state/fields';
import type { Call } from './call';

/** Decoding this much takes up to about 3 ms. */
const INLINE_SIZE_BYTES_MAX = 192 * 1024;
/** The schema in a larger body is parsed in another turn of the event loop. */
const SAME_TURN_SIZE_BYTES_MAX = 16 * 1024;

async function decode(call: Call, isJson: boolean, denial: Error | null = null): Promise<unknown> {
  const { registry, request } = call;
  const body = await request.body(denial);
  call.requireAgain();
  if (body.length <= INLINE_SIZE_BYTES_MAX) {
    const value = decodeBody({ body, isJson });
    if (body.length > SAME_TURN_SIZE_BYTES_MAX) await registry.loader.nextTurn();
    return value;
  }
  // Receiving the body and copying it to the thread each take some milliseconds.
  await registry.loader.nextTurn();
  const result = await registry.runOnWorker({ body, isJson });
  if (result.kind === 'body') return result.value;
  const { errorCode, message } = result as { readonly errorCode?: number; readonly message: string };
  throw new RegistryError(errorCode ?? RegistryErrorCode.BODY_TOO_LARGE, message);
}

export const readText = (call: Call): Promise<string> => decode(call, false) as Promise<string>;

export async function readBody(call: Call, denial: Error | null = null): Promise<JsonFields> {
  const value = await decode(call, true, denial);
  if (value === null) throw new RegistryError(RegistryErrorCode.INVALID_REQUEST, 'The request needs a body');
  return requireObject(value, 'The request body');
}
