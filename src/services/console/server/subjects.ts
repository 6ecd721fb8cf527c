/** The subjects of the schema registry, with the permissions that its own port applies. */

import { measureJson } from '../../../text/json-size';
import { configInScope } from '../../registry/state/scopes';
import type { Calls, SubjectDetail } from './api';
import type { Denial } from './common-api';
import type { Context } from './context';
import { hasSchemas } from './decoder';
import { ConsoleError } from './errors';
import type { Input } from './input';

const INDENT_DEPTH_MAX = 40;
export const REGISTRY_OFF = 'The schema registry is off; start the broker with --registry-port 8081';

async function open(context: Context) {
  const { registryOf, subjectAccessOf } = await context.loadApis();
  const { services } = context.broker;
  const registry = registryOf(services);
  await registry.catchUp();
  const { state } = registry;
  return {
    state,
    access: subjectAccessOf(context.permissions),
    versionsOf: (subject: string) => state.versions(subject).filter(({ isDeleted }) => !isDeleted),
    compatibilityOf: (subject: string) => ({
      compatibility:
        configInScope(state, subject).compatibilityLevel ??
        state.config(null)?.compatibilityLevel ??
        services.config.value('registry.compatibility.level')!,
      isInherited: state.config(subject)?.compatibilityLevel === undefined,
    }),
  };
}

export async function listSubjects(_input: Input, context: Context): Promise<Calls['subjects']['response']> {
  if (!hasSchemas(context)) {
    if (context.broker.services.config.int('registry.port') >= 0) return { subjects: [] };
    throw new ConsoleError('unavailable', REGISTRY_OFF);
  }
  const { access, compatibilityOf, state, versionsOf } = await open(context);
  await context.memory.reserveListing('subjects');
  const subjects = state.sortedSubjects().flatMap((subject) => {
    const versions = access.sees('describe', subject) ? versionsOf(subject) : [];
    const latest = versions.at(-1);
    if (latest === undefined) return [];
    return {
      subject,
      type: latest.schema.schemaType,
      latestVersion: latest.version,
      versions: versions.length,
      ...compatibilityOf(subject),
    };
  });
  return { subjects };
}

export async function describeSubject(input: Input, context: Context): Promise<SubjectDetail> {
  const subject = input.name('subject');
  const missing = new ConsoleError('not-found', `There is no subject ${subject}`);
  if (!hasSchemas(context)) throw missing;
  const { access, compatibilityOf, versionsOf } = await open(context);
  if (!access.may('read', subject))
    throw new ConsoleError('forbidden', `${context.principal} may not read subject ${subject}`);
  const versions: SubjectDetail['versions'] = [];
  let length = 0;
  for (const { schema: stored, version } of versionsOf(subject)) {
    const { id, references, schema, schemaType: type } = stored;
    const { depth, values } = measureJson(Buffer.from(schema));
    const indentedLength = schema.length + values * (4 * Math.min(depth, INDENT_DEPTH_MAX) + 3);
    const isIndented = type !== 'PROTOBUF' && length + indentedLength <= context.memory.textLengthMax;
    // Other texts are the registry's own strings, and need no memory.
    if (isIndented) length += indentedLength;
    await context.memory.reserve('text', 2 * length);
    versions.push({
      version,
      id,
      type,
      schema: isIndented ? indented(schema) : schema,
      references: [...references],
    });
    if (context.isSliceOver()) await context.pause();
  }
  if (versions.length === 0) throw missing;
  const denial = (action: 'register' | 'alter-config' | 'delete'): Denial =>
    access.sees(action, subject)
      ? null
      : `${context.principal} lacks the permission '${action}' for subject ${subject}`;
  const denials = {
    register: denial('register'),
    configure: denial('alter-config'),
    delete: denial('delete'),
  };
  return { subject, ...compatibilityOf(subject), versions, denials };
}

/** Works on tokens, so that numbers stay as they are written. */
export function indented(json: string): string {
  let depth = 0;
  const lineBreak = (): string => `\n${'  '.repeat(Math.max(0, Math.min(depth, INDENT_DEPTH_MAX)))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') {
      depth--;
      return lineBreak() + token;
    }
    return /^[{[,]$/.test(token) ? token + lineBreak() : token === ':' ? ': ' : token.trim();
  });
}
