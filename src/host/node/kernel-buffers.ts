/**
 * Sizes the kernel's buffers of accepted sockets on Linux, where cgroup v2 charges them to the container. Node has no option
 * for that. Without `node:ffi`, and on other systems, the buffers are left to the system.
 */
import { readFileSync } from 'node:fs';
import type { Server, Socket } from 'node:net';
import {
  BUFFER_BYTES_MIN,
  BufferShares,
  type BufferSizes,
  SocketBuffer,
  SYSTEM_SIZES,
} from '../socket-buffers';
import { realProcess } from './globals';
import { handleOf, type SocketHandle } from './socket-internals';

/** The level and the name of each option. */
const OPTIONS = {
  SO_SNDBUF: [1, 7],
  SO_RCVBUF: [1, 8],
  SO_LINGER: [1, 13],
  SO_BUF_LOCK: [1, 72],
  TCP_MAXSEG: [6, 2],
  TCP_WINDOW_CLAMP: [6, 10],
} as const;
/** The bits of SO_BUF_LOCK. The kernel does not resize a locked buffer. */
const LOCKED = { send: 1, receive: 2 } as const;
const SIOCOUTQ = 0x5411n;
const DEFAULT_RECEIVE_BYTES = 128 << 10;
/** Linux's defaults, for a sandbox that does not show its own. */
const DEFAULT_SYSTEM_MAX: BufferSizes = { receiveBytes: 6 << 20, sendBytes: 4 << 20 };
/**
 * TCP waits for a timer if a window is smaller than a segment, which has up to 64 KiB on loopback and 9 KB in clouds. The
 * kernel joins small segments into large packets, so they cost little.
 */
const SEGMENTS_PER_BUFFER = 6;

type Option = keyof typeof OPTIONS;

interface SocketOptions {
  /** Returns whether the option was set. */
  readonly setOption: (handle: SocketHandle | null, option: Option, value: number) => boolean;
  /** Returns null if the option cannot be read. */
  readonly getOption: (handle: SocketHandle | null, option: Option) => number | null;
  /** The written bytes that the peer has not acknowledged; 0 if that is unknown. The end of the stream counts as one. */
  readonly unacknowledgedBytes: (socket: Socket) => number;
  /** If more than this is unacknowledged, the socket's close will reset the connection, and so free those bytes. */
  readonly resetAbove: (handle: SocketHandle | null, sizeBytes: number) => void;
}

interface Kernel extends SocketOptions {
  /** The sizes up to which it lets buffers grow. */
  readonly systemMax: BufferSizes;
  readonly nowMs: () => number;
}

/** Returns null if this platform cannot set options. */
export function loadSocketOptions(): SocketOptions | null {
  if (process.platform !== 'linux') return null;
  const { emitWarning } = realProcess;
  // Node warns that the module is experimental, which no user can act on.
  realProcess.emitWarning = () => {};
  try {
    const { getsockopt, ioctl, setsockopt } = realProcess.getBuiltinModule('node:ffi').dlopen(null, {
      getsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'buffer'], return: 'int32' },
      ioctl: { arguments: ['int32', 'uint64', 'buffer'], return: 'int32' },
      setsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'uint32'], return: 'int32' },
    }).functions;
    const bytes = Buffer.alloc(4);
    const integer = new Int32Array(bytes.buffer, bytes.byteOffset, 1);
    const length = Buffer.from(Uint32Array.of(bytes.length).buffer);
    // It is negative once the socket is closed, when its number may belong to another one.
    const fdOf = (handle: SocketHandle | null): number => handle?.fd ?? -1;
    const queuedBytes = (handle: SocketHandle | null): number =>
      ioctl(fdOf(handle), SIOCOUTQ, bytes) === 0 ? integer[0]! : 0;
    const noLinger = Buffer.from(Int32Array.of(1, 0).buffer);
    return {
      setOption: (handle, option, value) => {
        const [level, name] = OPTIONS[option];
        integer[0] = Math.min(value, 2 ** 31 - 1);
        return setsockopt(fdOf(handle), level, name, bytes, bytes.length) === 0;
      },
      getOption: (handle, option) => {
        const [level, name] = OPTIONS[option];
        return getsockopt(fdOf(handle), level, name, bytes, length) === 0 ? integer[0]! : null;
      },
      unacknowledgedBytes: (socket) => queuedBytes(handleOf(socket)),
      resetAbove: (handle, sizeBytes) => {
        const [level, name] = OPTIONS.SO_LINGER;
        if (queuedBytes(handle) > sizeBytes) setsockopt(fdOf(handle), level, name, noLinger, noLinger.length);
      },
    };
  } catch {
    // The runtime has no such module, or its permission model forbids it.
    return null;
  } finally {
    realProcess.emitWarning = emitWarning;
  }
}

