/** A connection between a client and the broker of the same process, without the network. */
import { Duplex } from 'node:stream';
import type { Stream, StreamHandler } from '../host/host';

const address = { remoteAddress: '127.0.0.1', remotePort: 0, localAddress: '127.0.0.1', localPort: 0 };

export class InsideSocket extends Duplex {
  readonly #broker: StreamHandler;
  /** What the client has written and the broker has not read. */
  #unread: Buffer = Buffer.alloc(0);
  #taken: (() => void) | null = null;
  #isPaused = false;

  constructor(connect: (stream: Stream) => StreamHandler) {
    super();
    this.#broker = connect({
      id: 0,
      peerCertificate: null,
      ...address,
      write: (buffers, written) => {
        // The buffers are lent until they are written.
        this.push(Buffer.concat(buffers));
        setImmediate(written);
      },
      pauseReading: () => {
        this.#isPaused = true;
      },
      resumeReading: () => {
        this.#isPaused = false;
        this.#deliver();
      },
      end: () => void this.push(null),
      destroy: () => void this.destroy(),
    });
  }

  setNoDelay(): void {}

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, taken: () => void): void {
    this.#unread = chunk;
    this.#taken = taken;
    this.#deliver();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#broker.onClose(error);
    done(error);
  }

  #deliver(): void {
    while (!this.#isPaused && this.#unread.length > 0) {
      const into = this.#broker.readBuffer();
      const part = this.#unread.subarray(0, into.length);
      into.set(part);
      this.#unread = this.#unread.subarray(part.length);
      this.#broker.onData(part.length);
    }
    if (this.#unread.length > 0) return;
    const taken = this.#taken;
    this.#taken = null;
    taken?.();
  }
}
