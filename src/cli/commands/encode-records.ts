/** Encodes the JSON keys and values of `produce` with the schemas of their subjects, or of Connect's JSON. */

import { isUtf8 } from 'node:buffer';
import type { Argv } from 'yargs';
import { type ConnectSchema, connectSchemaOf } from '../../client/cdc/connect-schema';
import { storedFromEitherForm } from '../../client/cdc/either-form';
import { parseOrNull } from '../../client/cdc/json-fields';
import { mayBeEnvelope } from '../../client/cdc/logical-values';
import type { Cluster } from '../../client/cluster';
import { RegistryError } from '../../client/registry/registry-client';
import type { RegistrySchemas } from '../../client/registry/registry-schemas';
import {
  findConnectEnvelope,
  findTopicFraming,
  type SchemaLookup,
} from '../../client/registry/topic-framing';
import { isConnectEnvelope, writeConnectJson } from '../../schema/connect-json';
import { isConnectSchema } from '../../schema/connect-keyword';
import { LimitError, PayloadError } from '../../schema/errors';
import { frameRecord, type TopicFraming } from '../../schema/frame-writer';
import { FIRST_MESSAGE, type Side } from '../../schema/framing';
import { JsonSyntaxError, type JsonValue, parseJson, printJson, toPlain } from '../../schema/json';
import { findMessage, messagesOf } from '../../schema/message-names';
import { EXPECTED_FRAMING, ID_FORMS, isFraming } from '../../text/framing-names';
import type { InputRecord } from './input-records';
import { ArgumentError, tell } from './output';
import { commandBudget, parseVersion } from './registry-options';

const sides = ['key', 'value'] as const;

export type SchemaArguments = {
  readonly [name in `${Side}${'Subject' | 'Version' | 'Message' | 'Framing'}`]: string | undefined;
};

/** Each encodes and frames the JSON that a record has on its side; null leaves that side as it is. */
export type Encoders = Readonly<Record<Side, ((record: InputRecord) => InputRecord) | null>>;

export function withSchemaOptions(command: Argv): Argv {
  for (const side of sides) {
    command
      .option(`${side}-subject`, {
        type: 'string',
        describe: `Encode each ${side} with a schema of this subject`,
        defaultDescription: `TOPIC-${side}, if it exists`,
      })
      .option(`${side}-version`, { type: 'string', describe: 'Its version', defaultDescription: 'latest' })
      .option(`${side}-message`, {
        type: 'string',
        describe: 'The name of its Protobuf message',
        defaultDescription: 'that of the copied record, or the first',
      })
      .option(`${side}-framing`, {
        type: 'string',
        describe:
          side === 'key'
            ? 'As --value-framing, for keys'
            : `How a value names its schema: ${Object.keys(ID_FORMS).join(', ')}`,
        defaultDescription: "that of the copied record, or of the topic's records",
      });
  }
  return command;
}

const selects = (argv: SchemaArguments, side: Side): boolean =>
  (argv[`${side}Subject`] ?? argv[`${side}Version`] ?? argv[`${side}Message`] ?? argv[`${side}Framing`]) !==
  undefined;

export const hasSchemaOption = (argv: SchemaArguments): boolean => sides.some((side) => selects(argv, side));

export async function loadEncoders(
  cluster: Cluster,
  schemas: RegistrySchemas,
  topic: string,
  argv: SchemaArguments,
): Promise<Encoders> {
  return {
    key: await loadEncoder(cluster, schemas, topic, argv, 'key'),
    value: await loadEncoder(cluster, schemas, topic, argv, 'value'),
  };
}

/** For the sides on which the topic has the envelopes of Connect's JSON converter, and no option selects a schema. */
export async function loadConnectEncoders(
  cluster: Cluster,
  topic: string,
  argv: SchemaArguments,
): Promise<Encoders> {
  const load = async (side: Side): Promise<Encoders[Side]> => {
    const model = selects(argv, side) ? null : await findConnectEnvelope({ cluster, topic }, side);
    if (model === null) return null;
    const schema = toPlain(model.get('schema')!) as ConnectSchema | null;
    const example = bytesOf(model.get('payload')!);
    return (record) => {
      const json = parseConnectInput(record[side]!, side, schema, example);
      return { ...record, [side]: writeConnectJson(json, model, commandBudget('encoding')) };
    };
  };
  return { key: await load('key'), value: await load('value') };
}

