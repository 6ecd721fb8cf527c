/** Text and JSON files that users pass to tools, in the encodings that editors and PowerShell write. */

import { readFile } from 'node:fs/promises';
import type { TopicPartition } from '../../../client/admin/offsets';
import { decodeText } from '../../../text/encoding';
import { parseJson, plainValueOf } from '../../../text/json-syntax';
import { JavaError } from '../java/errors';

/** Reads UTF-8 or UTF-16, with or without a byte order mark. @throws JavaError */
export async function readText(file: string): Promise<string> {
  const unreadable = (cause: string): JavaError =>
    new JavaError(
      'java.io.IOException',
      `Unable to read file ${file}`,
      new JavaError('java.io.IOException', cause),
    );
  const bytes = await readFile(file).catch((error: Error) => {
    throw unreadable(error.message);
  });
  try {
    return decodeText(bytes);
  } catch (error) {
    throw unreadable((error as Error).message);
  }
}

export const adminOperationError = (message: string, cause: unknown = null): JavaError =>
  new JavaError('org.apache.kafka.tools.AdminOperationException', message, cause);

export const commandFailure = (message: string, cause: unknown = null): JavaError =>
  new JavaError('org.apache.kafka.tools.AdminCommandFailedException', message, cause);

/** A value in a JSON file. Each accessor throws a JavaError that names the file and the path of a wrong value. */
export class JsonValue {
  private constructor(
    private readonly value: unknown,
    private readonly file: string,
    private readonly path: string,
  ) {}

  /** Reads a file with an object in version 1 of a tool's format. @throws JavaError */
  static async read(file: string): Promise<JsonValue> {
    const text = await readText(file);
    let root: JsonValue;
    try {
      root = new JsonValue(plainValueOf(parseJson(Buffer.from(text))), file, '');
    } catch (error) {
      const reason = text.trim() === '' ? 'the file is empty' : (error as Error).message;
      throw adminOperationError(
        'The input string is not a valid JSON',
        new JavaError('com.fasterxml.jackson.core.JsonParseException', `${file}: ${reason}`),
      );
    }
    const version = root.has('version') ? root.get('version').integer() : 1;
    if (version !== 1) throw root.error(`Not supported version field value ${version}`);
    return root;
  }

  /** An error with the message of Kafka's tool, and the file as its cause. */
  error(message: string): JavaError {
    return adminOperationError(
      message,
      new JavaError('java.io.IOException', `Invalid content in ${this.file}`),
    );
  }

  has(key: string): boolean {
    const { value } = this;
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw this.#expected('an object');
    return Object.hasOwn(value, key);
  }

  get(key: string): JsonValue {
    const value = this.has(key) ? (this.value as Record<string, unknown>)[key] : undefined;
    return new JsonValue(value, this.file, this.path === '' ? key : `${this.path}.${key}`);
  }

  items(): readonly JsonValue[] {
    if (!Array.isArray(this.value)) throw this.#expected('an array');
    return this.value.map((item, at) => new JsonValue(item, this.file, `${this.path}[${at}]`));
  }

  string(): string {
    if (typeof this.value !== 'string') throw this.#expected('a string');
    return this.value;
  }

  integer(bits: 32 | 64 = 32): number {
    const { value } = this;
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || (bits === 32 && value !== (value | 0)))
      throw this.#expected(`a ${bits}-bit integer`);
    return value;
  }

  topicPartition(): TopicPartition {
    return { topic: this.get('topic').string(), partition: this.get('partition').integer() };
  }

  #expected(type: string): JavaError {
    const found =
      this.value === undefined ? 'it is missing' : `it is ${JSON.stringify(this.value).slice(0, 60)}`;
    return adminOperationError(`${this.file}: ${this.path || 'the content'} must be ${type}, but ${found}`);
  }
}

/** The values that occur more than once. */
export function duplicatesOf<T>(values: readonly T[]): readonly T[] {
  const seen = new Set<T>();
  return [...new Set(values.filter((value) => seen.size === seen.add(value).size))];
}
