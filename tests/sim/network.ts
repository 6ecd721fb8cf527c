/**
 * Byte streams between simulated processes and in-memory clients. Order within a stream is kept. Random are:
 * the sizes of reads, the travel time, and whether a reset overtakes bytes sent before it.
 */
import type { Listener, Network, Stream, StreamHandler } from '../../src/host/host';
import type { SeededRandom } from './random';
import type { Lifetime, Scheduler } from './scheduler';

export interface NetworkFaults {
  /** Mean travel time of a piece of a stream. Milliseconds. */
  latencyMs: number;
  /** A fixed time that is added to each travel time. Milliseconds. */
  delayMs: number;
  /** Probability that a write arrives in several reads. */
  fragmentRate: number;
  /** Probability per write that the connection is reset instead. */
  resetRate: number;
}

/** How long a connection attempt waits without an answer, unless the caller sets a time. */
const CONNECT_TIMEOUT_MS = 20_000;
/** Longest time until a sender retransmits after a cut has healed. Milliseconds. */
const RETRANSMISSION_MS_MAX = 400;

/** Bytes a stream takes before its writer must wait: two socket buffers. */
const WINDOW_SIZE_BYTES = 256 * 1024;

const PACKET_SIZE_BYTES = 9_000;

/** One direction between two addresses. All their streams share its queue, which loses nothing. */
export interface LinkShape {
  readonly bytesPerSecond: number;
  /** The travel time after the queue. */
  readonly delayMs: number;
  /** What a stream takes before its writer must wait. The default is the 4 MiB of a socket on Linux. */
  readonly bufferSizeBytes?: number;
}

type ShapedLink = Required<LinkShape> & { busyUntilMs: number };

interface Binding {
  readonly lifetime: Lifetime;
  readonly accept: (stream: Stream) => StreamHandler | null;
}

export class SimulatedNetwork {
  readonly faults: NetworkFaults = { latencyMs: 0.1, delayMs: 0, fragmentRate: 0.2, resetRate: 0 };
  /** How long the machine with this address needs to look up a host, also before each connection. Milliseconds. */
  readonly lookupMs = new Map<string, number>();
  readonly #bindings = new Map<string, Binding>();
  /** Pieces of streams that arrived. */
  deliveries = 0;
  deliveredSizeBytes = 0;
  #portLast = 20_000;
  #streamIdLast = 0;
  readonly #endpoints = new Set<Endpoint>();
  /** `from>to`, by address. */
  readonly #cuts = new Set<string>();
  readonly #rejections = new Set<string>();
  readonly #shapes = new Map<string, ShapedLink>();

  constructor(
    readonly scheduler: Scheduler,
    readonly random: SeededRandom,
  ) {}

  /** The network as one process sees it. `address` is what `0.0.0.0` and `localhost` mean there. */
  of(lifetime: Lifetime, address: string): Network {
    return {
      // No name under .invalid exists (RFC 2606).
      lookup: (name, done) =>
        this.scheduler.after(this.lookupMs.get(address) ?? 0, lifetime, () =>
          done(name.endsWith('.invalid') ? [] : [name]),
        ),
      listen: ({ host, port }, accept, done) => {
        const boundPort = port === 0 ? ++this.#portLast : port;
        const name = `${address}:${boundPort}`;
        this.scheduler.after(0, lifetime, () => {
          if (this.#bindings.get(name)?.lifetime.alive === true) {
            done(Object.assign(new Error(`listen ${name}: EADDRINUSE`), { code: 'EADDRINUSE' }), null);
            return;
          }
          this.#bindings.set(name, { lifetime, accept });
          const listener: Listener = {
            host,
            port: boundPort,
            replaceTls() {},
            close: (closed) => {
              this.#bindings.delete(name);
              this.scheduler.after(0, lifetime, closed);
            },
          };
          done(null, listener);
        });
      },
      connect: ({ host, port, timeoutMs }, handler, done) => {
        const isSelf = host === 'localhost' || host === '';
        this.connect(
          { address: isSelf ? address : host, port, from: address, timeoutMs },
          lifetime,
          handler,
          done,
        );
      },
    };
  }

  /**
   * From now on nothing that `from` sends reaches `to`; the other direction stays open. Connections survive:
   * bytes under way arrive some time after `heal`.
   */
  cut(from: string, to: string): void {
    this.#cuts.add(`${from}>${to}`);
  }

