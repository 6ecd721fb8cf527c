/** Consumes topics indefinitely, standalone or as a group member, across broker restarts. */

import type { Point } from '../../client/admin/points';
import { type Cluster, pause } from '../../client/cluster';
import { type Assigned, GroupMember, HEARTBEAT_INTERVAL_MS } from '../../client/consume/group-member';
import { Reader, type ReadRecord } from '../../client/consume/reader';
import { ResponseError } from '../../client/errors';
import { OutageRetry } from './outage-retry';
import { tell } from './output';
import { readersOfOutput } from './pipe-readers';
import { ELECTION_WAIT_MS, StartPositions } from './start-positions';
import { chosenPartitions } from './topic';

export interface Consuming {
  readonly topics: readonly string[];
  /** For example `0,2,5-7`; all by default. */
  readonly partitions: string | undefined;
  /** Start position. In a group it applies only to partitions without a committed offset. */
  readonly point: Point;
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
}

/** Outputs records. false: the output was closed after only some of them. */
export type Show = (records: readonly ReadRecord[]) => Promise<boolean>;

/** Limit for one poll, and therefore for the delay until an interrupt is noticed. */
const POLL_MS = 500;
const COMMIT_INTERVAL_MS = 5_000;

/** What a loop needs to know about its end. */
type Stop = Pick<Ending, 'begin' | 'isReached' | 'pollMs' | 'stop' | 'take' | 'unlessStopped'>;

