/**
 * The CPU-heavy work on schemas, as jobs that survive `structuredClone`. A job runs inline under a small budget
 * first; if that is used up, it runs again on a worker thread, which calls `runJob(job, BACKGROUND_STEPS)`.
 */
import { Budget } from '../schema/budget';
import { LimitError, SchemaError } from '../schema/errors';
import type { Incompatibility, ParsedSchema, PrintStyle, SchemaSource, SchemaType } from '../schema/format';
import { loadFormat } from '../schema/formats';
import type { LoadedSchema } from '../schema/loaded-schema';
import type { RecordTask, TaskResults } from '../schema/record-tasks';

/** Parses a schema, prints it, and compares it with other schemas of its type. */
export interface SchemaJob {
  readonly type: SchemaType;
  readonly source: SchemaSource;
  readonly isNew: boolean;
  readonly styles: readonly PrintStyle[];
  readonly check: CompatibilityCheck | null;
}

export interface CompatibilityCheck {
  /** Compared in this order, up to the first that is incompatible. */
  readonly previous: readonly SchemaSource[];
  readonly isBackward: boolean;
  readonly isForward: boolean;
  readonly isStrict: boolean;
  readonly isLenient: boolean;
}

export interface Conflict {
  /** In `previous`. */
  readonly index: number;
  /** Why the new schema cannot read the old one's data. */
  readonly backward: readonly Incompatibility[];
  readonly forward: readonly Incompatibility[];
}

export type JobResult =
  | {
      readonly kind: 'done';
      readonly printed: readonly string[];
      readonly conflict: Conflict | null;
      readonly steps: number;
    }
  | { readonly kind: 'invalid' | 'over-budget'; readonly message: string };

/**
 * Runs a job on a worker thread.
 *
 * @throws RegistryError  The thread failed or its queue is full.
 */
export type JobRunner = (job: SchemaJob) => Promise<JobResult>;

/**
 * Runs a record task on a thread.
 *
 * @throws PayloadError, SchemaError; RegistryError as `JobRunner` does.
 */
export type TaskRunner = <Task extends RecordTask>(
  schema: LoadedSchema | null,
  task: Task,
) => Promise<TaskResults[Task['kind']]>;

export async function runJob(job: SchemaJob, stepsMax: number): Promise<JobResult> {
  const budget = new Budget(stepsMax, 'the schema');
  try {
    const format = await loadFormat(job.type);
    const schema = format.parse(job.source, { isNew: job.isNew, budget });
    const printed = job.styles.map((style) => schema.print(style, budget));
    const parse = (source: SchemaSource) => format.parse(source, { isNew: false, budget });
    const conflict = job.check && findConflict(schema, job.check, parse, budget);
    return { kind: 'done', printed, conflict, steps: stepsMax - budget.remaining };
  } catch (error) {
    if (error instanceof LimitError)
      return { kind: error.limit === 'budget' ? 'over-budget' : 'invalid', message: error.message };
    if (error instanceof SchemaError) return { kind: 'invalid', message: error.message };
    throw error;
  }
}

/** Each finding is a message of the response. */
const FINDINGS_MAX = 100;

function findConflict(
  schema: ParsedSchema,
  check: CompatibilityCheck,
  parse: (source: SchemaSource) => ParsedSchema,
  budget: Budget,
): Conflict | null {
  const options = { budget, isStrict: check.isStrict, isLenient: check.isLenient };
  for (const [index, source] of check.previous.entries()) {
    let old: ParsedSchema;
    try {
      old = parse(source);
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      const message = `The old schema cannot be parsed: ${error.message}`;
      return { index, backward: [{ rule: 'INVALID_OLD_SCHEMA', path: '/', message }], forward: [] };
    }
    const backward = check.isBackward ? schema.checkCanRead(old, options).slice(0, FINDINGS_MAX) : [];
    const reversed = { ...options, isReaderOlder: true };
    const forward = check.isForward ? old.checkCanRead(schema, reversed).slice(0, FINDINGS_MAX) : [];
    if (backward.length + forward.length > 0) return { index, backward, forward };
  }
  return null;
}
