/** Where the background scan continues after a restart. The file exists only during a long pass. Its magic is "PYSC". */
import type { Disk, Done } from '../disk/disk';
import { type JsonFile, readJsonFile, writeJsonFile } from './json-file';
import { removeSmallFile } from './small-file';

const FILE: JsonFile = { path: 'scan', magic: 0x4353_5950, version: 1 };

export interface ScanPosition {
  readonly topicId: string;
  readonly partition: number;
  readonly fromIndex: number;
  /** Exclusive. Without it, a broker that restarts often would never reach the end of a growing log. */
  readonly endIndex?: number | undefined;
}

export function readScanPosition(disk: Disk, done: (position: ScanPosition | null) => void): void {
  readJsonFile(disk, FILE, done);
}

/** @param position  null: the pass is complete. */
export function writeScanPosition(disk: Disk, position: ScanPosition | null, done: Done): void {
  if (position === null) removeSmallFile(disk, FILE.path, done);
  else writeJsonFile(disk, FILE, position, done);
}
