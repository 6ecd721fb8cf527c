/** Apache Avro. */
import { type Budget, checkDepth } from '../budget';
import { SchemaError } from '../errors';
import type {
  CompatibilityOptions,
  Incompatibility,
  ParsedSchema,
  PayloadCodec,
  PrintStyle,
  SchemaFormat,
  SchemaSource,
} from '../format';
import type { TagSearch } from '../tags';
import { checkCanRead } from './compatibility';
import { decode } from './decode';
import { encode } from './encode';
import { examplePayload } from './example';
import { Parser } from './parse';
import { print } from './print';
import { Reader } from './reader';
import { findTags } from './tags';
import { type AvroType, excerpt, isNamed } from './types';
import { Validator } from './validate';
import { Writer } from './writer';

export const avroFormat: SchemaFormat = {
  parse(source, { budget, isNew }) {
    const parser = new Parser(isNew, budget);
    const referenced: string[] = [];
    const visited = new Set<string>();
    // Innermost first. A name that occurs again is skipped, whichever version it refers to.
    const parseReferences = ({ references }: SchemaSource, depth: number): void => {
      checkDepth(depth, 'the chain of references');
      for (const { name, source: target } of references) {
        budget.spend(2);
        if (visited.has(name)) continue;
        visited.add(name);
        parseReferences(target, depth + 1);
        const type = parseReference(parser, name, target.text);
        if (isNamed(type)) referenced.push(type.name.full);
      }
    };
    parseReferences(source, 0);
    const inherited = parser.names();
    const root = parser.parse(source.text);
    return new AvroSchema(root, referenced, isNamed(root) && inherited.has(root.name.full));
  },
};

function parseReference(parser: Parser, name: string, text: string): AvroType {
  try {
    return parser.parse(text);
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    throw new SchemaError(`in the reference ${excerpt(name)}: ${error.message}`);
  }
}

class AvroSchema implements ParsedSchema {
  readonly type = 'AVRO';
  #codec: PayloadCodec | null = null;

  /**
   * @param referenced  The full names of the references' top-level types.
   * @param isInherited  A reference defines `root`. Confluent does not normalise such a schema.
   */
  constructor(
    private readonly root: AvroType,
    private readonly referenced: readonly string[],
    private readonly isInherited: boolean,
  ) {}

  print(style: PrintStyle, budget: Budget): string {
    if (style === 'resolved_normalized') return print(this.root, [], true, budget);
    const isNormalized = style === 'normalized' && !this.isInherited;
    return print(this.root, style === 'resolved' ? [] : this.referenced, isNormalized, budget);
  }

  checkCanRead(writer: ParsedSchema, options: CompatibilityOptions): readonly Incompatibility[] {
    return checkCanRead(this.root, (writer as AvroSchema).root, options);
  }

  findTags(search: TagSearch): void {
    findTags(this.root, search);
  }

  codec(): PayloadCodec {
    this.#codec ??= this.root.kind === 'bytes' ? rawCodecOf(this.root) : codecOf(this.root);
    return this.#codec;
  }
}

function codecOf(root: AvroType): PayloadCodec {
  const validator = new Validator(root);
  return {
    recordName: root.kind === 'record' ? root.name.full : null,
    validate: (bytes, start, end, budget) => validator.validate(bytes, start, end, budget),
    decode: (payload, style, budget) => decode(root, payload, style, budget),
    encode: (value, style, budget) => encode(root, value, style, budget),
    example: (budget) => decode(root, examplePayload(root, budget), 'readable', budget),
  };
}

/** Confluent's serializers write a value of the top-level type `bytes` without its length. */
function rawCodecOf(root: AvroType): PayloadCodec {
  return {
    recordName: null,
    validate: () => null,
    example: codecOf(root).example,
    decode(payload, style, budget) {
      const writer = new Writer();
      writer.bytes(payload);
      return decode(root, writer.finish(), style, budget);
    },
    encode(value, style, budget) {
      const reader = new Reader();
      reader.reset(encode(root, value, style, budget));
      return reader.bytes.subarray(reader.skipBytes());
    },
  };
}
