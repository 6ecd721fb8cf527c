/**
 * The only voter of the metadata log elects itself before it can learn that its directory was rolled back. It may
 * even reuse a term, so that Raft takes its new entries for the lost ones. The other nodes must not follow it: their
 * copies are the only ones with those entries (docs/internals/decisions/0022-rollbacks.md).
 */
import type { Membership, ReplicaId } from '../../raft';
import type { PeerLinks } from '../cluster/peers';
import type { PeerListener } from '../cluster/types';
import type { MonotonicClock } from '../host/host';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import type { PartitionRegistry } from '../partition/hosted/partitions';
import type { Generations } from './generations';

const witnessWaitMs = { poll: 2, max: 300 } as const;

/**
 * A node that founded its cluster alone may have been restored from the time before the other voters were added.
 * It lets the nodes that it can reach object before it elects itself.
 */
export async function whenWitnessed(
  clock: MonotonicClock,
  links: PeerLinks,
  generations: Generations,
): Promise<void> {
  const endMs = clock.nowMs() + witnessWaitMs.max;
  while ((links.isConnecting || generations.isAnnouncing) && clock.nowMs() < endMs)
    await new Promise<void>((resolve) => clock.after(witnessWaitMs.poll, resolve));
}

/** The listener of `registry`, which fences the metadata log here instead of following such a voter. */
export function guardMetadataLog(registry: PartitionRegistry, generations: Generations): PeerListener {
  const next = registry.peerListener;
  return {
    onPeerUp: (peer) => next.onPeerUp(peer),
    onPeerDown: (peer) => next.onPeerDown(peer),
    onMessage(key, message) {
      if (key.topicId !== METADATA_TOPIC_ID) return next.onMessage(key, message);
      const replica = registry.get(METADATA_TOPIC_ID, 0);
      const node = replica?.membership.node ?? null;
      if (node?.membership != null) generations.forgetLostMetadata(onlyVoterOf(node.membership));
      const { from } = message;
      if (!generations.hasLostMetadata(from)) return next.onMessage(key, message);
      // If the log is not open yet, the leader sends again.
      node?.fence(
        `its only voter, node ${from.nodeId}, was rolled back and lacks entries that this copy has`,
      );
      replica?.mark();
    },
  };
}

const onlyVoterOf = ({ outgoing, voters }: Membership): ReplicaId | null =>
  voters.length === 1 && outgoing.length === 0 ? voters[0]! : null;
