/** Gives declarations their full names, and finds them by Protobuf's scope rules. */
import type { Budget } from '../budget';
import { LimitError, SchemaError } from '../errors';
import {
  type Definition,
  type Field,
  fieldsIn,
  type Message,
  messagesIn,
  type ProtoFile,
  parentOf,
  qualify,
  SCALARS,
  scopesOf,
} from './model';
import type { Problems } from './problems';

/** Every declaration repeats the name of its scope, so long names multiply. */
const FULL_NAME_LENGTH_MAX = 1000;
const STEPS_PER_DEFINITION = 80;

export interface Entry {
  readonly definition: Definition;
  readonly file: ProtoFile;
}

export type FindEntry = (fullName: string) => Entry | undefined;

export function checkNameLength(name: string): void {
  if (name.length > FULL_NAME_LENGTH_MAX)
    throw new LimitError(
      'size',
      `the name ${name.slice(0, 40)}... exceeds the limit of ${FULL_NAME_LENGTH_MAX} characters`,
    );
}

/** Sets the full name of everything that the file declares, and returns all of it. */
export function declare(file: ProtoFile, budget: Budget): Definition[] {
  const definitions: Definition[] = [];
  const isProto3 = file.syntax === 'proto3';
  const add = (scope: string, definition: Definition): void => {
    definition.fullName = qualify(scope, definition.name);
    checkNameLength(definition.fullName);
    budget.spend(STEPS_PER_DEFINITION + (definition.fullName.length >> 2));
    if (definition.kind === 'message') definition.packageName = file.fullName;
    if (definition.kind === 'field' || definition.kind === 'enum') definition.isProto3 = isProto3;
    definitions.push(definition);
  };
  checkNameLength(file.fullName);
  for (const scope of scopesOf(file)) {
    for (const message of messagesIn(scope)) add(scope.fullName, message);
    for (const field of fieldsIn(scope)) add(scope.fullName, field);
    if ('oneofs' in scope) for (const oneof of scope.oneofs) add(scope.fullName, oneof);
    // The values of an enum are its siblings, as in C++.
    for (const type of scope.enums)
      for (const definition of [type, ...type.values]) add(scope.fullName, definition);
  }
  for (const service of file.services) {
    add(file.fullName, service);
    for (const method of service.methods) add(service.fullName, method);
  }
  return definitions;
}

export const isType = ({ kind }: Definition): boolean => kind === 'message' || kind === 'enum';

/** Resolves the names that one file uses. */
export class Resolver {
  readonly #visible = new Set<ProtoFile>();
  readonly #packages = new Set<string>();

  constructor(
    private readonly file: ProtoFile,
    private readonly find: FindEntry,
    private readonly problems: Problems,
    budget: Budget,
  ) {
    for (const dependency of file.dependencies.values()) this.#visible.add(dependency);
    for (const { imports, dependencies } of this.#visible) {
      budget.spend(10 + imports.length);
      for (const { path, modifier } of imports)
        if (modifier === 'public' && dependencies.has(path)) this.#visible.add(dependencies.get(path)!);
    }
    this.#visible.add(file);
    for (const { fullName } of this.#visible) {
      for (let name = fullName; name !== '' && !this.#packages.has(name); name = parentOf(name)) {
        budget.spend(4 + (name.length >> 3));
        this.#packages.add(name);
      }
    }
  }

