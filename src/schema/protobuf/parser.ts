/** The grammar of proto2 and proto3. Rules that need more than one statement to check are in validation.ts. */
import { type Budget, checkDepth } from '../budget';
import { fromByteString, parseInteger } from './literals';
import {
  defaultJsonName,
  type Enum,
  type Extend,
  FIELD_NUMBER_MAX,
  type Field,
  INT32_MAX,
  type Label,
  type Message,
  type Method,
  type MethodSide,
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
  word,
} from './model';
import { parseOption, parseOptionList } from './parse-options';
import type { Problems } from './problems';
import { Tokenizer } from './tokenizer';

/** @throws SchemaError, LimitError */
export const parseText = (text: string, budget: Budget, problems: Problems): ProtoFile =>
  new Parser(new Tokenizer(text, budget, problems)).parse();

function mapField(name: string, number: number, keyType: string, valueType: string): Field {
  const entry = newMessage(`${defaultJsonName(`_${name}`)}Entry`);
  entry.options.push(standardOption('map_entry', word('true')));
  entry.fields.push(newField('key', 1, keyType), newField('value', 2, valueType));
  return newField(name, number, entry.name, { form: 'map', type: entry });
}

class Parser {
  readonly #file = newFile();
  #depth = 0;

  constructor(private readonly tokens: Tokenizer) {}

  parse(): ProtoFile {
    const { tokens } = this;
    const file = this.#file;
    if (tokens.is('edition')) throw tokens.error('editions are not supported; use proto2 or proto3');
    if (tokens.maybeTake('syntax')) {
      tokens.take('=');
      const syntax = tokens.string('"proto2" or "proto3"');
      if (syntax !== 'proto2' && syntax !== 'proto3')
        throw tokens.error('the syntax must be "proto2" or "proto3"');
      file.syntax = syntax;
      tokens.take(';');
    }
    while (tokens.kind !== 'end') {
      if (tokens.maybeTake(';') || this.#maybeOption(file.options) || this.#maybeDeclaration(file)) continue;
      if (tokens.maybeTake('service')) file.services.push(this.#service());
      else if (tokens.maybeTake('import')) {
        const modifier =
          tokens.is('public') || tokens.is('weak') ? (tokens.next() as 'public' | 'weak') : null;
        file.imports.push({ path: fromByteString(tokens.string('a path')), modifier });
        tokens.take(';');
      } else if (tokens.is('package')) {
        if (file.fullName !== '') throw tokens.error('the file declares a second package');
        tokens.next();
        file.fullName = tokens.dottedName('a package name');
        tokens.take(';');
      } else throw tokens.unexpected('a declaration such as "message"');
    }
    return file;
  }

  #maybeOption(options: Option[]): boolean {
    if (!this.tokens.maybeTake('option')) return false;
    options.push(parseOption(this.tokens));
    this.tokens.take(';');
    return true;
  }

  #maybeDeclaration(scope: Scope): boolean {
    const { tokens } = this;
    if (tokens.maybeTake('message')) scope.messages.push(this.#message(tokens.identifier('a message name')));
    else if (tokens.maybeTake('enum')) scope.enums.push(this.#enum());
    else if (tokens.maybeTake('extend')) scope.extends.push(this.#extend());
    else return false;
    return true;
  }

  /** Statements in braces, among which may be options and empty statements. */
  #block(options: Option[], parseStatement: () => void): void {
    const { tokens } = this;
    tokens.take('{');
    while (!tokens.maybeTake('}')) {
      if (tokens.kind === 'end') throw tokens.unexpected('"}"');
      if (!tokens.maybeTake(';') && !this.#maybeOption(options)) parseStatement();
    }
  }

  #message(name: string): Message {
    const { tokens } = this;
    const message = newMessage(name);
    checkDepth(++this.#depth, 'the schema');
    this.#block(message.options, () => {
      if (this.#maybeDeclaration(message)) return;
      if (tokens.maybeTake('oneof')) this.#oneof(message);
      else if (tokens.maybeTake('reserved')) message.reserved.push(this.#reserved(false));
      else if (tokens.maybeTake('extensions')) {
        const ranges = this.#list(() => this.#range(false));
        message.extensionRanges.push({ ranges, options: parseOptionList(tokens) });
        tokens.take(';');
      } else message.fields.push(this.#field(null));
    });
    this.#depth--;
    return message;
  }

  #oneof(message: Message): void {
    const { tokens } = this;
    const oneof: Oneof = {
      kind: 'oneof',
      name: tokens.identifier('a oneof name'),
      fullName: '',
      options: [],
    };
    message.oneofs.push(oneof);
    tokens.take('{');
    while (!tokens.maybeTake('}'))
      if (!this.#maybeOption(oneof.options)) message.fields.push(this.#field(oneof));
  }

  #extend(): Extend {
    const { tokens } = this;
    const extend: Extend = { typeName: tokens.typeName('a message name'), fields: [], type: null };
    tokens.take('{');
    while (!tokens.maybeTake('}')) extend.fields.push(this.#field(null));
    return extend;
  }

  #fieldType(): string {
    const { tokens } = this;
    return SCALARS.has(tokens.text) || tokens.is('group') ? tokens.next() : tokens.typeName('a type');
  }

  #field(oneof: Oneof | null): Field {
    const { tokens } = this;
    const hasLabel = tokens.is('optional') || tokens.is('required') || tokens.is('repeated');
    if (hasLabel && oneof !== null) throw tokens.error('a field in a oneof cannot have a label');
    const label = hasLabel ? (tokens.next() as Label) : null;
    const typeName = this.#fieldType();
    if (typeName.startsWith('map.'))
      tokens.problems.reject(`the field type ${typeName} begins with the keyword "map"`);
    if (typeName === 'map' && tokens.maybeTake('<')) {
      if (hasLabel || oneof !== null) throw tokens.error('a map cannot have a label or be in a oneof');
      return this.#map();
    }
    if (!hasLabel && oneof === null && this.#file.syntax !== 'proto3')
      throw tokens.error('a field in proto2 must be "optional", "required" or "repeated"');
    const name = tokens.identifier('a field name');
    const number = this.#assignedNumber(false);
    const options = parseOptionList(tokens);
    if (typeName === 'group') {
      const type = this.#message(name);
      return this.#withOptions(
        newField(name.toLowerCase(), number, name, { label, oneof, form: 'group', type }),
        options,
      );
    }
    tokens.take(';');
    return this.#withOptions(newField(name, number, typeName, { label, oneof }), options);
  }

  #map(): Field {
    const { tokens } = this;
    const keyType = this.#fieldType();
    tokens.take(',');
    const valueType = this.#fieldType();
    tokens.take('>');
    const field = mapField(
      tokens.identifier('a field name'),
      this.#assignedNumber(false),
      keyType,
      valueType,
    );
    this.#withOptions(field, parseOptionList(tokens));
    tokens.take(';');
    return field;
  }

  /** `default` and `json_name` look like options, but are properties of the field. */
  #withOptions(field: Field, options: readonly Option[]): Field {
    const { problems } = this.tokens;
    for (const option of options) {
      const { path, value } = option;
      const name = path.length === 1 && !path[0]!.isExtension ? path[0]!.name : null;
      if (name === 'default') {
        if (field.defaultValue !== null) problems.reject(`the field ${field.name} has two defaults`);
        field.defaultValue = value;
      } else if (name === 'json_name') {
        if (field.jsonName !== null || value.kind !== 'string')
          problems.reject(`the json_name of the field ${field.name} must be one string`);
        if (value.kind === 'string') field.jsonName = value.bytes;
      } else field.options.push(option);
    }
    return field;
  }

