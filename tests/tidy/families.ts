/** Rules about whole files: numbered families, tests beside their code, unused files. */
import { libraries, moduleOf } from './layers';
import type { Problem, Source } from './source';

const problem = (path: string, words: string): Problem => ({ path, line: 1, words });

/** Each handler has a schema and a test with the same number and name, and each number has one name. */
export function checkNumberedFamilies(sources: ReadonlyMap<string, Source>): readonly Problem[] {
  const problems: Problem[] = [];
  const names = new Map<string, string>();
  for (const [path, source] of sources) {
    const found = /^(src\/handlers|protocol\/messages)\/((\d+)-[a-z0-9-]+)\.ts$/.exec(path);
    if (found === null) continue;
    const [, folder, name, number] = found as unknown as [string, string, string, string];
    const known = names.get(number) ?? name;
    names.set(number, known);
    if (known !== name) problems.push(problem(path, `key ${number} is already named ${known}`));

    if (folder === 'protocol/messages') {
      if (!/^\d\d+$/.test(number)) problems.push(problem(path, 'write the key with two digits'));
      const keys = [...source.code.matchAll(/\bapiKey: (\d+)/g)].map((match) => Number(match[1]));
      if (keys.length === 0 || keys.some((key) => key !== Number(number))) {
        problems.push(
          problem(path, `declares api keys ${keys.join(', ') || 'none'}, the name says ${Number(number)}`),
        );
      }
      continue;
    }
    if (!sources.has(`protocol/messages/${name}.ts`)) {
      problems.push(problem(path, `a handler implies protocol/messages/${name}.ts`));
    }
    if (!sources.has(`tests/src/handlers/${name}.test.ts`)) {
      problems.push(problem(path, `a handler implies tests/src/handlers/${name}.test.ts`));
    }
  }
  return problems;
}

/**
 * A handler begins with a comment about the API that it serves;
 * docs/reference/protocol-support.md is generated from it.
 */
export function checkHandlerHeader(source: Source): readonly Problem[] {
  if (!/^src\/handlers\/\d+-/.test(source.path)) return [];
  const header = handlerHeader(source);
  if (header === null)
    return [problem(source.path, 'a handler carries a comment `Name: v0-12.` (docs/internals/style.md)')];
  return [];
}

/** Parses `Produce: v3-13.` and the sentences after it, from the comment of the handler. */
export function handlerHeader(
  source: Source,
): { name: string; low: number; high: number; words: string } | null {
  for (const { text } of source.comments) {
    if (!text.startsWith('/**')) continue;
    const plain = text
      .replace(/^\/\*\*|\*\/$/g, '')
      .split('\n')
      .map((line) => line.replace(/^\s*\* ?/, '').trim())
      .join('\n')
      .trim();
    const found = /^([A-Z]\w+)(?: \(key \d+\))?: v(\d+)(?:-(\d+))?\b[.:,;]?\s*([\s\S]*)$/.exec(plain);
    if (found === null) continue;
    const [, name, low, high, message] = found as unknown as [
      string,
      string,
      string,
      string | undefined,
      string,
    ];
    return { name, low: Number(low), high: Number(high ?? low), words: message.trim() };
  }
  return null;
}

/** Tested in a separate process or in a browser, so no test imports them. */
const processModules: readonly string[] = ['main', 'index', 'cli/start', 'services/console/page'];

/** Modules that are tested together with another one, and the folder of those tests. */
const alsoTestedIn: Readonly<Record<string, string>> = {
  'migration/clone': 'tests/src/migration/',
  'migration/common': 'tests/src/migration/',
  'services/admin': 'tests/src/http/',
};

/** A test in the folder of a module must reach at least one file of that module. */
export function checkTestsReachTheirModule(sources: ReadonlyMap<string, Source>): readonly Problem[] {
  const problems: Problem[] = [];
  for (const path of sources.keys()) {
    if (!/^tests\/(?:protocol|storage|raft|src)\/.*\.test\.ts$/.test(path)) continue;
    const module = moduleOf(path.replace(/^tests\//, '').replace(/(?:\.slow)?\.test\.ts$/, '.ts')) ?? '';
    const isOfModule = (file: string): boolean => {
      const other = moduleOf(file);
      return (
        other !== null &&
        (other === module ||
          (module === 'services' && other.startsWith('services/')) ||
          module.startsWith(`${other}-`) ||
          module.startsWith(`${other}.`))
      );
    };
    const found = reachable(sources, [path], isOfModule);
    if (!processModules.includes(module) && ![...found].some(isOfModule))
      problems.push(problem(path, `reaches nothing of ${module}`));
  }
  return problems;
}

/**
 * A file with a function or a class must be reached by a test of its own module, directly or through imports.
 */
export function checkReachedByTests(sources: ReadonlyMap<string, Source>): readonly Problem[] {
  const reachedByModule = new Map<string, ReadonlySet<string>>();
  const reached = (module: string): ReadonlySet<string> => {
    const known = reachedByModule.get(module);
    if (known !== undefined) return known;
    const folder = libraries.includes(module) ? `tests/${module}/` : `tests/src/${module}`;
    const tests = [...sources.keys()].filter(
      (path) =>
        (path.startsWith(folder) || path.startsWith(alsoTestedIn[module] ?? folder)) && path.endsWith('.ts'),
    );
    const found = reachable(sources, tests);
    reachedByModule.set(module, found);
    return found;
  };
  const problems: Problem[] = [];
  for (const [path, source] of sources) {
    const module = moduleOf(path);
    if (module === null || processModules.includes(module) || !/\bfunction\b|\bclass\b|=>/.test(source.code))
      continue;
    if (!reached(module).has(path)) problems.push(problem(path, `no test of ${module} reaches it`));
  }
  return problems;
}

/** Files that no entry point uses. `entries` are paths; every test is an entry too. */
export function checkDeadFiles(
  sources: ReadonlyMap<string, Source>,
  entries: readonly string[],
): readonly Problem[] {
  // The build puts globals.ts into each bundle.
  const product = reachable(sources, [
    'src/main.ts',
    'src/index.ts',
    'src/embedded.ts',
    'src/host/node/globals.ts',
    'src/launch/key-store-thread.ts',
    'src/services/console/page/main.tsx',
  ]);
  const tests = [...sources.keys()].filter((path) => path.endsWith('.test.ts'));
  const rest = reachable(sources, [...tests, ...entries]);
  const problems: Problem[] = [];
  for (const path of sources.keys()) {
    const isProduct = moduleOf(path) !== null;
    if (isProduct && !product.has(path))
      problems.push(problem(path, 'nothing that starts at src/main.ts or src/embedded.ts imports it'));
    if (!isProduct && !rest.has(path)) problems.push(problem(path, 'no test and no script imports it'));
  }
  return problems;
}

/** @param isGoal  The search ends at the first file for which it is true. */
function reachable(
  sources: ReadonlyMap<string, Source>,
  from: readonly string[],
  isGoal?: (path: string) => boolean,
): ReadonlySet<string> {
  const found = new Set<string>();
  const open = from.filter((path) => sources.has(path));
  for (const path of open) {
    if (found.has(path)) continue;
    found.add(path);
    if (isGoal?.(path)) break;
    for (const { target } of sources.get(path)!.imports) {
      const file = target === null ? undefined : resolveTarget(sources, target);
      if (file !== undefined) open.push(file);
    }
  }
  return found;
}

function resolveTarget(sources: ReadonlyMap<string, Source>, target: string): string | undefined {
  return [`${target}.ts`, `${target}.tsx`, `${target}/index.ts`, target].find((path) => sources.has(path));
}
