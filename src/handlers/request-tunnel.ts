/** The requests that one client connection forwards to one broker, which serves them as that client's own. */
import {
  decode,
  decodeResponseHeader,
  encodeRequest,
  type Fields,
  type InputOf,
  type Message,
  responseHeaderVersion,
  type ValueOf,
} from '../../protocol';
import type { Tunnel } from '../cluster/tunnel';
import type { MonotonicClock, Timer } from '../host/host';

export interface ForwardedRequest<Q extends Fields, S extends Fields> {
  readonly request: Message<Q>;
  readonly response: Message<S>;
  readonly apiVersion: number;
  readonly clientId: string | null;
  /** Its buffers are lent until the response. */
  readonly body: InputOf<Message<Q>>;
  /** The tunnel closes if the response takes longer. */
  readonly timeoutMs: number;
}

/** Calls `done` from the event loop, with null if the broker cannot be reached. */
export type OpenTunnel = (done: (tunnel: Tunnel | null) => void) => void;

interface Exchange {
  readonly buffers: readonly Uint8Array[];
  readonly done: (frame: Buffer | null) => void;
  readonly timer: Timer;
}

const SIZE_BYTES = 4;
/** An unused tunnel closes, because it counts towards the other broker's connection limits. */
const IDLE_MS = 5_000;

export class RequestTunnel {
  readonly #clock: MonotonicClock;
  readonly #onClosed: () => void;
  /** In the order of their responses. */
  readonly #exchanges: Exchange[] = [];
  #tunnel: Tunnel | null = null;
  #unread: Buffer = Buffer.alloc(0);
  #idleTimer: Timer | null = null;
  #isClosed = false;

  constructor(clock: MonotonicClock, open: OpenTunnel, onClosed: () => void) {
    this.#clock = clock;
    this.#onClosed = onClosed;
    open((tunnel) => {
      if (tunnel === null) return this.close();
      tunnel.receiver = { onChunk: (chunk) => this.#read(chunk), onClose: () => this.close() };
      if (this.#isClosed) return tunnel.destroy();
      this.#tunnel = tunnel;
      for (const { buffers } of this.#exchanges) tunnel.write(buffers, () => {});
    });
  }

  /** `done` gets null if the tunnel has closed. The request may have taken effect even then. */
  send<Q extends Fields, S extends Fields>(
    { apiVersion, body, clientId, request, response, timeoutMs }: ForwardedRequest<Q, S>,
    done: (response: ValueOf<Message<S>> | null) => void,
  ): void {
    const buffers = encodeRequest(request, apiVersion, { correlationId: 0, clientId }, body);
    const decoded = (frame: Buffer): ValueOf<Message<S>> => {
      const { bodyOffset } = decodeResponseHeader(frame, responseHeaderVersion(response, apiVersion));
      return decode(response, apiVersion, frame, bodyOffset);
    };
    const timer = this.#clock.after(timeoutMs, () => this.close());
    this.#idleTimer?.cancel();
    this.#exchanges.push({ buffers, done: (frame) => done(frame && decoded(frame)), timer });
    this.#tunnel?.write(buffers, () => {});
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#idleTimer?.cancel();
    this.#tunnel?.destroy();
    this.#onClosed();
    for (const { done, timer } of this.#exchanges.splice(0)) {
      timer.cancel();
      done(null);
    }
  }

  #read(chunk: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, chunk]);
    this.#tunnel!.acknowledge();
    while (this.#exchanges.length > 0 && this.#unread.length >= SIZE_BYTES) {
      const end = SIZE_BYTES + this.#unread.readUInt32BE(0);
      if (this.#unread.length < end) return;
      const frame = this.#unread.subarray(SIZE_BYTES, end);
      this.#unread = this.#unread.subarray(end);
      const { done, timer } = this.#exchanges.shift()!;
      timer.cancel();
      if (this.#exchanges.length === 0) this.#idleTimer = this.#clock.after(IDLE_MS, () => this.close());
      done(frame);
    }
  }
}
