import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import threads from 'node:worker_threads';
import { DEFAULT_MEMORY_PLAN } from '../../../../src/host/memory-plan';
import { SchemaWorker } from '../../../../src/services/in-broker/schema-worker';

const FAILS_ONCE = `
  if (require('node:fs').mkdirSync(__dirname + '/started', { recursive: true }))
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  const { parentPort } = require('node:worker_threads');
  parentPort.on('message', () => parentPort.postMessage('result'));`;

test('a job waits for a thread that could not start for lack of descriptors', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-thread-'));
  const file = join(directory, 'thread.js');
  writeFileSync(file, FAILS_ONCE);
  const worker = new SchemaWorker(DEFAULT_MEMORY_PLAN, {}, file);
  try {
    expect(await worker.run({} as never)).toBe('result');
  } finally {
    worker.close();
    rmSync(directory, { recursive: true });
  }
});

test.each([
  ['EMFILE', 41, 'The schema thread cannot start: no thread; try again'],
  ['EINVAL', 1, 'The schema thread has failed: no thread'],
])('after %s, a job fails at attempt %d', async (code, attempts, message) => {
  jest.useFakeTimers();
  const start = jest.spyOn(threads, 'Worker').mockImplementation(() => {
    throw Object.assign(new Error('no thread'), { code });
  });
  const worker = new SchemaWorker(DEFAULT_MEMORY_PLAN);
  try {
    const result = worker.run({} as never);
    jest.advanceTimersByTime(20_000);
    worker.close();
    await expect(result).rejects.toThrow(message);
    expect([start.mock.calls.length, jest.getTimerCount()]).toEqual([attempts, 0]);
  } finally {
    start.mockRestore();
    jest.useRealTimers();
  }
});
