/** Encodes the JSON keys and values that the user has typed. */
import type { ProducedRecord } from '../../../client/produce/producer';
import { Budget } from '../../../schema/budget';
import { checkConnectValue } from '../../../schema/connect-values';
import { frameRecord, type TopicFraming } from '../../../schema/frame-writer';
import { FIRST_MESSAGE, type Side } from '../../../schema/framing';
import { isJsonObject, parseJson, printJson } from '../../../schema/json';
import { findMessage, messagesOf } from '../../../schema/message-names';
import { everyRight } from '../../../security/authorizer/permissions';
import { brokerCaller } from '../../../security/principal';
import { CONSOLE_CLIENT_ID } from '../../../telemetry/reports';
import { EXPECTED_FRAMING, type Framing, isFraming } from '../../../text/framing-names';
import { clientFor } from '../../admin/client';
import { readTopicFraming } from '../../rest/framings';
import type { Context } from './context';
import { codecOf, PAYLOAD_STEPS, schemasOf } from './decoder';
import { ConsoleError, codeOf, invalid } from './errors';
import type { Input } from './input';

/** @param named  The schema, its message and the framing. */
export async function encode(
  record: ProducedRecord,
  side: Side,
  named: Input,
  topic: string,
  context: Context,
): Promise<ProducedRecord> {
  const requested = framingNamed(named, side);
  const schemas = await schemasOf(context);
  const schema = await (named.has('id')
    ? ((await schemas.byId(named.integer('id'), `${topic}-${side}`)) ?? schemas.byId(named.integer('id'), ''))
    : schemas.version(named.name('subject'), 'latest'));
  if (schema === null) throw new ConsoleError('not-found', `${side}: there is no such schema`);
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
  const payload = codec.encode(parseJson(record[side]!, budget), 'readable', budget);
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

/** Only for a user who may write to the topic. */
export async function topicFraming(
  context: Context,
  topic: string,
  side: Side,
): Promise<TopicFraming | null> {
  const { broker, memory } = context;
  const schemas = await schemasOf({ ...context, permissions: everyRight });
  const { timeoutMs } = context.cluster;
  const cluster = clientFor(broker, brokerCaller, { clientId: CONSOLE_CLIENT_ID, timeoutMs });
  try {
    return await readTopicFraming(
      { cluster, codecs: broker.services.host.codecs, memory, schemas },
      topic,
      side,
    );
  } finally {
    cluster.destroy();
  }
}

/**
 * Checks the payload of Connect's JSON against the schema beside it. The result has no white space, as from the
 * converter, so that an equal key has equal bytes.
 */
export function encodeConnectJson(json: Buffer, side: Side): Buffer {
  const budget = new Budget(PAYLOAD_STEPS, `checking the ${side}`);
  try {
    const envelope = parseJson(json, budget);
    if (!isJsonObject(envelope) || envelope.size !== 2 || !envelope.has('schema') || !envelope.has('payload'))
      throw invalid('expected {"schema": …, "payload": …}');
    checkConnectValue(envelope.get('schema'), envelope.get('payload')!, budget);
    return Buffer.from(printJson(envelope, budget));
  } catch (error) {
    if (codeOf(error) === null) throw error;
    throw invalid(
      `The ${side} cannot be sent as Connect's JSON: ${(error as Error).message}. Choose Text to send it unchecked`,
    );
  }
}

function framingNamed(named: Input, side: Side): Framing | null {
  const text = named.has('framing') ? named.name('framing') : null;
  if (text === null || isFraming(text)) return text;
  throw invalid(`The framing of the ${side}: expected ${EXPECTED_FRAMING}`);
}
