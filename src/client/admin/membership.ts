/** The brokers, voters and replica placement of a cluster. Every function throws ResponseError. */
import type { Cluster, ClusterView, TopicPartition } from '../cluster';
import { BrokerConnectionError } from '../errors';
import { describeFeatures, updateFeatures } from './features';
import {
  addVoter,
  describeQuorum,
  removeVoter,
  supportsQuorum,
  unregisterBroker,
  unregisterController,
} from './quorum';
import {
  alterReassignments,
  describeLogDirs,
  describeLogDirsAt,
  electLeaders,
  type LogDir,
  listReassignments,
} from './replicas';

export interface ClusterNode {
  readonly id: number;
  /** null for a controller-only node. */
  readonly address: string | null;
  readonly rack: string | null;
  readonly isAlive: boolean;
  readonly isVoter: boolean;
  readonly directoryId: string | null;
}

export interface PlacedPartition extends TopicPartition {
  readonly name: string;
  /** Both are empty unless a reassignment is in progress. */
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  /** By broker, for those that are alive. */
  readonly sizesBytes: ReadonlyMap<number, number>;
}

export interface Layout {
  readonly view: ClusterView;
  readonly controllerId: number;
  /** false: the broker cannot describe its quorum, so the controller and the voters are unknown. */
  readonly hasQuorum: boolean;
  readonly nodes: readonly ClusterNode[];
  readonly partitions: readonly PlacedPartition[];
  /** By broker, for those that are alive; -1 where a broker cannot tell. */
  readonly spaces: ReadonlyMap<
    number,
    { readonly totalBytes: number; readonly usableBytes: number; readonly isCordoned?: boolean }
  >;
}

const keyOf = (name: string, index: number): string => `${name}-${index}`;

/**
 * @param brokerTimeoutMs  Brokers that do not describe their disks within this time are left out of `spaces` and
 * `sizesBytes`. By default they fail the call.
 */
export function describeLayout(cluster: Cluster, brokerTimeoutMs?: number): Promise<Layout> {
  return cluster.retrying(async () => {
    // Fetched before the replicas, so that a reassignment that completes in between is not mistaken for an
    // assignment.
    const before = await listMoves(cluster);
    const view = await cluster.describe(null);
    const moves = new Map([...before, ...(await listMoves(cluster))]);
    const { sizes, spaces } = await describeDisks(cluster, view, brokerTimeoutMs);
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
    return { ...(await describeNodes(cluster, view)), view, partitions, spaces };
  });
}

async function listMoves(
  cluster: Cluster,
): Promise<Map<string, Pick<PlacedPartition, 'adding' | 'removing' | 'replicas'>>> {
  return new Map(
    (await listReassignments(cluster)).map(({ partition, topic, ...move }) => [
      keyOf(topic, partition),
      move,
    ]),
  );
}

async function logDirsWithin(
  cluster: Cluster,
  broker: ClusterView['brokers'][number],
  timeoutMs: number,
): Promise<readonly LogDir[]> {
  try {
    const connection = await cluster.open(broker, timeoutMs);
    return await describeLogDirsAt(connection, broker.id).finally(() => connection.close());
  } catch (error) {
    if (error instanceof BrokerConnectionError) return [];
    throw error;
  }
}

async function describeDisks(
  cluster: Cluster,
  { brokers }: ClusterView,
  timeoutMs: number | undefined,
): Promise<Pick<Layout, 'spaces'> & { readonly sizes: Map<string, Map<number, number>> }> {
  const sizes = new Map<string, Map<number, number>>();
  const spaces = new Map<number, { totalBytes: number; usableBytes: number; isCordoned: boolean }>();
  const all = await Promise.all(
    brokers.map((broker) =>
      timeoutMs === undefined
        ? describeLogDirs(cluster, broker.id)
        : logDirsWithin(cluster, broker, timeoutMs),
    ),
  );
  for (const [at, results] of all.entries()) {
    const nodeId = brokers[at]!.id;
    for (const { isCordoned, totalBytes, usableBytes } of results)
      spaces.set(nodeId, { totalBytes, usableBytes, isCordoned });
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
  view: ClusterView,
): Promise<Omit<Layout, 'view' | 'partitions' | 'spaces'>> {
  const { brokers } = await cluster.endpoints(true);
  const hasQuorum = await supportsQuorum(cluster);
  const { currentVoters, leaderId, observers } = hasQuorum
    ? await describeQuorum(cluster)
    : { currentVoters: [], leaderId: -1, observers: [] };
  const aliveIds = view.brokers.map(({ id }) => id);
  // Before Kafka 4.0, `brokers` lacks those that are down.
  const withReplicas = new Set(
    view.topics.flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => replicas)),
  );
  // A node with a new disk appears as an observer, in addition to its old voter entry.
  const members = [...observers, ...currentVoters];
  const ids = new Set([
    ...withReplicas,
    ...brokers.map(({ id }) => id),
    ...members.map(({ replicaId }) => replicaId),
  ]);
  const nodes = [...ids]
    .sort((left, right) => left - right)
    .map((id): ClusterNode => {
      const broker = brokers.find((one) => one.id === id);
      const member = members.find(({ replicaId }) => replicaId === id);
      const isAlive =
        broker === undefined && !withReplicas.has(id)
          ? member!.lastFetchTimestamp >= 0
          : aliveIds.includes(id);
      return {
        id,
        address:
          broker === undefined ? (withReplicas.has(id) ? 'unknown' : null) : `${broker.host}:${broker.port}`,
        rack: broker?.rack ?? null,
        isAlive,
        isVoter: currentVoters.some(({ replicaId }) => replicaId === id),
        directoryId: member?.replicaDirectoryId ?? null,
      };
    });
  return { controllerId: leaderId, hasQuorum, nodes };
}

/** Starts a reassignment; `replicas` null cancels it. */
export async function reassign(
  cluster: Cluster,
  topic: string,
  partition: number,
  replicas: readonly number[] | null,
  mayChangeFactor = true,
): Promise<void> {
  const [result] = await alterReassignments(cluster, [{ topic, partition, replicas }], mayChangeFactor);
  if (result?.error) throw result.error;
}

/** For all partitions whose preferred leader is in sync. */
export async function electPreferredLeaders(cluster: Cluster): Promise<void> {
  await electLeaders(cluster, 'PREFERRED', null);
}

export function setVoter(
  cluster: Cluster,
  { directoryId, id }: ClusterNode,
  isVoter: boolean,
): Promise<void> {
  const voter = { voterId: id, voterDirectoryId: directoryId! };
  return isVoter ? addVoter(cluster, voter, []) : removeVoter(cluster, voter);
}

export const unregister = (cluster: Cluster, { address, id }: ClusterNode): Promise<void> =>
  (address === null ? unregisterController : unregisterBroker)(cluster, id);

/** Raises every feature to the highest level that the connected broker supports. Returns those that were lower. */
export async function upgradeFeatures(
  cluster: Cluster,
): Promise<readonly { readonly feature: string; readonly level: number }[]> {
  const { features } = await describeFeatures(await cluster.any());
  const raised = features
    .filter(({ level, maxVersion }) => maxVersion > level)
    .map(({ maxVersion, name }) => ({ feature: name, level: maxVersion }));
  if (raised.length > 0)
    await updateFeatures(cluster, new Map(raised.map(({ feature, level }) => [feature, level])));
  return raised;
}
