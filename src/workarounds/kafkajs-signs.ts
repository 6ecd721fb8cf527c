/** Recognizes KafkaJS, which does not name its software. */
import type { ProduceRequest } from '../../protocol';
import {
  HEADER_SIZE_BYTES,
  leaderEpochOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
} from '../../protocol/batch';
import type { RequestHeader } from '../handlers/common/handler';

/** The versions that KafkaJS 2.2 uses. It has no OffsetForLeaderEpoch; that version is of the same age. */
export const KafkaJsVersion = {
  produce: 7,
  fetch: 11,
  listOffsets: 3,
  metadata: 6,
  apiVersions: 2,
  deleteRecords: 1,
  offsetForLeaderEpoch: 1,
  transactions: 1,
} as const;

const SARAMA_CLIENT_ID = 'sarama';
const SARAMA_TIMEOUT_MS = 10_000;

/** What the ApiVersions and Metadata requests of one connection have shown. KafkaJS sends neither on some connections. */
export class Signs {
  /** False: the client has greeted as KafkaJS never does, so no broker has given it a gateway. */
  mayHaveGateway = true;
  /** Java greets on every connection, whereas KafkaJS and Sarama, which use no fetch sessions, may not. */
  hasGreeted = false;
  /** Whether all those requests had the versions of KafkaJS; null before the first one. */
  #hasItsVersions: boolean | null = null;

  noteApiVersions(apiVersion: number): void {
    this.hasGreeted = true;
    this.mayHaveGateway &&= apiVersion === KafkaJsVersion.apiVersions;
    this.#note(apiVersion === KafkaJsVersion.apiVersions);
  }

  noteMetadata(apiVersion: number): void {
    this.#note(apiVersion === KafkaJsVersion.metadata);
  }

  #note(isItsVersion: boolean): void {
    this.#hasItsVersions = isItsVersion && this.#hasItsVersions !== false;
  }

  /**
   * Whether the connection and this request show everything that KafkaJS does. A request without topics can.
   *
   * @param hasGateway  A client of this id has sent Metadata v6 on some connection, as KafkaJS does before each retry.
   */
  isKafkaJs(
    { timeoutMs, topicData }: ProduceRequest,
    { apiVersion, clientId }: RequestHeader,
    hasGateway: boolean,
  ): boolean {
    if (apiVersion !== KafkaJsVersion.produce || this.#hasItsVersions === false) return false;
    if (topicData.length === 0) return true;
    const batch = topicData[0]!.partitionData[0]?.records;
    if (batch == null || batch.length < HEADER_SIZE_BYTES) return false;
    // Java, aiokafka, kafka-python and kafka-go give -1 as the leader epoch. Sarama does as the producer epoch without idempotence.
    if (leaderEpochOf(batch, 0) !== 0 || producerEpochOf(batch, 0) < 0) return false;
    if (this.#hasItsVersions || hasGateway || producerIdOf(batch, 0) < 0) return true;
    // Sarama 1.45.1 and 1.45.2 write the same idempotent batches as KafkaJS, so only their defaults tell them apart.
    // Earlier releases leave out the maximum timestamp, and later ones always name their software.
    return maxTimestampOf(batch, 0) >= 0 && clientId !== SARAMA_CLIENT_ID && timeoutMs !== SARAMA_TIMEOUT_MS;
  }
}
