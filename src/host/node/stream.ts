/** Wraps a Node socket as a host stream: it reads into the handler's memory, and yields to other streams. */
import { writevSync } from 'node:fs';
import { Socket, type SocketConstructorOpts } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { markReleased } from '../../base/released';
import type { Stream, StreamHandler } from '../host';
import { TlsHandshakeError } from '../host';
import type { KernelBuffers, SocketLimit } from './kernel-buffers';
import type { Handshake } from './secure-server';
import { disableReadAhead, moveConnection, type SocketHandle, setOnRead } from './socket-internals';

/** Creates a socket that reads into the handler's buffers. Node takes them only in the constructor. */
export function socketReadingInto(
  handler: StreamHandler,
  heard: (sizeBytes: number) => void,
  otherOptions: SocketConstructorOpts = {},
): Socket {
  let socket: Socket | undefined;
  const options = {
    ...otherOptions,
    onread: {
      // Node requests a buffer after every read, even if the handler has just destroyed the stream and released its
      // memory. It ignores null.
      buffer: () => (socket?.destroyed ? null : handler.readBuffer()),
      callback: (sizeBytes: number): boolean => {
        heard(sizeBytes);
        handler.onData(sizeBytes);
        return true;
      },
    },
  };
  socket = new Socket(options as unknown as SocketConstructorOpts);
  return socket;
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
 * After this many bytes, a client's stream is not read for the rest of the turn. Node would keep reading, up
 * to 32 times while data is available, and delay disk completions and other clients.
 */
const READ_SIZE_BYTES_MAX = 1 << 20;

/** An encrypted byte takes about this many times as long to read or write, and counts accordingly. */
const TLS_COST = 4;
/** Each piece takes a turn or two. In small pieces, a large batch would time out while hundreds of clients make turns long. */
const TLS_PIECES_MAX = 64;

/** `tryWrite` copies what a full socket does not take, so it leaves larger writes to `write`. */
const DIRECT_SIZE_BYTES_MAX = 16 * 1024;

/** What Node reads at a time. A TLS record has at most a quarter of it. */
const SHARED_READ_SIZE_BYTES = 64 * 1024;

/** Shared by all streams of one network. */
export interface ClusterServices {
  /** Number of reads from streams whose last write was not large. */
  smallReads: number;
  /** Called with the size of each read and write. */
  onTransfer(sizeBytes: number): void;
  /** The streams of TLS listeners and clients read into this memory, and copy each read out at once. */
  readBuffer?: Buffer;
}

/** A write that takes several turns, or waits behind such a write. */
interface Unwritten {
  readonly buffers: readonly Uint8Array[];
  readonly written: () => void;
  readonly pieceSizeBytes: number;
  /** Index of the first unwritten buffer, and how many of its bytes are written. */
  next: number;
  skipped: number;
}

export class NodeStream implements Stream {
  readonly id: number;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  peerCertificate: Buffer | null = null;
  hasTls = false;
  #byteCost = 1;
  #socket: Socket;
  /** Only of accepted plaintext sockets: other bytes must pass through Node. */
  #handle: SocketHandle | null = null;
  /** During a TLS handshake: whether to read the stream afterwards. */
  #readsAfterHandshake: boolean | null = null;
  #closeError: Error | null = null;
  /** Oldest first; one piece is written per turn. */
  readonly #unwritten: Unwritten[] = [];
  /** `end` was called; the socket closes after the unwritten data. */
  #isEnding = false;
  #hasEndedWriting = false;
  readonly #clusterServices: ClusterServices;
  /** The last write was large. */
  #isBulk = false;
  /** `smallReads` at the last large write. */
  #knownSmallReads: number;
  /** Bytes read since reading last yielded to other events. */
  #readSizeBytes = 0;
  /** Paused by the handler. */
  #isPaused = false;

  readonly #limit: SocketLimit | undefined;

  constructor(id: number, socket: Socket, clusterServices: ClusterServices, buffers?: KernelBuffers | null) {
    this.#limit = buffers?.limit(socket);
    this.#clusterServices = clusterServices;
    this.#knownSmallReads = clusterServices.smallReads;
    this.id = id;
    this.#socket = socket;
    this.remoteAddress = plainAddress(socket.remoteAddress);
    this.remotePort = socket.remotePort ?? 0;
    this.localAddress = plainAddress(socket.localAddress);
    this.localPort = socket.localPort ?? 0;
  }

  startAccepted(handler: StreamHandler): void {
    const moved = moveConnection(this.#socket, (options) => socketReadingInto(handler, this.#read, options));
    if (moved !== null) {
      this.#socket = moved.socket;
      this.#handle = moved.handle;
    } else {
      const socket = this.#socket;
      socket.on('data', (chunk: Buffer) => deliver(socket, handler, chunk));
    }
    this.start(handler);
  }

  shakeHands(handler: StreamHandler): Handshake {
    this.#readsAfterHandshake = true;
    return {
      savesMemory: handler.savesMemory === true,
      done: (socket) => {
        const isRead = this.#readsAfterHandshake;
        this.#readsAfterHandshake = null;
        try {
          this.startSecured(socket, handler);
        } catch (error) {
          socket.destroy();
          this.#closed(
            handler,
            new TlsHandshakeError('client-certificate-rejected', `its certificate cannot be read: ${error}`),
          );
          return;
        }
        if (isRead === false) socket.pause();
      },
      failed: (error) => this.#closed(handler, error),
    };
  }

  /** @param socket  A plain socket if TLS is optional and unused. */
  startSecured(socket: TLSSocket | Socket, handler: StreamHandler): void {
    this.#socket = socket;
    if ('getPeerX509Certificate' in socket) {
      this.hasTls = true;
      this.#byteCost = TLS_COST;
      this.peerCertificate = socket.getPeerX509Certificate()?.raw ?? null;
    }
    disableReadAhead(socket);
    const receive = (chunk: Buffer): void => {
      this.#read(chunk.length);
      deliver(socket, handler, chunk);
    };
    socket.on('data', receive);
    this.#clusterServices.readBuffer ??= Buffer.allocUnsafeSlow(SHARED_READ_SIZE_BYTES);
    const buffer = this.#clusterServices.readBuffer;
    const callback = (sizeBytes: number): boolean => {
      const chunk = buffer.subarray(0, sizeBytes);
      // Node decrypts all that it has read, even after a pause. Such records wait in the socket, and later ones behind them.
      if (this.#isPaused || socket.readableLength > 0) return socket.push(Buffer.from(chunk));
      receive(chunk);
      markReleased(chunk);
      return true;
    };
    setOnRead(socket, { buffer, callback });
    // In the tick after a resumption, Node starts to read even if the socket is paused again and holds data.
    socket.on('resume', () => {
      if (this.#isPaused) socket.pause();
    });
    this.start(handler);
  }

  /** The socket must already read into the handler's buffers. */
  start(handler: StreamHandler): void {
    this.#socket.on('error', (error) => {
      this.#closeError = error;
    });
    this.#socket.allowHalfOpen = true;
    this.#socket.on('end', () => (handler.onEnd === undefined ? this.#socket.destroy() : handler.onEnd()));
    this.#socket.on('close', () => this.#closed(handler, this.#closeError));
    this.#socket.resume();
  }

  #closed(handler: StreamHandler, error: Error | null): void {
    this.#limit?.onClosed();
    handler.onClose(error);
  }

  liftBufferLimits(): void {
    this.#limit?.lift();
  }

  write(
    buffers: readonly Uint8Array[],
    written: () => void,
    copySizeBytesMax = Number.POSITIVE_INFINITY,
  ): void {
    if (this.#hasEndedWriting) return void setImmediate(written);
    let sizeBytes = 0;
    for (const buffer of buffers) sizeBytes += buffer.length;
    this.#clusterServices.onTransfer(sizeBytes);
    this.#limit?.onWrite(sizeBytes);
    this.#isBulk = sizeBytes * this.#byteCost > LARGE_SIZE_BYTES;
    const fitsTurn = !this.#isBulk || this.#isAmongBulk();
    let pieceSizeBytes = fitsTurn ? Number.POSITIVE_INFINITY : TURN_SIZE_BYTES / this.#byteCost;
    if (this.hasTls)
      pieceSizeBytes = Math.min(
        pieceSizeBytes,
        Math.max(copySizeBytesMax, Math.ceil(sizeBytes / TLS_PIECES_MAX)),
      );
    // Node would join the writes that wait in the socket, and encrypt them together.
    const joinedBytes = sizeBytes + (this.hasTls ? this.#socket.writableLength : 0);
    if (joinedBytes <= pieceSizeBytes && this.#unwritten.length === 0)
      return this.#handOver(buffers, written);
    this.#unwritten.push({ buffers, written, pieceSizeBytes, next: 0, skipped: 0 });
    if (this.#unwritten.length === 1) this.#writeTurn();
  }

  /** Writes to the descriptor. `Socket.write` adds a native request object, a tick and dozens of calls. */
  tryWrite(buffers: readonly Uint8Array[]): boolean {
    const socket = this.#socket;
    if (this.#handle === null || this.#isEnding) return false;
    if (this.#unwritten.length > 0 || socket.writableLength > 0) return false;
    // Not cached: it is negative as soon as the socket is destroyed, and the same number may be a file of the log.
    const { fd = -1 } = this.#handle;
    let sizeBytes = 0;
    for (const buffer of buffers) sizeBytes += buffer.length;
    if (fd < 0 || sizeBytes > DIRECT_SIZE_BYTES_MAX) return false;
    this.#limit?.onWrite(sizeBytes);
    let writtenBytes: number;
    try {
      writtenBytes = writevSync(fd, buffers);
    } catch {
      // The socket is full or broken. `write` waits for room, or reports the error.
      return false;
    }
    this.#isBulk = false;
    if (writtenBytes < sizeBytes) socket.write(Buffer.concat(buffers).subarray(writtenBytes));
    return true;
  }

  readonly #read = (sizeBytes: number): void => {
    this.#clusterServices.onTransfer(sizeBytes);
    this.#limit?.onRead(sizeBytes);
    if (!this.#isBulk) this.#clusterServices.smallReads++;
    this.#readSizeBytes += sizeBytes * this.#byteCost;
    if (this.#readSizeBytes < READ_SIZE_BYTES_MAX) return;
    this.#readSizeBytes = 0;
    this.#socket.pause();
    setImmediate(() => {
      if (!this.#isPaused) this.#socket.resume();
    });
  };

  /**
   * True if no other stream had small requests since the last large write: splitting the write would only
   * cost throughput.
   */
  #isAmongBulk(): boolean {
    const { smallReads } = this.#clusterServices;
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

  expectLargeRequest(sizeBytes: number): void {
    this.#limit?.expectLargeRequest(sizeBytes);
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

  endWriting(): void {
    this.#hasEndedWriting = true;
    this.#handle = null;
    this.#socket.end();
  }

  destroy(): void {
    this.#limit?.onDropping();
    this.#socket.destroy();
  }
}

/** Takes the next bytes of a write, up to the limit of a turn. */
function takePiece(write: Unwritten): Uint8Array[] {
  const piece: Uint8Array[] = [];
  for (let left = write.pieceSizeBytes; left > 0 && write.next < write.buffers.length;) {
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
  for (let at = 0; at < chunk.length && !socket.destroyed;) {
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
