/** A client's socket on the host's network. It reads each large response into one buffer of its own. */
import { addressText } from '../../../../protocol';
import type { Address, ClientSocket } from '../../../client/connection';
import { BrokerConnectionError } from '../../../client/errors';
import type { Network, Stream, StreamHandler, TlsSettings } from '../../../host/host';

const PREFIX_BYTES = 4;
const CHUNK_SIZE_BYTES = 16 * 1024;
/** A larger size is not trusted with memory before its bytes arrive. */
const FRAME_SIZE_BYTES_MAX = 32 << 20;

interface Listeners {
  data?: (chunk: Buffer) => void;
  error?: (error: Error) => void;
  close?: () => void;
}

/** The message of an OpenSSL error has addresses and source lines around its `reason`. */
const reasonOf = ({
  code,
  library,
  message,
  reason,
}: NodeJS.ErrnoException & { library?: string; reason?: string }) =>
  library !== undefined && reason !== undefined ? `TLS failed: ${reason}` : message || code;

export class HostSocket implements ClientSocket, StreamHandler {
  readonly #listeners: Listeners = {};
  readonly #chunk = Buffer.allocUnsafeSlow(CHUNK_SIZE_BYTES);
  #stream: Stream | null = null;
  /** The response that is being read, and how much of it has arrived. */
  #frame: Buffer | null = null;
  #filledBytes = 0;
  /** False once a read has not ended with a response: the connection then joins the chunks itself. */
  #isAligned = true;
  #parts: Uint8Array[] = [];

  /** @throws BrokerConnectionError */
  static open(
    network: Network,
    at: Address,
    tls: TlsSettings | null,
    timeoutMs: number,
  ): Promise<HostSocket> {
    const socket = new HostSocket();
    return new Promise((resolve, reject) => {
      network.connect({ host: at.host, port: at.port, timeoutMs, tls }, socket, (error, stream) => {
        socket.#stream = stream;
        if (error === null) resolve(socket);
        else {
          reject(
            new BrokerConnectionError('UNREACHABLE', `Cannot reach ${addressText(at)}: ${reasonOf(error)}`),
          );
        }
      });
    });
  }

  on<Event extends keyof Listeners>(event: Event, listener: Listeners[Event]): void {
    this.#listeners[event] = listener;
  }

  cork(): void {}

  /** The last part of a request comes with a callback. */
  write(part: Uint8Array, written?: () => void): void {
    this.#parts.push(part);
    if (written !== undefined) this.#stream?.write(this.#parts.splice(0), written);
  }

  uncork(): void {}

  destroySoon(): void {
    this.destroy();
  }

  destroy(): void {
    this.#stream?.destroy();
    this.#stream = null;
  }

  readBuffer(): Uint8Array {
    return this.#frame?.subarray(this.#filledBytes) ?? this.#chunk;
  }

  onData(sizeBytes: number): void {
    if (this.#frame === null) {
      const canTell = this.#isAligned && sizeBytes >= PREFIX_BYTES;
      const frameBytes = canTell ? PREFIX_BYTES + this.#chunk.readUInt32BE(0) : 0;
      this.#isAligned = frameBytes >= sizeBytes && frameBytes <= FRAME_SIZE_BYTES_MAX;
      this.#frame = Buffer.allocUnsafe(this.#isAligned ? frameBytes : sizeBytes);
      this.#chunk.copy(this.#frame, 0, 0, sizeBytes);
    }
    const frame = this.#frame;
    this.#filledBytes += sizeBytes;
    if (this.#filledBytes < frame.length) return;
    this.#frame = null;
    this.#filledBytes = 0;
    this.#listeners.data?.(frame);
  }

  onClose(error: Error | null): void {
    this.#stream = null;
    if (error === null) this.#listeners.close?.();
    else this.#listeners.error?.(new Error(reasonOf(error)));
  }
}
