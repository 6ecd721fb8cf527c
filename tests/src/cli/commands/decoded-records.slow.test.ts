// Decoded records in `produce`, `consume` and `consume --table`, run in this process against one broker.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { Argv } from 'yargs';
import { consumeCommand, runConsume } from '../../../../src/cli/commands/consume';
import { Ending } from '../../../../src/cli/commands/consume-records';
import { printTable } from '../../../../src/cli/commands/consume-table';
import { produceCommand, runProduce } from '../../../../src/cli/commands/produce';
import { deleteRecords } from '../../../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';

const PROTO = 'syntax = "proto3"; message A { int32 n = 1; } message B { int32 n = 1; }';
const wrapped = (payload: number) => JSON.stringify({ schema: { type: 'int32' }, payload });
const event = (op: string) => JSON.stringify({ op, after: { a: 1 }, source: { table: 't' } });
const PRICED = {
  type: 'struct',
  fields: [
    {
      field: 'price',
      type: 'bytes',
      name: 'org.apache.kafka.connect.data.Decimal',
      parameters: { scale: '2' },
    },
  ],
};
let broker: Broker;
let cluster: Cluster;

beforeAll(async () => {
  broker = await Broker.start({
    registry: true,
    seed: [
      { id: 1, subject: 'int', schema: '"int"' },
      ...['mixed-key', 'confluent-guid-value', 'apicurio-value'].map((subject) => ({
        id: 1,
        subject,
        schema: '"int"',
      })),
      { id: 2, subject: 'proto', schemaType: 'PROTOBUF', schema: PROTO },
      {
        id: 3,
        subject: 'registered-value',
        schemaType: 'JSON',
        schema: JSON.stringify({ 'connect.schema': JSON.stringify(PRICED) }),
      },
      { topic: 'registered', partitions: 1 },
      { topic: 'priced', value: JSON.stringify({ schema: PRICED, payload: { price: 'ZA==' } }) },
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
      { topic: 'long', key: '{}', value: Buffer.of(0, 0, 0, 0, 1, 0, 0, 0) },
      { topic: 'binary', key: '{}', value: Buffer.alloc(20, 1) },
      {
        topic: 'header',
        value: '8 octets',
        headers: { 'apicurio.value.globalId': Buffer.of(0, 0, 0, 0, 0, 0, 0, 1) },
      },
      { topic: 'avro', key: '{}', value: Buffer.of(0, 0, 0, 0, 1, 14) },
      { topic: 'protobuf', key: '{}', value: Buffer.of(0, 0, 0, 0, 2, 0, 8, 7) },
      { topic: 'trimmed', partitions: 2 },
      { topic: 'trimmed', partition: 0, value: '{}' },
      // Two of these rows have 64 KiB.
      ...[1, 2, 3, 4].map((id) => ({
        topic: 'pieces',
        key: `{"id":${id}}`,
        value: JSON.stringify({ id, a: 'x'.repeat(2 ** 15 - '{"id":1,"a":""}'.length) }),
      })),
    ],
  });
  cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => cluster.close().then(() => broker.stop()));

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
  ['unknown-schema', /name a schema: specify the registry/],
  ['header', /name a schema: specify the registry/],
  ['long', /^\{"\(value\)":.*\}\n$/],
  ['binary', /^\{"\(value\)":.*\}\n$/],
  ['avro -r URL', /^\{"\(value\)":"7"\}\n$/],
  ['protobuf -r URL', /^\{"n":7\}\n$/],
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

test.each([
  ['priced', '--encode'],
  ['registered', '-r URL'],
])("a decimal in Connect's topic %s is stored as meant, and returns from consume", async (topic, option) => {
  const produce = (input: string, format = '') => run(`produce ${topic} ${option}${format}`, input);
  const last = (format: string) => run(`consume ${topic} -r URL -e --offset=-1${format}`);
  expect(await produce('{"price":"2500"}')).toContain('"2500" could be a number or base64');
  expect(await produce('{"price":"2500.00"}')).toBe('');
  expect(await last('')).toContain('{"price":"A9CQ"}');
  expect(await produce('{"price":"\\u0032500"}')).toBe('');
  expect(await produce(await last(''))).toBe('');
  expect(await produce(await last(' --json'), ' --json')).toContain('"count":1');
  const stored = await run(`consume ${topic} --no-decode -e --offset=-3`);
  expect(stored.match(/\{"price":"2500"\}/g)).toHaveLength(3);
});

test("a subject for the key applies beside Connect's JSON, with the registry of a properties file", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-'));
  const file = join(folder, 'client.properties');
  writeFileSync(file, `schema.registry.url=${broker.registryUrl}`);
  const printed = await run(`produce wrapped --encode --command-config ${file} --key-subject int -k 3`, '2');
  rmSync(folder, { recursive: true });
  expect(printed).toBe('');
  expect(JSON.parse(await run('consume wrapped --json -e --offset=-1'))).toMatchObject({
    key: '\0\0\0\0\x01\x06',
    value: wrapped(2),
  });
});

