/** The code that is mutated, and the tests that may kill its mutants. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';

const SOURCE_FOLDERS = ['src', 'protocol', 'storage', 'raft'];
/** Jest runs neither the console's page nor the scripts that build the test kits. */
const OUTSIDE_JEST = /^src\/(services\/console\/page|testkits)\/|\.d\.ts$/;

/** The source files to mutate, each with its lines; null stands for all lines. */
export type Scope = ReadonlyMap<string, ReadonlySet<number> | null>;

/** The files at or below the paths whose names end in `suffix`, sorted. */
export function filesOf(paths: readonly string[], suffix: string): string[] {
  const below = (path: string): string[] =>
    statSync(path).isDirectory() ? readdirSync(path).flatMap((name) => below(`${path}/${name}`)) : [path];
  return [...new Set(paths.flatMap(below))].filter((file) => file.endsWith(suffix)).sort();
}

export const wholeFiles = (paths: readonly string[]): Scope =>
  new Map(filesOf(paths, '.ts').map((file) => [file, null]));

/** The lines that a diff without context adds or changes. */
export function scopeOfDiff(diff: string): Scope {
  const scope = new Map<string, Set<number>>();
  for (const part of diff.split(/^diff --git /m)) {
    const file = /^\+\+\+ (.+\.ts)$/m.exec(part)?.[1];
    if (file === undefined || OUTSIDE_JEST.test(file)) continue;
    const lines = [...part.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)].flatMap(([, first, count = 1]) =>
      Array.from({ length: Number(count) }, (_, at) => Number(first) + at),
    );
    if (lines.length > 0) scope.set(file, new Set(lines));
  }
  return scope;
}

/** What has changed between a commit and the working tree, below `paths` or in all of the source. Untracked files count. */
export function changedSince(commit: string, paths: readonly string[], cwd = '.'): Scope {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', [...args, '--', ...(paths.length > 0 ? paths : SOURCE_FOLDERS)], {
      cwd,
      encoding: 'utf8',
      maxBuffer: 1 << 30,
    });
  const format = ['--unified=0', '--no-prefix', '--no-color', '--no-ext-diff', '--find-renames', '-l0'];
  const untracked = git('ls-files', '--others', '--exclude-standard')
    .split('\n')
    .filter((file) => file.endsWith('.ts') && !OUTSIDE_JEST.test(file));
  return new Map([
    ...scopeOfDiff(git('diff', ...format, commit)),
    ...untracked.map((file) => [file, null] as const),
  ]);
}

/** The tests in the folder that mirrors a file's own, or else in the nearest one above. Slow tests count. */
export function testsNear(file: string): string[] {
  const folder = dirname(file);
  if (!existsSync(`tests/${folder}`)) return testsNear(folder);
  const own = filesOf([`tests/${folder}`], '.test.ts').filter((test) => dirname(test) === `tests/${folder}`);
  return own.length > 0 ? own : testsNear(folder);
}

/**
 * The groups of tests that run against a mutant, until one kills it: those of the file's name, the other quick ones near it, and
 * the slow ones. Measuring the coverage of all tests would take hours.
 */
export function testsFor(file: string): string[][] {
  const rankOf = (test: string): number => {
    if (basename(test).startsWith(basename(file, '.ts'))) return 0;
    return test.endsWith('.slow.test.ts') ? 2 : 1;
  };
  return [0, 1, 2].map((rank) => testsNear(file).filter((test) => rankOf(test) === rank));
}

/** The folder under which a file's mutants are counted. */
export const folderOf = (file: string): string =>
  /^(src\/)?((services|migration)\/)?[^/]+/.exec(dirname(file))![0];
