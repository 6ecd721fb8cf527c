/**
 * Proxies between brokers: each broker reaches each other one through its own port here, and every direction
 * can be cut or slowed separately. Held bytes arrive later, as TCP would retransmit them; a connection that
 * ends on one side ends on both.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';

/** Limit for held bytes of one connection; beyond it the sender has to wait. */
const HELD_SIZE_BYTES_MAX = 4 * 1024 * 1024;

/** The direction from one broker to another. */
export class Direction {
  #isCut = false;
  delayMs = 0;
  readonly #pipes = new Set<Pipe>();

  get isCut(): boolean {
    return this.#isCut;
  }

  set isCut(isCut: boolean) {
    this.#isCut = isCut;
    if (!isCut) for (const pipe of this.#pipes) pipe.move();
  }

  join(from: Socket, to: Socket): void {
    const pipe = new Pipe(this, from, to);
    this.#pipes.add(pipe);
    from.once('close', () => {
      pipe.end();
      this.#pipes.delete(pipe);
    });
  }
}

/** One direction of one connection. */
class Pipe {
  readonly #direction: Direction;
  readonly #from: Socket;
  readonly #to: Socket;
  #held: { readonly chunk: Buffer; readonly dueMs: number }[] = [];
  #heldSizeBytes = 0;
  #timer: NodeJS.Timeout | null = null;
  #isEnding = false;

  constructor(direction: Direction, from: Socket, to: Socket) {
    this.#direction = direction;
    this.#from = from;
    this.#to = to;
    from.on('data', (chunk: Buffer) => {
      this.#held.push({ chunk, dueMs: performance.now() + direction.delayMs });
      this.#heldSizeBytes += chunk.length;
      if (this.#heldSizeBytes > HELD_SIZE_BYTES_MAX) from.pause();
      this.move();
    });
    to.on('drain', () => this.move());
  }

  move(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    while (this.#held.length > 0 && !this.#direction.isCut && !this.#to.writableNeedDrain) {
      const { chunk, dueMs } = this.#held[0]!;
      const waitMs = dueMs - performance.now();
      if (waitMs > 0) {
        this.#timer = setTimeout(() => this.move(), waitMs);
        return;
      }
      this.#held.shift();
      this.#heldSizeBytes -= chunk.length;
      this.#to.write(chunk);
    }
    if (this.#heldSizeBytes <= HELD_SIZE_BYTES_MAX) this.#from.resume();
    if (this.#isEnding && this.#held.length === 0) this.#to.destroySoon();
  }

  /** The sender has closed: its bytes still arrive, and then the end of the stream. */
  end(): void {
    this.#isEnding = true;
    this.move();
  }
}

interface Wire {
  readonly server: Server;
  readonly port: number;
  readonly sockets: Set<Socket>;
}

/** All proxies; brokers are numbered from 1. */
export class Wires {
  readonly #directions = new Map<string, Direction>();
  readonly #wires = new Map<string, Wire>();

  /** @param portOf  The port on which a broker listens for others. */
  constructor(
    readonly nodeIds: readonly number[],
    readonly portOf: (nodeId: number) => number,
    readonly wirePort: (from: number, to: number) => number,
  ) {
    for (const [from, to] of this.pairs()) {
      this.#directions.set(`${from}-${to}`, new Direction());
      const sockets = new Set<Socket>();
      const server = createServer((socket) => this.#carry(from, to, socket, sockets));
      this.#wires.set(`${from}-${to}`, { server, port: wirePort(from, to), sockets });
    }
  }

  *pairs(): Generator<readonly [number, number]> {
    for (const from of this.nodeIds) for (const to of this.nodeIds) if (from !== to) yield [from, to];
  }

  direction(from: number, to: number): Direction {
    return this.#directions.get(`${from}-${to}`)!;
  }

  /** Both directions between this broker and all others. */
  of(nodeId: number): Direction[] {
    const others = this.nodeIds.filter((other) => other !== nodeId);
    return others.flatMap((other) => [this.direction(nodeId, other), this.direction(other, nodeId)]);
  }

  /** Accepts connections to this broker. */
  async open(nodeId: number): Promise<void> {
    await Promise.all(
      this.#to(nodeId).map(
        ({ server, port }) =>
          new Promise<void>((resolve, reject) => {
            if (server.listening) return resolve();
            server.once('error', reject);
            server.listen(port, '127.0.0.1', () => {
              server.off('error', reject);
              resolve();
            });
          }),
      ),
    );
  }

  /** The process is gone: connections to it are refused, as its system would. */
  async close(nodeId: number): Promise<void> {
    await Promise.all(
      this.#to(nodeId).map(
        ({ server, sockets }) =>
          new Promise<void>((resolve) => {
            server.close(() => resolve());
            for (const socket of sockets) socket.destroy();
          }),
      ),
    );
  }

  #to(nodeId: number): Wire[] {
    const others = this.nodeIds.filter((other) => other !== nodeId);
    return others.map((other) => this.#wires.get(`${other}-${nodeId}`)!);
  }

  #carry(from: number, to: number, near: Socket, sockets: Set<Socket>): void {
    const far = connect({ host: '127.0.0.1', port: this.portOf(to) });
    for (const socket of [near, far]) {
      sockets.add(socket);
      socket.setNoDelay(true);
      // The close event that follows is enough.
      socket.on('error', () => {});
      socket.once('close', () => sockets.delete(socket));
    }
    this.direction(from, to).join(near, far);
    this.direction(to, from).join(far, near);
  }
}
