/** Reads a `FileDescriptorProto`, keeping what Confluent keeps of it, and in the same order. */
import { type Message as DecodedMessage, type DescMessage, fromBinary, isFieldSet } from '@bufbuild/protobuf';
import { type ReflectMessage, reflect } from '@bufbuild/protobuf/reflect';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  EnumOptionsSchema,
  EnumValueOptionsSchema,
  ExtensionRangeOptionsSchema,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label,
  FieldDescriptorProto_Type,
  FieldDescriptorProtoSchema,
  FieldOptionsSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileOptionsSchema,
  MessageOptionsSchema,
  MethodOptionsSchema,
  type ServiceDescriptorProto,
  ServiceOptionsSchema,
} from '@bufbuild/protobuf/wkt';
import { type Budget, checkDepth } from '../budget';
import { SchemaError } from '../errors';
import { isIdentifier, toByteString, unescapeBytes } from './literals';
import {
  type Enum,
  type Extend,
  type Field,
  type Label,
  LENGTH_DELIMITED,
  type Message,
  newEnum,
  newField,
  newFile,
  newMessage,
  type Oneof,
  type Option,
  type ProtoFile,
  type Range,
  SCALARS,
  type Scope,
  type Service,
  standardOption,
  type Value,
  word,
} from './model';

/** Two bytes can hold a message, and the library takes microseconds for each. */
const STEPS_PER_CHARACTER = 20;
const META_NUMBER = 1088;
const FIELD = FieldDescriptorProtoSchema.field;
const SCALAR_NAMES: ReadonlyMap<number, string> = new Map(
  [...SCALARS].map(([name, { code }]) => [code, name]),
);

/** Returns null if the text is not a descriptor in base64. @throws SchemaError, LimitError */
export function maybeReadDescriptor(text: string, budget: Budget): ProtoFile | null {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(text)) return null;
  budget.spend(STEPS_PER_CHARACTER * text.length);
  let descriptor: FileDescriptorProto;
  try {
    descriptor = fromBinary(FileDescriptorProtoSchema, Buffer.from(text, 'base64'));
  } catch {
    return null;
  }
  // Many words decode to nothing but unknown fields.
  const { name, syntax, messageType, enumType, dependency } = descriptor;
  const isEmpty =
    name === '' && syntax === '' && messageType.length + enumType.length + dependency.length === 0;
  return isEmpty ? null : fromDescriptor(descriptor);
}

const invalid = (message: string): SchemaError => new SchemaError(`the descriptor is invalid: ${message}`);

/** Names are printed as they are, so they must not contain syntax. */
function checked(name: string, parts: readonly string[] = [name]): string {
  if (!parts.every(isIdentifier)) throw invalid(`${JSON.stringify(name.slice(0, 100))} is not a valid name`);
  return name;
}

const checkedType = (name: string): string => checked(name, name.replace(/^\./, '').split('.'));
const text = (value: string): Value => ({ kind: 'string', bytes: toByteString(value) });
const range = (first: number, last: number): Range => ({ first, last, isSingle: first === last });

function valuesOf(message: ReflectMessage, name: string): Value[] {
  const field = message.fields.find((candidate) => candidate.name === name);
  if (field === undefined || !message.isSet(field)) return [];
  const items = field.fieldKind === 'list' ? [...message.get(field)] : [message.get(field)];
  return items.map((item) => {
    if (field.message !== undefined) {
      const nested = item as ReflectMessage;
      const entries = nested.fields.flatMap((inner) =>
        valuesOf(nested, inner.name).map((value) => [inner.name, value] as const),
      );
      return { kind: 'message', entries: new Map(entries) };
    }
    return typeof item === 'string'
      ? text(item)
      : word(field.enum?.value[item as number]?.name ?? String(item));
  });
}

/** The length-delimited fields of a message, by number. */
function delimitedFields(bytes: Uint8Array): (number: number) => Buffer[] {
  const fields: [number, Buffer][] = [];
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
    const [number, wireType] = reader.tag();
    if (wireType === LENGTH_DELIMITED) fields.push([number, Buffer.from(reader.bytes())]);
    else reader.skip(wireType, number);
  }
  return (wanted) => fields.filter(([number]) => number === wanted).map(([, value]) => value);
}

/** The value of a `confluent.Meta` option, or null if it is empty. */
function metaValue(bytes: Uint8Array): Value | null {
  const string = (value?: Buffer): Value => ({ kind: 'string', bytes: value?.toString('latin1') ?? '' });
  const messageOf = (entries: [string, Value][]): Value => ({ kind: 'message', entries: new Map(entries) });
  const isSet = ([, value]: [string, Value]): boolean =>
    value.kind === 'list' ? value.items.length > 0 : value.kind !== 'string' || value.bytes !== '';
  const fields = delimitedFields(bytes);
  const params = fields(2)
    .map(delimitedFields)
    .map((entry) => {
      const key = entry(1).at(-1);
      const pair: [string, Value][] = [
        ['key', string(key)],
        ['value', string(entry(2).at(-1))],
      ];
      // Confluent prints the value first for these two keys.
      return messageOf(['precision', 'scale'].includes(String(key)) ? pair.reverse() : pair);
    });
  const rules = fields(4)
    .map(delimitedFields)
    .map((rule) =>
      ['name', 'doc', 'expr', 'sql']
        .map((name, index): [string, Value] => [name, string(rule(index + 1).at(-1))])
        .filter(isSet),
    )
    .filter((entries) => entries.length > 0);
  const entries: [string, Value][] = [
    ['doc', string(fields(1).at(-1))],
    ['params', { kind: 'list', items: params }],
    ['tags', { kind: 'list', items: fields(3).map(string) }],
    ['rules', { kind: 'list', items: rules.map(messageOf) }],
  ];
  return entries.some(isSet) ? messageOf(entries.filter(isSet)) : null;
}

