/** Sends state requests for several share partitions at once. */
import { ErrorCode } from '../../../../protocol';
import { inOrder } from '../../../base/in-order';
import type {
  SharePartitionId,
  ShareStates,
  StateCall,
  StateCalls,
  StateResult,
} from '../../share-state/types';
import type { Assignment } from '../assignors/assignment';

export interface RequestedState<Call extends StateCall> extends SharePartitionId {
  readonly asked: StateCalls[Call]['asked'];
}

/** One result per partition, in order. */
export function requestAll<Call extends StateCall>(
  states: ShareStates,
  call: Call,
  topicPartitions: readonly RequestedState<Call>[],
  done: (responses: readonly StateResult<Call>[]) => void,
): void {
  inOrder(
    topicPartitions,
    ({ asked, groupId, partition, topicId }, onResponse: (response: StateResult<Call>) => void) =>
      states.request(call, { groupId, topicId, partition }, asked, onResponse),
    done,
  );
}

interface StateChange {
  readonly call: 'delete' | 'initialize';
  /** null once it has been called. */
  start: (() => void) | null;
}

/**
 * Keeps the initializations and deletions of each group in the order of their decisions. Requests are retried
 * independently and a deletion has no epoch, so a late one would remove the state that a new member needs.
 */
export class StateChanges {
  readonly #states: ShareStates;
  /** The unfinished changes by group id. Those before the first change of the other kind are in progress. */
  readonly #queues = new Map<string, Set<StateChange>>();

  constructor(states: ShareStates) {
    this.#states = states;
  }

  /** See `requestAll`. */
  request<Call extends StateChange['call']>(
    groupId: string,
    call: Call,
    topicPartitions: readonly RequestedState<Call>[],
    done: (responses: readonly StateResult<Call>[]) => void,
  ): void {
    const queue = this.#queues.get(groupId) ?? new Set();
    const finish = (responses: readonly StateResult<Call>[]): void => {
      queue.delete(change);
      if (queue.size === 0) this.#queues.delete(groupId);
      done(responses);
      startDue(queue);
    };
    const change: StateChange = {
      call,
      start: () => requestAll(this.#states, call, topicPartitions, finish),
    };
    this.#queues.set(groupId, queue.add(change));
    startDue(queue);
  }
}

function startDue(queue: ReadonlySet<StateChange>): void {
  const [first] = queue;
  for (const change of queue) {
    const { call, start } = change;
    if (call !== first!.call) return;
    change.start = null;
    start?.();
  }
}

/** The partitions whose requests succeeded, by topic. */
export function succeeded(
  topicPartitions: readonly SharePartitionId[],
  responses: readonly StateResult<StateCall>[],
): Assignment {
  const topics = new Map<string, number[]>();
  for (const [at, { partition, topicId }] of topicPartitions.entries()) {
    if (responses[at]!.errorCode !== ErrorCode.NONE) continue;
    topics.set(topicId, [...(topics.get(topicId) ?? []), partition]);
  }
  return topics;
}
