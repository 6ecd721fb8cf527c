/**
 * A .proto file as it was written. The parser and the descriptor reader build it; the linker fills in the mutable
 * properties. String literals are byte strings: one character for each byte.
 */

export const FIELD_NUMBER_MAX = 2 ** 29 - 1;
export const INT32_MAX = 2 ** 31 - 1;

export const VARINT = 0;
export const FIXED64 = 1;
export const LENGTH_DELIMITED = 2;
export const START_GROUP = 3;
export const END_GROUP = 4;
export const FIXED32 = 5;

export interface Scalar {
  /** Its number in `FieldDescriptorProto.Type`. */
  readonly code: number;
  readonly wireType: number;
  /** Types of one family can read each other's bytes. */
  readonly family: string;
  /** The inclusive range of an integer type. */
  readonly range: readonly [bigint, bigint] | null;
}

const signed = (bits: bigint) => [-(2n ** (bits - 1n)), 2n ** (bits - 1n) - 1n] as const;
const unsigned = (bits: bigint) => [0n, 2n ** bits - 1n] as const;

export const SCALARS: ReadonlyMap<string, Scalar> = new Map([
  ['double', { code: 1, wireType: FIXED64, family: 'double', range: null }],
  ['float', { code: 2, wireType: FIXED32, family: 'float', range: null }],
  ['int64', { code: 3, wireType: VARINT, family: 'varint', range: signed(64n) }],
  ['uint64', { code: 4, wireType: VARINT, family: 'varint', range: unsigned(64n) }],
  ['int32', { code: 5, wireType: VARINT, family: 'varint', range: signed(32n) }],
  ['fixed64', { code: 6, wireType: FIXED64, family: 'fixed64', range: unsigned(64n) }],
  ['fixed32', { code: 7, wireType: FIXED32, family: 'fixed32', range: unsigned(32n) }],
  ['bool', { code: 8, wireType: VARINT, family: 'varint', range: null }],
  ['string', { code: 9, wireType: LENGTH_DELIMITED, family: 'bytes', range: null }],
  ['bytes', { code: 12, wireType: LENGTH_DELIMITED, family: 'bytes', range: null }],
  ['uint32', { code: 13, wireType: VARINT, family: 'varint', range: unsigned(32n) }],
  ['sfixed32', { code: 15, wireType: FIXED32, family: 'fixed32', range: signed(32n) }],
  ['sfixed64', { code: 16, wireType: FIXED64, family: 'fixed64', range: signed(64n) }],
  ['sint32', { code: 17, wireType: VARINT, family: 'zigzag', range: signed(32n) }],
  ['sint64', { code: 18, wireType: VARINT, family: 'zigzag', range: signed(64n) }],
]);

/** A `word` is a number or an identifier, with its sign. The values of a repeated key form a list. */
export type Value =
  | { readonly kind: 'word'; readonly text: string }
  | { readonly kind: 'string'; readonly bytes: string }
  | { readonly kind: 'list'; readonly items: Value[] }
  | { readonly kind: 'message'; readonly entries: Map<string, Value> };

export interface Option {
  /** `(a.b).c` has two parts, of which the first is an extension. */
  readonly path: readonly { readonly name: string; readonly isExtension: boolean }[];
  readonly value: Value;
}

export interface Range {
  readonly first: number;
  readonly last: number;
  /** Written as one number, without `to`. */
  readonly isSingle: boolean;
}

interface Declaration {
  readonly name: string;
  readonly options: Option[];
  fullName: string;
}

export type Label = 'optional' | 'required' | 'repeated';

export interface Field extends Declaration {
  readonly kind: 'field';
  readonly number: number;
  /** As written: null for a map, in a oneof and for proto3's implicit presence. */
  readonly label: Label | null;
  readonly typeName: string;
  readonly form: 'plain' | 'map' | 'group';
  readonly oneof: Oneof | null;
  defaultValue: Value | null;
  /** A byte string. */
  jsonName: string | null;
  /** Null for a scalar, and for a name that a stored schema cannot resolve. A map or group declares its own type. */
  type: Message | Enum | null;
  extendee: Message | null;
  isProto3: boolean;
}

export interface Oneof extends Declaration {
  readonly kind: 'oneof';
}

export interface Extend {
  readonly typeName: string;
  readonly fields: Field[];
  type: Message | null;
}

/** What a file and a message can both declare. */
export interface Scope {
  /** The package of a file. */
  fullName: string;
  /** Without the types of maps and groups. Message indexes count these. */
  readonly messages: Message[];
  readonly enums: Enum[];
  readonly extends: Extend[];
}

/** One list for each `reserved` statement. */
export type Reserved = (Range | string)[][];

export interface Message extends Declaration, Scope {
  readonly kind: 'message';
  /** Includes the fields of oneofs. */
  readonly fields: Field[];
  readonly oneofs: Oneof[];
  readonly reserved: Reserved;
  readonly extensionRanges: { readonly ranges: readonly Range[]; readonly options: Option[] }[];
  packageName: string;
}

export interface EnumValue extends Declaration {
  readonly kind: 'value';
  readonly number: number;
}

export interface Enum extends Declaration {
  readonly kind: 'enum';
  readonly values: EnumValue[];
  readonly reserved: Reserved;
  isProto3: boolean;
}

export interface MethodSide {
  readonly typeName: string;
  readonly isStream: boolean;
  type: Message | null;
}

export interface Method extends Declaration {
  readonly kind: 'method';
  readonly request: MethodSide;
  readonly response: MethodSide;
}

