/** What a broker reports about a mirror, as read-only settings whose values are JSON. */

/** The whole key. Only one broker has it. */
export const SYNC_STATUS = 'status.sync';
/** Followed by a topic's name; the value is its number of partitions. */
export const TOPIC_STATUS = 'status.topic.';
/** Followed by a topic's name, or `@` and a node id. The value is a command to run before a promotion, with `TOPICS` for names. */
export const NEEDED_COMMAND = 'status.needed.';
/** Followed by `topic-partition`. Only its leader has it. */
export const PARTITION_STATUS = 'status.partition.';

export interface PartitionStatus {
  /** `waiting`: a problem that may pass. `stopped`: the source no longer continues the copy. */
  readonly state: 'copying' | 'waiting' | 'stopped';
  readonly reason: string | null;
  /** The high watermark here. */
  readonly endOffset: number;
  /** The source's high watermark; -1 if it is not known. */
  readonly sourceEndOffset: number;
  /** Time since the fetch that reported it was sent; -1 if there was none. */
  readonly ageMs: number;
  readonly hasOpenTransaction: boolean;
}

/** The lists are clipped. */
export interface SyncStatus {
  /** Of the settings that were used. */
  readonly generation: number;
  /** Time since the last complete round began; -1 if there was none. */
  readonly ageMs: number;
  /** Why the last round failed. */
  readonly error: string | null;
  /** Topics, settings or offsets that could not be copied. */
  readonly problems: readonly string[];
  /** Settings of the source's topics that are not copied. */
  readonly skippedKeys: readonly string[];
  /** Patterns of topics that match none in the source. */
  readonly unmatched: readonly string[];
  /** Of the selected topics of the source. */
  readonly partitionCount: number;
  readonly groupCount: number;
  /** Changes with any committed offset of the source. */
  readonly offsetsChecksum: number;
  /** Their offsets in the source are beyond the copy. */
  readonly groupsBehind: readonly string[];
  /** Their offsets here are higher than in the source. */
  readonly groupsAhead: readonly string[];
  /** Their offsets were copied, and have since been moved back here. */
  readonly groupsRewound: readonly string[];
  /** They have members in the source. */
  readonly groupsInSource: readonly string[];
}
