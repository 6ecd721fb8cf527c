import { COLD_STEPS } from '../../schema/budget';
import type { SchemaLoader } from '../../schema/formats/loader';
import { type JobRunner, runSchemaJob, type SchemaJob, type SchemaResult } from './job';
import { invalidSchema } from './state/errors';

/** Charged for each job, for what the formats do not count. */
const JOB_OVERHEAD_STEPS = 1000;

/** Runs the jobs of one request. They share one inline budget, because awaiting them does not end the turn. */
export class Work {
  #inlineSteps = COLD_STEPS;

  constructor(
    private readonly runOnWorker: JobRunner,
    private readonly loader: SchemaLoader,
  ) {}

  async attempt(job: SchemaJob): Promise<SchemaResult> {
    if (this.#inlineSteps > 0) {
      const result = await runSchemaJob(job, this.#inlineSteps, (type) => this.loader.format(type));
      // A failed job does not report its steps.
      this.#inlineSteps = result.kind === 'done' ? this.#inlineSteps - result.steps - JOB_OVERHEAD_STEPS : 0;
      if (result.kind !== 'over-budget') return result;
      // Starting the thread takes some milliseconds too.
      await this.loader.nextTurn();
    }
    return (await this.runOnWorker(job)) as SchemaResult;
  }

  /** @throws RegistryError  INVALID_SCHEMA */
  async run(job: SchemaJob): Promise<Extract<SchemaResult, { kind: 'done' }>> {
    const result = await this.attempt(job);
    if (result.kind !== 'done') throw invalidSchema(result.message);
    return result;
  }
}
