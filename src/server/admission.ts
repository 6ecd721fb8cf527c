/** Decides whether a new connection is served, waits or is rejected. */
import type { BrokerServices, ConnectionInfo } from '../handlers/handler';
import type { Timer } from '../host/host';
import type { Connection } from './connection';
import { ConnectionLimits } from './connection-limits';

/** Limit on the waiting connections of a listener, and on all that are about to be rejected. */
const HELD_COUNT_MAX = 1_000;
/** Time that a connection over its per-address limit gets to identify itself as another broker. */
const TRIAL_MS = 500;
/** How often waiting connections check whether a limit was raised. */
const RECHECK_MS = 1_000;

/** The connections that wait on one listener. As in Kafka, they are accepted one after the other. */
interface Queue {
  /** Oldest first. */
  readonly waiting: Set<Connection>;
  /** When the creation rate allows the next connection; null until that one has been counted. */
  dueMs: number | null;
  timer: Timer | null;
}

type Services = Pick<BrokerServices, 'acceptPeer' | 'config' | 'counters' | 'host' | 'logger' | 'quotas'>;

export class Admission {
  readonly #services: Services;
  readonly #admitted: (connection: Connection) => void;
  readonly #limits: ConnectionLimits;
  /** By listener name. */
  readonly #queues = new Map<string, Queue>();
  /** Connections over a per-address limit. They are closed unless their first bytes identify them as brokers. */
  readonly #onTrial = new Set<Connection>();

  /** @param admitted  Called before the first request of a connection starts. */
  constructor(services: Services, admitted: (connection: Connection) => void) {
    this.#services = services;
    this.#admitted = admitted;
    this.#limits = new ConnectionLimits(services);
  }

  /** Returns null if the connection is rejected. Connections of other brokers are served even while they are held. */
  accept(info: ConnectionInfo, create: (isHeld: boolean) => Connection): Connection | null {
    const { acceptPeer, host, logger, quotas } = this.#services;
    const { listenerName, remoteAddress } = info;
    const ofAddress = this.#limits.exceededByAddress(remoteAddress);
    if (ofAddress !== null)
      return acceptPeer === null
        ? this.#reject(info, ofAddress)
        : this.#rejectLater(info, ofAddress, TRIAL_MS, create);
    const delayMs = quotas.isActive ? quotas.addresses.connect(remoteAddress, host.monotonic.nowMs()) : 0;
    // Closing it immediately would make the client retry in a tight loop.
    if (delayMs > 0)
      return this.#rejectLater(info, 'it exceeds its connection_creation_rate quota', delayMs, create);
    const queue = this.#queueOf(listenerName);
    const { size } = queue.waiting;
    if (size === HELD_COUNT_MAX)
      return this.#reject(info, `${size} connections already wait on listener ${listenerName}`);
    const obstacle = size === 0 ? this.#obstacle(listenerName, queue) : null;
    const isHeld = size > 0 || obstacle !== null;
    const connection = create(isHeld);
    if (isHeld) queue.waiting.add(connection);
    else this.#admit(connection, queue);
    if (obstacle !== null) logger.warn(`New connections are queued: ${obstacle}`);
    return connection;
  }

  /** A connection that was not admitted has closed, or belongs to another broker now. */
  withdraw(connection: Connection): void {
    this.#onTrial.delete(connection);
    this.#queues.get(connection.info.listenerName)?.waiting.delete(connection);
  }

  /** An admitted connection has closed, or belongs to another broker now. */
  release({ info }: Connection): void {
    this.#limits.remove(info);
    for (const [listenerName, queue] of this.#queues) this.#advance(listenerName, queue);
  }

  /** Closes all connections that were not admitted. */
  stop(): void {
    for (const { timer, waiting } of this.#queues.values()) {
      timer?.cancel();
      for (const connection of waiting) connection.destroy();
    }
    for (const connection of this.#onTrial) connection.destroy();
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
        : this.#limits.exceededByListener(listenerName);
    if (obstacle === null) return null;
    queue.timer?.cancel();
    queue.timer = monotonic.after(leftMs > 0 ? leftMs : RECHECK_MS, () => this.#advance(listenerName, queue));
    return obstacle;
  }

  #advance(listenerName: string, queue: Queue): void {
    for (const connection of queue.waiting) {
      if (this.#obstacle(listenerName, queue) !== null) return;
      queue.waiting.delete(connection);
      const ofAddress = this.#limits.exceededByAddress(connection.info.remoteAddress);
      if (ofAddress === null) {
        this.#admit(connection, queue);
        connection.admit();
      } else {
        this.#reject(connection.info, ofAddress);
        connection.destroy();
      }
    }
  }

  #admit(connection: Connection, queue: Queue): void {
    queue.dueMs = null;
    queue.timer?.cancel();
    queue.timer = null;
    this.#limits.add(connection.info);
    this.#admitted(connection);
  }

  #rejectLater(
    info: ConnectionInfo,
    reason: string,
    delayMs: number,
    create: (isHeld: boolean) => Connection,
  ): Connection | null {
    if (this.#onTrial.size === HELD_COUNT_MAX) return this.#reject(info, reason);
    const connection = create(true);
    this.#onTrial.add(connection);
    this.#services.host.monotonic.after(delayMs, () => {
      if (!this.#onTrial.has(connection)) return;
      this.#reject(info, reason);
      connection.destroy();
    });
    return connection;
  }

  #reject({ remoteAddress }: ConnectionInfo, reason: string): null {
    this.#services.counters.connectionsRefused++;
    this.#services.logger.warn(`Refusing a connection from ${remoteAddress}: ${reason}`);
    return null;
  }
}
