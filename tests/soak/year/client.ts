/** A cheap client for one broker, which treats every error that Kafka's clients would not retry as a refusal. */
import { setTimeout as delay } from 'node:timers/promises';
import * as kafka from '../../../protocol';
import { buildBatch, CompressionCode, type NewRecord, type PlainRecord } from '../../../protocol/batch';
import { ClientConnection, type Exchange } from '../../../src/client/connection';
import { CommittedReader } from '../../support/committed-reader';

const TIMEOUT_MS = 120_000;
const RETRIED = new Set([
  'UNKNOWN_TOPIC_OR_PARTITION',
  'NOT_LEADER_OR_FOLLOWER',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
  'CONCURRENT_TRANSACTIONS',
]);

export interface Producer {
  readonly transactionalId: string | null;
  readonly producerId: number;
  readonly producerEpoch: number;
}

export interface Member {
  readonly memberId: string;
  readonly generationId: number;
}

export const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

const api = <Q extends kafka.Fields, S extends kafka.Fields>(
  request: kafka.Message<Q>,
  response: kafka.Message<S>,
  versionMax: number,
): Exchange<Q, S> => ({ request, response, versionMax });

export class Client {
  private constructor(private readonly connection: ClientConnection) {}

  static async open(port: number, clientId: string): Promise<Client> {
    return new Client(
      await ClientConnection.open({ host: '127.0.0.1', port }, { clientId, timeoutMs: TIMEOUT_MS }),
    );
  }

  close(): void {
    this.connection.close();
  }

