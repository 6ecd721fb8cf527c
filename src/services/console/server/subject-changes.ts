/** Registers, checks, configures and deletes schemas, through the registry's own routes and with their permissions. */
import { ConnectJson } from '../../../client/cdc/logical-values';
import { Budget } from '../../../schema/budget';
import { findMessage, messagesOf } from '../../../schema/message-names';
import { optionWith } from '../../../text/command-line';
import { readableMessages, readableRejection } from '../../../text/schema-messages';
import type { SchemaInput } from './admin-api';
import type { Calls } from './api';
import type { Change } from './common-api';
import { type Context, registryOf, registryOptions } from './context';
import { codecOf, connectSchemaIn, hasSchemas, PAYLOAD_STEPS, schemasOf } from './decoder';
import { ConsoleError, codeOf, invalid } from './errors';
import type { Input } from './input';
import { shownCommand, shownProgram, type Verb } from './shown-commands';
import { indented, REGISTRY_OFF } from './subjects';

const FILES = { AVRO: 'FILE.avsc', PROTOBUF: 'FILE.proto', JSON: 'FILE.json' } as const;
const TYPES = Object.keys(FILES) as (keyof typeof FILES)[];
const CODES = { 403: 'forbidden', 404: 'not-found', 409: 'conflict' } as const;
const DEFAULT_REGISTRY_URL = 'http://localhost:8081';
const EXAMPLE_LENGTH_MAX = 256 * 1024;

async function send(
  context: Context,
  method: string,
  target: string,
  body?: object,
): Promise<Record<string, unknown>> {
  const { broker, permissions, principal } = context;
  if (!hasSchemas(context) && broker.services.config.int('registry.port') < 0)
    throw new ConsoleError('unavailable', REGISTRY_OFF);
  const { registryHandlerOf, subjectAccessOf } = await context.loadApis();
  const response = await registryHandlerOf(broker)({
    method,
    target,
    headers: {},
    body: async (denial) => (denial === null ? Buffer.from(JSON.stringify(body)) : Promise.reject(denial)),
    access: { ...subjectAccessOf(permissions), principal },
  });
  const result = JSON.parse([...response.body].join(''));
  if (response.status < 300) return result;
  const code =
    response.status >= 500 ? 'unavailable' : (CODES[response.status as keyof typeof CODES] ?? 'invalid');
  throw new ConsoleError(code, readableRejection(result.message));
}

function subjectIn(input: Input): { subject: string; segment: string } {
  const subject = input.name('subject');
  if (subject === '') throw invalid('subject: it must not be empty');
  return { subject, segment: encodeURIComponent(subject) };
}

const schemaIn = (input: Input) => ({
  schemaType: input.choice('type', TYPES),
  schema: input.text('schema'),
  references: input.fields.references ?? [],
});

function changed(
  context: Context,
  verb: Verb<'schema'>,
  names: readonly string[],
  options: readonly string[] = [],
): Change {
  context.changed(`run ${shownCommand(`schema ${verb}`, names, options)}`);
  return {
    command: shownCommand(`schema ${verb}`, names, [...options, ...(registryOptions(context) ?? [])]),
  };
}

export async function registerSchema(
  input: Input,
  context: Context,
): Promise<Calls['subject/register']['response']> {
  const [{ segment, subject }, content] = [subjectIn(input), schemaIn(input)];
  const { id, version } = await send(context, 'POST', `/subjects/${segment}/versions`, content);
  // The registry has accepted them.
  const references = (content.references as NonNullable<SchemaInput['references']>).flatMap((one) =>
    optionWith('--reference', `${one.name}=${one.subject}:${one.version < 0 ? 'latest' : one.version}`),
  );
  const type = content.schemaType === 'JSON' ? ['--type', 'JSON'] : [];
  const change = changed(context, 'add', [subject, FILES[content.schemaType]], [...type, ...references]);
  return { ...change, id: id as number, version: version as number };
}

export async function checkSchema(
  input: Input,
  context: Context,
): Promise<Calls['compatibility']['response']> {
  const target = `/compatibility/subjects/${subjectIn(input).segment}/versions`;
  // Only without `verbose` does the registry tell an invalid schema from an incompatible one.
  if ((await send(context, 'POST', target, schemaIn(input))).is_compatible)
    return { isCompatible: true, messages: [] };
  const result = await send(context, 'POST', `${target}?verbose=true`, schemaIn(input));
  return {
    isCompatible: result.is_compatible as boolean,
    messages: readableMessages(result.messages as string[]),
  };
}

export async function configureSubject(input: Input, context: Context): Promise<Change> {
  const path = `/config/${subjectIn(input).segment}`;
  const body = input.has('compatibility') ? { compatibility: input.name('compatibility') } : undefined;
  await send(context, body ? 'PUT' : 'DELETE', path, body).catch((error: unknown) => {
    // A subject without a level of its own has the default already.
    if (body || codeOf(error) !== 'not-found') throw error;
  });
  if (body) return changed(context, 'compatibility', [input.name('subject')], ['--set', body.compatibility]);
  context.changed(`give subject ${input.name('subject')} the default compatibility level`);
  const { url = DEFAULT_REGISTRY_URL, user = null } = registryOf(context) ?? {};
  return {
    command: shownProgram('curl', '-X', 'DELETE', ...(user === null ? [] : ['-u', user]), url + path),
  };
}

/** A soft deletion, after which records can still be decoded. */
export async function deleteSubject(input: Input, context: Context): Promise<Change> {
  const { segment, subject } = subjectIn(input);
  const versions = input.has('version') ? [input.integer('version', { min: 1 })] : [];
  await send(context, 'DELETE', `/subjects/${segment}${versions.map((version) => `/versions/${version}`)}`);
  return changed(context, 'delete', [subject, ...versions.map(String)]);
}

export async function exampleOf(input: Input, context: Context): Promise<Calls['example']['response']> {
  const { subject } = subjectIn(input);
  const schema = await (await schemasOf(context)).version(subject, 'latest');
  if (schema === null) throw new ConsoleError('not-found', `There is no subject ${subject}`);
  const message = input.has('message')
    ? findMessage(
        messagesOf((at) => codecOf(schema, at)),
        input.name('message'),
      )
    : [0];
  if (typeof message === 'string') throw invalid(`message: expected one of ${message}`);
  const budget = new Budget(PAYLOAD_STEPS / 5, 'the example', EXAMPLE_LENGTH_MAX);
  const [stored, connect] = [codecOf(schema, message).example(budget), connectSchemaIn(schema)];
  const text = (connect && new ConnectJson().convert(Buffer.from(stored), connect)?.toString()) ?? stored;
  budget.checkTextLength(text.length);
  return { text: text.length > EXAMPLE_LENGTH_MAX / 8 ? text : indented(text) };
}
