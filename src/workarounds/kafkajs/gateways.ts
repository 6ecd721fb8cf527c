/** Chooses the broker that a client is told leads every partition. Any single broker is safe, so brokers need not agree. */
import { crc32c } from '../../../protocol/batch';
import { json, noBody, peerCall, peerNotice } from '../../cluster/peer-message';
import type { PeerIdentity, Peers } from '../../cluster/types';
import { listElements } from '../../config/keys';
import { delayed } from '../../handlers/common/delayed';
import type { RequestContext } from '../../handlers/common/handler';
import { reachableBrokers } from '../../handlers/common/topics';

/** Whether the receiver has room to be the gateway of more KafkaJS clients. */
const hasRoomCall = peerCall({
  name: 'gateway.has-room',
  request: noBody,
  response: json<boolean>(),
});

/** The checksum of a client id that has been given a gateway, or that number plus the offset of a use that it has shown. */
const clientNotice = peerNotice({ name: 'gateway.client', body: json<number>() });

export const DIRECT_CLIENT_IDS = 'kafkajs.direct.client.ids';

/** Whether the operator wants this client to get the true leaders. */
export function isListed({ broker, header }: RequestContext): boolean {
  const ids = broker.config.value(DIRECT_CLIENT_IDS);
  return Boolean(ids) && listElements(ids!).some((id) => id === '*' || id === header.clientId);
}

/** Metadata requests do not tell KafkaJS from Java 2.0, but its writes and fetches do. */
const USE_OFFSETS = { kafkaJs: 2 ** 32, acks0: 2 ** 33 };

const CLIENTS_MAX = 10_000;
const checksumOf = ({ header }: RequestContext): number => crc32c(Buffer.from(header.clientId ?? ''));

const CALL_TIMEOUT_MS = 1_000;

/** What one process of another broker has answered. */
interface Answers {
  readonly nodeId: number;
  readonly bootId: string;
  /** null until its first answer. */
  last: boolean | null;
  next: Promise<void> | null;
}

interface Candidate {
  readonly nodeId: number;
  readonly isFit: boolean;
  readonly reachedCount: number;
  readonly rank: number;
}

const bestFirst = (one: Candidate, other: Candidate): number =>
  Number(other.isFit) - Number(one.isFit) || other.reachedCount - one.reachedCount || one.rank - other.rank;

/** Rendezvous hashing spreads the clients, and moves one only when its broker leaves or returns. */
function rankOf(clientHash: number, nodeId: number): number {
  const mixed = Math.imul(clientHash ^ Math.imul(nodeId, 0x9e37_79b1), 0x85eb_ca6b);
  return Math.imul(mixed ^ (mixed >>> 15), 0xc2b2_ae35);
}

export class Gateways {
  readonly #peers: Peers;
  readonly #hasRoom: () => boolean;
  /** By node id. */
  readonly #answers = new Map<number, Answers>();
  /** What `clientNotice` says, oldest first. */
  readonly #clients = new Set<number>();

