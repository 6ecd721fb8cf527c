import type { Connection } from '../../src/server/connection';
import type { BrokerCounters } from '../../src/telemetry/counters';

const POLL_MS = 20;
/** A request that cannot be cancelled keeps its bytes until its own timeout. */
const WAIT_MS_MAX = 60_000;

/** Describes each account that does not return to zero, even when the connections of all clients are closed. */
export async function leakedBytes(
  counters: BrokerCounters,
  pause: (durationMs: number) => Promise<void>,
): Promise<string[]> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const held = Object.entries(counters.heldBytes()).filter(([, sizeBytes]) => sizeBytes !== 0);
    if (held.length === 0 || waitedMs >= WAIT_MS_MAX)
      return held.map(([key, sizeBytes]) => `${sizeBytes} bytes of ${key}`);
    for (const connection of counters.connections as Iterable<Connection>) connection.destroy();
    await pause(POLL_MS);
  }
}
