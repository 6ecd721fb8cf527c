import { CodecWorker, EMPTY_TASK } from '../../../protocol/batch/codec-worker';

/** Responds with the number of the message and the size of its bytes. */
const COUNTER = `const { parentPort } = require('node:worker_threads');
  let count = 0;
  parentPort.on('message', ({ bytes }) => parentPort.postMessage({ bytes: Uint8Array.of(++count, bytes.length) }));`;

let worker: CodecWorker;
let failures: Error[];
afterEach(() => worker.close());

function start(source: string, isText = true): void {
  failures = [];
  worker = new CodecWorker({ source, isText }, 60_000, (error) => void failures.push(error));
}

/** Without bytes, it submits the empty task. */
const submit = (bytes?: Uint8Array) =>
  new Promise((resolve) =>
    worker.submit(bytes === undefined ? EMPTY_TASK : { ...EMPTY_TASK, bytes }, (error, response) =>
      resolve(error === null ? [...response!.bytes!] : 'failed'),
    ),
  );

test('the start of the thread completes an empty task, and bytes are moved unless they are shared', async () => {
  start(COUNTER);
  const [own, shared] = [new Uint8Array(5), new Uint8Array(new SharedArrayBuffer(7))];
  expect(await Promise.all([submit(), submit(own)])).toEqual([
    [1, 0],
    [2, 5],
  ]);
  expect(await Promise.all([submit(shared), submit(), submit()])).toEqual([
    [3, 7],
    [4, 0],
    [5, 0],
  ]);
  expect([own.length, shared.length, failures]).toEqual([0, 7, []]);
});

test.each([
  ['ends while it loads', 'process.exit(1)', true],
  ['cannot be created', 'not a path', false],
])('a task keeps its bytes if the thread %s', async (_, source, isText) => {
  start(source, isText);
  const bytes = new Uint8Array(5);
  expect([await submit(bytes), bytes.length, failures.length]).toEqual(['failed', 5, 1]);
});

test('after a failed start, the next thread gets only the new tasks', async () => {
  const program = { source: 'process.exit(1)', isText: true };
  worker = new CodecWorker(program, 60_000, () => {});
  expect(await submit(new Uint8Array(5))).toBe('failed');
  program.source = COUNTER;
  expect(await submit(new Uint8Array(7))).toEqual([2, 7]);
});
