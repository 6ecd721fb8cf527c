/** Types for the tested parts of `@confluentinc/kafka-javascript`, which is no dependency of the project. */

export interface KafkaJavascript {
  /** Features of its librdkafka: `gzip`, `zstd`, ... */
  readonly features: readonly string[];
  readonly librdkafkaVersion: string;
  readonly KafkaJS: {
    readonly Kafka: new (config: Settings) => Kafka;
  };
  readonly Producer: new (config: Settings, topicConfig?: Settings) => CallbackProducer;
  readonly HighLevelProducer: new (config: Settings, topicConfig?: Settings) => CallbackProducer;
  readonly KafkaConsumer: new (config: Settings, topicConfig?: Settings) => CallbackConsumer;
  createReadStream(config: Settings, topicConfig: Settings, options: Settings): ReadStream;
  createWriteStream(config: Settings, topicConfig: Settings, options: Settings): NodeJS.WritableStream;
}

export type Settings = Readonly<Record<string, unknown>>;

/* The interface that follows kafkajs. */

export interface Kafka {
  producer(config: Settings): Producer;
  consumer(config: Settings): Consumer;
  admin(config?: Settings): Admin;
}

interface Client {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
}

export interface Message {
  readonly key?: string | null;
  readonly value: string | null;
  readonly partition?: number;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Producer extends Client {
  send(record: { topic: string; messages: readonly Message[] }): Promise<readonly { baseOffset?: string }[]>;
  transaction(): Promise<Producer>;
  commit(): Promise<void>;
  abort(): Promise<void>;
  sendOffsets(offsets: { consumer: Consumer; topics: readonly TopicOffsets[] }): Promise<void>;
}

export interface TopicOffsets {
  readonly topic: string;
  readonly partitions: readonly { readonly partition: number; readonly offset: string }[];
}

export interface Received {
  readonly topic: string;
  readonly partition: number;
  readonly message: {
    readonly key: Buffer | null;
    readonly value: Buffer | null;
    readonly offset: string;
    readonly headers?: Readonly<Record<string, Buffer | string>>;
  };
}

export interface Consumer extends Client {
  subscribe(subscription: { topics: readonly (string | RegExp)[] }): Promise<void>;
  run(config: { eachMessage(received: Received): Promise<void> }): Promise<void>;
  commitOffsets(offsets?: readonly { topic: string; partition: number; offset: string }[]): Promise<void>;
  assignment(): readonly { readonly topic: string; readonly partition: number }[];
  seek(topicPartition: { topic: string; partition: number; offset: string }): void;
}

export interface Admin extends Client {
  createTopics(options: { topics: readonly Settings[] }): Promise<boolean>;
  deleteTopics(options: { topics: readonly string[] }): Promise<void>;
  listTopics(): Promise<readonly string[]>;
  clusterId(): Promise<string>;
  fetchTopicMetadata(options: {
    topics: readonly string[];
  }): Promise<
    readonly { readonly name: string; readonly partitions: readonly { readonly leader: number }[] }[]
  >;
  fetchTopicOffsets(
    topic: string,
  ): Promise<readonly { readonly partition: number; readonly low: string; readonly high: string }[]>;
  fetchTopicOffsetsByTimestamp(
    topic: string,
    timestamp: number,
  ): Promise<readonly { readonly partition: number; readonly offset: string }[]>;
  deleteTopicRecords(options: TopicOffsets): Promise<unknown>;
  listGroups(): Promise<{ readonly groups: readonly { readonly groupId: string }[] }>;
  describeGroups(groups: readonly string[]): Promise<{
    readonly groups: readonly { readonly state: number; readonly members: readonly unknown[] }[];
  }>;
  deleteGroups(groups: readonly string[]): Promise<unknown>;
  fetchOffsets(options: { groupId: string; topics: readonly string[] }): Promise<readonly TopicOffsets[]>;
}

/* The interface that follows node-rdkafka: settings are librdkafka's, results come by callback. */

export type Done<Result = unknown> = (error: Error | null | undefined, result: Result) => void;

export interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly offset?: number;
}

interface CallbackClient {
  connect(options: Settings, done: Done): void;
  disconnect(done: Done): void;
  on(event: string, listener: (...args: never[]) => void): void;
  getMetadata(
    options: Settings,
    done: Done<{ topics: readonly { name: string; partitions: readonly unknown[] }[] }>,
  ): void;
  queryWatermarkOffsets(
    topic: string,
    partition: number,
    timeoutMs: number,
    done: Done<{ lowOffset: number; highOffset: number }>,
  ): void;
}

export interface CallbackProducer extends CallbackClient {
  /** For HighLevelProducer, whose last argument gets the offset. */
  produce(
    topic: string,
    partition: number | null,
    value: Buffer | null,
    key: string | null,
    timestampMs: number | null,
    opaqueOrDone?: unknown,
    headers?: readonly Settings[],
  ): void;
  setPollInterval(intervalMs: number): void;
  flush(timeoutMs: number, done: Done): void;
  initTransactions(timeoutMs: number, done: Done): void;
  beginTransaction(done: Done): void;
  commitTransaction(timeoutMs: number, done: Done): void;
  abortTransaction(timeoutMs: number, done: Done): void;
  sendOffsetsToTransaction(
    offsets: readonly Place[],
    consumer: CallbackConsumer,
    timeoutMs: number,
    done: Done,
  ): void;
}

export interface CallbackMessage {
  readonly value: Buffer | null;
  readonly key: Buffer | string | null;
  readonly offset: number;
  readonly partition: number;
  readonly timestamp: number;
  readonly headers?: readonly Readonly<Record<string, Buffer>>[];
}

export interface CallbackConsumer extends CallbackClient {
  assign(places: readonly Place[]): void;
  subscribe(topics: readonly string[]): void;
  consume(count: number, done: Done<readonly CallbackMessage[]>): void;
  commitSync(places: readonly Place[]): void;
  committed(places: readonly Place[], timeoutMs: number, done: Done<readonly Place[]>): void;
  offsetsForTimes(places: readonly Place[], timeoutMs: number, done: Done<readonly Place[]>): void;
  seek(topicPartition: Place, timeoutMs: number, done: Done): void;
}

export interface ReadStream extends AsyncIterable<CallbackMessage> {
  close(done: () => void): void;
}
