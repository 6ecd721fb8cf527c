/** Loads each format on first use. It has a folder of its own because the formats import from the one above. */
import { SchemaError } from '../errors';
import type { SchemaFormat, SchemaType } from '../format';

const loaders: Readonly<Record<SchemaType, () => Promise<SchemaFormat>>> = {
  AVRO: async () => (await import('../avro')).avroFormat,
  PROTOBUF: async () => (await import('../protobuf')).protobufFormat,
  JSON: async () => (await import('../json-schema')).jsonSchemaFormat,
};

export const isSchemaType = (name: string): name is SchemaType => Object.hasOwn(loaders, name);

/** @throws SchemaError  for another type, which another registry may have stored. */
export async function loadFormat(type: SchemaType): Promise<SchemaFormat> {
  if (!isSchemaType(type)) throw new SchemaError(`the schema type ${type} is not supported`);
  return loaders[type]();
}
