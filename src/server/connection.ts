/**
 * One client connection. Requests start in the order of their arrival, each when the ordered stage of the
 * previous one is over, and are answered in that order. Answers that are ready together are sent in one
 * write, right after the current callback: waiting for another turn of the event loop would add a tenth to
 * the time of a small request.
 */
import { type Frame, FrameReader, FrameSizeError, peekApi } from '../../protocol';
import { HELLO_API_KEY, isHello } from '../cluster/hello';
import type { ConnectionInfo } from '../handlers/handler';
import type { Stream, StreamHandler } from '../host/host';
import type { SaslDialogue, TokenAnswer } from '../security/listeners/session';
import type { ConnectionFacts, RequestStages } from '../telemetry/counters';
import { charge } from './charge';
import { softwareOf } from './client-software';
import type { ServerContext } from './context';
import { API_VERSIONS_KEY, type Dispatcher, RefusedRequestError, type StartedRequest } from './dispatch';
import { describeInvalidFrame } from './foreign-protocol';
import { Pause } from './pause';

export interface ConnectionContext extends ServerContext {
  /** Called once: the stream has ended, or belongs to another broker now. */
  connectionClosed(connection: Connection): void;
}

/** One request, from its frame until its answer is handed to the stream. */
interface Slot extends RequestStages {
  /** null for the slot that closes the connection, and once the answer is on its way. */
  frame: Frame | null;
  readonly arrivedMs: number;
  /** -1 until the request has started. */
  apiKey: number;
  /** null until the request has started. */
  request: StartedRequest | null;
  /** null until the answer is ready; empty if none is sent (acks 0). */
  buffers: readonly Uint8Array[] | null;
  closesAfter: boolean;
  startedUs: number;
  handledUs: number;
  readyUs: number;
  sentUs: number;
}

/**
 * Limit on the bytes of answers that the socket has not taken yet. Above it no further request starts, so
 * that a slow reader uses little memory.
 */
const unsentSizeBytesMax = 8 * 1024 * 1024;

/** A held connection that has sent more is no other broker, and is not read until it is admitted. */
const helloSizeBytesMax = 4096;

const SASL_HANDSHAKE_KEY = 17;
const SASL_AUTHENTICATE_KEY = 36;

/** Grows when the client has logged in. A class, because V8 is slow to read an object literal with a getter. */
class FrameLimit {
  constructor(
    private readonly context: ServerContext,
    private readonly session: ConnectionInfo['session'],
  ) {}

  get frameSizeBytesMax(): number {
    return Math.min(this.context.requestSizeBytesMax, this.session.requestSizeBytesMax);
  }
}

export class Connection implements StreamHandler, ConnectionFacts {
  readonly info: ConnectionInfo;
  software: ConnectionFacts['software'] = null;
  lastActiveMs: number;
  readonly #stream: Stream;
  readonly #context: ConnectionContext;
  readonly #dispatcher: Dispatcher;
  readonly #reader: FrameReader;
  /** Requests that have not started. */
  readonly #waiting: Slot[] = [];
  /** Started requests, oldest first: the order of the answers. */
  readonly #slots: Slot[] = [];
  /** The last started request is still in its ordered stage. */
  #isOrdering = false;
  #isPaused = false;
  #isWaitingForRoom = false;
  /** Nothing is read and no request starts. null: the client was never above its quota. */
  #pause: Pause | null = null;
  #isFlushPlanned = false;
  /** `stream.end` was called: no more writes. */
  #isEnded = false;
  #isClosed = false;
  #isEnding = false;
  /** A failed acks-0 produce or an invalid request closed the connection: later requests are dropped. */
  #isCut = false;
  /**
   * Why the data behind the waiting frames is not a frame. The waiting requests are served before the
   * connection closes.
   */
  #invalidFrame: string | null = null;
  #unsentSizeBytes = 0;
  /** Nothing but a login has arrived: the next frame may be a hello. */
  #mayBeBroker = true;
  /** Takes over the stream if the client is another broker of the cluster. */
  #successor: StreamHandler | null = null;

