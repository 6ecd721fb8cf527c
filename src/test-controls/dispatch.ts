/** Dispatches a test command and its arguments to the controls, and returns a result for JSON. */

import { partitionKey } from '../client/admin/offsets';
import { counted } from '../text/counted';
import { nearest } from '../text/suggest';
import { type Kind, words } from './commands';
import { TestControlError } from './common/errors';
import type { TestControls, Warned } from './controls';

const isTextOrNumber = (value: unknown): boolean => typeof value === 'string' || typeof value === 'number';

const kinds: Readonly<Record<Kind, readonly [expected: string, accepts: (value: unknown) => boolean]>> = {
  text: ['a text', isTextOrNumber],
  duration: ['milliseconds, or a duration such as 30s', isTextOrNumber],
  texts: ['a list', Array.isArray],
  number: ['a number', (value) => typeof value === 'number'],
  numbers: ['a list', Array.isArray],
  flag: ['true or false', (value) => typeof value === 'boolean'],
  lines: ['a list', Array.isArray],
  data: ['any value', () => true],
  json: ['any value', () => true],
};

type Values = Readonly<Record<string, unknown>>;
type Result = Readonly<Record<string, unknown>>;

const clockOf = (controls: TestControls): Result => ({
  time: new Date(controls.now()).toISOString(),
  frozen: controls.isFrozen,
});

/** A command that returns at most warnings. Its result has the clock, after a message if there is one. */
const action =
  (run: (controls: TestControls, values: Values) => unknown, message?: (values: Values) => string) =>
  async (controls: TestControls, values: Values): Promise<Result> => {
    const warned = (await run(controls, values)) as Warned;
    return { ...(message && { message: message(values) }), ...clockOf(controls), ...warned };
  };

const commands: Readonly<
  Record<string, (controls: TestControls, values: Values) => Result | Promise<Result>>
> = {
  send: async (controls, values) => ({ ...(await controls.sendRecord(values)) }),
  'wait-for-records': async (controls, { topic, ...options }) => ({
    ...(await controls.awaitRecords(topic as string, options)),
  }),
  'begin-setup': action(
    (controls, values) => controls.beginSetup(values),
    () => 'Began a setup',
  ),
  'end-setup': action(
    (controls) => controls.endSetup(),
    () => 'Ended the setup',
  ),
  'release-setup': action(
    (controls, { name }) => controls.releaseSetup(name as string),
    ({ name }) => `Released setup ${name}`,
  ),
  'begin-test': action(
    (controls) => controls.beginTest(),
    () => 'Began a test',
  ),
  time: clockOf,
  status: (controls) => ({
    ...clockOf(controls),
    failedNodes: controls.failedNodes(),
    isRecording: controls.isRecording,
  }),
  advance: action((controls, { duration }) => controls.advance(duration as string)),
  freeze: action((controls) => controls.freeze()),
  resume: action((controls) => controls.resume()),
  'reset-clock': action((controls) => controls.resetClock()),
  'apply-retention': action(
    (controls, { topic }) => controls.applyRetention(topic as string | undefined),
    ({ topic }) => `Applied retention to ${topic === undefined ? 'all topics' : `topic ${topic}`}`,
  ),
  compact: async (controls, { topic }) => {
    await controls.compact(topic as string);
    const message = controls.compactionWarning(topic as string) ?? `Compacted topic ${topic}`;
    return { message, ...clockOf(controls) };
  },
  fault: (controls, values) => {
    const id = controls.fault(values);
    const warnings = controls.faultWarnings(id);
    return { id, ...(warnings.length > 0 && { warnings }) };
  },
  faults: (controls) => ({ faults: controls.faults() }),
  'remove-fault': async (controls, { id }) => {
    const removed = id === undefined ? counted(controls.faults().length, 'fault') : `fault ${id}`;
    await controls.removeFault(id as number | undefined);
    const warnings = controls
      .failedNodes()
      .map((node) => `The disk of node ${node} has failed, so it writes nothing until it restarts`);
    return { message: `Removed ${removed}`, ...clockOf(controls), ...(warnings.length > 0 && { warnings }) };
  },
  'wait-for-fault': async (controls, { id, ...options }) => ({
    message: await controls.waitForFault(id as number, options),
  }),
  'wait-for-stable-group': async (controls, { group, ...options }) => ({
    message: await controls.waitForStableGroup(group as string, options),
  }),
  'wait-for-zero-lag': async (controls, { group, ...options }) => ({
    message: await controls.waitForZeroLag(group as string, options),
  }),
  'stop-node': async (controls, { node }) => {
    const warned = await controls.stopNode(node as number);
    return { message: `Stopped node ${node}`, ...warned };
  },
  'start-node': async (controls, { node }) => {
    await controls.startNode(node as number);
    return { message: `Started node ${node}` };
  },
  snapshot: action(
    (controls, { name }) => controls.snapshot(name as string),
    ({ name }) => `Saved snapshot ${name}`,
  ),
  snapshots: async (controls) => ({ snapshots: await controls.snapshots() }),
  restore: action(
    (controls, { name }) => controls.restore(name as string),
    ({ name }) => `Restored snapshot ${name}`,
  ),
  record: action(
    (controls) => controls.record(),
    () => 'Recording requests until the command `recorded`',
  ),
  recorded: (controls) => ({ recording: controls.recorded() }),
  replay: async (controls, { recording, ...options }) => ({
    ...(await controls.replay(recording as readonly unknown[], options)),
  }),
  explain: async (controls, values) => ({ explanation: await controls.explain(values) }),
  reset: action(
    (controls, values) => controls.reset(values),
    () => 'Reset the data, the faults and the clock',
  ),
};

