/** The rules of `protoc` that a new schema must follow, beyond its grammar, names and options. */
import type { Budget } from '../budget';
import { SchemaError } from '../errors';
import type { LinkedFile } from './linker';
import { fromByteString, parseIntegerOf, parseReal } from './literals';
import {
  defaultJsonName,
  type Enum,
  FIELD_NUMBER_MAX,
  type Field,
  INT32_MAX,
  isMapEntry,
  isPackable,
  isRepeated,
  type Message,
  mapEntryOf,
  optionWord,
  type ProtoFile,
  parentOf,
  type Range,
  type Reserved,
  rangeFinder,
  reservedRanges,
  SCALARS,
  scopesOf,
} from './model';
import type { Problems } from './problems';

const STEPS_PER_DEFINITION = 100;

function check(isValid: boolean, owner: { readonly fullName: string }, problem: string): void {
  if (!isValid) throw new SchemaError(`${owner.fullName || 'the file'} ${problem}`);
}

/** Calls `onCollision` for each item whose key an earlier item has. */
function findCollisions<T>(
  items: readonly T[],
  keyOf: (item: T) => unknown,
  onCollision: (item: T, earlier: T) => void,
): void {
  const seen = new Map<unknown, T>();
  for (const item of items) {
    const key = keyOf(item);
    if (seen.has(key)) onCollision(item, seen.get(key)!);
    else seen.set(key, item);
  }
}

const extensionRangesOf = (message: Message): Range[] =>
  message.extensionRanges.flatMap(({ ranges }) => ranges);

function checkDisjoint(owner: Message | Enum, ranges: readonly Range[]): void {
  let previous: Range | undefined;
  for (const range of ranges.toSorted((a, b) => a.first - b.first)) {
    check(range.first <= range.last, owner, `has a range from ${range.first} that ends before it starts`);
    check(
      previous === undefined || previous.last < range.first,
      owner,
      `has two ranges that contain ${range.first}`,
    );
    previous = range;
  }
}

function checkReserved(
  owner: Message | Enum,
  reserved: Reserved,
  members: readonly (Field | Enum['values'][number])[],
): void {
  const names = reserved.flat().filter((item) => typeof item === 'string');
  findCollisions(names, String, (name) =>
    check(false, owner, `reserves the name ${JSON.stringify(name)} twice`),
  );
  const isReservedName = new Set(names);
  const findRange = rangeFinder(reservedRanges(reserved));
  for (const member of members) {
    check(!isReservedName.has(member.name), member, 'has a reserved name');
    check(findRange(member.number) === undefined, member, `has the reserved number ${member.number}`);
  }
}

function checkJsonNames(message: Message, isProto3: boolean, problems: Problems): void {
  if (optionWord(message.options, 'deprecated_legacy_json_field_conflicts') === 'true') return;
  const byDefault = ({ name }: Field): string => defaultJsonName(name);
  const actual = (field: Field): string => field.jsonName ?? byDefault(field);
  const isCustom = (field: Field): boolean => actual(field) !== byDefault(field);
  if (isProto3) findCollisions(message.fields, byDefault, () => problems.tolerated.add('shared JSON name'));
  findCollisions(message.fields, actual, (field, earlier) => {
    const customCount = [field, earlier].filter(isCustom).length;
    check(customCount < (isProto3 ? 1 : 2), field, `has the same JSON name as ${earlier.name}`);
  });
  for (const field of message.fields)
    check(!/^\[.*\]$/s.test(actual(field)), field, 'has a JSON name in brackets, which only extensions have');
}

function checkMapEntry(entry: Message): void {
  const [key, value] = entry.fields.toSorted((a, b) => a.number - b.number);
  const isEntry =
    entry.fields.length === 2 &&
    key!.name === 'key' &&
    value!.name === 'value' &&
    key!.number === 1 &&
    value!.number === 2;
  check(
    isEntry && entry.oneofs.length === 0,
    entry,
    'sets map_entry, so it must have only the fields key = 1 and value = 2',
  );
  check(
    entry.messages.length + entry.enums.length + entry.extends.length === 0,
    entry,
    'sets map_entry, so it cannot declare anything',
  );
  check(
    entry.fields.every((field) => !isRepeated(field) && field.label !== 'required' && field.form === 'plain'),
    entry,
    'sets map_entry, so its fields must be optional',
  );
  const isKeyType = SCALARS.has(key!.typeName) && !['float', 'double', 'bytes'].includes(key!.typeName);
  check(isKeyType, key!, 'is the key of a map, so it must be an integer, a bool or a string');
  check(
    value!.type?.kind !== 'enum' || value!.type.values[0]?.number === 0,
    value!,
    'is the value of a map, so its enum must begin with 0',
  );
}

