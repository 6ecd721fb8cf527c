/** Sends Fetch requests, and tells which of the fetched batches belong to aborted transactions. */
import { ErrorCode, FetchRequest, FetchResponse, zeroUuid } from '../../../protocol';
import {
  type AbortedTransaction,
  BatchKinds,
  batchPositions,
  isControl,
  isTransactional,
  producerIdOf,
  sizeBytesOf,
} from '../../../protocol/batch';
import { byTopic, partitionKey, type TopicPartition } from '../admin/offsets';
import type { ClientConnection } from '../connection';
import { check } from '../errors';

export { BatchKinds };

const exchangeById = { request: FetchRequest, response: FetchResponse };
// From version 13 on topics are named by id; names work with brokers of every version.
const exchangeByName = { ...exchangeById, versionMax: 12 };
const NO_RECORDS = Buffer.alloc(0);

export interface FetchPosition extends TopicPartition {
  readonly offset: number;
  /** If every position has one, the broker rejects another topic of the same name. */
  readonly topicId?: string;
  /** The broker rejects the partition if its leader epoch is another. */
  readonly currentLeaderEpoch?: number;
}

export interface FetchOptions {
  /** Reads only up to the last stable offset, and lists the aborted transactions. */
  readonly isCommittedOnly: boolean;
  /** The longest wait for the first record. */
  readonly waitMs: number;
  /** The first batch of a response is returned even if it is larger. */
  readonly sizeBytesMax: number;
  /** By default `sizeBytesMax`. */
  readonly partitionSizeBytesMax?: number;
}

export interface FetchedPartition {
  readonly errorCode: number;
  /** Batches as they are stored. The first may begin before the requested offset, and the last may be cut off. */
  readonly records: Buffer;
  readonly aborted: readonly AbortedTransaction[];
  readonly logStartOffset: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
  readonly preferredReadReplica: number;
}

export interface FetchResult<P> {
  /** In the order of the response. `position` is undefined for an entry that was not requested, or is repeated. */
  readonly partitions: readonly (FetchedPartition & { readonly position: P | undefined })[];
  readonly throttleTimeMs: number;
}

/**
 * Sends one request for partitions that one broker leads. The caller handles the errors of single partitions.
 *
 * @throws ResponseError, BrokerConnectionError
 */
export async function fetchBatches<P extends FetchPosition>(
  connection: ClientConnection,
  positions: readonly P[],
  { isCommittedOnly, waitMs, sizeBytesMax, partitionSizeBytesMax = sizeBytesMax }: FetchOptions,
): Promise<FetchResult<P>> {
  const topics = [...byTopic(positions)].map(([topic, list]) => ({
    topic,
    topicId: list[0]!.topicId ?? zeroUuid,
    partitions: list.map(({ currentLeaderEpoch = -1, offset, partition }) => ({
      partition,
      currentLeaderEpoch,
      fetchOffset: offset,
      partitionMaxBytes: partitionSizeBytesMax,
    })),
  }));
  const names = new Map(topics.map(({ topic, topicId }) => [topicId, topic]));
  const { errorCode, responses, throttleTimeMs } = await connection.send(
    names.has(zeroUuid) ? exchangeByName : exchangeById,
    {
      maxWaitMs: waitMs,
      minBytes: 1,
      maxBytes: sizeBytesMax,
      isolationLevel: Number(isCommittedOnly),
      topics,
    },
    waitMs,
  );
  check(errorCode, 'Fetch');
  const requested = new Map(positions.map((position) => [partitionKey(position), position]));
  const partitions = responses.flatMap(({ partitions, topic, topicId }) =>
    partitions.map((data) => {
      const key = partitionKey({ topic: topic || names.get(topicId)!, partition: data.partitionIndex });
      const position = requested.get(key);
      requested.delete(key);
      return {
        ...data,
        position,
        records: data.records ?? NO_RECORDS,
        aborted: data.abortedTransactions ?? [],
      };
    }),
  );
  return { partitions, throttleTimeMs };
}

/**
 * Fetches one partition. The only error code of a result is OFFSET_OUT_OF_RANGE.
 *
 * @returns  `throttled` if a quota emptied the response, which must not be taken for the end of the log.
 * @throws ResponseError, BrokerConnectionError
 */
export async function fetchPartition(
  connection: ClientConnection,
  position: FetchPosition,
  options: FetchOptions,
): Promise<FetchedPartition | 'throttled'> {
  const { partitions, throttleTimeMs } = await fetchBatches(connection, [position], options);
  const data = partitions.find((one) => one.position === position);
  if (data?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return data;
  const about = `Topic ${position.topic}, partition ${position.partition}, offset ${position.offset}`;
  check(data?.errorCode ?? ErrorCode.NONE, about);
  if (throttleTimeMs > 0 && !data?.records.length) return 'throttled';
  if (data === undefined) check(ErrorCode.OFFSET_NOT_AVAILABLE, about, 'the response lacks the partition');
  return data!;
}

export interface Batch {
  readonly bytes: Buffer;
  /** `open`: the response does not show how its transaction ends. */
  readonly kind: ReturnType<BatchKinds['of']> | 'open';
}

/** Like `fetchPartition`, but also reads past open transactions, and classifies every batch. It does not wait. */
export async function fetchClassified(
  connection: ClientConnection,
  position: FetchPosition,
  sizeBytesMax: number,
): Promise<(FetchedPartition & { readonly batches: Batch[] }) | 'throttled'> {
  const fetch = (isCommittedOnly: boolean) =>
    fetchPartition(connection, position, { isCommittedOnly, waitMs: 0, sizeBytesMax });
  // Only read_committed lists the aborted transactions, and only read_uncommitted gets past an open one.
  const committed = await fetch(true);
  if (committed === 'throttled') return committed;
  const isStable = committed.errorCode !== ErrorCode.NONE || position.offset < committed.lastStableOffset;
  const data = isStable ? committed : await fetch(false);
  if (data === 'throttled') return data;
  const { aborted, records } = data;
  const all = [...batchPositions(records)].map((at) => records.subarray(at, at + sizeBytesOf(records, at)));
  return { ...data, batches: classify(all, aborted, isStable) };
}

/** Beyond the last stable offset, only the next marker of its producer tells the outcome of a transactional batch. */
function classify(
  all: readonly Buffer[],
  aborted: readonly AbortedTransaction[],
  isStable: boolean,
): Batch[] {
  const kinds = new BatchKinds(aborted);
  const batches = all.map((bytes): Batch => ({ bytes, kind: kinds.of(bytes, 0) }));
  if (isStable) return batches;
  const outcomes = new Map<number, Batch['kind']>();
  const withOutcome = ({ bytes, kind }: Batch): Batch => {
    const producerId = producerIdOf(bytes, 0);
    if (isControl(bytes, 0)) outcomes.set(producerId, kind === 'commit' ? 'record' : 'aborted');
    else if (isTransactional(bytes, 0)) return { bytes, kind: outcomes.get(producerId) ?? 'open' };
    return { bytes, kind };
  };
  return batches.reverse().map(withOutcome).reverse();
}
