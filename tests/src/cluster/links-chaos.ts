/**
 * Checks the contract of `PeerListener` under random faults of networks and processes: after `onPeerUp`
 * messages arrive in order and without gaps; after dropped ones there is another `onPeerUp` before anything
 * else; and in a lasting contact every message arrives.
 */
import type { PeerIdentity, RaftMessage } from '../../../src/cluster/types';
import { addressOf, Cluster, key, type LinkedNode, limits } from './rig';

/** The state of one process of a node. */
class Checker {
  readonly #node: LinkedNode;
  readonly #sent = new Map<number, number>();
  /** Next expected number from each process in contact; -1: any. */
  readonly #next = new Map<string, number>();
  /** Bytes of the last message, and their text when it arrived. */
  #kept: { readonly bytes: Buffer; readonly text: string } | null = null;
  /** Number of the last greeting, by the node it was sent to, and by the sender. */
  readonly greeted = new Map<number, number>();
  readonly greetings = new Map<number, number>();
  received = 0;

  constructor(node: LinkedNode) {
    this.#node = node;
  }

  /** Sends a greeting at once, as leaders do. */
  onPeerUp({ nodeId, bootId, incarnation }: PeerIdentity): void {
    this.#next.set(bootId, -1);
    this.greeted.set(nodeId, this.send(nodeId, incarnation, 10, true));
  }

  onPeerDown({ bootId }: PeerIdentity): void {
    if (!this.#next.delete(bootId)) throw new Error(`${bootId} was down already`);
  }

  onMessage(_key: unknown, message: RaftMessage): void {
    if (message.kind !== 'append') throw new Error(message.kind);
    const { bytes } = message.entries[0]!;
    if (this.#kept !== null && textOf(this.#kept.bytes) !== this.#kept.text)
      throw new Error('memory that was given away has changed');
    const text = textOf(bytes);
    this.#kept = { bytes, text };
    const [bootId = '', number] = text.split('/');
    if (Number(number) !== message.term) throw new Error(`${text} came as ${message.term}`);
    const next = this.#next.get(bootId);
    if (next === undefined) throw new Error(`${bootId} speaks and is not up`);
    if (next !== -1 && message.term !== next)
      throw new Error(`${bootId} said ${message.term} and not ${next}`);
    this.#next.set(bootId, message.term + 1);
    if (message.commitIndex === 1) this.greetings.set(message.from.nodeId, message.term);
    this.received++;
  }

  send(nodeId: number, incarnation: string, sizeBytes: number, isGreeting = false): number {
    const term = (this.#sent.get(nodeId) ?? 0) + 1;
    this.#sent.set(nodeId, term);
    const { links } = this.#node;
    const bytes = Buffer.alloc(sizeBytes, ' ');
    bytes.write(`${links.self.bootId}/${term}`);
    const entries = [
      { index: 1, term, kind: 0, baseOffset: 0, nextOffset: 1, maxTimestamp: -1, bytes } as const,
    ];
    const message = { kind: 'append', term, previousIndex: 0, previousTerm: 0, entries } as const;
    const commitIndex = isGreeting ? 1 : 0;
    links.send(key, { ...message, commitIndex, from: links.self, to: { nodeId, incarnation } });
    return term;
  }
}

const textOf = (bytes: Buffer): string => bytes.toString('latin1', 0, 10).trim();

/** @returns Number of messages that arrived. @throws when the contract is broken. */
export function runLinks(seed: number, steps = 400): number {
  const checkers = new Map<LinkedNode, Checker>();
  const of = (node: LinkedNode): Checker => {
    const checker = checkers.get(node) ?? new Checker(node);
    checkers.set(node, checker);
    return checker;
  };
  const cluster = new Cluster(seed, [1, 2, 3], (node) => ({
    limits: { ...limits, unsentSizeBytesMax: 300_000 },
    listener: {
      onMessage: (from, message) => of(node).onMessage(from, message),
      onPeerUp: (peer) => of(node).onPeerUp(peer),
      onPeerDown: (peer) => of(node).onPeerDown(peer),
    },
  }));
  const { network, random, scheduler } = cluster.world;
  const { nodes } = cluster;
  let received = 0;
  network.faults.resetRate = random.pick([0, 0.0005, 0.01, 0.1]);
  for (let step = 0; step < steps; step++) {
    const one = random.pick(nodes);
    const other = random.pick(nodes.filter((node) => node !== one));
    const chance = random.below(100);
    if (chance === 0) {
      received += of(one).received;
      checkers.delete(one);
      one.restart();
    } else if (chance === 1) network.cut(addressOf(one.nodeId), addressOf(other.nodeId));
    else if (chance < 5) network.heal();
    else if (chance === 5) one.machine.disk.lifetime.freezeUntil(scheduler.nowMs + random.below(600));
    else if (chance === 6) network.faults.latencyMs = random.pick([0.1, 5, 20, 60]);
    else if (chance === 7) {
      const shape = { bytesPerSecond: random.pick([500_000, 10_000_000]), delayMs: random.below(30) };
      network.shape(one.address, other.address, random.chance(0.7) ? shape : null);
    }
    for (let count = random.below(10); count > 0; count--)
      of(one).send(other.nodeId, other.incarnation, random.pick([10, 100, 6_000, 100_000]));
    cluster.advance(random.pick([0, 0.1, 1, 10, 100]));
  }
  network.faults.resetRate = 0;
  network.faults.latencyMs = 0.1;
  network.heal();
  cluster.advance(5_000);
  if (!cluster.isConnected()) throw new Error('no contact 5 s after the last fault');
  for (const one of nodes) {
    received += of(one).received;
    for (const other of nodes) {
      if (of(one).greeted.get(other.nodeId) !== of(other).greetings.get(one.nodeId))
        throw new Error(`${one.nodeId} greeted ${other.nodeId}, which did not hear it`);
    }
  }
  return received;
}
