/**
 * Prints a file byte for byte as Confluent does, because the GUID of a schema is a hash of this text. The normalized
 * form differs only where Confluent's would change the meaning.
 */
import type { Budget } from '../budget';
import { SchemaError } from '../errors';
import type { PrintStyle } from '../format';
import type { LinkedFile } from './linker';
import { isIdentifier, parseReal, quote, shortestFloat, toByteString } from './literals';
import {
  type Enum,
  type Extend,
  FIELD_NUMBER_MAX,
  type Field,
  INT32_MAX,
  isMapEntry,
  type Message,
  type Method,
  type MethodSide,
  mapEntryOf,
  type Oneof,
  type ProtoFile,
  parentOf,
  type Range,
  type Reserved,
  SCALARS,
  type Scope,
  type Service,
  scopesOf,
  standardOption,
  word,
} from './model';
import { compareText, indent, type Lines, OptionPrinter, surround } from './print-options';

const STEPS_PER_DEFINITION = 100;
const CHARACTERS_PER_STEP = 8;

/** @throws SchemaError, LimitError */
export function printFile(
  { file, definitions, resolver }: LinkedFile,
  style: PrintStyle,
  budget: Budget,
): string {
  budget.spend(STEPS_PER_DEFINITION * definitions.length);
  const lines = new Printer(style, new OptionPrinter(resolver, style, budget), budget).file(file);
  for (const line of lines) budget.spend(1 + Math.floor(line.length / CHARACTERS_PER_STEP));
  return lines.map((line) => `${line}\n`).join('');
}

/** Each message that follows a map entry, with its index. A descriptor has such entries, and a text usually has none. */
export function printShiftedIndexes(file: ProtoFile): string {
  const lines = scopesOf(file).flatMap(({ messages }) => {
    const firstEntry = messages.findIndex(isMapEntry);
    return messages.flatMap((message, index) =>
      firstEntry >= 0 && index > firstEntry && !isMapEntry(message) ? `${message.fullName} ${index}` : [],
    );
  });
  return lines.sort().join('\n');
}

const isGroup = (field: Field): boolean => field.form === 'group';
const firstNumber = (item: Range | string): number => (typeof item === 'string' ? INT32_MAX : item.first);

/** A descriptor has only the digits that a `float` holds, and its text must have the same normalized form. */
function exactDefault({ defaultValue, typeName }: Field): Field['defaultValue'] {
  const real = typeName === 'float' && defaultValue?.kind === 'word' ? parseReal(defaultValue.text) : null;
  const float = Math.fround(real ?? 0);
  return float !== 0 && Number.isFinite(float) ? word(String(shortestFloat(float))) : defaultValue;
}

class Printer {
  readonly #isLossy: boolean;
  readonly #isNormalized: boolean;
  readonly #omitsExtensions: boolean;

  constructor(
    style: PrintStyle,
    private readonly options: OptionPrinter,
    private readonly budget: Budget,
  ) {
    this.#isLossy = style === 'lossy';
    this.#isNormalized = style === 'normalized' || this.#isLossy;
    this.#omitsExtensions = style === 'ignore_extensions';
  }

  file(file: ProtoFile): Lines {
    const head: string[] = [];
    if (file.syntax === 'proto3' || (file.syntax !== null && !this.#isNormalized))
      head.push(`syntax = "${file.syntax}";`);
    if (file.fullName !== '') head.push(`package ${file.fullName};`);
    const imports = (modifier: 'public' | null): Lines => {
      const paths = file.imports.filter((item) => item.modifier === modifier).map(({ path }) => path);
      const keyword = modifier === null ? 'import' : 'import public';
      return (this.#isNormalized ? [...new Set(paths)].sort() : paths).map(
        (path) => `${keyword} ${quote(toByteString(path))};`,
      );
    };
    const sections = [
      imports(null).concat(imports('public')),
      this.options.statements(file.options, file.fullName),
      this.#types(file),
      this.#extends(file),
      file.services.flatMap((service) => this.#service(service)),
    ];
    return head.concat(...sections.map((lines) => (lines.length === 0 ? [] : [''].concat(lines))));
  }

  /** Braces around sections with a blank line between them. Outer blocks indent blank lines too. */
  #block(head: Lines | string, sections: readonly Lines[]): Lines {
    const headLines = typeof head === 'string' ? [head] : head;
    const filled = sections.filter((lines) => lines.length > 0);
    if (filled.length === 0) return surround('', headLines, ' {}');
    const body = filled.flatMap((lines, index) =>
      (index === 0 ? [] : ['']).concat(indent(lines, this.budget)),
    );
    return surround('', headLines, ' {').concat(body, '}');
  }

  #sorted<T>(items: readonly T[], compare: (a: T, b: T) => number): readonly T[] {
    return this.#isNormalized ? items.toSorted(compare) : items;
  }

  /** `protoc` resolves the options of a message outside of it. */
  #scopeAround(fullName: string): string {
    return this.#isLossy ? fullName : parentOf(fullName);
  }

