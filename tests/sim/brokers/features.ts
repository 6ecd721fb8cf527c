/** What a seed of the general plan switches on independently, and the rare events that its runs must reach. */
import type { FaultKind } from './plan';

/** Work, operations and faults. */
export const BASIC_FEATURES = [
  'longTransactions',
  'abortedTransactions',
  'abandonedTransactions',
  'transactionalOffsets',
  'compaction',
  'tombstones',
  'retention',
  'deleteRecords',
  'policyChanges',
  'producerExpiry',
  'largeBatches',
  'classicGroups',
  'consumerGroups',
  'streamsGroups',
  'shareGroups',
  'moves',
  'rebuilds',
  'restarts',
  'restore',
  'networkFaults',
  'diskFaults',
  'clockFaults',
  'finiteDisks',
  'littleMemory',
  'shortage',
  'slowReads',
  'longTurns',
] as const;

/** Rivals on one identity, metadata that lags, and delays of single logs or messages (contention-plan.ts). */
export const CONTENTION_FEATURES = [
  'rivalProducers',
  'rivalStaticMembers',
  'removedMembers',
  'rivalShareMembers',
  'rivalRegistrars',
  'rivalAdministrators',
  'crowdedCoordinator',
  'noPauses',
  'longTimeouts',
  'dedicatedControllers',
  'lostControllers',
  'laggingMetadata',
  'belowMinInSync',
  'topicChanges',
  'recreatedTopics',
  'leaderChanges',
  'slowLogs',
  'slowMessages',
  'parallelWrites',
] as const;

/** A size cap, the states of an earlier release, and a restored disk (operator-plan.ts). */
export const OPERATOR_FEATURES = ['sizeCap', 'oldStates', 'rollbacks'] as const;

/** Faults and requests that meet the steps of a transaction (general-plan.ts). */
export const AIMED_FEATURES = [
  'aimedFaults',
  'lateVerifications',
  'bundledBatches',
  'olderTransactions',
  'refusedMarkers',
] as const;

/** The faults of the storage simulation (disk-plan.ts). */
export const DISK_FEATURES = [
  'fewDescriptors',
  'failedOperations',
  'stuckDisks',
  'heldFiles',
  'damage',
] as const;

export const FEATURES = [
  ...BASIC_FEATURES,
  ...CONTENTION_FEATURES,
  ...AIMED_FEATURES,
  ...OPERATOR_FEATURES,
  ...DISK_FEATURES,
  // Clients with restricted permissions (tenants/).
  'tenants',
] as const;
export type Feature = (typeof FEATURES)[number];

export const FEATURE_OF_FAULT: Readonly<Record<FaultKind, Feature>> = {
  powerCut: 'restarts',
  kill: 'restarts',
  stop: 'restarts',
  freeze: 'clockFaults',
  clockJump: 'clockFaults',
  resets: 'networkFaults',
  latency: 'networkFaults',
  deafness: 'networkFaults',
  isolation: 'networkFaults',
  slowDisk: 'diskFaults',
  diskError: 'diskFaults',
  fullDisk: 'diskFaults',
  wipe: 'rebuilds',
};

export const EVENTS = [
  'a copy is cut inside an open transaction',
  'a copy is cut inside a transaction that aborts',
  'a copy of the offsets topic is cut inside an open transaction',
  'the log start passes a running read',
  'the log start lies inside a transaction',
  'a compaction ends during a read',
  'compaction removes an aborted record',
  'compaction removes a tombstone',
  'a replica truncates uncommitted records',
  'a sole replica gets its first follower',
  'a request waits for a new leader',
  'a request waits in vain',
  'a rebuilt replica leads',
  'a rebuilt replica detects a duplicate batch',
  'a backup is cut inside an open transaction',
  'a broker with old metadata leads',
  'a broker with old metadata coordinates transactions',
  'a transaction commits while its topics change',
  'a state of an earlier release is repaired',
  'a follower lacks only the last compacted entry',
  'a copy starts below its first segment',
  'a leader has missed a promotion',
  'a crash loses cached records',
  'producers outrun a replica',
] as const;
export type RareEvent = (typeof EVENTS)[number];