  async #send<Q extends kafka.Fields, S extends kafka.Fields, R extends { readonly errorCode: number }>(
    exchange: Exchange<Q, S>,
    body: kafka.InputOf<kafka.Message<Q>>,
    resultsOf: (response: kafka.ValueOf<kafka.Message<S>>) => readonly R[],
  ): Promise<readonly R[]> {
    for (const endMs = performance.now() + TIMEOUT_MS; ; await delay(10)) {
      const results = resultsOf(await this.connection.send(exchange, body));
      const failed = results.find(({ errorCode }) => errorCode !== 0);
      if (failed === undefined) return results;
      const name = kafka.errorName(failed.errorCode);
      if (!RETRIED.has(name) || performance.now() > endMs)
        throw new Error(`${exchange.request.name} failed with ${name}`);
    }
  }

  /** Creates the topics of both coordinators if needed, and waits until all their partitions are loaded. */
  async awaitCoordinators(): Promise<void> {
    for (const keyType of [0, 1])
      await this.#send(
        api(kafka.FindCoordinatorRequest, kafka.FindCoordinatorResponse, 3),
        { key: 'any', keyType },
        (all) => [all],
      );
    // These names reach each of the 50 partitions.
    const names = range(50).map((index) => String.fromCharCode(65 + index));
    for (const name of names) await Promise.all([this.committed(name, 'any'), this.hasTransactionalId(name)]);
  }

  async createTopic(
    name: string,
    numPartitions: number,
    settings: Record<string, string> = {},
  ): Promise<void> {
    const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
    const body = {
      topics: [{ name, numPartitions, replicationFactor: 1, assignments: [], configs }],
      timeoutMs: TIMEOUT_MS,
    };
    await this.#send(
      api(kafka.CreateTopicsRequest, kafka.CreateTopicsResponse, 5),
      body,
      (all) => all.topics,
    );
  }

  async deleteTopic(name: string): Promise<void> {
    const body = { topicNames: [name], timeoutMs: TIMEOUT_MS };
    await this.#send(
      api(kafka.DeleteTopicsRequest, kafka.DeleteTopicsResponse, 4),
      body,
      (all) => all.responses,
    );
  }

  async newProducer(transactionalId: string | null = null): Promise<Producer> {
    const body = { transactionalId, transactionTimeoutMs: 900_000 };
    const [result] = await this.#send(
      api(kafka.InitProducerIdRequest, kafka.InitProducerIdResponse, 4),
      body,
      (all) => [all],
    );
    return { transactionalId, producerId: result!.producerId, producerEpoch: result!.producerEpoch };
  }

  /** Writes the producer's first batch to each partition, and returns its offset in the first of them. */
  async produce(
    producer: Producer,
    name: string,
    partitions: readonly number[],
    records: readonly NewRecord[],
  ): Promise<number> {
    const { transactionalId, producerId, producerEpoch } = producer;
    const compression = records.length > 1 ? CompressionCode.lz4 : CompressionCode.none;
    const batch = buildBatch({
      producerId,
      producerEpoch,
      baseSequence: 0,
      isTransactional: transactionalId !== null,
      compression,
      records,
    });
    const topicData = [{ name, partitionData: partitions.map((index) => ({ index, records: batch })) }];
    const body = { transactionalId, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const results = await this.#send(
      api(kafka.ProduceRequest, kafka.ProduceResponse, 12),
      body,
      (all) => all.responses[0]!.partitionResponses,
    );
    return results.find(({ index }) => index === partitions[0])!.baseOffset;
  }

  async endTransaction(producer: Producer, committed: boolean): Promise<void> {
    const body = { ...producer, transactionalId: producer.transactionalId!, committed };
    await this.#send(api(kafka.EndTxnRequest, kafka.EndTxnResponse, 5), body, (all) => [all]);
  }

  async hasTransactionalId(id: string): Promise<boolean> {
    const found = await this.#send(
      api(kafka.DescribeTransactionsRequest, kafka.DescribeTransactionsResponse, 0),
      { transactionalIds: [id] },
      (all) =>
        all.transactionStates.filter(
          ({ errorCode }) => errorCode !== kafka.ErrorCode.TRANSACTIONAL_ID_NOT_FOUND,
        ),
    );
    return found.length > 0;
  }

  async listTransactionalIds(): Promise<string[]> {
    const [result] = await this.#send(
      api(kafka.ListTransactionsRequest, kafka.ListTransactionsResponse, 0),
      { stateFilters: [], producerIdFilters: [] },
      (all) => [all],
    );
    return result!.transactionStates.map(({ transactionalId }) => transactionalId);
  }

  /** Reads the committed records from `offset` on, until no transaction is open. Returns the end offset. */
  async read(
    topic: string,
    partition: number,
    offset: number,
    take: (record: PlainRecord) => void,
  ): Promise<number> {
    const endMs = performance.now() + TIMEOUT_MS;
    for (let fetchOffset = offset; performance.now() < endMs;) {
      const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
      const body = { maxWaitMs: 5, minBytes: 1, isolationLevel: 1, topics };
      const [result] = await this.#send(
        api(kafka.FetchRequest, kafka.FetchResponse, 12),
        body,
        (all) => all.responses[0]!.partitions,
      );
      const { abortedTransactions, highWatermark, records } = result!;
      const reader = new CommittedReader((record, isCommitted) => isCommitted && take(record));
      fetchOffset = Math.max(
        fetchOffset,
        reader.take({ abortedTransactions, buffers: records === null ? [] : [records] }),
      );
      if (fetchOffset >= highWatermark) return fetchOffset;
    }
    throw new Error(`A read of ${topic}-${partition} did not reach the end of the log`);
  }

  /** Joins a new classic group as its only member. */
  async join(groupId: string): Promise<Member> {
    // Version 0 of a subscription or an assignment, without topics.
    const empty = Buffer.alloc(10);
    const protocols = [{ name: 'range', metadata: empty }];
    const body = {
      groupId,
      sessionTimeoutMs: 45_000,
      rebalanceTimeoutMs: 300_000,
      memberId: '',
      protocolType: 'consumer',
      protocols,
    };
    const [joined] = await this.#send(
      api(kafka.JoinGroupRequest, kafka.JoinGroupResponse, 3),
      body,
      (all) => [all],
    );
    const { generationId, memberId } = joined!;
    const sync = { groupId, generationId, memberId, assignments: [{ memberId, assignment: empty }] };
    await this.#send(api(kafka.SyncGroupRequest, kafka.SyncGroupResponse, 3), sync, (all) => [all]);
    return { generationId, memberId };
  }

  async leave(groupId: string, { memberId }: Member): Promise<void> {
    await this.#send(
      api(kafka.LeaveGroupRequest, kafka.LeaveGroupResponse, 2),
      { groupId, memberId },
      (all) => [all],
    );
  }

  /** Commits an offset for partition 0. */
  async commit(groupId: string, name: string, committedOffset: number, member?: Member): Promise<void> {
    const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }];
    const body = {
      groupId,
      generationIdOrMemberEpoch: member?.generationId ?? -1,
      memberId: member?.memberId ?? '',
      topics,
    };
    await this.#send(
      api(kafka.OffsetCommitRequest, kafka.OffsetCommitResponse, 8),
      body,
      (all) => all.topics[0]!.partitions,
    );
  }

  /** The committed offset of partition 0, or -1. */
  async committed(groupId: string, name: string): Promise<number> {
    const body = { groupId, topics: [{ name, partitionIndexes: [0] }] };
    const [result] = await this.#send(
      api(kafka.OffsetFetchRequest, kafka.OffsetFetchResponse, 7),
      body,
      (all) => [all],
    );
    return result!.topics[0]!.partitions[0]!.committedOffset;
  }
}
