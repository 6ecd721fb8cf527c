/** What a seed of the general plan switches on independently, and the rare events that its runs must reach. */

export const FEATURES = [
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
export type Feature = (typeof FEATURES)[number];

export const EVENTS = [
  'a copy is cut inside an open transaction',
  'a copy is cut inside a transaction that aborts',
  'a copy of the offsets topic is cut inside an open transaction',
  'the log start passes a running read',
  'the log start lies inside a transaction',
  'a compaction ends during a read',
  'compaction removes an aborted record',
  'compaction removes a tombstone',
  'a leader loses an uncommitted batch',
  'a sole replica gets its first follower',
  'a rebuilt replica leads',
  'a rebuilt replica detects a duplicate batch',
  'a backup is cut inside an open transaction',
] as const;
export type RareEvent = (typeof EVENTS)[number];
