/**
 * Replays a recording. A request is sent once all requests that had completed before it in the recording have
 * completed again, so that sequential requests keep their order and concurrent ones stay concurrent.
 */

import { type Api, apis, type Fields, type InputOf, type Message } from '../../../protocol';
import type { RunningBroker } from '../../broker/broker';
import { ClientConnection } from '../../client/connection';
import type { MonotonicClock } from '../../host/host';
import { TestControlError } from '../common/errors';
import { type Line, type RequestLine, type ResponseLine, responseInfo } from './lines';
import { fromJson } from './readable';
import { Renamed } from './renamed';
import { type Body, type Routed, Router } from './routing';

export interface ReplayMode {
  /** Send each request at its recorded time, instead of as soon as the preceding ones have completed. */
  readonly timed?: boolean | undefined;
  /** Reject if there are differences. */
  readonly strict?: boolean | undefined;
}

export interface ReplayOptions extends ReplayMode {
  readonly brokers: readonly RunningBroker[];
  readonly clock: MonotonicClock;
}

export interface Replayed {
  readonly requests: number;
  /** Requests that got other errors than before, or could not be replayed. */
  readonly differences: readonly string[];
}

type Outcome = Pick<ResponseLine, 'errors' | 'given'>;

/** Fetches and joins wait for others, up to minutes. */
const RESPONSE_TIMEOUT_MS = 120_000;
const RETRY_MS_MAX = 5_000;
const RETRY_PAUSE_MS = 10;
const byName: ReadonlyMap<string, Api> = new Map(apis.map((api) => [api.name, api]));

/** In a cluster these errors depend on timing and on which node leads. The request had no effect, and clients retry it. */
const transientErrors: readonly string[] = [
  'CONCURRENT_TRANSACTIONS',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'FENCED_LEADER_EPOCH',
  'LEADER_NOT_AVAILABLE',
  'NOT_COORDINATOR',
  'NOT_LEADER_OR_FOLLOWER',
  'UNKNOWN_LEADER_EPOCH',
];
const isTransient = (error: string): boolean => transientErrors.includes(error);

/** @throws TestControlError  if `recording` is empty or malformed, or differs in strict mode */
export async function replay(recording: readonly unknown[], options: ReplayOptions): Promise<Replayed> {
  const lines = checked(recording);
  const run = new Replay(lines, options);
  try {
    for (const line of lines) await run.play(line);
    const { differences } = run.result;
    if (options.strict !== true || differences.length === 0) return run.result;
    throw new TestControlError(
      ['replay: the responses differ from the recording', ...differences].join('\n'),
    );
  } finally {
    run.close();
  }
}

function checked(recording: readonly unknown[]): readonly Line[] {
  if (!Array.isArray(recording))
    throw new TestControlError('replay: expected the list that `recorded` returns');
  const isObject = (value: unknown): value is Body => typeof value === 'object' && value !== null;
  const isLine = (line: Body): boolean =>
    'request' in line
      ? byName.has(String(line.api)) && isObject(line.body)
      : 'truncated' in line || ('answer' in line && Array.isArray(line.errors) && isObject(line.given));
  const wrong = recording.findIndex((line) => !isObject(line) || !isLine(line));
  if (wrong >= 0)
    throw new TestControlError(`replay: entry ${wrong + 1} is not a recorded request or response`);
  if (!recording.some((line) => 'request' in line || 'truncated' in line))
    throw new TestControlError('replay: the recording has no requests');
  return recording as readonly Line[];
}

class Replay {
  readonly #options: ReplayOptions;
  readonly #startMs: number;
  /** null for a single broker, which gets every request as it was recorded. */
  readonly #router: Router | null;
  readonly #recorded: ReadonlyMap<number, ResponseLine>;
  readonly #connections = new Map<string, Promise<ClientConnection>>();
  readonly #sent = new Map<number, { readonly api: string; readonly outcome: Promise<Outcome> }>();
  readonly #differences: string[] = [];
  readonly #renamed = new Renamed();
  #isClosed = false;

  constructor(lines: readonly Line[], options: ReplayOptions) {
    const { brokers, clock } = options;
    this.#options = options;
    this.#startMs = clock.nowMs();
    this.#router = brokers.length > 1 ? new Router(brokers) : null;
    this.#recorded = new Map(lines.filter((line) => 'answer' in line).map((line) => [line.answer, line]));
  }