  #typeName(type: Message | Enum | null, written: string): string {
    if (!this.#isNormalized || (type === null && SCALARS.has(written))) return written;
    if (type === null) throw new SchemaError(`the schema refers to ${written}, which is not a known type`);
    return `.${type.fullName}`;
  }

  /** Messages keep their order in both forms, since records name them by index. */
  #types({ messages, enums }: Scope): Lines {
    return messages
      .filter((message) => !this.#isNormalized || !isMapEntry(message))
      .flatMap((message) => this.#message(`message ${message.name}`, message))
      .concat(enums.flatMap((type) => this.#enum(type)));
  }

  #message(head: Lines | string, message: Message): Lines {
    const members = new Map<Oneof | null, Field[]>([null, ...message.oneofs].map((oneof) => [oneof, []]));
    for (const field of this.#sorted(message.fields, (a, b) => a.number - b.number))
      members.get(field.oneof)!.push(field);
    const fieldsOf = (oneof: Oneof | null, areGroups: boolean): Lines =>
      members
        .get(oneof)!
        .filter((field) => isGroup(field) === areGroups)
        .flatMap((field) => this.#field(field, message));
    const lowestNumber = (oneof: Oneof): number => members.get(oneof)![0]!.number;
    const oneofs = message.oneofs.filter((oneof) => !this.#isNormalized || members.get(oneof)!.length > 0);
    return this.#block(head, [
      this.#reserved(message.reserved, FIELD_NUMBER_MAX),
      this.options.statements(message.options, this.#scopeAround(message.fullName)),
      fieldsOf(null, false),
      this.#sorted(oneofs, (a, b) => lowestNumber(a) - lowestNumber(b)).flatMap((oneof) =>
        this.#block(`oneof ${oneof.name}`, [
          this.options.statements(oneof.options, message.fullName),
          fieldsOf(oneof, false),
          fieldsOf(oneof, true),
        ]),
      ),
      fieldsOf(null, true),
      this.#extensionRanges(message),
      this.#extends(message),
      this.#types(message),
    ]);
  }

  #field(field: Field, scope: Scope): Lines {
    const options = [...field.options];
    const { jsonName, number } = field;
    const defaultValue = this.#isNormalized && !this.#isLossy ? exactDefault(field) : field.defaultValue;
    // Confluent prints the default of a `bytes` field without quotes. That can be read back only if it is one word.
    if (field.typeName === 'bytes' && defaultValue?.kind === 'string' && isIdentifier(defaultValue.bytes))
      options.push(standardOption('default', word(defaultValue.bytes)));
    else if (defaultValue !== null) options.push(standardOption('default', defaultValue));
    if (jsonName !== null) options.push(standardOption('json_name', { kind: 'string', bytes: jsonName }));

    const label = field.label === null ? '' : `${field.label} `;
    if (isGroup(field)) {
      const head = this.options.declaration(
        `${label}group ${field.typeName} = ${number}`,
        options,
        scope.fullName,
        '',
      );
      return this.#message(head, field.type as Message);
    }
    this.budget.spend(field.type?.options.length ?? 0);
    const entry = this.#isNormalized || field.form === 'map' ? mapEntryOf(field) : null;
    const type =
      entry === null
        ? label + this.#typeName(field.type, field.typeName)
        : `map<${entry[0].typeName}, ${this.#typeName(entry[1].type, entry[1].typeName)}>`;
    return this.options.declaration(`${type} ${field.name} = ${number}`, options, scope.fullName, ';');
  }

