/** What a seed of the general plan switches on independently, and the rare events that its runs must reach. */
import type { FaultKind } from './plan';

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
  'a rebuilt replica leads',
  'a rebuilt replica detects a duplicate batch',
  'a backup is cut inside an open transaction',
] as const;
export type RareEvent = (typeof EVENTS)[number];
