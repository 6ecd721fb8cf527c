import { INLINE_STEPS } from '../schema/budget';
import { type JobResult, type JobRunner, runJob, type SchemaJob } from './job';
import { invalidSchema } from './state/errors';

/** Charged for each job, for what the formats do not count. */
const JOB_OVERHEAD_STEPS = 1000;

/** Runs the jobs of one request. They share one inline budget, because awaiting them does not end the turn. */
export class Work {
  #inlineSteps = INLINE_STEPS;

  constructor(private readonly runOnWorker: JobRunner) {}

  async attempt(job: SchemaJob): Promise<JobResult> {
    if (this.#inlineSteps > 0) {
      const result = await runJob(job, this.#inlineSteps);
      // A failed job does not report its steps.
      this.#inlineSteps = result.kind === 'done' ? this.#inlineSteps - result.steps - JOB_OVERHEAD_STEPS : 0;
      if (result.kind !== 'over-budget') return result;
    }
    return this.runOnWorker(job);
  }

  /** @throws RegistryError  INVALID_SCHEMA */
  async run(job: SchemaJob): Promise<Extract<JobResult, { kind: 'done' }>> {
    const result = await this.attempt(job);
    if (result.kind !== 'done') throw invalidSchema(result.message);
    return result;
  }
}
