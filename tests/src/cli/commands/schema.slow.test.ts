// `schema`, and `produce` and `consume` with a registry, run in this process against one broker.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { Argv } from 'yargs';
import { consumeCommand, runConsume } from '../../../../src/cli/commands/consume';
import { produceCommand, runProduce } from '../../../../src/cli/commands/produce';
import { schemaCommand } from '../../../../src/cli/commands/schema';
import { outlineOf } from '../../../../src/cli/parse/outline';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';
import { certificatePath } from '../../../support/certificates';
import { securedListener } from '../../../support/secured-listener';

let broker: Broker;
let directory: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-schema-'));
  broker = await Broker.start({ registry: true });
});
afterAll(async () => {
  await broker.stop();
  rmSync(directory, { recursive: true });
});

const declare = (all: Argv): Argv =>
  all
    .command('schema', '', schemaCommand)
    .command('produce <topic>', '', produceCommand, (argv) => runProduce(argv as never))
    .command('consume <topic...>', '', consumeCommand, (argv) => runConsume(argv as never));

/** `URL` stands for the registry, and `@name` for a file. */
async function run(line: string, input = ''): Promise<string> {
  const args = line
    .split(' ')
    .map((arg) => (arg === 'URL' ? broker.registryUrl! : arg.replace(/^@/, `${directory}/`)));
  const address = args[0] === 'schema' ? ['-r', broker.registryUrl!] : ['-b', broker.bootstrapServers];
  const stdin = jest
    .spyOn(process, 'stdin', 'get')
    .mockReturnValue(Readable.from([Buffer.from(input)]) as never);
  try {
    return (await runCommand(declare, [...args, ...address])).replaceAll(`${directory}/`, '');
  } finally {
    stdin.mockRestore();
  }
}

const save = (name: string, content: unknown): void =>
  writeFileSync(join(directory, name), typeof content === 'string' ? content : JSON.stringify(content));

const order = (scale: number, ...more: readonly object[]) => ({
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'total', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale } },
    ...more,
  ],
});
const note = { name: 'note', type: ['null', 'string'], default: null };

test('the declarations can be read for completion and usage errors', () => {
  const { commands } = outlineOf('pyralog', '', declare).commands.get('schema')!;
  expect([...commands.keys()]).toEqual(['list', 'get', 'add', 'check', 'diff', 'compatibility', 'delete']);
});

test('a subject is added to, checked, compared, listed and deleted', async () => {
  save('1.avsc', order(2));
  save('2.json', order(2, note));
  save('bad.avsc', order(2, { name: 'count', type: 'int' }));
  save('narrow.avsc', JSON.parse(JSON.stringify(order(2, note)).replace(/(?<="precision":)\d+/, '3')));
  save('scaled.avsc', order(4, note));
  expect(await run('schema add a/b @2.json')).toContain('Cannot tell the schema type of 2.json');
  expect(await run('schema add a/b @1.avsc')).toBe('a/b: version 1, id 1\n');
  expect(await run('schema check a/b @2.json')).toBe('a/b: compatible\n');
  const reasons =
    '  READER_FIELD_MISSING_DEFAULT_VALUE: [^{}]* \\(at /fields/2; the new schema is the reader\\)\n' +
    '(! )?  Compared with version 1\n(! )?  Compatibility level: BACKWARD\nexit 1\n$';
  expect(await run('schema check a/b @bad.avsc')).toMatch(new RegExp(`^a/b: not compatible\n${reasons}`));
  expect(await run('schema add a/b @bad.avsc')).toMatch(new RegExp(`error 40901\\)\n(! )?${reasons}`));
  expect(await run('schema add a/b @2.json --type avro')).toBe('a/b: version 2, id 2\n');
  const changes = (await run('schema diff a/b')).split('\n').filter((line) => /^[-+BF]/.test(line));
  expect(changes).toEqual([
    '--- a/b version 1',
    '+++ a/b version 2',
    `+    ${JSON.stringify(note)}`,
    'Backward: compatible',
    'Forward: compatible',
  ]);
  expect(await run('schema diff a/b @bad.avsc')).toContain('Backward: not compatible');
  expect(await run('schema diff a/b @narrow.avsc')).toMatch(/strict rules\n {2}DECIMAL_PRECISION_NARROWED/);
  expect(await run('schema add a/b @scaled.avsc')).toMatch(
    /DECIMAL_SCALE_CHANGED.*\n(! )? {2}Consumers would misread numbers.* PUT \/config\/a%2Fb /,
  );
  expect(await run('schema get a/b 1')).toBe(`${JSON.stringify(order(2))}\n`);
  const { guid } = JSON.parse(await run('schema get a/b --json'));
  expect(await run(`schema get --id ${guid}`)).toBe(await run('schema get --id 2'));
  expect(await run('schema list')).toBe('SUBJECT  VERSION  ID  TYPE\na/b            2   2  AVRO\n');
  expect(await run('schema delete a/b --permanent --dry-run')).toContain(
    'would permanently delete versions 1, 2\n',
  );
  expect(await run('schema delete a/b latest --permanent')).toBe('a/b: permanently deleted version 2\n');
  expect(await run('schema delete a/b')).toBe('a/b: soft-deleted version 1\n');
  expect(JSON.parse(await run('schema list --deleted --json'))).toMatchObject([
    { subject: 'a/b', version: 1 },
  ]);
  expect(await run('schema delete a/b --permanent')).toBe('a/b: permanently deleted version 1\n');
  expect(await run('schema get a/b')).toMatch(/registry error 40401\)\nexit 1\n$/);
});

