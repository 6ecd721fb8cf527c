/** When a cluster has recovered: by the brokers' own account, and by the state of their Raft groups. */
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import { isSettled } from '../../../src/metadata/transitions';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';
import { within } from './within';

export const isReady = ({ broker }: SimulatedNode): boolean => broker?.notReadyReason() === null;

export const readiness = (nodes: readonly SimulatedNode[]): string =>
  nodes.map(({ broker }) => (broker === null ? 'starting' : (broker.notReadyReason() ?? 'ready'))).join('; ');

/** Every broker must become ready, and report no replica as behind. */
export function untilReady(scene: Scene, nodes: readonly SimulatedNode[]): Promise<void> {
  const wait = async (): Promise<void> => {
    for (const node of nodes)
      await scene.until(async () => isReady(node) && (await node.broker!.replicasBehind()).length === 0);
  };
  return within(scene, wait(), () => `all brokers are ready and have caught up: ${readiness(nodes)}`);
}

/** Why the cluster is not healthy; null if all nodes serve, and all replicas have what their leaders have committed. */
export function ailmentOf(nodes: readonly SimulatedNode[]): string | null {
  const down = nodes.find(({ broker }) => broker === null);
  if (down !== undefined)
    return `node ${down.nodeId} does not serve: ${down.startError?.message ?? down.lines.at(-1)}`;
  const { image, voterIds } = nodes[0]!.broker!.services.metadata;
  const replicasOf = (topicId: string, index: number, hosts: readonly SimulatedNode[]) =>
    hosts.map(
      ({ broker }) => broker!.services.partitions.get(topicId, index) as PartitionReplica | undefined,
    );
  const ofMetadata = groupAilment(replicasOf(METADATA_TOPIC_ID, 0, nodes), voterIds);
  if (ofMetadata !== null) return `the metadata log ${ofMetadata}`;
  for (const { id, name, partitions } of image.topicsById.values()) {
    for (const partition of partitions) {
      const { index, replicas } = partition;
      const hosts = nodes.filter(({ nodeId }) => replicas.includes(nodeId));
      const ailment = isSettled(partition)
        ? groupAilment(replicasOf(id, index, hosts), replicas)
        : 'is not settled';
      if (ailment !== null) return `${name} ${ailment}: ${JSON.stringify(partition)}`;
    }
  }
  return null;
}

function groupAilment(
  replicas: readonly (PartitionReplica | undefined)[],
  voterIds: readonly number[],
): string | null {
  const nodes = replicas.map((replica) => replica?.membership?.node ?? null);
  const leader = nodes.find((node) => node?.role === 'leader' && node.isTermCommitted);
  if (leader == null) return 'has no leader';
  const { outgoing, voters } = leader.membership!;
  const isVoter = (nodeId: number): boolean =>
    voters.some(
      (id) => id.nodeId === nodeId && nodes.some((node) => node?.state.self.incarnation === id.incarnation),
    );
  if (outgoing.length > 0 || voters.length !== voterIds.length || !voterIds.every(isVoter))
    return 'has other voters';
  const isBehind = nodes.some((node) => node?.term !== leader.term || node.durableIndex < leader.commitIndex);
  return isBehind ? 'has a replica that is behind' : null;
}
