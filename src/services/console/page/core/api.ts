/** Requests to the broker. URLs are relative, so that a proxy may add a prefix. */
import { signal } from '@preact/signals';
import type { Calls, Streams } from '../../server/api';
import type { Failure } from '../../server/common-api';
import { dateTime } from './format';
import { withUtcTimes } from './local-time';

const TOKEN_KEY = 'pyralog.token';

/** `offline`: no response from the broker. */
type ErrorCode = Failure['error']['code'] | 'offline';

export class ApiError extends Error {
  constructor(
    readonly code: ErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/** Kept for this tab only. */
export const token = signal(sessionStorage.getItem(TOKEN_KEY));

/** Why the broker did not accept the last token. */
export const logoutReason = signal('');

export function setToken(value: string | null): void {
  if (value === null) sessionStorage.removeItem(TOKEN_KEY);
  else sessionStorage.setItem(TOKEN_KEY, value);
  token.value = value;
}

export const asApiError = (error: unknown): ApiError =>
  error instanceof ApiError ? error : new ApiError('offline', 'The broker does not respond.');

async function post(name: string, request: object, abort: AbortSignal | null): Promise<Response> {
  const sentToken = token.peek();
  const response = await fetch(`console/api/${name}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'x-pyralog-console': sentToken ?? 'anonymous' },
    body: JSON.stringify(
      withUtcTimes(request, dateTime(Date.now()).slice(0, 10), (message) => new ApiError('invalid', message)),
    ),
    signal: abort,
  });
  if (response.ok) return response;
  const { error } = (await response.json().catch(() => ({}))) as Partial<Failure>;
  // Without a body of the broker's, the response is from a proxy.
  if (error?.code === undefined) throw new ApiError('offline', `HTTP status ${response.status}`);
  if (error.code === 'login-required' && token.peek() === sentToken) {
    if (sentToken !== null) logoutReason.value = error.message;
    setToken(null);
  }
  throw new ApiError(error.code, error.message);
}

export async function call<Name extends keyof Calls>(
  name: Name,
  request: Calls[Name]['request'],
  abort: AbortSignal | null = null,
): Promise<Calls[Name]['response']> {
  return (await post(name, request, abort)).json();
}

/** The lines of a stream, unparsed. Throws the failure that a stream may end with. */
export async function* rawLines<Name extends keyof Streams>(
  name: Name,
  request: Streams[Name]['request'],
  abort: AbortSignal,
): AsyncGenerator<string> {
  const reader = (await post(name, request, abort)).body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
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
}

export async function* lines<Name extends keyof Streams>(
  name: Name,
  request: Streams[Name]['request'],
  abort: AbortSignal,
): AsyncGenerator<Exclude<Streams[Name]['line'], Failure>> {
  for await (const line of rawLines(name, request, abort)) yield JSON.parse(line);
}
