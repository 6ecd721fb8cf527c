/** The brokers and voters of a cluster, and where its replicas are. Every function throws RefusedError. */
import {
  AddRaftVoterRequest,
  AddRaftVoterResponse,
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  ApiVersionsRequest,
  ApiVersionsResponse,
  DescribeClusterRequest,
  DescribeClusterResponse,
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
  DescribeQuorumRequest,
  DescribeQuorumResponse,
  ElectLeadersRequest,
  ElectLeadersResponse,
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponse,
  UnregisterBrokerRequest,
  UnregisterBrokerResponse,
  UnregisterControllerRequest,
  UnregisterControllerResponse,
  UpdateFeaturesRequest,
  UpdateFeaturesResponse,
} from '../../protocol';
import { version } from '../version';
import type { Cluster, TopicPartition } from './cluster';
import { check } from './errors';

export interface ClusterNode {
  readonly id: number;
  /** null: a controller only. */
  readonly address: string | null;
  readonly rack: string | null;
  readonly isAlive: boolean;
  readonly isVoter: boolean;
  readonly directoryId: string | null;
}

export interface PlacedPartition extends TopicPartition {
  readonly name: string;
  /** Both are empty unless it moves. */
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  /** By broker, for those that are alive. */
  readonly sizesBytes: ReadonlyMap<number, number>;
}

export interface Layout {
  readonly controllerId: number;
  readonly nodes: readonly ClusterNode[];
  readonly partitions: readonly PlacedPartition[];
  /** By broker, for those that are alive; -1 where a broker cannot tell. */
  readonly spaces: ReadonlyMap<number, { readonly totalBytes: number; readonly usableBytes: number }>;
}

const keyOf = (name: string, index: number): string => `${name}-${index}`;

export function describeLayout(cluster: Cluster): Promise<Layout> {
  return cluster.retrying(async () => {
    // Before the replicas, so that a move which ends in between is not taken for an assignment.
    const before = await listMoves(cluster);
    const view = await cluster.describe(null);
    const moves = new Map([...before, ...(await listMoves(cluster))]);
    const aliveIds = view.brokers.map(({ id }) => id);
    const { sizes, spaces } = await describeDisks(cluster, aliveIds);
    const partitions = view.topics.flatMap(({ name, partitions: all }) =>
      all.map((partition) => {
        const key = keyOf(name, partition.index);
        return {
          ...partition,
          name,
          adding: [],
          removing: [],
          ...moves.get(key),
          sizesBytes: sizes.get(key) ?? new Map(),
        };
      }),
    );
    return { ...(await describeNodes(cluster, aliveIds)), partitions, spaces };
  });
}

async function listMoves(
  cluster: Cluster,
): Promise<Map<string, Pick<PlacedPartition, 'adding' | 'removing' | 'replicas'>>> {
  const exchange = {
    request: ListPartitionReassignmentsRequest,
    response: ListPartitionReassignmentsResponse,
  };
  const { errorCode, errorMessage, topics } = await (await cluster.any()).send(exchange, {});
  check(errorCode, 'Moves', errorMessage);
  return new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ addingReplicas: adding, partitionIndex, removingReplicas: removing, replicas }) => [
        keyOf(name, partitionIndex),
        { adding, removing, replicas },
      ]),
    ),
  );
}

async function describeDisks(
  cluster: Cluster,
  nodeIds: readonly number[],
): Promise<Pick<Layout, 'spaces'> & { readonly sizes: Map<string, Map<number, number>> }> {
  const exchange = { request: DescribeLogDirsRequest, response: DescribeLogDirsResponse };
  const sizes = new Map<string, Map<number, number>>();
  const spaces = new Map<number, { totalBytes: number; usableBytes: number }>();
  for (const nodeId of nodeIds) {
    const { errorCode, results } = await (await cluster.broker(nodeId)).send(exchange, { topics: null });
    check(errorCode, `Broker ${nodeId}`);
    for (const { totalBytes, usableBytes } of results) spaces.set(nodeId, { totalBytes, usableBytes });
    for (const { name, partitions } of results.flatMap(({ topics }) => topics)) {
      for (const { partitionIndex, partitionSize } of partitions) {
        const key = keyOf(name, partitionIndex);
        sizes.set(key, (sizes.get(key) ?? new Map()).set(nodeId, partitionSize));
      }
    }
  }
  return { sizes, spaces };
}

