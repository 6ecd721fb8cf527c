/** Encodes the JSON keys and values that one request writes to a topic. */
import type { ProducedRecord } from '../../../client/produce/producer';
import { type Fields, isDecodedIn, isJsonIn } from '../../../client/produce/record-json';
import { Budget } from '../../../schema/budget';
import { frameRecord, type TopicFraming } from '../../../schema/frame-writer';
import { FIRST_MESSAGE, type Side } from '../../../schema/framing';
import { parseJson } from '../../../schema/json';
import { findMessage, messagesOf } from '../../../schema/message-names';
import { EXPECTED_FRAMING, type Framing, isFraming } from '../../../text/framing-names';
import { readTopicFraming } from '../../rest/framings';
import type { Context } from './context';
import { codecOf, hasSchemas, PAYLOAD_STEPS, schemasOf } from './decoder';
import { ConsoleError, invalid } from './errors';
import type { Input } from './input';

export class Encoder {
  readonly #ofTopic: Partial<Record<Side, Promise<TopicFraming | null>>> = {};

  constructor(
    private readonly context: Context,
    private readonly topic: string,
  ) {}

  /** @param named  The schema, its message and the framing. */
  async encode(record: ProducedRecord, side: Side, named: Input): Promise<ProducedRecord> {
    const requested = framingNamed(named, side);
    const schemas = await schemasOf(this.context);
    const schema = await (named.has('id')
      ? ((await schemas.byId(named.integer('id'), `${this.topic}-${side}`)) ??
        schemas.byId(named.integer('id'), ''))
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
    const topic = requested === null ? await this.#topicFraming(side) : null;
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
    return frameRecord({ ...record, [side]: payload }, side, writer, { requested, topic });
  }

  /** An upload is written as it is, so a decoded download would stop the consumers that expect a schema. */
  async checkUpload(fields: Fields, record: ProducedRecord, side: Side): Promise<void> {
    const isDownloaded = fields.has('offset') && isJsonIn(fields, side) && hasSchemas(this.context);
    if (isDecodedIn(fields, record, side) || (isDownloaded && (await this.#topicFraming(side)) !== null))
      throw invalid(
        `the ${side} is decoded JSON, which a consumer that expects a schema cannot read. Upload the records as stored, or use pyralog produce --json --encode`,
      );
  }

  #topicFraming(side: Side): Promise<TopicFraming | null> {
    const { broker, cluster, memory, permissions } = this.context;
    const { codecs } = broker.services.host;
    this.#ofTopic[side] ??= schemasOf(this.context)
      .then((schemas) =>
        readTopicFraming({ cluster, codecs, memory, permissions, schemas }, this.topic, side),
      )
      .then((found) => (found === 'denied' ? null : found));
    return this.#ofTopic[side];
  }
}

function framingNamed(named: Input, side: Side): Framing | null {
  const text = named.has('framing') ? named.name('framing') : null;
  if (text === null || isFraming(text)) return text;
  throw invalid(`The framing of the ${side}: expected ${EXPECTED_FRAMING}`);
}
