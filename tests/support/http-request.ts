/** One HTTP request on a connection of its own. Unlike `fetch`, it can set `Host` and present a certificate. */
import { type IncomingHttpHeaders, request as plainRequest } from 'node:http';
import { type RequestOptions, request as secureRequest } from 'node:https';
import { text } from 'node:stream/consumers';

export interface ReceivedResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Parsed as JSON; null if it is empty. */
  readonly body: unknown;
}

export function httpRequest(
  url: string,
  options: RequestOptions = {},
  body?: unknown,
): Promise<ReceivedResponse> {
  return new Promise((resolve, reject) => {
    const send = url.startsWith('https:') ? secureRequest : plainRequest;
    const headers = {
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...options.headers,
    };
    const method = body === undefined ? 'GET' : 'POST';
    send(url, { agent: false, method, ...options, headers }, (response) => {
      text(response)
        .then((all) => ({
          status: response.statusCode!,
          headers: response.headers,
          body: JSON.parse(all || 'null'),
        }))
        .then(resolve, reject);
    })
      .on('error', reject)
      .end(body === undefined ? undefined : JSON.stringify(body));
  });
}
