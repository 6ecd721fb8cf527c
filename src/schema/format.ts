/** What the registry, validation, the HTTP API and the command line need of Avro, Protobuf and JSON Schema. */
import type { Budget } from './budget';
import type { JsonValue } from './json';
import type { TagSearch } from './tags';

export type SchemaType = 'AVRO' | 'JSON' | 'PROTOBUF';

/** A schema's text with everything that it refers to. */
export interface SchemaSource {
  readonly text: string;
  /** `name` is an Avro full name, an import path or a `$ref`. A source may occur under several parents. */
  readonly references: readonly { readonly name: string; readonly source: SchemaSource }[];
}

export interface ParseOptions {
  /** Applies the checks that a schema must pass to be registered; a stored one must load without them. */
  readonly isNew: boolean;
  /** Rejects a Protobuf schema that uses a type from a file that it does not import. */
  readonly requiresImports?: boolean | undefined;
  readonly budget: Budget;
}

export interface SchemaFormat {
  /** @throws SchemaError, LimitError */
  parse(source: SchemaSource, options: ParseOptions): ParsedSchema;
}

/**
 * `resolved` inlines Avro references, and `resolved_normalized` also normalizes the result. For Protobuf, `serialized`
 * is a base64 descriptor, and `ignore_extensions` omits extensions and custom options. `shifted_indexes` lists the
 * messages whose index counts a map entry, which normalizing removes. `lossy` is `normalized` as other registries and
 * earlier releases have stored it, with rounded numbers and wrongly merged options. The other formats print `plain` for these.
 */
export type PrintStyle =
  | 'plain'
  | 'normalized'
  | 'lossy'
  | 'resolved'
  | 'resolved_normalized'
  | 'serialized'
  | 'shifted_indexes'
  | 'ignore_extensions';

export interface Incompatibility {
  /** For instance READER_FIELD_MISSING_DEFAULT_VALUE. */
  readonly rule: string;
  readonly path: string;
  readonly message: string;
}

export interface CompatibilityOptions {
  readonly budget: Budget;
  /** Also reports changes after which the reader may reject or lose a value, although Confluent accepts them. */
  readonly isStrict: boolean;
  /** `compatibilityPolicy: LENIENT`. */
  readonly isLenient: boolean;
  /** True in a forward check. Only rules about the order of versions need it, such as the reuse of a reserved number. */
  readonly isReaderOlder?: boolean;
  /** Leaves out the `MISREADING_RULES`. */
  readonly acceptsMisreading?: boolean;
}

/**
 * `wire`: the format's own JSON encoding, as REST Proxy has it. `readable`: plain unions, and logical types as text.
 * `row`: readable, but Protobuf has the names, nulls, numbers and times that a row has with Connect's JSON converter.
 */
export type JsonStyle = 'wire' | 'readable' | 'row';

/** Reads and writes the payloads of one type. Payloads exclude the frame: magic byte, id and message indexes. */
export interface PayloadCodec {
  /** The full name, or JSON Schema's `title`, as the subject name strategies use it. */
  readonly recordName: string | null;
  /** The bytes that it skips, if it was selected among candidates. */
  readonly prefixLength?: number;
  /** Returns null for a valid payload, or else the field and what is wrong with it. @throws LimitError */
  validate(bytes: Buffer, start: number, end: number, budget: Budget): string | null;
  /** Returns JSON text with exact numbers. @throws PayloadError, LimitError */
  decode(payload: Buffer, style: JsonStyle, budget: Budget): string;
  /** Each style accepts the earlier ones too. @throws PayloadError, LimitError */
  encode(value: JsonValue, style: JsonStyle, budget: Budget): Buffer;
  /** Readable JSON with every field, to be edited. It may break a JSON Schema's patterns and conditions. @throws LimitError */
  example(budget: Budget): string;
}

/** A Protobuf message that a payload may hold after a prefix. */
export interface MessageCandidate {
  /** Its indexes, or its name without the package. */
  readonly message: readonly number[] | string;
  readonly prefixLength: number;
}

/** Message indexes, or candidates of which the first that the schema has counts. Its codec then skips the prefix. */
export type MessageSelector = readonly number[] | { readonly candidates: readonly MessageCandidate[] };

export interface ParsedSchema {
  readonly type: SchemaType;
  print(style: PrintStyle, budget: Budget): string;
  /** Why this schema cannot read what `writer`, of the same type, wrote; empty if it can. @throws LimitError */
  checkCanRead(writer: ParsedSchema, options: CompatibilityOptions): readonly Incompatibility[];
  /** Passes each record and field to the search. @throws LimitError */
  findTags(search: TagSearch): void;
  /** Only Protobuf uses `message`. Cached. @throws PayloadError, LimitError */
  codec(message: MessageSelector, budget: Budget): PayloadCodec;
}