test('Avro keys and values keep every digit, also through a copy', async () => {
  save('key.avsc', '"string"');
  save('order.avsc', order(2, note));
  save('orders.avsc', { type: 'array', items: 'Order' });
  await run('schema add orders-key @key.avsc');
  await run('schema add order @order.avsc');
  await run('schema add orders-value @orders.avsc --reference Order=order');
  expect(
    await run('produce orders -r URL -K |', 'c-7|[{"id":9007199254740993,"total":12.5}]\nc-8|[{"id":"x"}]\n'),
  ).toBe(
    '! pyralog: Line 2: cannot encode the value: field [0].id: expected a long, not "x"\n' +
      '! Written: line 1 (1 record)\nNot written: lines 2-\nTo send what was not written, pass the same input again with --only 2-\nexit 1\n',
  );
  const value = '[{"id":9007199254740993,"total":"12.50","note":null}]';
  const json = await run('consume orders -r URL -e --json');
  expect(json).toContain(`"key":"c-7","value":${value},`);
  await run('produce copy -r URL --json --key-subject orders-key --value-subject orders-value', json);
  expect(await run('consume copy -r URL -e -f %k=%v')).toBe(`"c-7"=${value}`);
  expect(await run('consume copy -r URL -e --json-style wire')).toContain('"total":"\\u0004â"');
  expect(await run('consume copy -e --json')).toContain('"valueBase64":"AAAA');
});

test('consume finds a schema by a header, and prints what it cannot decode', async () => {
  save('int.avsc', '"int"');
  await run('schema add int @int.avsc');
  const { guid } = JSON.parse(await run('schema get int --json'));
  const valueBase64 = Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex').toString('base64');
  const records = [
    { value: 'T', headers: [{ name: '__value_schema_id', valueBase64 }] },
    { value: 'text' },
    { value: '\0\0\0\0c' },
  ];
  await run('produce mixed --json', JSON.stringify(records));
  expect(await run('consume mixed -r URL -e')).toMatch(
    /^! pyralog: mixed-0 offset 2: cannot decode the value with schema 99: .*\n42\ntext\n.{4}c\nexit 1\n$/,
  );
  expect(await run('produce mixed -r URL', '1\n')).toContain('The registry has no subject mixed-value');
});

test('a registry in the properties file is used only on request', async () => {
  save('client.properties', `schema.registry.url=${broker.registryUrl}`);
  save('long.avsc', '"long"');
  await run('schema add longs-value @long.avsc');
  await run('produce longs --command-config @client.properties --encode', '21\n');
  expect(await run('consume longs -e --command-config @client.properties --decode')).toBe('21\n');
  expect(await run('consume longs -e --command-config @client.properties')).toMatch(
    /does not apply.*\n.{5}\*\n$/s,
  );
});

