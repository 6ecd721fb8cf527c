/** Adapters between a tunnel and the host's streams: a client's stream at one end, a server's handler at the other. */
import type { Host, Stream, StreamHandler } from '../host/host';
import type { Tunnel } from './tunnel';

/**
 * Connects `stream` to the tunnel in both directions, with backpressure. Returns the handler for the stream.
 *
 * @param buffer  For reads. Relays may share it: they copy what they read.
 */
export function relay(stream: Stream, tunnel: Tunnel, buffer: Buffer): StreamHandler {
  tunnel.receiver = {
    onChunk: (chunk) => stream.write([chunk], () => tunnel.acknowledge()),
    onClose: () => stream.end(),
  };
  return {
    readBuffer: () => buffer,
    onData(sizeBytes) {
      stream.pauseReading();
      tunnel.write([Buffer.from(buffer.subarray(0, sizeBytes))], () => stream.resumeReading());
    },
    onClose: () => tunnel.destroy(),
  };
}

/** Presents the tunnel as a stream without an address. Returns false if `accept` rejects it. */
export function serve(
  tunnel: Tunnel,
  host: Pick<Host, 'endOfTurn'>,
  accept: (stream: Stream) => StreamHandler | null,
): boolean {
  let unread: Buffer | null = null;
  let isPaused = false;
  let isClosed = false;
  const deliver = (): void => {
    while (unread !== null && unread.length > 0 && !isPaused && !isClosed) {
      const sizeBytes = unread.copy(handler!.readBuffer());
      unread = unread.subarray(sizeBytes);
      handler!.onData(sizeBytes);
    }
    if (unread?.length !== 0) return;
    unread = null;
    tunnel.acknowledge();
  };
  const handler = accept({
    id: 0,
    remoteAddress: '',
    remotePort: 0,
    localAddress: '',
    localPort: 0,
    peerCertificate: null,
    write: (buffers, written) => tunnel.write(buffers, written),
    pauseReading() {
      isPaused = true;
    },
    resumeReading() {
      isPaused = false;
      host.endOfTurn(deliver);
    },
    end: () => tunnel.end(),
    destroy() {
      isClosed = true;
      tunnel.destroy();
    },
  });
  if (handler === null) return false;
  tunnel.receiver = {
    onChunk(chunk) {
      unread = chunk;
      deliver();
    },
    onClose() {
      isClosed = true;
      handler.onClose(null);
    },
  };
  return true;
}
