/**
 * A small optional file with a JSON value.
 *
 *   uint32 magic, uint32 format version, JSON text, uint32 CRC-32C
 */
import { crc32c } from '../../protocol/batch';
import type { Disk, Done } from '../disk/disk';
import { readSmallFile, replaceSmallFile } from './small-file';

export interface JsonFile {
  readonly path: string;
  readonly magic: number;
  readonly version: number;
}

/** The value is null if the file is missing, damaged or of another version. */
export function readJsonFile<Value>(disk: Disk, file: JsonFile, done: (value: Value | null) => void): void {
  readSmallFile(disk, file.path, (error, bytes) => {
    const end = bytes.length - 4;
    const isReadable =
      error === null &&
      end > 8 &&
      bytes.readUInt32LE(0) === file.magic &&
      bytes.readUInt32LE(4) === file.version &&
      crc32c(bytes, 0, end) === bytes.readUInt32LE(end);
    done(isReadable ? JSON.parse(bytes.toString('utf8', 8, end)) : null);
  });
}

/** The file is durable when `done` is called. */
export function writeJsonFile(
  disk: Disk,
  { magic, path, version }: JsonFile,
  value: object,
  done: Done,
): void {
  const bytes = Buffer.concat([Buffer.alloc(8), Buffer.from(JSON.stringify(value)), Buffer.alloc(4)]);
  const end = bytes.length - 4;
  bytes.writeUInt32LE(magic, 0);
  bytes.writeUInt32LE(version, 4);
  bytes.writeUInt32LE(crc32c(bytes, 0, end), end);
  replaceSmallFile(disk, { path, temporaryPath: `${path}.new` }, bytes, done);
}
