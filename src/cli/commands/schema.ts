/** `pyralog schema …`: manages the subjects of any registry with Confluent's API. */
import { readFileSync } from 'node:fs';
import type { Argv } from 'yargs';
import {
  type RegistryClient,
  RegistryError,
  type SchemaContent,
  type SchemaReference,
  type SubjectVersion,
} from '../../client/registry/registry-client';
import type { RegistrySchemas } from '../../client/registry/registry-schemas';
import type { Incompatibility, ParsedSchema, SchemaType } from '../../schema/format';
import { parseJson } from '../../schema/json';
import { decodeText } from '../../text/encoding';
import { printable } from '../../text/printable';
import { readableMessages, readableRejection } from '../../text/schema-messages';
import { dryRunOption, tellDryRun } from './dry-run';
import { ArgumentError, errorText, jsonText, tableText, tell, write } from './output';
import {
  commandBudget,
  parseVersion,
  type RegistryArguments,
  withRegistry,
  withRegistryOptions,
} from './registry-options';
import {
  type CompatibilityArguments,
  showOrSetCompatibility,
  withCompatibilityOptions,
} from './schema-compatibility';
import { diffLines, layOut } from './schema-diff';
import { commandConfigOption } from './security-options';
import { checkTimeout, timeoutOption } from './session';

interface Arguments extends RegistryArguments {
  readonly json: boolean;
}

interface FileArguments extends Arguments {
  readonly subject: string;
  readonly type: SchemaType | undefined;
  readonly reference: readonly string[] | undefined;
  readonly normalize: boolean | undefined;
}

type With<Own> = Arguments & Readonly<Own>;

const types: readonly SchemaType[] = ['AVRO', 'PROTOBUF', 'JSON'];
const REQUESTS_AT_ONCE = 8;
/** The subject or version is soft-deleted already; some registries say instead that it does not exist. */
const ALREADY_DELETED: readonly number[] = [40401, 40402, 40404, 40406];

const subject = {
  type: 'string',
  demandOption: true,
  describe: 'Subject, for example orders-value',
} as const;
const file = {
  type: 'string',
  demandOption: true,
  describe: 'Schema file, or - for standard input',
} as const;
const deleted = { type: 'boolean', default: false, describe: 'Include soft-deleted versions' } as const;

const withFileOptions = <T>(command: Argv<T>) =>
  command
    .positional('subject', subject)
    .option('type', {
      choices: types,
      coerce: (type: unknown) => String(type).toUpperCase() as SchemaType,
      describe: 'Schema type',
      defaultDescription: "by the file's extension or the subject's latest version",
    })
    .option('reference', {
      type: 'string',
      array: true,
      nargs: 1,
      describe: 'NAME=SUBJECT[:VERSION]; may be repeated',
    })
    .option('normalize', { type: 'boolean', describe: 'Normalize the schema first' });

// Without nargs, yargs turns a lone - into an empty string.
const withFile = <T>(command: Argv<T>) => withFileOptions(command).positional('file', file).nargs('file', 1);

export function schemaCommand(command: Argv): Argv {
  return withRegistryOptions(command)
    .option('command-config', commandConfigOption)
    .option('timeout', timeoutOption)
    .option('json', { type: 'boolean', default: false, describe: 'Print JSON' })
    .usage('$0 schema <what>')
    .command(
      'list [subject]',
      'List the subjects with their latest version, or the versions of one',
      (own) => own.positional('subject', { ...subject, demandOption: false }).option('deleted', deleted),
      run(list),
    )
    .command(
      'get [subject] [number]',
      'Print a schema',
      (own) =>
        own
          .positional('subject', { ...subject, demandOption: false })
          .positional('number', { type: 'string', default: 'latest', describe: 'Version' })
          .option('id', { type: 'string', describe: 'A schema id or GUID, instead of a subject' })
          .option('resolved', {
            type: 'boolean',
            default: false,
            describe: 'Inline the references of an Avro schema',
          })
          .option('deleted', deleted),
      run(get),
    )
    .command('add <subject> <file>', 'Register a schema as the next version', withFile, run(add))
    .command(
      'check <subject> <file>',
      'Check whether a schema is compatible; exit with 1 if it is not',
      (own) =>
        withFile(own)
          .option('against', {
            type: 'string',
            describe: 'A version, or latest',
            defaultDescription: "the versions that the subject's compatibility level names",
          })
          .option('require-subject', {
            type: 'boolean',
            default: false,
            describe: 'Fail if the subject has no versions, instead of accepting the schema as its first',
          }),
      run(check),
    )
    .command(
      'diff <subject> [from] [to]',
      'Compare two versions, or a version and a file',
      (own) =>
        withFileOptions(own)
          .positional('from', {
            type: 'string',
            describe: 'Version or file; a file alone is compared with the latest',
          })
          .positional('to', { type: 'string', describe: 'Version or file', defaultDescription: 'latest' }),
      run(diff),
    )
    .command(
      'compatibility [subject]',
      'Show or set the compatibility level of a subject, or the default',
      withCompatibilityOptions,
      run(({ client }, argv: With<CompatibilityArguments>) => showOrSetCompatibility(client, argv)),
    )
    .command(
      'delete <subject> [number]',
      'Soft-delete a subject or one version',
      (own) =>
        own
          .positional('subject', subject)
          .positional('number', { type: 'string', describe: 'Version', defaultDescription: 'all' })
          .option('permanent', {
            type: 'boolean',
            default: false,
            describe: 'Delete permanently: records that use the schema can no longer be decoded',
          })
          .option('dry-run', dryRunOption),
      run(remove),
    )
    .demandCommand(1, 'Missing subcommand, for example: pyralog schema list') as Argv;
}

