/** JSON Schema, drafts 4 to 2020-12. A payload is JSON text in UTF-8. */
import { isUtf8 } from 'node:buffer';
import type { Budget } from '../budget';
import { connectTextIn } from '../connect-keyword';
import { checkConnectValue, connectExample } from '../connect-values';
import { PayloadError } from '../errors';
import type {
  CompatibilityOptions,
  Incompatibility,
  JsonStyle,
  ParsedSchema,
  PayloadCodec,
  PrintStyle,
  SchemaFormat,
} from '../format';
import {
  isJsonObject,
  type JsonOptions,
  JsonSyntaxError,
  type JsonValue,
  parseJson,
  printJson,
} from '../json';
import { LayoutTree } from '../json-layout';
import type { TagSearch } from '../tags';
import { checkCanRead } from './compatibility';
import { exampleValue } from './example';
import { loadSchema } from './load';
import type { SchemaNode } from './node';
import { printBigDecimal } from './numbers';
import { findTags } from './tags';
import { validateValue } from './validate';

/** @throws PayloadError, LimitError */
function parsePayload(payload: Buffer, budget: Budget, options?: JsonOptions): JsonValue {
  try {
    const value = parseJson(payload, budget, options);
    if (!isUtf8(payload)) throw new PayloadError('the payload is not UTF-8');
    return value;
  } catch (error) {
    throw error instanceof JsonSyntaxError ? new PayloadError(error.message) : error;
  }
}

class JsonSchema implements ParsedSchema, PayloadCodec {
  readonly type = 'JSON';
  readonly recordName: string | null;
  /** Weak, because no cache counts its memory. */
  #layouts: WeakRef<LayoutTree> | undefined;
  #connect: WeakRef<{ readonly schema: JsonValue }> | undefined;

  constructor(
    private readonly root: SchemaNode,
    private readonly text: string,
  ) {
    const title = isJsonObject(root.json) ? root.json.get('title') : null;
    this.recordName = typeof title === 'string' ? title : null;
  }

  print(style: PrintStyle, budget: Budget): string {
    return printJson(this.root.json, budget, {
      sortsKeys: style === 'normalized',
      printNumber: (number) => printBigDecimal(number, budget),
    });
  }

  checkCanRead(writer: ParsedSchema, options: CompatibilityOptions): readonly Incompatibility[] {
    return checkCanRead(this.root, (writer as JsonSchema).root, options);
  }

  findTags(search: TagSearch): void {
    findTags(this.root.json, search);
  }

  codec(): PayloadCodec {
    return this;
  }

  validate(bytes: Buffer, start: number, end: number, budget: Budget): string | null {
    let layouts = this.#layouts?.deref();
    if (layouts === undefined) {
      layouts = new LayoutTree();
      this.#layouts = new WeakRef(layouts);
    }
    try {
      return validateValue(this.root, parsePayload(bytes.subarray(start, end), budget, { layouts }), budget);
    } catch (error) {
      if (error instanceof PayloadError) return error.message;
      throw error;
    }
  }

  /** Like Confluent's deserializer, this does not validate: stored records stay readable. */
  decode(payload: Buffer, _style: JsonStyle, budget: Budget): string {
    return printJson(parsePayload(payload, budget), budget);
  }

  /** A stored Connect schema accepts everything, but a value that does not fit it would stop a sink. */
  #connectSchema(budget: Budget): JsonValue {
    const known = this.#connect?.deref();
    if (known !== undefined) return known.schema;
    const text = connectTextIn(this.text);
    if (text === null) return null;
    const schema = parseJson(text, budget);
    this.#connect = new WeakRef({ schema });
    return schema;
  }

  example(budget: Budget): string {
    const connect = this.#connectSchema(budget);
    return connect === null
      ? printJson(exampleValue(this.root, budget) ?? null, budget)
      : connectExample(connect);
  }

  encode(value: JsonValue, _style: JsonStyle, budget: Budget): Buffer {
    const connect = this.#connectSchema(budget);
    if (connect !== null) checkConnectValue(connect, value, budget);
    const problem = validateValue(this.root, value, budget);
    if (problem !== null) throw new PayloadError(problem);
    return Buffer.from(printJson(value, budget));
  }
}

export const jsonSchemaFormat: SchemaFormat = {
  parse: (source, { budget, isNew }) => new JsonSchema(loadSchema(source, isNew, budget), source.text),
};
