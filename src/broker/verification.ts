/** Connects the comparison of replicas to the metadata of a broker. */
import type { Peers } from '../cluster/types';
import type { Host } from '../host/host';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import type { MetadataImage } from '../metadata/types';
import type { PartitionRegistry } from '../partition/hosted/partitions';
import { ReplicaVerifier } from '../partition/verify/verifier';

export function replicaVerifier(options: {
  readonly host: Host;
  readonly nodeId: number;
  readonly peers: Peers | null;
  readonly registry: PartitionRegistry;
  image(): MetadataImage;
  keyMapBytes(): number;
}): ReplicaVerifier {
  const { image, registry } = options;
  return new ReplicaVerifier({
    ...options,
    find: ({ topicId, partition }) => registry.get(topicId, partition),
    nodesOf: ({ topicId, partition }) =>
      topicId === METADATA_TOPIC_ID
        ? [...image().nodes.keys()]
        : (image().topicsById.get(topicId)?.partitions[partition]?.replicas ?? []),
  });
}
