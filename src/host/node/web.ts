/** HTTP requests of the broker. Node's HTTP modules are loaded on first use. */

import type { IncomingMessage } from 'node:http';
import type { Web, WebOptions } from '../host';
import { clientOptions } from './secure-server';
import { explainSelfSigned } from './self-signed';
import { withSocketOptions } from './socket-options';

const BODY_SIZE_BYTES_MAX = 4 * 1024 * 1024;
const REDIRECTS_MAX = 5;
const REDIRECT_STATUSES: readonly number[] = [301, 302, 303, 307, 308];

type Done = Parameters<Web['get']>[2];

export const web: Web = {
  get(url, options, done) {
    new Download(options, done).request(url);
  },
};

class Download {
  readonly #options: WebOptions;
  readonly #timer: NodeJS.Timeout;
  #done: Done | null;
  #request: { destroy(): void } | null = null;
  #redirects = 0;

  constructor(options: WebOptions, done: Done) {
    this.#options = options;
    this.#done = done;
    const { timeoutMs } = options;
    this.#timer = setTimeout(() => this.#fail(`no complete response within ${timeoutMs} ms`), timeoutMs);
  }

  request(href: string): void {
    try {
      const url = new URL(href);
      const isSecure = url.protocol === 'https:';
      const { form, tls } = this.#options;
      const { request: send } = isSecure
        ? (require('node:https') as typeof import('node:https'))
        : (require('node:http') as typeof import('node:http'));
      const options = { agent: false, ...(isSecure && tls !== null ? clientOptions(tls) : {}) };
      const post = form && {
        method: 'POST',
        headers: {
          accept: 'application/json',
          authorization: form.authorization,
          'content-type': 'application/x-www-form-urlencoded',
        },
      };
      const request = send(url, { ...options, ...post }, (response) => this.#receive(url, response));
      request.on('socket', withSocketOptions).on('error', explainSelfSigned);
      request.on('error', (error) => this.#request === request && this.#end(error, null));
      this.#request = request;
      request.end(form?.body);
    } catch (error) {
      setImmediate(() => this.#end(error as Error, null));
    }
  }

  #receive(url: URL, response: IncomingMessage): void {
    const { headers, statusCode = 0 } = response;
    if (REDIRECT_STATUSES.includes(statusCode) && headers.location !== undefined && !this.#options.form) {
      this.#follow(url, headers.location);
      return;
    }
    if (statusCode !== 200) {
      this.#fail(`the response has status ${statusCode}`);
      return;
    }
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    response.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes > BODY_SIZE_BYTES_MAX) this.#fail(`the response exceeds ${BODY_SIZE_BYTES_MAX} bytes`);
    });
    response.on('end', () => this.#end(null, Buffer.concat(chunks).toString()));
    response.on('error', (error) => this.#end(error, null));
  }

  /** A redirect must not weaken the protection that the configured URL has. */
  #follow(from: URL, location: string): void {
    this.#request!.destroy();
    this.#request = null;
    const to = URL.canParse(location, from.href) ? new URL(location, from) : null;
    const staysPlain = to?.protocol === 'http:' && from.protocol === 'http:' && to.hostname === from.hostname;
    if (to === null) this.#fail('a redirect has an invalid location');
    else if (to.protocol !== 'https:' && !staysPlain)
      this.#fail(`a redirect to ${to.protocol}//${to.host} is not followed, because it has no TLS`);
    else if (++this.#redirects > REDIRECTS_MAX) this.#fail(`more than ${REDIRECTS_MAX} redirects`);
    else this.request(to.href);
  }

  #fail(message: string): void {
    this.#end(new Error(message), null);
  }

  #end(error: Error | null, text: string | null): void {
    const done = this.#done;
    this.#done = null;
    clearTimeout(this.#timer);
    this.#request?.destroy();
    done?.(error, text);
  }
}