/** The exit code is 1, with one line on standard error, if `work` fails. */
function run<T extends Arguments>(work: (schemas: RegistrySchemas, argv: T) => Promise<unknown>) {
  return async (parsed: unknown): Promise<void> => {
    const argv = parsed as T;
    try {
      checkTimeout(argv.timeout);
      await withRegistry(argv, (schemas) => work(schemas, argv));
    } catch (error) {
      tell(errorText(error));
      process.exitCode = 1;
    }
  };
}

const show = (argv: Arguments, value: unknown, lines: readonly string[]): Promise<unknown> =>
  write(argv.json ? jsonText(value) : `${printable(lines.join('\n'))}\n`);

const typeOf = ({ schemaType }: SchemaContent): SchemaType => schemaType ?? 'AVRO';

/** Resolves to null instead of rejecting with one of these registry errors. */
const unless = <T>(errorCodes: readonly number[], response: Promise<T>): Promise<T | null> =>
  response.catch((error: unknown) => {
    if (error instanceof RegistryError && errorCodes.includes(error.errorCode)) return null;
    throw error;
  });

async function list(
  { client }: RegistrySchemas,
  argv: With<{ subject?: string; deleted: boolean }>,
): Promise<unknown> {
  const { deleted, subject } = argv;
  const wanted =
    subject === undefined
      ? (await client.subjects({ deleted })).map((name) => [name, 'latest'] as const)
      : (await client.versions(subject, { deleted })).map((version) => [subject, version] as const);
  const fetch = async ([name, version]: (typeof wanted)[number]): Promise<SubjectVersion> => {
    // `latest` is never a deleted version.
    const number =
      deleted && version === 'latest' ? Math.max(...(await client.versions(name, { deleted }))) : version;
    return client.version(name, number, { deleted });
  };
  const rows: { subject: string; version: number; id: number; schemaType: SchemaType }[] = [];
  for (let at = 0; at < wanted.length; at += REQUESTS_AT_ONCE) {
    // A subject may be deleted meanwhile.
    const some = wanted.slice(at, at + REQUESTS_AT_ONCE).map((one) => unless([40401, 40402], fetch(one)));
    for (const found of await Promise.all(some))
      if (found !== null)
        rows.push({
          subject: found.subject,
          version: found.version,
          id: found.id,
          schemaType: typeOf(found),
        });
  }
  return write(
    argv.json ? jsonText(rows) : tableText(['SUBJECT', 'VERSION', 'ID', 'TYPE'], rows.map(Object.values)),
  );
}

async function get(
  { client }: RegistrySchemas,
  argv: With<{ subject?: string; number: string; id?: string; resolved: boolean; deleted: boolean }>,
): Promise<unknown> {
  const { deleted, id, subject } = argv;
  if ((id === undefined) === (subject === undefined))
    throw new ArgumentError('Specify either a subject or --id');
  if (id !== undefined && !/^(?:\d{1,10}|[\da-f-]{36})$/i.test(id))
    throw new ArgumentError(`--id ${id}: expected a number or a GUID`);
  const format = argv.resolved ? 'resolved' : undefined;
  const found = await (id === undefined
    ? client.version(subject!, parseVersion('Version', argv.number), { deleted, format })
    : id.length === 36
      ? client.schemaByGuid(id, { format })
      : client.schemaById(Number(id), { format }));
  if (argv.json) return write(jsonText(found));
  // A pipe or file gets the text as it is stored.
  const text = process.stdout.isTTY === true ? printable(layOut(typeOf(found), found.schema)) : found.schema;
  return write(text.endsWith('\n') ? text : `${text}\n`);
}

