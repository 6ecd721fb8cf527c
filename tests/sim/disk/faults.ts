/**
 * The faults of a simulated disk and their rates. Rates are per operation. Each run draws its own (swarm
 * testing); tests script single faults with `failNext`.
 */
import type { DiskErrorCode } from '../../../storage/disk/disk';
import type { SimulatedVolume } from './volume';

export type DiskOperation =
  | 'open'
  | 'read'
  | 'write'
  | 'sync'
  | 'truncate'
  | 'size'
  | 'close'
  | 'makeDirectory'
  | 'list'
  | 'rename'
  | 'remove'
  | 'syncDirectory';

/** Relative to the latency of a read. */
export const LATENCY_FACTOR: Readonly<Record<DiskOperation, number>> = {
  open: 1,
  read: 1,
  write: 0.6,
  sync: 3,
  truncate: 1,
  size: 0.3,
  close: 0.3,
  makeDirectory: 1,
  list: 1,
  rename: 1,
  remove: 1,
  syncDirectory: 3,
};

/** Numbers of the operations in traces. */
export const OPERATION_NUMBER = new Map(Object.keys(LATENCY_FACTOR).map((name, number) => [name, number]));

export interface DiskFaults {
  readErrorRate: number;
  writeErrorRate: number;
  syncErrorRate: number;
  /** Of the closes of descriptors with unsynced writes. These are lost, and a later sync succeeds, as on NFS. */
  closeErrorRate: number;
  /** An operation that takes a hundred times its usual time. */
  slowRate: number;
  /** Nothing completes before this moment. */
  stuckUntilMs: number;
  /** Nothing completes while this is set. */
  isStalled: boolean;
  /** A fixed time that is added to each sync and direct write. Milliseconds. */
  syncMs: number;
  /** The same for each read. */
  readMs: number;
  /** Mean latency of a read; the other operations scale with it. Milliseconds. */
  latencyMs: number;
  /** Limits the rate, and replaces the drawn latencies. */
  volume: SimulatedVolume | null;
  /** Space of the whole disk in bytes; writes beyond it fail with ENOSPC. May change at any time. */
  spaceSizeBytes: number;
  /** The next operations that fail, first match first; each entry is used once. */
  readonly failNext: {
    readonly operation: DiskOperation;
    readonly path: RegExp;
    readonly code: DiskErrorCode;
  }[];
}

export function noDiskFaults(): DiskFaults {
  return {
    readErrorRate: 0,
    writeErrorRate: 0,
    syncErrorRate: 0,
    closeErrorRate: 0,
    slowRate: 0,
    stuckUntilMs: 0,
    isStalled: false,
    syncMs: 0,
    readMs: 0,
    latencyMs: 0.1,
    volume: null,
    spaceSizeBytes: Number.POSITIVE_INFINITY,
    failNext: [],
  };
}

/** Counts over all processes that used the disk; crashes pass the object on. */
export interface DiskStatistics {
  /** Operations that completed while their process lived. */
  completions: number;
  reads: number;
  writes: number;
  /** Without the zeros that prepare a file: no request waits for them. */
  directWrites: number;
  syncs: number;
  directorySyncs: number;
  powerCuts: number;
  processDeaths: number;
  lostSectors: number;
  tornPages: number;
  lostSizes: number;
  lostNames: number;
  tornInFlight: number;
  readErrors: number;
  writeErrors: number;
  syncErrors: number;
  closeErrors: number;
  fullErrors: number;
  slowOperations: number;
  flippedBits: number;
  stuckPeriods: number;
  zeroedSectors: number;
  zeroedBlocks: number;
  lostWrites: number;
  misdirectedWrites: number;
  swappedFiles: number;
  staleFiles: number;
  lostFiles: number;
  /** Operations that Windows' rules refused. */
  heldFiles: number;
}

export function noDiskStatistics(): DiskStatistics {
  return {
    completions: 0,
    reads: 0,
    writes: 0,
    directWrites: 0,
    syncs: 0,
    directorySyncs: 0,
    powerCuts: 0,
    processDeaths: 0,
    lostSectors: 0,
    tornPages: 0,
    lostSizes: 0,
    lostNames: 0,
    tornInFlight: 0,
    readErrors: 0,
    writeErrors: 0,
    syncErrors: 0,
    closeErrors: 0,
    fullErrors: 0,
    slowOperations: 0,
    flippedBits: 0,
    stuckPeriods: 0,
    zeroedSectors: 0,
    zeroedBlocks: 0,
    lostWrites: 0,
    misdirectedWrites: 0,
    swappedFiles: 0,
    staleFiles: 0,
    lostFiles: 0,
    heldFiles: 0,
  };
}
