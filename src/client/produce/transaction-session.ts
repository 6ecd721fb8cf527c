/** The transactions of one producer, with the protocol before KIP-890, which every broker supports. */
import {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  EndTxnRequest,
  EndTxnResponse,
} from '../../../protocol';
import { partitionKey, type TopicPartition } from '../admin/offsets';
import type { Cluster } from '../cluster';
import type { ClientConnection } from '../connection';
import { check } from '../errors';
import { producerIdExchange } from './send-batch';

export class TransactionSession {
  readonly #cluster: Cluster;
  readonly #partitions = new Set<string>();
  producerId = -1;
  producerEpoch = -1;

  private constructor(
    cluster: Cluster,
    readonly transactionalId: string,
  ) {
    this.#cluster = cluster;
  }

  /** Fences earlier producers with this id and aborts their open transaction. @throws ResponseError */
  static async open(
    cluster: Cluster,
    transactionalId: string,
    transactionTimeoutMs: number,
  ): Promise<TransactionSession> {
    const session = new TransactionSession(cluster, transactionalId);
    await session.#atCoordinator(async (connection) => {
      const response = await connection.send(producerIdExchange, { transactionalId, transactionTimeoutMs });
      session.producerId = response.producerId;
      session.producerEpoch = response.producerEpoch;
      return response.errorCode;
    });
    return session;
  }

  /** Must precede each write; the first call starts a transaction. @throws ResponseError */
  async include({ partition, topic }: TopicPartition): Promise<void> {
    const key = partitionKey({ topic, partition });
    if (this.#partitions.has(key)) return;
    await this.#atCoordinator(async (connection) => {
      const response = await connection.send(
        { request: AddPartitionsToTxnRequest, response: AddPartitionsToTxnResponse, versionMax: 3 },
        {
          v3AndBelowTransactionalId: this.transactionalId,
          v3AndBelowProducerId: this.producerId,
          v3AndBelowProducerEpoch: this.producerEpoch,
          v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
        },
      );
      return response.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode;
    });
    this.#partitions.add(key);
  }

  /** No write may be in flight. Does nothing without an open transaction. @throws ResponseError */
  async commit(): Promise<void> {
    if (this.#partitions.size === 0) return;
    const { producerEpoch, producerId, transactionalId } = this;
    await this.#atCoordinator(async (connection) => {
      const response = await connection.send(
        { request: EndTxnRequest, response: EndTxnResponse, versionMax: 3 },
        { transactionalId, producerId, producerEpoch, committed: true },
      );
      return response.errorCode;
    });
    this.#partitions.clear();
  }

  /** @param send  Returns the error code of its request. */
  #atCoordinator(send: (connection: ClientConnection) => Promise<number>): Promise<void> {
    return this.#cluster.retrying(async () => {
      const { connection } = await this.#cluster.findCoordinator('transaction', this.transactionalId);
      check(await send(connection), `Transactional id ${this.transactionalId}`);
    });
  }
}
