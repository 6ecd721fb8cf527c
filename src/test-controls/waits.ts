/** Waits for conditions in the brokers. Waits poll on the real clock, so they work while time is frozen. */
import type { RunningBroker } from '../broker/broker';
import type { Cluster } from '../client/cluster';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../metadata/internal-topics';
import { counted } from '../text/counted';
import { durationMs } from '../text/duration';
import { runningOf, withControlClient } from './common/control-client';
import { TestControlError, WaitTimeoutError } from './common/errors';
import type { Faults } from './faults';
import {
  noGroup,
  type Observation,
  type ObservePositions,
  observeLag,
  observeStability,
} from './group-progress';
import type { Operations } from './live/operations';

export interface WaitOptions {
  /** Milliseconds, or a duration such as `5s`; 0 checks once. */
  readonly timeout?: number | string | undefined;
}

export type FaultWait = WaitOptions & { readonly hits?: number | undefined };
export type StableWait = WaitOptions & { readonly members?: number | undefined };
export type LagWait = WaitOptions & { readonly topic?: string | undefined };

const DEFAULT_TIMEOUT_MS = 30_000;
const POLL_MS_MIN = 2;
const POLL_MS_MAX = 50;
/** Bounds each request of a poll, and so the time by which a wait can exceed its timeout. */
export const REQUEST_TIMEOUT_MS = 1_000;

/** Each wait resolves with a description of the state that it found. */
export class Waits {
  #isClosed = false;

  constructor(
    private readonly faults: Faults,
    private readonly operations: Operations,
    private readonly positionsObserver: (timeoutMs: number) => ObservePositions,
  ) {}

  /** Pending waits reject at their next poll. */
  close(): void {
    this.#isClosed = true;
  }

  async forFault(id: number, options: FaultWait = {}): Promise<string> {
    const wanted = countOf(options, 'hits', 1) ?? 1;
    const { faults } = this;
    return this.until(`fault ${id} to hit ${counted(wanted, 'time')}`, options, ['hits'], () => {
      const fault = faults.list().find((one) => one.id === id);
      if (fault === undefined) throw new TestControlError(`there is no fault ${id}`);
      const { hits, rule, seen } = fault;
      if (wanted > (rule.times ?? wanted))
        throw new TestControlError(`fault ${id} expires after ${counted(rule.times!, 'hit')}, not ${wanted}`);
      const earlier = faults.preemptedBy(id);
      const hint = earlier === null ? '' : `; fault ${earlier} comes first and took requests that it matches`;
      const state = `fault ${id} has matched ${counted(seen, 'time')} and hit ${counted(hits, 'time')}`;
      return { holds: hits >= wanted, state: hits >= wanted ? state : state + hint };
    });
  }

  async forStableGroup(group: string, options: StableWait = {}): Promise<string> {
    const members = countOf(options, 'members', 0);
    const goal = `group ${group} to be stable${members === undefined ? '' : ` with ${counted(members, 'member')}`}`;
    const positions = this.positionsObserver(timeoutOf(options, ['members']));
    return this.until(goal, options, ['members'], () =>
      this.#observeGroup(group, members === 0, (cluster) =>
        observeStability(cluster, group, members, positions),
      ),
    );
  }

  async forZeroLag(group: string, options: LagWait = {}): Promise<string> {
    const positions = this.positionsObserver(timeoutOf(options, ['topic']));
    return this.until(`the lag of group ${group} to be 0`, options, ['topic'], () =>
      this.#observeGroup(group, false, (cluster) => observeLag(cluster, group, options.topic, positions)),
    );
  }

  async #observeGroup(
    group: string,
    holdsIfMissing: boolean,
    observe: (cluster: Cluster) => Promise<Observation>,
  ): Promise<Observation> {
    if (typeof group !== 'string' || group === '')
      throw new TestControlError(`group: ${JSON.stringify(group)}: expected a group id`);
    const brokers = this.operations.brokers();
    // Looking for a coordinator would create this topic.
    const hasGroups = ({ services }: RunningBroker) =>
      services.metadata.image.topicsByName.has(CONSUMER_OFFSETS_TOPIC_NAME);
    return observeWith(brokers, async (cluster) =>
      runningOf(brokers).some(hasGroups) ? observe(cluster) : { ...noGroup(group), holds: holdsIfMissing },
    );
  }

  /** @param ownOptions  The names of the options besides `timeout`. @throws WaitTimeoutError */
  async until(
    goal: string,
    options: WaitOptions,
    ownOptions: readonly string[],
    observe: (leftMs: number) => Observation | Promise<Observation>,
  ): Promise<string> {
    const timeoutMs = timeoutOf(options, ownOptions);
    const clock = this.operations.services.host.monotonic;
    const deadlineMs = clock.nowMs() + timeoutMs;
    for (let pauseMs = POLL_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, POLL_MS_MAX)) {
      if (this.#isClosed) throw new TestControlError(`the broker was stopped while waiting for ${goal}`);
      // Read first, so that a process that was descheduled past the deadline gets a last look.
      const leftMs = deadlineMs - clock.nowMs();
      const { hasWaited, holds, state } = await observe(leftMs);
      if (holds) return state;
      if (leftMs <= 0)
        throw new WaitTimeoutError(`timed out after ${timeoutMs} ms waiting for ${goal}: ${state}`);
      if (hasWaited && leftMs >= 1) continue;
      await new Promise<void>((resume) => void clock.after(Math.min(pauseMs, leftMs), resume));
    }
  }
}

/** A failover, a reset or a stopped node may end before the timeout, so an error is a state. One without a code is a bug. */
export const observeWith = (
  brokers: readonly RunningBroker[],
  observe: (cluster: Cluster) => Promise<Observation>,
) =>
  withControlClient(brokers, REQUEST_TIMEOUT_MS, observe).catch((error: NodeJS.ErrnoException) => {
    if (error.code === undefined) throw error;
    return { holds: false, state: error.message };
  });

export function timeoutOf(options: WaitOptions, ownOptions: readonly string[]): number {
  const known = [...ownOptions, 'timeout'];
  if (typeof options !== 'object')
    throw new TestControlError(`${JSON.stringify(options)}: expected options, such as { timeout: '5s' }`);
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new TestControlError(`${unknown}: unknown option; expected ${known.join(' or ')}`);
  const timeoutMs = durationMs(options.timeout ?? DEFAULT_TIMEOUT_MS);
  if (timeoutMs !== null) return timeoutMs;
  throw new TestControlError(
    `timeout: ${JSON.stringify(options.timeout)}: expected milliseconds, or a duration such as 5s`,
  );
}

export function countOf<Name extends string>(
  options: { readonly [name in Name]?: number | undefined },
  name: Name,
  least: number,
): number | undefined {
  const count: number | undefined = options[name];
  if (count === undefined || (Number.isInteger(count) && count >= least)) return count;
  throw new TestControlError(
    `${name}: ${JSON.stringify(count)}: expected a whole number of at least ${least}`,
  );
}
