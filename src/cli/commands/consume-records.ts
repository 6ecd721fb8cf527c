/** Consumes topics indefinitely, standalone or as a group member, across broker restarts. */

import type { Point } from '../../client/admin/points';
import type { Cluster, Topic } from '../../client/cluster';
import type { TopicFilter } from '../../client/consume/managed-consumer';
import { PollingConsumer } from '../../client/consume/polling-consumer';
import type { ReadRecord } from '../../client/consume/reader';
import { isOutage, OutageRetry } from './outage-retry';
import { tell } from './output';
import { readersOfOutput } from './pipe-readers';
import { chosenPartitions } from './topic';

export interface Consuming {
  readonly topics: readonly string[] | TopicFilter;
  /** For example `0,2,5-7`; all by default. */
  readonly partitions: string | undefined;
  /** Start position. In a group it applies only to partitions without a committed offset; `none` makes those an error. */
  readonly point: Point | 'none';
  /** Stop at the current end offsets. */
  readonly endsAtEnd: boolean;
  readonly isolation: 'read_committed' | 'read_uncommitted';
  readonly group: string | null;
  /** Starts at the group's offsets without joining it, because that would take partitions from its members. */
  readonly isDryRun?: boolean;
  /** Whether to commit offsets; true by default. */
  readonly commits?: boolean;
  /** Whether the broker may auto-create a missing topic; false by default. */
  readonly createsTopics?: boolean;
  /** How often to look for new topics and partitions. */
  readonly metadataAgeMsMax?: number;
}

/** Outputs records. false: the output was closed after only some of them. */
export type Show = (records: readonly ReadRecord[]) => Promise<boolean>;

/** Limit for one poll, and therefore for the delay until a closed pipe is noticed. */
const POLL_MS = 500;
/** After an interrupt, decoding and then the commit get this long, so that the command ends within two seconds. */
const SHOW_GRACE_MS = 300;
const CLOSE_GRACE_MS = 1_200;
/** An outage that is already known gets no second timeout. */
const OUTAGE_CLOSE_MS = 3_000;

/** What a loop needs to know about its end. */
type Stop = Pick<Ending, 'begin' | 'isReached' | 'pollMs' | 'stop' | 'take' | 'unlessStopped'>;

/** Decides when to stop: after a record count, an idle timeout, an interrupt, or when the output is closed. */
export class Ending {
  #isStopped = false;
  readonly #readers = readersOfOutput();
  readonly #idleMs: number;
  #left: number;
  #lastMs = performance.now();
  #signalNumber: number | null = null;
  #onStop: (() => void) | null = null;
  readonly stop = (_signal?: string, signalNumber?: number): void => {
    this.#isStopped = true;
    this.#signalNumber ??= signalNumber ?? null;
    this.#onStop?.();
  };

  /** @param idleMs  No idle timeout by default. */
  constructor(num = Number.POSITIVE_INFINITY, idleMs = Number.POSITIVE_INFINITY) {
    this.#left = num;
    this.#idleMs = idleMs;
    // A second interrupt ends the process as usual.
    process.once('SIGINT', this.stop);
    process.once('SIGTERM', this.stop);
  }

  get isReached(): boolean {
    return this.#isStopped || this.#left === 0 || this.isIdle || this.#readers?.haveGone() === true;
  }

  /** The shell's exit code for a process terminated by the signal; 0 without a signal. */
  get signalCode(): number {
    return this.#signalNumber === null ? 0 : 128 + this.#signalNumber;
  }

  get isIdle(): boolean {
    return this.#left > 0 && performance.now() - this.#lastMs > this.#idleMs;
  }