test('Protobuf records use the message that is named', async () => {
  save(
    'shop.proto',
    'syntax = "proto3"; package shop; message A {} message B { message Line { int64 id = 1; } }',
  );
  await run('schema add lines-value @shop.proto');
  expect(await run('produce lines -r URL --value-message C')).toContain(
    'expected one of shop.A, shop.B, shop.B.Line',
  );
  expect(await run('produce lines -r URL --value-message Line', '{"id":9007199254740993}\n')).toBe('');
  expect(await run('consume lines -r URL -e')).toMatch(/^{"id":"?9007199254740993"?}\n$/);
});

test('JSON Schema records are validated, and blank lines are skipped', async () => {
  save('event.json', { $schema: 'http://json-schema.org/draft-07/schema#', required: ['id'] });
  await run('schema add events-value @event.json');
  expect(await run('produce events -r URL', '\n{"id":1.50}\r\n \r\n{}\n')).toMatch(
    /Line 4: cannot encode the value: .*id/,
  );
  expect(await run('consume events -r URL -e --json')).toContain('"value":{"id":1.50},');
});

test('schema reaches a registry that requires TLS and a password', async () => {
  const secured = await Broker.start({ registry: true, config: securedListener });
  const list = (...more: readonly string[]) =>
    runCommand(declare, ['schema', 'list', '--json', '-r', secured.registryUrl!, ...more]);
  const ca = ['--registry-ca', certificatePath('ca')];
  save('password', 'secret\n');
  try {
    expect(await list()).toMatch(/Cannot reach the schema registry at https:.*certificate/);
    expect(await list()).toContain('; set --registry-ca to');
    const plain = ['schema', 'list', '-r', new URL(secured.registryUrl!).host];
    expect(await runCommand(declare, plain)).toContain('begin its URL with https://');
    expect(await list(...ca)).toContain('(registry error 40101); use --registry-user');
    expect(
      await list(...ca, '--registry-user', 'alice', '--registry-password-file', join(directory, 'password')),
    ).toBe('[]\n');
  } finally {
    await secured.stop();
  }
});

test('--registry-cert presents a client certificate', async () => {
  const config = {
    listeners: 'SSL://127.0.0.1:0',
    'ssl.keystore.location': certificatePath('broker'),
    'ssl.truststore.location': certificatePath('ca'),
    'ssl.client.auth': 'required',
  };
  const secured = await Broker.start({ registry: true, config });
  const list = [
    'schema',
    'list',
    '--json',
    '-r',
    secured.registryUrl!,
    '--registry-ca',
    certificatePath('ca'),
  ];
  try {
    expect(await runCommand(declare, list)).toContain('Cannot reach the schema registry');
    expect(await runCommand(declare, [...list, '--registry-cert', certificatePath('alice')])).toBe('[]\n');
  } finally {
    await secured.stop();
  }
});

test('a response of the registry is not taken for a schema, and a missing subject is reported', async () => {
  save('response.json', { subject: 'a', version: 1, id: 1, schema: '{}' });
  expect(await run('schema add a @response.json --type JSON')).toContain('is a response of the registry');
  save('int.avsc', '"int"');
  expect(await run('schema check misspelled @int.avsc')).toMatch(
    /has no versions.*\nmisspelled: valid as a first version\n$/,
  );
  expect(await run('schema check misspelled @int.avsc --require-subject')).toMatch(
    /has no versions.*\nexit 1\n$/,
  );
  expect(await run('produce unframed -r URL', '1\n')).toMatch(
    /^! pyralog: The registry has no subject unframed-value.*\nexit 1\n$/,
  );
  await run('schema add unframed-key @int.avsc');
  expect(await run('produce unframed -r URL', '1\n')).toContain('Subject unframed-value does not exist');
});

test('a JSON Schema with one brace too many is refused', async () => {
  save('brace.json', '{"properties":{"id":{}}},\n"required":["id"]}');
  expect(await run('schema add brace @brace.json --type JSON')).toMatch(
    /brace.json: line 1: .*the end of the input/,
  );
  expect(await run('schema list')).not.toContain('brace');
});

