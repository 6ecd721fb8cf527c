/** A clock for tests in which a client waits out its pauses and timeouts against a server in the same process. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

/** Both ends of the connections that this process opens to itself. */
class Loopback {
  readonly #clients = new Set<Socket>();
  /** By the port of the client. */
  readonly #accepted = new Map<number | undefined, Socket>();
  #readSizeBytes = 0;

  readonly onConnect = (message: unknown): void => {
    this.#clients.add((message as { socket: Socket }).socket);
  };

  readonly onAccept = (message: unknown): void => {
    const { socket } = message as { socket: Socket };
    this.#accepted.set(socket.remotePort, socket);
  };

  /** Whether a connection, bytes or a close are under way, and nothing has arrived since the last call. */
  waitsForKernel(): boolean {
    const before = this.#readSizeBytes;
    let isUnderWay = false;
    this.#readSizeBytes = 0;
    for (const client of this.#clients) {
      if (client.destroyed) {
        this.#clients.delete(client);
        continue;
      }
      const server = client.connecting ? undefined : this.#accepted.get(client.localPort);
      const readSizeBytes = client.bytesRead + (server?.bytesRead ?? 0);
      this.#readSizeBytes += readSizeBytes;
      isUnderWay ||=
        server === undefined || server.destroyed || readSizeBytes < client.bytesWritten + server.bytesWritten;
    }
    return isUnderWay && this.#readSizeBytes === before;
  }
}

/**
 * For the enclosing file or `describe`, each turn of the event loop advances timeouts and `performance.now` by a
 * millisecond. The clock stands still while the kernel carries bytes, so a busy machine causes no timeout.
 *
 * It does not wait for files, threads or other processes. `waitUntil` needs `intervalMs: 0` to keep up with it.
 */
export function useFastClock(): void {
  const loopback = new Loopback();
  let next: NodeJS.Immediate;
  const turn = (): void => {
    next = setImmediate(turn);
    if (!loopback.waitsForKernel()) jest.advanceTimersByTime(1);
  };
  beforeAll(() => {
    jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate', 'clearImmediate'] });
    subscribe('net.client.socket', loopback.onConnect);
    subscribe('net.server.socket', loopback.onAccept);
    turn();
  });
  afterAll(() => {
    clearImmediate(next);
    unsubscribe('net.client.socket', loopback.onConnect);
    unsubscribe('net.server.socket', loopback.onAccept);
    jest.useRealTimers();
  });
}
