import { SeededRandom } from '../../sim/random';
import { Lifetime, Scheduler } from '../../sim/scheduler';
import { PeerNetwork, type SimulatedPeers } from '../../support/simulated-peers';

/** Connected nodes without handlers, numbered from 0. */
export function peerGroup(count: number, scheduler = new Scheduler()) {
  const network = new PeerNetwork(scheduler, new SeededRandom(1));
  const nodes = Array.from({ length: count }, (_, nodeId) =>
    network.join({ nodeId, incarnation: 'disk', bootId: 'boot' }, new Lifetime()),
  );
  scheduler.advance(100);
  const peersOf = (nodeId: number): SimulatedPeers => nodes[nodeId]!;
  /** Lets a node respond to every request of one kind. A response that is no buffer is sent as JSON. */
  const respondWith = (nodeId: number, name: string, response: unknown, delayMs = 0): void =>
    peersOf(nodeId).onRequest(name, (_from, _body, respond) =>
      network.at(scheduler.nowMs + delayMs, () =>
        respond(Buffer.isBuffer(response) ? response : Buffer.from(JSON.stringify(response))),
      ),
    );
  return { network, peersOf, respondWith, scheduler };
}
