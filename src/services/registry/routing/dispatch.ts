/** What Confluent's and Apicurio's API have in common: running a route, and turning its result into a response. */
import { RegistryError } from '../state/errors';
import { type Call, RawBody, type Route } from './call';
import type { ApiRequest, ApiResponse } from './messages';

const PIECE_LENGTH = 256 * 1024;

export function headerOf({ headers }: ApiRequest, name: string): string | undefined {
  const value = headers[name];
  return typeof value === 'object' ? value.join(', ') : value;
}

/** A stale state can lack the schema, or the subject through which the caller may read it. */
const isMiss = (error: unknown): boolean =>
  error instanceof RegistryError && (error.status === 404 || error.status === 403);

export async function dispatch(route: Route, call: Call): Promise<unknown> {
  if (route.consistency === 'none') return route.handle(call);
  if (route.consistency === 'local-first') {
    try {
      return await route.handle(call);
    } catch (error) {
      if (!isMiss(error)) throw error;
    }
  }
  try {
    await call.registry.catchUp();
  } catch (writerError) {
    if (route.consistency !== 'current-or-hit') throw writerError;
    call.writerError = writerError;
    try {
      return await route.handle(call);
    } catch (error) {
      // Even an invalid reference may be valid in the writer's state.
      throw error instanceof RegistryError && error.status !== 403 ? writerError : error;
    }
  }
  return route.handle(call);
}

export function respond(result: unknown, contentType: string): ApiResponse {
  if (result === undefined) return { status: 204, headers: {}, body: [] };
  const headers = { 'content-type': contentType };
  if (result instanceof RawBody)
    return { status: 200, headers: { ...headers, ...result.headers }, body: [result.text] };
  return { status: 200, headers, body: Array.isArray(result) ? listBody(result) : [JSON.stringify(result)] };
}

/** A short list is an array of one piece, so that its response has a length. */
function listBody(items: readonly unknown[]): Iterable<string> {
  let index = 0;
  const nextPiece = (): string => {
    let piece = index === 0 ? '[' : '';
    for (; index < items.length && piece.length < PIECE_LENGTH; index++)
      piece += (index === 0 ? '' : ',') + JSON.stringify(items[index]);
    return index === items.length ? `${piece}]` : piece;
  };
  const first = nextPiece();
  if (index === items.length) return [first];
  return (function* () {
    yield first;
    while (index < items.length) yield nextPiece();
  })();
}
