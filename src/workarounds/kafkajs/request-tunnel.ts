/** The requests that one client connection forwards to one broker, which serves them as that client's own. */
import {
  decode,
  decodeResponseHeader,
  encodeRequest,
  type Fields,
  type InputOf,
  type Message,
  responseHeaderVersion,
} from '../../../protocol';
import type { Tunnel } from '../../cluster/tunnel';
import type { RequestHeader } from '../../handlers/common/handler';
import type { MonotonicClock, Timer } from '../../host/host';

export interface ForwardedRequest {
  readonly request: Message<Fields>;
  readonly response: Message<Fields>;
  readonly header: Omit<RequestHeader, 'apiKey'>;
  /** Its buffers are lent until the response. */
  readonly body: object;
  /** How long the request allows the broker to wait. */
  readonly waitMs?: number | undefined;
  /** Decides whether there is memory for a response of this size. If not, the tunnel closes. */
  readonly admit?: ((sizeBytes: number, done: (isAdmitted: boolean) => void) => void) | undefined;
}

/** The tunnel has closed before the response. A request that was `lost` may have taken effect. */
export type Failure = 'unsent' | 'lost';

/** Calls `done` from the event loop, with null if the broker cannot be reached. */
export type OpenTunnel = (done: (tunnel: Tunnel | null) => void) => void;

interface Exchange {
  readonly forwarded: ForwardedRequest;
  readonly buffers: readonly Uint8Array[];
  readonly done: (response: object | Failure) => void;
}

const SIZE_BYTES = 4;
const NO_BYTES = Buffer.alloc(0);
/** An unused tunnel closes, because it counts towards the other broker's connection limits. */
const IDLE_MS = 5_000;
/** Beyond the request's own wait. Clients give up after this time by default. */
const RESPONSE_MS_MAX = 30_000;

export class RequestTunnel {
  readonly #clock: MonotonicClock;
  readonly #onClosed: () => void;
  /** In the order of their responses. */
  readonly #exchanges: Exchange[] = [];
  readonly #size = Buffer.alloc(SIZE_BYTES);
  #tunnel: Tunnel | null = null;
  #unread: Buffer = NO_BYTES;
  /** The size or the frame that is being received; null while a frame waits for memory. */
  #receiving: Buffer | null = this.#size;
  #receivedBytes = 0;
  #timer: Timer | null = null;
  /** Of the last response. The other broker starts no request meanwhile. */
  #throttleTimeMs = 0;
  #isClosed = false;

  constructor(clock: MonotonicClock, open: OpenTunnel, onClosed: () => void) {
    this.#clock = clock;
    this.#onClosed = onClosed;
    open((tunnel) => {
      if (tunnel === null) return this.close();
      const onChunk = (chunk: Buffer): void => {
        this.#unread = chunk;
        this.#read();
      };
      tunnel.receiver = { onChunk, onClose: () => this.close() };
      if (this.#isClosed) return tunnel.destroy();
      this.#tunnel = tunnel;
      tunnel.write(
        this.#exchanges.flatMap(({ buffers }) => buffers),
        () => {},
      );
    });
  }

  send(forwarded: ForwardedRequest, done: Exchange['done']): void {
    const { body, header, request } = forwarded;
    const buffers = encodeRequest(request, header.apiVersion, header, body as InputOf<Message<Fields>>);
    if (this.#exchanges.push({ forwarded, buffers, done }) === 1) this.#restartTimer();
    this.#tunnel?.write(buffers, () => {});
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#tunnel?.destroy();
    this.#onClosed();
    for (const { done } of this.#exchanges.splice(0)) done(this.#tunnel === null ? 'unsent' : 'lost');
  }

  /** Only the oldest request is timed, because the others wait for it. */
  #restartTimer(): void {
    const oldest = this.#exchanges[0]?.forwarded;
    const limitMs = oldest
      ? this.#throttleTimeMs + Math.max(0, oldest.waitMs ?? 0) + RESPONSE_MS_MAX
      : IDLE_MS;
    this.#timer?.cancel();
    this.#timer = this.#clock.after(limitMs, () => this.close());
  }

  /** The other broker sends no further chunk until this one is used up. */
  #read(): void {
    while (this.#unread.length > 0) {
      const receiving = this.#receiving;
      if (receiving === null || this.#isClosed) return;
      const sizeBytes = this.#unread.copy(receiving, this.#receivedBytes);
      this.#unread = this.#unread.subarray(sizeBytes);
      this.#receivedBytes += sizeBytes;
      if (this.#receivedBytes < receiving.length) break;
      this.#receivedBytes = 0;
      if (receiving === this.#size) return this.#beginFrame(receiving.readUInt32BE(0));
      this.#endFrame(receiving);
    }
    this.#unread = NO_BYTES;
    this.#tunnel!.acknowledge();
  }

  #beginFrame(sizeBytes: number): void {
    this.#receiving = null;
    const { admit = (_sizeBytes, done) => done(true) } = this.#exchanges[0]!.forwarded;
    admit(sizeBytes, (isAdmitted) => {
      if (!isAdmitted) return this.close();
      this.#receiving = Buffer.allocUnsafe(sizeBytes);
      this.#read();
    });
  }

  #endFrame(frame: Buffer): void {
    this.#receiving = this.#size;
    const { done, forwarded } = this.#exchanges.shift()!;
    const { header, response } = forwarded;
    const { bodyOffset } = decodeResponseHeader(frame, responseHeaderVersion(response, header.apiVersion));
    const body = decode(response, header.apiVersion, frame, bodyOffset) as { throttleTimeMs?: number };
    this.#throttleTimeMs = body.throttleTimeMs ?? 0;
    this.#restartTimer();
    done(body);
  }
}
