/** `Broker.isolateTests`: tells the controls through a test runner's hooks when tests begin, end and fail. */
import timers from 'node:timers/promises';
import { nodeRandom } from '../host/node/host';
import { TestControlError } from '../test-controls/common/errors';
import {
  currentJestBlock,
  hasJestTestPassed,
  replaceConcurrentJestTests,
  surroundJestBlocks,
} from './jest-internals';
import { type MochaSuite, surroundMochaBlocks } from './mocha-internals';

/** A reset after a failure, or a setup after a fault, can take longer than the runners allow a hook by default. */
const HOOK_TIMEOUT_MS = 60_000;
/** The consumers that a failed test was just starting get this long to join, so that they count as that test's. */
const STARTING_MS = 1_000;
/** This is taken before a test can replace it with a fake timer. */
const delay = timers.setTimeout;

const OVERLAP_REMEDY =
  'Run these tests one after another, or start a broker in each with Broker.start and leave out isolateTests.';

/** The broker's controls keep it, since several calls of `isolateTests` may share a broker. */
const LATEST_TEST = Symbol('the latest test');

interface Marks {
  [LATEST_TEST]?: TestContext | undefined;
  beginSetup(options: { readonly name: string; readonly afterFailure: boolean }): Promise<void>;
  releaseSetup(name: string): Promise<void>;
  beginTest(): Promise<void>;
  reset(options: { readonly afterFailure: boolean }): Promise<void>;
}

/** The `this` of a hook in Mocha. */
interface MochaContext {
  readonly currentTest?: { readonly state?: string };
  readonly test?: { readonly parent?: MochaSuite };
  timeout?(timeoutMs: number): void;
}

/** The argument of a hook: `task` is of vitest, and the rest of node:test. */
interface TestContext {
  readonly diagnostic?: unknown;
  /** It is aborted when the test ends, also if a skip leaves out its afterEach. */
  readonly signal?: AbortSignal;
  readonly fullName?: string;
  readonly passed?: boolean;
  readonly task?: { readonly result?: { readonly state?: string; readonly duration?: number } };
}

/**
 * Only vitest and node:test run these hooks for concurrent tests. Either may leave out the hook that ends a test.
 * Vitest sets a test's state before its afterEach hooks, and its duration after them. Older versions give a skipped test none.
 */
const isRunning = ({ diagnostic, signal, task }: TestContext): boolean =>
  diagnostic === undefined
    ? task?.result !== undefined && task.result.duration === undefined && task.result.state !== 'skip'
    : signal?.aborted === false;

/** node:test also runs the hooks for subtests, which are parts of their parent. */
const isPartOf = (test: TestContext | undefined, parent: TestContext): boolean =>
  test?.fullName?.startsWith(`${parent.fullName} > `) === true;

/** A test whose result is unknown counts as failed, which costs only time. */
function hasPassed(mocha: MochaContext | undefined, context: TestContext | undefined): boolean {
  const state = mocha?.currentTest?.state ?? context?.task?.result?.state;
  if (state !== undefined) return !state.startsWith('fail');
  return context?.passed ?? hasJestTestPassed() ?? false;
}

function rejectConcurrentTest(): never {
  throw new TestControlError(
    `isolateTests: jest runs no beforeEach for a concurrent test, so it would see the records of other tests. ${OVERLAP_REMEDY}`,
  );
}

export function isolateTests(broker: () => { readonly test: Marks } | undefined, hooks: object): void {
  const {
    after,
    afterAll = after,
    afterEach,
    before,
    beforeAll = before,
    beforeEach,
  } = hooks as Record<string, unknown>;
  if (typeof broker !== 'function')
    throw new TestControlError('isolateTests: expected a function that returns the broker');
  if (typeof beforeEach !== 'function' || typeof afterEach !== 'function')
    throw new TestControlError('isolateTests: pass { beforeEach, afterEach } of your test runner');
  let afterFailure = false;

  /** The names of the setups of the blocks that are running, outermost first. */
  const blocks: string[] = [];

  /** The hooks of a block may run before the broker exists. */
  function marksIfAny(): Marks | undefined {
    try {
      return broker()?.test;
    } catch {
      return undefined;
    }
  }

  async function enterBlock(this: MochaContext | undefined): Promise<void> {
    this?.timeout?.(HOOK_TIMEOUT_MS);
    // Several calls of `isolateTests` may share a broker.
    blocks.push(`block ${nodeRandom().bytes(8).toString('hex')}`);
    await marksIfAny()?.beginSetup({ name: blocks.at(-1)!, afterFailure });
  }

  async function leaveBlock(this: MochaContext | undefined): Promise<void> {
    this?.timeout?.(HOOK_TIMEOUT_MS);
    const name = blocks.pop();
    if (name !== undefined) await marksIfAny()?.releaseSetup(name);
  }

  const jestBlock = currentJestBlock();
  function enterOwnBlock(this: MochaContext | undefined): Promise<void> {
    // The inner blocks are all known only now.
    surroundJestBlocks(jestBlock, enterBlock, leaveBlock, HOOK_TIMEOUT_MS);
    replaceConcurrentJestTests(jestBlock, rejectConcurrentTest);
    surroundMochaBlocks(this?.test?.parent, enterBlock, leaveBlock);
    return enterBlock.call(this);
  }

  async function beginTest(this: MochaContext | undefined, ...args: TestContext[]): Promise<void> {
    const [test] = args;
    this?.timeout?.(HOOK_TIMEOUT_MS);
    const marks = broker()?.test;
    if (marks === undefined)
      throw new TestControlError('isolateTests: the broker must have started before the first test');
    const other = marks[LATEST_TEST];
    if (test !== undefined && other !== undefined && other !== test && isRunning(other)) {
      if (isPartOf(test, other)) return;
      throw new TestControlError(
        `isolateTests: another test is running on this broker, and a reset would delete its records. ${OVERLAP_REMEDY}`,
      );
    }
    marks[LATEST_TEST] = test;
    await marks.beginTest();
    await marks.reset({ afterFailure });
  }

  async function endTest(this: MochaContext | undefined, ...args: TestContext[]): Promise<void> {
    this?.timeout?.(HOOK_TIMEOUT_MS);
    const latest = broker()?.test[LATEST_TEST];
    // The end of a subtest, or of a test that was rejected, is not that of the running test.
    if (latest !== undefined && latest !== args[0] && isRunning(latest)) return;
    afterFailure = !hasPassed(this, args[0]);
    if (afterFailure) await delay(STARTING_MS);
    // The next group of tests may start an application of its own.
    await broker()?.test.beginSetup({ name: blocks.at(-1) ?? '', afterFailure });
  }
  // Jest takes a named parameter for a callback. Vitest looks for fixtures in a hook's source, which the proxy hides.
  beforeEach(new Proxy(beginTest, {}), HOOK_TIMEOUT_MS);
  afterEach(new Proxy(endTest, {}), HOOK_TIMEOUT_MS);
  if (typeof beforeAll !== 'function' || typeof afterAll !== 'function') return;
  beforeAll(enterOwnBlock, HOOK_TIMEOUT_MS);
  afterAll(leaveBlock, HOOK_TIMEOUT_MS);
}
