import fs, {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import v8 from 'node:v8';
import { CACHE_FILES_MAX, CodeCache } from '../../../../src/cli/start/code-cache';

let directory: string;
let folder: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-'));
  [path, folder] = [join(directory, 'program.js'), join(directory, 'cache')];
  mkdirSync(folder);
  writeFileSync(path, 'exports.value = 1;');
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Loads the module again, so that it takes the spies on `fs`. */
function spiedCache(): CodeCache {
  jest.resetModules();
  const loaded: { CodeCache: typeof CodeCache } = require('../../../../src/cli/start/code-cache');
  return new loaded.CodeCache(() => folder, 'broker');
}

function start(role = 'broker'): [exports: unknown, outcome: 'hit' | 'miss'] {
  const cache = new CodeCache(() => folder, role);
  const exports = cache.load(path);
  const outcome = cache.hasMisses ? 'miss' : 'hit';
  cache.save();
  expect(cache.hasMisses).toBe(false);
  return [exports, outcome];
}

test('a program runs from its code cache, until its source changes', () => {
  // The length stays the same, and V8 checks nothing else.
  for (const value of [1, 2]) {
    writeFileSync(path, `module.exports = [${value}, require('node:path').basename(__filename)];`);
    for (const outcome of ['miss', 'hit']) expect(start()).toEqual([[value, 'program.js'], outcome]);
  }
  expect(readdirSync(folder)).toHaveLength(1);
});

test('a cache that is cut or damaged anywhere is replaced', () => {
  start();
  const file = join(folder, readdirSync(folder)[0]!);
  const whole = readFileSync(file);
  for (let at = 0; at < whole.length; at += 17) {
    for (const damaged of [whole.subarray(0, at), whole.with(at, whole[at]! ^ 1)]) {
      writeFileSync(file, damaged);
      expect(start()).toEqual([{ value: 1 }, 'miss']);
    }
  }
  expect(start()[1]).toBe('hit');
});

test('a cache that cannot be written is harmless, and leaves no file', () => {
  start();
  const names = readdirSync(folder);
  rmSync(join(folder, names[0]!));
  mkdirSync(join(folder, names[0]!));
  expect(start()).toEqual([{ value: 1 }, 'miss']);
  expect(readdirSync(folder)).toEqual(names);
  rmSync(folder, { recursive: true });
  expect(start()).toEqual([{ value: 1 }, 'miss']);
});

test('the oldest files are deleted', () => {
  for (let at = 0; at < CACHE_FILES_MAX; at++) {
    writeFileSync(join(folder, `${at}.code`), '');
    utimesSync(join(folder, `${at}.code`), at, at);
  }
  start();
  expect(readdirSync(folder)).toHaveLength(CACHE_FILES_MAX);
  expect(readdirSync(folder)).not.toContain('0.code');
});

test('a bundle beside the program is loaded once, and has a cache of its own', () => {
  writeFileSync(path, "module.exports = require('./feature.js') === require('./feature.js');");
  writeFileSync(join(directory, 'feature.js'), '');
  for (const outcome of ['miss', 'hit']) expect(start()).toEqual([true, outcome]);
  expect(readdirSync(folder)).toHaveLength(2);
});

test('a folder that is no longer private is neither read nor written', () => {
  writeFileSync(path, "module.exports = () => require('./feature.js');");
  writeFileSync(join(directory, 'feature.js'), '');
  let isPrivate = true;
  const open = (): CodeCache => new CodeCache(() => (isPrivate ? folder : null), 'broker');
  const [first, second] = [open(), open()];
  (first.load(path) as () => void)();
  first.save();
  const loadFeature = second.load(path) as () => void;
  expect(second.hasMisses).toBe(false);
  isPrivate = false;
  loadFeature();
  expect(second.hasMisses).toBe(true);
  for (const name of readdirSync(folder)) rmSync(join(folder, name));
  second.save();
  expect(readdirSync(folder)).toEqual([]);
});

test('each role has its own cache', () => {
  expect(['registry', 'broker', 'registry'].map((role) => start(role)[1])).toEqual(['miss', 'miss', 'hit']);
});

test('errors name the lines of the file', () => {
  writeFileSync(path, '\n\nmodule.exports =\n  new Error().stack;\n');
  start();
  expect(start()).toEqual([expect.stringContaining(`${path}:4:3`), 'hit']);
});

test('the buffers of the source and the cache are freed without a collection', () => {
  start();
  const reads = jest.spyOn(fs, 'readSync');
  const cache = spiedCache();
  reads.mockClear();
  expect(cache.load(path)).toEqual({ value: 1 });
  const sizes = reads.mock.calls.map(([, bytes]) => bytes.buffer.byteLength);
  reads.mockRestore();
  expect(sizes).toEqual([0, 0]);
});

test('code is saved only under the flags with which it was loaded', () => {
  const cache = new CodeCache(() => folder, 'broker');
  cache.load(path);
  const tag = jest.spyOn(v8, 'cachedDataVersionTag').mockReturnValue(-1);
  cache.save();
  tag.mockRestore();
  expect([cache.hasMisses, readdirSync(folder)]).toEqual([true, []]);
});

test('other files in the folder are neither counted nor deleted', () => {
  for (let at = 0; at < CACHE_FILES_MAX; at++) writeFileSync(join(folder, `${at}.txt`), '');
  start();
  expect(readdirSync(folder)).toHaveLength(CACHE_FILES_MAX + 1);
});

test('saving closes its file', () => {
  const open = jest.spyOn(fs, 'openSync');
  const cache = spiedCache();
  cache.load(path);
  open.mockClear();
  cache.save();
  const fd = open.mock.results[0]!.value;
  open.mockRestore();
  expect(() => fs.fstatSync(fd)).toThrow('EBADF');
});
