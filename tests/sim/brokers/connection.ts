/**
 * One connection of a simulated client: real frames over the simulated network,
 * answers in the order of the requests.
 */
import {
  decode,
  decodeResponseHeader,
  encodeRequest,
  type Fields,
  type InputOf,
  type Message,
  responseHeaderVersion,
  type ValueOf,
} from '../../../protocol';
import type { Stream, StreamHandler, Timer } from '../../../src/host/host';
import type { World } from '../host';
import { Lifetime } from '../scheduler';
import { check } from '../violation';

/** The outcome of the request is unknown. */
export class LostError extends Error {
  override readonly name = 'LostError';
}

export interface Exchange<Request extends Fields, Response extends Fields> {
  readonly request: Message<Request>;
  readonly response: Message<Response>;
}

interface Query {
  readonly correlationId: number;
  readonly take: (frame: Buffer) => void;
  readonly lose: () => void;
}

const READ_MEMORY_BYTES = 16 * 1024;
const NO_BYTES = Buffer.alloc(0);

export class SimulatedConnection implements StreamHandler {
  readonly #world: World;
  readonly #lifetime = new Lifetime();
  readonly #clientId: string;
  readonly #memory = Buffer.allocUnsafe(READ_MEMORY_BYTES);
  readonly #requests: Query[] = [];
  #stream: Stream | null = null;
  /** What is still to happen to the stream, while a request is held back. */
  #held: (() => void)[] | null = null;
  #received = NO_BYTES;
  #correlationId = 0;
  #isClosed = false;

  private constructor(
    world: World,
    clientId: string,
    readonly address: string,
  ) {
    this.#world = world;
    this.#clientId = clientId;
  }

  /** @throws LostError  Refused, or no answer within `timeoutMs`. */
  static open(
    world: World,
    clientId: string,
    at: { readonly address: string; readonly port: number; readonly from: string },
    timeoutMs: number,
  ): Promise<SimulatedConnection> {
    const connection = new SimulatedConnection(world, clientId, at.address);
    return new Promise((resolve, reject) => {
      const timeout = world.scheduler.after(timeoutMs, connection.#lifetime, () => {
        connection.close();
        reject(new LostError('connect: timed out'));
      });
      world.network.connect(at, connection.#lifetime, connection, (error, stream) => {
        timeout.cancel();
        connection.#stream = stream;
        if (error === null) resolve(connection);
        else reject(new LostError(error.message));
      });
    });
  }

  get isOpen(): boolean {
    return !this.#isClosed;
  }

  /**
   * Sends a request; several may be in flight. After `timeoutMs` without an answer the connection is
   * closed, as Kafka's clients do.
   *
   * @throws LostError
   */
  request<Request extends Fields, Response extends Fields>(
    { request, response }: Exchange<Request, Response>,
    version: number,
    body: InputOf<Message<Request>>,
    timeoutMs: number,
  ): Promise<ValueOf<Message<Response>>> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) {
        reject(new LostError(`${request.name}: not sent`));
        return;
      }
      let timeout: Timer | null = null;
      const query: Query = {
        correlationId: this.#send(request, version, body),
        take: (frame) => {
          timeout?.cancel();
          const { bodyOffset } = decodeResponseHeader(frame, responseHeaderVersion(response, version));
          resolve(decode(response, version, frame, bodyOffset));
        },
        lose: () => {
          timeout?.cancel();
          reject(new LostError(`${request.name}: no answer`));
        },
      };
      this.#requests.push(query);
      timeout = this.#world.scheduler.after(timeoutMs, this.#lifetime, () => this.close());
    });
  }

  /** Sends a request that has no answer. */
  tell<Request extends Fields>(
    request: Message<Request>,
    version: number,
    body: InputOf<Message<Request>>,
  ): void {
    if (!this.#isClosed) this.#send(request, version, body);
  }

  /** If `hold` takes the next request, that and all later ones arrive late, even after this end has closed. */
  maybeHold(name: string, hold: (name: string, release: () => void) => boolean): void {
    const held: (() => void)[] = [];
    const release = (): void => {
      this.#held = null;
      for (const step of held) step();
    };
    if (this.#held === null && !this.#isClosed && hold(name, release)) this.#held = held;
  }

  close(): void {
    if (this.#isClosed) return;
    if (this.#held === null) this.#stream?.destroy();
    else this.#held.push(() => this.#stream!.destroy());
    this.#end();
  }

  readBuffer(): Uint8Array {
    return this.#memory;
  }

  onData(sizeBytes: number): void {
    if (this.#isClosed) return;
    const pendingSizeBytes = this.#received.length;
    // Callers keep the answers, so they are never in the memory that is read into.
    const received = Buffer.allocUnsafe(pendingSizeBytes + sizeBytes);
    if (pendingSizeBytes > 0) received.set(this.#received);
    this.#memory.copy(received, pendingSizeBytes, 0, sizeBytes);
    this.#received = received;
    while (this.#received.length >= 4) {
      const end = 4 + this.#received.readInt32BE(0);
      if (this.#received.length < end) return;
      const frame = this.#received.subarray(4, end);
      this.#received = end === this.#received.length ? NO_BYTES : this.#received.subarray(end);
      const request = this.#requests.shift();
      const correlationId = frame.readInt32BE(0);
      check(
        request?.correlationId === correlationId,
        () => `answer ${correlationId} came where ${request?.correlationId ?? 'none'} was due`,
      );
      request!.take(frame);
    }
  }

  onClose(): void {
    this.#end();
  }

  #send<Request extends Fields>(
    request: Message<Request>,
    version: number,
    body: InputOf<Message<Request>>,
  ): number {
    const header = { correlationId: ++this.#correlationId, clientId: this.#clientId };
    const buffers = encodeRequest(request, version, header, body);
    if (this.#held === null) this.#stream!.write(buffers, () => {});
    else this.#held.push(() => this.#stream!.write(buffers, () => {}));
    return header.correlationId;
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const request of this.#requests.splice(0)) request.lose();
    this.#lifetime.end();
  }
}
