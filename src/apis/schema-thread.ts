/** The program of the thread that runs costly schema jobs, one at a time. */
import { parentPort } from 'node:worker_threads';
import { runJob, type SchemaJob } from '../registry/job';
import { BACKGROUND_STEPS } from '../schema/budget';

/** The thread responds to each with a `JobResult`. */
export type ThreadRequest = SchemaJob;

// An exception ends the thread, which fails the job.
parentPort!.on('message', async (job: ThreadRequest) =>
  parentPort!.postMessage(await runJob(job, BACKGROUND_STEPS)),
);
