/**
 * Clocks, timers, random numbers, disk and network, passed as arguments: production uses node/host.ts, and
 * tests use the simulator. No other code may access them directly.
 */
import type { Codecs } from '../../protocol/batch';
import type { Disk, ProcessUsage } from '../../storage';
import type { IdFloors, IssuedIds } from './id-floors';
import type { BufferSizes } from './socket-buffers';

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
  /** The wall clock, for timestamps and values compared with them. Whole Unix milliseconds. It may jump. */
  nowMs(): number;
  /**
   * For durations, such as session and transaction timeouts. Fractional milliseconds since an arbitrary
   * start, unaffected by changes to the wall clock.
   */
  elapsedMs(): number;
  /** Calls `run` when `elapsedMs` has grown by `delayMs`. */
  after(delayMs: number, run: () => void, check?: PeriodicCheck): Timer;
  /** A test has stopped this clock. */
  readonly isFrozen?: boolean;
  /** Calls `run` after `delayMs` of real time. Only a clock that can be frozen has it. */
  afterRealTime?(delayMs: number, run: () => void): Timer;
  /**
   * No client can send a heartbeat while a test advances this clock. Returns the elapsed time before which a timeout of
   * this member must therefore not end, or 0.
   */
  sparedUntilMs?(member: MemberName, timeoutMs: number): number;
}

export interface MemberName {
  readonly groupId: string;
  /** null: any member of the group. */
  readonly memberId: string | null;
}

/** Describes a timer that repeats to look for work, so that a test that advances time can skip idle runs. */
export interface PeriodicCheck {
  /** The delay with which each run sets the next one. */
  readonly intervalMs: number;
  /**
   * Whether a run `aheadMs` from now would have any effect if nothing else happened until then. Once true, it
   * must be true for all larger values. It changes nothing.
   */
  hasWorkIn(aheadMs: number): boolean;
}

export interface Random {
  /** Uniform integer in [0, bound). */
  below(bound: number): number;
  /** `sizeBytes` unpredictable bytes. */
  bytes(sizeBytes: number): Buffer;
}

export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3';

/** The certificates that one side of a TLS connection presents and accepts. Keys and certificates are PEM. */
export interface TlsSettings {
  /** null presents no certificate, which only a client may do. */
  readonly own: { readonly key: string; readonly certificates: string } | null;
  /** The CAs that sign the peer's certificates; null for Node's default CAs. */
  readonly trusted: string | null;
  /** Minimum and maximum. */
  readonly versions: readonly [TlsVersion, TlsVersion];
  /** Standard names of cipher suites; null for Node's defaults. */
  readonly ciphers: readonly string[] | null;
  /** Whether a server requests client certificates. An invalid one is always rejected. */
  readonly clientCertificates: 'none' | 'requested' | 'required';
  /** Whether a client verifies the host name against the certificate. */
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
   * The peer's certificate (DER), whose key it has proved to own; null without one. Known when the first data
   * arrives.
   */
  readonly peerCertificate: Buffer | null;
  /** False for a plaintext connection on a listener where TLS is optional. Known when the first data arrives. */
  readonly hasTls?: boolean;
  /**
   * The buffers must not change until `written` is called. Writes keep their order.
   *
   * @param copySizeBytesMax  The most that TLS encrypts at a time, or 1/64 of a larger write.
   *   The connection keeps the memory of that copy.
   */
  write(buffers: readonly Uint8Array[], written: () => void, copySizeBytesMax?: number): void;
  /**
   * Writes small buffers at once, in order with other writes, if that needs no waiting. They may change afterwards.
   * Returns false if it has written nothing: use `write` then.
   */
  tryWrite?(buffers: readonly Uint8Array[]): boolean;
  pauseReading(): void;
  resumeReading(): void;
  /** Sends the buffered data, then closes. */
  end(): void;
  /** Sends the end of the stream and keeps reading. Call it when all writes are complete; later ones are dropped. */
  endWriting?(): void;
  /** Leaves the kernel's buffers to the system, because something else bounds what is in flight. */
  liftBufferLimits?(): void;
  /** The broker has room for a large request that has begun to arrive, and others may be waiting for that room. */
  expectLargeRequest?(sizeBytes: number): void;
  /** Drops the connection at once. */
  destroy(): void;
}

export interface StreamHandler {
  /** An accepted TLS stream gets small read buffers, and needs more system calls. */
  readonly savesMemory?: boolean;
  /**
   * Returns the buffer for the next read, at least one byte, so that frames need not be copied. It belongs to
   * the reader until the next `onData` or `onClose`. Several streams may get the same buffer: a stream that
   * writes to it calls `onData` before any other writes. It is not called after `destroy`.
   */
  readBuffer(): Uint8Array;
  /** The first `sizeBytes` bytes of the last `readBuffer()` are filled. */
  onData(sizeBytes: number): void;
  /**
   * The other side sends nothing more, but may still read; the handler must end the stream. Without this method the
   * stream is closed at once.
   */
  onEnd?(): void;
  onClose(error: Error | null): void;
}

export interface Listener {
  readonly host: string;
  readonly port: number;
  /** Replaces a TLS listener's settings for new connections. @throws if they are inconsistent. */
  replaceTls(settings: TlsSettings): void;
  close(done: () => void): void;
}

