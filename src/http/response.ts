/** HTTP responses as values, so that handlers need no socket. */

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Each piece takes a bounded time to produce. The server yields to the event loop between pieces. */
  readonly body: Iterable<string>;
}

/** A request that the server rejects before it reaches the route's handler. */
export interface RequestError {
  readonly status: number;
  readonly message: string;
  /** For status 405: the methods that the path supports. */
  readonly allow?: readonly string[];
}

export const JSON_CONTENT_TYPE = 'application/json; charset=utf-8';

export function uncachedResponse(status: number, contentType: string, body: Iterable<string>): HttpResponse {
  return { status, headers: { 'content-type': contentType, 'cache-control': 'no-store' }, body };
}

export const textResponse = (status: number, text: string): HttpResponse =>
  uncachedResponse(status, 'text/plain; charset=utf-8', [text]);

export const jsonResponse = (status: number, value: unknown): HttpResponse =>
  uncachedResponse(status, JSON_CONTENT_TYPE, [`${JSON.stringify(value)}\n`]);

export const jsonError = ({ status, message }: RequestError): HttpResponse =>
  jsonResponse(status, { error: message });

export const textError = ({ status, message, allow }: RequestError): HttpResponse =>
  allow === undefined
    ? textResponse(status, `${message}\n`)
    : { status, headers: { allow: allow.join(', ') }, body: [] };