  /**
   * @param scope       The full name of the innermost scope to search.
   * @param skipsOthers Whether `protoc` searches on when it finds something that `fits` rejects.
   */
  resolve(
    name: string,
    scope: string,
    fits: (definition: Definition) => boolean,
    budget: Budget,
    skipsOthers = false,
  ): Definition | null {
    checkNameLength(name);
    const found = this.#asProtoc(name, scope, skipsOthers ? fits : () => true, budget);
    if (found !== undefined && fits(found)) return found;
    const entry = this.#asConfluent(name, scope, fits, budget);
    if (entry === undefined) return null;
    this.problems.tolerated.add('name outside the imports');
    if (!this.#visible.has(entry.file)) this.file.dependencies.set(entry.file.path, entry.file);
    return entry.definition;
  }

  /** Whether an inner scope would lead `protoc` astray if the full name had no leading dot. */
  isShadowed(fullName: string, scope: string, budget: Budget): boolean {
    return this.#asProtoc(fullName, scope, () => true, budget) !== this.#findVisible(fullName);
  }

  #findVisible(fullName: string): Definition | undefined {
    const entry = this.find(fullName);
    return entry !== undefined && this.#visible.has(entry.file) ? entry.definition : undefined;
  }

  /** The innermost scope that has the name's first part must have all of it. */
  #asProtoc(
    name: string,
    scope: string,
    fits: (definition: Definition) => boolean,
    budget: Budget,
  ): Definition | undefined {
    if (name.startsWith('.')) return this.#findVisible(name.slice(1));
    const [first] = name.split('.', 1);
    for (let outer = scope; outer !== ''; outer = parentOf(outer)) {
      budget.spend(6 + ((outer.length + name.length) >> 3));
      const found = this.#findVisible(`${outer}.${first}`);
      if (first === name) {
        if (found !== undefined && fits(found)) return found;
      } else if (
        found === undefined
          ? this.#packages.has(`${outer}.${first}`)
          : isType(found) || found.kind === 'service'
      )
        return this.#findVisible(`${outer}.${name}`);
    }
    return this.#findVisible(name);
  }

  /** Confluent tries the whole name in each scope, in all references and built-in files. */
  #asConfluent(
    name: string,
    scope: string,
    fits: (definition: Definition) => boolean,
    budget: Budget,
  ): Entry | undefined {
    const isAbsolute = name.startsWith('.');
    for (let outer = isAbsolute ? '' : scope; ; outer = parentOf(outer)) {
      budget.spend(6 + ((outer.length + name.length) >> 3));
      const entry = this.find(qualify(outer, isAbsolute ? name.slice(1) : name));
      if (entry !== undefined && fits(entry.definition)) return entry;
      if (outer === '') return undefined;
    }
  }
}

/** Resolves every type name in a declared file. */
export function resolveTypes(file: ProtoFile, resolver: Resolver, problems: Problems, budget: Budget): void {
  const undefinedType = (name: string, user: string, what: string): null => {
    if (!problems.isNew) return null;
    const missing = file.imports.find(({ path }) => !file.dependencies.has(path));
    const hint = missing === undefined ? '' : `; the import ${JSON.stringify(missing.path)} has no reference`;
    throw new SchemaError(`${user} refers to ${name}, which is not a known ${what}${hint}`);
  };
  const message = (name: string, scope: string, user: string): Message | null => {
    const first = name.split('.', 1)[0]!;
    if (SCALARS.has(first) || first === 'group')
      problems.reject(`${user} needs a message, but ${first} is a built-in type`);
    const type = resolver.resolve(name, scope, ({ kind }) => kind === 'message', budget) as Message | null;
    return type ?? undefinedType(name, user, 'message');
  };
  for (const scope of scopesOf(file)) {
    for (const field of fieldsIn(scope)) {
      if (field.form !== 'plain' || SCALARS.has(field.typeName)) continue;
      const type = resolver.resolve(field.typeName, scope.fullName, isType, budget, true) as Field['type'];
      field.type = type ?? undefinedType(field.typeName, `the field ${field.fullName}`, 'type');
    }
    for (const extend of scope.extends) {
      extend.type = message(extend.typeName, scope.fullName, 'an extension');
      for (const field of extend.fields) field.extendee = extend.type;
    }
  }
  for (const service of file.services) {
    for (const { request, response, fullName } of service.methods)
      for (const side of [request, response])
        side.type = message(side.typeName, service.fullName, `the method ${fullName}`);
  }
}
