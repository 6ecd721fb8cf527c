/** The console's access to the REST API of Kafka Connect. */
import {
  type Connect,
  type Content,
  endpointOf,
  requestConnect,
  workerUrls,
} from '../../../client/cdc/connect-api';
import { connectUrlsIn } from '../../../config/connect-urls';
import { shellWords } from '../../../text/command-line';
import type { Change, Denial } from './common-api';
import type { Context } from './context';
import { ConsoleError } from './errors';

export const URL_KEY = 'console.connect.url';

const urlsOf = (context: Context): string[] => connectUrlsIn(context.broker.services.config.value(URL_KEY));

export const urlDenial = (context: Context): Denial =>
  urlsOf(context).length === 0 ? `Set ${URL_KEY} on the broker to control connectors` : null;

export function connectOf(context: Context): Connect {
  const denial = urlDenial(context);
  if (denial !== null) throw new ConsoleError('conflict', denial);
  return { urls: urlsOf(context), session: context };
}

/** Without its credentials. */
export const shownUrl = (context: Context): string => endpointOf(workerUrls(connectOf(context))[0]!).base;

/** The command names a file for the settings, which keeps their secrets off the screen. */
export function curlCommand(context: Context, method: string, path: string, hasSettings = false): Change {
  const body = hasSettings ? ['--json', '@connector.json'] : [];
  return { command: shellWords('curl', '-X', method, ...body, shownUrl(context) + path) };
}

export async function callConnect<Response>(
  context: Context,
  method: string,
  path: string,
  content?: Content,
): Promise<Partial<Response> | null> {
  return requestConnect<Response>(connectOf(context), method, path, content);
}
