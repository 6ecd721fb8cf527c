/** Pending requests to one node. */
import type { Host, Timer } from '../host/host';
import { PeerRequestError } from './types';

export type ResponseCallback = (error: PeerRequestError | null, response: Buffer | null) => void;

interface Pending {
  readonly topic: string;
  readonly done: ResponseCallback;
  readonly late: Timer;
}

export class PeerRequests {
  readonly #host: Host;
  readonly #nodeId: number;
  readonly #pending = new Map<number, Pending>();
  #idLast = 0;

  constructor(host: Host, nodeId: number) {
    this.#host = host;
    this.#nodeId = nodeId;
  }

  /** `send` receives the request id and returns whether the request was sent. */
  request(topic: string, timeoutMs: number, send: (id: number) => boolean, done: ResponseCallback): void {
    const id = ++this.#idLast;
    if (!send(id)) {
      this.#host.endOfTurn(() => done(this.#error('NOT_SENT', topic, 'there is no contact'), null));
      return;
    }
    const late = this.#host.monotonic.after(timeoutMs, () =>
      this.#settle(id, this.#error('TIMED_OUT', topic, `no response within ${timeoutMs} ms`), null),
    );
    this.#pending.set(id, { topic, done, late });
  }

  onResponse(id: number, response: Buffer): void {
    this.#settle(id, null, response);
  }

  onNoResponse(id: number, topic: string): void {
    this.#settle(id, this.#error('NOT_SENT', topic, 'its version does not support this request', true), null);
  }

  /** The contact broke: it is unknown whether the requests arrived. */
  lose(): void {
    for (const [id, { topic }] of [...this.#pending])
      this.#settle(id, this.#error('LOST', topic, 'the connection was lost before the response'), null);
  }

  /** This node stops: no callback follows, and no timer keeps the process alive. */
  abandon(): void {
    for (const { late } of this.#pending.values()) late.cancel();
    this.#pending.clear();
  }

  #settle(id: number, error: PeerRequestError | null, response: Buffer | null): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#pending.delete(id);
    pending.late.cancel();
    pending.done(error, response);
  }

  #error(
    code: PeerRequestError['code'],
    topic: string,
    reason: string,
    isUnsupported = false,
  ): PeerRequestError {
    return new PeerRequestError(code, `Request ${topic} to node ${this.#nodeId}: ${reason}`, isUnsupported);
  }
}
