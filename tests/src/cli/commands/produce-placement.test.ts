import { Readable } from 'node:stream';
import { Partitioners } from 'kafkajs';
import type { Argv } from 'yargs';
import { consumeCommand, runConsume } from '../../../../src/cli/commands/consume';
import { produceCommand, runProduce } from '../../../../src/cli/commands/produce';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';

jest.setTimeout(60_000);

const KEYS = Array.from({ length: 12 }, (_, at) => `customer-${at}`);
let broker: Broker;
let targetCount = 0;

const declare = (all: Argv): Argv =>
  all
    .command('topic', '', topicCommand)
    .command('produce <topic>', '', produceCommand, (argv) => runProduce(argv as never))
    .command('consume <topic...>', '', consumeCommand, (argv) => runConsume(argv as never));

async function run(line: string, input = ''): Promise<string> {
  const stdin = jest
    .spyOn(process, 'stdin', 'get')
    .mockReturnValue(Readable.from([Buffer.from(input)]) as never);
  try {
    return await runCommand(declare, [...line.split(' '), '-b', broker.bootstrapServers]);
  } finally {
    stdin.mockRestore();
  }
}

beforeAll(async () => {
  broker = await Broker.start();
  for (const count of [1, 3, 5]) await run(`topic create of-${count} --partitions ${count}`);
});
afterAll(() => broker.stop());

const partitionOfKey = (key: string): number =>
  Partitioners.DefaultPartitioner()({
    topic: '',
    partitionMetadata: [0, 1, 2].map((partitionId) => ({ partitionId, leader: 0 })) as never,
    message: { key, value: null },
  });

test.each([
  ['of-1', '', 'key', 'different numbers of partitions'],
  ['of-5', '', 'key', 'different numbers of partitions'],
  ['of-3', '', 'input', 'Choose with --partition-by'],
  ['elsewhere', '', 'input', 'Choose with --partition-by'],
  ['elsewhere', ' --partition-by key', 'key', null],
  ['of-1', ' --partition-by input', 'input', null],
  [undefined, '', 'input', null],
])('records of %s with the options "%s" are partitioned by %s', async (topic, options, by, message) => {
  const target = `target-${targetCount++}`;
  await run(`topic create ${target} --partitions 3`);
  const input = KEYS.map((key) => `${JSON.stringify({ topic, partition: 0, key, value: 'v' })}\n`).join('');
  const output = await run(`produce ${target} --json${options}`, input);
  expect(output.match(/^! .*/gm) ?? []).toEqual(message === null ? [] : [expect.stringContaining(message)]);
  const records = (await run(`consume ${target} -e --json`))
    .match(/^\{.*/gm)!
    .map((line) => JSON.parse(line));
  expect(new Map(records.map(({ key, partition }) => [key, partition]))).toEqual(
    new Map(KEYS.map((key) => [key, by === 'key' ? partitionOfKey(key) : 0])),
  );
  expect(await run('topic list')).not.toContain('elsewhere');
});