export interface Service extends Declaration {
  readonly kind: 'service';
  readonly methods: Method[];
}

export type Definition = Message | Enum | EnumValue | Field | Oneof | Service | Method;

export interface Import {
  readonly path: string;
  readonly modifier: 'public' | 'weak' | null;
}

export interface ProtoFile extends Scope {
  /** The path by which it is imported. */
  path: string;
  syntax: 'proto2' | 'proto3' | null;
  readonly imports: Import[];
  readonly options: Option[];
  readonly services: Service[];
  /** The imported files that exist, and those whose names it uses without importing them. */
  readonly dependencies: Map<string, ProtoFile>;
}

export const newFile = (): ProtoFile => ({
  path: '',
  fullName: '',
  syntax: null,
  imports: [],
  options: [],
  messages: [],
  enums: [],
  extends: [],
  services: [],
  dependencies: new Map(),
});

export const newMessage = (name: string): Message => ({
  kind: 'message',
  name,
  fullName: '',
  packageName: '',
  options: [],
  fields: [],
  oneofs: [],
  messages: [],
  enums: [],
  extends: [],
  reserved: [],
  extensionRanges: [],
});

export const newEnum = (name: string): Enum => ({
  kind: 'enum',
  name,
  fullName: '',
  options: [],
  values: [],
  reserved: [],
  isProto3: false,
});

export function newField(
  name: string,
  number: number,
  typeName: string,
  {
    label = null,
    form = 'plain',
    oneof = null,
    type = null,
  }: Partial<Pick<Field, 'label' | 'form' | 'oneof' | 'type'>> = {},
): Field {
  return {
    kind: 'field',
    name,
    fullName: '',
    number,
    typeName,
    label,
    form,
    oneof,
    type,
    options: [],
    defaultValue: null,
    jsonName: null,
    extendee: null,
    isProto3: false,
  };
}

export const word = (text: string): Value => ({ kind: 'word', text });

export const standardOption = (name: string, value: Value): Option => ({
  path: [{ name, isExtension: false }],
  value,
});

/** The number or identifier that a standard option is set to. */
export function optionWord(options: readonly Option[], name: string): string | null {
  const value = options.find(({ path }) => path[0]!.name === name && !path[0]!.isExtension)?.value;
  return value?.kind === 'word' ? value.text : null;
}

export const isRepeated = (field: Field): boolean => field.label === 'repeated' || field.form === 'map';

export const isMapEntry = (message: Message): boolean => optionWord(message.options, 'map_entry') === 'true';

/** The key and value of a map, whether it is written as `map<K, V>` or with its entry message. */
export function mapEntryOf({ type }: Field): readonly [Field, Field] | null {
  if (type?.kind !== 'message' || type.fields.length !== 2 || !isMapEntry(type)) return null;
  const [first, second] = type.fields as [Field, Field];
  return first.number === 1 ? [first, second] : [second, first];
}

export function wireTypeOf(field: Field): number {
  if (field.form === 'group') return START_GROUP;
  if (field.type?.kind === 'enum') return VARINT;
  return field.type === null ? (SCALARS.get(field.typeName)?.wireType ?? LENGTH_DELIMITED) : LENGTH_DELIMITED;
}

export function isPackable(field: Field): boolean {
  const wireType = wireTypeOf(field);
  return isRepeated(field) && wireType !== LENGTH_DELIMITED && wireType !== START_GROUP;
}

/** The fields of a message and the extensions that a scope declares. */
export function fieldsIn(scope: ProtoFile | Message): Field[] {
  const extensions = scope.extends.flatMap((extend) => extend.fields);
  return 'fields' in scope ? scope.fields.concat(extensions) : extensions;
}

/** The declared messages, and then the types of maps and groups, so that message indexes keep their meaning. */
export function messagesIn(scope: ProtoFile | Message): Message[] {
  const implied = fieldsIn(scope).filter((field) => field.form !== 'plain');
  return scope.messages.concat(implied.map((field) => field.type as Message));
}

/** A file and all its messages, outer ones first. */
export function scopesOf(file: ProtoFile): (ProtoFile | Message)[] {
  const scopes: (ProtoFile | Message)[] = [file];
  for (const scope of scopes) for (const message of messagesIn(scope)) scopes.push(message);
  return scopes;
}

/** A file that only re-exports another one stands for that file. */
export function rootOf(file: ProtoFile): ProtoFile {
  const [only, ...others] = file.imports.filter(({ path }) => path !== 'confluent/meta.proto');
  const isEmpty = file.messages.length + file.enums.length + others.length === 0;
  return isEmpty && only?.modifier === 'public' ? (file.dependencies.get(only.path) ?? file) : file;
}

export const qualify = (scope: string, name: string): string => (scope === '' ? name : `${scope}.${name}`);

export const parentOf = (fullName: string): string =>
  fullName.slice(0, Math.max(0, fullName.lastIndexOf('.')));

export const defaultJsonName = (name: string): string =>
  name.replace(/_+(.?)/g, (_, next: string) => next.toUpperCase());

export const reservedRanges = (reserved: Reserved): Range[] =>
  reserved.flat().filter((item) => typeof item !== 'string');

/** Returns a function that finds a range with the number in it, in logarithmic time. */
export function rangeFinder(ranges: readonly Range[]): (number: number) => Range | undefined {
  const sorted = ranges.toSorted((a, b) => a.first - b.first);
  return (number) => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (sorted[middle]!.first <= number) low = middle + 1;
      else high = middle;
    }
    return low > 0 && number <= sorted[low - 1]!.last ? sorted[low - 1] : undefined;
  };
}