function isRegistryResponse(text: string): boolean {
  try {
    const { schema, ...others } = JSON.parse(text);
    const known = /^(?:subject|version|id|guid|schemaType|references|metadata|ruleSet|ts|deleted)$/;
    return typeof schema === 'string' && Object.keys(others).every((name) => known.test(name));
  } catch {
    return false;
  }
}

async function contentOf(client: RegistryClient, path: string, argv: FileArguments): Promise<SchemaContent> {
  let schema: string;
  try {
    schema = decodeText(readFileSync(path === '-' ? 0 : path));
  } catch (error) {
    throw new ArgumentError(`${path}: ${(error as Error).message}`);
  }
  // As a JSON Schema it would be valid, and accept everything.
  if (isRegistryResponse(schema))
    throw new ArgumentError(
      `${path} is a response of the registry, not a schema; save the schema with pyralog schema get`,
    );
  const references: SchemaReference[] = [];
  for (const text of argv.reference ?? []) {
    const [, name, subject, version = 'latest'] = /^(.+?)=(.+?)(?::(\d+|latest))?$/.exec(text) ?? [];
    if (name === undefined || subject === undefined)
      throw new ArgumentError(`--reference ${text}: expected NAME=SUBJECT or NAME=SUBJECT:VERSION`);
    const wanted = parseVersion(`--reference ${name}: version`, version);
    references.push({
      name,
      subject,
      version: wanted === 'latest' ? (await client.version(subject, wanted)).version : wanted,
    });
  }
  let schemaType =
    argv.type ?? (/\.avsc$/i.test(path) ? 'AVRO' : /\.proto$/i.test(path) ? 'PROTOBUF' : undefined);
  if (schemaType === undefined) {
    const latest = await unless([40401], client.version(argv.subject, 'latest'));
    // Both Avro schemas and JSON Schemas are kept in .json files.
    if (latest === null && !/"\$schema"\s*:/.test(schema))
      throw new ArgumentError(`Cannot tell the schema type of ${path}: add --type ${types.join(' or ')}`);
    schemaType = latest === null ? 'JSON' : typeOf(latest);
  }
  if (schemaType === 'JSON') checkWholeJson(path, schema);
  return { schema, schemaType, references };
}

/** A registry ignores what follows the first value, so one brace too many would drop the rest of the schema. */
function checkWholeJson(path: string, text: string): void {
  try {
    parseJson(text, commandBudget('parsing the schema'), { allowsNonFinite: true });
  } catch (error) {
    throw new ArgumentError(`${path}: ${(error as Error).message}`);
  }
}

async function add(
  { client }: RegistrySchemas,
  argv: FileArguments & { readonly file: string },
): Promise<unknown> {
  const { normalize, subject } = argv;
  const content = await contentOf(client, argv.file, argv);
  const registered = await client.register(subject, content, { normalize }).catch((error: unknown) => {
    if (error instanceof RegistryError && error.status === 409)
      error.message = readableRejection(error.message);
    throw error;
  });
  const { id, version = (await client.lookUp(subject, content, { normalize })).version } = registered;
  return show(argv, { subject, version, id }, [`${subject}: version ${version}, id ${id}`]);
}

async function check(
  { client }: RegistrySchemas,
  argv: FileArguments & {
    readonly file: string;
    readonly against?: string;
    readonly requireSubject: boolean;
  },
): Promise<unknown> {
  const { normalize, subject } = argv;
  const against = argv.against === undefined ? null : parseVersion('--against', argv.against);
  const content = await contentOf(client, argv.file, argv);
  const { is_compatible: isCompatible, messages = [] } = await client.checkCompatibility(
    subject,
    against,
    content,
    { normalize },
  );
  if (!isCompatible) process.exitCode = 1;
  // The first version of a subject passes, but so would a misspelled subject.
  const isNew = isCompatible && (await unless([40401], client.versions(subject))) === null;
  const missing = `Subject ${subject} has no versions, so nothing was compared`;
  if (isNew && argv.requireSubject) throw new ArgumentError(missing);
  if (isNew) tell(`${missing}; --require-subject makes that an error\n`);
  else if (content.references?.length === 0 && messages.some((one) => /\breference\b/.test(one)))
    tell('References are not inherited from earlier versions: repeat each --reference\n');
  const lines = [
    `${subject}: ${isNew ? 'valid as a first version' : isCompatible ? 'compatible' : 'not compatible'}`,
    ...readableMessages(messages).map((one) => `  ${one}`),
  ];
  return show(argv, { subject, isCompatible, messages }, lines);
}

