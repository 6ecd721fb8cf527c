/** Sends record tasks to a thread. */

import type { BrokerServices } from '../../handlers/handler';
import type { MemoryPlan } from '../../host/memory-plan';
import { PayloadError, SchemaError } from '../../schema/errors';
import type { LoadedSchema } from '../../schema/loaded-schema';
import type { RecordTask } from '../../schema/record-tasks';
import type { TaskRunner } from '../registry/job';
import { SchemaWorker } from './schema-worker';
import type { TaskRequest, TaskResponse } from './task-host';

export function taskRunnerOver(
  send: (request: TaskRequest, topic: string) => Promise<TaskResponse>,
): TaskRunner {
  const keys = new WeakMap<LoadedSchema, number>();
  let lastKey = 0;
  return async (schema, original, topic) => {
    if (schema !== null && !keys.has(schema)) keys.set(schema, ++lastKey);
    const request = { task: withOwnBytes(original), schemaKey: schema && keys.get(schema)! };
    let response = await send(request, topic);
    if (response.kind === 'unknown-schema')
      response = await send({ ...request, schema: { type: schema!.type, source: schema!.source } }, topic);
    if ('result' in response) return response.result as never;
    const { kind, message } = response as Extract<typeof response, { message: string }>;
    throw kind === 'invalid-schema' ? new SchemaError(message) : new PayloadError(message);
  };
}

/** A view would be sent with all the memory behind it. */
const withOwnBytes = (task: RecordTask): RecordTask =>
  'bytes' in task && task.bytes.length < task.bytes.buffer.byteLength
    ? { ...task, bytes: new Uint8Array(task.bytes) }
    : task;

/** Records have a thread of their own, so that they do not wait for the compatibility checks of registrations. */
export function openTaskRunner(memory: MemoryPlan): { readonly run: TaskRunner; close(): void } {
  // A request or a produced batch has one task at a time, so their own limits bound the queue's memory.
  const worker = new SchemaWorker<TaskRequest, TaskResponse>(memory, { jobsMax: 4096, idleMs: 60_000 });
  return { run: taskRunnerOver(worker.run), close: () => worker.close() };
}

/** Validation and the HTTP API of one broker use the same thread. The broker closes it. */
export function taskRunnerOf({
  config,
  schemaLog,
}: Pick<BrokerServices, 'config' | 'schemaLog'>): TaskRunner {
  schemaLog.recordThread ??= openTaskRunner(config.memory);
  return (schemaLog.recordThread as ReturnType<typeof openTaskRunner>).run;
}
