/** Keeps `__share_group_state` small by deleting the records that precede the latest snapshots of all states. */
import type { MachineRecord, Runtime } from '../../replicated/machine';
import type { PrunedLog } from '../../replicated/runtime';
import { type ShareStateShard, snapshotRecord } from './shard';

/** Limit of snapshots per operation. */
const RECORDS_MAX = 500;
const DELETE_TIMEOUT_MS = 30_000;

/** Idle states would prevent the log from being pruned, so they get a new snapshot periodically. */
export function snapshotResting(
  runtime: Runtime<ShareStateShard>,
  restingMs: number,
  recordsMax = RECORDS_MAX,
): void {
  let isMore = false;
  runtime.operate(
    (shard, nowMs) => {
      const records: MachineRecord[] = [];
      const states = [...shard.all()];
      // If the log has only snapshots of idle states, there is nothing to prune.
      if (states.every(({ createdMs, writtenMs }) => createdMs !== writtenMs))
        return { records, response: null };
      for (const state of states) {
        if (nowMs - state.writtenMs < restingMs) continue;
        isMore = records.length === recordsMax;
        if (isMore) break;
        records.push(snapshotRecord({ ...state, snapshotEpoch: state.snapshotEpoch + 1, writtenMs: nowMs }));
      }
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
  let offset = log.highWatermark;
  for (const { snapshotOffset } of shard.all()) offset = Math.min(offset, snapshotOffset);
  if (offset > log.startOffset) log.deleteRecords({ offset, timeoutMs: DELETE_TIMEOUT_MS }, () => {});
}
