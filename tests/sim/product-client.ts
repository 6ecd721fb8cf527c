import { Cluster } from '../../src/client/cluster';
import type { Host } from '../../src/host/host';
import { HostSocket } from '../../src/migration/mirror/live/host-socket';
import type { NodePlan } from './brokers/plan';

/** The client of Pyralog's commands, on a simulated machine. */
export const productClient = (
  { monotonic, network }: Host,
  nodes: readonly NodePlan[],
  timeoutMs: number,
): Cluster =>
  new Cluster({
    bootstrap: nodes.map(({ address, port }) => ({ host: address, port })),
    clientId: 'operator',
    timeoutMs,
    clock: monotonic,
    dial: (address, connectMs) => HostSocket.open(network, address, null, connectMs),
  });
