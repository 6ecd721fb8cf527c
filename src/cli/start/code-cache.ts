/**
 * Node 22.1 and later cache compiled code between runs. For Node 20 the build writes a code cache next to the
 * broker's bundle and the registry's, because compiling them takes a quarter of the startup time.
 */
/// <reference lib="es2024.arraybuffer" />
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';

const KEY_SIZE_BYTES = 20;

const WRAPPER_START = '(function (exports, require, module, __filename, __dirname) { ';
const WRAPPER_END = '\n});';

const cachePath = (path: string): string => `${path}.code`;

/** Reads a file straight between two ASCII texts. Joining strings would copy megabytes once more. */
function read(path: string, before = '', after = ''): Buffer<ArrayBuffer> {
  const fd = openSync(path, 'r');
  try {
    const { size } = fstatSync(fd);
    const length = before.length + size + after.length;
    const bytes = Buffer.from(new ArrayBuffer(length, { maxByteLength: length }));
    bytes.write(before);
    readSync(fd, bytes, before.length, size, 0);
    bytes.write(after, before.length + size);
    return bytes;
  } finally {
    closeSync(fd);
  }
}

const readWrapped = (path: string): Buffer<ArrayBuffer> => read(path, WRAPPER_START, WRAPPER_END);

/** V8 checks its version, but not Node's patches to it, and only the length of the source. */
const keyOf = (source: Buffer): Buffer =>
  createHash('sha1').update(`${process.versions.v8} ${process.arch} `).update(source).digest();

export interface LoadedProgram {
  readonly exports: unknown;
  /** Saves the code compiled so far for later starts. */
  keep(): void;
  /** The same for the bundles that the program has loaded from its own folder. */
  keepBundles(): void;
}

/** The exports of a CommonJS file, or null if it has no code cache that this process can use. */
export function loadCached(path: string): unknown {
  let cache: Buffer<ArrayBuffer>;
  let source: Buffer<ArrayBuffer>;
  try {
    cache = read(cachePath(path));
    source = readWrapped(path);
  } catch {
    return null;
  }
  // If the V8 flags differ from those of the build, V8 compiles the source instead.
  const script = keyOf(source).equals(cache.subarray(0, KEY_SIZE_BYTES))
    ? new Script(source.toString(), { filename: path, cachedData: cache.subarray(KEY_SIZE_BYTES) })
    : null;
  // These megabytes would stay until the first full collection, which an idle broker may not have for hours.
  for (const { buffer } of [cache, source]) buffer.resize(0);
  return script === null ? null : run(path, script, loadCached);
}

export function loadToKeep(path: string): LoadedProgram {
  const bundles: LoadedProgram[] = [];
  const loadBundle = (file: string): unknown => bundles[bundles.push(loadToKeep(file)) - 1]!.exports;
  const source = readWrapped(path);
  const script = new Script(source.toString(), { filename: path });
  return {
    exports: run(path, script, loadBundle),
    keep() {
      const temporaryPath = `${cachePath(path)}.${process.pid}.tmp`;
      writeFileSync(temporaryPath, Buffer.concat([keyOf(source), script.createCachedData()]));
      renameSync(temporaryPath, cachePath(path));
    },
    keepBundles() {
      for (const bundle of bundles) bundle.keep();
    },
  };
}

/** Like `require`, but tries `loadBundle` first for a file beside `path`. */
function requireOf(path: string, loadBundle: (path: string) => unknown): NodeJS.Require {
  const own = createRequire(path);
  const loaded = new Map<string, unknown>();
  const load = (id: string): unknown => {
    if (!/^\.\/[\w-]+\.js$/.test(id)) return own(id);
    if (!loaded.has(id)) loaded.set(id, loadBundle(join(dirname(path), id)) ?? own(id));
    return loaded.get(id);
  };
  return Object.assign(load, own);
}

function run(path: string, script: Script, loadBundle: (path: string) => unknown): unknown {
  const program = { exports: {} };
  const main = script.runInThisContext() as (...args: readonly unknown[]) => void;
  main.call(program.exports, program.exports, requireOf(path, loadBundle), program, path, dirname(path));
  return program.exports;
}
