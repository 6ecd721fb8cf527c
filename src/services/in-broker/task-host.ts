/** The thread's side of record tasks. It keeps parsed schemas, so that a large one is sent and parsed only once. */

import { BACKGROUND_STEPS, Budget } from '../../schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../schema/errors';
import type { ParsedSchema, SchemaSource, SchemaType } from '../../schema/format';
import { loadFormat } from '../../schema/formats';
import { JsonSyntaxError } from '../../schema/json';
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
  | { readonly kind: 'done'; readonly result: unknown }
  | { readonly kind: 'unknown-schema' }
  | Failure;

/** In steps of parsing, which are roughly proportional to the memory of the result. */
const CACHE_STEPS_MAX = 16_000_000;
const ENTRY_STEPS = 1000;

export class TaskHost {
  readonly #schemas = new BoundedCache<number, Parsed | Failure>(CACHE_STEPS_MAX);

  async serve({ schema, schemaKey, task }: TaskRequest): Promise<TaskResponse> {
    let parsed = schemaKey === null ? null : this.#schemas.get(schemaKey);
    if (parsed === undefined) {
      if (schema === undefined) return { kind: 'unknown-schema' };
      parsed = await this.#parse(schemaKey!, schema);
    }
    if (parsed !== null && 'message' in parsed) return parsed;
    try {
      const codec =
        parsed?.schema.codec(task.message, new Budget(BACKGROUND_STEPS, 'preparing the schema')) ?? null;
      return { kind: 'done', result: runTask(codec, task, parsed?.steps ?? 0) };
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
    this.#schemas.set(key, parsed, Math.min(steps, CACHE_STEPS_MAX / 2));
    return parsed;
  }
}
