/**
 * Keeps the compiled code of the bundles for the next start, because compiling takes up to half of the startup time.
 * Node's own cache lacks the functions that are compiled when they are first called, never deletes a file,
 * and does not check who owns its folder.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { cachedDataVersionTag } from 'node:v8';
import { Script } from 'node:vm';
import { threadId } from 'node:worker_threads';
import { setFastApiCalls } from '../../base/runtime/v8-internals';
import { privateFolder } from './private-folder';

// Taken at load: a test that embeds the broker may replace them with mocks.
const { closeSync, fstatSync, openSync, readdirSync, readSync, renameSync, statSync, unlinkSync, writeSync } =
  fs;

const DIGEST_SIZE_BYTES = 20;
/** Of all installations and versions of Node together. The largest has about 3 MB. */
export const CACHE_FILES_MAX = 32;

const WRAPPER_START = '(function (exports, require, module, __filename, __dirname) { ';
const WRAPPER_END = '\n});';

/** Reads a file straight between two ASCII texts. Joining strings would copy megabytes once more. */
function read(path: string, before = '', after = ''): Buffer<ArrayBuffer> {
  const fd = openSync(path, 'r');
  try {
    const { size } = fstatSync(fd);
    const length = before.length + size + after.length;
    const bytes = Buffer.from(new ArrayBuffer(length, { maxByteLength: length }));
    bytes.write(before);
    // A read may return fewer bytes than the file has, especially on a network file system.
    for (let at = 0; at < size;) {
      const count = readSync(fd, bytes, before.length + at, size - at, at);
      if (count === 0) throw new Error(`${path} was truncated while it was read`);
      at += count;
    }
    bytes.write(after, before.length + size);
    return bytes;
  } finally {
    closeSync(fd);
  }
}

function maybeRead(path: string): Buffer<ArrayBuffer> | null {
  try {
    return read(path);
  } catch {
    return null;
  }
}

const digestOf = (...parts: readonly (Buffer | string)[]): Buffer =>
  parts.reduce((hash, part) => hash.update(part), createHash('sha1')).digest();

interface Miss {
  readonly name: string;
  readonly sourceDigest: Buffer;
  readonly script: Script;
  /** Identifies V8's flags when the bundle was loaded. */
  readonly tag: number;
}

export class CodeCache {
  readonly #exports = new Map<string, unknown>();
  readonly #misses = new Set<Miss>();

  /**
   * @param privateFolder  Returns a folder to which no other user can write, or null. It is called for each access: a
   *   feature may load after weeks, when the system has deleted the folder and another user has taken its name.
   * @param role  Processes that run different parts of a bundle have separate caches.
   */
  constructor(
    private readonly privateFolder: () => string | null,
    private readonly role: string,
  ) {}

  get hasMisses(): boolean {
    return this.#misses.size > 0;
  }

  /** Like `require`, for a CommonJS bundle and the bundles that it loads from its own folder or the parent. */
  load(path: string): unknown {
    if (!this.#exports.has(path)) this.#exports.set(path, this.#run(path, this.#compile(path)));
    return this.#exports.get(path);
  }

  /**
   * Writes what has been compiled of the bundles that had no cache. V8 accepts a cache only under the flags with which
   * it was written, so this skips the bundles that were loaded under other flags than the current ones.
   */
  save(): void {
    for (const miss of this.#misses) {
      if (miss.tag !== cachedDataVersionTag()) continue;
      this.#misses.delete(miss);
      try {
        const folder = this.privateFolder();
        if (folder === null) continue;
        this.#write(folder, miss);
        this.#deleteOldest(folder);
      } catch {
        // On a full or read-only disk, the next start is only slower.
      }
    }
  }

  #compile(path: string): Script {
    const tag = cachedDataVersionTag();
    // The tag covers V8's version, but not Node's patches to it.
    const key = digestOf(`${process.version} ${process.arch} ${tag} ${this.role} ${path}`);
    const name = `${key.toString('hex')}.code`;
    const source = read(path, WRAPPER_START, WRAPPER_END);
    const folder = this.privateFolder();
    const cache = folder === null ? null : maybeRead(join(folder, name));
    const sourceDigest = digestOf(source);
    const code = cache?.subarray(DIGEST_SIZE_BYTES);
    // V8 compares only the length of the source, and crashes on damaged code.
    const isValid =
      code !== undefined && digestOf(sourceDigest, code).equals(cache!.subarray(0, DIGEST_SIZE_BYTES));
    const script = new Script(source.toString(), { filename: path, cachedData: isValid ? code : undefined });
    if (script.cachedDataRejected !== false) this.#misses.add({ name, sourceDigest, script, tag });
    // These megabytes would stay until the first full collection, which an idle broker may not have for hours.
    for (const bytes of [cache, source]) bytes?.buffer.resize(0);
    return script;
  }

  #run(path: string, script: Script): unknown {
    const own = createRequire(path);
    const load = (id: string): unknown =>
      /^\.\.?\/[\w-]+\.js$/.test(id) ? this.load(own.resolve(id)) : own(id);
    const program = { exports: {} };
    const main = script.runInThisContext() as (...args: readonly unknown[]) => void;
    main.call(program.exports, program.exports, Object.assign(load, own), program, path, dirname(path));
    return program.exports;
  }

  #write(folder: string, { name, script, sourceDigest }: Miss): void {
    const temporaryPath = join(folder, `${process.pid}-${threadId}.code`);
    const fd = openSync(temporaryPath, 'w', 0o600);
    try {
      const code = script.createCachedData();
      // After a short write the digest differs, and the next start replaces the file.
      for (const part of [digestOf(sourceDigest, code), code]) writeSync(fd, part);
      renameSync(temporaryPath, join(folder, name));
    } catch (error) {
      unlinkSync(temporaryPath);
      throw error;
    } finally {
      closeSync(fd);
    }
  }

  #deleteOldest(folder: string): void {
    const files = readdirSync(folder)
      .filter((name) => name.endsWith('.code'))
      .map((name) => ({ name, writtenMs: statSync(join(folder, name)).mtimeMs }))
      .sort((one, other) => other.writtenMs - one.writtenMs);
    for (const { name } of files.slice(CACHE_FILES_MAX)) unlinkSync(join(folder, name));
  }
}

/**
 * Node applies source maps only to the files that it loads itself, Bun and Deno lack V8's cache, and the executable
 * contains its own.
 */
export const supportsCodeCache = (): boolean =>
  !(
    process.env.NODE_DISABLE_COMPILE_CACHE ||
    process.sourceMapsEnabled ||
    process.versions.bun ||
    process.versions.deno ||
    __filename === process.execPath
  );

/** For a process that has turned off the fast API calls after loading its first bundle, and changes no other flag. */
export function saveAllCode(cache: CodeCache): void {
  cache.save();
  if (!cache.hasMisses) return;
  setFastApiCalls(true);
  cache.save();
  setFastApiCalls(false);
}

export const openCodeCache = (role: string): CodeCache => new CodeCache(() => privateFolder(tmpdir()), role);
