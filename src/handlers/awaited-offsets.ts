/**
 * Ends a hang of librdkafka's `send_offsets_to_transaction` (docs/internals/decisions/0038-awaited-offsets.md).
 *
 * After AddOffsetsToTxn, librdkafka sends the offsets to the group coordinator that it has cached. If a Metadata response
 * has left that broker out since, the client waits without a timeout until any of its connections opens or closes. So the
 * transaction coordinator closes its connection to the client if the offsets do not arrive.
 */
import type { MonotonicClock, Timer } from '../host/host';
import { isLibrdkafka } from '../telemetry/client-software';
import type { ConnectionDetails } from '../telemetry/counters';

/** Longer than an election, and than the second that librdkafka leaves between two searches for a coordinator. */
export const OFFSETS_WAIT_MS = 1_500;

/** The part of `ConnectionInfo` that this needs. */
interface Client {
  readonly client?: Pick<ConnectionDetails, 'software'> & { end(): void };
}

export const awaitsOffsetsOf = ({ client }: Client): boolean => isLibrdkafka(client?.software?.name);

export class AwaitedOffsets {
  readonly #clock: MonotonicClock;
  /** By transactional id. */
  readonly #timers = new Map<string, Timer>();

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
  }

  /** AddOffsetsToTxn has succeeded on this connection. */
  expect(transactionalId: string, connection: Client): void {
    this.forget(transactionalId);
    if (!awaitsOffsetsOf(connection)) return;
    const timer = this.#clock.after(OFFSETS_WAIT_MS, () => {
      this.#timers.delete(transactionalId);
      connection.client!.end();
    });
    this.#timers.set(transactionalId, timer);
  }

  /** The group's coordinator has received the offsets. */
  forget(transactionalId: string): void {
    this.#timers.get(transactionalId)?.cancel();
    this.#timers.delete(transactionalId);
  }

  close(): void {
    for (const transactionalId of this.#timers.keys()) this.forget(transactionalId);
  }
}
