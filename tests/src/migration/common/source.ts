/** Another vendor's broker on a simulated network. Tests set its logs and groups, and change its responses. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  apiByKey,
  type DescribeConfigsRequest,
  decode,
  decodeRequestHeader,
  ErrorCode,
  encodeResponse,
  type FetchRequest,
  type ListOffsetsRequest,
  type MetadataRequest,
  type OffsetFetchRequest,
  peekApi,
  requestHeaderVersion,
  type SaslAuthenticateRequest,
} from '../../../../protocol';
import {
  type BatchShape,
  baseOffsetOf,
  buildBatch,
  buildEndMarker,
  isTransactional,
  nextOffsetOf,
  producerIdOf,
  readEndMarker,
  recordsOf,
} from '../../../../protocol/batch';
import { Cluster } from '../../../../src/client/cluster';
import type { Stream, StreamHandler } from '../../../../src/host/host';
import { PartitionReader } from '../../../../src/migration/common/partition-reader';
import { HostSocket } from '../../../../src/migration/mirror/live/host-socket';
import { createWorld, SimulatedMachine, type World } from '../../../sim/host';

/**
 * `3:a_c` is a batch at offset 3 whose second record was compacted away. `/7` puts it into a transaction of
 * producer 7, and `6:COMMIT/7` and `6:ABORT/7` are markers.
 */
export function logOf(text: string, shape: BatchShape = {}, timestamp = 1): Buffer[] {
  return [...text.matchAll(/(\d+):(\w+)(?:\/(\d+))?/g)].map(([, offset, values, id]) => {
    const baseOffset = Number(offset);
    const producer = { producerId: Number(id), producerEpoch: 0, baseSequence: 0, isTransactional: true };
    if (values === 'COMMIT' || values === 'ABORT')
      return buildEndMarker({
        ...producer,
        baseOffset,
        coordinatorEpoch: 0,
        isCommit: values === 'COMMIT',
        timestampMs: timestamp,
      });
    const records = [...values!].flatMap((value, offsetDelta) =>
      value === '_' ? [] : [{ timestamp, key: Buffer.from(value), value: Buffer.from(value), offsetDelta }],
    );
    return buildBatch({
      baseOffset,
      lastOffsetDelta: values!.length - 1,
      records,
      ...(id ? producer : {}),
      ...shape,
    });
  });
}

/** The reverse of `logOf`. */
export function logText(batches: readonly Buffer[]): string {
  const textOf = (batch: Buffer): string => {
    const [baseOffset, marker] = [baseOffsetOf(batch, 0), readEndMarker(batch, 0)];
    const values = Array(nextOffsetOf(batch, 0) - baseOffset).fill('_');
    for (const { offset, value } of recordsOf(batch, 0)) values[offset - baseOffset] = String(value);
    const body = marker === null ? values.join('') : marker.isCommit ? 'COMMIT' : 'ABORT';
    return `${baseOffset}:${body}${isTransactional(batch, 0) ? `/${producerIdOf(batch, 0)}` : ''}`;
  };
  return batches.map(textOf).join(' ');
}

/** The bounds and the batches of a partition. */
export async function partitionText(client: Cluster, topic: string, partition = 0): Promise<string> {
  const reader = new PartitionReader(client, { topic, partition });
  const [start, end] = [await reader.offsetAt(-2), await reader.offsetAt(-1)];
  const words = [`${start}..${end}`];
  for await (const { batches } of reader.read(start, end)) words.push(logText(batches));
  return words.join(' ');
}

export interface SourcePartition {
  log: string;
  start?: number;
  end?: number;
  stable?: number;
  leaderId?: number;
  leaderEpoch?: number;
  /** Replace fields of the responses. */
  fetch?: object;
  listOffsets?: object;
}

export interface SourceTopic {
  partitions: SourcePartition[];
  topicId: string;
  configs?: Record<string, string>;
  isInternal?: boolean;
  errorCode?: number;
  configsError?: number;
}

export interface SourceGroup {
  groupId: string;
  /** By `topic-partition`. */
  offsets?: Record<string, number>;
  metadata?: string | null;
  groupState?: string;
  groupType?: string;
  protocolType?: string;
  errorCode?: number;
}

const PORT = 9092;
const VERSIONS = { 1: 13, 2: 7, 3: 12, 9: 7, 10: 3, 16: 5, 17: 1, 32: 4, 36: 1 };
const endOf = ({ end, log, start = 0 }: SourcePartition): number =>
  end ?? Math.max(start, ...logOf(log).map((batch) => nextOffsetOf(batch, 0)));

