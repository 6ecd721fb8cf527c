import fs, { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadCached, loadToKeep } from '../../../../src/cli/start/code-cache';

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-'));
  path = join(directory, 'program.js');
});
afterEach(() => rmSync(directory, { recursive: true }));

test('a program runs from its code cache, until its source changes', () => {
  const source = (value: number): string =>
    `const { basename } = require('node:path');\nmodule.exports = { value: ${value}, name: basename(__filename) };\n`;
  writeFileSync(path, source(1));
  expect(loadCached(path)).toBeNull();
  const program = loadToKeep(path);
  expect(program.exports).toEqual({ value: 1, name: 'program.js' });
  program.keep();
  expect(loadCached(path)).toEqual({ value: 1, name: 'program.js' });
  // The length stays the same, and V8 checks nothing else.
  writeFileSync(path, source(2));
  expect(loadCached(path)).toBeNull();
  expect(existsSync(`${path}.code.new`)).toBe(false);
});

test('a bundle beside the program is loaded once, with or without a cache of its own', () => {
  writeFileSync(path, "exports.load = () => require('./feature.js');");
  writeFileSync(join(directory, 'feature.js'), 'exports.isFromNode = module.id !== undefined;');
  type Program = { readonly load: () => unknown };
  const program = loadToKeep(path);
  program.keep();
  expect((loadCached(path) as Program).load()).toEqual({ isFromNode: true });
  (program.exports as Program).load();
  program.keepBundles();
  const { load } = loadCached(path) as Program;
  expect(load()).toEqual({ isFromNode: false });
  expect(load()).toBe(load());
});

test('errors name the lines of the file', () => {
  writeFileSync(path, '\n\nexports.fail = () => {\n  throw new Error("no");\n};\n');
  loadToKeep(path).keep();
  const { fail } = loadCached(path) as { readonly fail: () => never };
  let stack = '';
  try {
    fail();
  } catch (error) {
    stack = String((error as Error).stack);
  }
  expect(stack).toContain(`${path}:4:9`);
});

test('the buffers of the source and the cache are freed without a collection', () => {
  writeFileSync(path, 'exports.value = 1;');
  loadToKeep(path).keep();
  const reads = jest.spyOn(fs, 'readSync');
  expect(loadCached(path)).toEqual({ value: 1 });
  const sizes = reads.mock.calls.map(([, bytes]) => bytes.buffer.byteLength);
  reads.mockRestore();
  expect(sizes).toEqual([0, 0]);
});
