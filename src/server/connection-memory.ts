/**
 * Accounts for the memory of connections. Beyond their own part of the plan they borrow the heap that stored state does not
 * use, which lowers the budget of the tables until they close. A small container has no room for the maximum of both.
 */
import type { BrokerConfig } from '../config/broker-config';
import type { MemoryBudget } from '../config/memory-limits';
import { CONNECTION_BYTES, LENT_SHARE_MAX, TLS_CONNECTION_BYTES } from '../host/memory-plan';

/** Of the lowered budget. Connections alone thus cause no warning, early expiry or refusal, and state can still grow. */
const USED_SHARE_MAX = 0.7;

export class ConnectionMemory {
  #usedBytes = 0;

  constructor(
    private readonly config: BrokerConfig,
    private readonly budget: MemoryBudget,
  ) {}

  hasRoom(listenerName: string): boolean {
    const { budget, config } = this;
    const bytes = this.#usedBytes + this.#bytesOf(listenerName);
    if (bytes === this.#usedBytes || this.#borrowedShare(bytes) === 0) return true;
    const hasApis = config.int('registry.port') >= 0 || config.int('rest.port') >= 0;
    const apiBytes = hasApis ? config.memory.httpBytes + config.memory.schemaThreadsBytes : 0;
    const share = this.#borrowedShare(bytes + apiBytes);
    return share <= LENT_SHARE_MAX && budget.usedBytes <= USED_SHARE_MAX * (1 - share) * budget.wholeBytes;
  }

  count(listenerName: string, change: 1 | -1): void {
    this.#usedBytes += change * this.#bytesOf(listenerName);
    this.budget.lentShare = Math.min(this.#borrowedShare(this.#usedBytes), LENT_SHARE_MAX);
  }

  #borrowedShare(bytes: number): number {
    const { connectionsMax, memory } = this.config;
    // A limit that the user has set applies as it is.
    const isPlanned = String(connectionsMax) === this.config.defaultValue('max.connections');
    return isPlanned && bytes > memory.connectionsBytes
      ? (bytes - memory.connectionsBytes) / memory.stateHeapBytes
      : 0;
  }

  /** 0 for in-process clients and the listener for other brokers. */
  #bytesOf(listenerName: string): number {
    const listener = this.config.listeners.find(({ name }) => name === listenerName);
    if (listener === undefined) return 0;
    return listener.securityProtocol.endsWith('SSL') ? TLS_CONNECTION_BYTES : CONNECTION_BYTES;
  }
}
