import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureBuilt } from './fresh-build.cjs';

/** The build of a tiny project, which counts its runs and rejects a file that is not JSON. */
const BUILD = `import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { stampOf } from './stamp.cjs';
const at = (path) => fileURLToPath(new URL('../../' + path, import.meta.url));
const stamp = stampOf(at(''));
fs.appendFileSync(at('runs'), '.');
fs.writeFileSync(at('dist/main.js'), String(JSON.parse(fs.readFileSync(at('src/deep/main.ts')))));
stamp.write();`;

let root: string;
const write = (path: string, text: string): void => writeFileSync(join(root, path), text);
function buildCount(): number {
  ensureBuilt(root);
  return readFileSync(join(root, 'runs')).length;
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'pyralog-')));
  for (const folder of ['src/deep', 'protocol', 'storage', 'raft', 'docker/build', 'dist'])
    mkdirSync(join(root, folder), { recursive: true });
  write('package.json', '{ "files": ["dist/main.js"] }');
  write('docker/build/build.mjs', BUILD);
  copyFileSync('docker/build/stamp.cjs', join(root, 'docker/build/stamp.cjs'));
  write('src/deep/main.ts', '1');
  write('raft/old.ts', '');
  ensureBuilt(root);
});
afterEach(() => rmSync(root, { recursive: true }));

test.each<[string, () => void]>([
  ['an edit of the same length', () => write('src/deep/main.ts', '2')],
  ['a new source file', () => write('storage/new.ts', '')],
  ['a deleted source file', () => rmSync(join(root, 'raft/old.ts'))],
  ['an overwritten bundle', () => write('dist/main.js', 'other')],
  ['a deleted bundle', () => rmSync(join(root, 'dist/main.js'))],
])('%s causes exactly one build', (_, change) => {
  expect(buildCount()).toBe(1);
  change();
  expect([buildCount(), buildCount()]).toEqual([2, 2]);
});

test('a failed build fails again, instead of leaving the old bundles in use', () => {
  write('src/deep/main.ts', '{');
  expect(buildCount).toThrow('SyntaxError');
  expect(buildCount).toThrow('SyntaxError');
});
