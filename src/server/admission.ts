/** Decides whether a new connection is served, waits or is rejected. */

import { decodeRequestHeader } from '../../protocol';
import { HEALTH_CLIENT_ID } from '../config/health-client';
import { peerListenersOf } from '../config/quorum';
import type { BrokerServices, ConnectionInfo } from '../handlers/common/handler';
import type { Timer } from '../host/host';
import { logEvent } from '../telemetry/events';
import type { ConnectionGate } from './connection-gate';
import { ConnectionLimits } from './connection-limits';

/** Connections that are not served may take this much memory on top of those that are. */
const HELD_MEMORY_SHARE = 1 / 8;
/** The part of them that is kept for those on trial, so that other brokers get through full queues. */
const TRIAL_SHARE = 1 / 4;
/** Time that a connection over its per-address limit gets to identify itself as another broker. */
const TRIAL_MS = 500;
/** The same when its queue is full. It allows for TLS and SASL on a busy broker, and slows clients that reconnect. */
const OVERFLOW_TRIAL_MS = 2_000;
const WARNING_INTERVAL_MS = 10_000;
/** This many health checks are served above the broker's limit, each for a limited time. */
const HEALTH_CHECKS_MAX = 4;
const HEALTH_CHECK_MS = 10_000;
/** How often waiting connections check whether a limit was raised. */
const RECHECK_MS = 1_000;
const RESOLVING_RECHECK_MS = 5;

/** The connections that wait on one listener. As in Kafka, they are accepted one after the other. */
interface Queue {
  /** Oldest first. */
  readonly waiting: Set<ConnectionGate>;
  /** When the creation rate allows the next connection; null until that one has been counted. */
  dueMs: number | null;
  timer: Timer | null;
}

interface Rejection {
  readonly reason: string;
  /** The client has exceeded no limit of its own, but the queue was full. */
  readonly isOverflow?: boolean;
}

type Services = Pick<
  BrokerServices,
  'acceptPeer' | 'clientEvents' | 'config' | 'counters' | 'host' | 'logger' | 'memory' | 'quotas'
>;

function isOfHealthCheck(frame: Buffer): boolean {
  try {
    return decodeRequestHeader(frame, 1).clientId === HEALTH_CLIENT_ID;
  } catch {
    return false;
  }
}

const RESOLVING = 'the host names in max.connections.per.ip.overrides are being resolved';

export class Admission {
  readonly #services: Services;
  readonly #admitted: (gate: ConnectionGate) => void;
  readonly #limits: ConnectionLimits;
  /** By listener name. */
  readonly #queues = new Map<string, Queue>();
  /** Closed unless their first bytes identify them as brokers. Oldest first. */
  readonly #onTrial = new Map<ConnectionGate, Rejection & { readonly timer: Timer }>();
  readonly #healthChecks = new Map<ConnectionGate, Timer>();
  /** When each warning was last logged. */
  readonly #warnedMs = new Map<string, number>();

