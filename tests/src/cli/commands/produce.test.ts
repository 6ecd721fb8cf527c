import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import type { Argv } from 'yargs';
import { produceCommand, runProduce } from '../../../../src/cli/commands/produce';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { topicMarkOf } from '../../../../src/client/produce/doubts';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';

jest.setTimeout(60_000);

let broker: Broker;
let topic = 't';
const folder = mkdtempSync(join(tmpdir(), 'pyralog-test-'));
beforeAll(async () => {
  broker = await Broker.start();
});
afterAll(async () => {
  await broker.stop();
  rmSync(folder, { recursive: true });
});

const declare = (all: Argv): Argv =>
  all
    .command('topic', '', topicCommand)
    .command('produce <topic>', '', produceCommand, (argv) => runProduce(argv as never));

const run = (line: string) => runCommand(declare, [...line.trim().split(' '), '-b', broker.bootstrapServers]);

async function createTopic(options = ''): Promise<void> {
  topic += 't';
  expect(await run(`topic create ${topic} ${options}`)).not.toContain('exit');
}

async function produce(options: string, input: object): Promise<string> {
  const stdin = jest.spyOn(process, 'stdin', 'get').mockReturnValue(input as never);
  const output = await run(`produce ${topic} ${options}`).finally(() => stdin.mockRestore());
  return output.replace(/^(?:! |\{"topic".*\n)/gm, '').replaceAll(` ${topic}`, ' T');
}

const fromPipe = (options: string, text: string) => produce(options, Readable.from([Buffer.from(text)]));

/** @param skippedBytes  What a script has read before. */
function fromFile(options: string, content: string | Buffer, skippedBytes = 0): Promise<string> {
  writeFileSync(join(folder, 'input'), content);
  const fd = openSync(join(folder, 'input'), 'r');
  readSync(fd, Buffer.alloc(skippedBytes));
  return produce(options, { fd }).finally(() => closeSync(fd));
}

const stored = async () => (await broker.test.waitForRecords(topic, { count: 0 })).map(({ value }) => value);
const numbers = (count: number) => Array.from({ length: count }, (_, at) => `${at + 1}`);
const lines = (all: readonly string[]) => all.map((line) => `${line}\n`).join('');

const LONG = 'x'.repeat(30_000);
const SHORT = lines(numbers(60_000));
const TOO_LARGE = 'the record makes a batch of N bytes, and max.message.bytes is 30000';
const NO_KEY = 'the record has no key, which the compacted topic T requires';

test.each([
  ['delete', '', `a\n${LONG}\nb\n`, `Line 2: ${TOO_LARGE}`],
  ['delete', '', `${SHORT}${LONG}`, `Line 60001: ${TOO_LARGE}`],
  ['delete', '', `${'a\n'.repeat(125_000)}${LONG}\nb\n`, `Line 125001: ${TOO_LARGE}`],
  ['delete', '-D ;', `a;${'x\n'.repeat(15_000)};b`, `Line 2: ${TOO_LARGE}`],
  ['delete', `-H h=${LONG.slice(200)}`, `a\n${'x'.repeat(200)}\n`, `Line 2: ${TOO_LARGE}`],
  ['delete', '', Buffer.from(`\ufeffa\n${'\u4e0a'.repeat(10_000)}`, 'utf16le'), `Line 2: ${TOO_LARGE}`],
  ['delete', '--json', '{"value":1}\n\n{"value":1,"kee":2}\n', 'Line 3: '],
  ['compact', '-K :', 'a:1\nb:2\nc\nd:4\n', `Line 3: ${NO_KEY}`],
  ['compact', '--json', '{"key":1,"value":1}\n{"value":1}\n', `Line 2: ${NO_KEY}`],
])(
  'nothing of a file is written if a line would be rejected (%#)',
  async (policy, options, text, message) => {
    await createTopic(`--config cleanup.policy=${policy} --config max.message.bytes=30000`);
    const output = (await fromFile(options, text)).replace(/batch of \d+/, 'batch of N');
    expect(output).toContain(`pyralog: ${message}`);
    expect(output).toMatch(/\. Nothing was written\nexit 1\n$/);
    expect(await stored()).toEqual([]);
  },
);

test('the size of a line is checked after compression, and only if the line is selected', async () => {
  await createTopic('--config max.message.bytes=30000');
  expect([await fromFile('-z gzip', LONG), await fromFile('--only 1,3-', `a\n${LONG}\nb`)]).toEqual(['', '']);
  expect(await stored()).toEqual([LONG, 'a', 'b']);
});

test.each([2, 400])('a file of %i lines is read from where a script has left it', async (count) => {
  await createTopic();
  const values = numbers(count).map((one) => one.padEnd(1_000));
  expect(await fromFile('', `title\n${lines(values)}`, 'title\n'.length)).toBe('');
  expect(await stored()).toEqual(values);
});

test.each([
  ['{"value":1}\n{"value":2}\n{"value":3,"kee":1}\n', '', 'Written: lines 1-2 (2 records)', 'lines 3-'],
  ['[{"value":1},{"value":2},{"value":3,"kee":1}]', '', 'Written: records 1-2 (2 records)', 'records 3-'],
  ['{"value":1}\n{"value":2}\n{"kee":1}\n', ' --only 2-9', 'Written: line 2 (1 record)', 'lines 3-9'],
  ['{"value":1}\n{"kee":1}\n', ' --acks 0', 'Unknown: line 1', 'lines 2-'],
])('a pipe is written up to an invalid line (%#)', async (text, options, first, rest) => {
  await createTopic();
  const instead = options.includes('--only') ? ' instead of the earlier --only' : '';
  expect((await fromPipe(`--json${options}`, text)).split('\n').slice(1, 4)).toEqual([
    first,
    `Not written: ${rest}`,
    `To send what was not written, pass the same input again with --only ${rest.split(' ')[1]}${instead}`,
  ]);
});

test.each([
  ['7', /^! Warning: retention.ms=7 deletes records after 7 milliseconds/],
  ['604800', /^! Warning: .* after 10 minutes/],
  ['3600000', /^t+ \w+\n$/],
  ['-1', /^t+ \w+\n$/],
])('topic create and topic alter say what retention.ms=%s means if it is short', async (value, expected) => {
  topic += 't';
  for (const command of [`create ${topic} -c`, `alter ${topic} --set`])
    expect(await run(`topic ${command} retention.ms=${value}`)).toMatch(expected);
});

const OLD_MS = 1_600_000_000_000;
const HELD =
  /^The records of T do not expire for now.* for the broker ends this, and a size cap still applies.*alter T --set retention.ms=-1\n$/s;

test.each([
  ['has the default retention', ''],
  ['has a longer retention', '-c retention.ms=1296000000'],
  ['keeps all records', '-c retention.ms=-1'],
  ['does not exist', null],
])('the copy of an old record gets a hold, if the topic that it names %s', async (_, options) => {
  await createTopic(`-p 3 ${options ?? ''}`);
  const source = options === null ? 'missing' : topic;
  await fromPipe(`-p 1 --timestamp ${OLD_MS}`, 'x\n');
  await createTopic();
  const record = { topic: source, value: 'x', timestamp: OLD_MS };
  expect(await fromPipe('--json', `${JSON.stringify(record)}\n`)).toMatch(HELD);
});

test('a selection beyond the input is reported', async () => {
  await createTopic();
  expect(await fromPipe('--only 3-', '1\n2\n')).toBe(
    'Warning: nothing was written, because the input has no line that --only names\n',
  );
});

test('a failure ends the command while its input is open, and a lost response makes a line unknown', async () => {
  await createTopic();
  const input = new PassThrough();
  const output = produce('', input);
  input.write('1\n');
  await broker.test.waitForRecords(topic);
  broker.test.fault({ api: 'Produce', topic, loseAnswer: true, times: 1 });
  const denial = broker.test.fault({ api: 'Produce', topic, error: 'TOPIC_AUTHORIZATION_FAILED' });
  input.write('2\n3\nincomplete');
  expect((await output).split('\n').slice(1)).toEqual([
    'Written: line 1 (1 record)',
    'Unknown: lines 2-3',
    'Not written: lines 4-',
    expect.stringMatching(
      /^To send what the topic lacks, pass the same input again with --only 4- --settle \w{8}:\d+:0:1:1:2-3$/,
    ),
    'exit 1',
    '',
  ]);
  expect(await stored()).toEqual(['1', '2', '3']);
  broker.test.removeFault(denial);
  expect(await fromPipe(adviceIn(await output), '1\n2\n3\n4\n')).toBe('');
  expect(await stored()).toEqual(['1', '2', '3', '4']);
});

const adviceIn = (output: string): string => /again with (.*?)(?: instead.*)?\n/.exec(output)![1]!;

test('unknown lines that are not stored are sent by the named option, also after a second failure', async () => {
  await createTopic();
  const errors = ['KAFKA_STORAGE_ERROR', 'TOPIC_AUTHORIZATION_FAILED'];
  let advice = '';
  for (const expected of ['Unknown: lines 1-2', 'instead of the earlier --only and --settle']) {
    for (const error of errors) broker.test.fault({ api: 'Produce', topic, error, times: 1 });
    const output = await fromPipe(advice, '1\n2\n');
    expect(output).toContain(expected);
    advice = adviceIn(output);
  }
  expect(await fromPipe(advice, '1\n')).toContain('The input has no line 2, which --settle names');
  for (const _ of [1, 2]) {
    expect(await fromPipe(advice, '1\n2\n')).toBe('');
    expect(await stored()).toEqual(['1', '2']);
  }
  expect(await fromPipe(advice.replace(':0:0:0:', ':0:0:9:'), '1\n')).toMatch(
    /log is shorter.*\nNothing was written.*\n.*--only 1-2 instead.*\nNothing else is left/,
  );
  expect(await fromPipe('--settle 1-2', '1\n')).toContain('expected the value that a failed run has printed');
});

/** Returns the advice after a run that has left lines 1 and 2 unknown, and has not written line 3. */
async function adviceForUnknownLines(): Promise<string> {
  await createTopic();
  for (const error of ['KAFKA_STORAGE_ERROR', 'TOPIC_AUTHORIZATION_FAILED'])
    broker.test.fault({ api: 'Produce', topic, error, times: 1 });
  return `--only 3 ${adviceIn(await fromPipe('', '1\n2\n'))}`;
}

test('--settle is refused for another topic, and for a new one of the same name', async () => {
  const [advice, own] = [await adviceForUnknownLines(), topic];
  await run(`topic delete ${own}`);
  expect(await fromPipe(advice, '1\n2\n3\n')).toContain('UNKNOWN_TOPIC_OR_PARTITION');
  for (topic of [own, `${own}t`]) {
    await run(`topic create ${topic}`);
    expect(await fromPipe(advice, '1\n2\n3\n')).toContain('wrote to another topic or cluster');
    expect(await stored()).toEqual([]);
  }
});

test('the copy of a topic in another cluster has another mark', () => {
  const copied = { name: 't', id: 'same' };
  expect(topicMarkOf('one', copied)).not.toBe(topicMarkOf('other', copied));
});

test.each([
  ['To send them anyway', ['1', '2', '3']],
  ['To leave them out', ['3']],
])('where deleted records hide an outcome, the user chooses: %s', async (choice, expected) => {
  const advice = await adviceForUnknownLines();
  await fromPipe('', 'other\n');
  await run(`topic trim ${topic} --to end`);
  const output = await fromPipe(advice, '1\n2\n3\n');
  expect(output).toContain('cannot tell whether it has ever stored 2 unknown lines');
  expect(await fromPipe(adviceIn(output.slice(output.indexOf(choice))), '1\n2\n3\n')).toBe('');
  expect(await stored()).toEqual(expected);
});

test.each([30, 3_000])('of %i lines with keys, the named option sends exactly the rest', async (count) => {
  await createTopic('--partitions 3 --config cleanup.policy=compact');
  const keyed = numbers(count).map((one) => `k${one}:${one}`);
  const output = await fromPipe('-K :', lines(keyed.with(17, '18')));
  expect(output).toMatch(/^pyralog: Line 18: .*INVALID_RECORD/);
  expect(output).toContain(`(${(await stored()).length} records)`);
  const [option, list] = /--only @?(.*)/.exec(output)!;
  expect(await fromFile(`-K : ${option}`, lines(keyed))).toBe('');
  if (count > 30) rmSync(dirname(list!), { recursive: true });
  expect((await stored()).sort()).toEqual(numbers(count).sort());
});

test.each(['0', '3-1', 'x', '@missing'])('--only %s is rejected', async (value) => {
  expect(await fromPipe(`--only ${value}`, 'a\n')).toMatch(
    new RegExp(`^pyralog: --only ${value}: .*\nexit 1`),
  );
});
