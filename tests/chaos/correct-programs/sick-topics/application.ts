/** The producer and the consumers of one case, and what they have seen. */
import { pause } from '../../../../src/client/cluster';
import { until } from '../../exactly-once/pipeline';
import { readCommitted } from '../../rivals/committed-records';
import { BACKLOG, type Case, STEP_COUNT, titleOf } from './cases';
import type { Driver, DriverEvent } from './driver';

const STEP_INTERVAL_MS = 100;
/** These steps outlast the ten seconds for which a gateway looks for a leader. */
const LONG_STEP_INTERVAL_MS = 250;
/** KafkaJS refreshes its metadata for each retry, so more rejected sends would only show the cost of that. */
const STEPS_PER_REJECTED_SEND = 5;
const ERRORS_MAX = 3;
const STEPS = Array.from({ length: STEP_COUNT }, (_, step) => step);

export interface Names {
  readonly healthyTopic: string;
  readonly sickTopic: string;
  /** One for each consumer. The producer has the first. */
  readonly clientIds: readonly string[];
}

export interface Outcome {
  readonly case: Case;
  /** Healthy sends that have failed or have not ended. */
  readonly failedCount: number;
  readonly duplicatedCount: number;
  readonly slowestMs: number;
  /** Records of either topic that were reported as sent, and are not stored. */
  readonly droppedCount: number;
  /** Summed over the consumers: stored records that one has missed. */
  readonly unreadCount: number;
  readonly rebalanceCount: number;
  /** Summed over the consumers: partitions of the backlog from which one has read nothing. */
  readonly starvedCount: number;
  readonly backlogBatchesPerS: number;
  readonly errors: readonly string[];
}

class Consumer {
  joinCount = 0;
  readonly labels = new Set<string>();
  /** The partition of each batch of the backlog that it has read. */
  backlogReads: number[] = [];
}

export class Application {
  readonly #case: Case;
  readonly #names: Names;
  readonly #driver: Driver;
  readonly #consumers: Consumer[] = [];
  /** By label: when each send without a result began. */
  readonly #pending = new Map<string, number>();
  readonly #results = new Map<string, Extract<DriverEvent, { kind: 'sent' }>>();
  readonly #errors = new Set<string>();
  #startMs = 0;

  constructor(own: Case, names: Names, driver: Driver) {
    this.#case = own;
    this.#names = names;
    this.#driver = driver;
  }