  constructor(peers: Peers, hasRoom: () => boolean) {
    this.#peers = peers;
    this.#hasRoom = hasRoom;
    hasRoomCall.handle(peers, (_request, respond) => respond(hasRoom()));
    clientNotice.handle(peers, (checksum) => this.#noteClient(checksum));
  }

  /** Whether some broker has given this client id a gateway. */
  knows(context: RequestContext): boolean {
    return this.#clients.size > 0 && this.#clients.has(checksumOf(context));
  }

  /** Whether any broker has seen this use of the client id. */
  hasShown(context: RequestContext, use: keyof typeof USE_OFFSETS): boolean {
    return this.#clients.has(checksumOf(context) + USE_OFFSETS[use]);
  }

  noteUse(context: RequestContext, use: keyof typeof USE_OFFSETS): void {
    const brokers = this.#otherBrokers(context);
    if (!this.hasShown(context, use)) this.#announce(checksumOf(context) + USE_OFFSETS[use], brokers);
  }

  #announce(checksum: number, brokers: readonly Answers[]): void {
    this.#noteClient(checksum);
    for (const { nodeId } of brokers) clientNotice.send(this.#peers, nodeId, checksum);
  }

  #noteClient(checksum: number): void {
    this.#clients.delete(checksum);
    this.#clients.add(checksum);
    if (this.#clients.size > CLIENTS_MAX) this.#clients.delete(this.#clients.values().next().value!);
  }

  /**
   * Tells the other brokers of the client, and asks for their room, so that a client that a full gateway has failed gets another one with its next
   * request. Resolves when each has answered once since it started, or has failed to.
   */
  async refresh(context: RequestContext): Promise<void> {
    const brokers = this.#otherBrokers(context);
    this.#announce(checksumOf(context), brokers);
    for (const answers of brokers) answers.next ??= this.#ask(answers);
    await Promise.all(brokers.filter(({ last }) => last === null).map(({ next }) => next));
  }

  /** Whether the client may turn to another broker for some of these leaders' partitions when it next refreshes its metadata. */
  isFormer(context: RequestContext, leaderIds: readonly number[]): boolean {
    const gatewayId = this.choose(
      context,
      reachableBrokers(context).map(({ broker }) => broker.id),
    );
    return leaderIds.some((id) => id >= 0 && (gatewayId ?? id) !== context.broker.nodeId);
  }

  #otherBrokers({ broker }: RequestContext): Answers[] {
    return [...this.#peers.peers()]
      .filter(({ identity, isHeard }) => isHeard && broker.metadata.image.brokers.has(identity.nodeId))
      .map(({ identity }) => this.#answersOf(identity));
  }

  /** A broker that has restarted is told of all clients again. */
  #answersOf({ bootId, nodeId }: PeerIdentity): Answers {
    const known = this.#answers.get(nodeId);
    if (known?.bootId === bootId) return known;
    const answers: Answers = { nodeId, bootId, last: null, next: null };
    this.#answers.set(nodeId, answers);
    answers.next = this.#ask(answers);
    for (const checksum of this.#clients) clientNotice.send(this.#peers, nodeId, checksum);
    return answers;
  }

  async #ask(answers: Answers): Promise<void> {
    answers.last = await delayed<Answers['last']>((respond) => {
      const done = respond((_error: unknown, hasRoom?: boolean | null) => hasRoom ?? answers.last);
      hasRoomCall.send(this.#peers, answers.nodeId, null, CALL_TIMEOUT_MS, done);
    });
    answers.next = null;
  }

  /**
   * Returns null if the client must be told the true leaders, because it is listed or no broker can serve it alone.
   *
   * @param listedIds  The brokers whose addresses the client is told.
   */
  choose(context: RequestContext, listedIds: readonly number[]): number | null {
    const { broker, connection, header } = context;
    const { fitness, metadata } = broker;
    const brokerIds = [...metadata.image.brokers.keys()];
    if (isListed(context)) return null;
    const clientHash = crc32c(Buffer.from(`${header.clientId} ${connection.remoteAddress}`));
    const [best] = listedIds
      .filter((id) => !metadata.isOffline(id))
      .filter((id) => (id === broker.nodeId ? this.#hasRoom() : this.#roomOf(id) === true))
      .map((nodeId) => ({
        nodeId,
        // A gateway needs no space on its disk.
        isFit: (fitness.reasonOf(nodeId) ?? 'disk-full') === 'disk-full',
        reachedCount: brokerIds.filter((id) => fitness.reaches(nodeId, id)).length,
        rank: rankOf(clientHash, nodeId),
      }))
      .sort(bestFirst);
    if (best === undefined) return null;
    // A broker that is cut off does not know the links of the others.
    if (fitness.isOutdated) return best.nodeId;
    // The brokers notice a crash at different times. While some still reach that broker, the best candidate is among them.
    const isRunning = (id: number): boolean =>
      !metadata.isOffline(id) && (fitness.reaches(broker.nodeId, id) || fitness.isReachedByPeer(id));
    return brokerIds.some((id) => isRunning(id) && !fitness.reaches(best.nodeId, id)) ? null : best.nodeId;
  }

  #roomOf(nodeId: number): Answers['last'] {
    const answers = this.#answers.get(nodeId);
    return answers?.bootId === this.#peers.peer(nodeId)?.identity.bootId ? (answers?.last ?? null) : null;
  }
}
