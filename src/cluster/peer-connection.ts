/**
 * The contact with one other node: one link in each direction.
 *
 * It is complete when both links are open and each side has sent on its own link that it hears the other's.
 * Each side sends that first, so everything that arrives after `onPeerUp` belongs to this contact; messages
 * outside of a complete contact belong to an older one and are dropped.
 */
import { addressText } from '../../protocol';
import type { LogEntry, LogKey } from '../../storage';
import type { BrokerConfig } from '../config/broker-config';
import type { Host, Network, Stream, StreamHandler, Timer } from '../host/host';
import type { LinkTraffic } from '../telemetry/counters';
import type { Logger } from '../telemetry/logger';
import { AcceptedLink, type AcceptedLinkEvents } from './accepted-link';
import { DIAL_TIMEOUT_MS_MAX, type FailedDials, longerTimeoutMs, retryDelayMs } from './dial-backoff';
import { type DialFault, DialRejections, REASON_LENGTH_MAX, reasonOf } from './dial-rejections';
import { DialledLink } from './dialled-link';
import type { Hello, HelloResponse } from './hello';
import type { LinkFault } from './link-faults';
import { type BodyFlow, FrameKind, MARK_TOPIC } from './link-frames';
import { OfferedLink } from './offered-link';
import { type Address, type AddressSource, isSameAddress, PeerAddress } from './peer-address';
import { PeerRequests, type ResponseCallback } from './peer-requests';
import { RecordRoute, type RecordTarget } from './record-route';
import { type OwnStalls, SilenceLimit, type SilenceSettings } from './silence-limit';
import type { PeerIdentity, PeerListener, PeerState, RaftMessage, RecordTraffic } from './types';

export interface PeerConnectionLimits extends SilenceSettings {
  readonly unsentSizeBytesMax: number;
  readonly frameSizeBytesMax: number;
}

/** Limit for an append without its first entry, which may be as large as a request. */
const APPEND_SIZE_BYTES_MAX = 64 * 1024 * 1024;
/** Applies only to the default limit: an operator who sets one expects it to stay within a small factor. */
const SILENCE_CEILING_MS = 5_000;

export function peerConnectionLimits(config: BrokerConfig): PeerConnectionLimits {
  return {
    heartbeatIntervalMs: config.int('cluster.heartbeat.interval.ms'),
    silenceMsMax: config.int('cluster.silence.limit.ms'),
    ...(config.isSet('cluster.silence.limit.ms')
      ? {}
      : { silenceCeilingMs: SILENCE_CEILING_MS, followsQuotas: true }),
    unsentSizeBytesMax: config.int('cluster.unsent.bytes'),
    frameSizeBytesMax: config.requestSizeBytesMax + APPEND_SIZE_BYTES_MAX,
  };
}

/** Shared by all contacts of one node. */
export interface PeerConnectionContext {
  readonly self: PeerIdentity;
  readonly host: Host;
  readonly logger: Logger;
  readonly limits: PeerConnectionLimits;
  readonly listener: PeerListener;
  readonly traffic: LinkTraffic;
  readonly ownStalls: OwnStalls;
  /** See `PeerLinksOptions`. */
  readonly hasCredentials: boolean;
  readonly records: RecordTraffic | null;
  readonly hasSoleFounder: boolean;
  /** Gets all faults of the two links with that node. */
  onFaultsChanged(nodeId: number, faults: readonly LinkFault[]): void;
  hello(link: number): Hello;
  /** See `PeerLinks.accept`. */
  accept(stream: Stream, hello: Buffer): StreamHandler;
  /** null: the link is accepted. */
  whyRefused(hello: Hello): string | null;
  onTold(from: PeerIdentity, topic: string, body: Buffer): void;
  /** Returns false if no handler is registered for requests of this topic. */
  onRequest(from: PeerIdentity, topic: string, body: Buffer, respond: (body: Buffer) => void): boolean;
}

const DIAL_TIMEOUT_MS_MIN = 500;
/** The longest round trip that a new link waits for, unless the silence limit calls for more. */
const ROUND_TRIP_MS_MAX = 2_000;

