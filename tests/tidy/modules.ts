/**
 * Rules about folders: arrows inside a module run one way, nothing imports itself through others.
 */
import { dirname } from 'node:path/posix';
import { layers, libraries } from './layers';
import type { Problem, Source } from './source';

/** The folder of a file. Files that lie in `src/` itself are modules of their own, and so are the entry points. */
export function folderOf(path: string): string {
  const folder = dirname(path);
  return folder === 'src' || isEntryPoint(path) ? path : folder;
}

const isEntryPoint = (path: string): boolean =>
  libraries.some((entryPoint) => path === `${entryPoint}/index.ts`);

/** Inside a module of several folders, a file imports from its own folder and from those below it. */
export function checkFolderOrder(source: Source): readonly Problem[] {
  const own = layerOf(source.path);
  if (own === null || isEntryPoint(source.path)) return [];
  const problems: Problem[] = [];
  const report = (line: number, words: string) => problems.push({ path: source.path, line, words });
  if (own.level === -1) report(1, `the folder ${own.name} has no place in the layers of ${own.module}`);
  for (const { target, line } of source.imports) {
    const other = target === null ? null : layerOf(`${target}.ts`);
    if (other === null || other.module !== own.module || other.level <= own.level) continue;
    report(line, `${own.name} is below ${other.name} and may not import from it`);
  }
  return problems;
}

function layerOf(path: string): { module: string; name: string; level: number } | null {
  const module = Object.keys(layers).find((each) => path.startsWith(`${each}/`));
  if (module === undefined) return null;
  const folder = dirname(path).slice(module.length + 1);
  const name = folder === '' ? '.' : folder;
  return { module, name: `${module}/${folder}`, level: layers[module]!.indexOf(name) };
}

/** Files, and then folders, that import each other through however many others. Types count. */
export function checkCircles(sources: ReadonlyMap<string, Source>): readonly Problem[] {
  const files = new Map<string, Set<string>>();
  const folders = new Map<string, Set<string>>();
  for (const [path, { imports }] of sources) {
    const folder = folderOf(path);
    const fromFile = new Set<string>();
    const fromFolder = folders.get(folder) ?? new Set<string>();
    files.set(path, fromFile);
    folders.set(folder, fromFolder);
    for (const { target } of imports) {
      const other = [`${target}.ts`, `${target}.tsx`, `${target}/index.ts`].find((each) => sources.has(each));
      if (other === undefined) continue;
      fromFile.add(other);
      if (folderOf(other) !== folder) fromFolder.add(folderOf(other));
    }
  }
  return [...circles(files), ...circles(folders)].map((circle) => ({
    path: circle[0]!,
    line: 1,
    words: `a circle: ${[...circle, circle[0]].join(' -> ')}`,
  }));
}

/** One circle for each group of nodes that all reach each other, as a walk that ends where it begins. */
function circles(arrows: ReadonlyMap<string, ReadonlySet<string>>): readonly (readonly string[])[] {
  const found: string[][] = [];
  const done = new Set<string>();
  const walk: string[] = [];
  const visit = (node: string): void => {
    const at = walk.indexOf(node);
    if (at !== -1) found.push(walk.slice(at));
    if (at !== -1 || done.has(node)) return;
    walk.push(node);
    for (const next of arrows.get(node) ?? []) visit(next);
    walk.pop();
    done.add(node);
  };
  for (const node of arrows.keys()) visit(node);
  return found;
}
