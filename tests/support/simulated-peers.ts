/**
 * `Peers` in memory, for the processes of one simulated run. They keep the contract of the interface:
 * messages arrive late and in order, or the contact ends and both sides learn of it. Bytes of entries are
 * read some time after `send`, and must not have changed by then.
 */
import assert from 'node:assert/strict';
import { crc32c } from '../../protocol/batch';
import {
  type PeerIdentity,
  type PeerListener,
  PeerRequestError,
  type PeerState,
  type Peers,
  type RaftMessage,
} from '../../src/cluster/types';
import type { LogEntry, LogKey } from '../../storage';
import type { SeededRandom } from '../sim/random';
import { Lifetime, type Scheduler } from '../sim/scheduler';

/** Two processes that hear each other, until a break is noticed. */
class PeerConnection {
  isOver = false;
  /** Messages held back by a cut: they arrive if it ends before a node has noticed it. */
  held: (() => void)[] = [];
}

/** The state of another process, as a process knows it. */
interface Known {
  readonly identity: PeerIdentity;
  /** null: the process is gone. */
  contact: PeerConnection | null;
  /** Called for each unanswered question when the contact ends. */
  readonly unanswered: Set<() => void>;
}

type Take = (from: PeerIdentity, body: Buffer, response: (body: Buffer) => void) => void;

export class PeerNetwork {
  /** Mean travel time of a message. Milliseconds. */
  latencyMs = 0.2;
  /** After this time without a message a node counts as gone. */
  silenceMs = 250;
  /** Probability that a link has no room for an append. */
  congestionRate = 0;
  messageCount = 0;
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  readonly #forever = new Lifetime();
  readonly #processes = new Map<number, SimulatedPeers>();
  readonly #contacts = new Map<string, PeerConnection>();
  /** Pairs of nodes with a cut in at least one direction: contact is mutual. */
  readonly #cuts = new Set<string>();
  /** `from>to`: a firewall refuses these connections. */
  readonly #rejections = new Set<string>();

  constructor(scheduler: Scheduler, random: SeededRandom) {
    this.scheduler = scheduler;
    this.random = random;
  }