  /** @param admitted  Called before the first request of a connection starts. */
  constructor(services: Services, admitted: (gate: ConnectionGate) => void) {
    this.#services = services;
    this.#admitted = admitted;
    this.#limits = new ConnectionLimits(services);
    const { descriptors, listeners } = services.config;
    descriptors.heldConnections.track(() => {
      let count = this.#onTrial.size;
      for (const { waiting } of this.#queues.values()) count += waiting.size;
      return count;
    });
    services.counters.reachedConnectionLimits = () => [
      ...new Set(listeners.flatMap(({ name }) => this.#reachedLimit(name) ?? [])),
    ];
  }

  get #heldCountMax(): number {
    const { descriptors, memory } = this.#services.config;
    return Math.min(descriptors.heldConnections.limit(), memory.connectionCount * HELD_MEMORY_SHARE);
  }

  get #trialCountMax(): number {
    return Math.ceil(this.#heldCountMax * TRIAL_SHARE);
  }

  /** For each listener. */
  get #waitingCountMax(): number {
    const { cluster, listeners } = this.#services.config;
    const listenerCount = listeners.length + peerListenersOf(cluster).length;
    return Math.max(1, Math.floor((this.#heldCountMax - this.#trialCountMax) / listenerCount));
  }

  /** Returns null if the connection is rejected. Connections of other brokers are served even while they are held. */
  accept(info: ConnectionInfo, create: (isHeld: boolean) => ConnectionGate): ConnectionGate | null {
    const { acceptPeer, host, logger, quotas } = this.#services;
    const { listenerName, remoteAddress } = info;
    const ofAddress = this.#limits.exceededByAddress(remoteAddress);
    if (ofAddress !== null)
      return acceptPeer === null
        ? this.#reject(info, { reason: ofAddress })
        : this.#rejectLater(create(true), { reason: ofAddress }, TRIAL_MS);
    const delayMs = quotas.isActive ? quotas.addresses.connect(remoteAddress, host.monotonic.nowMs()) : 0;
    // Closing it immediately would make the client retry in a tight loop.
    if (delayMs > 0)
      return this.#rejectLater(
        create(true),
        { reason: 'it exceeds its connection_creation_rate quota' },
        delayMs,
      );
    const queue = this.#queueOf(listenerName);
    const { size } = queue.waiting;
    if (size >= this.#waitingCountMax) {
      const reason = `${size} connections already wait on listener ${listenerName}`;
      return this.#rejectLater(create(true), { reason, isOverflow: true }, OVERFLOW_TRIAL_MS);
    }
    const obstacle = size === 0 ? this.#obstacle(listenerName, queue) : null;
    const isHeld = size > 0 || obstacle !== null;
    const gate = create(isHeld);
    if (isHeld) queue.waiting.add(gate);
    else this.#admit(gate, queue);
    if (obstacle !== null && obstacle !== RESOLVING && this.#mayWarn(`queue of ${listenerName}`))
      logger.warn(`New connections are queued: ${obstacle}`);
    return gate;
  }

  /**
   * Admits a held connection of `pyralog health` above the broker's limit, because a broker that is merely full should not
   * be restarted. Any client can claim to be one, so all other limits apply.
   */
  maybeAdmitHealthCheck(gate: ConnectionGate, firstFrame: Buffer): boolean {
    const { listenerName, remoteAddress } = gate.info;
    const trial = this.#onTrial.get(gate);
    const limits = this.#limits;
    if (!isOfHealthCheck(firstFrame) || this.#healthChecks.size >= HEALTH_CHECKS_MAX) return false;
    if ((trial !== undefined && !trial.isOverflow) || limits.exceededByBroker(listenerName) === null)
      return false;
    if (limits.isResolving()) return false;
    if (limits.exceededByAddress(remoteAddress) ?? limits.exceededByListener(listenerName)) return false;
    this.withdraw(gate);
    const timer = this.#services.host.monotonic.after(HEALTH_CHECK_MS, () => gate.connection.destroy());
    this.#healthChecks.set(gate, timer);
    limits.add(gate.info);
    this.#admitted(gate);
    return true;
  }

  /** A connection that was not admitted has closed, or belongs to another broker now. */
  withdraw(gate: ConnectionGate): void {
    this.#onTrial.get(gate)?.timer.cancel();
    this.#onTrial.delete(gate);
    this.#queues.get(gate.info.listenerName)?.waiting.delete(gate);
  }

  /** An admitted connection has closed, or belongs to another broker now. */
  release(gate: ConnectionGate): void {
    this.#healthChecks.get(gate)?.cancel();
    this.#healthChecks.delete(gate);
    this.#limits.remove(gate.info);
    for (const [listenerName, queue] of this.#queues) this.#advance(listenerName, queue);
  }

  /** Closes all connections that were not admitted. */
  stop(): void {
    for (const { timer, waiting } of this.#queues.values()) {
      timer?.cancel();
      for (const gate of waiting) gate.connection.destroy();
    }
    for (const gate of this.#onTrial.keys()) gate.connection.destroy();
  }

  #queueOf(listenerName: string): Queue {
    let queue = this.#queues.get(listenerName);
    if (queue === undefined) {
      queue = { waiting: new Set(), dueMs: null, timer: null };
      this.#queues.set(listenerName, queue);
    }
    return queue;
  }

  /** The limit for which the next connection of a listener must wait, or null. Schedules the next attempt. */
  #obstacle(listenerName: string, queue: Queue): string | null {
    const { monotonic } = this.#services.host;
    const nowMs = monotonic.nowMs();
    queue.dueMs ??= nowMs + this.#limits.creationDelayMs(listenerName, nowMs);
    const leftMs = Math.ceil(queue.dueMs - nowMs);
    const obstacle =
      leftMs > 0
        ? `connections to listener ${listenerName} exceed max.connection.creation.rate`
        : this.#limits.isResolving()
          ? RESOLVING
          : this.#reachedLimit(listenerName);
    if (obstacle === null) return null;
    queue.timer?.cancel();
    const pauseMs = obstacle === RESOLVING ? RESOLVING_RECHECK_MS : RECHECK_MS;
    queue.timer = monotonic.after(leftMs > 0 ? leftMs : pauseMs, () => this.#advance(listenerName, queue));
    return obstacle;
  }

  #reachedLimit(listenerName: string): string | null {
    return this.#limits.exceededByListener(listenerName) ?? this.#limits.exceededByBroker(listenerName);
  }

  #advance(listenerName: string, queue: Queue): void {
    for (const gate of queue.waiting) {
      if (this.#obstacle(listenerName, queue) !== null) return;
      queue.waiting.delete(gate);
      const ofAddress = this.#limits.exceededByAddress(gate.info.remoteAddress);
      if (ofAddress === null) {
        this.#admit(gate, queue);
        gate.admit();
      } else {
        this.#reject(gate.info, { reason: ofAddress });
        gate.connection.destroy();
      }
    }
  }

  #admit(gate: ConnectionGate, queue: Queue): void {
    queue.dueMs = null;
    queue.timer?.cancel();
    queue.timer = null;
    this.#limits.add(gate.info);
    this.#admitted(gate);
  }

  #rejectLater(gate: ConnectionGate, rejection: Rejection, delayMs: number): ConnectionGate {
    if (this.#onTrial.size >= this.#trialCountMax) this.#endTrial(this.#oldestOfBusiestSource());
    const timer = this.#services.host.monotonic.after(delayMs, () => this.#endTrial(gate));
    this.#onTrial.set(gate, { ...rejection, timer });
    return gate;
  }

  /** A client that keeps connecting displaces its own connections, and not a broker's that is still authenticating. */
  #oldestOfBusiestSource(): ConnectionGate {
    const bySource = new Map<string, ConnectionGate[]>();
    for (const gate of this.#onTrial.keys()) {
      const source = `${gate.info.listenerName} ${gate.info.remoteAddress}`;
      if (!bySource.has(source)) bySource.set(source, []);
      bySource.get(source)!.push(gate);
    }
    return [...bySource.values()].reduce((most, one) => (one.length > most.length ? one : most))[0]!;
  }

  #endTrial(gate: ConnectionGate): void {
    const rejection = this.#onTrial.get(gate)!;
    const { listenerName } = gate.info;
    const queue = this.#queueOf(listenerName);
    this.withdraw(gate);
    if (rejection.isOverflow && queue.waiting.size < this.#waitingCountMax) {
      queue.waiting.add(gate);
      return this.#advance(listenerName, queue);
    }
    this.#reject(gate.info, rejection);
    gate.connection.destroy();
  }

  /** A broker at its limit reaches it again with nearly every new connection, so each warning is repeated only rarely. */
  #mayWarn(warning: string): boolean {
    const nowMs = this.#services.host.monotonic.nowMs();
    if (nowMs - (this.#warnedMs.get(warning) ?? Number.NEGATIVE_INFINITY) < WARNING_INTERVAL_MS) return false;
    this.#warnedMs.set(warning, nowMs);
    return true;
  }

  #reject(info: ConnectionInfo, { isOverflow, reason }: Rejection): null {
    const { counters, logger } = this.#services;
    counters.connectionsRefused++;
    if (isOverflow && !this.#mayWarn('overflow')) return null;
    const message = `Refusing a connection from ${info.remoteAddress}: ${reason}`;
    const problem = 'too-many-connections';
    this.#services.clientEvents.onClosed(info, { code: problem, reason });
    logEvent(logger, 'warn', { kind: 'broker' }, message, { problem }, info.remoteAddress);
    return null;
  }
}
