/** The link that this node opened: it carries everything sent to one peer. */

import type { LogKey } from '../../storage';
import type { Host, Network, Stream, StreamHandler } from '../host/host';
import type { LinkTraffic } from '../telemetry/counters';
import { LinkFormatError } from './frame-reader';
import { FrameWriter } from './frame-writer';
import { decodeHelloResponse, encodeHello, type Hello, type HelloResponse } from './hello';
import { FrameKind, LOGS_MAX } from './link-frames';
import { writeMessage } from './message-codec';
import type { Address } from './peer-address';
import type { RaftMessage } from './types';

const RESPONSE_SIZE_BYTES_MAX = 4 * 1024;

type FlushTime = 'afterCall' | 'endOfTurn';

export interface DialledLinkOptions {
  readonly host: Host;
  /** Default: that of the host. */
  readonly connect?: Network['connect'];
  readonly at: Address & { readonly timeoutMs: number };
  /** Called when the connection is established. Returns the hello to send. */
  onConnected(link: DialledLink): Hello;
  /** With more unsent bytes the link breaks: the peer does not keep up. */
  readonly unsentSizeBytesMax: number;
  readonly traffic: LinkTraffic;
  onResponse(link: DialledLink, response: HelloResponse): void;
  /** Called once, and not after `close`. */
  onClosed(link: DialledLink, error: Error | null): void;
}

export class DialledLink implements StreamHandler {
  /** See `Hello.link`; -1 until the hello is sent. */
  number = -1;
  /** The duration of the look-up, the TCP and TLS handshakes, and the authentication. */
  connectMs = 0;
  /** The time from the hello to its response. */
  roundTripMs = 0;
  /** `greeting`: connected, but the hello has no response yet. */
  state: 'dialling' | 'greeting' | 'open' | 'closed' = 'dialling';
  readonly #options: DialledLinkOptions;
  readonly #startMs: number;
  readonly #writer = new FrameWriter();
  readonly #response = Buffer.alloc(RESPONSE_SIZE_BYTES_MAX);
  #responseSizeBytes = 0;
  #stream: Stream | null = null;
  /**
   * Size of the write in progress. There is one at a time, so that later frames are joined into the next one.
   */
  #writingSizeBytes = 0;
  /** When the next flush is planned, or null. */
  #flushTime: FlushTime | null = null;
  /** The error for which this side breaks the link. */
  #fault: Error | null = null;
  /** See `linkFormats`. The response to the hello chooses it. */
  #format = 0;
  #logCount = 0;
  readonly #logs = new Map<string, number[]>();
  #waiting: { readonly sizeBytesMax: number; readonly run: () => void }[] = [];

  constructor(options: DialledLinkOptions) {
    this.#options = options;
    this.#startMs = options.host.monotonic.nowMs();
    const done = (error: Error | null, stream: Stream | null): void => this.#connected(error, stream);
    if (options.connect === undefined) options.host.network.connect(options.at, this, done);
    else options.connect(options.at, this, done);
  }

  get address(): Address {
    return this.#options.at;
  }

  get unsentSizeBytes(): number {
    return this.#writingSizeBytes + this.#writer.sizeBytes;
  }

