/** The active fault rules: matches them against requests and counts their hits. */
import type { BrokerConfig } from '../config/broker-config';
import type { RequestInfo } from './common/request-info';
import { reachOf, selectorWarnings } from './fault-reach';
import { type Fault, type FaultRule, readFault } from './fault-rule';

/** A request as rules see it. `info` are computed when the first rule needs them. */
export interface SeenRequest {
  readonly apiKey: number;
  readonly clientId: string | null;
  readonly connection: number;
  readonly node: number;
  info(): RequestInfo;
}

export interface OrderedFault {
  readonly id: number;
  readonly rule: FaultRule;
  /** Matching requests or disk operations, including those spared by `skip` and `probability`. */
  readonly seen: number;
  readonly hits: number;
  readonly isOver: boolean;
}

interface Order {
  readonly id: number;
  readonly fault: Fault;
  readonly warnings: readonly string[];
  readonly draw: () => number;
  seen: number;
  hits: number;
  /** The last earlier rule that hit something which this one matches too. */
  preemptedBy: number | null;
}

/** A rule is invalid, or could never take effect; the message has one line per error. */
export class FaultRuleError extends Error {
  override readonly name = 'FaultRuleError';
  readonly code = 'FAULT_RULE';
}

export class Faults {
  /** The brokers that rules may name; empty while they are unknown. */
  nodes: readonly BrokerConfig[] = [];
  /** undefined if the topic does not exist, or the brokers have not started. */
  partitionCountOf: (topic: string) => number | undefined = () => undefined;
  readonly #orders = new Map<number, Order>();
  #lastId = 0;
  /** No rule hits while the brokers restart on other data. */
  isSuspended = false;

  /** @returns the id for `remove`. @param isFromFile  See `reachOf`. */
  add(rule: unknown, isFromFile = false): number {
    const fault = readFault(rule);
    if (!('action' in fault)) throw new FaultRuleError(fault.join('\n'));
    const { errors, warnings } = reachOf(fault, this.nodes, isFromFile);
    if (errors.length > 0) throw new FaultRuleError(errors.join('\n'));
    const id = ++this.#lastId;
    this.#orders.set(id, {
      id,
      fault,
      warnings: [...warnings, ...selectorWarnings(fault.rule, this.partitionCountOf)],
      draw: drawer(fault.rule.seed ?? 1),
      seen: 0,
      hits: 0,
      preemptedBy: null,
    });
    return id;
  }

  /** Without an id, removes all rules. Returns false for an unknown id. */
  remove(id?: number): boolean {
    if (id !== undefined) return this.#orders.delete(id);
    this.#orders.clear();
    return true;
  }

  list(): readonly OrderedFault[] {
    return Array.from(this.#orders.values(), (order) => {
      const { id, fault, seen, hits } = order;
      return { id, rule: fault.rule, seen, hits, isOver: isOver(order) };
    });
  }

  /** The parts of a rule that have no effect, one line each. */
  warningsOf(id: number): readonly string[] {
    return this.#orders.get(id)?.warnings ?? [];
  }

  /** The id of an earlier rule that has kept this one from hitting, or null. */
  preemptedBy(id: number): number | null {
    return this.#orders.get(id)?.preemptedBy ?? null;
  }

  get isEmpty(): boolean {
    return this.#orders.size === 0;
  }

  /** The first rule that hits this request, or null. Counts it. */
  ofRequest(request: SeenRequest): Fault | null {
    return this.#hit((fault) => fault.subject === 'request' && isFor(fault, request));
  }

  /** Whether a rule would keep all further requests like this one from their handler. It counts nothing. */
  blocks(request: SeenRequest): boolean {
    return [...this.#orders.values()].some(({ fault }) => {
      const { action, rule, subject } = fault;
      const isLasting = rule.times === undefined && (rule.probability ?? 1) === 1;
      const drops = action === 'close' || action === 'silence' || action === 'error';
      return subject === 'request' && isLasting && drops && isFor(fault, request);
    });
  }

  /** Like `ofRequest`, for an operation of a broker's disk. */
  ofDisk(nodeId: number): Fault | null {
    return this.#hit(({ subject, rule }) => subject === 'disk' && (rule.node ?? nodeId) === nodeId);
  }

  /** The same for bytes between two brokers. */
  ofLink(from: number, to: number): Fault | null {
    return this.#hit(
      ({ subject, rule }) => subject === 'link' && rule.link!.includes(from) && rule.link!.includes(to),
    );
  }

  #hit(isFor: (fault: Fault) => boolean): Fault | null {
    if (this.isSuspended) return null;
    for (const order of this.#orders.values()) {
      const { fault } = order;
      if (isOver(order) || !isFor(fault)) continue;
      order.seen++;
      if (order.seen <= (fault.rule.skip ?? 0)) continue;
      const { probability } = fault.rule;
      if (probability !== undefined && order.draw() >= probability) continue;
      order.hits++;
      for (const later of this.#orders.values())
        if (later.id > order.id && isFor(later.fault)) later.preemptedBy = order.id;
      return fault;
    }
    return null;
  }
}

const isOver = ({ fault, hits }: Order): boolean => hits >= (fault.rule.times ?? Number.POSITIVE_INFINITY);

function isFor({ apiKeys, rule }: Fault, request: SeenRequest): boolean {
  if (apiKeys !== null && !apiKeys.has(request.apiKey)) return false;
  const { clientId, connection, group, node, partition, topic, transaction } = rule;
  if (clientId !== undefined && clientId !== request.clientId) return false;
  if (connection !== undefined && connection !== request.connection) return false;
  if (node !== undefined && node !== request.node) return false;
  if ((group ?? topic ?? transaction ?? partition) === undefined) return true;
  const info = request.info();
  if (group !== undefined && !info.groups.has(group)) return false;
  if (transaction !== undefined && !info.transactions.has(transaction)) return false;
  if (topic !== undefined && !info.topics.has(topic)) return false;
  if (partition === undefined) return true;
  const named = topic === undefined ? [...info.topics.values()] : [info.topics.get(topic)!];
  return named.some((partitions) => partitions.has(partition));
}

/** Numbers in [0, 1), the same for the same seed (mulberry32). */
function drawer(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  };
}
