/** Encodes the JSON keys and values of `produce` with the schemas of their subjects. */

import { isUtf8 } from 'node:buffer';
import type { Argv } from 'yargs';
import { RegistryError } from '../../client/registry/registry-client';
import type { RegistrySchemas } from '../../client/registry/registry-schemas';
import { LimitError, PayloadError } from '../../schema/errors';
import type { ParsedSchema } from '../../schema/format';
import { FIRST_MESSAGE, frame, type Side, withoutFramingHeaders } from '../../schema/framing';
import { JsonSyntaxError, type JsonValue, parseJson } from '../../schema/json';
import { findMessage, messagesOf } from '../../schema/message-names';
import type { InputRecord } from './input-records';
import { ArgumentError } from './output';
import { commandBudget, parseVersion } from './registry-options';

const sides = ['key', 'value'] as const;

export type SchemaArguments = {
  readonly [name in `${Side}${'Subject' | 'Version' | 'Message'}`]: string | undefined;
};

/** From JSON text to a framed payload; null leaves that side as it is. */
export type Encoders = Readonly<Record<Side, ((json: Buffer) => Buffer) | null>>;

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
        defaultDescription: 'the first',
      });
  }
  return command;
}

const selects = (argv: SchemaArguments, side: Side): boolean =>
  (argv[`${side}Subject`] ?? argv[`${side}Version`] ?? argv[`${side}Message`]) !== undefined;

export const hasSchemaOption = (argv: SchemaArguments): boolean => sides.some((side) => selects(argv, side));

export async function loadEncoders(
  schemas: RegistrySchemas,
  topic: string,
  argv: SchemaArguments,
): Promise<Encoders> {
  return {
    key: await loadEncoder(schemas, topic, argv, 'key'),
    value: await loadEncoder(schemas, topic, argv, 'value'),
  };
}

async function loadEncoder(
  schemas: RegistrySchemas,
  topic: string,
  argv: SchemaArguments,
  side: Side,
): Promise<Encoders[Side]> {
  const subject = argv[`${side}Subject`] ?? `${topic}-${side}`;
  const version = parseVersion(`--${side}-version`, argv[`${side}Version`] ?? 'latest');
  const found = await schemas.client.version(subject, version).catch((error: unknown) => {
    if (error instanceof RegistryError && error.errorCode === 40401 && !selects(argv, side)) return null;
    throw error;
  });
  if (found === null) return null;
  const schema = await schemas.parse(found, subject);
  const message = argv[`${side}Message`];
  if (message !== undefined && schema.type !== 'PROTOBUF')
    throw new ArgumentError(`--${side}-message: the schema of ${subject} is ${schema.type}, not PROTOBUF`);
  const indexes =
    message === undefined ? FIRST_MESSAGE : messageIndexes(schema, `--${side}-message`, message);
  const codec = schema.codec(indexes, commandBudget('compiling the schema'));
  return (json) => {
    const payload = codec.encode(parseInput(json, side), 'readable', commandBudget('encoding'));
    return frame(found.id, schema.type === 'PROTOBUF' ? indexes : null, payload);
  };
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

function messageIndexes(schema: ParsedSchema, option: string, wanted: string): readonly number[] {
  const budget = commandBudget('listing the messages');
  const found = findMessage(
    messagesOf((indexes) => schema.codec(indexes, budget)),
    wanted,
  );
  if (typeof found === 'string') throw new ArgumentError(`${option} ${wanted}: expected one of ${found}`);
  return found;
}

/** @throws ArgumentError  with the number of the line, after the records before it. */
export function* encodeRecords(records: Iterable<InputRecord>, encoders: Encoders): Generator<InputRecord> {
  for (const record of records) {
    const [key = null, value = null] = sides.map((side) => {
      const json = record[side];
      try {
        return json === null ? null : (encoders[side]?.(json) ?? json);
      } catch (error) {
        if (
          !(error instanceof PayloadError || error instanceof JsonSyntaxError || error instanceof LimitError)
        )
          throw error;
        const reason = error.message.replace(/^line 1: /, '');
        throw new ArgumentError(`Line ${record.line}: cannot encode the ${side}: ${reason}`);
      }
    });
    yield {
      ...record,
      key,
      value,
      headers: withoutFramingHeaders(record.headers ?? [], (side) => encoders[side] !== null),
    };
  }
}