export class PeerConnection implements PeerState, AcceptedLinkEvents {
  readonly nodeId: number;
  readonly #context: PeerConnectionContext;
  readonly #requests: PeerRequests;
  /**
   * Silence is counted in heartbeats of this node, so that time in which its own event
   * loop was blocked does not count.
   */
  readonly #silenceLimit: SilenceLimit;
  readonly #address = new PeerAddress();
  /** null: every link may carry records. */
  readonly #route: RecordRoute | null;
  /** Records were dropped on the current link, so the contact must start again before any is sent. */
  #hasWithheld = false;
  #offer: OfferedLink | null = null;
  /** Whether this node has reached the present process by dialling it. `missed`: it has dialled twice meanwhile. */
  #dialBack: 'pending' | 'reached' | 'missed' = 'pending';
  #identity: PeerIdentity | null = null;
  #out: DialledLink | null = null;
  #in: AcceptedLink | null = null;
  #linkLast = 0;
  #remoteAddress = '';
  #silentTicks: number;
  /** Declared down because of silence, not because its process has exited. */
  #isPresumedGone = false;
  /** Another node has declared it down, and nothing has arrived from it since. */
  #isDoubted = false;
  /** Ticks that do not count as silence, because the peer cannot have responded to a new link yet. */
  #graceTicks = 0;
  /** Since `#out` began to connect, or sent its hello. */
  #dialTicks = 0;
  /** The dial timeout that earlier attempts call for. */
  #backoffMs = 0;
  #roundTripMs = 0;
  /**
   * Attempts that are still connecting although the next one has begun; the first to connect is used. So a long
   * timeout does not delay the contact when a broken network heals.
   */
  readonly #overdue = new Set<DialledLink>();
  /** Both links are open, and each side hears the other. */
  #isComplete = false;
  /** `onPeerUp` was called more recently than `onPeerDown`. */
  #isUp = false;
  /** Its address refuses connections: the process is gone. */
  #isRefused = false;
  #failures = 0;
  #outcome: FailedDials['outcome'] = 'absent';
  #retry: Timer | null = null;
  /** The last logged connection problem, so that each is logged once. */
  #obstacle: string | null = null;
  #routeObstacle: string | null = null;
  readonly #rejections = new DialRejections();
  /** See `HelloResponse.dialFault`. */
  #peersFault: string | undefined;
  #reportedReasons: { readonly own?: string | undefined; readonly peers?: string | undefined } = {};
  #isClosed = false;

  constructor(nodeId: number, context: PeerConnectionContext) {
    this.nodeId = nodeId;
    this.#context = context;
    this.#requests = new PeerRequests(context.host, nodeId);
    const { heartbeatIntervalMs } = context.limits;
    this.#silenceLimit = new SilenceLimit(context.limits, context.ownStalls);
    this.#silentTicks = this.#silenceLimit.ticksMax;
    this.#route =
      context.records === null
        ? null
        : new RecordRoute({
            tickMs: heartbeatIntervalMs,
            trustedHost: () => this.#address.trustedHost,
            dial: (address, timeoutMs) => this.#newLink({ ...address, timeoutMs }),
            onUnreachable: (reasons) => this.#noteUnreachable(reasons),
          });
  }

  /** Only for a contact that `isMet`. */
  get identity(): PeerIdentity {
    return this.#identity!;
  }

  get isMet(): boolean {
    return this.#identity !== null;
  }

  get remoteAddress(): string {
    return this.#remoteAddress;
  }

  /** It is one of the configured voters or bootstrap servers. */
  get isInConfiguration(): boolean {
    return this.#address.isInConfiguration;
  }

  get isHeard(): boolean {
    return this.#silentTicks < this.#ticksMax;
  }

