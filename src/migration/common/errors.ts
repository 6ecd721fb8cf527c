/** A clone or mirror cannot continue. The message names the cause. */
export class CopyError extends Error {
  override readonly name = 'CopyError';
  readonly code = 'COPY';
}

/**
 * Two replicas of a compacted partition cannot be joined: the second may have removed the markers and tombstones of
 * records that the first still had. The same holds for one replica before and after a compaction.
 */
export class ReplicaChangedError extends CopyError {}

/** How often the copy of a compacted partition begins before it gives up. */
export const REPLICA_ATTEMPTS_MAX = 5;
