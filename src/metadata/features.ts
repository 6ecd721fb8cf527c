/** Feature levels of the cluster (KIP-584). A feature is listed only once it is fully supported. */

export interface ServedFeature {
  readonly name: string;
  readonly minLevel: number;
  readonly maxLevel: number;
  /** Can a finalized level be lowered again? */
  readonly isLowerable: boolean;
  /** Finalized at its first use, and not listed in ApiVersions before: other clusters have only Kafka's features. */
  readonly isOnDemand?: boolean;
}

export const METADATA_VERSION = 'metadata.version';

/** Level of 4.4-IV2. */
export const METADATA_VERSION_LEVEL = 33;

export const TRANSACTION_VERSION = 'transaction.version';

/** 1: groups to which the broker assigns the partitions (KIP-848). */
export const GROUP_VERSION = 'group.version';

/** 1: groups to which the broker assigns the tasks of an application (KIP-1071). */
export const STREAMS_VERSION = 'streams.version';

/** 1: groups whose members share partitions (KIP-932); 2: dead letters for them (KIP-1191). */
export const SHARE_VERSION = 'share.version';

export const SHARE_VERSION_LEVEL = 2;

export const supportsDeadLetters = (features: ReadonlyMap<string, number>): boolean =>
  (features.get(SHARE_VERSION) ?? 0) >= SHARE_VERSION_LEVEL;

/** 1: the metadata log may hold mirrors (docs/guides/mirror.md). Kafka has no such feature. */
export const MIRROR_VERSION = 'pyralog.mirror.version';

export const MIRROR_VERSION_LEVEL = 1;

export const supportsMirrors = (features: ReadonlyMap<string, number>): boolean =>
  (features.get(MIRROR_VERSION) ?? 0) >= MIRROR_VERSION_LEVEL;

export const servedFeatures: readonly ServedFeature[] = [
  { name: METADATA_VERSION, minLevel: 7, maxLevel: METADATA_VERSION_LEVEL, isLowerable: false },
  // 1: flexible records in its log; 2: each transaction has its own epoch (KIP-890).
  { name: TRANSACTION_VERSION, minLevel: 0, maxLevel: 2, isLowerable: true },
  { name: GROUP_VERSION, minLevel: 0, maxLevel: 1, isLowerable: true },
  { name: STREAMS_VERSION, minLevel: 0, maxLevel: 1, isLowerable: true },
  { name: SHARE_VERSION, minLevel: 0, maxLevel: SHARE_VERSION_LEVEL, isLowerable: true },
  { name: MIRROR_VERSION, minLevel: 0, maxLevel: MIRROR_VERSION_LEVEL, isLowerable: false, isOnDemand: true },
];

/**
 * Kafka's tools set level 1 of these with every `--release-version`. There is nothing to enable: voters can change
 * without the first, and Raft elects only complete replicas, which is the purpose of the second.
 */
export const impliedFeatures: readonly string[] = ['kraft.version', 'eligible.leader.replicas.version'];

/** Levels that are finalized when a cluster starts for the first time. */
export const initialFeatureLevels: ReadonlyMap<string, number> = new Map(
  servedFeatures.filter(({ isOnDemand }) => !isOnDemand).map(({ name, maxLevel }) => [name, maxLevel]),
);
