/**
 * Classifies a stored log against the metadata. A log with records is deleted only on proof that it is
 * obsolete; any other log that the metadata does not assign to its broker is a stray
 * (docs/internals/decisions/0023-identity-and-stray-logs.md).
 */
import type { HardState, StoredLog } from '../../storage';
import { NO_NODE, recoveryFloor } from '../partition/raft/recovered';
import type { StrayReport } from '../telemetry/reports';
import type { DeletedTopics } from './deleted-topics';
import { METADATA_TOPIC_ID } from './topic-names';
import { hostsOf } from './transitions';
import type { MetadataImage, PartitionImage } from './types';

/**
 * `moved`: obsolete, provided that the replicas it has moved to still have their disks. `displaced`: a stray
 * that occupies the location of a replica assigned to this broker.
 */
export type LogStatus = 'assigned' | 'obsolete' | 'moved' | 'stray' | 'displaced';

export type StrayLog = StrayReport;

export type LogSummary = Pick<StoredLog, 'endOffset' | 'hardState' | 'key' | 'lastIndex' | 'lastTerm'>;

export interface LocalMetadata {
  readonly nodeId: number;
  readonly image: MetadataImage;
  readonly deletedTopics: Pick<DeletedTopics, 'has'>;
}

/**
 * An unclean election raises the leader epoch by this much: the lost replicas may have held elections that no other
 * broker heard of, and clients remember their epochs.
 */
export const ELECTIONS_UNHEARD_MAX = 1_000;

const MARK = 'stray:';

/** @param topicName  '' if the metadata does not know the topic. */
export const strayMark = ({ term }: HardState, topicName: string): HardState => ({
  term: term + 1,
  votedFor: NO_NODE,
  votedForIncarnation: MARK + topicName,
});

/** The topic id for a copy of `log`. It is the same for a repeated copy, and differs if `salt` or the log's end does. */
export function strayTopicId({ key, lastIndex }: LogSummary, salt: number): string {
  const hex = (value: number): string => (value >>> 0).toString(16).padStart(8, '0');
  const suffix = hex(salt) + hex(lastIndex);
  return `${key.topicId.slice(0, 19)}${suffix.slice(0, 4)}-${suffix.slice(4)}`;
}

export const withoutMark = (state: HardState): HardState => ({ ...state, votedForIncarnation: '' });

/** The topic name in the mark of a log that was set aside; null for any other log. */
export const markedName = ({ votedForIncarnation }: HardState): string | null =>
  votedForIncarnation.startsWith(MARK) ? votedForIncarnation.slice(MARK.length) : null;

/** null unless the log was set aside. */
export function describeStray(
  log: Pick<StoredLog, 'endOffset' | 'hardState' | 'key' | 'sizeBytes' | 'startOffset'>,
): StrayLog | null {
  const { endOffset, hardState, key, sizeBytes, startOffset } = log;
  const name = markedName(hardState);
  if (name === null) return null;
  const { topicId, partition } = key;
  const id = `${topicId}-${partition}`;
  return { id, topicId, partition, topic: name || null, startOffset, endOffset, sizeBytes };
}

/** The log dates from before an unclean election restarted its partition. */
export const isSuperseded = (log: LogSummary, { epochFloor, isRestarted }: PartitionImage): boolean =>
  isRestarted === true &&
  (log.hardState.term < epochFloor || (log.endOffset > 0 && log.lastTerm <= epochFloor));

export function statusOf(log: LogSummary, { deletedTopics, image, nodeId }: LocalMetadata): LogStatus {
  const { topicId } = log.key;
  if (topicId === METADATA_TOPIC_ID) return 'assigned';
  const partition = image.topicsById.get(topicId)?.partitions[log.key.partition];
  const name = markedName(log.hardState);
  if (partition !== undefined && hostsOf(partition).includes(nodeId)) {
    if (isSuperseded(log, partition)) return log.endOffset === 0 ? 'obsolete' : 'displaced';
    // Topic ids never repeat: if the metadata has learned this one since, the log is its replica.
    return name === null || name === '' ? 'assigned' : 'displaced';
  }
  if (name !== null) return 'stray';
  if (log.endOffset === 0 || deletedTopics.has(topicId)) return 'obsolete';
  return partition !== undefined && hasMovedAway(log, partition) ? 'moved' : 'stray';
}

/** `cluster recover` has continued the partition from another copy, which may lack records of this log. */
export const predatesRecovery = (log: LogSummary, { transition }: PartitionImage): boolean =>
  recoveryFloor(transition?.floor?.term ?? 0, log.lastTerm) !== null;

/**
 * A leader of this epoch may come from an unclean election or a recovery that the metadata does not show yet. It is no
 * proof that the records of a log that has moved away still exist.
 */
export const mayHaveRestarted = ({ transition }: PartitionImage, leaderEpoch: number): boolean =>
  leaderEpoch >= (transition?.floor?.term ?? 0) + ELECTIONS_UNHEARD_MAX;

/** The current replicas have committed an entry at or after the end of this log. */
function hasMovedAway(log: LogSummary, partition: PartitionImage): boolean {
  const floor = partition.transition?.floor ?? null;
  if (floor === null || isSuperseded(log, partition) || predatesRecovery(log, partition)) return false;
  return log.lastTerm === floor.term ? log.lastIndex <= floor.index : log.lastTerm < floor.term;
}
