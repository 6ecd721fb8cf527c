/** Messages about metadata between brokers: changes for the controller, progress of images, leaders. */

import { ErrorCode } from '../../../protocol';
import type { Fitness } from '../../cluster/fitness';
import type { PeerIdentity, Peers } from '../../cluster/types';
import type { BrokerRegistration } from '../controller/brokers';
import type { PartitionName } from '../controller/changes';
import {
  FIRST_RELEASE_LEVEL,
  FIRST_SHARE_LEVEL,
  METADATA_VERSION_LEVEL,
  MIRROR_VERSION_LEVEL,
  SHARE_VERSION_LEVEL,
} from '../features';
import { decodeLeaders, encodeLeaders, type LeaderNotice, type LeaderTable } from '../leaders';
import type { QuorumImage, Result } from '../types';
import { LeaderRelay } from './leader-relay';
import type { BrokerMetadata, MetadataPeers, Transfer } from './metadata';
import { ProgressWaits } from './progress-waits';

const DECIDE = 'metadata.decide';
const HAS = 'metadata.has';
const LEADERS = 'metadata.leaders';
const LEADERS_WANTED = 'metadata.leaders-wanted';
const TRANSFER = 'metadata.transfer';
const LOST = 'metadata.lost';
const QUORUM = 'metadata.quorum';

interface Decision {
  readonly change: string;
  readonly request: unknown;
  readonly timeoutMs: number;
  /** The sender's highest `metadata.version`. Release 0.1.0 omits it. */
  readonly level?: number;
  /** The highest `share.version` of the sender. Releases without dead letters omit it. */
  readonly shareLevel?: number;
  /** Its highest `pyralog.mirror.version`. Releases without that feature omit it. */
  readonly mirrorLevel?: number;
}

interface Decided {
  /** null: the receiver is not the controller. */
  readonly response: unknown;
  /** The response may depend on all records below this offset, which the receiver must have first. */
  readonly endOffset: number;
}

interface Has {
  readonly endOffset: number;
  readonly timeoutMs: number;
  /** [topic id, partition indexes] */
  readonly partitions: readonly (readonly [string, readonly number[]])[];
}

/** A response may arrive this much later than the timeout of the work. */
const RESPONSE_GRACE_MS = 100;
const LEADERS_PER_MESSAGE = 2_000;
/** The image of a broker with a bad disk stops changing. Above this limit the oldest request is left to time out. */
const AWAITED_MAX = 10_000;

const encode = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const decode = (bytes: Buffer): unknown => JSON.parse(bytes.toString());
const isPartitionName = ({ index, topicId }: PartitionName): boolean =>
  typeof topicId === 'string' && Number.isInteger(index);

export interface MetadataLinkOptions {
  readonly peers: Peers;
  readonly fitness: Pick<Fitness, 'isOutdated' | 'isReachedByAllPeers' | 'isReachedByPeer' | 'reaches'>;
  /** Metadata of this broker; not available yet when the link is created. */
  readonly metadata: () => BrokerMetadata;
  readonly leaders: LeaderTable;
  /** Transfers leadership of a partition that this broker leads. */
  readonly transfer: (request: Transfer, done: (isMoved: boolean) => void) => void;
  readonly quorum: () => QuorumImage | null;
  /** See `MetadataOptions`. */
  readonly epochIfLost: (partition: PartitionName) => number | null;
  /** Limit of leaders per message. Default: 2,000. */
  readonly leadersPerMessage?: number | undefined;
}

/** Timeout for requests that the other broker responds to immediately. */
const RESPONSE_MS = 1_000;

export class MetadataLink implements MetadataPeers {
  readonly relay: LeaderRelay;
  readonly #peers: Peers;
  readonly #fitness: MetadataLinkOptions['fitness'];
  readonly #metadata: () => BrokerMetadata;
  readonly #leaders: LeaderTable;
  readonly #leadersPerMessage: number;
  readonly #progressWaits: ProgressWaits;
  #attempts = 0;
  /** Callbacks that wait for images which this broker does not have yet. */
  #awaited: { readonly endOffset: number; readonly done: () => void }[] = [];

