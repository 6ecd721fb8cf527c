/** Sends and reads records for a test, so that it needs no client of its own. */
import type { Cluster } from '../client/cluster';
import { BrokerConnectionError, ResponseError } from '../client/errors';
import { SCHEMAS_TOPIC_NAME } from '../metadata/schemas-topic';
import { counted } from '../text/counted';
import { controlClient, isRunning, runningOf } from './common/control-client';
import { TestControlError } from './common/errors';
import { type Operations, TIMEOUT_MS } from './live/operations';
import type { LoadSchemas, RecordSchemas } from './records/schemas';
import { type Sending, type Sent, sendRecord } from './records/send';
import { type RecordJson, TopicTail } from './records/topic-tail';
import { countOf, REQUEST_TIMEOUT_MS, timeoutOf, type WaitOptions, type Waits } from './waits';

/** A poll ends only when all leaders have responded, so it is short in a cluster. */
const POLL_MS = { alone: 100, cluster: 5 };
const OPTIONS: readonly string[] = ['count', 'key', 'contains', 'headers', 'rejected'];

export interface RecordWait extends WaitOptions {
  readonly count?: number | undefined;
  readonly key?: string | undefined;
  readonly contains?: string | undefined;
  readonly headers?: unknown;
  /** For a kit with a condition of its own: how many records of the last result did not meet it. */
  readonly rejected?: number | undefined;
}

export interface Arrived {
  readonly records: readonly RecordJson[];
  /** What is left of the timeout, for the next call of such a kit. */
  readonly remainingMs: number;
  readonly warnings?: readonly string[];
}

type Condition = (record: RecordJson) => boolean;

export class RecordControls {
  /** When the test last sent a record, unless it has received records since. On the monotonic clock. */
  #pendingSinceMs: number | null = null;
  #test = 0;

  constructor(
    private readonly operations: Operations,
    private readonly waits: Waits,
    private readonly loadSchemas: LoadSchemas,
  ) {}

  /** Returns how long ago the test sent a record whose result it has not waited for, or null. */
  endTest(): number | null {
    const sinceMs = this.#pendingSinceMs;
    this.#pendingSinceMs = null;
    return sinceMs === null ? null : this.operations.services.host.monotonic.nowMs() - sinceMs;
  }

  /** Pending waits forget what they have read. */
  beginTest(): void {
    this.#test++;
  }

  async send(values: Sending): Promise<Sent> {
    const brokers = runningOf(this.operations.brokers());
    const { host, metadata } = this.operations.services;
    const cluster = controlClient(brokers, TIMEOUT_MS);
    try {
      const sent = await sendRecord(values, {
        cluster,
        nowMs: Math.floor(host.brokerTime.nowMs()),
        mayFailOver: metadata.image.brokers.size > 1,
        schemas: () => this.loadSchemas(brokers[0]!),
      });
      this.#pendingSinceMs = host.monotonic.nowMs();
      return sent;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw code === undefined ? error : new TestControlError(`send: ${message}`);
    } finally {
      await cluster.close();
    }
  }

  /** @param where  A further condition, for a test in this process. */
  async waitFor(name: string, options: RecordWait, where: Condition = () => true): Promise<Arrived> {
    const count = countOf(options, 'count', 0) ?? 1;
    const rejected = countOf(options, 'rejected', 0) ?? 0;
    // A steady flow of records must not keep a kit calling after its timeout.
    const wanted = rejected > 0 && options.timeout === 0 ? Number.POSITIVE_INFINITY : count + rejected;
    const { monotonic } = this.operations.services.host;
    const deadlineMs = monotonic.nowMs() + timeoutOf(options, OPTIONS);
    const isSelected = conditionOf(options);
    let open = null as { readonly cluster: Cluster; readonly tail: TopicTail; readonly test: number } | null;
    const close = (): void => {
      open?.cluster.destroy();
      open = null;
    };
    const observe = async (leftMs: number) => {
      const brokers = this.operations.brokers().filter(isRunning);
      const { image } = this.operations.metadata;
      const topic = image.topicsByName.get(name);
      if (open?.test !== this.#test || open.tail.topic !== topic) close();
      if (brokers.length === 0) return { holds: false, state: 'every node is stopped' };
      if (topic === undefined) return { holds: count === 0, state: `there is no topic ${name}` };
      if (open === null) {
        const cluster = controlClient(brokers, REQUEST_TIMEOUT_MS);
        const schemas = this.#schemasOnce(() => this.loadSchemas(brokers[0]!));
        const isMatch: Condition = (record) => isSelected(record) && where(record);
        open = {
          cluster,
          tail: new TopicTail(topic, cluster, this.operations, schemas, isMatch),
          test: this.#test,
        };
      }
      const { tail, test } = open;
      const pollMs = Math.min(Math.floor(leftMs), image.brokers.size > 1 ? POLL_MS.cluster : POLL_MS.alone);
      try {
        if (await tail.read(tail.matchCount >= wanted ? 0 : Math.max(pollMs, 0)))
          return {
            holds: tail.matchCount >= wanted && test === this.#test,
            state: tail.describe(rejected),
            hasWaited: true,
          };
        close();
        return { holds: false, state: `a partition has no leader; ${tail.describe(rejected)}` };
      } catch (error) {
        // A failover, a reset or a stopped node may end before the timeout.
        if (!(error instanceof ResponseError || error instanceof BrokerConnectionError)) throw error;
        close();
        return { holds: false, state: `${error.message}; ${tail.describe(rejected)}` };
      }
    };
    try {
      const goal = `${counted(count, 'record')} of ${name}`;
      await this.waits.until(goal, options, OPTIONS, observe);
      if (count > 0) this.#pendingSinceMs = null;
      const warnings = open?.tail.warnings ?? [];
      const remainingMs = Math.max(0, Math.floor(deadlineMs - monotonic.nowMs()));
      return { records: open?.tail.records() ?? [], remainingMs, ...(warnings.length > 0 && { warnings }) };
    } finally {
      close();
    }
  }

  /** The application may register its first schema during the wait. */
  #schemasOnce(load: () => Promise<RecordSchemas>): () => Promise<RecordSchemas> | null {
    let loading: Promise<RecordSchemas> | null = null;
    return () => {
      if (loading === null && this.operations.metadata.image.topicsByName.has(SCHEMAS_TOPIC_NAME))
        loading = load();
      return loading;
    };
  }
}

function conditionOf({ contains, headers = {}, key }: RecordWait): Condition {
  const isObject = typeof headers === 'object' && headers !== null && !Array.isArray(headers);
  if (!isObject || Object.values(headers).some((value) => typeof value !== 'string'))
    throw new TestControlError('headers: expected an object of texts, such as {"source":"shop"}');
  const wanted = Object.entries(headers);
  return (record) =>
    (key === undefined || record.key === key) &&
    (contains === undefined || record.value?.includes(contains) === true) &&
    wanted.every(([name, value]) => record.headers.some((one) => one.name === name && one.value === value));
}
