/** The code that is mutated when no path is named, and the tests that may kill its mutants. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';

export interface Area {
  readonly name: string;
  readonly sources: readonly string[];
  /** Files and folders. Slow tests count; simulators and tests with other programs do not. */
  readonly tests: readonly string[];
}

const folder = (name: string, ...tests: string[]): Area => ({
  name,
  sources: [`src/${name}`],
  tests: [`tests/src/${name}`, ...tests],
});

const OF_ALL_PORTS = ['tests/src/services/permissions.test.ts', 'tests/src/services/admission.test.ts'];

export const AREAS: readonly Area[] = [
  folder('migration/mirror'),
  folder('migration/clone', 'tests/src/migration/mirror'),
  folder('migration/common', 'tests/src/migration/mirror', 'tests/src/migration/clone'),
  folder('migration/kafka-dir'),
  folder('services/registry', 'tests/src/services/in-broker', ...OF_ALL_PORTS),
  folder('services/rest', ...OF_ALL_PORTS),
  folder('services/console/server', ...OF_ALL_PORTS),
  {
    name: 'rollback detection',
    sources: ['src/broker/generations.ts', 'src/base/term-ids.ts', 'src/partition/hosted/rollback-guard.ts'],
    tests: [
      'tests/src/broker/generations.test.ts',
      'tests/src/broker/generations.slow.test.ts',
      'tests/src/partition/hosted/rollback-guard.test.ts',
    ],
  },
];

/** The files at or below the paths whose names end in `suffix`, sorted. */
export function filesOf(paths: readonly string[], suffix: string): string[] {
  const below = (path: string): string[] =>
    statSync(path).isDirectory() ? readdirSync(path).flatMap((name) => below(`${path}/${name}`)) : [path];
  return [...new Set(paths.filter(existsSync).flatMap(below))].filter((file) => file.endsWith(suffix)).sort();
}

/** A path outside the areas gets the tests of its folder. */
export function areaOf(path: string): Area {
  const known = AREAS.find(({ sources }) => sources.some((source) => `${path}/`.startsWith(`${source}/`)));
  const tests = known?.tests ?? [`tests/${statSync(path).isDirectory() ? path : dirname(path)}`];
  return { name: path, sources: [path], tests };
}
