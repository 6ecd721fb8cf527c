/** The group offsets that a stopped cluster would serve after its next start. Kafka serves them as they are stored. */

import { knownFloors, readRewindMark } from '../../../data-dir/rewind';
import { isLost, limitingEpoch } from '../../../partition/raft/surviving-offsets';
import { endOffsetForEpoch } from '../../../partition/replica/reads';
import type { GroupOffset } from '../groups';
import { partitionName } from '../log-directory';
import type { ExportedReplica } from './stored-cluster';

type Log = ExportedReplica['log'];

/** @param offsetsLog  The partition of `__consumer_offsets` that has the offset. */
export type ServedOffset = (stored: GroupOffset, offsetsLog: Log) => GroupOffset;

/** @param logs  By partition name. */
export function servedOffsets(directories: readonly string[], logs: ReadonlyMap<string, Log>): ServedOffset {
  // The epochs of a marked directory have yet to jump.
  const floor = Math.max(
    ...directories.map((path) =>
      readRewindMark(path) === undefined ? knownFloors(path).leaderEpoch : Infinity,
    ),
  );
  const nextEpoch = (log: Log): number => Math.max(log.hardState.term, floor) + 1;
  return (stored, offsetsLog) => {
    const { batchEpoch, committed, consumedEpoch, partition, topic } = stored;
    const log = logs.get(partitionName(topic, partition));
    const epoch = limitingEpoch(
      { ...committed, leaderEpoch: consumedEpoch },
      batchEpoch,
      nextEpoch(offsetsLog),
    );
    if (log === undefined || epoch === null) return stored;
    const leader = {
      log,
      leaderEpoch: nextEpoch(log),
      startOffset: log.startOffset,
      endOffset: log.endOffset,
    };
    const { endOffset } = endOffsetForEpoch(leader, epoch);
    return isLost(committed.offset, endOffset)
      ? { ...stored, committed: { ...committed, offset: endOffset } }
      : stored;
  };
}
