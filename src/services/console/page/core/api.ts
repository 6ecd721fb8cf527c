/** Requests to the broker. URLs are relative, so that a proxy may add a prefix. */
import { signal } from '@preact/signals';
import type { Calls, Streams } from '../../server/api';
import { CHANGE_HEADER, isChange } from '../../server/change-routes';
import type { Failure } from '../../server/common-api';
import { ApiError, asApiError, asChangeError } from './failure';
import { dateTime } from './format';
import { withTimeZones } from './local-time';

export { ApiError, asApiError };

const TOKEN_KEY = 'pyralog.token';

/** After this long without a response, the page says so, but continues to wait. */
const LATE_MS = 5000;
/** The broker gives up on each of its own Kafka requests after 10 s. */
const TIMEOUT_MS = 30_000;
/** For requests on which the broker may work for long without sending anything. It waits 100 s for Connect. */
const LONG_TIMEOUT_MS = 120_000;
const DOWNLOAD_TIMEOUT_MS = 600_000;
/** A large request gets the time that it needs on a slow connection. */
const CHARACTERS_PER_MS = 50;

/** Kept for this tab only. */
export const token = signal(sessionStorage.getItem(TOKEN_KEY));

/** Why the broker did not accept the last token. */
export const logoutReason = signal('');

export function setToken(value: string | null): void {
  if (value === null) sessionStorage.removeItem(TOKEN_KEY);
  else sessionStorage.setItem(TOKEN_KEY, value);
  if (value !== null) logoutReason.value = '';
  token.value = value;
}

/** Aborts the changes that begin now. The open dialog sets it, so that none of its changes outlasts it. */
export const changeScope = signal<AbortSignal | null>(null);

const bodyOf = (request: object): string =>
  JSON.stringify(
    withTimeZones(request, dateTime(Date.now()).slice(0, 10), (message) => new ApiError('invalid', message)),
  );

function timeoutMsOf(name: string, body: string): number {
  if (name === 'download') return DOWNLOAD_TIMEOUT_MS;
  const isLong = name === 'test' || name.startsWith('connector/');
  return (isLong ? LONG_TIMEOUT_MS : TIMEOUT_MS) + body.length / CHARACTERS_PER_MS;
}

/** One request. Its signal fires when the caller aborts it, or when a step takes too long. */
function exchangeOf(name: string, body: string, aborts: readonly (AbortSignal | null)[]) {
  const timeout = new AbortController();
  return {
    abort: AbortSignal.any([timeout.signal, ...aborts.filter((abort) => abort !== null)]),
    inTime<T>(step: Promise<T>): Promise<T> {
      // Nothing else ends a request to a broker that hangs.
      const timer = setTimeout(() => timeout.abort(), timeoutMsOf(name, body));
      return step.finally(() => clearTimeout(timer));
    },
  };
}

async function post(name: string, body: string, abort: AbortSignal, headers = {}): Promise<Response> {
  const sentToken = token.peek();
  const response = await fetch(`console/api/${name}`, {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      'x-pyralog-console': sentToken ?? 'anonymous',
      ...headers,
    },
    body,
    signal: abort,
  });
  if (response.ok) return response;
  const { error } = (await response.json().catch(() => ({}))) as Partial<Failure>;
  // Without a body of the broker's, the response is from a proxy.
  if (error?.code === undefined)
    throw new ApiError('offline', `A proxy responded with HTTP status ${response.status}.`);
  if (error.code === 'login-required' && token.peek() === sentToken) {
    if (sentToken !== null) logoutReason.value = error.message;
    setToken(null);
  }
  throw new ApiError(error.code, error.message);
}

/** @throws ApiError  For a change, `isUncertain` tells whether it may have been made. */
export async function call<Name extends keyof Calls>(
  name: Name,
  request: Calls[Name]['request'],
  abort: AbortSignal | null = null,
): Promise<Calls[Name]['response']> {
  const [body, changes] = [bodyOf(request), isChange(name, { ...request })];
  const exchange = exchangeOf(name, body, [abort, changes ? changeScope.peek() : null]);
  if (exchange.abort.aborted) throw new ApiError('offline', 'The request was cancelled before it was sent.');
  const headers = changes ? { [CHANGE_HEADER]: crypto.getRandomValues(new Uint32Array(4)).join('-') } : {};
  try {
    return await exchange.inTime(
      post(name, body, exchange.abort, headers).then((response) => response.json()),
    );
  } catch (error) {
    const cause = exchange.abort.reason instanceof ApiError ? exchange.abort.reason : error;
    throw changes ? asChangeError(cause) : asApiError(cause);
  }
}

/** Calls `onLate` if the response takes unusually long. */
export function noticingDelay<T>(response: Promise<T>, onLate: () => void): Promise<T> {
  // The absence of a response has no event.
  const timer = setTimeout(onLate, LATE_MS);
  return response.finally(() => clearTimeout(timer));
}

/** The lines of a stream, unparsed. Throws the failure that a stream may end with. */
export async function* rawLines<Name extends keyof Streams>(
  name: Name,
  request: Streams[Name]['request'],
  abort: AbortSignal,
  onResponse?: () => void,
): AsyncGenerator<string> {
  const body = bodyOf(request);
  const { inTime, abort: ended } = exchangeOf(name, body, [abort]);
  const reader = (await inTime(post(name, body, ended)))
    .body!.pipeThrough(new TextDecoderStream())
    .getReader();
  onResponse?.();
  let rest = '';
  for (let chunk = await inTime(reader.read()); !chunk.done; chunk = await inTime(reader.read())) {
    const complete = chunk.value.split('\n');
    complete[0] = rest + complete[0];
    rest = complete.pop()!;
    for (const line of complete) {
      if (line.startsWith('{"error":')) {
        const { code, message } = (JSON.parse(line) as Failure).error;
        throw new ApiError(code, message);
      }
      if (line !== '') yield line;
    }
  }
  if (rest !== '') throw new ApiError('offline', 'The response broke off before its end.');
}

export async function* lines<Name extends keyof Streams>(
  name: Name,
  request: Streams[Name]['request'],
  abort: AbortSignal,
  onResponse?: () => void,
): AsyncGenerator<Exclude<Streams[Name]['line'], Failure>> {
  for await (const line of rawLines(name, request, abort, onResponse)) yield JSON.parse(line);
}
