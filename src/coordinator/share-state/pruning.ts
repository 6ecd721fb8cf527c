/** Keeps `__share_group_state` small by deleting the records that precede the latest snapshots of all states. */
import type { Runtime } from '../../replicated/machine';
import type { PrunedLog } from '../../replicated/runtime';
import { type ShareStateShard, snapshotRecord } from './shard';

/** Limit of snapshots per operation. */
const RECORDS_MAX = 500;
const DELETE_TIMEOUT_MS = 30_000;

/** The states for which `snapshotResting` would write a snapshot at this time. */
export function restingStates(shard: ShareStateShard, restingMs: number, nowMs: number) {
  const states = [...shard.all()];
  // If the log has only snapshots of idle states, there is nothing to prune.
  if (states.every(({ createdMs, writtenMs }) => createdMs !== writtenMs)) return [];
  return states.filter(({ writtenMs }) => nowMs - writtenMs >= restingMs);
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
      const states = restingStates(shard, restingMs, nowMs);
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
  let offset = log.highWatermark;
  for (const { snapshotOffset } of shard.all()) offset = Math.min(offset, snapshotOffset);
  return offset;
}
