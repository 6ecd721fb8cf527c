/** The thread's side of record tasks. It keeps parsed schemas, so that a large one is sent and parsed only once. */

import { BACKGROUND_STEPS, Budget } from '../../schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../schema/errors';
import type { ParsedSchema, SchemaSource, SchemaType } from '../../schema/format';
import { loadFormat } from '../../schema/formats';
import { JsonSyntaxError } from '../../schema/json';
import { estimateParsedBytes } from '../../schema/json-memory';
import { PARSED_BYTES_PER_STEP } from '../../schema/loaded-schema';
import { type RecordTask, runTask } from '../../schema/record-tasks';
import { BoundedCache } from '../registry/cache';

export interface TaskRequest {
  readonly task: RecordTask;
  /** null: the task has no schema. */
  readonly schemaKey: number | null;
  /** Sent after the response `unknown-schema`. */
  readonly schema?: { readonly type: SchemaType; readonly source: SchemaSource };
}

type Parsed = { readonly schema: ParsedSchema; readonly steps: number };
type Failure = { readonly kind: 'invalid-schema' | 'invalid-payload'; readonly message: string };

export type TaskResponse =
  { readonly kind: 'done'; readonly result: unknown } | { readonly kind: 'unknown-schema' } | Failure;

/** Of the thread's heap. */
const CACHE_SHARE = 1 / 6;
const PAYLOAD_SHARE = 2 / 3;
const MIB = 2 ** 20;
const ENTRY_STEPS = 1000;

/** The heap for each JSON value that the task parses. */
function jsonMemoryOf(task: RecordTask, type: SchemaType | undefined): readonly number[] {
  if (task.kind === 'name' || (task.kind !== 'encode' && type !== 'JSON')) return [];
  const ends = task.kind === 'validate' ? task.ends : [task.bytes.length];
  return ends.map(
    (end, at) => estimateParsedBytes(task.bytes.subarray(ends[at - 1] ?? 0, end)) / PAYLOAD_SHARE,
  );
}

export class TaskHost {
  readonly #schemas: BoundedCache<number, Parsed | Failure>;

  constructor(private readonly heapBytes: number) {
    this.#schemas = new BoundedCache(CACHE_SHARE * heapBytes);
  }

  async serve({ schema, schemaKey, task }: TaskRequest): Promise<TaskResponse> {
    let parsed = schemaKey === null ? null : this.#schemas.get(schemaKey);
    if (parsed === undefined) {
      if (schema === undefined) return { kind: 'unknown-schema' };
      parsed = await this.#parse(schemaKey!, schema);
    }
    if (parsed !== null && 'message' in parsed) return parsed;
    // V8 ends the whole process, and not only the thread, if one large allocation exceeds the heap.
    const neededBytes = jsonMemoryOf(task, parsed?.schema.type);
    const tooLargeAt = neededBytes.findIndex((bytes) => bytes > this.heapBytes);
    if (tooLargeAt === 0) {
      // This does not depend on the load, so a retry would fail again and hold up the records after it.
      const message = `the schema thread has ${this.heapBytes / MIB} MiB of memory, but needs about ${Math.ceil(neededBytes[0]! / MIB)} MiB for this JSON; give the server more memory`;
      return task.kind === 'validate'
        ? { kind: 'done', result: [message] }
        : { kind: 'invalid-payload', message };
    }
    const fitting =
      task.kind === 'validate' && tooLargeAt > 0 ? { ...task, ends: task.ends.slice(0, tooLargeAt) } : task;
    try {
      const codec =
        parsed?.schema.codec(task.message, new Budget(BACKGROUND_STEPS, 'preparing the schema')) ?? null;
      return { kind: 'done', result: runTask(codec, fitting, parsed?.steps ?? 0) };
    } catch (error) {
      if (![PayloadError, JsonSyntaxError, LimitError].some((type) => error instanceof type)) throw error;
      return { kind: 'invalid-payload', message: (error as Error).message };
    }
  }

  async #parse(key: number, { source, type }: NonNullable<TaskRequest['schema']>): Promise<Parsed | Failure> {
    const budget = new Budget(BACKGROUND_STEPS, 'parsing the schema');
    let parsed: Parsed | Failure;
    let steps = ENTRY_STEPS;
    try {
      const schema = (await loadFormat(type)).parse(source, { isNew: false, budget });
      steps += budget.steps - budget.remaining;
      parsed = { schema, steps };
    } catch (error) {
      if (!(error instanceof SchemaError || error instanceof LimitError)) throw error;
      parsed = { kind: 'invalid-schema', message: error.message };
    }
    // Even the largest schema must stay, or each of its records would parse it again.
    this.#schemas.set(
      key,
      parsed,
      Math.min(PARSED_BYTES_PER_STEP * steps, (CACHE_SHARE * this.heapBytes) / 2),
    );
    return parsed;
  }
}
