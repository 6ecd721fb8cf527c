/**
 * Counters of the broker: plain numbers in objects that the hot paths use anyway. Only the metrics endpoint
 * reads them. They start at 0 with the process.
 */

/** Traffic of one partition. Bytes are those of record batches. */
export class PartitionTraffic {
  produceRequests = 0;
  failedProduceRequests = 0;
  messagesIn = 0;
  bytesIn = 0;
  /** Of `messagesIn`: records that were compressed as the topic wants it, or numbered, by the broker. */
  messagesConverted = 0;
  fetchRequests = 0;
  failedFetchRequests = 0;
  bytesOut = 0;

  add(other: PartitionTraffic): void {
    this.produceRequests += other.produceRequests;
    this.failedProduceRequests += other.failedProduceRequests;
    this.messagesIn += other.messagesIn;
    this.bytesIn += other.bytesIn;
    this.messagesConverted += other.messagesConverted;
    this.fetchRequests += other.fetchRequests;
    this.failedFetchRequests += other.failedFetchRequests;
    this.bytesOut += other.bytesOut;
  }
}

export type TrafficField = Exclude<keyof PartitionTraffic, 'add'>;

/** Each power of two has so many buckets of equal width: the largest error of a quantile is 1/16. */
const BUCKETS_PER_DOUBLING = 16;
const BUCKET_BITS = 4;
/** Durations are whole microseconds below 2^31, which is half an hour. */
const BUCKET_COUNT = (31 - BUCKET_BITS + 1) * BUCKETS_PER_DOUBLING;

/** Durations below 16 us have buckets of their own. Only integers, because each request counts some of them. */
function bucketOf(durationUs: number): number {
  if (durationUs < BUCKETS_PER_DOUBLING) return Math.max(0, durationUs);
  const shift = 31 - Math.clz32(durationUs) - BUCKET_BITS;
  return shift * BUCKETS_PER_DOUBLING + (durationUs >> shift);
}

/** The longest duration in the bucket. */
function longestUs(bucket: number): number {
  if (bucket < BUCKETS_PER_DOUBLING) return bucket;
  const shift = Math.floor(bucket / BUCKETS_PER_DOUBLING) - 1;
  return (bucket - shift * BUCKETS_PER_DOUBLING + 1) * 2 ** shift - 1;
}

/** A histogram of durations. */
export class Durations {
  /** All durations since the start. */
  count = 0;
  readonly #recent = new Uint32Array(BUCKET_COUNT);
  #recentCount = 0;

  /** @param durationUs  An integer below 2^31. */
  add(durationUs: number): void {
    this.count++;
    this.#recentCount++;
    this.#recent[bucketOf(durationUs)]! += 1;
  }

