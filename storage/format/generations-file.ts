/**
 * The generation of this data directory, and the generations that other nodes have announced. The file is
 * optional: without it a directory has generation 0. Its magic is "PYGE".
 */
import type { Disk } from '../disk/disk';
import { type JsonFile, readJsonFile, writeJsonFile } from './json-file';

const FILE: JsonFile = { path: 'generations', magic: 0x4547_5950, version: 1 };

export interface WitnessedGeneration {
  readonly nodeId: number;
  readonly incarnation: string;
  /** The process that announced it. */
  readonly bootId: string;
  readonly generation: number;
}

/** An entry that is known to be committed. */
export type KnownCommit = readonly [topicId: string, partition: number, index: number, term: number];

export interface Generations {
  readonly generation: number;
  /** The directory was rolled back, and some of its replicas have not caught up since. */
  readonly isRolledBack: boolean;
  readonly peers: readonly WitnessedGeneration[];
  /** Absent before release 0.3.0. */
  readonly commits?: readonly KnownCommit[];
}

const NONE: Generations = { generation: 0, isRolledBack: false, peers: [] };

/** A file that cannot be read counts as missing: the node then appears rolled back, which is safe. */
export function readGenerations(disk: Disk, done: (generations: Generations) => void): void {
  readJsonFile<Generations>(disk, FILE, (generations) => done(generations ?? NONE));
}

/** Durable when `done` is called. Errors: DiskError. */
export function writeGenerations(
  disk: Disk,
  generations: Generations,
  done: (error: Error | null) => void,
): void {
  writeJsonFile(disk, FILE, generations, done);
}
