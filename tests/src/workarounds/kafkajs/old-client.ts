/** A connection to a `MovingCluster` that greets as KafkaJS does, and by default uses its versions. */
import {
  errorName,
  FetchRequest,
  FetchResponse,
  type Fields,
  type InputOf,
  type Message,
  MetadataRequest,
  MetadataResponse,
  ProduceRequest,
  ProduceResponse,
  type ValueOf,
} from '../../../../protocol';
import { batchPositions, recordsOf, setLeaderEpoch } from '../../../../protocol/batch';
import type { ClusterWorldOptions } from '../../../support/cluster-world';
import { type TestBatch, textBatch } from '../../../support/fixtures';
import { decodeReply, MemoryClient } from '../../../support/memory-client';
import { MovingCluster } from '../../../support/moving-cluster';
import { setQuotas } from '../../../support/quotas';

export interface Writing extends TestBatch {
  /** Each of these partitions gets the batch. */
  readonly indexes?: readonly number[];
  readonly acks?: number;
  readonly timeoutMs?: number;
  /** KafkaJS gives 0. */
  readonly leaderEpoch?: number;
  readonly transactionalId?: string;
}

export const NOT_LEADER = 'NOT_LEADER_OR_FOLLOWER';
export const INDEXES = [0, 1, 2];

/** Other clients give -1 as the epoch too. */
const KAFKAJS_WITHOUT_IDEMPOTENCE = '-1/0/0';

/** Each of the brokers 1 to 3 leads one partition of `t`, in that order. A fourth broker has no replica. */
export async function threeLeaders(options: ClusterWorldOptions = {}): Promise<MovingCluster> {
  const assignments = INDEXES.map((index) => INDEXES.map((at) => ((index + at) % 3) + 1));
  const cluster = await MovingCluster.with(assignments, { nodeIds: [1, 2, 3], ...options });
  await cluster.eventually(() =>
    INDEXES.every((index) => cluster.metadata.leadership(cluster.topic.id, index).leaderId === index + 1),
  );
  await cluster.pass(100);
  return cluster;
}

export async function setQuota(
  cluster: MovingCluster,
  values: Record<string, number>,
  clientId = 'memory',
): Promise<void> {
  const request = cluster.request.bind(cluster, 1) as Parameters<typeof setQuotas>[0]['request'];
  await setQuotas({ request }, [{ entity: { 'client-id': clientId }, values }]);
  await cluster.pass(100);
}

export function batchOf(text: string, { leaderEpoch = 0, ...batch }: Writing = {}): Buffer {
  const records = textBatch(text, { producer: KAFKAJS_WITHOUT_IDEMPOTENCE, ...batch });
  setLeaderEpoch(records, 0, leaderEpoch);
  return records;
}

/** By the index of a partition, its error or its values. One that the response leaves out has no values. */
export function fetched({ responses }: FetchResponse, count = 0): string[] {
  const results = Array<string>(count).fill('');
  for (const { errorCode, partitionIndex, records } of responses[0]?.partitions ?? [])
    results[partitionIndex] =
      errorCode === 0
        ? [...batchPositions(records!)]
            .flatMap((at) => [...recordsOf(records!, at)].map(({ value }) => String(value)))
            .join(' ')
        : errorName(errorCode);
  return Array.from(results, (result) => result ?? '');
}

export class OldClient {
  readonly #awaited: (() => Promise<ProduceResponse>)[] = [];
  #responseCount = 0;
  isAdmin = false;

  private constructor(
    readonly cluster: MovingCluster,
    readonly client: MemoryClient,
    readonly produceVersion: number,
  ) {}

  static async connect(
    cluster: MovingCluster,
    nodeId: number,
    { from = '192.0.2.1', version = 7 } = {},
  ): Promise<OldClient> {
    const client = await MemoryClient.connect(cluster.world, 9092, `10.0.0.${nodeId}`, from);
    return new OldClient(cluster, client, version);
  }

  /** Returns a function that lets time pass until the response is there. */
  begin<Request extends Fields, Response extends Fields>(
    request: Message<Request>,
    response: Message<Response>,
    version: number,
    body: InputOf<Message<Request>>,
  ): () => Promise<ValueOf<Message<Response>>> {
    const at = this.#responseCount++;
    this.client.send(request, version, body);
    return async () => {
      await this.cluster.untilTrue(() => this.client.frames.length > at, 20_000);
      return decodeReply(response, version, this.client.frames[at]!);
    };
  }

  /** Does not wait for the response. */
  send(text: string, writing: Writing = {}): void {
    const { acks = -1, indexes = [0], timeoutMs = 30_000, transactionalId = null } = writing;
    const partitionData = indexes.map((index) => ({ index, records: batchOf(text, writing) }));
    const body = { transactionalId, acks, timeoutMs, topicData: [{ name: 't', partitionData }] };
    if (acks === 0) this.client.send(ProduceRequest, this.produceVersion, body);
    else this.#awaited.push(this.begin(ProduceRequest, ProduceResponse, this.produceVersion, body));
  }

  /** The base offset or the error of each batch since the last call. */
  async results(): Promise<(number | string)[]> {
    const results = [];
    for (const response of this.#awaited.splice(0)) {
      for (const { baseOffset, errorCode } of (await response()).responses[0]!.partitionResponses)
        results.push(errorCode === 0 ? baseOffset : errorName(errorCode));
    }
    return results;
  }

  async write(text: string, writing?: Writing): Promise<number | string> {
    this.send(text, writing);
    return (await this.results()).at(-1)!;
  }

  /** Reads the first partitions of `t` from these offsets. */
  beginFetch(offsets: readonly number[], changes: Partial<InputOf<typeof FetchRequest>> = {}, version = 11) {
    const partitions = offsets.map((fetchOffset, partition) => ({
      partition,
      fetchOffset,
      partitionMaxBytes: 1 << 20,
    }));
    const body = { maxWaitMs: 5_000, minBytes: 1, topics: [{ topic: 't', partitions }], ...changes };
    return this.begin(FetchRequest, FetchResponse, version, body);
  }

  async leaderIds(version = 6, topics: { name: string }[] | null = [{ name: 't' }]): Promise<number[]> {
    const body = { topics, allowAutoTopicCreation: topics !== null && !this.isAdmin };
    const response = await this.begin(MetadataRequest, MetadataResponse, version, body)();
    return response.topics.find(({ name }) => name === 't')!.partitions.map(({ leaderId }) => leaderId);
  }
}

/** A new connection to the broker that Metadata names as the leader. */
export async function connectToGateway(cluster: MovingCluster, version = 7): Promise<[OldClient, number]> {
  const [gatewayId] = await (await OldClient.connect(cluster, cluster.via)).leaderIds();
  const client = await OldClient.connect(cluster, gatewayId!, { version });
  await client.leaderIds();
  return [client, gatewayId!];
}

/** A new connection to this broker, with a client id whose gateway it is. */
export async function connectVia(cluster: MovingCluster, gatewayId: number): Promise<OldClient> {
  const client = await OldClient.connect(cluster, gatewayId);
  for (let number = 0; number < 100; number++) {
    client.client.clientId = `app-${number}`;
    if ((await client.leaderIds()).includes(gatewayId)) return client;
  }
  throw new Error(`No client id has broker ${gatewayId} as its gateway`);
}
