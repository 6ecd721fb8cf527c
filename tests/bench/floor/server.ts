/**
 * The floor of the produce benchmarks: the least that a durable broker in Node must do. It verifies the checksum of a
 * batch, stamps its offset, and responds when the batch is in a synced journal. It has no Raft, record checks, segments,
 * limits, metrics or recovery, and supports only the requests of the load generator's `raw-produce` and `small`.
 *
 *   npm run bench -- floor PORT JOURNAL_FILE
 */
import assert from 'node:assert/strict';
import {
  apiByKey,
  type CreateTopicsRequest,
  type DeleteTopicsRequest,
  decode,
  decodeRequestHeader,
  encodeResponse,
  type Frame,
  FramePool,
  FrameReader,
  type ListOffsetsRequest,
  type MetadataRequest,
  type ProduceRequest,
  peekApi,
  requestHeaderVersion,
} from '../../../protocol';
import { isCrcValid, recordCountOf, stampBatch } from '../../../protocol/batch';
import type { Stream, StreamHandler } from '../../../src/host/host';
import { nodeHost } from '../../../src/host/node/host';
import { nodeDisk } from '../../../storage';
import { FloorJournal } from './journal';

const HOST = '127.0.0.1';
const PRODUCE_KEY = 0;
const LATEST_TIMESTAMP = -1;
/** API key, lowest and highest version. None of these versions has topic ids. */
const VERSIONS = [
  [PRODUCE_KEY, 9, 9],
  [2, 1, 7],
  [3, 1, 9],
  [18, 0, 5],
  [19, 2, 6],
  [20, 1, 5],
] as const;

const port = Number(process.argv[2]);
/** The end offset of each partition, by topic. */
const topics = new Map<string, number[]>();
/** Responses that wait for the journal. */
const unsent = new Map<Stream, Buffer[]>();
const pool = new FramePool({ pooledSizeBytesMax: 32 << 20 });

const journal = new FloorJournal(process.argv[3]!, () => {
  for (const [stream, buffers] of unsent) if (!stream.tryWrite?.(buffers)) stream.write(buffers, () => {});
  unsent.clear();
});

function append(endOffsets: number[], index: number, batch: Buffer): object {
  assert(isCrcValid(batch, 0));
  const baseOffset = endOffsets[index]!;
  stampBatch(batch, 0, baseOffset, 0);
  journal.append(batch);
  endOffsets[index] = baseOffset + recordCountOf(batch, 0);
  return { index, errorCode: 0, baseOffset };
}

const describeTopic = (name: string): object => ({
  errorCode: topics.has(name) ? 0 : 3,
  name,
  partitions: (topics.get(name) ?? []).map((_, partitionIndex) => ({
    errorCode: 0,
    partitionIndex,
    leaderId: 0,
    replicaNodes: [0],
    isrNodes: [0],
  })),
});

const handlers: Readonly<Record<string, (request: never) => object>> = {
  Produce: ({ topicData }: ProduceRequest) => ({
    responses: topicData.map(({ name, partitionData }) => ({
      name,
      partitionResponses: partitionData.map(({ index, records }) =>
        append(topics.get(name)!, index, records!),
      ),
    })),
  }),
  ListOffsets: (request: ListOffsetsRequest) => ({
    topics: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, timestamp }) => ({
        partitionIndex,
        errorCode: 0,
        offset: timestamp === LATEST_TIMESTAMP ? topics.get(name)![partitionIndex] : 0,
      })),
    })),
  }),
  Metadata: (request: MetadataRequest) => ({
    brokers: [{ nodeId: 0, host: HOST, port }],
    controllerId: 0,
    topics: (request.topics?.map(({ name }) => name!) ?? [...topics.keys()]).map(describeTopic),
  }),
  ApiVersions: () => ({
    errorCode: 0,
    apiKeys: VERSIONS.map(([apiKey, minVersion, maxVersion]) => ({ apiKey, minVersion, maxVersion })),
  }),
  CreateTopics(request: CreateTopicsRequest) {
    for (const { name, numPartitions } of request.topics)
      if (!topics.has(name)) topics.set(name, new Array<number>(numPartitions).fill(0));
    return { topics: request.topics.map(({ name }) => ({ name, errorCode: 0, errorMessage: null })) };
  },
  DeleteTopics({ topicNames }: DeleteTopicsRequest) {
    for (const name of topicNames) topics.delete(name);
    return { responses: topicNames.map((name) => ({ name, errorCode: 0 })) };
  },
};

function handle(stream: Stream, frame: Frame): void {
  const { apiKey, apiVersion } = peekApi(frame.buffer);
  const api = apiByKey(apiKey)!;
  const header = decodeRequestHeader(frame.buffer, requestHeaderVersion(api.request, apiVersion));
  const response = handlers[api.name]!(
    decode(api.request, apiVersion, frame.buffer, header.bodyOffset) as never,
  );
  const buffers = encodeResponse(api.response, apiVersion, header.correlationId, response as never);
  frame.release();
  const waiting = unsent.get(stream);
  if (waiting !== undefined) waiting.push(...buffers);
  else if (apiKey === PRODUCE_KEY) unsent.set(stream, buffers);
  else stream.write(buffers, () => {});
}

function accept(stream: Stream): StreamHandler {
  const reader = new FrameReader(pool, { frameSizeBytesMax: 4 << 20 });
  return {
    readBuffer: () => reader.readBuffer(),
    onData(sizeBytes) {
      reader.advance(sizeBytes);
      for (let frame = reader.next(); frame !== null; frame = reader.next()) handle(stream, frame);
    },
    onClose: () => reader.close(),
  };
}

nodeHost(nodeDisk('.', () => performance.now())).network.listen({ host: HOST, port }, accept, (error) => {
  if (error !== null) throw error;
});