/** Whether this is Linux, and the runtime offers no way to size the buffers. */
export const lacksSocketOptions = (): boolean => process.platform === 'linux' && loadSocketOptions() === null;

function readSystemMax(): BufferSizes {
  const maxOf = (name: string): number =>
    Number(readFileSync(`/proc/sys/net/ipv4/${name}`, 'latin1').trim().split(/\s+/).at(-1));
  try {
    return { receiveBytes: maxOf('tcp_rmem'), sendBytes: maxOf('tcp_wmem') };
  } catch {
    return DEFAULT_SYSTEM_MAX;
  }
}

/** The buffers of one accepted socket. */
export class SocketLimit {
  readonly #handle: SocketHandle | null;
  readonly #kernel: Kernel;
  readonly #receive: SocketBuffer;
  readonly #send: SocketBuffer;

  constructor(
    accepted: Socket,
    kernel: Kernel,
    shares: BufferShares,
    wanted: BufferSizes,
    initial: BufferSizes,
  ) {
    this.#handle = handleOf(accepted);
    this.#kernel = kernel;
    const bufferOf = (name: keyof BufferSizes): SocketBuffer =>
      new SocketBuffer(shares, Math.min(initial[name], wanted[name]), wanted[name], kernel.systemMax[name]);
    this.#receive = bufferOf('receiveBytes');
    this.#send = bufferOf('sendBytes');
    if (Number.isFinite(this.#receive.sizeBytes)) this.#applyReceive();
    if (Number.isFinite(this.#send.sizeBytes)) this.#applySend();
  }

  onRead(sizeBytes: number): void {
    if (this.#receive.carry(sizeBytes, this.#kernel.nowMs())) this.#applyReceive();
  }

  expectLargeRequest(sizeBytes: number): void {
    if (this.#receive.expectLargeRequest(sizeBytes)) this.#applyReceive();
  }

  onWrite(sizeBytes: number): void {
    if (this.#send.carry(sizeBytes, this.#kernel.nowMs())) this.#applySend();
  }

  /** Call it before the socket is dropped. The kernel would keep its unsent data for minutes, while others take its share. */
  onDropping(): void {
    if (this.#send.hasShare) this.#kernel.resetAbove(this.#handle, BUFFER_BYTES_MIN);
    this.onClosed();
  }

  /** May be repeated. */
  onClosed(): void {
    this.#receive.release();
    this.#send.release();
  }

  /** Leaves the buffers to the system. */
  lift(): void {
    this.onClosed();
    const limited = [this.#receive, this.#send].filter(({ sizeBytes }) => Number.isFinite(sizeBytes));
    for (const buffer of limited) buffer.sizeBytes = Number.POSITIVE_INFINITY;
    if (limited.includes(this.#receive)) this.#applyReceive();
    if (limited.includes(this.#send)) this.#applySend();
  }

  #applyReceive(): void {
    const sizeBytes = this.#apply('SO_RCVBUF', this.#receive, this.#kernel.systemMax.receiveBytes);
    // Otherwise the window of an open connection would not grow with its buffer.
    this.#kernel.setOption(this.#handle, 'TCP_WINDOW_CLAMP', sizeBytes);
  }

  #applySend(): void {
    this.#apply('SO_SNDBUF', this.#send, this.#kernel.systemMax.sendBytes);
  }

  /**
   * Linux doubles a size for its bookkeeping, and locks the buffer. One that returns to the system gets the largest size
   * first, because kernels before 5.14 cannot unlock it.
   */
  #apply(option: 'SO_RCVBUF' | 'SO_SNDBUF', buffer: SocketBuffer, systemBytesMax: number): number {
    const isLocked = ({ sizeBytes }: SocketBuffer): boolean => Number.isFinite(sizeBytes);
    const sizeBytes = isLocked(buffer) ? buffer.sizeBytes : systemBytesMax;
    this.#kernel.setOption(this.#handle, option, sizeBytes / 2);
    if (isLocked(buffer)) {
      // `net.core.rmem_max` and `wmem_max` cap the size without an error, and many containers cannot read them.
      buffer.onGranted(this.#kernel.getOption(this.#handle, option) ?? sizeBytes);
      return buffer.sizeBytes;
    }
    const locks = (isLocked(this.#receive) ? LOCKED.receive : 0) | (isLocked(this.#send) ? LOCKED.send : 0);
    this.#kernel.setOption(this.#handle, 'SO_BUF_LOCK', locks);
    return sizeBytes;
  }
}

/** The sockets of some listeners, whose buffers share `totalBytes`. */
export class KernelBuffers {
  readonly #kernel: Kernel;
  readonly #shares: BufferShares;
  readonly #wanted: BufferSizes;
  #initial: BufferSizes;

  /**
   * Returns null if there is nothing to limit, or no way to do it.
   *
   * @param nowMs  A monotonic clock. A caller that reports each socket's traffic only once needs none.
   */
  static open(totalBytes: number, wanted = SYSTEM_SIZES, nowMs = (): number => 0): KernelBuffers | null {
    const isLimited = [totalBytes, wanted.receiveBytes, wanted.sendBytes].some(Number.isFinite);
    const options = isLimited ? loadSocketOptions() : null;
    return (
      options && new KernelBuffers({ ...options, systemMax: readSystemMax(), nowMs }, totalBytes, wanted)
    );
  }

  private constructor(kernel: Kernel, totalBytes: number, wanted: BufferSizes) {
    this.#kernel = kernel;
    this.#shares = new BufferShares(totalBytes);
    this.#wanted = wanted;
    const smallest = { receiveBytes: BUFFER_BYTES_MIN, sendBytes: BUFFER_BYTES_MIN };
    this.#initial = Number.isFinite(totalBytes) ? smallest : wanted;
  }

  /** Call it as soon as the server listens. The handshake offers the first window, from the listener's buffer. */
  prepare(server: Server): void {
    const { setOption } = this.#kernel;
    const handle = handleOf(server);
    const { receiveBytes, sendBytes } = this.#initial;
    setOption(handle, 'TCP_MAXSEG', Math.min(receiveBytes, sendBytes) / SEGMENTS_PER_BUFFER);
    if (!Number.isFinite(receiveBytes)) return;
    // The handshake of a locked buffer rules out larger windows for good. So without the option, buffers start larger.
    if (setOption(handle, 'SO_BUF_LOCK', 0)) {
      setOption(handle, 'SO_RCVBUF', receiveBytes / 2);
      setOption(handle, 'SO_BUF_LOCK', 0);
    } else this.#initial = { receiveBytes: Math.max(receiveBytes, DEFAULT_RECEIVE_BYTES), sendBytes };
  }

  limit(accepted: Socket): SocketLimit {
    return new SocketLimit(accepted, this.#kernel, this.#shares, this.#wanted, this.#initial);
  }
}
