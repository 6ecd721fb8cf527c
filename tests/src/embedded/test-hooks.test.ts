import {
  currentJestBlock,
  hasJestTestPassed,
  surroundJestBlocks,
} from '../../../src/embedded/jest-internals';
import { isolateTests } from '../../../src/embedded/test-hooks';

test('the result of the current test can be read from this version of jest', () => {
  expect(hasJestTestPassed()).toBe(true);
});

test.each([
  [undefined, globalThis, 'expected a function that returns the broker'],
  [() => undefined, {}, 'pass { beforeEach, afterEach }'],
])('wrong arguments are explained', (broker, hooks, message) => {
  expect(() => isolateTests(broker!, hooks)).toThrow(message);
});

test.concurrent.each([
  ['Mocha', { currentTest: { state: 'failed' } }, undefined, true],
  ['Mocha', { currentTest: { state: 'passed' } }, undefined, false],
  ['vitest', undefined, { task: { result: { state: 'fail' } } }, true],
  ['vitest', undefined, { task: { result: { state: 'pass' } } }, false],
  ['node:test', undefined, { passed: false }, true],
])('the hooks of %s pass the result on to the next reset', async (_runner, self, context, afterFailure) => {
  const calls: unknown[] = [];
  const note = async (call: unknown) => void calls.push(call);
  const hooks: ((context: unknown) => Promise<void>)[] = [];
  const add = (hook: () => Promise<void>) => hooks.push(hook);
  const marks = {
    releaseSetup: note,
    beginSetup: () => note('setup'),
    beginTest: () => note('test'),
    reset: note,
  };
  isolateTests(() => ({ test: marks }), { beforeEach: add, afterEach: add });
  for (const index of [0, 1, 0]) await hooks[index]!.call(self, context);
  expect(calls).toEqual(['test', { afterFailure: false }, 'setup', 'test', { afterFailure }]);
});

describe.each([
  {
    runner: 'vitest',
    start() {
      const result = { state: 'run' };
      const pass = () => Object.assign(result, { state: 'pass' });
      return { context: { task: { result } }, pass, finish: () => Object.assign(pass(), { duration: 1 }) };
    },
  },
  {
    runner: 'node:test',
    start(fullName: string) {
      const ended = new AbortController();
      const context = { diagnostic() {}, fullName, passed: true, signal: ended.signal };
      return { context, pass() {}, finish: () => ended.abort() };
    },
  },
])('under $runner', ({ runner, start }) => {
  type Hook = (context: object) => Promise<void>;

  function site() {
    const calls: string[] = [];
    const note = (call: string) => async () => void calls.push(call);
    const marks = {
      releaseSetup: note(''),
      beginSetup: note('end'),
      beginTest: note('begin'),
      reset: note('reset'),
    };
    const isolate = () => {
      const hooks: Hook[] = [];
      const add = (hook: Hook) => hooks.push(hook);
      isolateTests(() => ({ test: marks }), { beforeEach: add, afterEach: add });
      return { begin: hooks[0]!, end: hooks[1]! };
    };
    return { calls, isolate };
  }

  test.each(['one block', 'two blocks'])(
    'concurrent tests of %s fail, and leave the first alone',
    async (blocks) => {
      const { calls, isolate } = site();
      const own = isolate();
      const other = blocks === 'one block' ? own : isolate();
      await own.begin(start('suite > a').context);
      for (const { context } of [start('suite > ab'), start('suite > c')]) {
        await expect(other.begin(context)).rejects.toThrow('start a broker in each');
        await other.end(context);
      }
      expect(calls).toEqual(['begin', 'reset']);
    },
  );

  test("a test that an outer block rejects does not end the first one through an inner block's hook", async () => {
    const { calls, isolate } = site();
    const [outer, inner] = [isolate(), isolate()];
    await outer.begin(start('a').context);
    for (const { context } of [start('b'), start('c')]) {
      await expect(outer.begin(context)).rejects.toThrow('start a broker in each');
      await inner.end(context);
      await outer.end(context);
    }
    expect(calls).toEqual(['begin', 'reset']);
  });

  test('a test is running until all its hooks have ended', async () => {
    const { begin, end } = site().isolate();
    const first = start('a');
    await begin(first.context);
    first.pass();
    await end(first.context);
    await expect(begin(start('b').context)).rejects.toThrow('start a broker in each');
  });

  test('a test whose last hook was left out does not block the next', async () => {
    const { calls, isolate } = site();
    const { begin } = isolate();
    const first = start('a');
    await begin(first.context);
    first.finish();
    await begin(start('b').context);
    expect(calls).toEqual(['begin', 'reset', 'begin', 'reset']);
  });

  if (runner === 'vitest')
    test('a test that skips itself, and so gets no duration in vitest 3.0, does not block the next', async () => {
      const { calls, isolate } = site();
      const { begin } = isolate();
      const skipping = { task: { result: { state: 'run' } } };
      await begin(skipping);
      skipping.task.result = { state: 'skip' };
      await begin(start('b').context);
      expect(calls).toEqual(['begin', 'reset', 'begin', 'reset']);
    });

  if (runner === 'node:test')
    test('a subtest is a part of its parent', async () => {
      const { calls, isolate } = site();
      const { begin, end } = isolate();
      const [parent, child] = [start('a').context, start('a > b').context];
      await begin(parent);
      await begin(child);
      await end(child);
      await end(parent);
      expect(calls).toEqual(['begin', 'reset', 'end']);
    });
});

test('every hook has a longer timeout than the runners give it', async () => {
  const timeouts: unknown[] = [];
  const hooks: ((this: object) => Promise<void>)[] = [];
  const add = (hook: () => Promise<void>, timeoutMs?: number) => [hooks.push(hook), timeouts.push(timeoutMs)];
  const ignore = async () => {};
  const marks = { beginSetup: ignore, releaseSetup: ignore, beginTest: ignore, reset: ignore };
  isolateTests(() => ({ test: marks }), { beforeEach: add, afterEach: add, beforeAll: add, afterAll: add });
  for (const hook of hooks) await hook.call({ timeout: (timeoutMs: number) => timeouts.push(timeoutMs) });
  const block = { hooks: [] };
  surroundJestBlocks({ children: [block] }, ignore, ignore, 60_000);
  expect([...timeouts, ...block.hooks.map(({ timeout }) => timeout)]).toEqual(Array(10).fill(60_000));
});

describe('in jest, the setup of each block', () => {
  const open: string[] = [];
  const ignore = async () => {};
  const marks = {
    beginSetup: async ({ name }: { name: string }) => void (open.includes(name) || open.push(name)),
    releaseSetup: async (name: string) => void open.splice(open.indexOf(name), 1),
    beginTest: ignore,
    reset: ignore,
  };
  isolateTests(() => ({ test: marks }), globalThis);

  describe.each([1, 2])('such as block %d', () => {
    const counts: number[] = [];
    beforeAll(() => void counts.push(open.length));
    afterAll(() => expect(open).toHaveLength(2));
    test('begins before its hooks, and ends after them', () => expect(counts).toEqual([2]));
  });
});

describe('in jest, which runs no hooks for concurrent tests', () => {
  const ignore = async () => {};
  const marks = { beginSetup: ignore, releaseSetup: ignore, beginTest: ignore, reset: ignore };
  isolateTests(() => ({ test: marks }), globalThis);

  describe('such a test', () => {
    const block = currentJestBlock();
    test.concurrent.failing('fails although its body would pass', ignore);
    test('names the remedy', () => expect(block?.children?.[0]?.fn).toThrow('start a broker in each'));
  });
});
