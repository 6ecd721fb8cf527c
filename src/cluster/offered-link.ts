/**
 * A connection that this node opens for a peer that will not dial it. The peer responds to the offer with its own
 * hello, and from then on uses the connection as if it had dialled.
 */
import type { Network, Stream, StreamHandler } from '../host/host';
import { encodeHello, type Hello } from './hello';

const HELLO_SIZE_BYTES_MAX = 4 * 1024;

export interface OfferedLinkOptions {
  readonly connect: Network['connect'];
  readonly at: Parameters<Network['connect']>[0];
  readonly hello: Hello;
  /** See `PeerLinks.accept`. */
  accept(stream: Stream, hello: Buffer): StreamHandler;
}

export class OfferedLink implements StreamHandler {
  readonly #accept: OfferedLinkOptions['accept'];
  readonly #buffer = Buffer.alloc(HELLO_SIZE_BYTES_MAX);
  #sizeBytes = 0;
  #stream: Stream | null = null;
  #successor: StreamHandler | null = null;
  #isWithdrawn = false;

  constructor({ accept, at, connect, hello }: OfferedLinkOptions) {
    this.#accept = accept;
    // A failure needs no handling: without this link the peer stays silent, and the contact starts again.
    connect(at, this, (_error, stream) => {
      this.#stream = stream;
      if (this.#isWithdrawn) stream?.destroy();
      else stream?.write([encodeHello({ ...hello, isOffer: true })], () => {});
    });
  }

  /** Closes the connection unless the peer has taken it. */
  withdraw(): void {
    if (this.#successor !== null) return;
    this.#isWithdrawn = true;
    this.#stream?.destroy();
  }

  readBuffer(): Uint8Array {
    return this.#successor?.readBuffer() ?? this.#buffer.subarray(this.#sizeBytes);
  }

  onData(sizeBytes: number): void {
    if (this.#successor !== null) return this.#successor.onData(sizeBytes);
    this.#sizeBytes += sizeBytes;
    if (this.#sizeBytes < 4 || this.#isWithdrawn) return;
    const end = 4 + this.#buffer.readInt32BE(0);
    if (end < this.#sizeBytes || end > this.#buffer.length) this.withdraw();
    else if (end === this.#sizeBytes)
      this.#successor = this.#accept(this.#stream!, this.#buffer.subarray(4, end));
  }

  onClose(error: Error | null): void {
    this.#successor?.onClose(error);
  }
}
