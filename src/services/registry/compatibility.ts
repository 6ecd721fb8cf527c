/** Checks a schema against earlier versions, as a subject's config demands. */
import type { Incompatibility } from '../../schema/format';
import { MISREADING_RULES } from '../../schema/number-meanings';
import type { Candidate } from './matching';
import type { RegistrySettings } from './settings';
import { resolveSource } from './sources';
import { propertyOf } from './state/content';
import { RegistryError, RegistryErrorCode } from './state/errors';
import { isObject } from './state/fields';
import type { SchemaContent, SubjectConfig, SubjectVersion } from './state/types';
import type { RegistryView } from './state/view';
import type { Work } from './work';

/** Of the old schema that a message quotes. */
const QUOTE_LENGTH_MAX = 10 * 1024;

export interface Comparison {
  readonly candidate: Candidate;
  readonly config: SubjectConfig;
  readonly settings: RegistrySettings;
  /** In ascending order. */
  readonly previous: readonly SubjectVersion[];
}

/** Both are empty if the schema is compatible. */
export interface Incompatibilities {
  /** All reasons, in the layout that Confluent's clients show. */
  readonly messages: string[];
  /** Those that the comparison of the schemas has found. */
  readonly broken: readonly Incompatibility[];
}

const COMPATIBLE = { messages: [], broken: [] };

export class IncompatibleSchemaError extends RegistryError {
  readonly broken: readonly Incompatibility[];

  constructor(subject: string, { broken, messages }: Incompatibilities) {
    // Users' tests match Confluent's wording.
    super(
      RegistryErrorCode.INCOMPATIBLE_SCHEMA,
      `Schema being registered is incompatible with an earlier schema for subject "${subject}", details: [${messages.join(', ')}]`,
    );
    this.broken = broken;
  }
}

export async function findIncompatibilities(
  state: RegistryView,
  work: Work,
  comparison: Comparison,
): Promise<Incompatibilities> {
  const { candidate, config, settings, previous } = comparison;
  const level = config.compatibilityLevel ?? settings.compatibilityLevel;
  const validateFields = config.validateFields ?? false;
  const messages = validateFields ? checkReservedFields(candidate.content, previous.at(-1)?.schema) : [];
  const compared = level === 'NONE' ? COMPATIBLE : await compare(state, work, comparison, level);
  messages.push(...compared.messages);
  if (messages.length > 0) messages.push(`{validateFields: '${validateFields}', compatibility: '${level}'}`);
  return { messages, broken: compared.broken };
}

async function compare(
  state: RegistryView,
  work: Work,
  comparison: Comparison,
  level: string,
): Promise<Incompatibilities> {
  const { candidate, config, settings, previous } = comparison;
  const type = candidate.content.schemaType;
  const groupOf = ({ metadata }: SchemaContent) =>
    config.compatibilityGroup === undefined ? null : propertyOf(metadata, config.compatibilityGroup);
  const group = previous.filter(({ schema }) => groupOf(schema) === groupOf(candidate.content));
  const versions = level.endsWith('_TRANSITIVE') ? group.toReversed() : group.slice(-1);
  for (const old of versions) {
    if (old.schema.schemaType !== type) {
      const message = `The new schema is of type ${type}, the old one of type ${old.schema.schemaType}`;
      const change = { rule: 'SCHEMA_TYPE_CHANGED', path: '/', message };
      return { messages: [describe(change, null), ...quote(old)], broken: [change] };
    }
  }
  if (versions.length === 0) return COMPATIBLE;
  const check = {
    previous: versions.map(({ schema }) => resolveSource(state, schema.context, schema)),
    isBackward: !level.startsWith('FORWARD'),
    isForward: !level.startsWith('BACKWARD'),
    isStrict: settings.isStrict,
    isLenient: config.compatibilityPolicy === 'LENIENT',
  };
  const { conflict } = await work.run({
    type,
    source: candidate.source,
    isNew: false,
    style: null,
    digestStyles: [],
    check,
  });
  if (conflict === null) return COMPATIBLE;
  const broken = [...conflict.forward, ...conflict.backward];
  const misreads = broken.some(({ rule }) => MISREADING_RULES.has(rule));
  const messages = [
    ...conflict.forward.map((each) => describe(each, 'the old schema is the reader')),
    ...conflict.backward.map((each) => describe(each, 'the new schema is the reader')),
    ...(misreads ? [adviceFor(versions[0]!.subject, level)] : []),
    ...quote(versions[conflict.index]!),
  ];
  return { messages, broken };
}

/** Other registries accept such a change, so the rejection may come as a surprise. */
const adviceFor = (subject: string, level: string): string =>
  `{advice: 'Consumers would misread numbers. To accept this one change, send PUT /config/${encodeURIComponent(subject)} with {"compatibility":"NONE"}, register the schema or restart the connector, and then set the level back to ${level}.'}`;

const describe = ({ rule, path, message }: Incompatibility, direction: string | null): string =>
  `{errorType:'${rule}', description:'${message}', additionalInfo:'at ${path}${direction ? `; ${direction}` : ''}'}`;

function quote({ version, schema: { schema: text } }: SubjectVersion): readonly string[] {
  const quoted =
    text.length > QUOTE_LENGTH_MAX ? `<truncated> '${text.slice(0, QUOTE_LENGTH_MAX)}...'` : `'${text}'`;
  return [`{oldSchemaVersion: ${version}}`, `{oldSchema: ${quoted}}`];
}

function reservedFields(content: SchemaContent | undefined): ReadonlySet<string> {
  const list = propertyOf(content?.metadata ?? null, 'confluent:reserved') ?? '';
  return new Set(list.split(',').flatMap((name) => name.trim() || []));
}

function checkReservedFields(content: SchemaContent, previous: SchemaContent | undefined): string[] {
  const reserved = reservedFields(content);
  const dropped = [...reservedFields(previous)].filter((name) => !reserved.has(name));
  const used = reserved.size === 0 ? [] : topLevelFields(content).filter((name) => reserved.has(name));
  return [
    ...dropped.slice(0, 100).map((name) => `The new schema no longer reserves the field ${name}.`),
    ...used.slice(0, 100).map((name) => `The new schema has the reserved field ${name}.`),
  ];
}

/** Reads the printed schema, whose layout is fixed. */
function topLevelFields({ schemaType, schema }: SchemaContent): readonly string[] {
  if (schemaType !== 'PROTOBUF') {
    const root: unknown = JSON.parse(schema);
    if (!isObject(root)) return [];
    if (schemaType === 'JSON') return isObject(root.properties) ? Object.keys(root.properties) : [];
    return Array.isArray(root.fields) ? root.fields.map((field) => String(field?.name)) : [];
  }
  const names: string[] = [];
  let isInOneof = false;
  for (const line of schema.split('\n')) {
    if (/^ {2}\S/.test(line)) isInOneof = line.startsWith('  oneof ');
    const field = /^( {2}| {4})(?!option )\S[^=]{0,1000} (\w{1,1000}) = \d/.exec(line);
    if (field !== null && (field[1]!.length === 2 || isInOneof)) names.push(field[2]!);
  }
  return names;
}