export interface Network {
  /** Validates settings without using them. A simulated network has no TLS to check. @throws with a reason. */
  checkTls?(settings: TlsSettings): void;
  /**
   * Performs a handshake in memory, without comparing host names. Calls `done` later, with the reason if it fails.
   *
   * @param client  null: a client that trusts the server's authority, and is not asked for a certificate.
   */
  tryHandshake?(
    client: TlsSettings | null,
    server: TlsSettings,
    done: (problem: string | null) => void,
  ): void;
  /** Calls `done` with the addresses of a host name; the list is empty if the name is unknown. */
  lookup(name: string, done: (addresses: readonly string[]) => void): void;
  /**
   * Binds all addresses of `host` with the same port. `accept` returns the handler of a new stream, or null to
   * refuse it. With TLS it is called before the handshake; if that fails, the stream closes with a
   * `TlsHandshakeError`.
   */
  listen(
    at: {
      readonly host: string;
      readonly port: number;
      readonly tls?: TlsSettings | null;
      /** Also accept connections without TLS. */
      readonly isTlsOptional?: boolean;
      /**
       * The kernel's buffers for its streams share `socketBuffersBytes` of the memory plan, and have at most these sizes.
       * They must be the same for all listeners. Absent: the buffers are left to the system.
       */
      readonly buffers?: BufferSizes | undefined;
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

/** Files outside the data directory that the operator may replace: certificates and keys. */
export interface OwnersFiles {
  /** @param sizeBytesMax  If given, only a regular file of at most this size is read. @throws with a reason. */
  read(path: string, sizeBytesMax?: number): Buffer;
  /**
   * Calls `changed` a few seconds after the file is changed, replaced or created. Returns a function that
   * stops watching.
   */
  watch(path: string, changed: () => void): () => void;
  /**
   * Runs `decodeStore` of security/tls/stores.ts on another thread, and calls `done` later. The result is null if the
   * thread's program does not exist, as when the source runs without a build.
   */
  decodeOnThread?(store: object, done: (error: Error | null, decoded: unknown) => void): void;
}

/** The broker's outgoing HTTP requests. */
export interface Web {
  /** Follows redirects. Calls `done` once, later, with the body or with an error, also for any status but 200. */
  get(url: string, options: WebOptions, done: (error: Error | null, text: string | null) => void): void;
}

export interface WebOptions {
  /** Makes the request a POST of a URL-encoded form. It has credentials, so no redirect is followed. */
  readonly form?: { readonly body: string; readonly authorization: string };
  /** For the whole request, including redirects. */
  readonly timeoutMs: number;
  /** For `https:`. null: Node's defaults. */
  readonly tls: TlsSettings | null;
}

/** A limit on CPU time. Once the process has used its share of a period, it is suspended until the next one. */
export interface CpuQuota {
  /** 0.25 is a quarter of one core. */
  readonly cores: number;
  readonly periodMs: number;
  /** A counter of the periods in which the process has run. */
  readonly periods: number;
  /** A counter of the periods in which it was suspended. */
  readonly throttledPeriods: number;
}

/** Lets a host time its background work. */
export interface LoadEvents {
  /** Clients are waiting for elections. Called for each partition. */
  readonly onFailover?: (() => void) | undefined;
}

export interface Host extends LoadEvents {
  readonly monotonic: MonotonicClock;
  readonly brokerTime: BrokerTime;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  readonly files: OwnersFiles;
  readonly web: Web;
  /** Compression and validation, on another thread if there is one. */
  readonly codecs: Codecs;
  /** Absent unless a test has replaced the data. */
  readonly idFloors?: IdFloors | undefined;
  /** Absent without test controls. */
  readonly issuedIds?: IssuedIds;
  /**
   * Absent without `--live-clients`. A test's reset has deleted the records below this offset, and fetches skip them
   * instead of being out of range.
   */
  readonly clearedOffset?: ((topicId: string, partition: number) => number) | undefined;
  /** The id that a new topic must get, because running clients know it from before a test's reset or restore. */
  readonly keptTopicId?: (name: string, partitionCount: number) => string | undefined;
  /** This broker's part of the heap (memory-plan.ts). Absent if the host has no such limit. */
  heapLimitBytes?(): number;
  /** null or absent without a quota. It may change at any time. Each call reads several files of the kernel. */
  cpuQuota?(): CpuQuota | null;
  readonly processUsage?: ProcessUsage | undefined;
  /**
   * Calls `run` at the end of this turn of the event loop (setImmediate). Group commit uses it to collect
   * writes.
   */
  endOfTurn(run: () => void): void;
  /** Calls `run` after the current callback of the event loop, before the next one. */
  afterCall(run: () => void): void;
}

/** `tls-handshake-abandoned`: the peer has given no reason. It may merely have stopped waiting. */
export type HandshakeFailure =
  | 'tls-required'
  | 'http-not-expected'
  | 'client-certificate-rejected'
  | 'broker-certificate-rejected'
  | 'tls-handshake-abandoned'
  | 'tls-handshake-failed';

/** The peer has no TLS, no valid certificate, or no version or cipher in common. */
export class TlsHandshakeError extends Error {
  override readonly name = 'TlsHandshakeError';
  readonly code = 'TLS_HANDSHAKE';

  constructor(
    readonly failure: HandshakeFailure,
    message: string,
  ) {
    super(message);
  }
}