/** Returns a reader of the named standard options and of Confluent's metadata. Other custom options are dropped. */
function optionReader(schema: DescMessage, metaName: string | null, names: string) {
  return (options: DecodedMessage | undefined): Option[] => {
    if (options === undefined) return [];
    const message = reflect(schema, options);
    const result = names
      .split(/\s+/)
      .flatMap((name) => valuesOf(message, name).map((value) => standardOption(name, value)));
    const parts = (options.$unknown ?? []).filter(
      ({ no, wireType }) => no === META_NUMBER && wireType === LENGTH_DELIMITED,
    );
    if (metaName === null || parts.length === 0) return result;
    let value: Value | null;
    try {
      value = metaValue(Buffer.concat(parts.map(({ data }) => new BinaryReader(data).bytes())));
    } catch {
      throw invalid(`the option confluent.${metaName} is malformed`);
    }
    if (value !== null) result.push({ path: [{ name: `confluent.${metaName}`, isExtension: true }], value });
    return result;
  };
}

const fileOptions = optionReader(
  FileOptionsSchema,
  'file_meta',
  `java_package java_outer_classname java_multiple_files java_generate_equals_and_hash java_string_check_utf8
   optimize_for go_package cc_generic_services java_generic_services py_generic_services deprecated cc_enable_arenas
   objc_class_prefix csharp_namespace swift_prefix php_class_prefix php_namespace php_metadata_namespace ruby_package`,
);
const messageOptions = optionReader(
  MessageOptionsSchema,
  'message_meta',
  'no_standard_descriptor_accessor deprecated map_entry',
);
const fieldOptions = optionReader(
  FieldOptionsSchema,
  'field_meta',
  'ctype packed jstype deprecated debug_redact retention targets edition_defaults feature_support',
);
const rangeOptions = optionReader(ExtensionRangeOptionsSchema, null, 'declaration verification');
const enumOptions = optionReader(EnumOptionsSchema, 'enum_meta', 'allow_alias deprecated');
const valueOptions = optionReader(
  EnumValueOptionsSchema,
  'enum_value_meta',
  'deprecated debug_redact feature_support',
);
const serviceOptions = optionReader(ServiceOptionsSchema, null, 'deprecated');
const methodOptions = optionReader(MethodOptionsSchema, null, 'deprecated idempotency_level');

function append<T>(target: T[], items: readonly T[]): void {
  for (const item of items) target.push(item);
}

function labelOf(field: FieldDescriptorProto, isProto3: boolean): Label | null {
  if (field.label === FieldDescriptorProto_Label.REPEATED) return 'repeated';
  if (isProto3) return field.proto3Optional ? 'optional' : null;
  return field.label === FieldDescriptorProto_Label.REQUIRED ? 'required' : 'optional';
}

function defaultOf({ defaultValue, name }: FieldDescriptorProto, typeName: string): Value {
  if (typeName === 'string') return text(defaultValue);
  const bytes = typeName === 'bytes' ? unescapeBytes(toByteString(defaultValue)) : null;
  if (bytes !== null) return { kind: 'string', bytes };
  if (/^-?(?:[A-Za-z_]\w*|(?:0|[1-9]\d*)(?:\.\d*)?(?:[eE][+-]?\d+)?)$/.test(defaultValue))
    return word(defaultValue);
  throw invalid(`the default of the field ${name} is malformed`);
}

/** Builds the declarations of one file or message. */
class ScopeReader {
  /** The nested messages that no group has claimed. */
  readonly #messages: Set<Message>;
  readonly #byName: Map<string, Message>;

  constructor(
    nested: readonly DescriptorProto[],
    private readonly isProto3: boolean,
    depth: number,
  ) {
    const messages = nested.map((message) => readMessage(message, isProto3, depth + 1));
    this.#messages = new Set(messages);
    this.#byName = new Map(messages.map((message) => [message.name, message]));
  }

