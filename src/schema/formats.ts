/** Loads each format on first use. */
import { SchemaError } from './errors';
import type { SchemaFormat, SchemaType } from './format';

const loaders: Readonly<Partial<Record<SchemaType, () => Promise<SchemaFormat>>>> = {
  // Apache Avro 1.12.
  AVRO: async () => (await import('./avro')).avroFormat,

  // Protobuf, as text or as a base64 descriptor.
  PROTOBUF: async () => (await import('./protobuf/index')).protobufFormat,

  // JSON Schema, drafts 4 to 2020-12.
  JSON: async () => (await import('./json-schema')).jsonSchemaFormat,
};

export const isSchemaType = (name: string): name is SchemaType =>
  name === 'AVRO' || name === 'JSON' || name === 'PROTOBUF';

/** @throws SchemaError */
export async function loadFormat(type: SchemaType): Promise<SchemaFormat> {
  const load = loaders[type];
  if (load === undefined) throw new SchemaError(`the schema type ${type} is not supported`);
  return load();
}
