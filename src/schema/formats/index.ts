/** Loads each format on first use. It has a folder of its own because the formats import from the one above. */
import { SchemaError } from '../errors';
import type { SchemaFormat, SchemaType } from '../format';

/** Resolves after the event loop has had time for other work. */
export type NextTurn = () => Promise<void>;

const loaders: Readonly<Record<SchemaType, (nextTurn?: NextTurn) => Promise<SchemaFormat>>> = {
  AVRO: async () => (await import('../avro')).avroFormat,
  async PROTOBUF(nextTurn) {
    const steps = (await import('../protobuf')).loadProtobuf();
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done) return step.value;
      await nextTurn?.();
    }
  },
  JSON: async () => (await import('../json-schema')).jsonSchemaFormat,
};

export const isSchemaType = (name: string): name is SchemaType => Object.hasOwn(loaders, name);

/** @throws SchemaError  for another type, which another registry may have stored. */
export async function loadFormat(type: SchemaType, nextTurn?: NextTurn): Promise<SchemaFormat> {
  if (!isSchemaType(type)) throw new SchemaError(`the schema type ${type} is not supported`);
  await nextTurn?.();
  const format = await loaders[type](nextTurn);
  await nextTurn?.();
  return format;
}