/** Decides when to stop: after a record count, an idle timeout, an interrupt, or when the output is closed. */
export class Ending {
  #isStopped = false;
  #hasBegun = false;
  readonly #readers = readersOfOutput();
  readonly #idleMs: number;
  #left: number;
  #lastMs = performance.now();
  #signalNumber: number | null = null;
  #onStop: (() => void) | null = null;
  readonly stop = (_signal?: string, signalNumber?: number): void => {
    this.#isStopped = true;
    this.#signalNumber = signalNumber ?? null;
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

  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** Notes that reading begins, and resets the idle timeout. */
  begin(): void {
    this.#hasBegun = true;
    this.#lastMs = performance.now();
  }

  /** null: `stop` came first. The work then continues until its client is destroyed. Calls must not overlap. */
  async unlessStopped<T>(work: () => Promise<T>): Promise<T | null> {
    if (this.#isStopped) return null;
    return new Promise<T | null>((resolve, reject) => {
      this.#onStop = () => resolve(null);
      work().then(resolve, reject);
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
      unlessStopped: (work) => this.unlessStopped(work),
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
  if (what.group === null || what.isDryRun) await consumeAlone(cluster, what, show, ending);
  else await consumeInGroup(cluster, what, what.group, show, ending);
}

async function consumeAlone(cluster: Cluster, what: Consuming, show: Show, ending: Stop): Promise<void> {
  const { createsTopics, endsAtEnd, isolation, partitions, topics } = what;
  const chosen = [];
  for (const name of topics) {
    const topic = await ending.unlessStopped(() => cluster.topic(name, createsTopics, []));
    if (topic === null) return;
    chosen.push({ topic: name, partitions: chosenPartitions(topic, '--partitions', partitions) });
  }
  const starts = new StartPositions(cluster, what, chosen);
  const positions = await ending.unlessStopped(() => starts.find());
  if (positions === null) return;
  await cluster.describe(topics);
  ending.begin();
  const reader = new Reader(cluster, positions, { isolation, waitMs: ending.pollMs });
  const retry = new OutageRetry(maxWaitOf(cluster, what));
  const pollReader = pollerOf(reader);
  const poll = async (): Promise<readonly ReadRecord[]> => {
    for (const position of await starts.find()) reader.add(position);
    if (reader.positions.length === 0) await pause(ending.pollMs);
    return pollReader();
  };
  while (!ending.isReached && !(endsAtEnd && reader.isAtEnd)) {
    const records = await retry.attempt(() => ending.unlessStopped(poll));
    if (!(await show(ending.take(records ?? [])))) ending.stop();
  }
}

/** Polls wait for a partition that has lost its leader. The user is told when nothing else is left to read. */
function pollerOf(reader: Reader): () => Promise<readonly ReadRecord[]> {
  let warnAtMs = performance.now() + ELECTION_WAIT_MS;
  return async () => {
    const records = await reader.poll();
    const { outage } = reader;
    if (outage === null) warnAtMs = performance.now() + ELECTION_WAIT_MS;
    else if (performance.now() >= warnAtMs) {
      warnAtMs = Number.POSITIVE_INFINITY;
      tell(`pyralog: ${outage.message}; waiting for it\n`);
    }
    return records;
  };
}

/** A consumer that follows the log waits for its brokers indefinitely. */
const maxWaitOf = (cluster: Cluster, { endsAtEnd }: Consuming): number =>
  endsAtEnd ? cluster.timeoutMs : Number.POSITIVE_INFINITY;

async function consumeInGroup(
  cluster: Cluster,
  what: Consuming,
  group: string,
  show: Show,
  ending: Stop,
): Promise<void> {
  const { createsTopics, endsAtEnd, isolation, topics } = what;
  // A consumer that cannot reach the end fails before it makes the group rebalance.
  const needed = endsAtEnd ? undefined : [];
  for (const name of topics) await ending.unlessStopped(() => cluster.topic(name, createsTopics, needed));
  const member = new GroupMember(cluster, group, topics);
  const retry = new OutageRetry(maxWaitOf(cluster, what));
  const printed: Printed = new Map();
  let isStoppedInOutage = false;
  const readOnce = async (): Promise<Outcome> => {
    const assigned = await ending.unlessStopped(() => member.join());
    if (assigned === null) {
      isStoppedInOutage = retry.isWaiting;
      await member.cancelJoin();
      return 'done';
    }
    forgetUnassigned(printed, assigned);
    const starts = new StartPositions(cluster, what, assigned);
    const reader = new Reader(cluster, [], { isolation, waitMs: ending.pollMs });
    const addPositions = async (): Promise<void> => {
      for (const position of (await ending.unlessStopped(() => starts.find())) ?? []) {
        const { partition, topic } = position;
        // This skips records that were printed but not committed before an outage.
        const offset = Math.max(position.offset, printed.get(`${topic} ${partition}`)?.offset ?? 0);
        // Commit even if nothing was read, so that the next member starts here and not at a later end offset.
        printed.set(`${topic} ${partition}`, { topic, partition, offset });
        reader.add({ ...position, offset });
      }
    };
    await addPositions();
    retry.found();
    await cluster.describe(topics);
    ending.begin();
    // The error of one partition is no reason to join again, because the others may still be readable.
    const fetching = new OutageRetry(maxWaitOf(cluster, what), { waitsForBrokers: false });
    const pollReader = pollerOf(reader);
    const poll = async (): Promise<readonly ReadRecord[]> => {
      await addPositions();
      return pollReader();
    };
    return readGeneration(member, reader, () => fetching.attempt(poll), what, show, ending, printed);
  };
  try {
    let outcome: Outcome = 'rejoin';
    while (!ending.isReached && outcome === 'rejoin') outcome = (await retry.attempt(readOnce)) ?? 'rejoin';
    if (typeof outcome === 'object') throw outcome.error;
  } finally {
    // An unreachable broker removes the member after the session timeout.
    if (!retry.isWaiting && !isStoppedInOutage) await member.leave();
  }
}

/** Uncommitted offsets just past the printed records, by topic and partition. */
type Printed = Map<string, { readonly topic: string; readonly partition: number; readonly offset: number }>;

/** Partitions that now belong to another member are left to that member. */
function forgetUnassigned(printed: Printed, assigned: readonly Assigned[]): void {
  const keys = new Set(
    assigned.flatMap(({ partitions, topic }) => partitions.map((index) => `${topic} ${index}`)),
  );
  for (const key of printed.keys()) if (!keys.has(key)) printed.delete(key);
}

/** An error is final: the fetches have used up their retries. */
type Outcome = 'rejoin' | 'done' | { readonly error: ResponseError };

/** Reads until the generation ends, all is done or a poll fails, and commits the printed records. */
async function readGeneration(
  member: GroupMember,
  reader: Reader,
  poll: () => Promise<readonly ReadRecord[] | null>,
  { commits = true, endsAtEnd }: Consuming,
  show: Show,
  ending: Stop,
  printed: Printed,
): Promise<Outcome> {
  const commit = async (): Promise<void> => {
    if (!commits) return;
    await member.commit([...printed.values()]);
    printed.clear();
  };
  let heartbeatAtMs = performance.now() + HEARTBEAT_INTERVAL_MS;
  let commitAtMs = performance.now() + COMMIT_INTERVAL_MS;
  // A member without partitions waits in case other members release some.
  while (!ending.isReached && !(endsAtEnd && reader.isAtEnd)) {
    let records: readonly ReadRecord[];
    try {
      records = ending.take((await poll()) ?? []);
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error;
      // The fetch's error is the one to report. Without the commit, the next member only repeats some records.
      await commit().catch(() => {});
      return { error };
    }
    if (await show(records)) {
      for (const { topic, partition, offset } of records)
        printed.set(`${topic} ${partition}`, { topic, partition, offset: offset + 1 });
    } else ending.stop();
    if (reader.positions.length === 0) await pause(POLL_MS);
    if (performance.now() >= commitAtMs) {
      await commit();
      commitAtMs = performance.now() + COMMIT_INTERVAL_MS;
    }
    if (performance.now() < heartbeatAtMs) continue;
    heartbeatAtMs = performance.now() + HEARTBEAT_INTERVAL_MS;
    if (await member.heartbeat()) continue;
    await commit();
    return 'rejoin';
  }
  await commit();
  return 'done';
}
