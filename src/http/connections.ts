/**
 * Bounds the connections of a port without refusing a new one, which may be a probe. At the limit, the address with the
 * most idle connections loses the one that has been idle for longest. The limit on requests ensures that some are idle.
 */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { withSocketOptions } from '../host/node/socket-options';

/** Node parses pipelined requests as fast as they arrive. */
const PIPELINED_REQUESTS_MAX = 128;
/** A connection may have this many, whatever the others have. */
const PIPELINED_REQUESTS_MIN = 2;

interface Connection {
  readonly key: string;
  readonly socket: Socket;
  readonly address: string;
  activeCount: number;
  pipelinedCount: number;
}

/** The same for a TLS socket and the TCP socket below it. */
const keyOf = (socket: Socket): string =>
  `${socket.localAddress} ${socket.remoteAddress} ${socket.remotePort}`;

export class Connections {
  readonly #all = new Map<string, Connection>();
  /** By address, longest idle first. */
  readonly #idle = new Map<string, Set<Connection>>();
  #pipelinedCount = 0;

  constructor(private readonly countMax: () => number) {}

  get count(): number {
    return this.#all.size;
  }

  watch(server: Server): void {
    server.prependListener('connection', (socket: Socket) => this.#add(withSocketOptions(socket)));
    server.prependListener('request', (request, response) => {
      if (response.socket === null) this.#addPipelined(request, response);
    });
  }

  /** Keeps the connection open until the response has been sent. */
  protect({ socket }: IncomingMessage, response: ServerResponse): void {
    const connection = this.#all.get(keyOf(socket));
    if (connection === undefined) return;
    connection.activeCount++;
    this.#setIdle(connection, false);
    response.once('close', () =>
      this.#setIdle(connection, --connection.activeCount === 0 && !connection.socket.destroyed),
    );
  }

  #add(socket: Socket): void {
    const address = socket.remoteAddress;
    if (address === undefined) return void socket.destroy();
    const connection = { key: keyOf(socket), socket, address, activeCount: 0, pipelinedCount: 0 };
    const previous = this.#all.get(connection.key);
    if (previous !== undefined) this.#close(previous);
    const hasRoom = this.#all.size < this.countMax();
    this.#all.set(connection.key, connection);
    this.#setIdle(connection, true);
    socket.once('close', () => this.#close(connection));
    if (hasRoom) return;
    const [oldest] = [...this.#idle.values()].reduce((most, one) => (one.size > most.size ? one : most));
    this.#close(oldest!);
  }

  #addPipelined({ socket }: IncomingMessage, response: ServerResponse): void {
    const connection = this.#all.get(keyOf(socket));
    if (connection === undefined) return;
    const countMax =
      ++this.#pipelinedCount > this.countMax() ? PIPELINED_REQUESTS_MIN : PIPELINED_REQUESTS_MAX;
    if (++connection.pipelinedCount > countMax) this.#close(connection);
    response.once('socket', () => {
      if (connection.pipelinedCount === 0) return;
      connection.pipelinedCount--;
      this.#pipelinedCount--;
    });
  }

  #close(connection: Connection): void {
    if (this.#all.get(connection.key) !== connection) return;
    this.#all.delete(connection.key);
    this.#setIdle(connection, false);
    this.#pipelinedCount -= connection.pipelinedCount;
    connection.pipelinedCount = 0;
    connection.socket.destroy();
  }

  #setIdle(connection: Connection, isIdle: boolean): void {
    const { address } = connection;
    const idle = this.#idle.get(address);
    if (isIdle) this.#idle.set(address, (idle ?? new Set<Connection>()).add(connection));
    else if (idle?.delete(connection) && idle.size === 0) this.#idle.delete(address);
  }
}
