/** Sends requests to the REST API of Kafka Connect. */
import type { Settings } from '../../../client/cdc/connect-state';
import { withoutSecrets } from '../../../client/cdc/secrets';
import { connectUrlsIn } from '../../../config/connect-urls';
import { shellWords } from '../../../text/command-line';
import type { Change, Denial } from './common-api';
import type { Context } from './context';
import { ConsoleError } from './errors';

export const URL_KEY = 'console.connect.url';
const READ_TIMEOUT_MS = 10_000;
/** A change may wait for a rebalance, a task or a database. Connect itself gives up after 90 seconds. */
const CHANGE_TIMEOUT_MS = 100_000;
const RESPONSE_SIZE_BYTES_MAX = 1024 * 1024;
const MESSAGE_LENGTH_MAX = 600;

/** A body, and the settings that it holds. */
interface Content {
  readonly body: object;
  readonly settings: Settings;
}

const urlsOf = (context: Context): string[] =>
  context.connectUrl ? [context.connectUrl] : connectUrlsIn(context.broker.services.config.value(URL_KEY));

export const urlDenial = (context: Context): Denial =>
  urlsOf(context).length === 0 ? `Set ${URL_KEY} on the broker to control connectors` : null;

function endpointOf(url: string) {
  const { origin, password, pathname, username } = new URL(url);
  const credentials = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  return { origin, base: origin + pathname.replace(/\/$/, ''), credentials };
}

/** Connect's messages may quote the settings, and the one for an unknown class describes every plugin at length. */
export function shownMessage(message: unknown, settings: Settings): string {
  const text = withoutSecrets(String(message).slice(0, 32_768), settings).replace(
    /PluginDesc\{klass=class (?:\w+\.)*(\w+),[^{}]*\}/g,
    '$1',
  );
  return text.length > MESSAGE_LENGTH_MAX ? `${text.slice(0, MESSAGE_LENGTH_MAX)}…` : text;
}

/** The command names a file for the settings, which keeps their secrets off the screen. */
export function curlCommand(context: Context, method: string, path: string, hasSettings = false): Change {
  const body = hasSettings ? ['--json', '@connector.json'] : [];
  return { command: shellWords('curl', '-X', method, ...body, endpointOf(urlsOf(context)[0]!).base + path) };
}

/** Returns the JSON of the response, or null. Only a GET is repeated on another worker. */
export async function callConnect<Response>(
  context: Context,
  method: string,
  path: string,
  content?: Content,
): Promise<Partial<Response> | null> {
  const denial = urlDenial(context);
  if (denial !== null) throw new ConsoleError('conflict', denial);
  const errors: ConsoleError[] = [];
  for (const url of urlsOf(context)) {
    try {
      const response = await callWorker<Response>(url, method, path, content);
      context.connectUrl = url;
      return response;
    } catch (error) {
      if (method !== 'GET' || !(error instanceof ConsoleError)) throw error;
      errors.push(error);
    }
  }
  throw new ConsoleError(
    errors.find(({ code }) => code !== 'unavailable')?.code ?? 'unavailable',
    [...new Set(errors.map(({ message }) => message))].join('\n'),
  );
}

async function callWorker<Response>(
  url: string,
  method: string,
  path: string,
  content?: Content,
): Promise<Partial<Response> | null> {
  const { base, credentials, origin } = endpointOf(url);
  const chunks: Uint8Array[] = [];
  let [status, sizeBytes] = [0, 0];
  try {
    const response = await fetch(base + path, {
      method,
      headers: {
        ...(credentials !== ':' && { authorization: `Basic ${Buffer.from(credentials).toString('base64')}` }),
        ...(content && { 'content-type': 'application/json' }),
      },
      body: content ? JSON.stringify(content.body) : null,
      redirect: 'error',
      signal: AbortSignal.timeout(method === 'GET' ? READ_TIMEOUT_MS : CHANGE_TIMEOUT_MS),
    });
    status = response.status;
    for await (const chunk of response.body ?? []) {
      sizeBytes += chunk.length;
      if (sizeBytes > RESPONSE_SIZE_BYTES_MAX)
        throw new Error(`its response exceeds ${RESPONSE_SIZE_BYTES_MAX} bytes`);
      chunks.push(chunk);
    }
  } catch (error) {
    const { cause, message, name } = error as Error;
    throw new ConsoleError(
      'unavailable',
      method !== 'GET' && name === 'TimeoutError'
        ? `Connect at ${origin} has not responded within ${CHANGE_TIMEOUT_MS / 1000} s, and may still carry out the request`
        : `Cannot reach Connect at ${origin}: ${(cause as Error | undefined)?.message || message}`,
    );
  }
  const json = parsed(Buffer.concat(chunks).toString());
  if (status < 300) return json as Partial<Response> | null;
  const message =
    shownMessage((json as { message?: unknown } | null)?.message ?? '', content?.settings ?? {}) ||
    (status === 400
      ? 'Its REST API rejects some characters in the name of a connector, such as / and %.'
      : '');
  throw new ConsoleError(
    status === 404 ? 'not-found' : status === 400 && content ? 'invalid' : 'conflict',
    `Connect at ${base} responded with status ${status}. ${message}`.trim(),
  );
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
