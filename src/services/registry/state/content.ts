/**
 * References, metadata, rule sets and config, as requests and records hold them. The readers produce one canonical
 * form (sorted, without empty parts), so that equal content has equal JSON.
 */
import { invalidSchema, RegistryError, RegistryErrorCode } from './errors';
import {
  isAbsent,
  type JsonFields,
  readBoolean,
  readEnum,
  readInt32,
  readList,
  readMap,
  readString,
  requireObject,
  requireString,
  unlessEmpty,
} from './fields';
import {
  COMPATIBILITY_LEVELS,
  type Rule,
  type RuleSet,
  type SchemaContent,
  type SchemaMetadata,
  type SchemaReference,
  type SubjectConfig,
} from './types';

const MIGRATION_MODES = ['UPGRADE', 'DOWNGRADE', 'UPDOWN'] as const;
const DATA_MODES = ['WRITE', 'READ', 'WRITEREAD'] as const;
const RULE_LISTS = ['migrationRules', 'domainRules', 'encodingRules'] as const;
const VERSION_PROPERTY = 'confluent:version';

export function readReferences(value: unknown): readonly SchemaReference[] {
  return readList(value, 'references', (item, path) => {
    const fields = requireObject(item, path);
    const name = readString(fields.name, `${path}.name`);
    const subject = readString(fields.subject, `${path}.subject`);
    const version = readInt32(fields.version, `${path}.version`);
    if (name === undefined || subject === undefined || version === undefined)
      throw invalidSchema(`${path} needs a name, a subject and a version`);
    return { name, subject, version };
  });
}

/** Sorts by subject and version, and removes repetitions. The GUID depends on this order. */
export function normalizeReferences(references: readonly SchemaReference[]): readonly SchemaReference[] {
  const distinct = new Map(references.map((each) => [JSON.stringify(each), each]));
  return [...distinct.values()].sort(
    (a, b) => Number(a.subject > b.subject) - Number(a.subject < b.subject) || a.version - b.version,
  );
}

const readSet = (value: unknown, name: string): string[] =>
  [...new Set(readList(value, name, requireString))].sort();

export function readMetadata(value: unknown, name = 'metadata'): SchemaMetadata | null {
  if (isAbsent(value)) return null;
  const fields = requireObject(value, name);
  return {
    tags: readMap(fields.tags, `${name}.tags`, readSet),
    properties: readMap(fields.properties, `${name}.properties`, requireString),
    sensitive: unlessEmpty(readSet(fields.sensitive, `${name}.sensitive`)),
  };
}

function readRule(value: unknown, path: string): Rule {
  const fields = requireObject(value, path);
  const text = (name: string) => readString(fields[name], `${path}.${name}`) || undefined;
  return {
    name: text('name') ?? '',
    doc: text('doc'),
    kind: readEnum(fields.kind, `${path}.kind`, ['TRANSFORM', 'CONDITION']) ?? 'TRANSFORM',
    mode: readEnum(fields.mode, `${path}.mode`, [...MIGRATION_MODES, ...DATA_MODES]) ?? 'WRITEREAD',
    type: text('type'),
    tags: unlessEmpty(readSet(fields.tags, `${path}.tags`)),
    params: readMap(fields.params, `${path}.params`, requireString),
    expr: text('expr'),
    onSuccess: text('onSuccess'),
    onFailure: text('onFailure'),
    disabled: readBoolean(fields.disabled, `${path}.disabled`) ?? false,
  };
}

export function readRuleSet(value: unknown, name = 'ruleSet'): RuleSet | null {
  if (isAbsent(value)) return null;
  const fields = requireObject(value, name);
  const rules = (list: string) => unlessEmpty(readList(fields[list], `${name}.${list}`, readRule));
  return {
    migrationRules: rules('migrationRules'),
    domainRules: rules('domainRules'),
    encodingRules: rules('encodingRules'),
    enableAt: readEnum(fields.enableAt, `${name}.enableAt`, ['ALL', 'CLIENT', 'GATEWAY', 'SERVER', 'NONE']),
  };
}

export const rulesOf = (ruleSet: RuleSet | null): readonly Rule[] =>
  RULE_LISTS.flatMap((list) => ruleSet?.[list] ?? []);

/** @throws RegistryError  INVALID_RULE_SET */
export function checkRuleSet(ruleSet: RuleSet | null | undefined): void {
  const names = new Set<string>();
  for (const list of RULE_LISTS) {
    const modes: readonly string[] = list === 'migrationRules' ? MIGRATION_MODES : DATA_MODES;
    for (const { name, type, mode } of ruleSet?.[list] ?? []) {
      const reject = (reason: string) =>
        new RegistryError(RegistryErrorCode.INVALID_RULE_SET, `Rule '${name}' of ${list} ${reason}`);
      if (!/^[\p{L}_][\p{L}\p{Nd}_-]{0,63}$/u.test(name))
        throw reject('needs a name of 1 to 64 letters, digits, _ and -, starting with a letter or _');
      if (names.has(name)) throw reject('has the name of another rule');
      if (type === undefined) throw reject('has no type');
      if (!modes.includes(mode)) throw reject(`must have one of the modes ${modes.join(', ')}`);
      names.add(name);
    }
  }
}

