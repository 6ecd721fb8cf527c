/** A consumer instance: its settings, and the operations under its URL. */

import { ErrorCode } from '../../../../protocol';
import { comparePartitions, partitionKey, type TopicPartition } from '../../../client/admin/offsets';
import { pause } from '../../../client/cluster';
import type { PartitionOffset } from '../../../client/consume/assignment';
import { ConsumerStateError } from '../../../client/consume/consumer-errors';
import {
  ManagedConsumer,
  METADATA_AGE_MS_MAX,
  type Snapshot,
  type TopicFilter,
} from '../../../client/consume/managed-consumer';
import { ResponseError } from '../../../client/errors';
import { randomOctets } from '../../../client/random';
import type { Delivery } from '../../../http/api';
import { negotiate } from '../../../http/media-types';
import type { MemoryAccount } from '../../../http/memory';
import type { Caller } from '../../../security/principal';
import { PatternTooExpensiveError } from '../../../text/regex/backtracking';
import { compileJavaPattern, matchForOneTurn, type Pattern } from '../../../text/regex/re2';
import { newClient } from '../client-pool';
import type { RestContext, RestSettings } from '../context';
import { readDenial } from '../denials';
import { badRequest, RestError, RestErrorCode } from '../errors';
import {
  choiceOf,
  type Fields,
  INT32_MAX,
  nameOf,
  optionalBody,
  queryFields,
  recordCountMaxOf,
  requiredBody,
} from '../fields';
import { FORMATS, type Format, JSON_TYPE, mediaTypeFor, V2_FORMATS, V2_JSON } from '../formats';
import { KEEP_ALIVE_MS } from './events';
import { Handover } from './handover';
import {
  ISOLATION_LEVELS,
  jsonList,
  type PageResources,
  READ_TIMEOUT_MS_MAX,
  readPage,
  rotated,
} from './page';
import { type Reading, StreamCursor } from './stream-cursor';

export type Operation = keyof typeof operations;

/** Plain JSON, so that another broker can forward it. */
export interface InstanceRequest {
  readonly operation: Operation | 'delete';
  readonly query: string;
  readonly accept: string;
  readonly clientAddress: string;
  /** The same for all reads of one event stream. */
  readonly streamId?: string;
  readonly lastEventId?: string | undefined;
}

/** The part of a request that stays on its broker. */
export interface Requester {
  readonly memory: MemoryAccount;
  /** @throws RestError */
  checkCredentials(): Promise<void>;
  /** See `ApiRequest`. */
  watchDelivery(listener: (delivery: Delivery) => void): void;
}

export interface InstanceInput extends InstanceRequest, Requester {
  readonly body: Buffer;
  readonly isForwarded: boolean;
  isCancelled(): boolean;
}

export interface InstanceResponse {
  /** null: no content. */
  readonly text: string | null;
  /** By default the negotiated one. */
  readonly contentType?: string;
}

export const INSTANCE_FIELDS: readonly string[] = [
  'name',
  'id',
  'format',
  'key.format',
  'auto.offset.reset',
  'auto.commit.enable',
  'isolation.level',
  'fetch.min.bytes',
  'consumer.request.timeout.ms',
  'topic.metadata.refresh.interval.ms',
  'responseMinBytes',
  'requestWaitMs',
];

export type InstanceConfig = ReturnType<typeof instanceConfigOf>;

