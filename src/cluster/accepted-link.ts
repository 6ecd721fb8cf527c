/** The link that another node opened: it carries everything that node sends. */
import assert from 'node:assert/strict';
import type { ReplicaId } from '../../raft';
import type { LogKey } from '../../storage';
import type { Stream, StreamHandler } from '../host/host';
import type { AppendPool } from './append-pool';
import { FramePieces } from './frame-pieces';
import { LinkFormatError, LinkReader, type ReceivedFrame } from './frame-reader';
import { decodeHelloBody, type Hello } from './hello';
import { FrameKind, LOGS_MAX } from './link-frames';
import { isMessageFrame, readMessage } from './message-codec';
import type { RaftMessage } from './types';

const LOG_NAME_SIZE_BYTES = 128;

/** The receiver owns the bodies it gets. */
export interface AcceptedLinkEvents {
  onHeard(sizeBytes: number): void;
  onHeartbeat(): void;
  /** The sender does not hear this node. */
  onFarewell(): void;
  onMessage(key: LogKey, message: RaftMessage): void;
  onBody(kind: number, id: number, topic: string, body: Buffer): void;
  onHelloAgain(link: AcceptedLink, hello: Hello): void;
  /** Called once, and not after `close`. */
  onLinkClosed(link: AcceptedLink, error: Error | null): void;
}

export class AcceptedLink implements StreamHandler {
  /** Number of this node's link that the sender hears, 0 for none. */
  heard = 0;
  readonly hello: Hello;
  readonly #self: ReplicaId;
  readonly #from: ReplicaId;
  readonly #stream: Stream;
  readonly #events: AcceptedLinkEvents;
  readonly #reader: LinkReader;
  readonly #pieces: FramePieces;
  readonly #logs: LogKey[] = [];
  #isClosed = false;

  constructor(
    stream: Stream,
    hello: Hello,
    self: ReplicaId,
    frameSizeBytesMax: number,
    events: AcceptedLinkEvents,
    pool: AppendPool | null = null,
  ) {
    this.#stream = stream;
    this.hello = hello;
    this.#self = self;
    this.#from = { nodeId: hello.nodeId, incarnation: hello.incarnation };
    this.#reader = new LinkReader(frameSizeBytesMax, pool);
    this.#pieces = new FramePieces(frameSizeBytesMax);
    this.#events = events;
  }

  get remoteAddress(): string {
    return this.#stream.remoteAddress;
  }

  /** The memory that grows with what the sender sends. */
  get heldSizeBytes(): number {
    return this.#reader.heldSizeBytes + this.#pieces.heldSizeBytes + this.#logs.length * LOG_NAME_SIZE_BYTES;
  }

  readBuffer(): Uint8Array {
    return this.#reader.readBuffer();
  }

  onData(sizeBytes: number): void {
    if (this.#isClosed) return;
    this.#reader.advance(sizeBytes);
    this.#events.onHeard(sizeBytes);
    try {
      for (let frame = this.#reader.next(); frame !== null && !this.#isClosed; frame = this.#reader.next())
        this.#take(frame);
    } catch (error) {
      if (!(error instanceof LinkFormatError)) throw error;
      this.onClose(error);
    }
  }

  onClose(error: Error | null): void {
    if (this.#isClosed) return;
    this.close();
    this.#events.onLinkClosed(this, error);
  }

  close(): void {
    this.#isClosed = true;
    this.#stream.destroy();
  }

  /** @throws LinkFormatError */
  #take(frame: ReceivedFrame): void {
    if (isMessageFrame(frame)) {
      const number = frame.number();
      const key = this.#logs[number];
      if (key === undefined) throw new LinkFormatError(`group ${number} was never named`);
      this.#events.onMessage(key, readMessage(frame, this.#from, this.#self));
      return;
    }
    switch (frame.kind) {
      case FrameKind.heartbeat:
        this.heard = frame.number();
        frame.end();
        this.#events.onHeartbeat();
        return;
      case FrameKind.farewell:
        frame.end();
        this.#events.onFarewell();
        return;
      case FrameKind.log:
        this.#name(frame);
        return;
      case FrameKind.piece: {
        const whole = this.#pieces.add(frame);
        if (whole !== null) this.#take(whole);
        return;
      }
      case FrameKind.told:
      case FrameKind.request:
      case FrameKind.response:
      case FrameKind.noResponse: {
        frame.own();
        const id = frame.number();
        const topic = frame.name();
        const body = frame.bytes();
        frame.end();
        this.#deliver(frame.kind, id, topic, body);
        return;
      }
      case FrameKind.hello: {
        frame.number();
        frame.name();
        this.#events.onHelloAgain(this, decodeHelloBody(frame.bytes()));
        return;
      }
      default:
        throw new LinkFormatError(`a frame of kind ${frame.kind}`);
    }
  }

  /** Handlers decode bodies without checks of their own. A failed assertion is about this node's state, not the body. */
  #deliver(kind: number, id: number, topic: string, body: Buffer): void {
    try {
      this.#events.onBody(kind, id, topic, body);
    } catch (error) {
      if (error instanceof assert.AssertionError) throw error;
      // The message of a JSON error quotes the body, which may contain secrets.
      const reason = (error as Error).name === 'SyntaxError' ? 'invalid JSON' : String(error);
      throw new LinkFormatError(`cannot handle a message of type ${JSON.stringify(topic)}: ${reason}`);
    }
  }

  #name(frame: ReceivedFrame): void {
    const number = frame.number();
    if (number > this.#logs.length || number >= LOGS_MAX)
      throw new LinkFormatError(`group ${number} after ${this.#logs.length}`);
    this.#logs[number] = { topicId: frame.name(), partition: frame.number() };
    frame.end();
  }
}
