import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { defaultDirectory, misreadDirectory } from '../../../src/data-dir/default-directory';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'default-directory-'));
});
afterEach(() => rmSync(root, { recursive: true }));

test.each([
  [[], 'own'],
  [['tmp/unrelated'], 'own'],
  [['tmp/identity'], 'tmp'],
  [['tmp/identity', 'own/identity'], 'tmp'],
  [['tmp/meta.properties'], 'tmp'],
  [['tmp/__cluster_metadata-1/pyralog/identity', 'own/identity'], 'tmp'],
  [['tmp/meta.properties', 'own/identity'], 'own'],
])('with the files %j, a file without log.dirs uses %s', (files, expected) => {
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), '');
  }
  expect(defaultDirectory(join(root, 'own'), join(root, 'tmp'))).toBe(join(root, expected));
});

test.each([
  ['"/data"', 'quotes'],
  ["'/data'", 'quotes'],
  ['“/data”', 'quotes'],
  ['"/a","/b"', 'quotes'],
  ['/data # the volume, mounted', 'comment'],
  ['"/data"\t#volume', 'comment'],
  ['/data // the volume', 'comment'],
  ["/srv/o'neil/my data#1", undefined],
  ['//server/share', undefined],
])('log.dirs=%s is refused for its %s', (value, cause) => {
  expect(misreadDirectory('log.dirs', value)?.match(/: the (\w+) would/)?.[1]).toBe(cause);
});

test('a directory that exists keeps its odd name', () => {
  mkdirSync(join(root, 'data # old'));
  expect(misreadDirectory('log.dirs', join(root, 'data # old'))).toBeNull();
});
