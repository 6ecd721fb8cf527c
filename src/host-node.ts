/**
 * The production host: Node's timers, sockets and random numbers. Only this file, disk-node.ts and main.ts
 * use them.
 */
import { randomBytes } from 'node:crypto';
import { lookup } from 'node:dns';
import { type AddressInfo, createServer, type Server, Socket, type SocketConstructorOpts } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { nodeCodecs } from '../protocol/batch';
import type { Disk } from '../storage';
import type {
  Host,
  Listener,
  MonotonicClock,
  Network,
  Random,
  Stream,
  StreamHandler,
  Timer,
  TlsSettings,
} from './host';
import { createMixedServer } from './host-node/mixed-server';
import { ownersFiles } from './host-node/owners-files';
import { connectSecurely, createSecureServer, type Handshake } from './host-node/secure-server';
import { web } from './host-node/web';

/** The longest delay of setTimeout. With a longer one Node calls back at once. */
const timeoutMsMax = 2 ** 31 - 1;

/**
 * An idle connection is probed after this time. The peer may have lost power or its network without a word, and
 * firewalls forget connections that are silent for some minutes.
 */
const KEEP_ALIVE_MS = 120_000;

export const monotonicMs = (): number => performance.now();

export function nodeHost(disk: Disk): Host {
  const monotonic = nodeClock();
  return {
    monotonic,
    brokerTime: { nowMs: () => Date.now(), elapsedMs: monotonicMs, after: monotonic.after },
    random: nodeRandom(),
    disk,
    network: nodeNetwork(),
    files: ownersFiles,
    web,
    codecs: nodeCodecs(),
    endOfTurn: (run) => void setImmediate(run),
    afterCall: (run) => process.nextTick(run),
  };
}

function nodeClock(): MonotonicClock {
  return {
    nowMs: monotonicMs,
    after(delayMs, run): Timer {
      if (delayMs <= timeoutMsMax) {
        const timeout = setTimeout(run, delayMs);
        return { cancel: () => clearTimeout(timeout) };
      }
      let timeout: NodeJS.Timeout;
      const wait = (remainingMs: number): void => {
        timeout = setTimeout(
          () => (remainingMs > timeoutMsMax ? wait(remainingMs - timeoutMsMax) : run()),
          Math.min(remainingMs, timeoutMsMax),
        );
      };
      wait(delayMs);
      return { cancel: () => clearTimeout(timeout) };
    },
  };
}

/** Drawn in advance, because one call takes as long for many bytes as for a few. */
const RANDOM_SIZE_BYTES = 4096;

function nodeRandom(): Random {
  let drawn = Buffer.alloc(0);
  return {
    below: (bound) => Math.floor(Math.random() * bound),
    bytes(sizeBytes) {
      if (sizeBytes > RANDOM_SIZE_BYTES) return randomBytes(sizeBytes);
      if (drawn.length < sizeBytes) drawn = randomBytes(RANDOM_SIZE_BYTES);
      const bytes = Buffer.from(drawn.subarray(0, sizeBytes));
      drawn = drawn.subarray(sizeBytes);
      return bytes;
    },
  };
}

function nodeNetwork(): Network {
  let nextStreamId = 1;
  const neighbours: Neighbours = { smallReads: 0 };
  return {
    lookup(name, done) {
      lookup(name, { all: true }, (error, found) => {
        done(error === null ? found.map(({ address }) => canonicalAddress(address)) : []);
      });
    },
    listen({ host, port, tls = null, isTlsOptional = false }, accept, done) {
      const open = (): OpenedServer => {
        if (tls === null) return openServer(accepted);
        return (isTlsOptional ? createMixedServer : createSecureServer)(tls, socketOptions, shakingHands);
      };
      const accepted = (socket: Socket): void => {
        const stream = new NodeStream(nextStreamId++, socket, neighbours);
        const handler = accept(stream);
        if (handler === null) socket.destroy();
        else stream.startAccepted(handler);
      };
      const shakingHands = (socket: Socket): Handshake | null => {
        const stream = new NodeStream(nextStreamId++, socket, neighbours);
        const handler = accept(stream);
        return handler === null ? null : stream.shakeHands(handler);
      };
      const bound = (error: Error | null, servers: readonly OpenedServer[]): void =>
        error === null ? done(null, listenerOf(servers)) : done(error, null);
      if (host === '') {
        bindAll([undefined], port, open, bound);
        return;
      }
      lookup(host, { all: true }, (error, found) => {
        if (error !== null) done(error, null);
        else bindAll([...new Set(found.map(({ address }) => address))], port, open, bound);
      });
    },
    connect({ host, port, timeoutMs, tls = null }, handler, done) {
      const options = { host, port, ...socketOptions };
      const connected = (): void => {
        clearTimeout(late);
        socket.off('error', failed);
        const stream = new NodeStream(nextStreamId++, socket, neighbours);
        if (tls === null) stream.start(handler);
        else stream.startSecured(socket, handler);
        done(null, stream);
      };
      const failed = (error: Error): void => {
        clearTimeout(late);
        socket.destroy();
        done(error, null);
      };
      const late = setTimeout(() => {
        socket.off('error', failed);
        socket.on('error', () => {});
        failed(Object.assign(new Error(`connect ETIMEDOUT ${host}:${port}`), { code: 'ETIMEDOUT' }));
      }, timeoutMs);
      const socket =
        tls === null
          ? new Socket(readInto(handler, () => neighbours.smallReads++)).connect(options, connected)
          : connectSecurely(tls, options, connected);
      socket.once('error', failed);
    },
  };
}

