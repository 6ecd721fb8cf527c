/**
 * The cluster that this broker has joined, if the identity file was written before that.
 *
 *   uint32 magic "PYCU", uint32 format version, string cluster id, string text of the owner, uint32 CRC-32C
 */
import { crc32c } from '../../protocol/batch';
import type { Disk } from '../disk/disk';
import { DamagedStoreError, NewerFormatError } from '../errors';
import { FieldReader, FieldWriter } from './fields';
import { readSmallFile, replaceSmallFile } from './small-file';

const PATH = 'cluster';
const MAGIC = 0x5543_5950;
const VERSION = 1;

export interface JoinedCluster {
  readonly clusterId: string;
  /** Text for the caller; storage does not read it. */
  readonly note: string;
}

/** The result is null if there is no such file. Errors: NewerFormatError, DamagedStoreError, DiskError. */
export function readJoinedCluster(
  disk: Disk,
  done: (error: Error | null, cluster: JoinedCluster | null) => void,
): void {
  readSmallFile(disk, PATH, (error, bytes) => {
    if (error?.code === 'ENOENT') return done(null, null);
    if (error !== null) return done(error, null);
    const decoded = decodeJoinedCluster(bytes);
    if (decoded instanceof Error) done(decoded, null);
    else done(null, decoded);
  });
}

export function decodeJoinedCluster(bytes: Buffer): JoinedCluster | DamagedStoreError | NewerFormatError {
  const end = bytes.length - 4;
  if (end < 8 || bytes.readUInt32LE(0) !== MAGIC)
    return new DamagedStoreError(PATH, 0, 'it does not have a cluster file header');
  const version = bytes.readUInt32LE(4);
  if (version > VERSION) return new NewerFormatError(PATH, version, VERSION);
  if (crc32c(bytes, 0, end) !== bytes.readUInt32LE(end))
    return new DamagedStoreError(PATH, 0, 'it fails its checksum');
  const fields = new FieldReader(bytes, 8);
  return { clusterId: fields.string(), note: fields.string() };
}

/** Durable when `done` is called. Errors: DiskError. */
export function writeJoinedCluster(
  disk: Disk,
  { clusterId, note }: JoinedCluster,
  done: (error: Error | null) => void,
): void {
  const fields = new FieldWriter();
  fields.uint32(MAGIC);
  fields.uint32(VERSION);
  fields.string(clusterId);
  fields.string(note);
  fields.uint32(crc32c(fields.view()));
  replaceSmallFile(disk, { path: PATH, temporaryPath: `${PATH}.new` }, fields.view(), done);
}

/**
 * The cluster id of a data directory, or '' if it has not joined a cluster yet. A node of a cluster learns the id only
 * after it has written its identity.
 */
export function readClusterId(
  disk: Disk,
  identity: { readonly clusterId: string },
  done: (clusterId: string) => void,
): void {
  if (identity.clusterId !== '') done(identity.clusterId);
  else readJoinedCluster(disk, (_error, joined) => done(joined?.clusterId ?? ''));
}
