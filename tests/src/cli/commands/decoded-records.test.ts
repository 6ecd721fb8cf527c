// Decoded records in `produce`, `consume` and `consume --table`, run in this process against one broker.
import { Readable } from 'node:stream';
import type { Argv } from 'yargs';
import { consumeCommand, runConsume } from '../../../../src/cli/commands/consume';
import { produceCommand, runProduce } from '../../../../src/cli/commands/produce';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';

const PROTO = 'syntax = "proto3"; message A { int32 n = 1; } message B { int32 n = 1; }';
const wrapped = (payload: number) => JSON.stringify({ schema: { type: 'int32' }, payload });
const event = (op: string) => JSON.stringify({ op, after: { a: 1 }, source: { table: 't' } });
let broker: Broker;

beforeAll(async () => {
  broker = await Broker.start({
    registry: true,
    seed: [
      { id: 1, subject: 'int', schema: '"int"' },
      { id: 2, subject: 'proto', schemaType: 'PROTOBUF', schema: PROTO },
      { topic: 'compacted', configs: { 'cleanup.policy': 'compact' } },
      { topic: 'compacted', key: 'k', value: event('u') },
      { topic: 'updated', key: 'k', value: event('u') },
      { topic: 'flat', key: '{}', value: '{"__table":"t"}' },
      ...[...'ctc'].map((op) => ({ topic: 'keyless', value: event(op) })),
      { topic: 'binary-key', key: Buffer.of(0, 0, 0, 0, 1, 2), value: '{}' },
      { topic: 'unknown-schema', key: '{}', value: Buffer.of(0, 0, 0, 0, 9, 2) },
      ...[1, 2, 3].map((id) => ({ topic: 'large', key: `{"id":${id}}`, value: 'x'.repeat(40_000) })),
      { topic: 'half', key: 'k', value: wrapped(1) },
      { topic: 'half', key: 'k', value: 'text' },
      { topic: 'half', key: 'k', value: null },
      { topic: 'wrapped', key: wrapped(1), value: wrapped(1) },
    ],
  });
});
afterAll(() => broker.stop());

const declare = (all: Argv): Argv =>
  all
    .command('produce <topic>', '', produceCommand, (argv) => runProduce(argv as never))
    .command('consume <topic...>', '', consumeCommand, (argv) => runConsume(argv as never));

/** `URL` stands for the registry. */
function run(line: string, input = ''): Promise<string> {
  const stdin = jest
    .spyOn(process, 'stdin', 'get')
    .mockReturnValue(Readable.from([Buffer.from(input)]) as never);
  const args = [...line.replace('URL', broker.registryUrl!).split(' '), '-b', broker.bootstrapServers];
  return runCommand(declare, args).finally(() => stdin.mockRestore());
}

test.each([
  ['updated', /^\{"a":1\}\n! Warning: The first record of 1 row is an update.*\n! Note: Debezium skips/],
  ['compacted', /^\{"a":1\}\n! Note: Debezium skips/],
  ['flat', /^\{"__table":"t"\}\n! Note: Debezium has flattened.*\n$/],
  ['keyless', /^\{"a":1\}\n! Warning: Some changes have no key.*\n$/],
  ['binary-key', /^\{"\(key\)":"0x000000000102"\}\n$/],
  ['unknown-schema -r URL', /\{\}\n! Warning: The last record of 1 row could not be decoded/],
  ['large', /^\{"id":1,.*\n\{"id":2,.*\n\{"id":3,.*\n$/],
  ['large -n 1', /^\{"id":1,.*\n$/],
])('consume %s --table', async (line, expected) => {
  expect(await run(`consume ${line} --table`)).toMatch(expected);
});

test.each<[string, object, (string | undefined)[]]>([
  ['', {}, [undefined, undefined]],
  ['', { valueMessage: 'Absent' }, [undefined, undefined]],
  ['', { valueMessage: 'B', valueFraming: 'apicurio' }, ['B', 'apicurio']],
  [
    ' --value-message A --value-framing confluent-guid',
    { valueMessage: 'B', valueFraming: 'apicurio' },
    [undefined, 'confluent-guid'],
  ],
])('produce%s copies a record with %j as %j', async (options, stored, expected) => {
  const input = JSON.stringify({ value: { n: 1 }, ...stored });
  expect(await run(`produce copies --json -r URL --value-subject proto${options}`, input)).toContain(
    '"count":1',
  );
  const copy = JSON.parse(await run('consume copies --json -r URL -e --offset=-1'));
  expect([copy.value, copy.valueMessage, copy.valueFraming]).toEqual([{ n: 1 }, ...expected]);
});

test.each([
  ['half --encode', '3', wrapped(2)],
  ['wrapped -r URL --value-subject int', wrapped(3), '\0\0\0\0\x01\x04'],
])(
  "produce %s writes Connect's JSON where half of the records have it and no subject is named",
  async (line, key, value) => {
    expect(await run(`produce ${line} -k 3`, '2')).toBe('');
    expect(JSON.parse(await run(`consume ${line.split(' ')[0]} --json -e --offset=-1`))).toMatchObject({
      key,
      value,
    });
  },
);