  get #ageMs(): number {
    return this.#options.host.monotonic.nowMs() - this.#startMs;
  }

  #connected(error: Error | null, stream: Stream | null): void {
    if (this.state === 'closed') stream?.destroy();
    else if (stream === null) this.#end(error);
    else {
      this.state = 'greeting';
      this.#stream = stream;
      this.connectMs = this.#ageMs;
      const hello = this.#options.onConnected(this);
      this.number = hello.link;
      stream.write([encodeHello(hello)], () => {});
    }
  }

  readBuffer(): Uint8Array {
    return this.#response.subarray(this.#responseSizeBytes);
  }

  onData(sizeBytes: number): void {
    if (this.state !== 'greeting' || this.#fault !== null) return;
    this.#responseSizeBytes += sizeBytes;
    const response = this.#response;
    if (this.#responseSizeBytes < 4) return;
    const end = 4 + response.readInt32BE(0);
    try {
      if (end < 8 || end >= response.length)
        throw new LinkFormatError(`invalid hello response size of ${end} bytes`);
      if (this.#responseSizeBytes < end) return;
      const decoded = decodeHelloResponse(response.subarray(4, end));
      this.#responseSizeBytes = 0;
      this.roundTripMs = this.#ageMs - this.connectMs;
      if (decoded.refused === null) {
        this.state = 'open';
        this.#format = decoded.format;
      }
      this.#options.onResponse(this, decoded);
    } catch (error) {
      if (!(error instanceof LinkFormatError)) throw error;
      this.break(error);
    }
  }

  onClose(error: Error | null): void {
    if (this.state !== 'closed') this.#end(this.#fault ?? error);
  }

  #end(error: Error | null): void {
    this.close();
    this.#options.onClosed(this, error);
  }

  /** Ends the link and drops everything unsent; `onClosed` is not called. */
  close(): void {
    this.state = 'closed';
    this.#stream?.destroy();
    this.#wake();
  }

  /** Flushes pending frames, then closes; `onClosed` is not called. */
  finish(): void {
    const isOpen = this.state === 'open' && this.#fault === null;
    this.state = 'closed';
    if (!isOpen) this.#stream?.destroy();
    else {
      if (this.#writer.sizeBytes > 0) this.#stream!.write(this.#writer.take(), () => {});
      this.#stream!.end();
    }
    this.#wake();
  }

  /** Tells the peer that it is not heard, then closes. Only closes when earlier bytes are still unsent. */
  sayFarewell(): void {
    if (this.unsentSizeBytes > 0 || !this.#takes()) {
      this.close();
      return;
    }
    this.#writer.begin(FrameKind.farewell);
    this.#writer.end();
    this.finish();
  }

  /** Stops sending; `onClosed` follows from the event loop. Without a fault it counts as a reset. */
  break(fault: Error | null): void {
    this.#fault ??= fault ?? Object.assign(new Error('closed by this node'), { code: 'ECONNRESET' });
    this.#stream?.destroy();
  }

  /** Whether the link accepts another frame, which then arrives in order unless the link breaks. */
  #takes(flushTime: FlushTime = 'endOfTurn'): boolean {
    if (this.state !== 'open' || this.#fault !== null) return false;
    // Checked before adding: a single frame may have any size.
    if (this.unsentSizeBytes > this.#options.unsentSizeBytesMax) {
      this.break(new Error(`${this.unsentSizeBytes} bytes wait to be sent: it does not keep up`));
      return false;
    }
    if (this.#flushTime !== flushTime && this.#flushTime !== 'afterCall') {
      this.#flushTime = flushTime;
      this.#options.host[flushTime](this.#flush);
    }
    return true;
  }

  /** A heartbeat does not wait for the end of the turn, which a burst of new connections postpones. */
  heartbeat(heard: number): void {
    if (!this.#takes('afterCall')) return;
    this.#writer.begin(FrameKind.heartbeat);
    this.#writer.number(heard);
    this.#writer.end();
  }

  /**
   * All partitions send their messages in one call at the end of a turn. If they left at the end of the next turn, each
   * step of an election or a commit would first wait for the requests of all clients.
   */
  message(key: LogKey, message: RaftMessage): void {
    if (this.#takes('afterCall')) writeMessage(this.#writer, this.#numberOf(key), message, this.#format);
  }

  /** False: it was not sent. */
  body(kind: number, id: number, topic: string, body: Uint8Array): boolean {
    if (!this.#takes()) return false;
    const writer = this.#writer;
    writer.begin(kind);
    writer.number(id);
    writer.name(topic);
    writer.bytes(body);
    writer.end();
    return true;
  }

  /**
   * `run` is called once, from the event loop, when at most `sizeBytesMax` are unsent or the link is closed.
   */
  whenRoom(sizeBytesMax: number, run: () => void): void {
    this.#waiting.push({ sizeBytesMax, run });
    if (this.unsentSizeBytes <= sizeBytesMax) this.#wake();
  }

  #wake(): void {
    if (this.#waiting.length === 0) return;
    const isReady = ({ sizeBytesMax }: { readonly sizeBytesMax: number }): boolean =>
      this.state === 'closed' || this.unsentSizeBytes <= sizeBytesMax;
    const ready = this.#waiting.filter(isReady);
    this.#waiting = this.#waiting.filter((one) => !isReady(one));
    for (const { run } of ready) this.#options.host.endOfTurn(run);
  }

  /** The number of a log on this link; a new number is announced first. */
  #numberOf({ topicId, partition }: LogKey): number {
    let ofTopic = this.#logs.get(topicId);
    const known = ofTopic?.[partition];
    if (known !== undefined) return known;
    if (this.#logCount === LOGS_MAX) {
      this.#logs.clear();
      this.#logCount = 0;
      ofTopic = undefined;
    }
    const number = this.#logCount++;
    if (ofTopic === undefined) {
      ofTopic = [];
      this.#logs.set(topicId, ofTopic);
    }
    ofTopic[partition] = number;
    this.#writer.begin(FrameKind.log);
    this.#writer.number(number);
    this.#writer.name(topicId);
    this.#writer.number(partition);
    this.#writer.end();
    return number;
  }

  readonly #flush = (): void => {
    this.#flushTime = null;
    const sizeBytes = this.#writer.sizeBytes;
    if (sizeBytes === 0 || this.#writingSizeBytes > 0 || this.state !== 'open' || this.#fault !== null)
      return;
    this.#writingSizeBytes = sizeBytes;
    this.#options.traffic.bytesOut += sizeBytes;
    this.#stream!.write(this.#writer.take(), this.#written);
  };

  readonly #written = (): void => {
    this.#writingSizeBytes = 0;
    this.#writer.left();
    this.#flush();
    this.#wake();
  };
}
