/**
 * Clocks, timers, random numbers, disk and network, passed as arguments: production uses host-node.ts, tests
 * the simulator. No other code may access them directly.
 */
import type { Codecs } from '../../protocol/batch';
import type { Disk } from '../../storage';

/** A scheduled call. `cancel` may be repeated, and has no effect after the call. */
export interface Timer {
  cancel(): void;
}

/** Monotonic time, for Raft, sockets and flushes. Milliseconds since an arbitrary start, with fractions. */
export interface MonotonicClock {
  nowMs(): number;
  after(delayMs: number, run: () => void): Timer;
}

/**
 * Time as users see it: timestamps, and the durations that they configure. Tests may advance both by days, and
 * the monotonic clock does not move with them.
 */
export interface BrokerTime {
  /** The wall clock, for timestamps and what is compared with them. Whole Unix milliseconds. It may jump. */
  nowMs(): number;
  /**
   * For durations, such as sessions and timeouts of transactions. Milliseconds since an arbitrary start, with
   * fractions. A wall clock that is set does not change it.
   */
  elapsedMs(): number;
  /** Calls `run` when `elapsedMs` has grown by `delayMs`. */
  after(delayMs: number, run: () => void): Timer;
}

export interface Random {
  /** Uniform integer in [0, bound). */
  below(bound: number): number;
  /** `sizeBytes` unpredictable bytes. */
  bytes(sizeBytes: number): Buffer;
}

export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3';

/** What one side of TLS connections shows and accepts. Keys and certificates are PEM. */
export interface TlsSettings {
  /** null: it shows no certificate, which only a client may do. */
  readonly own: { readonly key: string; readonly certificates: string } | null;
  /** Authorities that sign the certificates of the other side; null: those that Node knows. */
  readonly trusted: string | null;
  /** Lowest and highest. */
  readonly versions: readonly [TlsVersion, TlsVersion];
  /** Standard names of cipher suites; null: Node's choice. */
  readonly ciphers: readonly string[] | null;
  /** Whether a server asks its clients for a certificate. An invalid one is refused in any case. */
  readonly clientCertificates: 'none' | 'requested' | 'required';
  /** Whether a client compares the name that it dialled with the certificate. */
  readonly checksHostName: boolean;
}

/** A connection, accepted or opened. All callbacks come from the event loop, never during a call. */
export interface Stream {
  readonly id: number;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  /**
   * The certificate (DER) whose key the other side has proven to own; null without one. Known when the first
   * data arrives.
   */
  readonly peerCertificate: Buffer | null;
  /** false: it has no TLS, on a listener where that is optional. Known when the first data arrives. */
  readonly hasTls?: boolean;
  /** The buffers must not change until `written` is called. Writes keep their order. */
  write(buffers: readonly Uint8Array[], written: () => void): void;
  pauseReading(): void;
  resumeReading(): void;
  /** Sends what was written, then closes. */
  end(): void;
  /** Drops the connection at once. */
  destroy(): void;
}

export interface StreamHandler {
  /**
   * Returns the buffer for the next read, at least one byte, so that frames need not be copied. It belongs to
   * the reader until the next `onData` or `onClose`. Several streams may get the same buffer: a stream that
   * writes to it calls `onData` before any other writes. It is not called after `destroy`.
   */
  readBuffer(): Uint8Array;
  /** The first `sizeBytes` bytes of the last `readBuffer()` are filled. */
  onData(sizeBytes: number): void;
  onClose(error: Error | null): void;
}

export interface Listener {
  readonly host: string;
  readonly port: number;
  /** For connections accepted from now on, of a listener that has TLS. @throws if they do not fit together. */
  replaceTls(settings: TlsSettings): void;
  close(done: () => void): void;
}

export interface Network {
  /** Tries settings without using them. A simulated network has no TLS to try. @throws with a reason. */
  checkTls?(settings: TlsSettings): void;
  /** Calls `done` with the addresses of a host name; without any if it is unknown. */
  lookup(name: string, done: (addresses: readonly string[]) => void): void;
  /**
   * Binds all addresses of `host` with the same port. `accept` returns the handler of a new stream, or null to
   * refuse it. With TLS it is called before the handshake; if that fails, the stream closes with an error whose
   * `code` is `TLS_HANDSHAKE`.
   */
  listen(
    at: {
      readonly host: string;
      readonly port: number;
      readonly tls?: TlsSettings | null;
      /** Connections without TLS are taken too. */
      readonly isTlsOptional?: boolean;
    },
    accept: (stream: Stream) => StreamHandler | null,
    done: (error: Error | null, listener: Listener | null) => void,
  ): void;
  /**
   * Opens a stream that reads into `handler`. Calls `done` once, with the stream or with an error: its `code`
   * is `ECONNREFUSED` if nothing listens there and `ETIMEDOUT` after `timeoutMs`. After an error the handler
   * is not called.
   */
  connect(
    at: {
      readonly host: string;
      readonly port: number;
      readonly timeoutMs: number;
      readonly tls?: TlsSettings | null;
    },
    handler: StreamHandler,
    done: (error: Error | null, stream: Stream | null) => void,
  ): void;
}

/** Files outside of the data directory, which their owner may replace: certificates and keys. */
export interface OwnersFiles {
  /** @param sizeBytesMax  If given, only a regular file of at most this size is read. @throws with a reason. */
  read(path: string, sizeBytesMax?: number): Buffer;
  /** Calls `changed` some seconds after the file was changed, replaced or made. Returns what ends that. */
  watch(path: string, changed: () => void): () => void;
}

/** Requests of the broker to other services over HTTP. */
export interface Web {
  /** Follows redirects. Calls `done` once, later, with the body or with an error, also for any status but 200. */
  get(url: string, options: WebOptions, done: (error: Error | null, text: string | null) => void): void;
}

export interface WebOptions {
  /** For the whole request, including redirects. */
  readonly timeoutMs: number;
  /** For `https:`. null: Node's defaults. */
  readonly tls: TlsSettings | null;
}

export interface Host {
  readonly monotonic: MonotonicClock;
  readonly brokerTime: BrokerTime;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  readonly files: OwnersFiles;
  readonly web: Web;
  /** Compression and validation, on another thread if there is one. */
  readonly codecs: Codecs;
  /** How much the process may keep on its heap. Absent: the host has no such limit. */
  heapLimitBytes?(): number;
  /**
   * Calls `run` at the end of this turn of the event loop (setImmediate). Group commit uses it to collect
   * writes.
   */
  endOfTurn(run: () => void): void;
  /** Calls `run` after the current callback of the event loop and the promises that it settled. */
  afterCall(run: () => void): void;
}