  /** A process starts, and gets into contact with the others a moment later. */
  join(identity: PeerIdentity, lifetime: Lifetime): SimulatedPeers {
    this.leave(identity.nodeId);
    const peers = new SimulatedPeers(this, identity, lifetime);
    for (const other of this.#processes.keys()) this.#meetLater(identity.nodeId, other);
    this.#processes.set(identity.nodeId, peers);
    return peers;
  }

  /** The process of this node is gone: its connections are refused, so the others know at once. */
  leave(nodeId: number): void {
    if (!this.#processes.delete(nodeId)) return;
    for (const other of this.#processes.keys()) this.#end(nodeId, other);
  }

  /** Cuts the connection; both nodes notice it after the silence limit. */
  cut(a: number, b: number): void {
    const pair = pairOf(a, b);
    this.#cuts.add(pair);
    const contact = this.#contacts.get(pair);
    if (contact === undefined) return;
    this.at(this.scheduler.nowMs + this.silenceMs, () => {
      if (this.#cuts.has(pair) && this.#contacts.get(pair) === contact) this.#end(a, b);
    });
  }

  /** A firewall resets the links of both nodes, and refuses the connections of `from`, as if `to` had died. */
  reject(from: number, to: number): void {
    this.#rejections.add(`${from}>${to}`);
    this.#cuts.add(pairOf(from, to));
    this.#end(from, to);
  }

  refuses(from: number, to: number): boolean {
    if (this.#rejections.has(`${from}>${to}`)) return true;
    return !this.#processes.has(to) && !this.#cuts.has(pairOf(from, to));
  }

  /** Cuts these nodes off from all others. */
  isolate(...nodeIds: readonly number[]): void {
    for (const a of nodeIds) {
      for (const b of this.#processes.keys()) if (!nodeIds.includes(b)) this.cut(a, b);
    }
  }

  /** Breaks the link with the messages in flight; a new one opens a moment later. */
  breakLink(a: number, b: number): void {
    this.#end(a, b);
    this.#meetLater(a, b);
  }

  /** Ends all cuts. */
  heal(): void {
    this.#cuts.clear();
    this.#rejections.clear();
    for (const contact of this.#contacts.values()) for (const send of contact.held.splice(0)) send();
    for (const a of this.#processes.keys()) {
      for (const b of this.#processes.keys()) if (a < b) this.#meetLater(a, b);
    }
  }

  /** `leave` runs when the bytes are sent, and returns the function that runs when they arrive. */
  carry(from: SimulatedPeers, to: number, leave: () => (target: SimulatedPeers) => void): void {
    const contact = from.contactWith(to);
    const target = this.#processes.get(to);
    if (contact === null || contact.isOver || target === undefined) return;
    this.messageCount++;
    const send = (): void => {
      if (contact.isOver) return;
      if (this.#cuts.has(pairOf(from.self.nodeId, to))) {
        contact.held.push(send);
        return;
      }
      const arrive = leave();
      target.inOrder(from.self.nodeId, this.random.exponential(this.latencyMs), () => {
        if (!contact.isOver) arrive(target);
      });
    };
    this.at(this.scheduler.nowMs, send);
  }

  at(timeMs: number, run: () => void): void {
    this.scheduler.at(timeMs, this.#forever, run);
  }

  #meetLater(a: number, b: number): void {
    this.at(this.scheduler.nowMs + 1 + this.random.exponential(5), () => this.#meet(a, b));
  }

  #meet(a: number, b: number): void {
    const pair = pairOf(a, b);
    const one = this.#processes.get(a);
    const other = this.#processes.get(b);
    if (one === undefined || other === undefined || this.#contacts.has(pair) || this.#cuts.has(pair)) return;
    const contact = new PeerConnection();
    this.#contacts.set(pair, contact);
    one.begin(other.self, contact);
    other.begin(one.self, contact);
  }

  #end(a: number, b: number): void {
    const pair = pairOf(a, b);
    const contact = this.#contacts.get(pair);
    if (contact === undefined) return;
    this.#contacts.delete(pair);
    contact.isOver = true;
    this.#processes.get(a)?.end(b, contact);
    this.#processes.get(b)?.end(a, contact);
  }
}

const pairOf = (a: number, b: number): string => (a < b ? `${a}-${b}` : `${b}-${a}`);

export class SimulatedPeers implements Peers {
  listener: PeerListener | null = null;
  readonly self: PeerIdentity;
  readonly #network: PeerNetwork;
  readonly #lifetime: Lifetime;
  readonly #known = new Map<number, Known>();
  readonly #lastMs = new Map<number, number>();
  readonly #topics = new Map<string, Take>();

  constructor(network: PeerNetwork, self: PeerIdentity, lifetime: Lifetime) {
    this.#network = network;
    this.self = self;
    this.#lifetime = lifetime;
  }

  peer(nodeId: number): PeerState | undefined {
    const known = this.#known.get(nodeId);
    if (known === undefined) return undefined;
    const isUp = known.contact !== null;
    const remoteAddress = `10.0.0.${nodeId}`;
    const refusesConnections = !isUp && this.#network.refuses(this.self.nodeId, nodeId);
    const { identity } = known;
    return { identity, isHeard: isUp, hearsUs: isUp, refusesConnections, remoteAddress, unsentSizeBytes: 0 };
  }

  *peers(): Generator<PeerState> {
    for (const nodeId of this.#known.keys()) yield this.peer(nodeId)!;
  }

  send(key: LogKey, message: RaftMessage): void {
    const sums = sumsOf(message);
    this.#network.carry(this, message.to.nodeId, () => {
      assert.deepEqual(sumsOf(message), sums, 'lent bytes changed before they had left');
      const copy = copyOf(message);
      return (target) => target.listener?.onMessage(key, copy);
    });
  }

  hasRoom(): boolean {
    return this.#network.congestionRate === 0 || !this.#network.random.chance(this.#network.congestionRate);
  }

  whenRoom(_nodeId: number, _sizeBytesMax: number, run: () => void): void {
    this.#network.scheduler.after(0, this.#lifetime, run);
  }

  /** All simulated peers have the same silence limit. */
  doubt(): void {}

  tell(nodeId: number, topic: string, body: Buffer): void {
    this.#network.carry(this, nodeId, () => (target) => target.take(this.self, topic, body, () => {}));
  }

  request(
    nodeId: number,
    topic: string,
    body: Buffer,
    timeoutMs: number,
    done: (error: PeerRequestError | null, response: Buffer | null) => void,
  ): void {
    let isDone = false;
    const finish = (error: PeerRequestError | null, response: Buffer | null): void => {
      if (isDone || !this.#lifetime.alive) return;
      isDone = true;
      known?.unanswered.delete(lose);
      done(error, response);
    };
    const lose = (): void =>
      finish(new PeerRequestError('LOST', `the contact with node ${nodeId} broke before the answer`), null);
    const { scheduler } = this.#network;
    const known = this.#known.get(nodeId);
    if (known === undefined || known.contact === null) {
      const error = new PeerRequestError('NOT_SENT', `there is no link to node ${nodeId}`);
      scheduler.after(0, this.#lifetime, () => finish(error, null));
      return;
    }
    known.unanswered.add(lose);
    scheduler.after(timeoutMs, this.#lifetime, () =>
      finish(new PeerRequestError('TIMED_OUT', `node ${nodeId} has not answered in ${timeoutMs} ms`), null),
    );
    this.#network.carry(this, nodeId, () => (target) => {
      if (!target.#topics.has(topic)) {
        const error = new PeerRequestError('NOT_SENT', `node ${nodeId} has no handler for ${topic}`, true);
        return this.#network.carry(target, this.self.nodeId, () => () => finish(error, null));
      }
      target.take(this.self, topic, body, (response) => {
        this.#network.carry(target, this.self.nodeId, () => () => finish(null, response));
      });
    });
  }

  onTold(topic: string, take: (from: PeerIdentity, body: Buffer) => void): void {
    this.#topics.set(topic, take);
  }

  onRequest(topic: string, take: Take): void {
    this.#topics.set(topic, take);
  }

  /** From now on this process lacks the handler, as a starting node does. */
  removeHandler(topic: string): void {
    assert(this.#topics.delete(topic));
  }

  // Called by the network.

  contactWith(nodeId: number): PeerConnection | null {
    return this.#known.get(nodeId)?.contact ?? null;
  }

  take(from: PeerIdentity, topic: string, body: Buffer, response: (body: Buffer) => void): void {
    this.#topics.get(topic)?.(from, body, response);
  }

  begin(peer: PeerIdentity, contact: PeerConnection): void {
    this.inOrder(peer.nodeId, this.#network.random.exponential(2), () => {
      if (contact.isOver) return;
      this.#known.set(peer.nodeId, { identity: peer, contact, unanswered: new Set() });
      this.listener?.onPeerUp(peer);
    });
  }

  end(nodeId: number, contact: PeerConnection): void {
    this.inOrder(nodeId, this.#network.random.exponential(1), () => {
      const known = this.#known.get(nodeId);
      if (known?.contact !== contact) return;
      known.contact = null;
      for (const lose of [...known.unanswered]) lose();
      this.listener?.onPeerDown(known.identity);
    });
  }

  /** Calls about one peer run in the order in which they were submitted. */
  inOrder(nodeId: number, delayMs: number, run: () => void): void {
    const { scheduler } = this.#network;
    const atMs = Math.max(this.#lastMs.get(nodeId) ?? 0, scheduler.nowMs + delayMs);
    this.#lastMs.set(nodeId, atMs);
    scheduler.at(atMs, this.#lifetime, run);
  }
}

function sumsOf(message: RaftMessage): number[] {
  return message.kind === 'append' ? message.entries.map(({ bytes }) => crc32c(bytes)) : [];
}

function copyOf(message: RaftMessage): RaftMessage {
  if (message.kind !== 'append') return message;
  const copy = (entry: LogEntry): LogEntry => {
    const { index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes } = entry;
    return { index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes: Buffer.from(bytes) };
  };
  return { ...message, entries: message.entries.map(copy) };
}