  /**
   * @param isHeld  Requests wait until `admit`. Another broker need not wait.
   */
  constructor(
    stream: Stream,
    info: ConnectionInfo,
    context: ConnectionContext,
    private isHeld = false,
  ) {
    this.#stream = stream;
    this.info = info;
    this.#context = context;
    this.#dispatcher = context.dispatcher;
    this.#reader = new FrameReader(context.framePool, new FrameLimit(context, info.session));
    this.lastActiveMs = context.host.monotonic.nowMs();
  }

  get isIdle(): boolean {
    return this.#slots.length === 0 && this.#waiting.length === 0 && this.#unsentSizeBytes === 0;
  }

  readBuffer(): Uint8Array {
    return this.#successor === null ? this.#reader.readBuffer() : this.#successor.readBuffer();
  }

  onData(sizeBytes: number): void {
    if (this.#successor !== null) {
      this.#successor.onData(sizeBytes);
      return;
    }
    if (this.#isClosed || this.#isCut || this.#invalidFrame !== null) return;
    this.#lookAtClock();
    try {
      this.#reader.advance(sizeBytes);
      for (let frame = this.#reader.next(); frame !== null; frame = this.#reader.next()) {
        if (this.#mayBeBroker && this.#handOver(frame)) return;
        this.#mayBeBroker &&= this.#isOfLogin(frame);
        this.#context.inFlight.add(frame.buffer.length);
        this.#waiting.push(slotOf(frame, this.lastActiveMs));
        this.#context.counters.requestsWaiting++;
      }
    } catch (error) {
      if (!(error instanceof FrameSizeError)) throw error;
      this.#invalidFrame = describeInvalidFrame(error);
      this.#stream.pauseReading();
    }
    this.#startRequests();
    this.#pauseIfFull();
  }

  /**
   * Hands the stream over if the frame is another broker's hello, or ends it if the client has no right to
   * be one. Connections of brokers are exempt from the limits and the idle timeout.
   */
  #handOver(frame: Frame): boolean {
    const { acceptPeer } = this.#context;
    if (!isHello(frame) || !acceptPeer || this.info.session.judge(HELLO_API_KEY) !== null) return false;
    // A broker sends its hello when its login is answered, and nothing after it until that is answered.
    if (this.#slots.length + this.#waiting.length + this.#reader.pendingSizeBytes > 0) return false;
    const hello = Buffer.from(frame.buffer);
    frame.release();
    if (!this.#context.isBroker(this.info)) {
      this.destroy();
      return true;
    }
    this.#reader.close();
    this.#isClosed = true;
    this.#context.connectionClosed(this);
    this.#successor = acceptPeer(this.#stream, hello);
    return true;
  }

  /** Other brokers log in before this one is open to clients, and without a place among them. */
  #isOfLogin({ buffer }: Frame): boolean {
    const { sasl } = this.info.session;
    if (sasl === null || sasl.takesBareTokens || !this.#context.acceptPeer || buffer.length < 4) return false;
    const { apiKey } = peekApi(buffer);
    return apiKey === SASL_HANDSHAKE_KEY || apiKey === SASL_AUTHENTICATE_KEY;
  }

  onClose(error: Error | null): void {
    this.#successor?.onClose(error);
    if (this.#isClosed) return;
    if ((error as { readonly code?: unknown } | null)?.code === 'TLS_HANDSHAKE') this.#logEnd(error!.message);
    this.#isClosed = true;
    this.#pause?.cancel();
    this.#reader.close();
    this.#dropWaiting();
    // Running requests keep their frames until they finish; their answers are dropped.
    for (const { buffers, request } of this.#slots) {
      if (buffers === null || request === null) continue;
      this.#context.counters.answersWaiting--;
      request.sent?.();
    }
    this.#slots.splice(0, this.#slots.length, ...this.#slots.filter((slot) => slot.buffers === null));
    for (const slot of [...this.#slots]) slot.request?.cancelled?.();
    this.#context.connectionClosed(this);
  }

  /** There is a place for this connection: its requests may start. */
  admit(): void {
    this.isHeld = false;
    this.begin();
  }

  /** Called when the server opens: starts the requests that waited for it. */
  begin(): void {
    this.#lookAtClock();
    this.#startRequests();
    this.#resumeIfRoom();
  }

  /** Closes the connection after the requests that were read are answered. */
  end(): void {
    if (this.#isClosed || this.#isEnding) return;
    this.#isEnding = true;
    this.#stream.pauseReading();
    if (this.#pause?.isOn) {
      this.#pause.cancel();
      this.begin();
    }
    this.#endIfDone();
  }

  destroy(): void {
    this.#stream.destroy();
    this.onClose(null);
  }

  #dropWaiting(): void {
    this.#context.counters.requestsWaiting -= this.#waiting.length;
    for (const { frame } of this.#waiting.splice(0)) this.#dropFrame(frame!);
  }

  #dropFrame(frame: Frame): void {
    this.#context.inFlight.remove(frame.buffer.length);
    frame.release();
  }

  #startRequests(): void {
    const isServed = this.#context.isOpen && !this.isHeld;
    while (
      // A request that is answered at once may be the one that exceeds a quota.
      !this.#pause?.isOn &&
      !this.#isOrdering &&
      !this.#isClosed &&
      !this.#isCut &&
      this.#waiting.length > 0 &&
      (isServed || (this.#mayBeBroker && this.#isOfLogin(this.#waiting[0]!.frame!))) &&
      this.#slots.length < this.#context.requestsPerConnectionMax &&
      this.#unsentSizeBytes < unsentSizeBytesMax
    ) {
      this.#start(this.#waiting.shift()!);
    }
    if (
      !isServed ||
      this.#pause?.isOn ||
      this.#invalidFrame === null ||
      this.#isOrdering ||
      this.#isCut ||
      this.#waiting.length > 0
    )
      return;
    this.#refuse(this.#invalidFrame, null);
  }

  #start(slot: Slot): void {
    const frame = slot.frame!;
    let request: StartedRequest;
    this.#context.counters.requestsWaiting--;
    slot.startedUs = this.#sinceUs(slot);
    const { sasl } = this.info.session;
    if (sasl?.takesBareTokens === true) {
      this.#takeToken(slot, sasl);
      return;
    }
    try {
      request = this.#dispatcher.start(frame, this.info);
    } catch (error) {
      if (!(error instanceof RefusedRequestError)) throw error;
      this.#refuse(error.message, frame);
      return;
    }
    slot.request = request;
    slot.apiKey = request.api.key;
    this.#lookAtClock();
    slot.handledUs = this.#sinceUs(slot);
    if (slot.apiKey === API_VERSIONS_KEY) this.software = softwareOf(request) ?? this.software;
    this.#slots.push(slot);
    const { response, ordered } = request;
    if (!(response instanceof Promise)) {
      this.#finish(slot, response);
      return;
    }
    const answered = response.then(
      (value) => {
        this.#lookAtClock();
        this.#finish(slot, value);
      },
      (error: unknown) => {
        this.#lookAtClock();
        this.#finish(slot, this.#dispatcher.failed(request, error));
      },
    );
    if (ordered === 'now') return;
    this.#isOrdering = true;
    (ordered ?? answered).then(this.#onOrdered, this.#onOrdered);
  }

  /** After version 0 of SaslHandshake, tokens are frames of their own, and a failure has no answer. */
  #takeToken(slot: Slot, sasl: SaslDialogue): void {
    const result = sasl.authenticate(Buffer.from(slot.frame!.buffer));
    this.#dropFrame(slot.frame!);
    slot.frame = null;
    this.#slots.push(slot);
    if (typeof result !== 'function') {
      this.#sendToken(slot, sasl, result);
      return;
    }
    this.#isOrdering = true;
    result((answer) => {
      if (this.#isClosed) return;
      this.#sendToken(slot, sasl, answer);
      this.#onOrdered();
    });
  }

  #sendToken(slot: Slot, sasl: SaslDialogue, { failure, token }: TokenAnswer): void {
    if (failure !== null) {
      this.#logEnd(failure);
      this.#cut(slot);
      this.#context.host.monotonic.after(sasl.failureDelayMs, () => {
        slot.buffers = [];
        this.#planFlush();
      });
      return;
    }
    const size = Buffer.alloc(4);
    size.writeInt32BE(token.length);
    slot.buffers = [size, token];
    this.#unsentSizeBytes += size.length + token.length;
    this.#planFlush();
  }

  readonly #onOrdered = (): void => {
    this.#isOrdering = false;
    if (this.#waiting.length > 0) this.#lookAtClock();
    this.#startRequests();
    this.#resumeIfRoom();
  };

  /** Must not throw: an error in these promise callbacks would be unhandled. */
  #finish(slot: Slot, response: unknown): void {
    const request = slot.request!;
    if (this.#isClosed) {
      this.#dropFrame(slot.frame!);
      request.sent?.();
      const at = this.#slots.indexOf(slot);
      if (at >= 0) this.#slots.splice(at, 1);
      return;
    }
    const answer = this.#context.quotas.isActive ? this.#charge(slot, response) : response;
    const buffers = answer === null || answer === 'close' ? [] : this.#dispatcher.encode(request, answer);
    this.#dropFrame(slot.frame!);
    if (response === 'close' || buffers === null || request.closes === true) this.#cut(slot);
    else if (slot.apiKey === SASL_AUTHENTICATE_KEY && this.info.session.sasl?.hasFailed) this.#cut(slot);
    slot.buffers = buffers ?? [];
    slot.readyUs = this.#sinceUs(slot);
    this.#context.counters.answersWaiting++;
    for (const buffer of slot.buffers) this.#unsentSizeBytes += buffer.length;
    this.#planFlush();
  }

  /** The answer says how long the client is to wait, and is sent at once (KIP-219). */
  #charge(slot: Slot, response: unknown): unknown {
    const { host, quotas } = this.#context;
    const throttleTimeMs = charge(quotas, slot, response, this.lastActiveMs);
    if (throttleTimeMs === 0) return response;
    if (!this.#isEnding) {
      this.#pause ??= new Pause(host.monotonic, () => this.begin());
      this.#pause.extend(throttleTimeMs, this.lastActiveMs);
      if (!this.#isPaused) this.#stream.pauseReading();
      this.#isPaused = true;
    }
    return response === null ? null : { ...(response as object), throttleTimeMs };
  }

  /** Closes the connection after this slot. Waiting requests are dropped, and nothing more is read. */
  #cut(slot: Slot): void {
    slot.closesAfter = true;
    this.#isCut = true;
    this.#stream.pauseReading();
    this.#dropWaiting();
  }

  #planFlush(): void {
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    this.#context.host.afterCall(this.#flush);
  }

