// Long sequences of commands, in this process: one of its own for each would take many seconds.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Argv } from 'yargs';
import yargs from 'yargs';
import { explainCommand, runExplain } from '../../../../src/cli/commands/explain';
import { groupCommand } from '../../../../src/cli/commands/group';
import { testCommand } from '../../../../src/cli/commands/test';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { Broker } from '../../../../src/embedded';
import { runOwn } from '../../../support/tool-script';

const folder = mkdtempSync(join(tmpdir(), 'pyralog-commands-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
  delete process.env.PYRALOG_ADMIN_TOKEN;
});

/** @returns What the command prints, followed by its exit code unless that is 0. */
async function attempt(declare: (command: Argv) => Argv, ...args: readonly string[]): Promise<string> {
  let text = '';
  const output = jest.spyOn(process.stdout, 'write').mockImplementation((chunk, written?: unknown) => {
    text += String(chunk);
    if (typeof written === 'function') written();
    return true;
  });
  try {
    await declare(yargs().strict().fail(false)).parseAsync(args);
  } finally {
    output.mockRestore();
  }
  const { exitCode = 0 } = process;
  process.exitCode = 0;
  return exitCode === 0 ? text : `${text}exit ${exitCode}`;
}

/** @returns What the command prints. */
async function run(declare: (command: Argv) => Argv, ...args: readonly string[]): Promise<string> {
  const text = await attempt(declare, ...args);
  expect([args, text]).toEqual([args, expect.not.stringMatching(/exit \d+$/)]);
  return text;
}

test('`group` lists, describes, moves and deletes a share group', async () => {
  await using broker = await Broker.start({
    seed: [
      { topic: 'jobs', partitions: 1 },
      { topic: 'jobs', value: 'x' },
    ],
  });
  const reset = ['--reset-offsets', '--group', 'workers', '--topic', 'jobs', '--to-earliest', '--execute'];
  await runOwn('kafka-share-groups', [...reset, '--bootstrap-server', broker.bootstrapServers], '');
  const group = async (args: string): Promise<unknown> =>
    JSON.parse(await run(groupCommand, ...args.split(' '), '--json', '-b', broker.bootstrapServers));
  expect(await group('list')).toMatchObject([{ group: 'workers', type: 'share', state: 'Empty' }]);
  expect(await group('describe workers')).toMatchObject([{ partitions: [{ committed: 0, lag: 1 }] }]);
  expect(await group('seek workers --to end')).toMatchObject([{ before: 0, after: 1 }]);
  expect(await group('seek readers --to-group workers')).toMatchObject([{ before: null, after: 1 }]);
  expect(await group('delete workers')).toEqual([{ group: 'workers', result: 'deleted', offsets: 1 }]);
});

test('`test` sends each command to the admin port, with a token that is not ASCII', async () => {
  const token = 'pässwörd-密';
  process.env.PYRALOG_ADMIN_TOKEN = token;
  await using broker = await Broker.start({
    adminPort: 0,
    testControls: true,
    config: { 'admin.token': token },
    seed: [
      { topic: 'prices', partitions: 1, configs: { 'cleanup.policy': 'compact' } },
      { topic: 'prices', key: 'shirt', value: '1' },
      { topic: 'prices', key: 'shirt', value: '2' },
      { topic: 'brief', partitions: 1, configs: { 'retention.ms': '1000' } },
      { topic: 'brief', value: 'x' },
    ],
  });
  const say = (...args: readonly string[]): Promise<string> =>
    run(testCommand, ...args, '--admin', `127.0.0.1:${broker.adminPort}`);
  const about = async (topic: string): Promise<string> => (await broker.test.explain({ topic })).join('\n');

  expect(await say('snapshot', 'base')).toMatch(/^Saved snapshot base\n/);
  expect(await say('snapshots')).toContain('base');
  await say('compact', 'prices');
  expect(await say('compact', 'brief')).toMatch(/^Topic brief was not compacted: its cleanup.policy/);
  expect(await say('explain', '--topic', 'prices')).toContain('compacted up to offset 2');
  const explain = (...args: readonly string[]): Promise<string> =>
    attempt(
      (own) => own.command('$0', '', explainCommand, (argv) => runExplain(argv as never)),
      ...args,
      '-b',
      broker.bootstrapServers,
    );
  expect(await explain('--topic', 'prices')).toContain('compacted up to offset 2');
  expect(await explain('--topic', 'prices', '--disk')).toBe('exit 1');
  await say('freeze');
  const frozenMs = broker.test.now();
  await say('advance', '5s');
  expect(await say('time')).toBe(`time ${new Date(frozenMs + 5_000).toISOString()}\nfrozen true\n`);
  expect(await say('resume')).toContain('frozen false');
  await say('apply-retention', 'brief');
  expect(await about('brief')).toMatch(/offsets 1 to 1.*\n.*all records were deleted/);

  expect(await say('fault', '--api', 'Fetch', '--lose-answer', '--times', '2')).toBe('id 1\n');
  const rule = { api: ['Fetch'], loseAnswer: true, times: 2 };
  expect(JSON.parse(await say('faults', '--json'))).toMatchObject({ faults: [{ rule }] });
  await say('fault', '--api', 'Metadata,CreateTopics', '--delay', '1');
  await run(topicCommand, 'list', '-b', broker.bootstrapServers);
  expect(await say('wait-for-fault', '2', '--timeout', '5s')).toMatch(/^fault 2 has matched/);
  expect(await say('wait-for-stable-group', 'g', '--members', '0')).toBe('there is no group g\n');
  expect(await say('remove-fault', '1')).toMatch(/^Removed fault 1\n/);
  expect(await say('remove-fault')).toMatch(/^Removed 1 fault\n/);
  expect(broker.test.faults()).toEqual([]);

  await say('record');
  await run(topicCommand, 'create', 'later', '-b', broker.bootstrapServers);
  const recording = join(folder, 'recording.jsonl');
  writeFileSync(recording, await say('recorded'));
  await say('restore', 'base');
  expect(await about('later')).toContain('there is no topic later');
  await say('replay', recording);
  expect(await about('later')).toContain('later-0');
  const again = await attempt(
    testCommand,
    'replay',
    recording,
    '--admin',
    `http://127.0.0.1:${broker.adminPort}`,
  );
  expect(again).toMatch(/TOPIC_ALREADY_EXISTS.*exit 1$/s);
  await say('reset');
  expect(await about('later')).toContain('there is no topic later');
});
