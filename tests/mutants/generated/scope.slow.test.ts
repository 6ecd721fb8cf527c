import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { changedSince } from './scope';

test('the scope has the changed lines of tracked files, and all lines of untracked ones', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'pyralog-scope-'));
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { cwd, encoding: 'utf8' }).trim();
  try {
    git('init', '--quiet');
    mkdirSync(join(cwd, 'src'));
    writeFileSync(join(cwd, 'src/old.ts'), 'one\n');
    git('add', '.');
    const tree = git('write-tree');
    for (const name of ['old.ts', 'new.ts', 'new.css']) writeFileSync(join(cwd, 'src', name), 'one\ntwo\n');
    expect([...changedSince(tree, [], cwd)]).toEqual([
      ['src/old.ts', new Set([2])],
      ['src/new.ts', null],
    ]);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
});
