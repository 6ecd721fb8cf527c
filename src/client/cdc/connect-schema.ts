/** The part of a Kafka Connect schema that tells the logical types of a change event's columns. */
import { connectTextIn } from '../../schema/connect-keyword';

export interface ConnectSchema {
  readonly field?: string;
  readonly name?: string | undefined;
  readonly parameters?: { readonly scale?: string; readonly 'connect.decimal.precision'?: string };
  readonly fields?: readonly ConnectSchema[];
  readonly items?: ConnectSchema | undefined;
  /** Of a map. */
  readonly keys?: ConnectSchema;
  readonly values?: ConnectSchema;
  readonly optional?: boolean;
  readonly default?: unknown;
  /** The Avro decoder turns such values into text, but not their default. */
  readonly isAvroLogicalType?: boolean;
  /** Decoded Avro has bytes as Latin-1 text; Connect's JSON has them in base64. */
  readonly hasLatin1Bytes?: boolean;
  /** By default, the Protobuf converter writes NULL like 0, false or an empty string. */
  readonly lacksNulls?: boolean;
}

interface AvroNode {
  readonly name?: string;
  readonly logicalType?: string;
  readonly 'connect.name'?: string;
  readonly items?: unknown;
  readonly fields?: readonly { readonly name: string; readonly type: unknown; readonly default?: unknown }[];
}

interface JsonSchemaNode {
  readonly type?: string;
  readonly title?: string;
  readonly default?: unknown;
  readonly oneOf?: readonly JsonSchemaNode[];
  readonly properties?: Readonly<Record<string, JsonSchemaNode>>;
  readonly additionalProperties?: JsonSchemaNode | boolean;
  readonly items?: JsonSchemaNode;
  readonly 'connect.parameters'?: ConnectSchema['parameters'];
}

/** From the text of a schema in the registry. undefined unless one of Connect's converters has registered it. */
export function connectSchemaOf(text: string): ConnectSchema | undefined {
  try {
    const own = connectTextIn(text);
    if (own !== null) return JSON.parse(own) ?? undefined;
    return (
      fromAvro(text) ??
      (/"connect\.(?:index|type)"/.test(text) ? fromJsonSchema(JSON.parse(text)) : undefined)
    );
  } catch {
    // The registry accepts comments in a schema. Its columns then stay as they are stored.
    return undefined;
  }
}

/** Confluent's JSON Schema converter writes the name of a type as its title, and an optional type as a union with null. */
function fromJsonSchema(node: JsonSchemaNode): ConnectSchema {
  const [first, ...others] = node.oneOf?.filter(({ type }) => type !== 'null') ?? [];
  if (first !== undefined) return others.length > 0 ? {} : { ...fromJsonSchema(first), optional: true };
  const { additionalProperties, items, properties, 'connect.parameters': parameters = {} } = node;
  return {
    // With `decimal.format=NUMERIC`, a decimal needs no conversion.
    name: node.type === 'number' ? undefined : node.title,
    parameters,
    default: node.default,
    fields: Object.entries(properties ?? {}).map(([field, type]) => ({ ...fromJsonSchema(type), field })),
    items: items && fromJsonSchema(items),
    ...(typeof additionalProperties === 'object' && !properties
      ? { values: fromJsonSchema(additionalProperties) }
      : {}),
  };
}

/** Confluent's Protobuf converter keeps only the name of the whole schema, as that of the message. */
export const fromProtobuf = (text: string): ConnectSchema => ({
  lacksNulls: !/\boptional\s|google\/protobuf\/wrappers/.test(text),
});

/** Debezium's key, event or flattened row. */
export const isDebeziumMessage = (fullName: string): boolean =>
  /^(?!google\.).+\.(?:Key|Value|Envelope)$/.test(fullName);

/** Connect's Avro converter keeps logical types in `connect.name`. */
function fromAvro(avro: string): ConnectSchema | undefined {
  if (!avro.includes('"connect.name"')) return undefined;
  const named = new Map<string, ConnectSchema>();
  const shortName = (name: string): string => name.slice(name.lastIndexOf('.') + 1);
  const convert = (type: unknown): ConnectSchema => {
    if (Array.isArray(type)) return convert(type.find((branch) => branch !== 'null'));
    if (typeof type === 'string') return named.get(shortName(type)) ?? {};
    const node = (type ?? {}) as AvroNode;
    const schema = {
      // The Avro decoder has already turned Avro's own logical types into text.
      name: node.logicalType === undefined ? node['connect.name'] : undefined,
      fields:
        node.fields?.map((field) => ({
          ...convert(field.type),
          field: field.name,
          optional: Array.isArray(field.type),
          default: field.default,
        })) ?? [],
      items: node.items === undefined ? undefined : convert(node.items),
      isAvroLogicalType: node.logicalType !== undefined,
      hasLatin1Bytes: true,
    };
    if (node.name !== undefined) named.set(shortName(node.name), schema);
    return schema;
  };
  return convert(JSON.parse(avro));
}