async function loadEncoder(
  cluster: Cluster,
  schemas: RegistrySchemas,
  topic: string,
  argv: SchemaArguments,
  side: Side,
): Promise<Encoders[Side]> {
  const subject = argv[`${side}Subject`] ?? `${topic}-${side}`;
  const version = parseVersion(`--${side}-version`, argv[`${side}Version`] ?? 'latest');
  const chosen = argv[`${side}Framing`];
  if (chosen !== undefined && !isFraming(chosen))
    throw new ArgumentError(`--${side}-framing ${chosen}: expected ${EXPECTED_FRAMING}`);
  const found = await schemas.client.version(subject, version).catch((error: unknown) => {
    if (error instanceof RegistryError && error.errorCode === 40401 && !selects(argv, side)) return null;
    throw error;
  });
  if (found === null) return null;
  const schema = await schemas.parse(found, subject);
  const message = argv[`${side}Message`];
  if (message !== undefined && schema.type !== 'PROTOBUF')
    throw new ArgumentError(`--${side}-message: the schema of ${subject} is ${schema.type}, not PROTOBUF`);
  const budget = commandBudget('listing the messages');
  const messages = schema.type === 'PROTOBUF' ? messagesOf((indexes) => schema.codec(indexes, budget)) : null;
  const named = message === undefined ? null : findMessage(messages!, message);
  if (typeof named === 'string')
    throw new ArgumentError(`--${side}-message ${message}: expected one of ${named}`);
  const { guid, id, schema: text } = found;
  // Avro's decimals are numbers in both forms, and a JSON Schema accepts only the stored one.
  const connect = isConnectSchema(text) ? connectSchemaOf(text) : undefined;
  const ofTopic =
    chosen === undefined ? await topicFraming(cluster, lookupIn(schemas, subject), topic, side) : null;
  return (record) => {
    const stored = record.stored?.[side];
    // A copy to a schema without the record's message takes the first, if the JSON fits it.
    const indexes = named ?? messages?.get(stored?.message ?? '') ?? FIRST_MESSAGE;
    const codec = schema.codec(indexes, commandBudget('compiling the schema'));
    const writer = { id, guid, type: schema.type, text, indexes, recordName: codec.recordName };
    const json = connect ? parseConnectInput(record[side]!, side, connect) : parseInput(record[side]!, side);
    const payload = codec.encode(json, 'readable', commandBudget('encoding'));
    const requested = chosen ?? stored?.framing ?? null;
    return frameRecord({ ...record, [side]: payload }, side, writer, { requested, topic: ofTopic });
  };
}

const lookupIn = (schemas: RegistrySchemas, subject: string): SchemaLookup => ({
  subjectsOf: async (name) => (await schemas.client.versionsWith(name, subject)).map((one) => one.subject),
  load: (name) =>
    typeof name === 'string'
      ? schemas.byGuid(name)
      : schemas.byId(name, subject).catch(() => schemas.byId(name)),
});

async function topicFraming(
  cluster: Cluster,
  schemas: SchemaLookup,
  topic: string,
  side: Side,
): Promise<TopicFraming | null> {
  const found = await findTopicFraming({ cluster, schemas, topic, side });
  if (found !== 'denied') return found;
  tell(
    `Warning: the framing of the ${side}s in ${topic} is unknown without the Read permission; set --${side}-framing\n`,
  );
  return null;
}

function parseInput(json: Buffer, side: Side): JsonValue {
  if (!isUtf8(json)) throw new PayloadError('it is not valid UTF-8; save the input as UTF-8');
  try {
    return parseJson(json, commandBudget('parsing the JSON'));
  } catch (error) {
    // A key such as customer-7 needs no quotes.
    const text = json.toString();
    if (error instanceof JsonSyntaxError && side === 'key' && !/^\s*["[{]/.test(text)) return text;
    throw error;
  }
}

const bytesOf = (json: JsonValue): Buffer => Buffer.from(printJson(json, commandBudget('encoding')));

/** A whole envelope is in the stored form already. */
function parseConnectInput(
  text: Buffer,
  side: Side,
  schema: ConnectSchema | null,
  model?: Buffer,
): JsonValue {
  const json = parseInput(text, side);
  // `consume --json` prints an envelope as a string.
  const quoted = typeof json === 'string' && mayBeEnvelope(Buffer.from(json)) ? Buffer.from(json) : null;
  const envelope = quoted && parseOrNull(quoted) ? parseInput(quoted, side) : json;
  if (isConnectEnvelope(envelope)) return envelope;
  // Only the text itself has the escapes that mark base64.
  const strict = parseOrNull(text) === null ? bytesOf(json) : text;
  return parseInput(storedFromEitherForm(strict, schema, model), side);
}

/** @throws ArgumentError  with the number of the line, after the records before it. */
export function* encodeRecords(records: Iterable<InputRecord>, encoders: Encoders): Generator<InputRecord> {
  for (let record of records) {
    for (const side of sides) {
      try {
        if (record[side] !== null) record = encoders[side]?.(record) ?? record;
      } catch (error) {
        if (
          !(error instanceof PayloadError || error instanceof JsonSyntaxError || error instanceof LimitError)
        )
          throw error;
        const reason = error.message.replace(/^line 1: /, '');
        throw new ArgumentError(`Line ${record.line}: cannot encode the ${side}: ${reason}`);
      }
    }
    yield record;
  }
}