  /**
   * Returns the quantiles (ascending, 0 to 1) of the durations since the last call; [] if there were none.
   */
  takeRecentMs(quantiles: readonly number[]): readonly number[] {
    if (this.#recentCount === 0) return [];
    let bucket = 0;
    let passed = this.#recent[0]!;
    const found = quantiles.map((quantile) => {
      while (passed < quantile * this.#recentCount) passed += this.#recent[++bucket]!;
      return longestUs(bucket) / 1000;
    });
    this.#recent.fill(0);
    this.#recentCount = 0;
    return found;
  }
}

/** Mean and largest of durations that are rare. */
export class Spread {
  #count = 0;
  #sumMs = 0;
  #maxMs = 0;
  #last: { readonly mean: number; readonly max: number } | null = null;

  add(durationMs: number): void {
    this.#count++;
    this.#sumMs += durationMs;
    this.#maxMs = Math.max(this.#maxMs, durationMs);
  }

  /** Of the durations since the last call; if there were none, the same as then, and null before the first. */
  takeRecentMs(): { readonly mean: number; readonly max: number } | null {
    if (this.#count > 0) this.#last = { mean: this.#sumMs / this.#count, max: this.#maxMs };
    this.#count = 0;
    this.#sumMs = 0;
    this.#maxMs = 0;
    return this.#last;
  }
}

/** When a request had passed each stage, in whole microseconds since its arrival. */
export interface RequestStages {
  readonly startedUs: number;
  /** The handler had returned; what it waits for may be still to come. */
  readonly handledUs: number;
  readonly readyUs: number;
  /** The answer was given to the socket. */
  readonly sentUs: number;
}

/** Durations of the requests of one API, as a whole and by stage. */
export class RequestDurations {
  readonly total = new Durations();
  /** Behind earlier requests of the connection. */
  readonly queue = new Durations();
  /** In the handler. */
  readonly local = new Durations();
  /** For the disk, other brokers, other members of a group, or new records. */
  readonly remote = new Durations();
  /** Behind the answers to earlier requests of the connection. */
  readonly answerQueue = new Durations();
  /** Until the socket had taken the answer. */
  readonly send = new Durations();

  add({ handledUs, readyUs, sentUs, startedUs }: RequestStages): void {
    this.total.add(sentUs);
    this.queue.add(startedUs);
    this.local.add(handledUs - startedUs);
    this.remote.add(readyUs - handledUs);
    this.answerQueue.add(sentUs - readyUs);
  }
}

/** An open connection of a client. */
export interface ConnectionDetails {
  readonly info: { readonly listenerName: string };
  /** As the client names itself; null while it has not. */
  readonly software: { readonly name: string; readonly version: string } | null;
}

/** Rates for readers that want no counters. */
export class Rates {
  readonly #last = new Map<string, { readonly count: number; readonly atMs: number }>();

  /** How much `count` has grown in a second, since the last call with this name; 0 at the first. */
  take(name: string, count: number, nowMs: number): number {
    const last = this.#last.get(name);
    this.#last.set(name, { count, atMs: nowMs });
    return last === undefined || nowMs <= last.atMs ? 0 : ((count - last.count) * 1000) / (nowMs - last.atMs);
  }
}

/** Traffic with the other brokers of the cluster. */
export class LinkTraffic {
  bytesIn = 0;
  bytesOut = 0;
}

/** Higher API keys are private or unknown, and not counted. */
const API_KEY_MAX = 127;

/** Counters of one broker. */
export class BrokerCounters {
  /** By API key. Requests that were refused before they reached a handler are not counted. */
  readonly requests = new Float64Array(API_KEY_MAX + 1);
  /** By API key; undefined for keys without requests. */
  readonly durations: (RequestDurations | undefined)[] = [];
  /** By API key and error code: codes other than 0 in answers, each time they occur. */
  readonly errors: (Map<number, number> | undefined)[] = [];
  /** Requests that were read and have not started. */
  requestsWaiting = 0;
  /** Answers that wait for those to earlier requests. */
  responsesWaiting = 0;
  links = new LinkTraffic();
  /** Those that are open. */
  connections: Iterable<ConnectionDetails> = [];
  readonly listeners = new Map<string, { opened: number; closed: number }>();
  readonly rates = new Rates();
  /** From a decision of this controller until it is committed. */
  readonly metadataCommits = new Spread();
  connectionsOpened = 0;
  connectionsClosed = 0;
  connectionsRefused = 0;
  /** How often a partition that this broker leads had fewer, or more, replicas in sync than before. */
  inSyncShrinks = 0;
  inSyncExpansions = 0;
  /** Partitions that were restarted by requests to this broker. */
  uncleanElections = 0;
  /** Logs that are set aside. */
  strayLogs: Iterable<{ readonly sizeBytes: number }> = [];
  /** Of replicas that were deleted: without it the totals of the broker would shrink with each deleted topic. */
  readonly deletedTraffic = new PartitionTraffic();

  opened(listenerName: string): void {
    this.connectionsOpened++;
    const counts = this.listeners.get(listenerName);
    if (counts === undefined) this.listeners.set(listenerName, { opened: 1, closed: 0 });
    else counts.opened++;
  }

  closed(listenerName: string): void {
    this.connectionsClosed++;
    this.listeners.get(listenerName)!.closed++;
  }

  answered(apiKey: number, stages: RequestStages): void {
    this.durations[apiKey] ??= new RequestDurations();
    this.durations[apiKey].add(stages);
  }

  /** The socket has taken an answer. */
  sent(apiKey: number, durationUs: number): void {
    this.durations[apiKey]!.send.add(durationUs);
  }

  refused(apiKey: number, errorCode: number): void {
    this.errors[apiKey] ??= new Map();
    const ofApi = this.errors[apiKey];
    ofApi.set(errorCode, (ofApi.get(errorCode) ?? 0) + 1);
  }
}