test("--encode writes Connect's JSON to a topic that has it, with or without a registry", async () => {
  const schema = { type: 'struct', fields: [{ type: 'int32', optional: false, field: 'id' }] };
  const wrapped = (id: number): string => JSON.stringify({ schema, payload: { id } });
  const deletion = '{"schema":{"type":"string","optional":true},"payload":null}';
  await run('produce wrapped -K |', `${wrapped(1)}|${wrapped(1)}\nstray|stray\n${wrapped(1)}|${deletion}`);
  expect(await run('produce wrapped -K | --encode', `{"id": 2}|${wrapped(3)}`)).toBe('');
  expect(await run('produce wrapped -K | -r URL', '{"id":4}|{"id":5}\n{"id":6}|{"id":"x"}')).toMatch(
    /Line 2: cannot encode the value: .*id/,
  );
  expect(await run('consume wrapped -e -o 3 -f %k%v')).toBe([2, 3, 4, 5].map(wrapped).join(''));
  await run('produce mostly-text', `a\nb\n${wrapped(1)}`);
  expect(await run('produce mostly-text -r URL', '{"id":1}')).toContain('no subject mostly-text-value');
});

test('--table mentions TRUNCATE until the topic shows that its connector sends it', async () => {
  const event = (op: string, after: object | null, timeMs: number): string =>
    JSON.stringify({ key: after, value: { op, after, source: { table: 't', ts_ms: timeMs } } });
  await run('produce changes --json', event('c', { id: 1 }, 1));
  expect(await run('consume changes --table')).toContain('Note: Debezium skips TRUNCATE');
  await run('produce changes --json', event('t', null, 2) + event('c', { id: 2 }, 3));
  expect(await run('consume changes --table')).toBe('{"id":2}\n');
});

test('--table prints the rows of an Avro topic, now or at a time, and refuses what it would ignore', async () => {
  const born = { name: 'born', type: { type: 'int', 'connect.name': 'io.debezium.time.Date' } };
  save('row.avsc', { type: 'record', name: 'Row', fields: [born] });
  await run('schema add people-value @row.avsc');
  const lines = [
    '{"key":{"id":10},"value":{"born":1},"timestamp":"2026-05-01T12:00:00Z"}',
    '{"key":{"id":9},"value":{"born":2},"timestamp":"2026-05-01T12:00:00Z"}',
    '{"key":{"id":10},"value":null,"timestamp":"2026-05-02T12:00:00Z"}',
  ];
  await run('produce people --json --value-subject people-value -r URL', lines.join('\n'));
  const [nine, ten] = ['{"id":9,"born":"1970-01-03"}\n', '{"id":10,"born":"1970-01-02"}\n'];
  expect(await run('consume people --table -r URL')).toBe(nine);
  expect(await run('consume people --table -r URL --at 2026-05-02T00:00:00Z')).toBe(nine + ten);
  expect(await run('consume people --table -r URL --at 2026-05-02T00:00:00Z -n 1')).toBe(nine);
  expect(await run('consume people --table')).toContain('specify the registry with --registry URL');
  await run('produce counts --json', '{"key":"k","valueBase64":"AAAAAAExLQE="}');
  expect(await run('consume counts --table')).toBe('{"(key)":"k","(value)":"0x0000000001312d01"}\n');
  expect(await run('consume people --table -o end')).toContain('leave out --offset');
  expect(await run('consume people --at 2026-05-02')).toContain('--at needs --table');
});

test('the compatibility level is shown and set, for a subject and as the default', async () => {
  save('old.avsc', order(2));
  save('new.avsc', order(2, { name: 'count', type: 'int' }));
  await run('schema add c/d @old.avsc');
  expect(await run('schema compatibility c/d')).toBe('c/d: BACKWARD\n');
  expect(await run('schema compatibility c/d --set forward')).toBe('c/d: FORWARD\n');
  expect(await run('schema add c/d @new.avsc')).toContain('version 2');
  expect(await run('schema compatibility')).toBe('Default: BACKWARD\n');
  expect(JSON.parse(await run('schema compatibility --set FULL --json'))).toEqual({
    subject: null,
    compatibility: 'FULL',
  });
  expect(await run('schema compatibility typo')).toBe(
    '! Warning: subject typo has no versions yet\ntypo: FULL\n',
  );
  await run('schema compatibility --set BACKWARD');
  await expect(run('schema compatibility c/d --set sideways')).rejects.toThrow('Invalid values');
});
