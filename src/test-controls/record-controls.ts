/** Sends and reads records for a test, so that it needs no client of its own. */
import { counted } from '../text/counted';
import { TestControlError } from './common/errors';
import { type Operations, TIMEOUT_MS } from './live/operations';
import { RecordWatch } from './records/record-watch';
import type { LoadSchemas } from './records/schemas';
import { type Sending, type Sent, sendRecord } from './records/send';
import { SpareClient } from './records/spare-client';
import type { RecordJson } from './records/topic-tail';
import { countOf, REQUEST_TIMEOUT_MS, timeoutOf, type WaitOptions, type Waits } from './waits';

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
  #test = 0;
  readonly #writers: SpareClient;
  readonly #readers: SpareClient;

  constructor(
    private readonly operations: Operations,
    private readonly waits: Waits,
    private readonly loadSchemas: LoadSchemas,
  ) {
    this.#writers = new SpareClient(operations, TIMEOUT_MS);
    this.#readers = new SpareClient(operations, REQUEST_TIMEOUT_MS);
  }

  /** Pending waits forget what they have read. */
  afterReset(): void {
    this.#test++;
    this.#writers.dropIfStale();
    this.#readers.dropIfStale();
  }

  async send(values: Sending): Promise<Sent> {
    const { host, metadata } = this.operations.services;
    const { broker, cluster, release } = this.#writers.borrow();
    try {
      const sent = await sendRecord(values, {
        cluster,
        nowMs: Math.floor(host.brokerTime.nowMs()),
        mayFailOver: metadata.image.brokers.size > 1,
        schemas: () => this.loadSchemas(broker),
      });
      release(true);
      return sent;
    } catch (error) {
      release(false);
      const { code, message } = error as NodeJS.ErrnoException;
      throw code === undefined ? error : new TestControlError(`send: ${message}`);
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
    const { loadSchemas, operations } = this;
    const watch = new RecordWatch(
      { operations, loadSchemas, clients: this.#readers, test: () => this.#test },
      { topic: name, count: wanted, rejected, isMatch: (record) => isSelected(record) && where(record) },
    );
    try {
      const goal = `${counted(count, 'record')} of ${name}`;
      await this.waits.until(goal, options, OPTIONS, (leftMs) => watch.observe(leftMs));
      const { tail } = watch;
      watch.close(true);
      const warnings = tail?.warnings ?? [];
      const remainingMs = Math.max(0, Math.floor(deadlineMs - monotonic.nowMs()));
      return { records: tail?.records() ?? [], remainingMs, ...(warnings.length > 0 && { warnings }) };
    } finally {
      watch.close();
    }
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