  /** Sends the answers that are ready, in order, up to the first one that is not. */
  readonly #flush = (): void => {
    this.#isFlushPlanned = false;
    if (this.#isClosed || this.#isEnded) return;
    const slots = this.#slots;
    const buffers: Uint8Array[] = [];
    const sent: (() => void)[] = [];
    let sizeBytes = 0;
    let taken = 0;
    let closes = false;
    while (taken < slots.length && !closes) {
      const slot = slots[taken]!;
      if (slot.buffers === null) break;
      for (const buffer of slot.buffers) {
        buffers.push(buffer);
        sizeBytes += buffer.length;
      }
      if (slot.request?.sent !== undefined) sent.push(slot.request.sent);
      closes = slot.closesAfter;
      taken++;
    }
    const answered = slots.splice(0, taken);
    this.#countAnswers(answered);
    if (buffers.length > 0) {
      this.#stream.write(buffers, () => this.#written(sizeBytes, sent, answered));
    } else {
      for (const done of sent) done();
    }
    if (closes) {
      this.#isEnded = true;
      this.#stream.end();
      return;
    }
    this.#startRequests();
    this.#resumeIfRoom();
    this.#endIfDone();
  };

  /** The clock was read a moment ago, when the last answer became ready. */
  #countAnswers(slots: readonly Slot[]): void {
    const { counters } = this.#context;
    for (const slot of slots) {
      if (slot.apiKey < 0) continue;
      slot.sentUs = this.#sinceUs(slot);
      counters.answersWaiting--;
      counters.answered(slot.apiKey, slot);
      // The slot stays until the socket has taken the answer. The memory of the request need not.
      slot.frame = null;
      slot.request = null;
      slot.buffers = null;
    }
  }

  #written(sizeBytes: number, sent: readonly (() => void)[], answered: readonly Slot[]): void {
    this.#unsentSizeBytes -= sizeBytes;
    for (const done of sent) done();
    this.#lookAtClock();
    for (const slot of answered) {
      if (slot.apiKey >= 0) this.#context.counters.sent(slot.apiKey, this.#sinceUs(slot) - slot.sentUs);
    }
    if (this.#isClosed) return;
    this.#startRequests();
    this.#resumeIfRoom();
    this.#endIfDone();
  }

  /**
   * Done at the beginning of callbacks and after a handler, not for each stage: with many small requests it counts.
   */
  #lookAtClock(): void {
    this.lastActiveMs = this.#context.host.monotonic.nowMs();
  }

  /** An integer, for which V8 makes no object. It overflows after half an hour. */
  #sinceUs({ arrivedMs }: Slot): number {
    return ((this.lastActiveMs - arrivedMs) * 1000) | 0;
  }

  #pauseIfFull(): void {
    if (this.#isPaused || this.#isClosed) return;
    const isFull = this.#context.inFlight.isFull;
    const isCrowded = this.#waiting.length >= this.#context.requestsPerConnectionMax;
    const isNoHello = this.#waiting.length > 0 || this.#reader.pendingSizeBytes > helloSizeBytesMax;
    if (!isFull && !isCrowded && !(this.isHeld && isNoHello)) return;
    this.#isPaused = true;
    this.#stream.pauseReading();
    if (isFull) this.#waitForRoom();
  }

  #waitForRoom(): void {
    if (this.#isWaitingForRoom) return;
    this.#isWaitingForRoom = true;
    this.#context.inFlight.waitForRoom(() => {
      this.#isWaitingForRoom = false;
      this.#resumeIfRoom();
    });
  }

  #resumeIfRoom(): void {
    if (!this.#isPaused || this.#isClosed || this.#isEnding || this.#isCut || this.#invalidFrame !== null)
      return;
    if (this.isHeld || this.#pause?.isOn) return;
    if (this.#waiting.length >= this.#context.requestsPerConnectionMax / 2) return;
    if (this.#context.inFlight.isFull) {
      this.#waitForRoom();
      return;
    }
    this.#isPaused = false;
    this.#stream.resumeReading();
  }

  #endIfDone(): void {
    if (this.#isEnding && !this.#isClosed && this.isIdle) this.#stream.end();
  }

  /** Logs one line for invalid data and closes the connection after the earlier requests are answered. */
  #refuse(reason: string, frame: Frame | null): void {
    this.#logEnd(reason);
    if (frame !== null) this.#dropFrame(frame);
    const end: Slot = { ...slotOf(null, 0), buffers: [] };
    this.#cut(end);
    this.#slots.push(end);
    this.#planFlush();
  }

  #logEnd(reason: string): void {
    const { id, listenerName, remoteAddress, remotePort } = this.info;
    this.#context.logger.warn(
      { connection: id, listener: listenerName },
      `Closing the connection from ${remoteAddress}:${remotePort}: ${reason}`,
    );
  }
}

const slotOf = (frame: Frame | null, arrivedMs: number): Slot => ({
  frame,
  arrivedMs,
  apiKey: -1,
  request: null,
  buffers: null,
  closesAfter: false,
  startedUs: 0,
  handledUs: 0,
  readyUs: 0,
  sentUs: 0,
});