const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS } as const;

interface OpenedServer {
  readonly server: Server;
  /** null without TLS. */
  readonly replace: ((settings: TlsSettings) => void) | null;
}

/** Its sockets are paused, so that no data is read before the stream has the handler's buffer. */
function openServer(onSocket: (socket: Socket) => void): OpenedServer {
  const server = createServer({ pauseOnConnect: true, ...socketOptions });
  server.on('connection', onSocket);
  return { server, replace: null };
}

function listenerOf(servers: readonly OpenedServer[]): Listener {
  const { address, port } = servers[0]!.server.address() as AddressInfo;
  return {
    host: address,
    port,
    replaceTls: (settings) => {
      for (const { replace } of servers) replace?.(settings);
    },
    // The callback of `close` would never come: it waits for the accepted sockets, whose handles were
    // moved to others.
    close: (closed) => {
      for (const { server } of servers) server.close();
      setImmediate(closed);
    },
  };
}

/** Attempts to find a free port that all addresses have in common. */
const PORT_ATTEMPTS = 5;

type Bound = (error: Error | null, servers: readonly OpenedServer[]) => void;

/**
 * Binds the same port at each address, or none. An address that this machine lacks is left out if it has
 * another one: `localhost` may be `::1` in a container without IPv6.
 *
 * @param addresses  undefined for all of the machine.
 */
function bindAll(
  addresses: readonly (string | undefined)[],
  port: number,
  open: () => OpenedServer,
  done: Bound,
  attempt = 1,
): void {
  const servers: OpenedServer[] = [];
  let missing: Error | null = null;
  const bindFrom = (at: number): void => {
    if (at === addresses.length) {
      done(servers.length === 0 ? missing : null, servers);
      return;
    }
    const common = servers.length === 0 ? port : (servers[0]!.server.address() as AddressInfo).port;
    bind(addresses[at], common, open, (error, server) => {
      if (server !== null) servers.push(server);
      else if (/^(EADDRNOTAVAIL|EAFNOSUPPORT)$/.test(error!.code ?? '')) missing = error;
      else {
        for (const { server: other } of servers) other.close();
        const isOtherPortFree = port === 0 && error!.code === 'EADDRINUSE' && attempt < PORT_ATTEMPTS;
        if (isOtherPortFree) bindAll(addresses, port, open, done, attempt + 1);
        else done(error, []);
        return;
      }
      bindFrom(at + 1);
    });
  };
  bindFrom(0);
}

function bind(
  host: string | undefined,
  port: number,
  open: () => OpenedServer,
  done: (error: NodeJS.ErrnoException | null, server: OpenedServer | null) => void,
): void {
  let opened: OpenedServer;
  try {
    opened = open();
  } catch (error) {
    // A key that does not belong to its certificate, for instance.
    done(error as Error, null);
    return;
  }
  const { server } = opened;
  const failed = (error: Error): void => done(error, null);
  server.once('error', failed);
  server.listen({ ...(host === undefined ? {} : { host }), port, backlog: 1024 }, () => {
    server.off('error', failed);
    // A later accept error (EMFILE) affects only one new connection; the listener stays open.
    server.on('error', () => {});
    done(null, opened);
  });
}