async function diff(
  schemas: RegistrySchemas,
  argv: FileArguments & { readonly from?: string; readonly to?: string },
): Promise<unknown> {
  const { client } = schemas;
  const { subject } = argv;
  const isVersion = (text: string): boolean => /^(?:\d+|latest)$/.test(text);
  let { from, to = 'latest' } = argv;
  if (from === undefined) {
    from = (await client.versions(subject)).at(-2)?.toString();
    if (from === undefined)
      throw new ArgumentError(`${subject} has only one version; name a file to compare it with`);
  } else if (argv.to === undefined && !isVersion(from)) [from, to] = ['latest', from];
  const load = async (name: string) => {
    const found = isVersion(name) ? await client.version(subject, parseVersion('Version', name)) : null;
    const content = found ?? (await contentOf(client, name, argv));
    const schema = await schemas.parse(content, subject);
    const text = layOut(
      schema.type,
      schema.print(argv.normalize ? 'normalized' : 'plain', commandBudget('printing')),
    );
    const references = (content.references ?? []).map(
      (one) => `reference ${one.name}=${one.subject}:${one.version}`,
    );
    return {
      label: found === null ? name : `${subject} version ${found.version}`,
      schema,
      text: [...references, text].join('\n'),
    };
  };
  const [old, now] = [await load(from), await load(to)];
  const changes = diffLines(old.text, now.text);
  const [backward, forward] = [
    compatibility(now.schema, old.schema, false),
    compatibility(old.schema, now.schema, true),
  ];
  const summary = (name: string, { isCompatible, findings }: typeof backward): string[] => [
    `${name}: ${!isCompatible ? 'not compatible' : findings.length > 0 ? 'compatible, except by the strict rules' : 'compatible'}`,
    ...findings.map(({ message, path, rule }) => `  ${rule} at ${path}: ${message}`),
  ];
  const lines = [
    `--- ${old.label}`,
    `+++ ${now.label}`,
    ...changes,
    '',
    ...summary('Backward', backward),
    ...summary('Forward', forward),
  ];
  const value = { from: old.label, to: now.label, changes, backward, forward };
  return show(argv, value, changes.length === 0 ? [`${old.label} and ${now.label} are the same`] : lines);
}

/** The findings are those of the strict rules if there are no others. */
function compatibility(
  reader: ParsedSchema,
  writer: ParsedSchema,
  isReaderOlder: boolean,
): { readonly isCompatible: boolean; readonly findings: readonly Incompatibility[] } {
  if (reader.type !== writer.type) {
    const message = `${reader.type} cannot read ${writer.type}`;
    return { isCompatible: false, findings: [{ rule: 'SCHEMA_TYPE_CHANGED', path: '/', message }] };
  }
  const options = { budget: commandBudget('the compatibility check'), isLenient: false, isReaderOlder };
  const findings = reader.checkCanRead(writer, { ...options, isStrict: false });
  if (findings.length > 0) return { isCompatible: false, findings };
  return { isCompatible: true, findings: reader.checkCanRead(writer, { ...options, isStrict: true }) };
}

async function remove(
  { client }: RegistrySchemas,
  argv: With<{ subject: string; number?: string; permanent: boolean; dryRun?: boolean }>,
): Promise<unknown> {
  const { dryRun, permanent, subject } = argv;
  let version = argv.number === undefined ? null : parseVersion('Version', argv.number);
  // After the soft deletion, `latest` would be another version.
  if (version === 'latest') version = (await client.version(subject, version)).version;
  const send = async (query: { permanent?: boolean }): Promise<readonly number[]> =>
    version === null
      ? client.deleteSubject(subject, query)
      : [await client.deleteVersion(subject, version, query)];
  const find = async (query: { deleted: boolean }): Promise<readonly number[]> =>
    version === null
      ? client.versions(subject, query)
      : [(await client.version(subject, version, query)).version];
  if (permanent && !dryRun) await unless(ALREADY_DELETED, send({}));
  const versions = await (dryRun ? find({ deleted: permanent }) : send({ permanent }));
  if (dryRun) tellDryRun();
  const verb = permanent ? 'permanently delete' : 'soft-delete';
  const what = `${versions.length === 1 ? 'version' : 'versions'} ${versions.join(', ')}`;
  return show(argv, { subject, versions, permanent }, [
    `${subject}: ${dryRun ? `would ${verb}` : `${verb}d`} ${what}`,
  ]);
}