  constructor(options: MetadataLinkOptions) {
    const { fitness, leaders, metadata, peers, quorum, transfer } = options;
    this.#peers = peers;
    this.#metadata = metadata;
    this.#leaders = leaders;
    this.#progressWaits = new ProgressWaits(metadata);
    this.#leadersPerMessage = options.leadersPerMessage ?? LEADERS_PER_MESSAGE;
    this.#fitness = fitness;
    this.relay = new LeaderRelay({ peers, fitness, leaders, leadersPerMessage: this.#leadersPerMessage });
    peers.onRequest(DECIDE, (from, body, respond) => {
      const decision = decode(body) as Decision;
      const { change, request, timeoutMs } = decision;
      if (!Number.isFinite(timeoutMs)) throw new TypeError('invalid timeout');
      const isRegistration = change === 'register-broker';
      const addressed = isRegistration ? this.#addressed(from, decision) : request;
      metadata().decideFor(change, addressed, timeoutMs, (response, endOffset) => {
        // An older release may be unable to read the log. It would wait for it, and never report the reason.
        const isTooOld =
          isRegistration &&
          (response as { why: Result } | null)?.why.errorCode === ErrorCode.UNSUPPORTED_VERSION;
        respond(encode({ response, endOffset: isTooOld ? 0 : endOffset } satisfies Decided));
      });
    });
    peers.onRequest(HAS, (_from, body, response) => this.#onHas(decode(body) as Has, response));
    peers.onRequest(TRANSFER, (_from, body, respond) => {
      const request = decode(body) as Transfer;
      // The transfer starts in a later turn, where an exception would end the process.
      if (
        !isPartitionName(request) ||
        !Number.isInteger(request.nodeId) ||
        !Number.isFinite(request.timeoutMs)
      )
        throw new TypeError('invalid transfer');
      transfer(request, (isMoved) => respond(encode(isMoved)));
    });
    peers.onRequest(LOST, (_from, body, respond) =>
      respond(encode(options.epochIfLost(decode(body) as PartitionName))),
    );
    peers.onRequest(QUORUM, (_from, _body, respond) => respond(encode(quorum())));
    peers.onTold(LEADERS, ({ nodeId }, body) => {
      const notices = decodeLeaders(body);
      leaders.note(notices);
      this.relay.forward(nodeId, notices);
    });
    peers.onTold(LEADERS_WANTED, ({ nodeId }) => this.#tellAllLeaders(nodeId));
    // Peers connect before this broker has its metadata, so their earlier notices about leaders were ignored.
    for (const { identity } of peers.peers()) peers.tell(identity.nodeId, LEADERS_WANTED, Buffer.alloc(0));
  }

  isAlive(nodeId: number): boolean {
    return this.#peers.peer(nodeId)?.isHeard === true || this.#fitness.isReachedByPeer(nodeId);
  }

  /** Called after every check of this broker's fitness. */
  onChecked(): void {
    this.relay.update();
    if (this.#fitness.isOutdated) this.#progressWaits.releaseAll();
  }

  decide(change: string, request: unknown, timeoutMs: number, done: (response: unknown) => void): void {
    this.forward(change, request, timeoutMs, (response, endOffset) => {
      if (response === null || response === 'lost') done(response);
      else this.whenHere(endOffset, () => done(response));
    });
  }

  forward(
    change: string,
    request: unknown,
    timeoutMs: number,
    done: (response: unknown, endOffset: number) => void,
  ): void {
    const nodeId = this.#controllerOrNextPeer();
    if (nodeId < 0) {
      done(null, 0);
      return;
    }
    const levels = {
      level: METADATA_VERSION_LEVEL,
      shareLevel: SHARE_VERSION_LEVEL,
      mirrorLevel: MIRROR_VERSION_LEVEL,
    };
    const body = encode({ change, request, timeoutMs, ...levels } satisfies Decision);
    this.#peers.request(nodeId, DECIDE, body, timeoutMs + RESPONSE_GRACE_MS, (error, result) => {
      if (error !== null) {
        done(error.code === 'NOT_SENT' ? null : 'lost', 0);
        return;
      }
      const { response, endOffset } = decode(result!) as Decided;
      done(response, endOffset);
    });
  }

  transfer(leaderId: number, request: Transfer, done: (isMoved: boolean) => void): void {
    const maxWaitMs = request.timeoutMs + RESPONSE_GRACE_MS;
    this.#peers.request(leaderId, TRANSFER, encode(request), maxWaitMs, (error, response) =>
      done(error === null && (decode(response!) as boolean)),
    );
  }

  epochIfLost(nodeId: number, partition: PartitionName, done: (epoch: number | null) => void): void {
    this.#peers.request(nodeId, LOST, encode(partition), RESPONSE_MS, (error, response) =>
      done(error === null ? (decode(response!) as number | null) : null),
    );
  }

  describeQuorum(done: (quorum: QuorumImage | null) => void): void {
    const nodeId = this.#controllerOrNextPeer();
    if (nodeId < 0) done(null);
    else
      this.#peers.request(nodeId, QUORUM, Buffer.alloc(0), RESPONSE_MS, (error, response) =>
        done(error === null ? (decode(response!) as QuorumImage | null) : null),
      );
  }

