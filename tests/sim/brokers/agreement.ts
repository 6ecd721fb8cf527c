/** After the faults, all brokers must know the same of their cluster, and have the replicas that this gives them. */
import { isDeepStrictEqual } from 'node:util';
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import { isSettled } from '../../../src/metadata/transitions';
import type { MetadataImage } from '../../../src/metadata/types';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';
import { CALM_MS_MAX } from './within';

const POLL_MS = 20;

const sorted = <V>(entries: Iterable<readonly [string | number, V]>) =>
  [...entries].sort(([one], [other]) => (one < other ? -1 : 1));

function contentOf({ brokers, clusterId, endOffset, features, resources, topicsByName }: MetadataImage) {
  return {
    clusterId,
    endOffset,
    brokers: sorted(brokers),
    features: sorted(features),
    resources: sorted(resources),
    topics: sorted(topicsByName),
  };
}

/** Names of the replicas that a broker has and should not have, or the other way round. */
function misplaced({ broker, plan }: SimulatedNode): readonly string[] {
  const { metadata, partitions } = broker!.services;
  const wanted = new Set<string>();
  for (const { id, name, partitions: all } of metadata.image.topicsById.values()) {
    for (const { index, replicas } of all)
      if (replicas.includes(plan.nodeId)) wanted.add(`${name}-${index} ${id}`);
  }
  const surplus: string[] = [];
  for (const { index, topicId, topicName } of partitions.all()) {
    const name = `${topicName}-${index} ${topicId}`;
    if (topicId !== METADATA_TOPIC_ID && !wanted.delete(name)) surplus.push(`has ${name}`);
  }
  return [...surplus, ...Array.from(wanted, (name) => `lacks ${name}`)];
}

/** Partitions led by this broker whose Raft groups do not have the members that the metadata names. */
function* unsettled({ broker }: SimulatedNode): Generator<string> {
  const { metadata, partitions } = broker!.services;
  for (const replica of partitions.all() as Iterable<PartitionReplica>) {
    const partition = metadata.image.topicsById.get(replica.topicId)?.partitions[replica.index];
    if (partition?.transition === undefined) continue;
    if (!isSettled(partition)) yield `has ${replica.name} at ${JSON.stringify(partition)}`;
    const members = replica.membership.members.map(({ nodeId }) => nodeId).sort();
    if (replica.isLeader && members.join() !== [...partition.replicas].sort().join())
      yield `leads ${replica.name} among ${members}, not ${partition.replicas}`;
  }
}

/** What the brokers do not agree on yet; null when they agree on everything. */
export function disagreement(nodes: readonly SimulatedNode[]): string | null {
  const absent = nodes.find(({ broker }) => broker === null);
  if (absent !== undefined) return `node ${absent.plan.nodeId} does not serve`;
  const [first, ...others] = nodes.map(({ broker, plan }) => ({
    nodeId: plan.nodeId,
    content: contentOf(broker!.services.metadata.image),
  }));
  for (const { content, nodeId } of others) {
    for (const [part, value] of Object.entries(content)) {
      if (!isDeepStrictEqual(value, first!.content[part as keyof typeof content]))
        return `nodes ${first!.nodeId} and ${nodeId} know different ${part}`;
    }
  }
  for (const node of nodes) {
    const [replica] = [...unsettled(node), ...misplaced(node)];
    if (replica !== undefined) return `node ${node.plan.nodeId} ${replica}`;
  }
  return null;
}

export const awaitAgreement = (scene: Scene, nodes: readonly SimulatedNode[]): Promise<void> =>
  scene.demand('progress:', () => disagreement(nodes), CALM_MS_MAX, POLL_MS);

/** Replicas that have applied the same entries must have the same producers. Returns null if they do. */
export function producerDisagreement(nodes: readonly SimulatedNode[]): string | null {
  const seen = new Map<string, string>();
  for (const replica of nodes.flatMap(({ broker }) => broker!.upkeep.replicas())) {
    const { appliedState } = replica.membership;
    if (appliedState === null) continue;
    const position = `${replica.name} at index ${appliedState.index}`;
    const producers = JSON.stringify([...replica.producers.describe()]);
    const others = seen.get(position) ?? producers;
    if (others !== producers) return `${position} has the producers ${producers} and ${others}`;
    seen.set(position, producers);
  }
  return null;
}
