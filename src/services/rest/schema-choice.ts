/** Finds or registers the schema that a produce request names. */
import type { SchemaType } from '../../schema/format';
import type { SchemaLoader } from '../../schema/formats/loader';
import { FIRST_MESSAGE } from '../../schema/framing';
import type { LoadedSchema } from '../../schema/loaded-schema';
import type { Caller } from '../../security/principal';
import type { RestContext, RestSchemas, RestSchemaVersion } from './context';
import { badRequest, RestError, RestErrorCode } from './errors';
import { type Side, throwThreadError, withRegistry } from './formats';

export const STRATEGIES = ['TOPIC_NAME', 'RECORD_NAME', 'TOPIC_RECORD_NAME'] as const;

/** At most one of `id`, `version` and `text` is set; with none, the subject's latest version is meant. */
export interface SchemaChoice {
  readonly topic: string;
  readonly side: Side;
  /** Required with `text`. */
  readonly type: SchemaType | null;
  readonly id: number | null;
  readonly text: string | null;
  readonly version?: number | null;
  readonly subject?: string | null;
  readonly strategy?: (typeof STRATEGIES)[number] | null;
}

interface Resolving {
  readonly caller: Caller;
  readonly context: RestContext;
  readonly loader: SchemaLoader;
}

/** @throws RestError */
export async function resolveSchema(call: Resolving, choice: SchemaChoice): Promise<RestSchemaVersion> {
  const schema = await withRegistry(call.context.schemasFor(call.caller), (registry) =>
    find(call, registry, choice),
  );
  if (choice.type === null || schema.parsed.type === choice.type) return schema;
  throw failure(`Schema ${schema.id} has the type ${schema.parsed.type}, not ${choice.type}`);
}

export async function recordNameOf(
  parsed: LoadedSchema,
  topic: string,
  context: RestContext,
): Promise<string | null> {
  const message = FIRST_MESSAGE;
  const codec = parsed.codec(message);
  return codec === null
    ? context.runTask(parsed, { kind: 'name', message }, topic).catch(throwThreadError)
    : codec.recordName;
}

const failure = (message: string): RestError => new RestError(RestErrorCode.SERIALIZATION_FAILED, message);

async function find(
  { context, loader }: Resolving,
  registry: RestSchemas,
  choice: SchemaChoice,
): Promise<RestSchemaVersion> {
  const { id, side, strategy, text, topic, type, version } = choice;
  const topicSubject = `${topic}-${side}`;
  const known = choice.subject ?? ((strategy ?? 'TOPIC_NAME') === 'TOPIC_NAME' ? topicSubject : null);
  const subjectOf = async (parsed: LoadedSchema): Promise<string> => {
    const name = await recordNameOf(parsed, topic, context);
    if (name === null) throw badRequest(`The strategy ${strategy} needs a schema that has a name`);
    return strategy === 'RECORD_NAME' ? name : `${topic}-${name}`;
  };
  if (id !== null) {
    const schema = await registry.byId(id, known ?? topicSubject);
    if (schema === null) throw failure(`Schema ${id} does not exist`);
    const subject = known ?? (await subjectOf(schema.parsed));
    const found = await registry.versionOf(subject, id);
    if (found === null) throw failure(`Schema ${id} is not a version of subject ${subject}`);
    return { ...schema, subject, version: found };
  }
  if (text !== null) {
    const source = { text, references: [] };
    const subject = known ?? (await subjectOf(await loader.load(type!, source)));
    return registry.register(subject, type!, text);
  }
  if (known === null) throw badRequest(`The strategy ${strategy} needs schema_id or schema`);
  const schema = await registry.version(known, version ?? 'latest');
  if (schema !== null) return schema;
  throw version == null
    ? failure(`Subject ${known} has no schema; for data without one, set the type`)
    : badRequest(`Subject ${known} has no version ${version}`);
}