export function instanceConfigOf(body: Fields, settings: RestSettings) {
  const invalid = RestErrorCode.INVALID_CONSUMER_CONFIG;
  const format: Format = body.choice('format', V2_FORMATS, RestErrorCode.INVALID_REQUEST) ?? 'binary';
  const either = (name: string, alias: string, min: number, max: number): number | null =>
    body.integer(name, min, max) ?? body.integer(alias, min, max);
  return {
    format,
    keyFormat: body.choice('key.format', FORMATS, RestErrorCode.INVALID_REQUEST) ?? format,
    offsetReset:
      body.choice('auto.offset.reset', ['earliest', 'latest', 'none'], invalid) ?? settings.autoOffsetReset,
    isAutoCommit: body.boolean('auto.commit.enable', invalid) ?? settings.isAutoCommit,
    isolation: body.choice('isolation.level', ISOLATION_LEVELS, invalid) ?? settings.isolation,
    sizeBytesMin: either('fetch.min.bytes', 'responseMinBytes', -1, 10_000_000) ?? -1,
    defaultTimeoutMs: settings.readTimeoutMs,
    timeoutMsMax: either('consumer.request.timeout.ms', 'requestWaitMs', 0, INT32_MAX),
    // Karapace's option.
    metadataAgeMsMax:
      body.integer('topic.metadata.refresh.interval.ms', 100, 3_600_000) ?? METADATA_AGE_MS_MAX,
  };
}

/** Responses between brokers share a link with replication. */
const FORWARDED_LENGTH_MAX = 1024 * 1024;
const FORWARDED_RECORD_LENGTH_MAX = 4 * 1024 * 1024;
/** How long a read waits for the group, besides its timeout. */
export const JOIN_WAIT_MS = 20_000;
const WAITING_REQUESTS_MAX = 32;
/** These operations do not depend on the positions. */
const QUERIES: readonly Operation[] = ['subscription', 'assignment', 'committed'];

export class Instance {
  readonly consumer: ManagedConsumer;
  readonly handover = new Handover(() => this.#seekIds);
  /** Requests in progress. */
  requestCount = 0;
  #readCount = 0;
  #lastRead: Promise<unknown> = Promise.resolve();
  /** Of the last event stream, even if it has ended; null after an ordinary read. */
  #cursor: StreamCursor | null = null;
  /** See `StreamCursor.begin`. */
  #seekIds: ReadonlyMap<string, string> = new Map();

  constructor(
    private readonly context: RestContext,
    private readonly resources: PageResources,
    readonly caller: Caller,
    readonly group: string,
    readonly config: InstanceConfig,
  ) {
    const { isAutoCommit, metadataAgeMsMax, offsetReset } = config;
    const options = { group, offsetReset, isAutoCommit, metadataAgeMsMax };
    this.consumer = new ManagedConsumer(newClient(context, caller), newClient(context, caller), options);
  }

  async run(operation: Operation, input: InstanceInput): Promise<InstanceResponse> {
    if (this.requestCount >= WAITING_REQUESTS_MAX) {
      const message = `The instance already has ${WAITING_REQUESTS_MAX} requests in progress`;
      throw new RestError(RestErrorCode.TOO_MANY_REQUESTS, message);
    }
    this.requestCount++;
    try {
      if (!QUERIES.includes(operation)) await this.handover.wait();
      return (await operations[operation](this, input)) ?? { text: null };
    } finally {
      this.requestCount--;
    }
  }

  /** The brokers see the address that created the instance, so they cannot apply the host ACLs of another one. */
  checkAddress({ clientAddress }: InstanceInput, type: 'group' | 'topic', names: readonly string[]): void {
    if (clientAddress === this.caller.clientAddress) return;
    const permissions = this.context.permissionsOf({ ...this.caller, clientAddress });
    for (const name of new Set(names)) {
      const denial = readDenial(permissions, type, name);
      if (denial !== null) throw denial;
    }
  }

  /** Whether the client may have received records beyond the consumer's positions. */
  get hasStreamed(): boolean {
    return this.#cursor !== null;
  }

  /** Makes event streams continue at the positions of these partitions. An empty list stands for all. */
  noteSeek(partitions: readonly TopicPartition[]): void {
    this.handover.drop();
    const seekId = randomOctets(8).toString('hex');
    const moved = new Set(partitions.map(partitionKey));
    const keys = this.consumer.assignment.map(partitionKey);
    this.#seekIds = new Map(
      keys.flatMap((key) => {
        const id = moved.size === 0 || moved.has(key) ? seekId : this.#seekIds.get(key);
        return id === undefined ? [] : [[key, id] as const];
      }),
    );
  }

