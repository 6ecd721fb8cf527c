/** The entry point of `storage/`: everything that other folders may import. */

export { hashInto, OffsetMap, SLOT_SIZE_BYTES } from './compact/offset-map';
export * from './disk/disk';
export { MemoryDisk } from './disk/disk-memory';
export { nodeDisk } from './disk/disk-node';
export { HELD_HINT, heldPauseMs, mayBeHeld } from './disk/held-files';
export { descriptorsPerBroker } from './disk/open-files';
export type { ProcessUsage } from './disk/process-usage';
export * from './errors';
export { ChunkChecksum } from './format/chunk-checksum';
export { checksumOfChunks, joinChunks, ListEncoder, sizeOfChunks } from './format/chunks';
export {
  decodeJoinedCluster,
  type JoinedCluster,
  readClusterId,
  readJoinedCluster,
  writeJoinedCluster,
} from './format/cluster-file';
export {
  type Generations,
  type KnownCommit,
  readGenerations,
  type WitnessedGeneration,
  writeGenerations,
} from './format/generations-file';
export { decodeIdentity } from './format/identity';
export { ROW_SIZE_BYTES, rowIndex } from './format/rows';
export { readScanPosition, type ScanPosition, writeScanPosition } from './format/scan-file';
export type { Damage } from './inspect/damage';
export {
  type InspectedJournal,
  type Inspection,
  inspectDirectory,
  NoStoreError,
} from './inspect/inspect';
export {
  isStoreName,
  lostText,
  type StrayFiles,
  strayFiles,
  type VerifiedLog,
  type VerifyOptions,
  verifyLog,
} from './inspect/verify';
export { LogWalk, type Walked, type WalkedDamage, type WalkedEntry } from './inspect/walk';
export { epochAfter, epochAtOffset, type LeaderEpoch } from './log/leader-epochs';
export { openLogStore } from './open/log-store';
export { isRecycledFile } from './segments/recycled-files';
export { isChunkFile } from './store/chunk-file';
export * from './types';
