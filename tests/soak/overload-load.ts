/** More clients than a broker can serve. They count every answer: late ones are not lost. */
import { get } from 'node:http';
import { FetchRequest, FetchResponse, ProduceRequest, ProduceResponse } from '../../protocol';
import { buildBatch } from '../../protocol/batch';
import { ClientConnection } from '../../src/client/connection';

const produceExchange = { request: ProduceRequest, response: ProduceResponse, versionMax: 12 };
const fetchExchange = { request: FetchRequest, response: FetchResponse, versionMax: 12 };
const TIMEOUT_MS = 120_000;

export async function openConnections(port: number, count: number): Promise<readonly ClientConnection[]> {
  const options = { clientId: 'overload', timeoutMs: TIMEOUT_MS };
  const connections: ClientConnection[] = [];
  // Opened in steps: the accept queue of a listener is limited, and connecting is not measured here.
  while (connections.length < count) {
    const next = Array.from({ length: Math.min(100, count - connections.length) }, () =>
      ClientConnection.open({ host: '127.0.0.1', port }, options),
    );
    connections.push(...(await Promise.all(next)));
  }
  return connections;
}

/** One record that gives a batch of about this size. */
export const batchOf = (sizeBytes: number): Buffer =>
  buildBatch({
    compression: 0,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: -1,
    records: [{ timestamp: Date.now(), key: null, value: Buffer.alloc(Math.max(1, sizeBytes - 80), 'x') }],
  });

export interface WriterOptions {
  readonly topic: string;
  readonly batch: Buffer;
  readonly inFlight: number;
  /** The partition of each request. */
  readonly partitionOf: (request: number) => number;
  readonly isOver: () => boolean;
}

/** Counts for one connection; an error answer or a broken connection throws. */
export async function write(
  connection: ClientConnection,
  { topic, batch, inFlight, partitionOf, isOver }: WriterOptions,
  acknowledged: (partition: number, waitMs: number) => void,
): Promise<void> {
  let request = 0;
  const lane = async (): Promise<void> => {
    while (!isOver()) {
      const partition = partitionOf(request++);
      const sentAtMs = performance.now();
      const response = await connection.send(produceExchange, {
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        topicData: [{ name: topic, partitionData: [{ index: partition, records: batch }] }],
      });
      const { errorCode } = response.responses[0]!.partitionResponses[0]!;
      if (errorCode !== 0) throw new Error(`partition ${partition}: error ${errorCode}`);
      acknowledged(partition, performance.now() - sentAtMs);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
}

/** Long polls at the end of an empty partition, one after another. */
export async function poll(
  connection: ClientConnection,
  { topic, waitMs, isOver }: { topic: string; waitMs: number; isOver: () => boolean },
  responded: (lateMs: number) => void,
): Promise<void> {
  while (!isOver()) {
    const sentAtMs = performance.now();
    const response = await connection.send(fetchExchange, {
      maxWaitMs: waitMs,
      minBytes: 1,
      topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }],
    });
    const errorCode = response.errorCode || (response.responses[0]?.partitions[0]?.errorCode ?? 0);
    if (errorCode !== 0) throw new Error(`a waiting consumer got error ${errorCode}`);
    responded(performance.now() - sentAtMs - waitMs);
  }
}

export interface ReadOptions {
  readonly topic: string;
  readonly partition: number;
  /** Size of each batch in the partition; they have one record each. */
  readonly batchSizeBytes: number;
  /** Limit for one answer. */
  readonly sizeBytesMax: number;
  readonly isOver: () => boolean;
}

/** Reads a partition from its first record on, repeatedly. Returns the bytes received. */
export async function readThrough(
  connection: ClientConnection,
  { topic, partition, batchSizeBytes, sizeBytesMax, isOver }: ReadOptions,
): Promise<number> {
  let fetchOffset = 0;
  let sizeBytes = 0;
  while (!isOver()) {
    const response = await connection.send(fetchExchange, {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: sizeBytesMax }] }],
    });
    const { errorCode, records, highWatermark } = response.responses[0]!.partitions[0]!;
    const count = Math.floor((records?.length ?? 0) / batchSizeBytes);
    if (errorCode !== 0 || count === 0)
      throw new Error(`offset ${fetchOffset}: error ${errorCode}, ${count} batches`);
    sizeBytes += count * batchSizeBytes;
    fetchOffset += count;
    if (fetchOffset >= Number(highWatermark)) fetchOffset = 0;
  }
  return sizeBytes;
}

/** The status of a path of the admin port, and the time to the answer. */
export function health(port: number, path: string): Promise<{ status: number; tookMs: number }> {
  const requestedAtMs = performance.now();
  return new Promise((resolve, reject) => {
    const request = get({ host: '127.0.0.1', port, path, agent: false, timeout: TIMEOUT_MS }, (response) => {
      response.resume();
      response.on('end', () =>
        resolve({ status: response.statusCode!, tookMs: performance.now() - requestedAtMs }),
      );
    });
    request.on('error', reject);
  });
}