  field(source: FieldDescriptorProto, oneof: Oneof | null): Field {
    const name = checked(source.name);
    const label = oneof === null ? labelOf(source, this.isProto3) : null;
    const hasType = isFieldSet(source, FIELD.type);
    // Confluent's descriptors have relative names, and no type beside them.
    const typeName =
      source.typeName === '' ? SCALAR_NAMES.get(hasType ? source.type : 0) : checkedType(source.typeName);
    if (typeName === undefined) throw invalid(`the field ${name} has no type`);
    let field = newField(name, source.number, typeName, { label, oneof });
    if (source.type === FieldDescriptorProto_Type.GROUP) {
      const type = this.#byName.get(typeName.slice(typeName.lastIndexOf('.') + 1));
      if (type?.name.toLowerCase() !== name || !this.#messages.delete(type))
        throw invalid(`the group ${name} has no message`);
      field = newField(name, source.number, type.name, { label, oneof, form: 'group', type });
    }
    append(field.options, fieldOptions(source.options));
    if (isFieldSet(source, FIELD.jsonName)) field.jsonName = toByteString(source.jsonName);
    if (isFieldSet(source, FIELD.defaultValue) && !this.isProto3)
      field.defaultValue = defaultOf(source, typeName);
    return field;
  }

  finish(
    scope: Scope,
    enums: readonly EnumDescriptorProto[],
    extensions: readonly FieldDescriptorProto[],
  ): void {
    const blocks = new Map<string, Extend>();
    for (const extension of extensions) {
      const typeName = checkedType(extension.extendee);
      if (!blocks.has(typeName)) blocks.set(typeName, { typeName, fields: [], type: null });
      blocks.get(typeName)!.fields.push(this.field(extension, null));
    }
    append(scope.extends, [...blocks.values()]);
    append(scope.messages, [...this.#messages]);
    append(scope.enums, enums.map(readEnum));
  }
}

function readMessage(source: DescriptorProto, isProto3: boolean, depth: number): Message {
  checkDepth(depth, 'the schema');
  const message = newMessage(checked(source.name));
  const reader = new ScopeReader(source.nestedType, isProto3, depth);
  const oneofs = source.oneofDecl.map(
    ({ name }): Oneof => ({ kind: 'oneof', name: checked(name), fullName: '', options: [] }),
  );
  for (const field of source.field) {
    const oneof =
      isFieldSet(field, FIELD.oneofIndex) && !field.proto3Optional ? oneofs[field.oneofIndex] : null;
    if (oneof === undefined) throw invalid(`the oneof of the field ${checked(field.name)} does not exist`);
    message.fields.push(reader.field(field, oneof));
  }
  const used = new Set(message.fields.map((field) => field.oneof));
  append(
    message.oneofs,
    oneofs.filter((oneof) => used.has(oneof)),
  );
  for (const { start, end } of source.reservedRange) message.reserved.push([range(start, end - 1)]);
  for (const name of source.reservedName) message.reserved.push([toByteString(name)]);
  for (const { start, end, options } of source.extensionRange)
    message.extensionRanges.push({ ranges: [range(start, end - 1)], options: rangeOptions(options) });
  append(message.options, messageOptions(source.options));
  reader.finish(message, source.enumType, source.extension);
  return message;
}

function readEnum(source: EnumDescriptorProto): Enum {
  const type = newEnum(checked(source.name));
  for (const { name, number, options } of source.value) {
    // In text, these two words begin other statements.
    if (name === 'option' || name === 'reserved') throw invalid(`an enum value cannot be named "${name}"`);
    type.values.push({
      kind: 'value',
      name: checked(name),
      fullName: '',
      number,
      options: valueOptions(options),
    });
  }
  for (const { start, end } of source.reservedRange) type.reserved.push([range(start, end)]);
  for (const name of source.reservedName) type.reserved.push([toByteString(name)]);
  append(type.options, enumOptions(source.options));
  return type;
}

function readService({ name, options, method }: ServiceDescriptorProto): Service {
  const methods = method.map((source): Service['methods'][number] => ({
    kind: 'method',
    name: checked(source.name),
    fullName: '',
    options: methodOptions(source.options),
    request: { typeName: checkedType(source.inputType), isStream: source.clientStreaming, type: null },
    response: { typeName: checkedType(source.outputType), isStream: source.serverStreaming, type: null },
  }));
  return { kind: 'service', name: checked(name), fullName: '', options: serviceOptions(options), methods };
}

/** @throws SchemaError, LimitError */
export function fromDescriptor(source: FileDescriptorProto): ProtoFile {
  const file = newFile();
  if (source.syntax === 'proto2' || source.syntax === 'proto3') file.syntax = source.syntax;
  else if (source.syntax === 'editions')
    throw new SchemaError('editions are not supported; use proto2 or proto3');
  else if (source.syntax !== '') throw invalid('the syntax must be "proto2" or "proto3"');
  if (source.package !== '') file.fullName = checked(source.package, source.package.split('.'));
  const [publics, weaks] = [new Set(source.publicDependency), new Set(source.weakDependency)];
  for (const [index, path] of source.dependency.entries())
    file.imports.push({ path, modifier: publics.has(index) ? 'public' : weaks.has(index) ? 'weak' : null });
  append(file.options, fileOptions(source.options));
  append(file.services, source.service.map(readService));
  new ScopeReader(source.messageType, file.syntax === 'proto3', 0).finish(
    file,
    source.enumType,
    source.extension,
  );
  return file;
}
