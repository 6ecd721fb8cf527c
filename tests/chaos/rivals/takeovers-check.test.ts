import { type Commits, takeoverProblems } from './takeovers-check';

const COMMITS: Commits = new Map([
  ['a/0/1', 'committed'],
  ['a/0/2', 'committing'],
  ['a/9/1', 'committing'],
  ['a/10/1', 'committed'],
  ['b/0/1', 'committed'],
]);

/** Each entry is a transaction, followed by the partitions that show it unless all three do. */
const problemsOf = (log: string): string[] =>
  takeoverProblems(
    COMMITS,
    log.split(' ').flatMap((entry, offset) => {
      const [value = '', partitions = '012'] = entry.split(':');
      return [...partitions].map((partition) => ({ partition: Number(partition), offset, key: '', value }));
    }),
  );

test.each(['a/0/1 a/10/1 b/0/1', 'a/0/1 a/0/2 b/0/1 a/9/1 a/10/1'])(
  'a commit without a response may or may not be visible: %s',
  (log) => {
    expect(problemsOf(log)).toEqual([]);
  },
);

test.each([
  ['a/0/1 a/0/2:1 a/10/1 b/0/1', 'a/0/2 is torn: it is visible only in partitions 1'],
  ['a/0/1:001 a/10/1 b/0/1', 'a/0/1 is torn: it is visible only in partitions 0, 0, 1'],
  ['a/0/1:0122 a/10/1 b/0/1', 'a/0/1 is repeated: it is visible in partitions 0, 1, 2, 2'],
  ['a/0/1 a/0/3 a/10/1 b/0/1', 'a/0/3 is visible, but its commit was never requested'],
  ['a/0/1 b/0/1', 'a/10/1 was acknowledged, but is missing'],
  ['a/0/1 a/0/2:01 a/10/1 b/0/1 a/0/2:2', 'a/0/2 follows a/10/1 in partition 2'],
  ['a/0/1:12 a/0/2 a/0/1:0 a/10/1 b/0/1', 'a/0/1 follows a/0/2 in partition 0'],
])('%s: %s', (log, problem) => {
  expect(problemsOf(log)).toEqual([problem]);
});