export function clientOf(world: World, host: string, port = PORT): Cluster {
  const { monotonic: clock, network } = new SimulatedMachine(world, { address: '192.0.2.9' }).host;
  return new Cluster({
    bootstrap: [{ host, port }],
    clientId: 'test',
    timeoutMs: 3_000,
    clock,
    dial: (address, timeoutMs) => HostSocket.open(network, address, null, timeoutMs),
  });
}

export class Source {
  readonly topics = new Map<string, SourceTopic>();
  groups: SourceGroup[] = [];
  /** The addresses of brokers 1, 2 and so on. */
  brokers: string[];
  /** Runs before each Fetch response, and may replace fields of it. */
  onFetch: (request: FetchRequest) => object | undefined = () => undefined;
  /** The time until a response, by API. */
  delaysMs: Record<string, number> = { Fetch: 100 };
  readonly requests: { name: string; version: number; atMs: number }[] = [];
  readonly streams = new Set<Stream>();
  readonly client: Cluster;
  readonly #machine: SimulatedMachine;
  #topicCount = 0;

  constructor(
    readonly world = createWorld(1),
    readonly host = '10.9.0.1',
  ) {
    world.network.faults.fragmentRate = 0;
    this.brokers = [host];
    this.#machine = new SimulatedMachine(world, { address: host });
    this.#machine.host.network.listen(
      { host, port: PORT },
      (stream) => this.#accept(stream),
      () => {},
    );
    this.client = clientOf(world, host);
  }

  /** Creates a topic with a new id, and returns its first partition. */
  add(
    name: string,
    partition: SourcePartition = { log: '' },
    more: Partial<SourceTopic> = {},
  ): SourcePartition {
    const topicId = `11111111-1111-4111-8111-${String(++this.#topicCount).padStart(12, '0')}`;
    this.topics.set(name, { topicId, partitions: [{ ...partition }], ...more });
    return this.topics.get(name)!.partitions[0]!;
  }

  count(api: string): number {
    return this.requests.filter(({ name }) => name === `${api}Request`).length;
  }

  disconnect(): void {
    for (const stream of this.streams) stream.destroy();
    this.streams.clear();
  }

  /** Runs the simulation until the promise settles. */
  async run<T>(promise: Promise<T>): Promise<T> {
    const { scheduler } = this.world;
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    const eventsMax = scheduler.eventCount + 20_000;
    for (await nextTurn(); !isSettled; await nextTurn()) {
      scheduler.step();
      if (scheduler.eventCount > eventsMax) throw new Error('the simulation does not end');
    }
    return promise;
  }

  pass(durationMs: number): Promise<void> {
    return this.run(new Promise((resolve) => this.#machine.host.monotonic.after(durationMs, resolve)));
  }

  #accept(stream: Stream): StreamHandler {
    const chunk = Buffer.alloc(16 << 10);
    let rest = Buffer.alloc(0);
    this.streams.add(stream);
    return {
      readBuffer: () => chunk,
      onClose: () => void this.streams.delete(stream),
      onData: (sizeBytes) => {
        rest = Buffer.concat([rest, chunk.subarray(0, sizeBytes)]);
        while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
          const end = 4 + rest.readInt32BE(0);
          this.#serve(stream, rest.subarray(4, end));
          rest = rest.subarray(end);
        }
      },
    };
  }

  #serve(stream: Stream, frame: Buffer): void {
    const { apiKey, apiVersion: version } = peekApi(frame);
    const { request, response } = apiByKey(apiKey)!;
    const header = decodeRequestHeader(frame, requestHeaderVersion(request, version));
    const body = decode(request, version, frame, header.bodyOffset) as never;
    const api = request.name.replace('Request', '');
    this.requests.push({ name: request.name, version, atMs: this.world.scheduler.nowMs });
    this.#machine.host.monotonic.after(this.delaysMs[api] ?? 0, () => {
      if (!this.streams.has(stream)) return;
      const result = this.#handlers[api]!(body) as never;
      stream.write(encodeResponse(response, version, header.correlationId, result), () => {});
    });
  }

  #fetched(partition: SourcePartition | undefined, offset: number, sizeBytesMax: number) {
    const empty = { errorCode: 0, highWatermark: -1, abortedTransactions: null, records: null };
    if (partition === undefined) return { ...empty, errorCode: ErrorCode.UNKNOWN_TOPIC_ID };
    const highWatermark = endOf(partition);
    const { fetch, log, stable: lastStableOffset = highWatermark, start: logStartOffset = 0 } = partition;
    if (offset < logStartOffset || offset > highWatermark)
      return { ...empty, errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, ...fetch };
    const batches = logOf(log).filter((batch) => nextOffsetOf(batch, 0) > offset);
    const records =
      batches.length === 0 ? null : Buffer.concat(sizeBytesMax === 1 ? batches.slice(0, 1) : batches);
    return { ...empty, highWatermark, lastStableOffset, logStartOffset, records, ...fetch };
  }

  readonly #handlers: Record<string, (request: never) => object> = {
    ApiVersions: () => ({
      errorCode: 0,
      throttleTimeMs: 0,
      apiKeys: Object.entries(VERSIONS).map(([key, maxVersion]) => ({
        apiKey: Number(key),
        minVersion: 0,
        maxVersion,
      })),
    }),
    SaslHandshake: () => ({ errorCode: 0, mechanisms: [] }),
    // Every login fails, with the client's first message as the reason.
    SaslAuthenticate: ({ authBytes }: SaslAuthenticateRequest) => ({
      errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
      errorMessage: `<${String(authBytes).replaceAll('\0', ' ')}>`,
      authBytes,
    }),
    FindCoordinator: () => ({ nodeId: 1, host: this.host, port: PORT }),
    Metadata: ({ topics }: MetadataRequest) => ({
      brokers: this.brokers.map((host, at) => ({ nodeId: at + 1, host, port: PORT })),
      topics: (topics?.map(({ name }) => name!) ?? [...this.topics.keys()]).map((name) => ({
        name,
        errorCode: this.topics.has(name) ? 0 : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        ...this.topics.get(name),
        partitions: (this.topics.get(name)?.partitions ?? []).map(
          ({ leaderEpoch = 0, leaderId = 1 }, partitionIndex) => ({
            errorCode: 0,
            partitionIndex,
            leaderId,
            leaderEpoch,
            replicaNodes: [1],
            isrNodes: [1],
          }),
        ),
      })),
    }),
    DescribeConfigs: ({ resources }: DescribeConfigsRequest) => ({
      results: resources.map((resource) => {
        const { configs = {}, configsError: errorCode = 0 } = this.topics.get(resource.resourceName) ?? {};
        const flags = { readOnly: false, isSensitive: false, configSource: 1, synonyms: [] };
        return {
          ...resource,
          errorCode,
          errorMessage: errorCode ? 'Not today' : null,
          configs: Object.entries(configs).map(([name, value]) => ({ name, value, ...flags })),
        };
      }),
    }),
    ListGroups: () => ({
      errorCode: 0,
      groups: this.groups.map((group) => ({ protocolType: 'consumer', groupState: 'Empty', ...group })),
    }),
    OffsetFetch: ({ groupId }: OffsetFetchRequest) => {
      const {
        errorCode = 0,
        metadata = null,
        offsets = { 't-0': 1 },
      } = this.groups.find((group) => group.groupId === groupId)!;
      const topics = Object.entries(offsets).map(([key, committedOffset]) => {
        const [name, index] = key.split('-');
        return {
          name,
          partitions: [
            {
              partitionIndex: Number(index),
              committedOffset,
              committedLeaderEpoch: 9,
              metadata,
              errorCode: 0,
            },
          ],
        };
      });
      return { errorCode, topics };
    },
    ListOffsets: ({ isolationLevel, topics }: ListOffsetsRequest) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => {
          const partition = this.topics.get(name)!.partitions[partitionIndex]!;
          const { listOffsets, stable = endOf(partition), start = 0 } = partition;
          const offset = timestamp === -2 ? start : isolationLevel === 1 ? stable : endOf(partition);
          return { partitionIndex, errorCode: 0, offset, ...listOffsets };
        }),
      })),
    }),
    Fetch: (request: FetchRequest) => {
      const replaced = this.onFetch(request);
      const responses = request.topics.map(({ partitions, topic, topicId }) => {
        const found =
          this.topics.get(topic) ?? [...this.topics.values()].find((one) => one.topicId === topicId);
        return {
          topic,
          topicId,
          partitions: partitions.map(({ fetchOffset, partition, partitionMaxBytes }) => ({
            partitionIndex: partition,
            ...this.#fetched(found?.partitions[partition], Number(fetchOffset), partitionMaxBytes),
          })),
        };
      });
      return { responses, ...replaced };
    },
  };
}
