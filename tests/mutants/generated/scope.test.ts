import { folderOf, scopeOfDiff, testsFor, testsNear } from './scope';

const diffOf = (from: string, to: string, ...hunks: readonly string[]): string =>
  [`diff --git ${from} ${to}`, `--- ${from}`, `+++ ${to}`, ...hunks, ''].join('\n');

test('the scope has the added and changed lines of every source file that jest can run', () => {
  const diff = [
    diffOf('/dev/null', 'src/new/file.ts', '@@ -0,0 +1,2 @@'),
    diffOf('raft/old.ts', 'raft/renamed.ts', '@@ -3 +4 @@ class A {', '@@ -9,2 +9,0 @@', '@@ -20,0 +30,2 @@'),
    diffOf('raft/deleted.ts', '/dev/null', '@@ -1,5 +0,0 @@'),
    diffOf('raft/shorter.ts', 'raft/shorter.ts', '@@ -1,5 +0,0 @@'),
    diffOf('/dev/null', 'src/services/console/page/api.ts', '@@ -0,0 +1 @@'),
    diffOf('/dev/null', 'src/style.css', '@@ -0,0 +1 @@'),
  ];
  expect([...scopeOfDiff(diff.join(''))]).toEqual([
    ['src/new/file.ts', new Set([1, 2])],
    ['raft/renamed.ts', new Set([4, 30, 31])],
  ]);
});

test.each(['raft/log.ts', 'raft/new/folder/file.ts'])('%s gets the tests of the nearest folder', (file) => {
  expect(testsNear(file)).toContain('tests/raft/quorum.test.ts');
  expect(testsNear(file).filter((path) => !path.startsWith('tests/raft/'))).toEqual([]);
});

test('the tests of the same name run first, and the slow ones last', () => {
  const file = 'src/server/turn-budget.ts';
  const [named, quick, slow] = testsFor(file);
  expect(named).toContain('tests/src/server/turn-budget.slow.test.ts');
  expect(quick).toContain('tests/src/server/shared-memory.test.ts');
  expect(quick!.filter((test) => test.includes('.slow.'))).toEqual([]);
  expect([...named!, ...quick!, ...slow!].sort()).toEqual(testsNear(file));
});

test.each([
  ['storage/log/log.ts', 'storage'],
  ['src/main.ts', 'src'],
  ['src/partition/raft/member.ts', 'src/partition'],
  ['src/migration/backup/cut.ts', 'src/migration/backup'],
])('%s is counted under %s', (file, folder) => {
  expect(folderOf(file)).toBe(folder);
});