/** Options for a socket that reads into the handler's buffers. Node takes them only in the constructor. */
function readInto(handler: StreamHandler, heard: (sizeBytes: number) => void): SocketConstructorOpts {
  return {
    onread: {
      buffer: () => handler.readBuffer(),
      callback: (sizeBytes: number): boolean => {
        heard(sizeBytes);
        handler.onData(sizeBytes);
        return true;
      },
    },
  } as unknown as SocketConstructorOpts;
}

/**
 * Bytes that one stream writes per turn of the event loop while other streams have small requests. The kernel
 * copies them at once, and on the same machine also does the receiver's work: writing 4 MB to a client that
 * reads old records would delay all others by more than a millisecond.
 */
const TURN_SIZE_BYTES = 262_144;
/** Smaller writes are not split: a batch of 256 KiB with its header is written at once. */
const LARGE_SIZE_BYTES = 2 * TURN_SIZE_BYTES;

/**
 * A client's stream is not read for the rest of a turn after so many bytes. Node would read on, up to 32 times, as
 * long as more is there, while completed writes of the disk and other clients wait.
 */
const READ_SIZE_BYTES_MAX = 1 << 20;

/** Shared by all streams of one network. */
interface Neighbours {
  /** Number of reads from streams whose last write was not large. */
  smallReads: number;
}

/** A write that takes several turns, or waits behind such a write. */
interface Unwritten {
  readonly buffers: readonly Uint8Array[];
  readonly written: () => void;
  /** Index of the first unwritten buffer, and how many of its bytes are written. */
  next: number;
  skipped: number;
}

class NodeStream implements Stream {
  readonly id: number;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  peerCertificate: Buffer | null = null;
  hasTls = false;
  #socket: Socket;
  /** During a TLS handshake: whether it is to be read afterwards. */
  #readsAfterHandshake: boolean | null = null;
  #closeError: Error | null = null;
  /** Oldest first; one piece is written per turn. */
  readonly #unwritten: Unwritten[] = [];
  /** `end` was called; the socket closes after the unwritten data. */
  #isEnding = false;
  readonly #neighbours: Neighbours;
  /** The last write was large. */
  #isBulk = false;
  /** `smallReads` at the last large write. */
  #knownSmallReads: number;
  /** Since reading last gave way to other events. */
  #readSizeBytes = 0;
  /** By the handler. */
  #isPaused = false;

  constructor(id: number, socket: Socket, neighbours: Neighbours) {
    this.#neighbours = neighbours;
    this.#knownSmallReads = neighbours.smallReads;
    this.id = id;
    this.#socket = socket;
    this.remoteAddress = plainAddress(socket.remoteAddress);
    this.remotePort = socket.remotePort ?? 0;
    this.localAddress = plainAddress(socket.localAddress);
    this.localPort = socket.localPort ?? 0;
  }