  /**
   * The extra ticks allow for a false positive here; they are dropped when another node finds the peer silent
   * too.
   */
  get #ticksMax(): number {
    return this.#isDoubted ? this.#silenceLimit.ticksMin : this.#silenceLimit.ticksMax;
  }

  /** See `Peers.slowdown`. */
  get slowdown(): number {
    return this.isHeard ? this.#silenceLimit.slowdown : 1;
  }

  get hearsUs(): boolean {
    return this.#isUp;
  }

  get unsentSizeBytes(): number {
    return this.#out?.unsentSizeBytes ?? 0;
  }

  /** The buffers of both links. */
  get heldSizeBytes(): number {
    return this.unsentSizeBytes + (this.#in?.heldSizeBytes ?? 0);
  }

  /** Closes both links and frees their buffers. Each side then opens a new one. */
  reconnect(reason: string): void {
    if (this.#in !== null || this.#out?.state === 'open')
      this.#noteObstacle(`Closing the links with ${this.#name}: ${reason}`);
    this.#route?.stop()?.close();
    this.#closeOverdue();
    this.#out?.break(null);
    this.#in?.onClose(null);
  }

  get withholdsRecords(): boolean {
    const route = this.#route;
    return route !== null && route.target !== 'any-link' && this.#out?.address.isInterBroker !== true;
  }

  /** The first attempt to make contact has neither succeeded nor failed yet. */
  get isConnecting(): boolean {
    // A node that this one cannot dial needs time to make the attempt itself.
    if (!this.isMet && this.#address.current === null) return true;
    return !this.#isComplete && this.#failures === 0 && (this.#out !== null || this.#in !== null);
  }

  /** The contact is about to start again at the inter-broker listener. */
  get isMoving(): boolean {
    if (!Array.isArray(this.#route?.target) || !this.isHeard || this.#routeObstacle !== null) return false;
    return this.withholdsRecords || !this.#isComplete;
  }

  /**
   * The peer should open a connection for this node's link, because this node may have no address to dial. Behind
   * NAT, or with several interfaces, the peer does not listen at the address that its links come from.
   */
  get wantsOffer(): boolean {
    if (this.#out?.state === 'open' || this.#address.isConfigured) return false;
    return !this.#mayDialAnnounced || this.#dialBack === 'missed';
  }

  /** A hello may name any address, so none of them gets this node's credentials. */
  get #mayDialAnnounced(): boolean {
    const hello = this.#in?.hello;
    return !this.#context.hasCredentials && hello?.port !== 0 && hello?.hasOwnSettings !== true;
  }

  /** Why this node cannot open its link, or cannot move it to the inter-broker listener. */
  get dialFault(): DialFault | null {
    const isStuck = this.#routeObstacle !== null && this.#isUp && this.withholdsRecords;
    return isStuck
      ? { reason: this.#routeObstacle!.slice(0, REASON_LENGTH_MAX), isCertain: true }
      : this.#rejections.fault;
  }

  #reportFaults(own: DialFault | null, peers: string | undefined): void {
    if (own?.reason === this.#reportedReasons.own && peers === this.#reportedReasons.peers) return;
    this.#reportedReasons = { own: own?.reason, peers };
    const [selfId, peerId] = [this.#context.self.nodeId, this.nodeId];
    this.#context.onFaultsChanged(peerId, [
      ...(own === null ? [] : [{ ...own, fromId: selfId, toId: peerId }]),
      ...(peers === undefined ? [] : [{ reason: peers, isCertain: true, fromId: peerId, toId: selfId }]),
    ]);
  }

  setRecordTarget(target: RecordTarget): void {
    this.#route?.setTarget(target);
    if (this.#hasWithheld && !this.withholdsRecords) this.#out?.break(null);
  }

  setAddress(choices: readonly Address[], source: AddressSource): void {
    const before = this.#address.current;
    this.#address.learn(choices, source);
    if (isSameAddress(before, this.#address.current)) return;
    this.#failures = 0;
    this.#rejections.clear();
    this.#dialAgain();
  }

  // Sending.

  /** The link to send on, or null while the contact is not complete. */
  #open(): DialledLink | null {
    return this.#isComplete ? this.#out : null;
  }

  send(key: LogKey, message: RaftMessage): void {
    if (message.to.incarnation !== this.#identity?.incarnation) return;
    if (this.withholdsRecords && this.#context.records!.includesLog(key))
      this.#hasWithheld ||= this.#isComplete;
    else this.#open()?.message(key, message);
  }

  /** False: it was not sent. */
  #sendBody(kind: number, id: number, topic: string, body: Buffer): boolean {
    if (!this.withholdsRecords || !this.#context.records!.includesBody(topic, body))
      return this.#open()?.body(kind, id, topic, body) ?? false;
    this.#hasWithheld ||= this.#isComplete && kind === FrameKind.told;
    return false;
  }

  tell(topic: string, body: Buffer): void {
    this.#sendBody(FrameKind.told, 0, topic, body);
  }

  request(topic: string, body: Buffer, timeoutMs: number, done: ResponseCallback): void {
    const send = (id: number): boolean => this.#sendBody(FrameKind.request, id, topic, body);
    this.#requests.request(topic, timeoutMs, send, done);
  }

  hasRoom(key: LogKey, entries: readonly LogEntry[]): boolean {
    return this.#out?.hasRoom(key, entries) ?? true;
  }

  whenRoom(sizeBytesMax: number, run: () => void, flow?: BodyFlow): void {
    const link = this.#open();
    if (link === null) this.#context.host.endOfTurn(run);
    else link.whenRoom(sizeBytesMax, run, flow);
  }

  keepAlive(): void {
    this.#open()?.keepAlive();
  }

  helloAgain(): void {
    if (this.#in !== null) this.onHelloAgain(this.#in, this.#in.hello);
    const link = this.#out;
    if (link?.state !== 'open') return;
    link.body(FrameKind.hello, 0, '', Buffer.from(JSON.stringify(this.#hello(link.number))));
  }

  // Receiving.

  onHeard(sizeBytes = 0): void {
    this.#context.traffic.bytesIn += sizeBytes;
    if (this.#isPresumedGone) this.#silenceLimit.misjudged(this.#silentTicks);
    else if (this.isHeard) this.#silenceLimit.heard(this.#silentTicks, this.#context.host.monotonic.nowMs());
    this.#isPresumedGone = this.#isDoubted = false;
    this.#silentTicks = this.#graceTicks = 0;
  }

  /** The peer is heard on a new link, and needs up to `graceMs` before its heartbeats arrive. */
  #onGreeted(graceMs: number): void {
    this.onHeard();
    // A peer that is up may lead partitions, so its failure must not go unnoticed for longer than necessary.
    const allowedMs = this.#isUp ? this.#roundTripMs : graceMs;
    this.#graceTicks = Math.floor(allowedMs / this.#context.limits.heartbeatIntervalMs);
  }

  /** See `Peers.doubt`. */
  doubt(): void {
    // A message that has just arrived proves that the process is alive.
    if (this.#isDoubted || !this.#isUp || this.#silentTicks <= 1) return;
    this.#context.host.endOfTurn(() => {
      if (this.#isDoubted || !this.#isUp || this.#silentTicks <= 1) return;
      this.#isDoubted = true;
      if (!this.isHeard) this.#giveUp();
    });
  }

  onHeartbeat(): void {
    if (this.#out !== null && this.#in?.heard === this.#out.number) this.#complete();
  }

  onFarewell(): void {
    this.#lose('it does not hear this broker');
  }

  onMessage(key: LogKey, message: RaftMessage): void {
    if (this.#isComplete) this.#context.listener.onMessage(key, message);
  }

  onBody(kind: number, id: number, topic: string, body: Buffer): void {
    if (!this.#isComplete) return;
    if (topic === MARK_TOPIC) this.#out!.onMark(kind, id, body);
    else if (kind === FrameKind.response) this.#requests.onResponse(id, body);
    else if (kind === FrameKind.noResponse) this.#requests.onNoResponse(id, topic);
    else if (kind === FrameKind.told) this.#context.onTold(this.identity, topic, body);
    else {
      // A response belongs to the contact in which the request arrived, and is dropped if that has ended.
      const link = this.#out!;
      const hasResponse = this.#context.onRequest(this.identity, topic, body, (response) => {
        if (link === this.#open()) link.body(FrameKind.response, id, topic, response);
      });
      if (!hasResponse) link.body(FrameKind.noResponse, id, topic, Buffer.alloc(0));
    }
  }

  onHelloAgain(link: AcceptedLink, hello: Hello): void {
    if (this.#context.whyRefused(hello) !== null) link.onClose(null);
    else if (hello !== link.hello) this.#silenceLimit.quotaStallMs = hello.quotaStallMs ?? 0;
  }

  // Links.

  /** Another live process has this node id, so `other` is misconfigured, or runs on a copy of its disk. */
  isTakenFrom(other: PeerIdentity): boolean {
    return this.#in !== null && this.isHeard && this.identity.bootId !== other.bootId;
  }

  /** Takes a link whose hello has no conflict; null when the same process has opened a newer link. */
  accept(stream: Stream, hello: Hello): StreamHandler | null {
    const { self, limits } = this.#context;
    const before = this.#in?.hello;
    if (before?.bootId === hello.bootId && before.link >= hello.link) return null;
    if (this.#identity?.bootId === hello.bootId && this.#dialBack === 'pending') this.#dialBack = 'missed';
    this.#meet(hello, null);
    this.#silenceLimit.quotaStallMs = hello.quotaStallMs ?? 0;
    this.#in?.close();
    this.#onGreeted(ROUND_TRIP_MS_MAX);
    this.#remoteAddress = stream.remoteAddress;
    this.#in = new AcceptedLink(stream, hello, self, limits.frameSizeBytesMax, this);
    this.#break();
    const address = { host: hello.host === '' ? stream.remoteAddress : hello.host, port: hello.port };
    this.#address.onHello(hello.hasOwnSettings === true);
    this.setAddress(this.#mayDialAnnounced ? [address] : [], 'announced');
    // The process is alive, so whatever made dialling fail may be resolved.
    if (this.#out === null || (this.#out.state === 'dialling' && this.#dialTicks > 0)) this.#dialAgain();
    this.#sendHeartbeat();
    return this.#in;
  }

  /** Uses a connection that the peer has opened as this node's link; null if it is not needed. */
  takeOffer(stream: Stream, hello: Hello): StreamHandler | null {
    if (!this.wantsOffer || hello.bootId !== this.#in?.hello.bootId) return null;
    this.#out?.close();
    this.#closeOverdue();
    this.#dialTicks = 0;
    const at = { host: stream.remoteAddress, port: stream.remotePort, timeoutMs: 0 };
    this.#out = this.#newLink(at, (_at, _handler, done) => done(null, stream));
    return this.#out;
  }

  onLinkClosed(link: AcceptedLink, error: Error | null): void {
    if (link !== this.#in) return;
    this.#in = null;
    if (isFault(error)) this.#noteObstacle(`The link from ${this.#name} broke: ${error.message}`);
    this.#break();
    if (this.#isRefused) this.#lose('it refuses connections');
  }

  #dialAgain(): void {
    if (this.#out?.state === 'open') return;
    this.#retireAttempt();
    this.#out = null;
    this.#retry?.cancel();
    this.#retry = null;
    this.#dial();
  }

  /** Makes way for another attempt, which gets more time. */
  #retireAttempt(): void {
    if (this.#out === null) return;
    if (this.#out.state === 'dialling') this.#overdue.add(this.#out);
    else this.#out.close();
    this.#backoffMs = longerTimeoutMs(this.#dialTimeoutMs);
  }

  #closeOverdue(): void {
    for (const link of this.#overdue) link.close();
    this.#overdue.clear();
  }

  #dial(): void {
    const address = this.#address.next(this.#in !== null);
    if (address === null || this.#isClosed) return;
    this.#dialTicks = 0;
    this.#out = this.#newLink({ ...address, timeoutMs: this.#dialTimeoutMs });
  }

  get #dialTicksMax(): number {
    const { host, limits } = this.#context;
    const configured = Math.ceil(
      Math.max(DIAL_TIMEOUT_MS_MIN, 2 * limits.silenceMsMax) / limits.heartbeatIntervalMs,
    );
    return Math.max(configured, this.#silenceLimit.predictedTicks(host.monotonic.nowMs()));
  }

  get #dialTimeoutMs(): number {
    return Math.max(this.#backoffMs, this.#dialTicksMax * this.#context.limits.heartbeatIntervalMs);
  }

  #isOverdue({ state }: DialledLink): boolean {
    if (this.#dialTicks <= this.#dialTicksMax) return false;
    const waitedMs = this.#dialTicks * this.#context.limits.heartbeatIntervalMs;
    return state === 'dialling' || waitedMs > Math.min(this.#backoffMs, ROUND_TRIP_MS_MAX);
  }

  #newLink(at: Address & { readonly timeoutMs: number }, connect?: Network['connect']): DialledLink {
    const { host, limits } = this.#context;
    return new DialledLink({
      host,
      at,
      ...(connect === undefined ? {} : { connect }),
      onConnected: (link) => this.#onConnected(link),
      unsentSizeBytesMax: limits.unsentSizeBytesMax,
      traffic: this.#context.traffic,
      onResponse: (link, response) => this.#onResponse(link, response),
      onClosed: (link, error) => this.#onDialledClosed(link, error),
    });
  }

  #onConnected(link: DialledLink): Hello {
    if (link === this.#route?.attempt) this.#route.onConnected();
    if (this.#overdue.delete(link)) {
      this.#out?.close();
      this.#out = link;
    }
    if (link === this.#out) {
      this.#closeOverdue();
      this.#dialTicks = 0;
    }
    return this.#hello(++this.#linkLast);
  }

  #hello(link: number): Hello {
    return { ...this.#context.hello(link), voterId: this.isInConfiguration ? this.nodeId : null };
  }

  #onResponse(link: DialledLink, response: HelloResponse): void {
    const obstacle = this.#obstacleIn(response);
    if (link === this.#route?.attempt) {
      if (obstacle !== null) return this.#route.fail(response.refused ?? 'another broker listens there');
      this.#out?.close();
      this.#out = this.#route.stop();
      this.#break();
    }
    this.#rejections.clear();
    this.#peersFault = response.refused === null ? response.dialFault : undefined;
    if (obstacle !== null) {
      this.#noteObstacle(obstacle);
      link.close();
      this.#onDialledClosed(link, null);
      return;
    }
    this.#meet(response as PeerIdentity, link);
    this.#address.reached();
    if (this.#dialBack === 'pending') this.#dialBack = 'reached';
    this.#isRefused = this.#hasWithheld = false;
    this.#roundTripMs = link.roundTripMs;
    this.#backoffMs = Math.min(DIAL_TIMEOUT_MS_MAX, Math.ceil(2 * (link.connectMs + link.roundTripMs)));
    // The peer's link is likely to take as long as this one.
    this.#onGreeted(this.#backoffMs);
    if (link.address.isInterBroker === true) this.#noteMoved(link);
    else this.#route?.start();
    if (response.refused === null && response.wantsOffer === true) this.#makeOffer(link.address);
    this.#sendHeartbeat();
    this.onHeartbeat();
  }

  #makeOffer(address: Address): void {
    const { accept, hello, host } = this.#context;
    this.#offer?.withdraw();
    this.#offer = new OfferedLink({
      connect: (at, handler, done) => host.network.connect(at, handler, done),
      at: { ...address, timeoutMs: this.#dialTimeoutMs },
      hello: hello(0),
      accept,
    });
  }

  #obstacleIn(response: HelloResponse): string | null {
    if (response.refused !== null) return `Refused by ${this.#name}: ${response.refused}`;
    if (response.nodeId !== this.nodeId) return `At the address of ${this.#name} is node ${response.nodeId}`;
    // The process at the configured address takes precedence over one that has merely dialled this node.
    return this.isTakenFrom(response) && (this.#isUp || !this.#address.isConfigured)
      ? `At the address of ${this.#name} is another broker with this id than in contact`
      : null;
  }

  #onDialledClosed(link: DialledLink, error: Error | null): void {
    if (link === this.#route?.attempt)
      return this.#route.fail(error === null ? 'the connection was closed' : reasonOf(error));
    if (link === this.#out || this.#overdue.has(link)) this.#countRejection(error);
    if (link !== this.#out) {
      if (this.#overdue.delete(link)) this.#noteDialError(link, error);
      return;
    }
    if (codeOf(error) === 'ETIMEDOUT') {
      this.#retireAttempt();
      this.#onAttemptEnded('overdue', error);
    } else this.#onAttemptEnded(ABSENCE_CODES.includes(codeOf(error)) ? 'absent' : 'obstructed', error);
  }

  #countRejection(error: Error | null): void {
    const isUnreached = [...ABSENCE_CODES, 'ENETUNREACH', 'ETIMEDOUT'].includes(codeOf(error));
    if (isUnreached) this.#rejections.clear();
    else if (this.#rejections.add(error)) this.#address.tryOtherSettings();
    if (isUnreached || this.#rejections.fault !== null) this.#peersFault = undefined;
  }

  #noteDialError(link: DialledLink | null, error: Error | null): void {
    if (link?.address.isFallback !== true && codeOf(error) !== 'ECONNREFUSED' && isFault(error))
      this.#noteObstacle(`The link to ${this.#name} fails: ${reasonOf(error)}`);
  }

  #onAttemptEnded(outcome: FailedDials['outcome'], error: Error | null): void {
    const ended = this.#out;
    this.#out = null;
    this.#outcome = outcome;
    const attempt = this.#route?.stop();
    if (attempt?.state === 'greeting') {
      // The peer closes the old link as soon as it accepts the new one.
      this.#out = attempt;
      this.#dialTicks = 0;
      this.#break();
      return;
    }
    attempt?.close();
    this.#isRefused = codeOf(error) === 'ECONNREFUSED';
    this.#noteDialError(ended, error);
    this.#break();
    // While the process still has a link to this node it is alive, even if it refuses new connections.
    if (this.#isRefused && this.#in === null) this.#lose('it refuses connections');
    // Without an address, there is no way to check that it is alive; if it is, it will dial again.
    if (this.#address.current === null) this.#lose('it closed the connection');
    this.#dialLater();
  }

  /**
   * The first attempt is immediate: a broken link may leave the process alive, and a
   * refused connection proves it dead.
   */
  #dialLater(): void {
    if (this.#isClosed || this.#retry !== null || this.#out !== null) return;
    if (this.#failures++ === 0) {
      this.#dial();
      return;
    }
    const { monotonic, random } = this.#context.host;
    const failed = {
      count: this.#failures - 1,
      outcome: this.#outcome,
      host: this.#address.current?.host ?? '',
      mayFoundAlone: this.#context.hasSoleFounder && this.#address.isConfigured,
    };
    this.#retry = monotonic.after(retryDelayMs(failed, random), () => {
      this.#retry = null;
      if (this.#out === null) this.#dial();
    });
  }

  /** Tells the peer which of its links this node hears: first on a new link, then with every heartbeat. */
  #sendHeartbeat(): void {
    this.#out?.heartbeat(this.#route?.isDeferring === true ? 0 : (this.#in?.hello.link ?? 0));
  }

  // State.

  /** Called once in each heartbeat interval, `lateMs` after its end. */
  tick(nowMs: number, lateMs: number): void {
    this.#reportFaults(this.dialFault, this.#peersFault);
    if (this.isHeard) this.#silenceLimit.tick(this.#silentTicks, nowMs);
    if (this.#graceTicks > 0) this.#graceTicks--;
    else this.#silentTicks++;
    this.#route?.tick();
    const intervalMs = this.#context.limits.heartbeatIntervalMs;
    // Two ticks may fall between two punctual heartbeats.
    this.#out?.tick(intervalMs + lateMs, Math.max(lateMs, (this.#silentTicks - 2) * intervalMs));
    this.#dialTicks++;
    if (this.#out !== null && this.#out.state !== 'open' && this.#isOverdue(this.#out)) {
      this.#retireAttempt();
      this.#onAttemptEnded('overdue', null);
    }
    if (this.#silentTicks === this.#ticksMax) this.#giveUp();
    else this.#sendHeartbeat();
  }

  #giveUp(): void {
    this.#isPresumedGone = this.#isUp;
    this.#lose(`silent for ${(this.#silentTicks - 1) * this.#context.limits.heartbeatIntervalMs} ms`);
  }

  /** Records the identity; a new boot id means that another process has replaced the known one. */
  #meet({ nodeId, incarnation, bootId }: PeerIdentity, link: DialledLink | null): void {
    if (this.#identity?.bootId === bootId) return;
    if (this.#identity !== null) this.#lose('another process took its place', link);
    this.#isPresumedGone = false;
    this.#failures = 0;
    this.#dialBack = 'pending';
    this.#routeObstacle = null;
    this.#rejections.clear();
    this.#silenceLimit.restart();
    this.#identity = { nodeId, incarnation, bootId };
  }

  #complete(): void {
    if (this.#isComplete || this.#out?.state !== 'open' || this.#route?.isDeferring === true) return;
    // The heartbeats sent during the deferral did not tell the peer that it is heard.
    if (this.#route !== null) this.#sendHeartbeat();
    this.#isComplete = true;
    this.#peersFault = undefined;
    this.#out.beginContact();
    this.#failures = 0;
    this.#retry?.cancel();
    this.#retry = this.#obstacle = null;
    if (!this.#isUp) this.#context.logger.info(`In contact with ${this.#name}`);
    this.#isUp = true;
    this.#context.listener.onPeerUp(this.identity);
  }

  /** Messages in flight are lost; the process may still be alive. */
  #break(): void {
    if (!this.#isComplete) return;
    this.#isComplete = false;
    this.#out?.endContact();
    this.#requests.lose();
  }

  /** Treats the process as gone. `kept` is the link to its successor. */
  #lose(reason: string, kept: DialledLink | null = null): void {
    this.#silentTicks = Math.max(this.#silentTicks, this.#ticksMax);
    this.#graceTicks = 0;
    this.#in?.close();
    this.#in = null;
    const link = this.#out;
    // A link that is still being opened may reach the next process.
    if (link !== null && link !== kept && link.state === 'open') {
      link.sayFarewell();
      this.#route?.stop()?.close();
      this.#out = null;
      this.#dialLater();
    }
    this.#break();
    if (!this.#isUp) return;
    this.#isUp = false;
    this.#context.logger.warn(`Lost ${this.#name}: ${reason}`);
    this.#address.lost();
    this.#context.listener.onPeerDown(this.identity);
  }

  /** See `PeerRequests.abandon`. */
  abandonRequests(): void {
    this.#requests.abandon();
  }

  close(): void {
    this.#isClosed = true;
    this.#reportFaults(null, undefined);
    this.#retry?.cancel();
    this.#closeOverdue();
    this.#offer?.withdraw();
    this.#route?.stop()?.close();
    this.#out?.finish();
    this.#out = null;
    this.#in?.close();
    this.#in = null;
    this.#isComplete = false;
  }

  get #name(): string {
    const { current } = this.#address;
    const at = current === null ? '' : ` (${addressText(current)})`;
    return `node ${this.nodeId}${at}`;
  }

  #noteUnreachable(reasons: string): void {
    if (reasons === this.#routeObstacle) return;
    this.#routeObstacle = reasons;
    this.#context.logger.error(
      `No records are replicated to node ${this.nodeId}: cannot open a link to its inter-broker listener (${reasons}). Check advertised.listeners, the certificates and the credentials of that listener.`,
    );
  }

  #noteMoved({ address }: DialledLink): void {
    this.#routeObstacle = null;
    this.#context.logger.info(
      `The link to node ${this.nodeId} uses its inter-broker listener (${addressText(address)})`,
    );
  }

  #noteObstacle(message: string): void {
    if (message === this.#obstacle) return;
    this.#obstacle = message;
    this.#context.logger.warn(message);
  }
}

/** No process is at the address. */
const ABSENCE_CODES: readonly string[] = ['ECONNREFUSED', 'EHOSTUNREACH', 'ENOTFOUND', 'EAI_AGAIN'];

const codeOf = (error: Error | null): string => (error as { code?: string } | null)?.code ?? '';

/** True for errors worth logging: all but a connection that ended. */
function isFault(error: Error | null): error is Error {
  const code = codeOf(error);
  return error !== null && code !== 'ECONNRESET' && code !== 'EPIPE';
}