function readChoice<T extends string>(value: unknown, name: string, choices: readonly T[]): T | undefined {
  const choice = readString(value, name)?.toUpperCase() as T | undefined;
  if (choice === undefined || choices.includes(choice)) return choice;
  const message = `Invalid ${name}: expected one of ${choices.join(', ')}`;
  throw new RegistryError(RegistryErrorCode.INVALID_COMPATIBILITY_LEVEL, message);
}

/** Has every field of a config, in the order of responses; absent ones are undefined. */
export function readConfig(
  fields: JsonFields,
  levelField: 'compatibility' | 'compatibilityLevel',
): SubjectConfig {
  const text = (name: string) => readString(fields[name], name) || undefined;
  const flag = (name: string) => readBoolean(fields[name], name);
  return {
    alias: text('alias'),
    aliasForDeks: text('aliasForDeks'),
    normalize: flag('normalize'),
    validateFields: flag('validateFields'),
    validateNewSchemas: flag('validateNewSchemas'),
    validateRules: flag('validateRules'),
    compatibilityLevel: readChoice(fields[levelField], 'compatibility level', COMPATIBILITY_LEVELS),
    compatibilityPolicy: readChoice(fields.compatibilityPolicy, 'compatibility policy', [
      'STRICT',
      'LENIENT',
    ]),
    compatibilityGroup: text('compatibilityGroup'),
    defaultMetadata: readMetadata(fields.defaultMetadata, 'defaultMetadata') ?? undefined,
    overrideMetadata: readMetadata(fields.overrideMetadata, 'overrideMetadata') ?? undefined,
    defaultRuleSet: readRuleSet(fields.defaultRuleSet, 'defaultRuleSet') ?? undefined,
    overrideRuleSet: readRuleSet(fields.overrideRuleSet, 'overrideRuleSet') ?? undefined,
  };
}

/** Later layers win. */
export function mergeMetadata(
  ...layers: readonly (SchemaMetadata | null | undefined)[]
): SchemaMetadata | null {
  const present = layers.filter((layer) => !isAbsent(layer));
  if (present.length === 0) return null;
  return readMetadata({
    tags: Object.fromEntries(present.flatMap(({ tags }) => Object.entries(tags ?? {}))),
    properties: Object.fromEntries(present.flatMap(({ properties }) => Object.entries(properties ?? {}))),
    sensitive: present.flatMap(({ sensitive }) => sensitive ?? []),
  });
}

/** A rule of a later layer replaces the one of its name, and moves to the end. */
export function mergeRuleSets(...layers: readonly (RuleSet | null | undefined)[]): RuleSet | null {
  const present = layers.filter((layer) => !isAbsent(layer));
  if (present.length === 0) return null;
  const merge = (list: (typeof RULE_LISTS)[number]) => {
    const rules = new Map<string, Rule>();
    for (const rule of present.flatMap((layer) => layer[list] ?? [])) {
      rules.delete(rule.name);
      rules.set(rule.name, rule);
    }
    return unlessEmpty([...rules.values()]);
  };
  return {
    migrationRules: merge('migrationRules'),
    domainRules: merge('domainRules'),
    encodingRules: merge('encodingRules'),
    enableAt: present.findLast(({ enableAt }) => enableAt !== undefined)?.enableAt,
  };
}

export function propertyOf(metadata: SchemaMetadata | null, name: string): string | null {
  const properties = metadata?.properties ?? {};
  return Object.hasOwn(properties, name) ? properties[name]! : null;
}

/** The property by which a schema that was registered with an explicit version names that version. */
export const versionProperty = (metadata: SchemaMetadata | null): string | null =>
  propertyOf(metadata, VERSION_PROPERTY);

export const withVersionProperty = (
  metadata: SchemaMetadata | null,
  version: number,
): SchemaMetadata | null => mergeMetadata(metadata, { properties: { [VERSION_PROPERTY]: String(version) } });

export function withoutVersionProperty(metadata: SchemaMetadata | null): SchemaMetadata | null {
  const entries = Object.entries(metadata?.properties ?? {}).filter(([name]) => name !== VERSION_PROPERTY);
  return readMetadata({ ...metadata, properties: Object.fromEntries(entries) });
}

export const isSameJson = (a: unknown, b: unknown): boolean =>
  a === b || JSON.stringify(a) === JSON.stringify(b);

/** Equal GUIDs are not enough: the hash has no separators, and MD5 has collisions. */
export const isSameContent = (a: SchemaContent, b: SchemaContent): boolean =>
  a.schemaType === b.schemaType &&
  a.schema === b.schema &&
  isSameJson(a.references, b.references) &&
  isSameJson(a.metadata, b.metadata) &&
  isSameJson(a.ruleSet, b.ruleSet);
