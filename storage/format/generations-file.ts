/**
 * The generation of this data directory, and the generations that other nodes have announced. The file is
 * optional: without it a directory has generation 0.
 *
 *   uint32 magic "PYGE", uint32 format version, JSON text of `Generations`, uint32 CRC-32C
 */
import { crc32c } from '../../protocol/batch';
import type { Disk } from '../disk/disk';
import { readSmallFile, replaceSmallFile } from './small-file';

const PATH = 'generations';
const MAGIC = 0x4547_5950;
const VERSION = 1;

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
  readSmallFile(disk, PATH, (error, bytes) => {
    const end = bytes.length - 4;
    const isReadable =
      error === null &&
      end > 8 &&
      bytes.readUInt32LE(0) === MAGIC &&
      bytes.readUInt32LE(4) === VERSION &&
      crc32c(bytes, 0, end) === bytes.readUInt32LE(end);
    done(isReadable ? JSON.parse(bytes.toString('utf8', 8, end)) : NONE);
  });
}

/** Durable when `done` is called. Errors: DiskError. */
export function writeGenerations(
  disk: Disk,
  generations: Generations,
  done: (error: Error | null) => void,
): void {
  const bytes = Buffer.concat([Buffer.alloc(8), Buffer.from(JSON.stringify(generations)), Buffer.alloc(4)]);
  const end = bytes.length - 4;
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt32LE(VERSION, 4);
  bytes.writeUInt32LE(crc32c(bytes, 0, end), end);
  replaceSmallFile(disk, { path: PATH, temporaryPath: `${PATH}.new` }, bytes, done);
}
