/** The epochs that a new record of a share partition may have. */
import type { ShareStateRecord } from '../../../protocol';

interface Epochs {
  readonly snapshotEpoch: number;
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
}

/** null, or the rule that the record breaks. */
export function checkEpochs(known: Epochs | undefined, record: ShareStateRecord): string | null {
  if (record.value === null) return null;
  const isSnapshot = record.name === 'ShareSnapshot';
  if (known === undefined) return isSnapshot ? null : 'an update needs a snapshot before it';
  const { leaderEpoch, snapshotEpoch } = record.value;
  if (snapshotEpoch !== known.snapshotEpoch + (isSnapshot ? 1 : 0))
    return `snapshot epoch ${snapshotEpoch} cannot follow ${known.snapshotEpoch}`;
  if (isSnapshot && record.value.stateEpoch < known.stateEpoch)
    return `state epoch ${record.value.stateEpoch} cannot follow ${known.stateEpoch}`;
  // A state that is initialized again has had no leader.
  if (leaderEpoch < known.leaderEpoch && !(isSnapshot && leaderEpoch === 0))
    return `leader epoch ${leaderEpoch} cannot follow ${known.leaderEpoch}`;
  return null;
}
