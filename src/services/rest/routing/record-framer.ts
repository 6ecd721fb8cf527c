/** Frames the keys and values of one produce request. */
import type { NewRecord } from '../../../../protocol/batch';
import { PayloadError } from '../../../schema/errors';
import { frameRecord, type TopicFraming, type WriterSchema } from '../../../schema/frame-writer';
import { FIRST_MESSAGE, type Side } from '../../../schema/framing';
import { EXPECTED_FRAMING, type Framing, isFraming } from '../../../text/framing-names';
import type { RestSchema } from '../context';
import { badRequest } from '../errors';
import type { Fields } from '../fields';
import { withRegistry } from '../formats';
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
    const topic = requested === null ? await this.#topicFraming(side) : null;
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

  #topicFraming(side: Side): Promise<TopicFraming | null> {
    const { caller, clients, context, permissions, request } = this.call;
    this.#ofTopic[side] ??= clients.use(caller, ({ cluster, framings }) =>
      withRegistry(context.schemasFor(caller), (schemas) =>
        framings.get(
          { cluster, codecs: context.codecs, memory: request.memory, permissions, schemas },
          this.topic,
          side,
        ),
      ),
    );
    return this.#ofTopic[side];
  }
}