async function describeNodes(
  cluster: Cluster,
  aliveIds: readonly number[],
): Promise<Omit<Layout, 'partitions' | 'spaces'>> {
  const connection = await cluster.any();
  const { brokers } = await connection.send(
    { request: DescribeClusterRequest, response: DescribeClusterResponse },
    { includeClusterAuthorizedOperations: false, includeFencedBrokers: true },
  );
  const answer = await connection.send(
    { request: DescribeQuorumRequest, response: DescribeQuorumResponse },
    { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] },
  );
  check(answer.errorCode, 'Metadata quorum');
  const { currentVoters, errorCode, errorMessage, leaderId, observers } = answer.topics[0]!.partitions[0]!;
  check(errorCode, 'Metadata quorum', errorMessage);
  // A node with a new disk is an observer, beside the voter that it was.
  const members = [...observers, ...currentVoters];
  const ids = new Set([
    ...brokers.map(({ brokerId }) => brokerId),
    ...members.map(({ replicaId }) => replicaId),
  ]);
  const nodes = [...ids]
    .sort((left, right) => left - right)
    .map((id): ClusterNode => {
      const broker = brokers.find(({ brokerId }) => brokerId === id);
      const member = members.find(({ replicaId }) => replicaId === id);
      const isAlive = broker === undefined ? member!.lastFetchTimestamp >= 0 : aliveIds.includes(id);
      return {
        id,
        address: broker === undefined ? null : `${broker.host}:${broker.port}`,
        rack: broker?.rack ?? null,
        isAlive,
        isVoter: currentVoters.some(({ replicaId }) => replicaId === id),
        directoryId: member?.replicaDirectoryId ?? null,
      };
    });
  return { controllerId: leaderId, nodes };
}

/** Begins a move; `replicas` null calls it off. */
export async function reassign(
  cluster: Cluster,
  name: string,
  partitionIndex: number,
  replicas: readonly number[] | null,
): Promise<void> {
  const { timeoutMs } = cluster;
  const answer = await (await cluster.any()).send(
    { request: AlterPartitionReassignmentsRequest, response: AlterPartitionReassignmentsResponse },
    { timeoutMs, topics: [{ name, partitions: [{ partitionIndex, replicas }] }] },
    timeoutMs,
  );
  const { errorCode, errorMessage } = answer.responses[0]?.partitions[0] ?? answer;
  check(errorCode, `Partition ${keyOf(name, partitionIndex)}`, errorMessage);
}

/** Of all partitions, where they are in sync. */
export async function electPreferredLeaders(cluster: Cluster): Promise<void> {
  const { timeoutMs } = cluster;
  const exchange = { request: ElectLeadersRequest, response: ElectLeadersResponse };
  const answer = await (await cluster.any()).send(
    exchange,
    { electionType: 0, topicPartitions: null, timeoutMs },
    timeoutMs,
  );
  check(answer.errorCode, 'Leaders');
}

export async function setVoter(
  cluster: Cluster,
  { directoryId, id }: ClusterNode,
  isVoter: boolean,
): Promise<void> {
  const { timeoutMs } = cluster;
  const connection = await cluster.any();
  const voter = { clusterId: null, voterId: id, voterDirectoryId: directoryId! };
  const { errorCode, errorMessage } = await (isVoter
    ? connection.send(
        { request: AddRaftVoterRequest, response: AddRaftVoterResponse },
        { ...voter, timeoutMs, listeners: [] },
        timeoutMs,
      )
    : connection.send(
        { request: RemoveRaftVoterRequest, response: RemoveRaftVoterResponse },
        voter,
        timeoutMs,
      ));
  check(errorCode, `Node ${id}`, errorMessage);
}

export async function unregister(cluster: Cluster, { address, id }: ClusterNode): Promise<void> {
  const connection = await cluster.any();
  const { errorCode, errorMessage } = await (address === null
    ? connection.send(
        { request: UnregisterControllerRequest, response: UnregisterControllerResponse },
        { controllerId: id },
      )
    : connection.send(
        { request: UnregisterBrokerRequest, response: UnregisterBrokerResponse },
        { brokerId: id },
      ));
  check(errorCode, `Node ${id}`, errorMessage);
}

/** Raises every feature to the highest level of the broker that is asked. Returns those that were lower. */
export async function upgradeFeatures(
  cluster: Cluster,
): Promise<readonly { readonly feature: string; readonly level: number }[]> {
  const { timeoutMs } = cluster;
  const connection = await cluster.any();
  const { finalizedFeatures, supportedFeatures } = await connection.send(
    { request: ApiVersionsRequest, response: ApiVersionsResponse, versionMax: 4 },
    { clientSoftwareName: 'pyralog', clientSoftwareVersion: version },
  );
  const raised = supportedFeatures
    .map(({ name, maxVersion }) => ({ feature: name, level: maxVersion }))
    .filter(
      ({ feature, level }) =>
        level > (finalizedFeatures.find(({ name }) => name === feature)?.maxVersionLevel ?? 0),
    );
  if (raised.length === 0) return raised;
  const featureUpdates = raised.map(({ feature, level }) => ({ feature, maxVersionLevel: level }));
  const exchange = { request: UpdateFeaturesRequest, response: UpdateFeaturesResponse };
  const { errorCode, errorMessage } = await connection.send(
    exchange,
    { timeoutMs, featureUpdates },
    timeoutMs,
  );
  check(errorCode, 'Features', errorMessage);
  return raised;
}
