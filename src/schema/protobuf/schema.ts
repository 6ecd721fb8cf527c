/** Protobuf schemas: proto2 and proto3, as text or as a `FileDescriptorProto` in base64. */
import { toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import type { Budget } from '../budget';
import type {
  CompatibilityOptions,
  Incompatibility,
  MessageSelector,
  ParsedSchema,
  PayloadCodec,
  PrintStyle,
  SchemaFormat,
} from '../format';
import type { TagSearch } from '../tags';
import { Codecs } from './codec';
import { checkCanRead } from './compatibility';
import { encodeOptions } from './encode-options';
import { type LinkedFile, link } from './linker';
import { printFile, printShiftedIndexes } from './printer';
import { findTags } from './tags';
import { toDescriptor } from './to-descriptor';
import { checkImports, validate } from './validation';

export class ProtobufSchema implements ParsedSchema {
  readonly type = 'PROTOBUF';
  #codecs: Codecs | null = null;

  constructor(readonly linked: LinkedFile) {}

  print(style: PrintStyle, budget: Budget): string {
    const { linked } = this;
    if (style === 'shifted_indexes') return printShiftedIndexes(linked.file);
    if (style !== 'serialized') return printFile(linked, style, budget);
    const encoded = encodeOptions(linked, budget);
    const descriptor = toDescriptor(linked.file, (options) => encoded.get(options), budget);
    return Buffer.from(toBinary(FileDescriptorProtoSchema, descriptor)).toString('base64');
  }

  checkCanRead(writer: ParsedSchema, options: CompatibilityOptions): readonly Incompatibility[] {
    return checkCanRead(this.linked.file, (writer as ProtobufSchema).linked.file, options);
  }

  findTags(search: TagSearch): void {
    findTags(this.linked.file, search);
  }

  codec(message: MessageSelector, budget: Budget): PayloadCodec {
    this.#codecs ??= new Codecs(this.linked.file, budget);
    return this.#codecs.get(message);
  }
}

export const protobufFormat = {
  parse(source, { isNew, requiresImports, budget }): ProtobufSchema {
    const linked = link(source, isNew, budget);
    if (requiresImports) checkImports(linked.file);
    if (isNew) {
      encodeOptions(linked, budget);
      validate(linked, budget);
    }
    return new ProtobufSchema(linked);
  },
} satisfies SchemaFormat;