  /** Maximum duration of a poll. */
  get pollMs(): number {
    return Math.min(POLL_MS, this.#idleMs);
  }

  /** Resets the idle timeout. */
  begin(): void {
    this.#lastMs = performance.now();
  }

  /**
   * Calls must not overlap.
   *
   * @param graceMs  How long the work may go on after `stop`.
   * @returns  null if it took longer. The work then continues until its client is destroyed.
   */
  async unlessStopped<T>(work: () => Promise<T>, graceMs = 0): Promise<T | null> {
    if (this.#isStopped && graceMs === 0) return null;
    let timer: NodeJS.Timeout | undefined;
    return new Promise<T | null>((resolve, reject) => {
      this.#onStop = () => {
        timer ??= setTimeout(resolve, graceMs, null);
      };
      if (this.#isStopped) this.#onStop();
      work().then(resolve, reject);
    }).finally(() => {
      this.#onStop = null;
      clearTimeout(timer);
    });
  }

  /** The leading records that fit within the remaining count. */
  take<T>(records: readonly T[]): readonly T[] {
    const taken = records.length > this.#left ? records.slice(0, this.#left) : records;
    this.#left -= taken.length;
    if (taken.length > 0) this.begin();
    return taken;
  }

  /** For records that are read but not printed. */
  withoutCount(): Stop {
    const isReached = (): boolean => this.isReached;
    return {
      get isReached() {
        return isReached();
      },
      pollMs: this.pollMs,
      stop: this.stop,
      begin: () => this.begin(),
      take: (records) => records,
      unlessStopped: (work, graceMs) => this.unlessStopped(work, graceMs),
    };
  }

  close(): void {
    process.off('SIGINT', this.stop);
    process.off('SIGTERM', this.stop);
  }
}

export async function consumeRecords(
  cluster: Cluster,
  what: Consuming,
  show: Show,
  ending: Stop,
): Promise<void> {
  const consumer = await ending.unlessStopped(() => open(cluster, what, ending));
  if (consumer === null) return;
  // A consumer that follows the log waits for its brokers indefinitely.
  const retry = new OutageRetry(what.endsAtEnd ? cluster.timeoutMs : Number.POSITIVE_INFINITY);
  let commitFailure: Error | null;
  try {
    while (!ending.isReached && !consumer.isAtEnd) {
      const polled = await ending.unlessStopped(() => retry.attempt(() => consumer.poll()));
      const records = ending.take(polled ?? []);
      const showing = show(records);
      const isShown = await ending.unlessStopped(() => showing, SHOW_GRACE_MS);
      // The process waits for a slow reader of its output in any case, and what that reader gets must be committed.
      if (!(isShown ?? (process.stdout.writableLength > 0 && (await showing)))) break;
      if (polled !== null) consumer.advance(records);
    }
  } finally {
    // The commit gives up first, and so reports its own error.
    const closing = consumer.close(retry.isWaiting ? OUTAGE_CLOSE_MS : cluster.timeoutMs + POLL_MS);
    await ending.unlessStopped(() => closing, CLOSE_GRACE_MS);
    consumer.destroy();
    commitFailure = await closing;
  }
  if (commitFailure === null) return;
  if (!isOutage(commitFailure) || (what.endsAtEnd && !ending.isReached)) throw commitFailure;
  tell(`pyralog: the last offsets were not committed: ${commitFailure.message}\n`);
}

async function open(cluster: Cluster, what: Consuming, ending: Stop): Promise<PollingConsumer> {
  const { commits = true, createsTopics, isDryRun, isolation, point, topics } = what;
  const listed: Topic[] = [];
  let partitions: readonly number[] | undefined;
  for (const name of typeof topics === 'function' ? [] : topics) {
    listed.push(await cluster.topic(name, createsTopics, []));
    if (what.partitions !== undefined)
      partitions = chosenPartitions(listed.at(-1)!, '--partitions', what.partitions);
  }
  return PollingConsumer.open(cluster, {
    ...what,
    topics: typeof topics === 'function' ? topics : listed,
    partitions,
    joins: !isDryRun,
    isAutoCommit: commits,
    offsetReset: point,
    reader: { isolation, waitMs: ending.pollMs },
    warn: (message) => tell(`pyralog: ${message}\n`),
    onPositions: () => ending.begin(),
  });
}
