/** Finds out whether a response has reached its client, as far as the connection shows it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { loadSocketOptions } from '../host/node/kernel-buffers';
import type { Delivery } from './api';
import { hasProxyHeader } from './host-check';

/** The kernel has no event for an acknowledgement, so it is asked at intervals that grow to this one. */
const POLL_MS_MAX = 50;
/** A client delays the acknowledgement of its last segment. Waiting for that would slow down every client with several connections. */
const DELAYED_ACK = { sizeBytes: 65_536, ms: 200 } as const;

export class Deliveries {
  /** For the last watched response of each connection. */
  readonly #watches = new WeakMap<Socket, { poll(): void; stop(): void }>();
  #kernel: ReturnType<typeof loadSocketOptions> | undefined;

  watch(request: IncomingMessage, response: ServerResponse, listener: (delivery: Delivery) => void): void {
    const onUnfinished = (): void => listener('lost');
    response.once('close', onUnfinished).prependOnceListener('finish', () => {
      // Node also emits this event for a write that the end of the connection has cancelled.
      if (request.socket.destroyed) return;
      response.off('close', onUnfinished);
      this.#watchWritten(request, listener);
    });
  }

  /** A request acknowledges the response before it on its connection, so it need not wait for the next poll. */
  noteRequest(socket: Socket): void {
    this.#watches.get(socket)?.poll();
  }

  #unacknowledgedBytes(socket: Socket): number {
    if (this.#kernel === undefined) this.#kernel = loadSocketOptions();
    // The end of the stream need not be acknowledged.
    return (this.#kernel?.unacknowledgedBytes(socket) ?? 0) - Number(socket.writableEnded);
  }

  #watchWritten({ headers, socket }: IncomingMessage, listener: (delivery: Delivery) => void): void {
    this.#watches.get(socket)?.stop();
    const { bytesRead, destroy } = socket;
    const settled = Promise.withResolvers<void>();
    let isSettled = false;
    let hasArrived = false;
    let delayedBytesMax: number = DELAYED_ACK.sizeBytes;
    let timer: NodeJS.Timeout | undefined;
    const delayEnd = setTimeout(() => (delayedBytesMax = 0), DELAYED_ACK.ms).unref();
    const settle = (): void => {
      isSettled = true;
      clearTimeout(timer);
      clearTimeout(delayEnd);
      settled.resolve();
    };
    const stop = (): void => {
      settle();
      socket.off('end', onEnd).destroy = destroy;
    };
    const poll = (delayMs = 1): void => {
      if (isSettled) return;
      clearTimeout(timer);
      const sizeBytes = this.#unacknowledgedBytes(socket);
      if (sizeBytes <= 0) settle();
      else timer = setTimeout(poll, delayMs, Math.min(2 * delayMs, POLL_MS_MAX)).unref();
      const isThere = sizeBytes <= delayedBytesMax;
      if (hasArrived === isThere) return;
      hasArrived = isThere;
      listener(hasArrived ? 'arrived' : 'overdue');
    };
    const end = (isBroken: boolean): void => {
      // A client that has sent another request had read the response.
      if (!isBroken || socket.bytesRead > bytesRead) return poll();
      stop();
      listener('lost');
    };
    const onEnd = (): void => end(this.#unacknowledgedBytes(socket) > 0);
    this.#watches.set(socket, { poll, stop });
    // The event `close` would be too late: the client's next request can arrive on another connection before it.
    socket.prependListener('end', onEnd);
    // So would `error`: the descriptor is closed by then, and the kernel can no longer be asked.
    socket.destroy = (error) => {
      if (socket.destroyed) return socket;
      poll();
      // A client that closes with unread data resets the connection, but some proxies reset every one that they no longer need.
      end(!hasArrived || (Boolean(error) && !hasProxyHeader(headers)));
      return destroy.call(socket, error);
    };
    // After `Connection: close`, the socket stays until the client closes too. With TLS, the unread alert would cause a reset.
    socket.destroySoon =
      'encrypted' in socket
        ? () => void settled.promise.then(() => socket.end(() => socket.destroy()))
        : () => void socket.end();
    poll();
  }
}