function checkMessage(message: Message, isProto3: boolean, problems: Problems): void {
  const extensionRanges = extensionRangesOf(message);
  const ranges = extensionRanges.concat(reservedRanges(message.reserved));
  check(
    ranges.every(({ first }) => first > 0),
    message,
    'has a range that does not start at a positive number',
  );
  check(
    extensionRanges.every(({ last }) => last <= FIELD_NUMBER_MAX),
    message,
    `has extensions above ${FIELD_NUMBER_MAX}`,
  );
  // A descriptor stores the number after a range's last one, in 32 bits.
  check(
    ranges.every(({ last }) => last < INT32_MAX),
    message,
    `reserves a number above ${INT32_MAX - 1}`,
  );
  check(
    !isProto3 || extensionRanges.length === 0,
    message,
    'has an extension range, which proto3 does not allow',
  );
  check(
    optionWord(message.options, 'message_set_wire_format') !== 'true',
    message,
    'is a MessageSet, which is not supported',
  );
  checkDisjoint(message, ranges);
  checkReserved(message, message.reserved, message.fields);
  findCollisions(
    message.fields,
    ({ number }) => number,
    (field, earlier) => check(false, field, `has the number ${field.number}, which ${earlier.name} has too`),
  );
  const findRange = rangeFinder(extensionRanges);
  for (const field of message.fields)
    check(findRange(field.number) === undefined, field, 'has a number in an extension range');
  const used = new Set(message.fields.map(({ oneof }) => oneof));
  for (const oneof of message.oneofs) check(used.has(oneof), oneof, 'is a oneof without fields');
  checkJsonNames(message, isProto3, problems);
  if (isMapEntry(message)) checkMapEntry(message);
}

function checkDefault(field: Field, problems: Problems, budget: Budget): void {
  const { defaultValue: value, type, typeName } = field;
  if (value === null) return;
  check(!field.isProto3, field, 'has a default, which proto3 does not allow');
  check(
    !isRepeated(field) && type?.kind !== 'message',
    field,
    'is repeated or a message, so it cannot have a default',
  );
  const text = value.kind === 'word' ? value.text : '';
  let isValid: boolean;
  if (type?.kind === 'enum') {
    budget.spend(type.values.length >> 2);
    isValid = type.values.some(({ name }) => name === text);
  } else if (typeName === 'bytes' && value.kind === 'word') {
    problems.tolerated.add('unquoted bytes');
    isValid = true;
  } else if (typeName === 'string' || typeName === 'bytes') isValid = value.kind === 'string';
  else if (typeName === 'bool') isValid = text === 'true' || text === 'false';
  else if (typeName === 'float' || typeName === 'double') isValid = parseReal(text) !== null;
  else isValid = parseIntegerOf(typeName, text) !== null;
  check(isValid, field, `has a default that is not a value of ${typeName}`);
}

function checkField(field: Field): void {
  const { number, options, type, typeName, isProto3 } = field;
  check(number >= 1 && number <= FIELD_NUMBER_MAX, field, `must have a number from 1 to ${FIELD_NUMBER_MAX}`);
  check(
    number < 19_000 || number > 19_999,
    field,
    'has a number from 19000 to 19999, which Protobuf reserves',
  );
  check(!isProto3 || field.label !== 'required', field, 'is required, which proto3 does not allow');
  check(!isProto3 || field.form !== 'group', field, 'is a group, which proto3 does not allow');
  check(
    field.form !== 'group' || /^[A-Z]/.test(typeName),
    field,
    'is a group, so its name must begin with a capital letter',
  );
  check(
    !isProto3 || type?.kind !== 'enum' || type.isProto3,
    field,
    'is in a proto3 file, so it cannot use a proto2 enum',
  );
  check(
    optionWord(options, 'packed') !== 'true' || isPackable(field),
    field,
    'is packed, but is not a repeated number',
  );
  const isLazy = optionWord(options, 'lazy') === 'true' || optionWord(options, 'unverified_lazy') === 'true';
  check(
    !isLazy || (type?.kind === 'message' && field.form !== 'group'),
    field,
    'is lazy, but is not a message',
  );
  const hasJsType = (optionWord(options, 'jstype') ?? 'JS_NORMAL') !== 'JS_NORMAL';
  check(
    !hasJsType || (type === null && typeName.endsWith('64')),
    field,
    'has a jstype, but is not a 64-bit integer',
  );
  check(!field.jsonName?.includes('\0'), field, 'has a NUL in its JSON name');
  if (mapEntryOf(field) === null) return;
  const isOwnEntry = field.extendee === null && parentOf(type!.fullName) === parentOf(field.fullName);
  check(
    isRepeated(field) && isOwnEntry,
    field,
    'uses a map entry, so it must be a repeated field of the message that declares it',
  );
}

