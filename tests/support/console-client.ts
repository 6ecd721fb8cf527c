/** A client of the console's API, as the page uses it. */
import { request } from 'node:http';
import type { Calls, Streams } from '../../src/services/console/server/api';

export class ConsoleClient {
  token = 'anonymous';

  constructor(private readonly port: number) {}

  /** Reads the response until it ends or `isEnough`. A header that is undefined is not sent. */
  send(
    path: string,
    body: unknown,
    headers: Readonly<Record<string, string | undefined>> = {},
    isEnough: (text: string) => boolean = () => false,
  ): Promise<{ status: number; headers: Record<string, unknown>; text: string }> {
    const all = Object.entries({ 'x-pyralog-console': this.token, ...headers }).filter(([, value]) => value);
    const method = body === undefined ? 'GET' : 'POST';
    const options = {
      host: '127.0.0.1',
      port: this.port,
      path,
      method,
      headers: Object.fromEntries(all),
      agent: false,
    };
    return new Promise((resolve, reject) => {
      request(options, (response) => {
        let text = '';
        const done = (): void => resolve({ status: response.statusCode!, headers: response.headers, text });
        response.setEncoding('utf8').on('close', done).on('error', done);
        response.on('data', (chunk) => {
          text += chunk;
          if (isEnough(text)) response.destroy();
        });
      })
        .on('error', reject)
        .end(JSON.stringify(body));
    });
  }

  /** Rejects with the code and the message of a failure. */
  async call<Name extends keyof Calls>(
    name: Name,
    body: Calls[Name]['request'],
  ): Promise<Calls[Name]['response']> {
    return (await this.#lines(name, body))[0] as Calls[Name]['response'];
  }

  async stream<Name extends keyof Streams>(
    name: Name,
    body: Streams[Name]['request'],
    isEnough?: (text: string) => boolean,
  ) {
    return (await this.#lines(name, body, isEnough)) as Exclude<Streams[Name]['line'], { error: unknown }>[];
  }

  async logIn(user: string, password: string): Promise<this> {
    this.token = (await this.call('login', { user, password })).token;
    return this;
  }

  async #lines(name: string, body: unknown, isEnough?: (text: string) => boolean): Promise<unknown[]> {
    const { text } = await this.send(`/console/api/${name}`, body, {}, isEnough);
    const lines = text.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
    const error = lines.at(-1)?.error;
    if (error !== undefined) throw new Error(`${error.code}: ${error.message}`);
    return lines;
  }
}
