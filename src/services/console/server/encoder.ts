/** Encodes the JSON keys and values that the user has typed, with decimals and dates as the console shows them. */
import { isDebeziumMessage } from '../../../client/cdc/connect-schema';
import { storedJson } from '../../../client/cdc/stored-values';
import type { ProducedRecord } from '../../../client/produce/producer';
import { Budget } from '../../../schema/budget';
import { frameRecord, type TopicFraming } from '../../../schema/frame-writer';
import { FIRST_MESSAGE, type Side } from '../../../schema/framing';
import { parseJson } from '../../../schema/json';
import { findMessage, messagesOf } from '../../../schema/message-names';
import { Operation, Resource } from '../../../security/authorizer/actions';
import { everyRight } from '../../../security/authorizer/permissions';
import { brokerCaller } from '../../../security/principal';
import { CONSOLE_CLIENT_ID } from '../../../telemetry/reports';
import { EXPECTED_FRAMING, type Framing, isFraming } from '../../../text/framing-names';
import { clientFor } from '../../admin/client';
import { readTopicFraming } from '../../rest/framings';
import type { SchemaContext } from './context';
import { codecOf, connectSchemaIn, PARSED_VALUES_MAX, PAYLOAD_STEPS, schemasOf } from './decoder';
import { ConsoleError, invalid } from './errors';
import type { Input } from './input';

/** @param named  The schema, its message and the framing. */
export async function encode(
  record: ProducedRecord,
  side: Side,
  named: Input,
  topic: string,
  context: SchemaContext,
): Promise<ProducedRecord> {
  const requested = framingNamed(named, side);
  const schemas = await schemasOf(context);
  const schema = await (named.has('id')
    ? ((await schemas.byId(named.integer('id'), `${topic}-${side}`)) ?? schemas.byId(named.integer('id'), ''))
    : schemas.version(named.name('subject'), 'latest'));
  if (schema === null) {
    const wanted = named.has('id') ? `id ${named.integer('id')}` : `subject ${named.name('subject')}`;
    throw new ConsoleError('not-found', `${side}: there is no such schema (${wanted})`);
  }
  const { guid, id, parsed } = schema;
  const indexes =
    parsed.type === 'PROTOBUF' && named.has('message')
      ? findMessage(
          messagesOf((at) => codecOf(schema, at)),
          named.name('message'),
        )
      : FIRST_MESSAGE;
  if (typeof indexes === 'string') throw invalid(`The message of the ${side}: expected one of ${indexes}`);
  const ofTopic = requested === null ? await topicFraming(context, topic, side) : null;
  const budget = new Budget(PAYLOAD_STEPS, `encoding the ${side}`);
  const codec = codecOf(schema, indexes);
  const [typed, connect] = [parseJson(record[side]!, budget), connectSchemaIn(schema)];
  const json = connect ? parseJson(storedJson(record[side]!, connect, PARSED_VALUES_MAX), budget) : typed;
  const payload = codec.encode(json, isDebeziumMessage(codec.recordName ?? '') ? 'row' : 'readable', budget);
  const writer = {
    id,
    guid,
    type: parsed.type,
    text: parsed.source.text,
    indexes,
    recordName: codec.recordName,
  };
  return frameRecord({ ...record, [side]: payload }, side, writer, { requested, topic: ofTopic });
}

/** Reads with the broker's permissions. null unless the user may write to the topic, also once it has been read. */
export async function topicFraming(
  context: SchemaContext,
  topic: string,
  side: Side,
): Promise<TopicFraming | null> {
  const { broker, memory } = context;
  const schemas = await schemasOf({ ...context, permissions: everyRight });
  const { timeoutMs } = context.cluster;
  const cluster = clientFor(broker, brokerCaller, { clientId: CONSOLE_CLIENT_ID, timeoutMs });
  try {
    const framing = await readTopicFraming(
      { cluster, codecs: broker.services.host.codecs, memory, schemas },
      topic,
      side,
    );
    return context.permissions.sees(Operation.write, Resource.topic, topic) ? framing : null;
  } finally {
    cluster.destroy();
  }
}

function framingNamed(named: Input, side: Side): Framing | null {
  const text = named.has('framing') ? named.name('framing') : null;
  if (text === null || isFraming(text)) return text;
  throw invalid(`The framing of the ${side}: expected ${EXPECTED_FRAMING}`);
}
