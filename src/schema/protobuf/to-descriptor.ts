/** Builds the `FileDescriptorProto` that `protoc` would, except for the position of the types of maps and groups. */
import {
  create,
  type DescMessage,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import {
  type DescriptorProtoSchema,
  type EnumDescriptorProtoSchema,
  EnumOptionsSchema,
  EnumValueOptionsSchema,
  ExtensionRangeOptionsSchema,
  FieldDescriptorProto_Label,
  FieldDescriptorProto_Type,
  type FieldDescriptorProtoSchema,
  FieldOptionsSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileOptionsSchema,
  MessageOptionsSchema,
  MethodOptionsSchema,
  OneofOptionsSchema,
  type ServiceDescriptorProtoSchema,
  ServiceOptionsSchema,
} from '@bufbuild/protobuf/wkt';
import type { Budget } from '../budget';
import { SchemaError } from '../errors';
import { escapeBytes, fromByteString, parseInteger, parseReal } from './literals';
import {
  type Enum,
  type Field,
  isRepeated,
  type Message,
  messagesIn,
  type Option,
  type ProtoFile,
  type Reserved,
  reservedRanges,
  SCALARS,
  type Scope,
  type Service,
} from './model';

/** What it costs to build and encode one declaration. */
const STEPS_PER_DECLARATION = 200;

/** Returns the bytes of a list of options. */
type OptionBytes = (options: readonly Option[]) => Uint8Array | undefined;

function absoluteName(type: Message | Enum | null, written: string): string {
  if (type === null) throw new SchemaError(`the schema refers to ${written}, which is not a known type`);
  return `.${type.fullName}`;
}

function defaultText({ defaultValue: value, type, typeName }: Field): string | undefined {
  if (value?.kind === 'string')
    return typeName === 'bytes' ? escapeBytes(value.bytes) : fromByteString(value.bytes);
  if (value?.kind !== 'word') return undefined;
  if (type !== null || typeName === 'bytes') return value.text;
  if (typeName !== 'float' && typeName !== 'double') return String(parseInteger(value.text) ?? value.text);
  const real = parseReal(value.text) ?? 0;
  return Object.is(real, -0) ? '-0' : String(real).replace('Infinity', 'inf').replace('NaN', 'nan');
}

const reservedNames = (reserved: Reserved): string[] =>
  reserved
    .flat()
    .filter((item) => typeof item === 'string')
    .map(fromByteString);

const isProto3Optional = (field: Field): boolean => field.isProto3 && field.label === 'optional';

/** Leaves out what is undefined, as the library's types require. */
const defined = <T extends object>(properties: T) =>
  Object.fromEntries(Object.entries(properties).filter(([, value]) => value !== undefined)) as {
    [Key in keyof T]: Exclude<T[Key], undefined>;
  };

class DescriptorBuilder {
  constructor(
    private readonly bytesOf: OptionBytes,
    private readonly budget: Budget,
  ) {}

  /** Called once for each declaration, so it also charges for that. */
  options<Schema extends DescMessage>(
    schema: Schema,
    options: readonly Option[],
  ): MessageShape<Schema> | undefined {
    const bytes = this.bytesOf(options);
    this.budget.spend(STEPS_PER_DECLARATION + 4 * (bytes?.length ?? 0));
    return bytes === undefined || bytes.length === 0 ? undefined : fromBinary(schema, bytes);
  }

  field(
    field: Field,
    oneofIndex?: number,
    extendee?: string,
  ): MessageInitShape<typeof FieldDescriptorProtoSchema> {
    const { OPTIONAL, REPEATED, REQUIRED } = FieldDescriptorProto_Label;
    const { ENUM, GROUP, MESSAGE } = FieldDescriptorProto_Type;
    const scalar = field.type === null ? SCALARS.get(field.typeName) : undefined;
    return defined({
      name: field.name,
      number: field.number,
      label: isRepeated(field) ? REPEATED : field.label === 'required' ? REQUIRED : OPTIONAL,
      type: scalar?.code ?? (field.form === 'group' ? GROUP : field.type?.kind === 'enum' ? ENUM : MESSAGE),
      typeName: scalar === undefined ? absoluteName(field.type, field.typeName) : undefined,
      extendee,
      defaultValue: defaultText(field),
      oneofIndex,
      jsonName: field.jsonName === null ? undefined : fromByteString(field.jsonName),
      options: this.options(FieldOptionsSchema, field.options),
      proto3Optional: isProto3Optional(field) || undefined,
    });
  }

  extensions(scope: Scope): MessageInitShape<typeof FieldDescriptorProtoSchema>[] {
    return scope.extends.flatMap(({ fields, type, typeName }) =>
      fields.map((field) => this.field(field, undefined, absoluteName(type, typeName))),
    );
  }

  message(message: Message): MessageInitShape<typeof DescriptorProtoSchema> {
    const oneofDecl: { name: string }[] = message.oneofs.map(({ name, options }) =>
      defined({ name, options: this.options(OneofOptionsSchema, options) }),
    );
    const indexes = new Map<unknown, number>(message.oneofs.map((oneof, index) => [oneof, index]));
    this.budget.spend(60 * message.reserved.flat().length);
    const names = new Set([...message.fields, ...message.oneofs].map(({ name }) => name));
    // A proto3 `optional` field is the only member of a oneof with a generated name.
    for (const field of message.fields.filter(isProto3Optional)) {
      let name = field.name.startsWith('_') ? field.name : `_${field.name}`;
      while (names.has(name)) name = `X${name}`;
      names.add(name);
      indexes.set(field, oneofDecl.push({ name }) - 1);
    }
    return defined({
      name: message.name,
      field: message.fields.map((field) => this.field(field, indexes.get(field.oneof ?? field))),
      extension: this.extensions(message),
      nestedType: messagesIn(message).map((nested) => this.message(nested)),
      enumType: message.enums.map((type) => this.enum(type)),
      extensionRange: message.extensionRanges.flatMap(({ ranges, options }) =>
        ranges.map(({ first, last }) =>
          defined({
            start: first,
            end: (last + 1) | 0,
            options: this.options(ExtensionRangeOptionsSchema, options),
          }),
        ),
      ),
      oneofDecl,
      options: this.options(MessageOptionsSchema, message.options),
      reservedRange: reservedRanges(message.reserved).map(({ first, last }) => ({
        start: first,
        end: (last + 1) | 0,
      })),
      reservedName: reservedNames(message.reserved),
    });
  }

  enum(type: Enum): MessageInitShape<typeof EnumDescriptorProtoSchema> {
    this.budget.spend(60 * type.reserved.flat().length);
    return defined({
      name: type.name,
      value: type.values.map(({ name, number, options }) =>
        defined({ name, number, options: this.options(EnumValueOptionsSchema, options) }),
      ),
      options: this.options(EnumOptionsSchema, type.options),
      reservedRange: reservedRanges(type.reserved).map(({ first, last }) => ({ start: first, end: last })),
      reservedName: reservedNames(type.reserved),
    });
  }

  service(service: Service): MessageInitShape<typeof ServiceDescriptorProtoSchema> {
    const method = service.methods.map(({ name, request, response, options }) =>
      defined({
        name,
        inputType: absoluteName(request.type, request.typeName),
        outputType: absoluteName(response.type, response.typeName),
        options: this.options(MethodOptionsSchema, options),
        clientStreaming: request.isStream || undefined,
        serverStreaming: response.isStream || undefined,
      }),
    );
    return defined({
      name: service.name,
      method,
      options: this.options(ServiceOptionsSchema, service.options),
    });
  }
}

/** Imports that do not exist are left out, so that clients can load the result. @throws SchemaError */
export function toDescriptor(file: ProtoFile, bytesOf: OptionBytes, budget: Budget): FileDescriptorProto {
  const builder = new DescriptorBuilder(bytesOf, budget);
  const dependency = [...file.dependencies.keys()];
  const modifiers = new Map(file.imports.map(({ path, modifier }) => [path, modifier]));
  const indexesOf = (modifier: string): number[] =>
    dependency.flatMap((path, index) => (modifiers.get(path) === modifier ? [index] : []));
  return create(
    FileDescriptorProtoSchema,
    defined({
      name: file.path,
      package: file.fullName || undefined,
      dependency,
      publicDependency: indexesOf('public'),
      weakDependency: indexesOf('weak'),
      messageType: messagesIn(file).map((message) => builder.message(message)),
      enumType: file.enums.map((type) => builder.enum(type)),
      service: file.services.map((service) => builder.service(service)),
      extension: builder.extensions(file),
      options: builder.options(FileOptionsSchema, file.options),
      syntax: file.syntax ?? undefined,
    }),
  );
}