test('a table has a warning if one of its partitions has lost records', async () => {
  await deleteRecords(cluster, await cluster.topic('trimmed'), new Map([[0, 1]]));
  expect(await run('consume trimmed --table')).toContain('oldest records were deleted');
});

test.each([
  ['nothing', [2, 2], 0],
  ['a closed pipe', [2], 0],
  ['a signal while it is printed', [2], 130],
  ['a signal while it is read', [], 130],
])('a table that is interrupted by %s is written in pieces of %j rows', async (cause, expected, code) => {
  const ending = new Ending();
  const interrupt = () => ending.stop('SIGINT', 2);
  const pieces: number[] = [];
  jest.spyOn(process.stdout, 'write').mockImplementation((text, written?: unknown) => {
    pieces.push(String(text).split('\n').length - 1);
    if (cause.endsWith('printed')) setImmediate(interrupt);
    if (typeof written === 'function') written(cause.endsWith('pipe') ? { code: 'EPIPE' } : null);
    return true;
  });
  if (cause.endsWith('read')) interrupt();
  try {
    await printTable(cluster, 'pieces', null, null, ending);
    expect([pieces, process.exitCode]).toEqual([expected, code]);
  } finally {
    process.exitCode = 0;
    process.off('SIGINT', ending.stop).off('SIGTERM', ending.stop);
  }
});

test.each([
  ['--value-subject int --value-framing other', '--value-framing other: expected one of confluent'],
  ['--value-subject proto --value-message C', '--value-message C: expected one of'],
  ['--encode', 'The registry has no subject refused-value'],
])('produce %s is refused', async (options, message) => {
  expect(await run(`produce refused -r URL ${options}`, '1')).toContain(message);
});

test.each(['confluent-guid', 'apicurio'])(
  'produce continues with the framing %s of a topic',
  async (framing) => {
    const options = `${framing} -r URL --value-subject int --key-subject int -k 1`;
    await run(`produce ${options} --value-framing ${framing}`, '1');
    expect(await run(`produce ${options}`, '2')).toBe('');
    expect(JSON.parse(await run(`consume ${framing} --json -r URL -e --offset=-1`))).toMatchObject({
      key: 1,
      value: 2,
      valueFraming: framing,
    });
  },
);

test('a registry in the environment leaves the values of a topic without a subject as they are', async () => {
  jest.replaceProperty(process, 'env', { ...process.env, PYRALOG_REGISTRY_URL: broker.registryUrl! });
  await run('produce unnamed --no-encode', wrapped(1));
  expect(await run('produce unnamed', '2')).toBe(
    '! Subject unnamed-value does not exist, so values are written as they are\n',
  );
  expect(await run('consume unnamed -r URL -e --offset=-1')).toBe('2\n');
});

test("a key gets the schema of its subject beside a value in Connect's JSON", async () => {
  await run('produce mixed', wrapped(1));
  expect(await run('produce mixed -r URL -k 1', '2')).toBe('');
  expect(JSON.parse(await run('consume mixed --json -e --offset=-1'))).toMatchObject({
    key: '\0\0\0\0\x01\x02',
    value: wrapped(2),
  });
});