  /** Returns a JSON list. See `Handover` for when the positions advance. */
  async readRecords(input: InstanceInput, timeoutMs: number): Promise<string> {
    this.#cursor = null;
    const text = await this.#readInTurn(input, timeoutMs, (snapshot) => ({
      from: snapshot.positions,
      finish: (page) => {
        if (page.records.length === 0) snapshot.advance(page.positions);
        else input.watchDelivery(this.handover.begin(snapshot, page.positions));
        return jsonList(page.records);
      },
    }));
    return text ?? jsonList([]);
  }

  /** Replaces the previous stream, whose connection may have broken unnoticed. */
  firstEvents(input: InstanceInput): Promise<string> {
    this.#cursor = new StreamCursor(input.streamId, input.lastEventId);
    return this.nextEvents(input, 0);
  }

  async nextEvents(input: InstanceInput, timeoutMs: number): Promise<string> {
    const cursor = this.#cursor;
    if (cursor === null || cursor.streamId !== input.streamId)
      throw new RestError(RestErrorCode.ILLEGAL_STATE, 'A later request now reads from this instance');
    const isCancelled = (): boolean => this.#cursor !== cursor || input.isCancelled();
    const begin = ({ positions }: Snapshot): Reading => cursor.begin(positions, this.#seekIds);
    return (await this.#readInTurn({ ...input, isCancelled }, timeoutMs, begin)) ?? '';
  }

  /** Reads run one at a time. null: the read was cancelled, or the group was not ready in time. */
  #readInTurn(
    input: InstanceInput,
    timeoutMs: number,
    begin: (snapshot: Snapshot) => Reading,
  ): Promise<string | null> {
    const deadlineMs = performance.now() + timeoutMs;
    const read = this.#lastRead
      .then(() => this.handover.wait())
      .then(() => this.#read(input, deadlineMs, begin));
    this.#lastRead = read.then(
      () => {},
      () => {},
    );
    return read;
  }

  async #read(
    input: InstanceInput,
    requestedDeadlineMs: number,
    begin: (snapshot: Snapshot) => Reading,
  ): Promise<string | null> {
    const { config, consumer, context, handover } = this;
    handover.drop();
    const query = queryFields(input.query);
    const included = (query.text('include')?.split(',') ?? []).map((name) =>
      choiceOf(name, 'include', ['headers', 'timestamp']),
    );
    const shape = {
      key: config.keyFormat,
      value: config.format,
      hasHeaders: included.includes('headers'),
      hasTimestamp: included.includes('timestamp'),
    };
    const { readSizeBytesMax } = context.settings;
    const options = {
      resources: this.resources,
      memory: input.memory,
      caller: this.caller,
      shape,
      isolation: config.isolation,
      sizeBytesMin: config.sizeBytesMin,
      sizeBytesMax: positive(query, 'max_bytes') ?? readSizeBytesMax,
      lengthMax: input.isForwarded ? Math.min(readSizeBytesMax, FORWARDED_LENGTH_MAX) : readSizeBytesMax,
      recordLengthMax: input.isForwarded ? FORWARDED_RECORD_LENGTH_MAX : Number.POSITIVE_INFINITY,
      countMax: recordCountMaxOf(query),
    };
    let deadlineMs = requestedDeadlineMs;
    const lastDeadlineMs = deadlineMs + JOIN_WAIT_MS;
    for (let isFirst = true; !input.isCancelled(); isFirst = false) {
      const startMs = performance.now();
      const { rewindCount } = handover;
      const snapshot = await within(lastDeadlineMs - startMs, consumer.snapshot());
      if (snapshot === null) break;
      deadlineMs = Math.min(deadlineMs + performance.now() - startMs, lastDeadlineMs);
      const isCancelled = (): boolean =>
        snapshot.isStale() || rewindCount !== handover.rewindCount || input.isCancelled();
      this.checkAddress(
        input,
        'topic',
        snapshot.positions.map(({ topic }) => topic),
      );
      const reading = begin(snapshot);
      const from = rotated(reading.from, this.#readCount++);
      try {
        const page = await readPage(consumer.fetcher, from, { ...options, deadlineMs, isCancelled });
        await input.checkCredentials();
        if (!isCancelled()) return reading.finish(page);
      } catch (error) {
        const isOutOfRange =
          error instanceof ResponseError && error.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE;
        if (isOutOfRange && !isCancelled()) this.#cursor?.reset();
        if (!(await consumer.maybeRecover(error)) && !snapshot.isStale()) throw error;
      }
      // A read that a rebalance has interrupted gets a second attempt even after its timeout.
      if (!isFirst && performance.now() >= deadlineMs) break;
    }
    return null;
  }
}