  #assignedNumber(isSigned: boolean): number {
    this.tokens.take('=');
    return this.#integer(isSigned);
  }

  #integer(isSigned: boolean): number {
    const { tokens } = this;
    const sign = (isSigned || !tokens.problems.isNew) && tokens.maybeTake('-') ? '-' : '';
    const value = parseInteger(sign + tokens.text);
    if (value === null) throw tokens.unexpected('an integer');
    if (value > INT32_MAX || value < -INT32_MAX - 1)
      throw tokens.error('the integer does not fit in 32 bits');
    tokens.next();
    return Number(value);
  }

  #range(isEnum: boolean): Range {
    const first = this.#integer(isEnum);
    if (!this.tokens.maybeTake('to')) return { first, last: first, isSingle: true };
    const max = isEnum ? INT32_MAX : FIELD_NUMBER_MAX;
    return { first, last: this.tokens.maybeTake('max') ? max : this.#integer(isEnum), isSingle: false };
  }

  #list<T>(parseItem: () => T): T[] {
    const items = [parseItem()];
    while (this.tokens.maybeTake(',')) items.push(parseItem());
    return items;
  }

  #reserved(isEnum: boolean): (Range | string)[] {
    const { tokens } = this;
    const items = this.#list(() =>
      tokens.kind === 'string' ? tokens.string('a name') : this.#range(isEnum),
    );
    if (items.some((item) => typeof item !== typeof items[0]))
      tokens.problems.reject('one "reserved" statement cannot have both names and numbers');
    tokens.take(';');
    return items;
  }

  #enum(): Enum {
    const { tokens } = this;
    const type = newEnum(tokens.identifier('an enum name'));
    this.#block(type.options, () => {
      if (tokens.maybeTake('reserved')) type.reserved.push(this.#reserved(true));
      else {
        const name = tokens.identifier('the name of an enum value');
        const number = this.#assignedNumber(true);
        type.values.push({ kind: 'value', name, fullName: '', number, options: parseOptionList(tokens) });
        tokens.take(';');
      }
    });
    return type;
  }

  #service(): Service {
    const name = this.tokens.identifier('a service name');
    const service: Service = { kind: 'service', name, fullName: '', options: [], methods: [] };
    this.#block(service.options, () => service.methods.push(this.#method()));
    return service;
  }

  #method(): Method {
    const { tokens } = this;
    tokens.take('rpc');
    const name = tokens.identifier('a method name');
    const request = this.#methodSide();
    tokens.take('returns');
    const method: Method = {
      kind: 'method',
      name,
      fullName: '',
      options: [],
      request,
      response: this.#methodSide(),
    };
    if (!tokens.is('{')) tokens.take(';');
    else {
      this.#block(method.options, () => {
        throw tokens.unexpected('"option"');
      });
    }
    return method;
  }

  #methodSide(): MethodSide {
    const { tokens } = this;
    tokens.take('(');
    const isStream = tokens.maybeTake('stream');
    const typeName = tokens.typeName('a message name');
    tokens.take(')');
    return { typeName, isStream, type: null };
  }
}