  get #hasBacklog(): boolean {
    return this.#case.phase === 'backlog';
  }

  /** Resolves when the producer knows the leaders of both topics, and the consumers have joined their groups. */
  async start(): Promise<void> {
    const { clientIds, healthyTopic, sickTopic } = this.#names;
    const topics = this.#case.readsSickTopic ? [healthyTopic, sickTopic] : [healthyTopic];
    const rewindAt = this.#hasBacklog ? { topic: sickTopic, offset: BACKLOG.batchCount - 1 } : null;
    for (const clientId of clientIds) {
      const consumer = new Consumer();
      this.#consumers.push(consumer);
      this.#driver.listen(clientId, (event) => this.#note(consumer, event));
      this.#driver.command({ kind: 'consume', clientId, topics, rewindAt });
    }
    this.#send(healthyTopic, 0, 'first');
    this.#send(healthyTopic, 1, 'second');
    if (!this.#hasBacklog) this.#send(sickTopic, 0, 'third');
    // A consumer that has read a record has also looked up its positions.
    const hasStarted = ({ backlogReads, labels }: Consumer): boolean => labels.size + backlogReads.length > 0;
    await until(
      `the start of ${titleOf(this.#case)}`,
      () => this.#errors.size > 0 || (this.#pending.size === 0 && this.#consumers.every(hasStarted)),
    );
    for (const { error } of this.#results.values()) if (error !== null) this.#errors.add(error);
  }

  /** It does not await its sends, like a server with independent requests. */
  async write(): Promise<void> {
    const { healthyReplicas, phase, sickRecordSizeBytes, sickReplicas } = this.#case;
    const { healthyTopic, sickTopic } = this.#names;
    this.#startMs = performance.now();
    for (const consumer of this.#consumers) consumer.backlogReads = [];
    for (const step of STEPS) {
      if (phase === 'quota' || (!this.#hasBacklog && step % STEPS_PER_REJECTED_SEND === 0))
        this.#send(sickTopic, step % sickReplicas.length, `sick-${step}`, sickRecordSizeBytes);
      this.#send(healthyTopic, step % healthyReplicas.length, `healthy-${step}`);
      await pause(phase === 'stopped broker' ? LONG_STEP_INTERVAL_MS : STEP_INTERVAL_MS);
    }
  }

  /** @param backlogBatchCount  The number of batches that each consumer of a backlog must have read. */
  isDone(backlogBatchCount: number): boolean {
    if (this.#errors.size > 0) return true;
    const labels = this.#expectedLabels();
    if (labels.some((label) => this.#pending.has(label))) return false;
    const sent = labels.filter((label) => this.#isSent(label));
    return this.#consumers.every(
      ({ backlogReads, labels }) =>
        sent.every((label) => labels.has(label)) &&
        (!this.#hasBacklog || backlogReads.length >= backlogBatchCount),
    );
  }

  /** Call it after the driver has ended. */
  async outcome(bootstrap: string, endMs: number): Promise<Outcome> {
    const { phase, sickReplicas } = this.#case;
    const { healthyTopic, sickTopic } = this.#names;
    const topics = phase === 'quota' ? [healthyTopic, sickTopic] : [healthyTopic];
    const records = (await Promise.all(topics.map((topic) => readCommitted(bootstrap, topic)))).flat();
    const copies = Map.groupBy(records, ({ value }) => value.trimEnd());
    const healthy = STEPS.map((step) => `healthy-${step}`);
    const expected = this.#expectedLabels();
    const errors = new Set([
      ...this.#errors,
      ...expected.flatMap((label) => this.#results.get(label)?.error ?? []),
    ]);
    if (phase !== 'quota' && STEPS.some((step) => this.#isSent(`sick-${step}`)))
      errors.add('the sick topic has accepted a record');
    const sumOf = (count: (consumer: Consumer) => number): number =>
      this.#consumers.reduce((sum, consumer) => sum + count(consumer), 0);
    return {
      case: this.#case,
      failedCount: healthy.filter((label) => !this.#isSent(label)).length,
      duplicatedCount: healthy.filter((label) => (copies.get(label)?.length ?? 0) > 1).length,
      slowestMs: Math.max(
        ...healthy.map((label) => this.#results.get(label)?.tookMs ?? endMs - this.#pending.get(label)!),
      ),
      droppedCount: expected.filter((label) => this.#isSent(label) && !copies.has(label)).length,
      unreadCount: sumOf(
        ({ labels }) => expected.filter((label) => copies.has(label) && !labels.has(label)).length,
      ),
      rebalanceCount: sumOf(({ joinCount }) => Math.max(0, joinCount - 1)),
      starvedCount: this.#hasBacklog
        ? sumOf(({ backlogReads }) => sickReplicas.length - new Set(backlogReads).size)
        : 0,
      backlogBatchesPerS: (1000 * sumOf(({ backlogReads }) => backlogReads.length)) / (endMs - this.#startMs),
      errors: [...errors].slice(0, ERRORS_MAX),
    };
  }

  /** Of the records that must be stored and read. A quota only delays those of the sick topic. */
  #expectedLabels(): string[] {
    const prefixes = this.#case.phase === 'quota' ? ['healthy', 'sick'] : ['healthy'];
    return prefixes.flatMap((prefix) => STEPS.map((step) => `${prefix}-${step}`));
  }

  #isSent(label: string): boolean {
    return this.#results.get(label)?.error === null;
  }

  #send(topic: string, partition: number, label: string, sizeBytes = 0): void {
    const { acks, client } = this.#case;
    const { isIdempotent } = client;
    const clientId = this.#names.clientIds[0]!;
    this.#pending.set(label, performance.now());
    this.#driver.command({ kind: 'send', clientId, isIdempotent, acks, topic, partition, label, sizeBytes });
  }

  #note(consumer: Consumer, event: DriverEvent): void {
    if (event.kind === 'crashed') this.#errors.add(event.error);
    else if (event.kind === 'joined') consumer.joinCount++;
    else if (event.kind === 'sent') {
      this.#pending.delete(event.label);
      this.#results.set(event.label, event);
    } else if (this.#hasBacklog && event.topic === this.#names.sickTopic)
      consumer.backlogReads.push(event.partition);
    else consumer.labels.add(event.label);
  }
}

/** Empty if the healthy topic has not suffered. No time is among them. */
export function problemsOf(outcome: Outcome): string[] {
  const counts = {
    'failed sends': outcome.failedCount,
    'duplicated sends': outcome.duplicatedCount,
    'dropped records': outcome.droppedCount,
    'unread records': outcome.unreadCount,
    rebalances: outcome.rebalanceCount,
    'starved partitions': outcome.starvedCount,
  };
  const found = Object.entries(counts).filter(([, count]) => count > 0);
  return [...found.map(([name, count]) => `${name}: ${count}`), ...outcome.errors];
}
