/** A client's connection to the broker in the same process, without the network. */
import { Duplex } from 'node:stream';
import type { Stream, StreamHandler } from '../host/host';
import { BrokerConnectionError } from './errors';

/** The broker takes the client's address from the caller's identity, not from the stream. */
const noAddress = { remoteAddress: '', remotePort: 0, localAddress: '', localPort: 0 };

export class InProcessSocket extends Duplex {
  #handler: StreamHandler | null = null;
  /** Bytes that the client has written and the broker has not read. */
  #unread: Buffer = Buffer.alloc(0);
  #onConsumed: ((error?: Error) => void) | null = null;
  #isPaused = false;
  #isEnded = false;
  #takesTurns = false;

  #defer: (run: () => void) => unknown = (run) => setImmediate(run);
  #allocate: (sizeBytes: number) => Buffer = Buffer.allocUnsafe;

  /**
   * @param connect  Hands the stream to a broker. null: the broker rejects it.
   * @param defer  Runs a function in a later turn of the event loop.
   * @param allocate  Provides the memory for what the broker sends.
   */
  static async open(
    connect: (stream: Stream) => Promise<StreamHandler> | StreamHandler | null,
    defer?: (run: () => void) => void,
    allocate?: (sizeBytes: number) => Buffer,
  ): Promise<InProcessSocket> {
    const socket = new InProcessSocket();
    if (defer !== undefined) socket.#defer = defer;
    if (allocate !== undefined) socket.#allocate = allocate;
    socket.#handler = await connect(socket.#brokerSide());
    if (socket.#handler !== null && !socket.destroyed) return socket;
    socket.#handler?.onClose(null);
    throw new BrokerConnectionError('CLOSED', 'the broker closed the connection');
  }

  #brokerSide(): Stream {
    return {
      id: 0,
      peerCertificate: null,
      ...noAddress,
      write: (buffers, written) => {
        // Copied, because the broker reuses the buffers after `written`.
        if (!this.#isEnded) this.push(this.#joined(buffers));
        this.#defer(written);
      },
      pauseReading: () => {
        this.#isPaused = true;
      },
      resumeReading: () => {
        this.#isPaused = false;
        // Like a socket, never calls the handler from within one of its own calls.
        this.#defer(() => this.#deliver());
      },
      end: () => {
        this.#isEnded = true;
        this.once('end', () => this.destroy()).push(null);
      },
      destroy: () => void this.destroy(),
    };
  }

  #joined(buffers: readonly Uint8Array[]): Buffer {
    const all = this.#allocate(buffers.reduce((sum, { length }) => sum + length, 0));
    let at = 0;
    for (const buffer of buffers) {
      all.set(buffer, at);
      at += buffer.length;
    }
    return all;
  }

  /**
   * Gives each further request a turn of the event loop, as a network would. Otherwise a series of requests to which
   * the broker responds at once is a single stall.
   */
  takeTurns(): this {
    this.#takesTurns = true;
    return this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  override _read(): void {}

  /** Joins the parts of a request, each of which would otherwise cost a round trip to another broker. */
  override _writev(chunks: { chunk: Buffer }[], onConsumed: (error?: Error) => void): void {
    this.#unread = chunks.length === 1 ? chunks[0]!.chunk : Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.#onConsumed = onConsumed;
    if (this.#takesTurns) this.#defer(() => this.#deliver());
    else this.#deliver();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#handler?.onClose(error);
    this.#deliver();
    done(error);
  }

  #deliver(): void {
    while (!this.#isPaused && !this.destroyed && this.#unread.length > 0) {
      const sizeBytes = this.#unread.copy(this.#handler!.readBuffer());
      this.#unread = this.#unread.subarray(sizeBytes);
      this.#handler!.onData(sizeBytes);
    }
    // A write is pending while the broker pauses, so that `destroySoon` does not drop bytes that it still forwards.
    if (this.#isPaused && !this.destroyed) return;
    const onConsumed = this.#onConsumed;
    this.#onConsumed = null;
    onConsumed?.(this.destroyed ? new Error('the broker closed the connection') : undefined);
  }
}
