/**
 * Replays a recording. A request is sent once all requests that had completed before it in the recording have
 * completed again, so that sequential requests keep their order and concurrent ones stay concurrent.
 */
import { type Api, apis, type Fields, type InputOf, type Message } from '../../../protocol';
import { type Address, ClientConnection } from '../../client/connection';
import { type IssuedValues, type Line, type RequestLine, responseInfo } from './lines';
import { fromJson, type Translate } from './readable';

export interface ReplayOptions {
  /** Where broker `node` serves clients. */
  addressOf(node: number): Address;
  /** Resolves `ms` milliseconds after the start; null for an untimed replay. */
  readonly until: ((ms: number) => Promise<void>) | null;
}

export interface Replayed {
  readonly requests: number;
  /** Requests that got other errors than before, or could not be replayed. */
  readonly differences: readonly string[];
}

/** Fetches and joins wait for others, up to minutes. */
const RESPONSE_TIMEOUT_MS = 120_000;
const byName: ReadonlyMap<string, Api> = new Map(apis.map((api) => [api.name, api]));

export async function replay(lines: readonly Line[], options: ReplayOptions): Promise<Replayed> {
  const connections = new Map<string, Promise<ClientConnection>>();
  const sent = new Map<number, { readonly line: RequestLine; readonly answer: Promise<unknown> }>();
  const differences: string[] = [];
  /** Maps the values that the broker issued in the recording, by field and value, to those that it issues now. */
  const renamed = new Map<string, unknown>();
  const translate: Translate = (field, value) => renamed.get(`${field} ${value}`) ?? value;
  const connect = (line: RequestLine): Promise<ClientConnection> => {
    const key = `${line.node} ${line.connection}`;
    const known = connections.get(key);
    if (known !== undefined) return known;
    const opened = ClientConnection.open(options.addressOf(line.node), {
      clientId: line.client ?? '',
      timeoutMs: RESPONSE_TIMEOUT_MS,
    });
    connections.set(key, opened);
    return opened;
  };
  try {
    for (const line of lines) {
      await options.until?.(line.ms);
      if ('truncated' in line) {
        differences.push(line.truncated);
        continue;
      }
      if ('request' in line && line.redacted === true) {
        differences.push(
          `request ${line.request}, ${line.api}: skipped, because its secrets were not recorded`,
        );
        continue;
      }
      if ('request' in line) {
        const connection = await connect(line);
        const answer = send(connection, line, translate).catch((error: Error) => error);
        sent.set(line.request, { line, answer });
        continue;
      }
      const before = sent.get(line.answer);
      if (before === undefined) continue;
      const response = await before.answer;
      const now = responseInfo(response);
      learn(renamed, line.given, now.given);
      const errors = response instanceof Error ? response.message : now.errors.join(', ');
      if (errors !== line.errors.join(', '))
        differences.push(
          `request ${line.answer}, ${before.line.api}: ${errors || 'no error'} instead of ${line.errors.join(', ') || 'none'}`,
        );
    }
  } finally {
    for (const opened of connections.values())
      opened.then((connection) => connection.close()).catch(() => {});
  }
  return { requests: sent.size, differences };
}

async function send(
  connection: ClientConnection,
  { api, body, version }: RequestLine,
  translate: Translate,
): Promise<unknown> {
  const { request, response } = byName.get(api)!;
  const exchange = {
    request: request as Message<Fields>,
    response: response as Message<Fields>,
    versionMax: version,
  };
  const values = fromJson(body, translate) as InputOf<Message<Fields>>;
  const hasAnswer = !(api === 'Produce' && body.acks === 0);
  return hasAnswer ? connection.send(exchange, values) : connection.sendOnly(exchange, values);
}

function learn(renamed: Map<string, unknown>, then: IssuedValues, now: IssuedValues): void {
  for (const [name, value] of Object.entries(then)) {
    const own = now[name];
    // 0 and '' stand for none.
    const [field] = name.split(' ');
    if (own !== undefined && own !== value && value !== 0 && value !== '')
      renamed.set(`${field} ${value}`, own);
  }
}