  #range(item: Range | string, max: number): string {
    this.budget.spend(10);
    if (typeof item === 'string') return quote(item);
    const { first, last, isSingle } = item;
    if (isSingle || (this.#isNormalized && first === last)) return String(first);
    return `${first} to ${last === FIELD_NUMBER_MAX || last >= max ? 'max' : last}`;
  }

  /** The normalized form has one statement for each range or name. */
  #reserved(statements: Reserved, max: number): Lines {
    const compare = (a: Range | string, b: Range | string): number =>
      firstNumber(a) - firstNumber(b) || compareText(String(a), String(b));
    const lists = this.#isNormalized
      ? statements
          .flat()
          .sort(compare)
          .map((item) => [item])
      : statements;
    return lists.map((items) => `reserved ${items.map((item) => this.#range(item, max)).join(', ')};`);
  }

  /** The normalized form has one statement for each range, with the options repeated. */
  #extensionRanges({ extensionRanges, fullName }: Message): Lines {
    if (this.#omitsExtensions) return [];
    const statements = this.#isNormalized
      ? extensionRanges
          .flatMap(({ ranges, options }) => ranges.map((range) => ({ ranges: [range], options })))
          .sort((a, b) => a.ranges[0]!.first - b.ranges[0]!.first)
      : extensionRanges;
    return statements.flatMap(({ ranges, options }) => {
      const list = ranges.map((range) => this.#range(range, FIELD_NUMBER_MAX)).join(', ');
      return this.options.declaration(`extensions ${list}`, options, this.#scopeAround(fullName), ';');
    });
  }

  #enum(type: Enum): Lines {
    // The first value is the default, and the first name of a number is the one that JSON has.
    const values = this.#isLossy
      ? this.#sorted(type.values, (a, b) => a.number - b.number || compareText(a.name, b.name))
      : type.values.slice(0, 1).concat(this.#sorted(type.values.slice(1), (a, b) => a.number - b.number));
    const lines = this.#reserved(type.reserved, INT32_MAX).concat(
      this.options.statements(type.options, type.fullName),
      values.flatMap(({ name, number, options }) =>
        this.options.declaration(`${name} = ${number}`, options, type.fullName, ';'),
      ),
    );
    return this.#block(`enum ${type.name}`, [lines]);
  }

  /** The normalized form has one block for each extended message. */
  #extends(scope: Scope): Lines {
    if (this.#omitsExtensions) return [];
    const blocks = new Map<Extend | string, { name: string; fields: Field[] }>();
    for (const extend of scope.extends) {
      const name = this.#typeName(extend.type, extend.typeName);
      const key = this.#isNormalized ? name : extend;
      if (!blocks.has(key)) blocks.set(key, { name, fields: [] });
      for (const field of extend.fields) blocks.get(key)!.fields.push(field);
    }
    return [...blocks.values()].flatMap(({ name, fields }) =>
      this.#block(`extend ${name}`, [
        this.#sorted(fields, (a, b) => a.number - b.number).flatMap((field) => this.#field(field, scope)),
      ]),
    );
  }

  #service(service: Service): Lines {
    return this.#block(`service ${service.name}`, [
      this.options.statements(service.options, service.fullName),
      service.methods.flatMap((method) => this.#method(method, service.fullName)),
    ]);
  }

  #method({ name, request, response, options }: Method, scope: string): Lines {
    const side = ({ isStream, type, typeName }: MethodSide): string =>
      `(${isStream ? 'stream ' : ''}${this.#typeName(type, typeName)})`;
    const head = `rpc ${name} ${side(request)} returns ${side(response)}`;
    const statements = this.options.statements(options, scope);
    return surround('', statements.length === 0 ? [head] : this.#block(head, [statements]), ';');
  }
}
