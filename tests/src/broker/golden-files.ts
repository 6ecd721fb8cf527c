/** Reads the packed directories in `testdata`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';

export type Files = ReadonlyMap<string, Buffer>;

export function filesOf(path: string): Files {
  const packed: Record<string, string> = JSON.parse(
    gunzipSync(readFileSync(`${path}.json.gz`)).toString(),
  ).files;
  return new Map(Object.entries(packed).map(([file, text]) => [file, Buffer.from(text, 'base64')]));
}

export function unpack(files: Files, directory: string): string {
  for (const [name, bytes] of files) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), bytes);
  }
  return directory;
}
