/** Lends the console's encoder and decoder to the test controls `send` and `wait-for-records`. */
import type { RunningBroker } from '../../../broker/broker';
import type { ReadRecord } from '../../../client/consume/reader';
import type { ProducedRecord } from '../../../client/produce/producer';
import { readFrames, type Side } from '../../../schema/framing';
import { everyRight } from '../../../security/authorizer/permissions';
import { httpMemoryOf } from '../../admin/memory';
import type { Apis, SchemaContext } from './context';
import { Decoder, openSchemas } from './decoder';
import { encode } from './encoder';
import { ConsoleError, codeOf, invalid } from './errors';
import { Input } from './input';

const FIELDS: readonly string[] = ['subject', 'id', 'schema', 'schemaType', 'message', 'framing'];
const TIMEOUT_MS = 15_000;

export function recordSchemasOf(broker: RunningBroker, loadApis: () => Promise<Apis>) {
  const newContext = (): SchemaContext => ({
    broker,
    loadApis,
    permissions: everyRight,
    cluster: { timeoutMs: TIMEOUT_MS },
    memory: httpMemoryOf(broker.services).open('test controls'),
  });
  // The decoder takes only its limits from the account, so there is nothing to release.
  const decoder = new Decoder(newContext());
  return {
    async encode(record: ProducedRecord, side: Side, schema: object, topic: string): Promise<ProducedRecord> {
      const context = newContext();
      try {
        const named = await registered(new Input(schema, 'The schema'), `${topic}-${side}`, context);
        return await encode(record, side, named, topic, context);
      } catch (error) {
        const code = codeOf(error);
        if (code === null) throw error;
        throw new ConsoleError(code, `${side}Schema: ${(error as Error).message.replace(`${side}: `, '')}`);
      } finally {
        context.memory.close();
      }
    },
    async decode({ headers, topic, ...record }: ReadRecord, side: Side) {
      const stored = record[side];
      if (stored === null) return null;
      const frames = readFrames(stored, headers, side);
      const { bytes, format, problem, source } = await decoder.withSchema(stored, frames, topic, side);
      // `source` lacks the conversion of Connect's dates and decimals, so the encoder accepts it again.
      if (format !== undefined) return { json: (source ?? bytes).toString() };
      return problem === undefined ? null : { problem };
    },
  };
}

/** Registers the schema if the test has passed its text, and returns what `encode` takes. */
async function registered(named: Input, topicSubject: string, context: SchemaContext): Promise<Input> {
  const { fields } = named;
  const unknown = Object.keys(fields).find((name) => !FIELDS.includes(name));
  if (unknown !== undefined) throw invalid(`${unknown}: unknown field; expected ${FIELDS.join(', ')}`);
  if (named.has('id') && (named.has('schema') || named.has('subject')))
    throw invalid('id cannot be combined with schema or subject');
  const subject = named.has('subject') ? named.name('subject') : topicSubject;
  if (!named.has('schema')) {
    if (named.has('schemaType')) throw invalid('schemaType needs schema');
    return new Input({ ...fields, subject });
  }
  const type = named.choice('schemaType', ['AVRO', 'JSON', 'PROTOBUF'] as const);
  const text = typeof fields.schema === 'string' ? fields.schema : JSON.stringify(fields.schema);
  const { id } = await (await openSchemas(context)).register(subject, type, text);
  return new Input({ ...fields, id });
}