  startAccepted(handler: StreamHandler): void {
    const handle = (this.#socket as unknown as { readonly _handle?: unknown })._handle;
    // Moves the accepted handle into a new socket that reads into the handler's buffers. If Node has no such
    // handle, the data is copied instead.
    if (handle !== undefined && handle !== null) {
      this.#socket = new Socket({ handle, ...readInto(handler, this.#read) } as SocketConstructorOpts);
      this.#socket.setNoDelay(true);
    } else {
      const socket = this.#socket;
      socket.on('data', (chunk) => deliver(socket, handler, chunk));
    }
    this.start(handler);
  }

  shakeHands(handler: StreamHandler): Handshake {
    this.#readsAfterHandshake = true;
    return {
      done: (socket) => {
        const isRead = this.#readsAfterHandshake;
        this.#readsAfterHandshake = null;
        this.startSecured(socket, handler);
        if (isRead === false) socket.pause();
      },
      failed: (error) => handler.onClose(error),
    };
  }

  /** @param socket  Without TLS where that is optional. */
  startSecured(socket: TLSSocket | Socket, handler: StreamHandler): void {
    this.#socket = socket;
    if ('getPeerX509Certificate' in socket) {
      this.hasTls = true;
      this.peerCertificate = socket.getPeerX509Certificate()?.raw ?? null;
    }
    socket.on('data', (chunk) => {
      this.#heard();
      deliver(socket, handler, chunk);
    });
    this.start(handler);
  }

  /** The socket must already read into the handler's buffers. */
  start(handler: StreamHandler): void {
    this.#socket.on('error', (error) => {
      this.#closeError = error;
    });
    // A client that has stopped sending does not need the answers that it waits for.
    this.#socket.on('end', () => this.#socket.destroy());
    this.#socket.on('close', () => handler.onClose(this.#closeError));
    this.#socket.resume();
  }

  write(buffers: readonly Uint8Array[], written: () => void): void {
    let sizeBytes = 0;
    for (const buffer of buffers) sizeBytes += buffer.length;
    this.#isBulk = sizeBytes > LARGE_SIZE_BYTES;
    const fitsTurn = !this.#isBulk || this.#isAmongBulk();
    if (fitsTurn && this.#unwritten.length === 0) return this.#handOver(buffers, written);
    this.#unwritten.push({ buffers, written, next: 0, skipped: 0 });
    if (this.#unwritten.length === 1) this.#writeTurn();
  }

  readonly #read = (sizeBytes: number): void => {
    this.#heard();
    this.#readSizeBytes += sizeBytes;
    if (this.#readSizeBytes < READ_SIZE_BYTES_MAX) return;
    this.#readSizeBytes = 0;
    this.#socket.pause();
    setImmediate(() => {
      if (!this.#isPaused) this.#socket.resume();
    });
  };

  readonly #heard = (): void => {
    if (!this.#isBulk) this.#neighbours.smallReads++;
  };

  /**
   * True if no other stream had small requests since the last large write: splitting the write would only
   * cost throughput.
   */
  #isAmongBulk(): boolean {
    const { smallReads } = this.#neighbours;
    const isAmongBulk = smallReads === this.#knownSmallReads;
    this.#knownSmallReads = smallReads;
    return isAmongBulk;
  }

  readonly #writeTurn = (): void => {
    const first = this.#unwritten[0]!;
    const piece = takePiece(first);
    const isLast = first.next === first.buffers.length;
    this.#handOver(piece, () => {
      if (isLast) this.#unwritten.shift();
      if (this.#unwritten.length > 0) setImmediate(this.#writeTurn);
      else if (this.#isEnding) this.#socket.destroySoon();
      if (isLast) first.written();
    });
  };

  #handOver(buffers: readonly Uint8Array[], written: () => void): void {
    const socket = this.#socket;
    const last = buffers.length - 1;
    if (last === 0) {
      socket.write(buffers[0]!, written);
      return;
    }
    socket.cork();
    for (let at = 0; at < last; at++) socket.write(buffers[at]!);
    socket.write(buffers[last]!, written);
    socket.uncork();
  }

  pauseReading(): void {
    this.#isPaused = true;
    if (this.#readsAfterHandshake === null) this.#socket.pause();
    else this.#readsAfterHandshake = false;
  }

  resumeReading(): void {
    this.#isPaused = false;
    if (this.#readsAfterHandshake === null) this.#socket.resume();
    else this.#readsAfterHandshake = true;
  }

  end(): void {
    this.#isEnding = true;
    if (this.#unwritten.length === 0) this.#socket.destroySoon();
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

/** Takes the next bytes of a write, up to the limit of a turn. */
function takePiece(write: Unwritten): Uint8Array[] {
  const piece: Uint8Array[] = [];
  for (let left = TURN_SIZE_BYTES; left > 0 && write.next < write.buffers.length; ) {
    const buffer = write.buffers[write.next]!;
    const part = buffer.subarray(write.skipped, write.skipped + left);
    piece.push(part);
    left -= part.length;
    write.skipped += part.length;
    if (write.skipped < buffer.length) continue;
    write.next++;
    write.skipped = 0;
  }
  return piece;
}

function deliver(socket: Socket, handler: StreamHandler, chunk: Buffer): void {
  for (let at = 0; at < chunk.length && !socket.destroyed; ) {
    const into = handler.readBuffer();
    const sizeBytes = Math.min(into.length, chunk.length - at);
    into.set(chunk.subarray(at, at + sizeBytes));
    handler.onData(sizeBytes);
    at += sizeBytes;
  }
}

/** Shows the address of an IPv4 client on a dual-stack listener as IPv4. */
function plainAddress(address: string | undefined): string {
  return (address ?? '').replace(/^::ffff:(?=\d+\.)/, '');
}

/** The text that the system uses for an address: `0:0:0:0:0:0:0:1` is `::1`. */
function canonicalAddress(address: string): string {
  // An address with a zone (`fe80::1%eth0`) is no part of a URL.
  return /^[\da-f.]*:[\da-f:.]*$/i.test(address)
    ? new URL(`http://[${address}]`).hostname.slice(1, -1)
    : address;
}
