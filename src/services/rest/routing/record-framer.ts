/** Frames the keys and values of one produce request. */
import type { NewRecord } from '../../../../protocol/batch';
import { PayloadError } from '../../../schema/errors';
import { frameRecord, type TopicFraming, type WriterSchema } from '../../../schema/frame-writer';
import { FIRST_MESSAGE, type Side } from '../../../schema/framing';
import { Operation, Resource } from '../../../security/authorizer/actions';
import { brokerCaller } from '../../../security/principal';
import { EXPECTED_FRAMING, type Framing, isFraming } from '../../../text/framing-names';
import type { RestSchema } from '../context';
import { badRequest } from '../errors';
import type { Fields } from '../fields';
import { withRegistry } from '../formats';
import { readTopicFraming } from '../framings';
import { recordNameOf } from '../schema-choice';
import type { Call } from './route';

export function framingIn(fields: Fields, name: string): Framing | null {
  const text = fields.text(name);
  if (text === null || isFraming(text)) return text;
  throw badRequest(`${fields.pathOf(name)} must be ${EXPECTED_FRAMING}`);
}

export class RecordFramer {
  readonly #ofTopic: Partial<Record<Side, Promise<TopicFraming | null>>> = {};
  readonly #writers = new Map<RestSchema, WriterSchema>();

  constructor(
    private readonly call: Call,
    private readonly topic: string,
  ) {}

  /** @throws RestError */
  async frame<R extends NewRecord>(
    record: R,
    side: Side,
    schema: RestSchema,
    requested: Framing | null,
  ): Promise<R> {
    if (record[side] === null) return record;
    const writer = this.#writers.get(schema) ?? (await this.#writerOf(schema));
    if (requested === null) this.#ofTopic[side] ??= this.#topicFraming(side);
    const topic = requested === null ? await this.#ofTopic[side]! : null;
    try {
      return frameRecord(record, side, writer, { requested, topic });
    } catch (error) {
      throw error instanceof PayloadError ? badRequest(`${side}: ${error.message}`) : error;
    }
  }

  async #writerOf(schema: RestSchema): Promise<WriterSchema> {
    const { guid, id, parsed } = schema;
    const recordName = await recordNameOf(parsed, this.topic, this.call.context);
    const writer = {
      id,
      guid,
      type: parsed.type,
      text: parsed.source.text,
      indexes: FIRST_MESSAGE,
      recordName,
    };
    this.#writers.set(schema, writer);
    return writer;
  }

  async #topicFraming(side: Side): Promise<TopicFraming | null> {
    const { clients, context, permissions, request } = this.call;
    // The broker will reject the record, and the response must reveal nothing about the topic.
    const mayWrite = (): boolean => permissions.sees(Operation.write, Resource.topic, this.topic);
    if (!mayWrite()) return null;
    const framing = await clients.framings.get(this.topic, side, () =>
      clients.use(brokerCaller, ({ cluster }) =>
        withRegistry(context.schemasFor(brokerCaller), (schemas) =>
          readTopicFraming(
            { cluster, codecs: context.codecs, memory: request.memory, schemas },
            this.topic,
            side,
          ),
        ),
      ),
    );
    // The name may have passed to another owner's topic during the read.
    return mayWrite() ? framing : null;
  }
}
