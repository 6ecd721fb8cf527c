/** The payloads of one schema. Our own check bounds the work; the library then converts between bytes and JSON. */
import {
  create,
  createFileRegistry,
  type DescMessage,
  fromBinary,
  fromJson,
  type Registry,
  toBinary,
  toJson,
} from '@bufbuild/protobuf';
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import { type DescriptorProto, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { Budget } from '../budget';
import { LimitError, PayloadError } from '../errors';
import type { MessageSelector, PayloadCodec } from '../format';
import { exampleMessage } from './example';
import { printLibraryJson, toLibraryJson } from './json-mapping';
import {
  defaultJsonName,
  isMapEntry,
  type Message,
  type Option,
  optionWord,
  type ProtoFile,
  rootOf,
  scopesOf,
  VARINT,
} from './model';
import { checkPayload, type Layout, layoutsOf } from './payload-check';
import { RENAMED } from './rows';
import { toDescriptor } from './to-descriptor';

/** The only options that affect payloads: `FieldOptions.packed` and `MessageOptions.map_entry`. */
function wireOptions(options: readonly Option[]): Uint8Array | undefined {
  for (const [name, number] of [
    ['packed', 2],
    ['map_entry', 7],
  ] as const) {
    const value = optionWord(options, name);
    if (value !== null)
      return new BinaryWriter()
        .tag(number, VARINT)
        .bool(value === 'true')
        .finish();
  }
  return undefined;
}

/** A file and all that it depends on, dependencies first. */
function withDependencies(root: ProtoFile): ProtoFile[] {
  const seen = new Set([root.path]);
  const ordered: ProtoFile[] = [];
  const stack = [{ file: root, rest: root.dependencies.values() }];
  while (stack.length > 0) {
    const next: ProtoFile | undefined = stack.at(-1)!.rest.next().value;
    if (next === undefined) ordered.push(stack.pop()!.file);
    else if (!seen.has(next.path)) {
      seen.add(next.path);
      stack.push({ file: next, rest: next.dependencies.values() });
    }
  }
  return ordered;
}

/** The library expects the JSON names that `protoc` adds, and keeps each field in a property named after it. */
function prepareNames(message: DescriptorProto): void {
  const namesakes = Map.groupBy(message.field, ({ name }) => defaultJsonName(name));
  const properties = new Set(namesakes.keys());
  for (const [property, fields] of namesakes) {
    for (const field of fields) {
      // Columns such as address1 and address_1 keep their own names.
      field.jsonName ||= fields.length === 1 ? property : field.name;
      if (fields.length > 1) field.name += RENAMED + field.number;
    }
  }
  for (const [index, oneof] of message.oneofDecl.entries()) {
    while (properties.has(defaultJsonName(oneof.name))) oneof.name += index;
    properties.add(defaultJsonName(oneof.name));
  }
  message.nestedType.forEach(prepareNames);
}

/** Costs less than parsing the files did, and only JSON needs it. */
function createTypes(files: readonly ProtoFile[]): Registry {
  const descriptors = files.map((file) => toDescriptor(file, wireOptions, new Budget(Infinity)));
  for (const { messageType } of descriptors) messageType.forEach(prepareNames);
  return createFileRegistry(create(FileDescriptorSetSchema, { file: descriptors }));
}

/** The library throws plain errors, whose messages name the field. */
function convert<T>(conversion: () => T): T {
  try {
    return conversion();
  } catch (error) {
    if (error instanceof LimitError || error instanceof PayloadError) throw error;
    throw new PayloadError((error as Error).message);
  }
}

const afterPrefix = (codec: PayloadCodec, length: number): PayloadCodec => ({
  ...codec,
  prefixLength: length,
  validate: (bytes, start, end, budget) => codec.validate(bytes, start + length, end, budget),
  decode: (payload, style, budget) => codec.decode(payload.subarray(length), style, budget),
});

export class Codecs {
  readonly #root: ProtoFile;
  readonly #byName: ReadonlyMap<string, Message>;
  readonly #files: readonly ProtoFile[];
  readonly #layouts: ReadonlyMap<string, Layout>;
  readonly #codecs = new Map<Message, PayloadCodec>();
  #types: Registry | PayloadError | null = null;

  /** @throws LimitError */
  constructor(file: ProtoFile, budget: Budget) {
    this.#files = withDependencies(file);
    this.#layouts = layoutsOf(this.#files, budget);
    this.#root = rootOf(file);
    // A top-level message takes precedence over nested ones of its name.
    const all = [...scopesOf(this.#root).flatMap(({ messages }) => messages), ...this.#root.messages];
    this.#byName = new Map(all.map((message) => [message.name, message]));
  }

  /** @throws PayloadError */
  get(selector: MessageSelector): PayloadCodec {
    const candidates =
      'candidates' in selector ? selector.candidates : [{ message: selector, prefixLength: 0 }];
    for (const { message: wanted, prefixLength } of candidates) {
      const message = typeof wanted === 'string' ? this.#byName.get(wanted) : this.#messageAt(wanted);
      if (message === undefined) continue;
      if (!this.#codecs.has(message)) this.#codecs.set(message, this.#create(message));
      const codec = this.#codecs.get(message)!;
      return prefixLength === 0 ? codec : afterPrefix(codec, prefixLength);
    }
    const wanted = candidates.at(-1)!.message;
    const described =
      typeof wanted === 'string' ? wanted.slice(0, 200) : `at the indexes [${wanted.join(', ')}]`;
    throw new PayloadError(`the schema has no message ${described}`);
  }

  #messageAt(indexes: readonly number[]): Message | undefined {
    let scope: ProtoFile | Message = this.#root;
    for (const index of indexes.length === 0 ? [0] : indexes) {
      let message: Message | undefined = scope.messages[index];
      // No record is a map entry. Confluent's JavaScript client does not count them, although its descriptors have them.
      if (message !== undefined && isMapEntry(message))
        message = scope.messages.filter((each) => !isMapEntry(each))[index];
      if (message === undefined) return undefined;
      scope = message;
    }
    return scope as Message;
  }

  #typeOf({ fullName }: Message): { readonly type: DescMessage; readonly registry: Registry } {
    try {
      this.#types ??= createTypes(this.#files);
    } catch (error) {
      this.#types = new PayloadError(`the schema cannot be used with JSON: ${(error as Error).message}`);
    }
    if (this.#types instanceof PayloadError) throw this.#types;
    const type = this.#types.getMessage(fullName);
    if (type === undefined)
      throw new PayloadError(`${fullName} is also the name of something that is not a message`);
    return { type, registry: this.#types };
  }

  #create(message: Message): PayloadCodec {
    const layouts = this.#layouts;
    const layout = layouts.get(message.fullName)!;
    const checkOnly = { layouts, willDecode: false };
    const check = (payload: Buffer, willDecode: boolean, budget: Budget): Buffer => {
      const problem = checkPayload(layout, payload, 0, payload.length, { layouts, willDecode }, budget);
      if (problem !== null) throw new PayloadError(problem);
      return payload;
    };
    return {
      recordName: message.fullName,
      validate: (bytes, start, end, budget) => checkPayload(layout, bytes, start, end, checkOnly, budget),
      decode: (payload, style, budget) => {
        check(payload, true, budget);
        const { type, registry } = this.#typeOf(message);
        return convert(() => {
          const json = toJson(type, fromBinary(type, payload), { registry, alwaysEmitImplicit: true });
          return printLibraryJson(json, type, registry, style, budget);
        });
      },
      example: (budget) => {
        const { type, registry } = this.#typeOf(message);
        return convert(() => {
          const json = toJson(type, exampleMessage(type, budget).message, {
            registry,
            alwaysEmitImplicit: true,
          });
          return printLibraryJson(json, type, registry, 'readable', budget);
        });
      },
      encode: (value, style, budget) => {
        const { type, registry } = this.#typeOf(message);
        const json = toLibraryJson(value, type, registry, style, budget);
        return check(
          Buffer.from(convert(() => toBinary(type, fromJson(type, json, { registry })))),
          false,
          budget,
        );
      },
    };
  }
}
