/** Reads a schema and its references, and connects their names. */
import { type Budget, checkDepth } from '../budget';
import { SchemaError } from '../errors';
import type { SchemaSource } from '../format';
import { builtInEntry, builtInFile } from './built-in';
import { maybeReadDescriptor } from './from-descriptor';
import { type Definition, type ProtoFile, parentOf } from './model';
import { parseText } from './parser';
import { Problems } from './problems';
import { declare, type Entry, isType, Resolver, resolveTypes } from './symbols';

/** The name that Confluent's clients expect in the descriptor of a schema. */
const ROOT_PATH = 'default';

export interface LinkedFile {
  readonly file: ProtoFile;
  readonly definitions: readonly Definition[];
  readonly resolver: Resolver;
  readonly problems: Problems;
}

function readFile(text: string, budget: Budget, problems: Problems): ProtoFile {
  try {
    return parseText(text, budget, problems);
  } catch (error) {
    const file = error instanceof SchemaError ? maybeReadDescriptor(text, budget) : null;
    if (file === null) throw error;
    return file;
  }
}

/** All references by path, as imports are global. If a path occurs twice, the one nearest to the root counts. */
function readReferences(root: SchemaSource, budget: Budget): Map<string, ProtoFile> {
  const files = new Map<string, ProtoFile>();
  const sources = [root];
  for (const { references } of sources) {
    budget.spend(4 * references.length);
    for (const { name, source } of references) {
      if (files.has(name)) continue;
      try {
        files.set(name, Object.assign(readFile(source.text, budget, new Problems(false)), { path: name }));
      } catch (error) {
        if (!(error instanceof SchemaError)) throw error;
        throw new SchemaError(`the reference ${JSON.stringify(name)} is invalid: ${error.message}`);
      }
      sources.push(source);
    }
  }
  return files;
}

/** Connects imports, and adds each file to `done` after those that it imports. */
function connectImports(
  root: ProtoFile,
  references: ReadonlyMap<string, ProtoFile>,
  done: Set<ProtoFile>,
  problems: Problems,
): void {
  const open = new Set<ProtoFile>();
  const visit = (file: ProtoFile): void => {
    if (done.has(file)) return;
    checkDepth(open.size, 'the chain of imports');
    open.add(file);
    // Built-in files are shared, and connected already.
    const isBuiltIn = file !== root && references.get(file.path) !== file;
    for (const { path } of file.imports) {
      const imported = (isBuiltIn ? undefined : references.get(path)) ?? builtInFile(path);
      if (imported === undefined) problems.tolerated.add('missing import');
      else if (open.has(imported)) problems.reject(`the file ${JSON.stringify(path)} imports itself`);
      else {
        file.dependencies.set(path, imported);
        visit(imported);
      }
    }
    open.delete(file);
    done.add(file);
  };
  visit(root);
}

function checkUnique(
  root: ProtoFile,
  definitions: readonly Definition[],
  imported: ReadonlySet<ProtoFile>,
  find: (name: string) => Entry | undefined,
  problems: Problems,
): void {
  const packages = new Set<string>();
  for (const { fullName } of imported)
    for (let name = fullName; name !== '' && !packages.has(name); name = parentOf(name)) packages.add(name);
  const importedFileOf = (name: string): string | null => {
    const file = find(name)?.file;
    return file !== undefined && imported.has(file) ? JSON.stringify(file.path) : null;
  };
  const names = new Set<string>();
  for (const { fullName, kind } of definitions) {
    const hint = kind === 'value' ? '; enum values share the scope that contains their enum' : '';
    if (names.has(fullName)) problems.reject(`${fullName} is defined twice${hint}`);
    if (packages.has(fullName)) problems.reject(`${fullName} is also the name of a package`);
    if (importedFileOf(fullName))
      problems.reject(`${fullName} is already defined in ${importedFileOf(fullName)}`);
    names.add(fullName);
  }
  for (let name = root.fullName; name !== ''; name = parentOf(name))
    if (importedFileOf(name))
      problems.reject(`the package ${name} is also a name in ${importedFileOf(name)}`);
}

/** @throws SchemaError, LimitError */
export function link(source: SchemaSource, isNew: boolean, budget: Budget): LinkedFile {
  const problems = new Problems(isNew);
  const ignored = new Problems(false);
  const file = readFile(source.text, budget, problems);
  const references = readReferences(source, budget);
  file.path = ROOT_PATH;
  while (references.has(file.path)) file.path += '_';

  const ordered = new Set<ProtoFile>();
  connectImports(file, references, ordered, problems);
  const imported = new Set(ordered);
  for (const reference of references.values()) connectImports(reference, references, ordered, ignored);

  const entries = new Map<string, Entry>();
  const find = (name: string): Entry | undefined => entries.get(name) ?? builtInEntry(name);
  const others = [...ordered].filter((other) => references.get(other.path) === other);
  for (const other of others) {
    for (const definition of declare(other, budget))
      if (!entries.has(definition.fullName)) entries.set(definition.fullName, { definition, file: other });
  }
  for (const other of others)
    resolveTypes(other, new Resolver(other, find, ignored, budget), ignored, budget);

  const definitions = declare(file, budget);
  if (isNew) checkUnique(file, definitions, imported, find, problems);
  // Where a stored schema uses a name twice, a type takes precedence.
  for (const definition of [...definitions, ...definitions.filter(isType)])
    entries.set(definition.fullName, { definition, file });
  const resolver = new Resolver(file, find, problems, budget);
  resolveTypes(file, resolver, problems, budget);
  return { file, definitions, resolver, problems };
}
