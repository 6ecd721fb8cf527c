/**
 * The identity file names the cluster and node of this directory and its format. It is written once, before
 * any log. A directory with a journal but without this file is refused, so that it is not taken for an empty
 * one.
 *
 *   uint32 magic "PYID", uint32 format version, string cluster id, int32 node id, string incarnation, uint32 CRC-32C
 */
import { crc32c } from '../../protocol/batch';
import { DamagedStoreError, NewerFormatError } from '../errors';
import type { StoreIdentity } from '../types';
import { FieldReader, FieldWriter } from './fields';

export const IDENTITY_PATH = 'identity';
export const IDENTITY_NEW_PATH = 'identity.new';
/** Version of the layout of the directory: which files there are, and their names. */
export const FORMAT_VERSION = 1;
const MAGIC = 0x4449_5950;

export function encodeIdentity(identity: StoreIdentity): Buffer {
  const fields = new FieldWriter();
  fields.uint32(MAGIC);
  fields.uint32(FORMAT_VERSION);
  fields.string(identity.clusterId);
  fields.int32(identity.nodeId);
  fields.string(identity.incarnation);
  fields.uint32(crc32c(fields.view()));
  return fields.view();
}

/** Throws NewerFormatError or DamagedStoreError. */
export function decodeIdentity(bytes: Buffer): StoreIdentity {
  if (bytes.length < 12 || bytes.readUInt32LE(0) !== MAGIC) {
    throw new DamagedStoreError(IDENTITY_PATH, 0, 'it does not have an identity file header');
  }
  const version = bytes.readUInt32LE(4);
  if (version > FORMAT_VERSION) throw new NewerFormatError(IDENTITY_PATH, version, FORMAT_VERSION);
  const end = bytes.length - 4;
  if (crc32c(bytes, 0, end) !== bytes.readUInt32LE(end)) {
    throw new DamagedStoreError(IDENTITY_PATH, 0, 'it fails its checksum');
  }
  const fields = new FieldReader(bytes, 8);
  return { clusterId: fields.string(), nodeId: fields.int32(), incarnation: fields.string() };
}

/**
 * Each header of a journal write in the journal has this number. Clients do not know it and cannot forge a
 * header.
 */
export const saltOf = (identity: StoreIdentity): number =>
  crc32c(Buffer.from(`${identity.clusterId}/${identity.nodeId}/${identity.incarnation}`));