function checkExtensions(extensions: readonly Field[], budget: Budget): void {
  for (const field of extensions) {
    const extendee = field.extendee!;
    const ranges = extensionRangesOf(extendee);
    budget.spend(ranges.length);
    const isInRange = ranges.some(({ first, last }) => first <= field.number && field.number <= last);
    check(
      isInRange,
      field,
      `has the number ${field.number}, which is not an extension number of ${extendee.fullName}`,
    );
    check(field.label !== 'required', field, 'is an extension, so it cannot be required');
    const isJsonNameDefault =
      field.jsonName === null || fromByteString(field.jsonName) === defaultJsonName(field.name);
    check(isJsonNameDefault, field, 'is an extension, so it cannot have a json_name');
    const isOption = /^google\.protobuf\.(\w+Options|FeatureSet)$/.test(extendee.fullName);
    check(!field.isProto3 || isOption, field, 'extends a message, but proto3 can extend only options');
  }
  findCollisions(
    extensions,
    ({ extendee, number }) => `${extendee!.fullName} ${number}`,
    (field, earlier) =>
      check(false, field, `has the extension number ${field.number}, which ${earlier.fullName} has too`),
  );
}

/** The name that code generators give a value: without the enum's name before it, in PascalCase. */
function generatedName(prefix: string, name: string): string {
  let at = 0;
  let matched = 0;
  for (; at < name.length && matched < prefix.length; at++) {
    if (name[at] === '_') continue;
    if (name[at]!.toLowerCase() !== prefix[matched]) break;
    matched++;
  }
  const rest = matched === prefix.length ? name.slice(at).replace(/^_+/, '') : '';
  return defaultJsonName(`_${(rest || name).toLowerCase()}`);
}

function checkEnum(type: Enum): void {
  const { values, options } = type;
  check(values.length > 0, type, 'is an enum without values');
  check(!type.isProto3 || values[0]!.number === 0, type, 'is a proto3 enum, so its first value must be 0');
  checkDisjoint(type, reservedRanges(type.reserved));
  checkReserved(type, type.reserved, values);
  const allowsAlias = optionWord(options, 'allow_alias');
  let hasAlias = false;
  findCollisions(
    values,
    ({ number }) => number,
    (value, earlier) => {
      check(
        allowsAlias === 'true',
        value,
        `has the same number as ${earlier.name}, which needs "option allow_alias = true"`,
      );
      hasAlias = true;
    },
  );
  check(allowsAlias === null || hasAlias, type, 'sets allow_alias, but has no aliases');
  if (!type.isProto3 && optionWord(options, 'deprecated_legacy_json_field_conflicts') === 'true') return;
  const prefix = type.name.replaceAll('_', '').toLowerCase();
  findCollisions(
    values,
    ({ name }) => generatedName(prefix, name),
    (value, earlier) =>
      check(
        value.number === earlier.number,
        value,
        `differs from ${earlier.name} only by case or by the name of the enum`,
      ),
  );
}

function checkFile(file: ProtoFile, problems: Problems): void {
  findCollisions(
    file.imports,
    ({ path }) => path,
    ({ path }) => {
      throw new SchemaError(`the file ${JSON.stringify(path)} is imported twice`);
    },
  );
  const isLite = ({ options }: ProtoFile): boolean => optionWord(options, 'optimize_for') === 'LITE_RUNTIME';
  if (!isLite(file) && [...file.dependencies.values()].some(isLite))
    throw new SchemaError('only a file that is optimized for LITE_RUNTIME can import one that is');
  for (const scope of scopesOf(file)) {
    if (scope.messages.some(isMapEntry)) problems.tolerated.add('explicit map entry');
    for (const { fields, type } of scope.extends)
      check(fields.length > 0, type!, 'is extended by a block without fields');
  }
}

/** Must run before options are resolved, because those need no import. @throws SchemaError */
export function checkImports({ imports, dependencies }: ProtoFile): void {
  const imported = new Set(imports.map(({ path }) => path));
  for (const path of dependencies.keys()) {
    if (!imported.has(path))
      throw new SchemaError(`the file uses a type from ${JSON.stringify(path)}, but does not import it`);
  }
}

/** @throws SchemaError, LimitError */
export function validate({ file, definitions, problems }: LinkedFile, budget: Budget): void {
  budget.spend(STEPS_PER_DEFINITION * definitions.length);
  checkFile(file, problems);
  for (const definition of definitions) {
    if (definition.kind === 'message') checkMessage(definition, file.syntax === 'proto3', problems);
    else if (definition.kind === 'enum') checkEnum(definition);
    else if (definition.kind === 'field') {
      budget.spend(definition.type?.options.length ?? 0);
      checkField(definition);
      checkDefault(definition, problems, budget);
    }
  }
  checkExtensions(
    scopesOf(file).flatMap((scope) => scope.extends.flatMap(({ fields }) => fields)),
    budget,
  );
}