  whenAllHave(
    endOffset: number,
    partitions: readonly PartitionName[],
    timeoutMs: number,
    done: () => void,
  ): void {
    const topics = new Map<string, number[]>();
    for (const { topicId, index } of partitions) {
      const indexes = topics.get(topicId);
      if (indexes === undefined) topics.set(topicId, [index]);
      else indexes.push(index);
    }
    const body = encode({ endOffset, timeoutMs, partitions: [...topics] } satisfies Has);
    let missing = 1;
    const onResponse = (): void => {
      missing--;
      if (missing === 0) done();
    };
    for (const { identity, isHeard } of this.#peers.peers()) {
      if (!isHeard) continue;
      missing++;
      this.#peers.request(identity.nodeId, HAS, body, timeoutMs, onResponse);
    }
    onResponse();
  }

  /** Called when the committed image was replaced. */
  onImage(endOffset: number): void {
    this.#progressWaits.onImage(endOffset);
    if (this.#awaited.length === 0) return;
    const due = this.#awaited.filter((one) => one.endOffset <= endOffset);
    this.#awaited = this.#awaited.filter((one) => one.endOffset > endOffset);
    for (const { done } of due) done();
  }

  /** Calls `done` when this broker has the image up to `endOffset`. */
  whenHere(endOffset: number, done: () => void): void {
    if (this.#metadata().image.endOffset >= endOffset) done();
    else if (this.#awaited.push({ endOffset, done }) > AWAITED_MAX) this.#awaited.shift();
  }

  /** Sends the partitions that this broker leads to one peer, or to all. */
  tellLeaders(notices: readonly LeaderNotice[], nodeId: number | null): void {
    for (let at = 0; at < notices.length; at += this.#leadersPerMessage) {
      const body = encodeLeaders(notices.slice(at, at + this.#leadersPerMessage));
      if (nodeId !== null) this.#peers.tell(nodeId, LEADERS, body);
      else for (const { identity } of this.#peers.peers()) this.#peers.tell(identity.nodeId, LEADERS, body);
    }
  }

  /** Notices may have been lost in both directions. */
  onPeerUp({ nodeId }: PeerIdentity): void {
    this.#leaders.forgetLeader(nodeId);
    this.#tellAllLeaders(nodeId);
  }

  #tellAllLeaders(nodeId: number): void {
    this.relay.restart(nodeId);
    this.tellLeaders([...this.#leaders.ledBy(this.#peers.self.nodeId)], nodeId);
  }

  /**
   * The controller. While it is unknown, as on brokers outside the metadata quorum, the other brokers
   * round-robin.
   */
  #controllerOrNextPeer(): number {
    const { controllerId } = this.#metadata();
    const { self } = this.#peers;
    if (controllerId >= 0 && controllerId !== self.nodeId) return controllerId;
    const living = [...this.#peers.peers()].filter(({ hearsUs }) => hearsUs);
    this.#attempts++;
    return living[this.#attempts % living.length]?.identity.nodeId ?? -1;
  }

  /** An endpoint without a host gets the address from which the broker connected. */
  #addressed(from: PeerIdentity, decision: Decision): BrokerRegistration {
    const {
      level = FIRST_RELEASE_LEVEL,
      mirrorLevel = 0,
      request,
      shareLevel = FIRST_SHARE_LEVEL,
    } = decision;
    const registration = request as BrokerRegistration;
    const address = this.#peers.peer(from.nodeId)?.remoteAddress ?? '';
    return {
      ...registration,
      olderLevel: level < METADATA_VERSION_LEVEL ? level : registration.olderLevel,
      olderShareLevel: shareLevel < SHARE_VERSION_LEVEL ? shareLevel : registration.olderShareLevel,
      olderMirrorLevel: mirrorLevel < MIRROR_VERSION_LEVEL ? mirrorLevel : registration.olderMirrorLevel,
      endpoints: registration.endpoints.map((one) => (one.host === '' ? { ...one, host: address } : one)),
    };
  }

  #onHas({ endOffset, partitions }: Has, respond: (body: Buffer) => void): void {
    const names = partitions.flatMap(([topicId, indexes]) => indexes.map((index) => ({ topicId, index })));
    if (!Number.isInteger(endOffset) || !names.every(isPartitionName))
      throw new TypeError('invalid offset or partition');
    if (this.#fitness.isOutdated) respond(Buffer.alloc(0));
    else this.#progressWaits.add(endOffset, names, () => respond(Buffer.alloc(0)));
  }
}