  /** Like a firewall with REJECT: resets the connections that `from` has opened to `to`, and refuses new ones. */
  reject(from: string, to: string): void {
    this.#rejections.add(`${from}>${to}`);
    for (const endpoint of [...this.#endpoints]) {
      const isDialled = this.#bindings.has(`${to}:${endpoint.remotePort}`);
      if (endpoint.localAddress !== from || endpoint.remoteAddress !== to || !isDialled) continue;
      for (const end of [endpoint, endpoint.peer]) this.scheduler.after(0, end.lifetime, () => end.reset());
    }
  }

  /** Whether a cut or a rejection keeps `from` from connecting to `to`. */
  isObstructed(from: string, to: string): boolean {
    return this.isCut(from, to) || this.#rejections.has(`${from}>${to}`);
  }

  /** Limits what `from` sends to `to` from now on; null lifts the limit. */
  shape(from: string, to: string, shape: LinkShape | null): void {
    const busyUntilMs = this.shapeOf(from, to)?.busyUntilMs ?? 0;
    if (shape === null) this.#shapes.delete(`${from}>${to}`);
    else this.#shapes.set(`${from}>${to}`, { bufferSizeBytes: 4 << 20, ...shape, busyUntilMs });
  }

  /** @internal */
  shapeOf(from: string, to: string): ShapedLink | undefined {
    return this.#shapes.size === 0 ? undefined : this.#shapes.get(`${from}>${to}`);
  }

  /** Cuts both directions. */
  block(one: string, other: string): void {
    this.cut(one, other);
    this.cut(other, one);
  }

  /** Ends every cut and rejection, or those from `from` to `to`. */
  heal(from?: string, to?: string): void {
    for (const faults of [this.#cuts, this.#rejections]) {
      if (from === undefined) faults.clear();
      else faults.delete(`${from}>${to}`);
    }
    for (const endpoint of this.#endpoints) {
      if (!this.isCut(endpoint.remoteAddress, endpoint.localAddress)) endpoint.receiveHeld();
    }
  }

  isCut(from: string, to: string): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(`${from}>${to}`);
  }

  /**
   * Opens a stream to `address:port`. `done` gets the client's end, which reads into `handler`, or an
   * ECONNREFUSED or ETIMEDOUT error; never before this call returned.
   */
  connect(
    at: {
      readonly address: string;
      readonly port: number;
      readonly from?: string;
      readonly timeoutMs?: number;
    },
    lifetime: Lifetime,
    handler: StreamHandler,
    done: (error: Error | null, stream: Stream | null) => void,
  ): void {
    const from = at.from ?? '192.0.2.1';
    const fromPort = ++this.#portLast;
    const name = `${at.address}:${at.port}`;
    const fail = (code: string): void =>
      done(Object.assign(new Error(`connect ${name}: ${code}`), { code }), null);
    const timeoutMs = at.timeoutMs ?? CONNECT_TIMEOUT_MS;
    const setupMs = (this.lookupMs.get(from) ?? 0) + this.faults.delayMs;
    if (setupMs > timeoutMs) {
      this.scheduler.after(timeoutMs, lifetime, () => fail('ETIMEDOUT'));
      return;
    }
    this.scheduler.after(setupMs + this.latencyMs(), lifetime, () => {
      if (this.isCut(from, at.address) || this.isCut(at.address, from)) {
        this.scheduler.after(timeoutMs - setupMs, lifetime, () => fail('ETIMEDOUT'));
        return;
      }
      const binding = this.#bindings.get(name);
      if (binding === undefined || !binding.lifetime.alive || this.#rejections.has(`${from}>${at.address}`)) {
        fail('ECONNREFUSED');
        return;
      }
      const client = new Endpoint(this, ++this.#streamIdLast, lifetime, from, fromPort, at.address, at.port);
      const server = new Endpoint(
        this,
        ++this.#streamIdLast,
        binding.lifetime,
        at.address,
        at.port,
        from,
        fromPort,
      );
      client.peer = server;
      server.peer = client;
      client.handler = handler;
      this.#endpoints.add(client).add(server);
      server.handler = binding.accept(server);
      if (server.handler === null) server.destroy();
      done(null, client);
    });
  }

  /** The process of `lifetime` died: its peers see resets. */
  processDied(lifetime: Lifetime): void {
    for (const endpoint of this.#endpoints) {
      if (endpoint.lifetime === lifetime) endpoint.destroy();
    }
  }

  /** Breaks the streams of the chosen addresses. */
  resetFrom(isChosen: (address: string) => boolean): void {
    for (const endpoint of [...this.#endpoints]) {
      if (!isChosen(endpoint.localAddress)) continue;
      for (const end of [endpoint, endpoint.peer]) this.scheduler.after(0, end.lifetime, () => end.reset());
    }
  }

  /** @internal */
  forget(endpoint: Endpoint): void {
    this.#endpoints.delete(endpoint);
  }

  latencyMs(): number {
    return this.faults.delayMs + this.random.exponential(this.faults.latencyMs);
  }
}

interface Write {
  readonly buffers: readonly Uint8Array[];
  /**
   * A copy made at once, or null: copied when the bytes leave. This finds callers that change lent buffers.
   */
  readonly early: Buffer | null;
  readonly written: () => void;
}

const sizeBytesOf = ({ buffers }: Write): number => buffers.reduce((sum, { length }) => sum + length, 0);

export class Endpoint implements Stream {
  readonly peerCertificate = null;
  peer!: Endpoint;
  handler: StreamHandler | null = null;
  #outbox: Write[] = [];
  #isEnding = false;
  #isEndSent = false;
  #isClosed = false;
  #isPaused = false;
  /** Bytes that the peer sent and that were not read here yet. */
  #unreadSizeBytes = 0;
  #inbox: Buffer[] = [];
  #peerEnded = false;
  #lastArrivalMs = 0;
  /** Arrivals that a cut holds back, in order. */
  #held: (() => void)[] = [];

  constructor(
    readonly network: SimulatedNetwork,
    readonly id: number,
    readonly lifetime: Lifetime,
    readonly localAddress: string,
    readonly localPort: number,
    readonly remoteAddress: string,
    readonly remotePort: number,
  ) {}

  write(buffers: readonly Uint8Array[], written: () => void): void {
    const { random, faults } = this.network;
    if (this.#isClosed || this.#isEnding) {
      this.#later(written);
      return;
    }
    this.#outbox.push({ buffers, early: random.chance(0.5) ? Buffer.concat(buffers) : null, written });
    if (faults.resetRate > 0 && random.chance(faults.resetRate)) {
      this.#later(() => this.reset());
      this.peer.#later(() => this.peer.reset());
      return;
    }
    this.#pump();
  }

  pauseReading(): void {
    this.#isPaused = true;
  }

  resumeReading(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#later(() => this.#deliver());
  }

  end(): void {
    if (this.#isEnding || this.#isClosed) return;
    this.#isEnding = true;
    this.#pump();
  }

  endWriting(): void {
    this.end();
  }

  destroy(): void {
    if (this.#isClosed) return;
    this.#later(() => this.#close(null));
    // Bytes sent before may arrive before the reset or be lost with it.
    const { peer } = this;
    const delayMs = this.network.random.chance(0.5) ? 0 : peer.#lastArrivalMs - this.network.scheduler.nowMs;
    this.network.scheduler.after(Math.max(delayMs, this.network.latencyMs()), peer.lifetime, () =>
      peer.#receive(() => peer.reset()),
    );
    this.#isClosed = true;
  }

  /** The cut between the two ends has healed. */
  receiveHeld(): void {
    if (this.#held.length === 0) return;
    const { scheduler, random } = this.network;
    this.#lastArrivalMs = Math.max(
      this.#lastArrivalMs,
      scheduler.nowMs + random.below(RETRANSMISSION_MS_MAX),
    );
    scheduler.at(this.#lastArrivalMs, this.lifetime, () => {
      if (this.network.isCut(this.remoteAddress, this.localAddress)) return;
      for (const arrive of this.#held.splice(0)) arrive();
    });
  }

  #receive(arrive: () => void): void {
    const isCut = this.network.isCut(this.remoteAddress, this.localAddress);
    if (isCut || this.#held.length > 0) this.#held.push(arrive);
    else arrive();
  }

  /** The connection broke. */
  reset(): void {
    this.#close(Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' }));
  }

  #pump(): void {
    const link = this.network.shapeOf(this.localAddress, this.remoteAddress);
    while (
      this.#outbox.length > 0 &&
      this.peer.#unreadSizeBytes < (link?.bufferSizeBytes ?? WINDOW_SIZE_BYTES)
    ) {
      // A larger write cannot complete while the peer does not read.
      if (this.peer.#isPaused && sizeBytesOf(this.#outbox[0]!) > WINDOW_SIZE_BYTES) break;
      const write = this.#outbox.shift()!;
      const bytes = write.early ?? Buffer.concat(write.buffers);
      if (link !== undefined) this.#sendPackets(bytes, link);
      else for (const piece of this.#pieces(bytes)) this.#send(piece);
      this.#later(write.written);
    }
    if (this.#outbox.length > 0 || !this.#isEnding || this.#isEndSent) return;
    this.#isEndSent = true;
    this.#send(null);
  }

  #sendPackets(bytes: Buffer, link: ShapedLink): void {
    const { nowMs } = this.network.scheduler;
    for (let at = 0; at < bytes.length; at += PACKET_SIZE_BYTES) {
      const packet = bytes.subarray(at, at + PACKET_SIZE_BYTES);
      link.busyUntilMs = Math.max(link.busyUntilMs, nowMs) + (1_000 * packet.length) / link.bytesPerSecond;
      this.#send(packet, link.busyUntilMs + link.delayMs);
    }
  }

  #pieces(bytes: Buffer): Buffer[] {
    const { random, faults } = this.network;
    if (bytes.length < 2 || !random.chance(faults.fragmentRate)) return [bytes];
    const cuts = [0, bytes.length];
    for (let count = random.between(1, 4); count > 0; count--) cuts.push(random.between(1, bytes.length - 1));
    cuts.sort((left, right) => left - right);
    return cuts.slice(1).map((cut, at) => bytes.subarray(cuts[at], cut));
  }

  /** Sends a piece, or with null the end of the stream, after everything sent before. */
  #send(piece: Buffer | null, earliestMs = this.network.scheduler.nowMs): void {
    const { peer, network } = this;
    if (piece !== null) peer.#unreadSizeBytes += piece.length;
    peer.#lastArrivalMs = Math.max(peer.#lastArrivalMs, earliestMs + network.latencyMs());
    network.scheduler.at(peer.#lastArrivalMs, peer.lifetime, () =>
      peer.#receive(() => {
        if (peer.#isClosed) return;
        network.deliveries++;
        network.deliveredSizeBytes += piece?.length ?? 0;
        if (piece === null) peer.#peerEnded = true;
        else if (piece.length > 0) {
          network.scheduler.traceBytes(piece);
          peer.#inbox.push(piece);
        }
        peer.#deliver();
      }),
    );
  }

  #deliver(): void {
    while (!this.#isPaused && !this.#isClosed && this.handler !== null) {
      const chunk = this.#inbox[0];
      if (chunk === undefined) break;
      const into = this.handler.readBuffer();
      const sizeBytes = Math.min(into.length, chunk.length);
      if (sizeBytes === chunk.length) {
        into.set(chunk);
        this.#inbox.shift();
      } else {
        into.set(chunk.subarray(0, sizeBytes));
        this.#inbox[0] = chunk.subarray(sizeBytes);
      }
      this.#unreadSizeBytes -= sizeBytes;
      this.handler.onData(sizeBytes);
    }
    this.peer.#pump();
    if (this.#peerEnded && this.#inbox.length === 0 && !this.#isClosed) {
      // As on Node's host: a peer that has finished sending waits for nothing more.
      this.#close(null);
      const { peer } = this;
      const { scheduler } = this.network;
      // The close follows the bytes that are still on their way.
      const atMs = Math.max(peer.#lastArrivalMs, scheduler.nowMs + this.network.latencyMs());
      scheduler.at(atMs, peer.lifetime, () => peer.#close(null));
    }
  }

  #close(error: Error | null): void {
    const { handler } = this;
    this.#isClosed = true;
    this.handler = null;
    this.network.forget(this);
    const unwritten = this.#outbox;
    this.#outbox = [];
    for (const write of unwritten) write.written();
    handler?.onClose(error);
  }

  #later(run: () => void): void {
    this.network.scheduler.after(0, this.lifetime, run);
  }
}
