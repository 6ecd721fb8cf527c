/** The metadata quorum and node registrations. Every function throws ResponseError. */
import {
  AddRaftVoterRequest,
  AddRaftVoterResponse,
  DescribeQuorumRequest,
  DescribeQuorumResponse,
  ErrorCode,
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponse,
  UnregisterBrokerRequest,
  UnregisterBrokerResponse,
  UnregisterControllerRequest,
  UnregisterControllerResponse,
  type ValueOf,
} from '../../../protocol';
import type { Cluster } from '../cluster';
import { check } from '../errors';

type Response = ValueOf<typeof DescribeQuorumResponse>;

export type Quorum = Response['topics'][number]['partitions'][number] & Pick<Response, 'nodes'>;
export type QuorumListener = Response['nodes'][number]['listeners'][number];

export interface Voter {
  readonly voterId: number;
  /** A UUID with dashes. */
  readonly voterDirectoryId: string;
}

const quorumExchange = { request: DescribeQuorumRequest, response: DescribeQuorumResponse };

/** false for a Kafka with ZooKeeper, and for a broker with an `as.version` below 3.3. */
export const supportsQuorum = async (cluster: Cluster): Promise<boolean> =>
  (await cluster.any()).versionOf(quorumExchange) !== null;

export async function describeQuorum(cluster: Cluster): Promise<Quorum> {
  const response = await (await cluster.any()).send(quorumExchange, {
    topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
  });
  check(response.errorCode, 'Metadata quorum', response.errorMessage || null);
  const partition = response.topics[0]!.partitions[0]!;
  check(partition.errorCode, 'Metadata quorum', partition.errorMessage);
  return { ...partition, nodes: response.nodes };
}

/** For commands that must not stop halfway. */
export async function checkVoterChanges(cluster: Cluster): Promise<void> {
  const exchange = { request: RemoveRaftVoterRequest, response: RemoveRaftVoterResponse };
  if ((await cluster.any()).versionOf(exchange) !== null) return;
  const reason =
    'Changing voters needs the APIs of Kafka 3.9 or later; the broker is older, or started with --as-version';
  check(ErrorCode.UNSUPPORTED_VERSION, 'Metadata quorum', reason);
}

export async function addVoter(
  cluster: Cluster,
  voter: Voter,
  listeners: readonly QuorumListener[],
): Promise<void> {
  const { timeoutMs } = cluster;
  const { errorCode, errorMessage } = await (await cluster.any()).send(
    { request: AddRaftVoterRequest, response: AddRaftVoterResponse },
    { ...voter, clusterId: null, timeoutMs, listeners },
    timeoutMs,
  );
  check(errorCode, `Node ${voter.voterId}`, errorMessage);
}

export async function removeVoter(cluster: Cluster, voter: Voter): Promise<void> {
  const { errorCode, errorMessage } = await (await cluster.any()).send(
    { request: RemoveRaftVoterRequest, response: RemoveRaftVoterResponse },
    { ...voter, clusterId: null },
    cluster.timeoutMs,
  );
  check(errorCode, `Node ${voter.voterId}`, errorMessage);
}

export async function unregisterBroker(cluster: Cluster, brokerId: number): Promise<void> {
  const { errorCode, errorMessage } = await (await cluster.any()).send(
    { request: UnregisterBrokerRequest, response: UnregisterBrokerResponse },
    { brokerId },
  );
  check(errorCode, `Node ${brokerId}`, errorMessage);
}

export async function unregisterController(cluster: Cluster, controllerId: number): Promise<void> {
  const { errorCode, errorMessage } = await (await cluster.any()).send(
    { request: UnregisterControllerRequest, response: UnregisterControllerResponse },
    { controllerId },
  );
  check(errorCode, `Node ${controllerId}`, errorMessage);
}