/** null after the timeout; the work goes on. */
function within<T>(timeoutMs: number, work: Promise<T>): Promise<T | null> {
  return new Promise((resolve, reject) => {
    // A join may wait a minute for a member that has died.
    const timer = setTimeout(() => resolve(null), Math.max(0, timeoutMs));
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** 0 and negative numbers stand for the default. */
function positive(query: Fields, name: string): number | null {
  const value = query.integer(name, Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY) ?? 0;
  return value > 0 ? value : null;
}

const json = (value: unknown): InstanceResponse => ({ text: JSON.stringify(value) });

const partitionOf = (fields: Fields): TopicPartition => ({
  topic: fields.name('topic') || fields.missing('topic'),
  partition: fields.integer('partition') ?? fields.missing('partition'),
});

const partitionsOf = (body: Fields): readonly TopicPartition[] =>
  (body.objects('partitions', ['topic', 'partition']) ?? body.missing('partitions')).map(partitionOf);

const offsetsOf = (
  body: Fields,
): readonly (PartitionOffset & { readonly metadata: string | null })[] | null =>
  body.objects('offsets', ['topic', 'partition', 'offset', 'metadata'])?.map((fields) => ({
    ...partitionOf(fields),
    offset: fields.integer('offset', 0, Number.MAX_SAFE_INTEGER - 1) ?? fields.missing('offset'),
    metadata: fields.name('metadata'),
  })) ?? null;

function subscribe({ consumer }: Instance, input: InstanceInput): Promise<void> {
  const body = requiredBody(input.body, ['topics', 'topic_pattern']);
  const topics = body.list('topics', nameOf);
  const pattern = body.text('topic_pattern');
  if (topics !== null && pattern !== null)
    throw new RestError(RestErrorCode.ILLEGAL_STATE, 'Set either topics or topic_pattern');
  if (topics?.includes('')) throw badRequest('A topic name must not be empty');
  if (topics !== null)
    return topics.length === 0 ? consumer.unsubscribe() : consumer.subscribe([...new Set(topics)]);
  const compiled = compileJavaPattern(pattern ?? body.missing('topics or topic_pattern'));
  if (typeof compiled === 'string') throw badRequest(`topic_pattern is not valid: ${compiled}`);
  return consumer.subscribe(matching(pattern!));
}

/** The pattern is compiled for each use, because a compiled one may grow to megabytes. */
const matching =
  (pattern: string): TopicFilter =>
  async (topics) => {
    const names = topics.flatMap(({ isInternal, name }) => (isInternal ? [] : [name]));
    const found = new Set<string>();
    try {
      for (let next = 0; next < names.length; await pause(0))
        next = matchForOneTurn(compileJavaPattern(pattern) as Pattern, names, next, (name) =>
          found.add(name),
        );
    } catch (error) {
      if (!(error instanceof PatternTooExpensiveError)) throw error;
      throw new ConsumerStateError('ILLEGAL_STATE', `The topic pattern is too costly: ${error.message}`);
    }
    return topics.filter(({ name }) => found.has(name));
  };

const seekTo =
  (end: 'earliest' | 'latest') =>
  async (instance: Instance, { body }: InstanceInput): Promise<void> => {
    const partitions = partitionsOf(requiredBody(body, ['partitions']));
    await instance.consumer.seekTo(end, partitions);
    instance.noteSeek(partitions);
  };

const operations = {
  subscribe,
  subscription: async ({ consumer }: Instance) => json({ topics: consumer.topics }),
  unsubscribe: ({ consumer }: Instance) => consumer.unsubscribe(),
  assign: ({ consumer }: Instance, { body }: InstanceInput) =>
    consumer.assign(partitionsOf(requiredBody(body, ['partitions']))),
  assignment: async ({ consumer }: Instance) =>
    json({ partitions: consumer.assignment.toSorted(comparePartitions) }),
  seekToBeginning: seekTo('earliest'),
  seekToEnd: seekTo('latest'),

  async seek(instance: Instance, input: InstanceInput) {
    const body = requiredBody(input.body, ['offsets', 'timestamps']);
    const times = body
      .objects('timestamps', ['topic', 'partition', 'timestamp', 'metadata'])
      ?.map((fields) => ({
        ...partitionOf(fields),
        timestamp: fields.timestamp('timestamp') ?? fields.missing('timestamp'),
      }));
    const offsets = offsetsOf(body) ?? [];
    await instance.consumer.seek(offsets, times ?? []);
    const moved = [...offsets, ...(times ?? [])];
    if (moved.length > 0) instance.noteSeek(moved);
  },

  async commit(instance: Instance, input: InstanceInput) {
    const { consumer, group, handover } = instance;
    const body = optionalBody(input.body, ['offsets']);
    // The client names the last record that it has processed.
    const offsets = body && offsetsOf(body)?.map((one) => ({ ...one, offset: one.offset + 1 }));
    instance.checkAddress(input, 'group', [group]);
    instance.checkAddress(
      input,
      'topic',
      (offsets ?? consumer.assignment).map(({ topic }) => topic),
    );
    if (!offsets && instance.hasStreamed)
      throw new RestError(
        RestErrorCode.ILLEGAL_STATE,
        'The instance cannot know which events of its stream have arrived; send the offsets of the last records that you processed',
      );
    handover.noteCommit(offsets ?? []);
    await consumer.commit(offsets ?? null, instance.hasStreamed || handover.willRepeat);
    return json([]);
  },

  async committed({ consumer }: Instance, { body }: InstanceInput) {
    const partitions = partitionsOf(requiredBody(body, ['partitions'], RestErrorCode.PARTITION_NOT_FOUND));
    const committed = new Map((await consumer.committed()).map((one) => [partitionKey(one), one]));
    // Once for each partition: repeats would multiply its metadata.
    const distinct = new Map(partitions.map((one) => [partitionKey(one), one]));
    const offsets = [...distinct].flatMap(([key, { partition, topic }]) => {
      const found = committed.get(key);
      return found === undefined
        ? []
        : [{ topic, partition, offset: found.offset, metadata: found.metadata ?? '' }];
    });
    return json({ offsets });
  },

  async read(instance: Instance, input: InstanceInput): Promise<InstanceResponse> {
    const { defaultTimeoutMs, format, timeoutMsMax } = instance.config;
    const own = mediaTypeFor(format);
    const contentType = negotiate(
      input.accept,
      format === 'binary' ? [own, V2_JSON, JSON_TYPE] : [own, JSON_TYPE],
    );
    if (contentType === null)
      throw new RestError(
        RestErrorCode.FORMAT_MISMATCH,
        `The instance has the format ${format}; accept ${own}`,
      );
    const requestedMs = positive(queryFields(input.query), 'timeout') ?? timeoutMsMax ?? defaultTimeoutMs;
    const timeoutMs = Math.min(requestedMs, timeoutMsMax ?? requestedMs, READ_TIMEOUT_MS_MAX);
    return { text: await instance.readRecords(input, timeoutMs), contentType };
  },

  firstEvents: async (instance: Instance, input: InstanceInput) => ({
    text: await instance.firstEvents(input),
  }),
  nextEvents: async (instance: Instance, input: InstanceInput) => ({
    text: await instance.nextEvents(input, KEEP_ALIVE_MS),
  }),
} as const;

export const isOperation = (name: string): name is Operation => Object.hasOwn(operations, name);
