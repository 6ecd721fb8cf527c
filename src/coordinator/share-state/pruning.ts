/** Keeps `__share_group_state` small by deleting the records that precede the latest snapshots of all states. */
import type { MachineRecord, Runtime } from '../../replicated/machine';
import type { PrunedLog } from '../../replicated/runtime';
import { type KeptState, type ShareStateShard, snapshotRecord, tombstone } from './shard';

/** Limit of records per operation. */
const RECORDS_MAX = 500;
const DELETE_TIMEOUT_MS = 30_000;

/** The first `countMax` states for which `snapshotResting` would write a snapshot at this time. */
export function restingStates(
  shard: ShareStateShard,
  restingMs: number,
  nowMs: number,
  countMax = 1,
): KeptState[] {
  // If the log has only snapshots of idle states, there is nothing to prune.
  if (shard.isResting) return [];
  const states: KeptState[] = [];
  for (const state of shard.all()) {
    if (states.length === countMax || nowMs - state.writtenMs < restingMs) break;
    states.push(state);
  }
  return states;
}

/** Idle states would prevent the log from being pruned, so they get a new snapshot periodically. */
export function snapshotResting(
  runtime: Runtime<ShareStateShard>,
  restingMs: number,
  recordsMax = RECORDS_MAX,
): void {
  let isMore = false;
  runtime.operate(
    (shard, nowMs) => {
      const states = restingStates(shard, restingMs, nowMs, recordsMax + 1);
      isMore = states.length > recordsMax;
      const records = states
        .slice(0, recordsMax)
        .map((state) =>
          snapshotRecord({ ...state, snapshotEpoch: state.snapshotEpoch + 1, writtenMs: nowMs }),
        );
      return { records, response: null };
    },
    ({ refused }) => {
      if (refused === null && isMore) snapshotResting(runtime, restingMs, recordsMax);
    },
  );
}

export function prune(
  shard: ShareStateShard,
  log: Pick<PrunedLog, 'deleteRecords' | 'highWatermark' | 'startOffset'>,
): void {
  const offset = firstNeededOffset(shard, log);
  if (offset > log.startOffset) log.deleteRecords({ offset, timeoutMs: DELETE_TIMEOUT_MS }, () => {});
}

export function firstNeededOffset(shard: ShareStateShard, log: Pick<PrunedLog, 'highWatermark'>): number {
  const [oldest] = shard.all();
  return Math.min(log.highWatermark, oldest?.snapshotOffset ?? log.highWatermark);
}

/** Deletes the states of deleted topics, in operations of bounded size. */
export function forgetTopics(
  runtime: Runtime<ShareStateShard>,
  topicIds: ReadonlySet<string>,
  recordsMax = RECORDS_MAX,
): void {
  runtime.operate(
    (shard) => {
      const records: MachineRecord[] = [];
      for (const { place } of shard.ofTopics(topicIds))
        if (records.push(tombstone(place)) === recordsMax) break;
      return { records, response: records.length === recordsMax };
    },
    ({ response: isMore }) => {
      if (isMore === true) forgetTopics(runtime, topicIds, recordsMax);
    },
  );
}