/** What the commands that delete records would do. */
const dryRunMessages: Readonly<Record<string, string>> = {
  'apply-retention': 'Retention would be applied to these partitions',
  compact: 'These partitions would be compacted',
  restore: 'The snapshot would replace all data, including these partitions',
  reset: 'All data would be deleted, including these partitions',
};

async function dryRun(controls: TestControls, command: string, { name, topic }: Values): Promise<Result> {
  if (command === 'restore') await controls.checkSnapshot(name as string);
  const partitions = controls.logsWithRecords(topic as string | undefined);
  const obstacle = command === 'compact' ? controls.compactionWarning(topic as string) : null;
  const message = `Dry run: nothing was changed. ${obstacle ?? dryRunMessages[command]}`;
  return { message, partitions: obstacle === null ? partitions : [] };
}

type Logs = ReturnType<TestControls['logsWithRecords']>;

/** The partitions that differ. Compaction keeps the offsets of a log, so only its size shows what was removed. */
function changesBetween(before: Logs, after: Logs): readonly Result[] {
  const byKey = (logs: Logs) => new Map(logs.map((log) => [partitionKey(log), log]));
  const [earlier, later] = [byKey(before), byKey(after)];
  const empty = { startOffset: 0, endOffset: 0, sizeBytes: 0 };
  return [...byKey([...before, ...after])].flatMap(([key, { partition, topic }]) => {
    const [from, to] = [earlier.get(key) ?? empty, later.get(key) ?? empty];
    if ((['startOffset', 'endOffset', 'sizeBytes'] as const).every((name) => from[name] === to[name]))
      return [];
    return {
      topic,
      partition,
      offsetsBefore: from.endOffset - from.startOffset,
      offsetsAfter: to.endOffset - to.startOffset,
      bytesBefore: from.sizeBytes,
      bytesAfter: to.sizeBytes,
    };
  });
}

/** @throws TestControlError, FaultRuleError, WaitTimeoutError */
export async function say(controls: TestControls, command: string, args: unknown): Promise<Result> {
  if (!Object.hasOwn(words, command))
    throw new TestControlError(unknown('command', command, Object.keys(words)));
  if (typeof args !== 'object' || args === null || Array.isArray(args))
    throw new TestControlError(`${command}: expected an object with its arguments`);
  // A fault rule does its own validation.
  if (command === 'fault') return commands.fault!(controls, args as Values);
  const values = checked(command, args as Values);
  if (values.dryRun) return dryRun(controls, command, values);
  if (!Object.hasOwn(dryRunMessages, command)) return commands[command]!(controls, values);
  // The command itself checks its topic, after the commands before it have finished.
  const logs = (): Logs =>
    controls.logsWithRecords().filter(({ topic }) => topic === (values.topic ?? topic));
  const before = logs();
  return {
    ...(await commands[command]!(controls, values)),
    changedPartitions: changesBetween(before, logs()),
  };
}

/** A number where text is expected, such as the topic 2024, becomes text. */
export function checked(command: string, values: Values): Values {
  const { first, values: known } = words[command]!;
  const entries = Object.entries(values).map(([name, value]) => {
    if (!Object.hasOwn(known, name))
      throw new TestControlError(`${command}: ${unknown('argument', name, Object.keys(known))}`);
    const { kind } = known[name]!;
    const [expected, accepts] = kinds[kind];
    if (!accepts(value))
      throw new TestControlError(`${command}: ${name}: ${JSON.stringify(value)}: expected ${expected}`);
    return [name, kind === 'text' ? String(value) : value];
  });
  if (first !== undefined && !first.startsWith('[') && values[first] === undefined)
    throw new TestControlError(`${command}: ${first} is missing`);
  return Object.fromEntries(entries);
}

function unknown(what: string, name: string, all: readonly string[]): string {
  const meant = nearest(name, all);
  const hint =
    all.length === 0
      ? 'it takes none'
      : meant === null
        ? `there are ${all.join(', ')}`
        : `did you mean ${meant}?`;
  return `there is no ${what} ${JSON.stringify(name)}; ${hint}`;
}