  get result(): Replayed {
    return { requests: this.#sent.size, differences: this.#differences };
  }

  async play(line: Line): Promise<void> {
    const { clock, timed } = this.#options;
    if (timed) await this.#pause(Math.max(0, this.#startMs + line.ms - clock.nowMs()));
    if ('truncated' in line) this.#differences.push(line.truncated);
    else if ('answer' in line) await this.#compare(line);
    else if (line.redacted === true)
      this.#differences.push(
        `request ${line.request}, ${line.api}: skipped, because its secrets were not recorded`,
      );
    else await this.#begin(line);
  }

  close(): void {
    this.#isClosed = true;
    for (const opened of this.#connections.values())
      opened.then((connection) => connection.close()).catch(() => {});
  }

  /** Resolves when the request is sent. */
  async #begin(line: RequestLine): Promise<void> {
    const { api, request } = line;
    const wasRejected =
      this.#router !== null && this.#recorded.get(request)?.errors.some(isTransient) === true;
    // The client's retry follows in the recording. These three APIs may have had a partial effect.
    if (wasRejected && !['Produce', 'Metadata', 'FindCoordinator'].includes(api)) return;
    const parts = await this.#route(line).catch((error: Error) => error);
    const outcome = parts instanceof Error ? Promise.reject(parts) : this.#exchange(line, parts);
    this.#sent.set(request, {
      api,
      outcome: outcome.catch(({ message }: Error) => ({ errors: [message], given: {} })),
    });
  }

  /** Also opens the connections, so that requests are sent in order. */
  async #route(line: RequestLine): Promise<readonly (readonly [ClientConnection, Body])[]> {
    const body = fromJson(line.body, this.#renamed.translate) as Body;
    const misrouted = this.#recorded.get(line.request)?.misrouted ?? [];
    const routed: readonly Routed[] = (await this.#router?.route(
      line,
      byName.get(line.api)!.key,
      body,
      misrouted,
    )) ?? [{ node: this.#options.brokers[0]!.nodeId, body }];
    return Promise.all(
      routed.map(async (part) => [await this.#connect(line, part.node), part.body] as const),
    );
  }

  #connect(line: RequestLine, node: number): Promise<ClientConnection> {
    const key = `${line.node} ${line.connection} ${node}`;
    const address = this.#options.brokers.find(({ nodeId }) => nodeId === node)!.listeners[0]!;
    const options = { clientId: line.client ?? '', timeoutMs: RESPONSE_TIMEOUT_MS };
    return this.#connections.getOrInsertComputed(key, () => ClientConnection.open(address, options));
  }

  async #exchange(
    line: RequestLine,
    first: readonly (readonly [ClientConnection, Body])[],
  ): Promise<Outcome> {
    const { clock } = this.#options;
    const deadlineMs = clock.nowMs() + RETRY_MS_MAX;
    // Part of a Produce may have been appended.
    const mayRetry = this.#router !== null && line.api !== 'Produce';
    for (let parts = first; ; parts = await this.#route(line)) {
      const responses = await Promise.all(parts.map(([connection, body]) => send(connection, line, body)));
      const outcome = responseInfo(responses.length === 1 ? responses[0] : responses);
      if (!mayRetry || !outcome.errors.some(isTransient) || clock.nowMs() > deadlineMs) return outcome;
      await this.#pause(RETRY_PAUSE_MS);
      if (this.#isClosed) return outcome;
    }
  }

  async #compare(recorded: ResponseLine): Promise<void> {
    const sent = this.#sent.get(recorded.answer);
    if (sent === undefined) return;
    const { errors, given } = await sent.outcome;
    this.#renamed.learn(recorded.given, given);
    const relevant = (error: string): boolean =>
      this.#router === null || !isTransient(error) || errors.includes(error);
    const expected = recorded.errors.filter(relevant).join(', ');
    const actual = errors.join(', ');
    if (actual !== expected)
      this.#differences.push(
        `request ${recorded.answer}, ${sent.api}: ${actual || 'no error'} instead of ${expected || 'none'}`,
      );
  }

  #pause(durationMs: number): Promise<void> {
    return new Promise((resume) => void this.#options.clock.after(durationMs, resume));
  }
}

async function send(
  connection: ClientConnection,
  { api, version }: RequestLine,
  body: Body,
): Promise<unknown> {
  const { request, response } = byName.get(api)!;
  const exchange = {
    request: request as Message<Fields>,
    response: response as Message<Fields>,
    versionMax: version,
  };
  const values = body as InputOf<Message<Fields>>;
  const hasResponse = !(api === 'Produce' && body.acks === 0);
  return hasResponse ? connection.send(exchange, values) : connection.sendOnly(exchange, values);
}
