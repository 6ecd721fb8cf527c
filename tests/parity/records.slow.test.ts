// One list of framed records and one of text encodings go through every front end, which must agree on each.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { Argv } from 'yargs';
import { cloneCommand, runClone } from '../../src/cli/commands/clone';
import { consumeCommand, runConsume } from '../../src/cli/commands/consume';
import { produceCommand, runProduce } from '../../src/cli/commands/produce';
import { Broker } from '../../src/embedded';
import { TOKEN_HEADER } from '../../src/services/console/server/access';
import { runCommand } from '../support/admin-broker';
import { ConsoleClient } from '../support/console-client';

const ADA = { name: 'Ada' };
const formats = {
  avro: {
    schemaType: 'AVRO',
    schema: '{"type":"record","name":"Person","fields":[{"name":"name","type":"string"}]}',
  },
  jsonschema: { schemaType: 'JSON', schema: '{"required":["name"]}' },
  protobuf: {
    schemaType: 'PROTOBUF',
    schema: `syntax = "proto3"; package shop;
      message Point { optional int32 x = 1; optional int32 y = 2; optional int32 z = 3; }
      message Person { string name = 1; message B { message C { message D { string deep = 1; } } } }`,
  },
} as const;

const hexOf = (text: string): string => Buffer.from(text).toString('hex');
const AVRO = `06 ${hexOf('Ada')}`;
const PERSON = `0a03 ${hexOf('Ada')}`;
const PERSON_NAME = `08 0a06 ${hexOf('Person')}`;
const LONG_ID = '00000000 ID';
const GLOBAL_ID = { 'apicurio.SIDE.globalId': LONG_ID };

/** Each is written as a key and as a value. Bytes are in hex, with placeholders for the schema's id and GUID. */
const framings: readonly [
  topic: string,
  format: keyof typeof formats,
  bytes: string,
  headers: Record<string, string>,
  json: object,
][] = [
  ['confluent-id', 'avro', `00 ID ${AVRO}`, {}, ADA],
  ['confluent-id-in-eight-bytes', 'avro', `00 ID 04 ${hexOf('Al')}`, {}, { name: 'Al' }],
  ['confluent-guid', 'avro', `01 GUID ${AVRO}`, {}, ADA],
  ['confluent-id-header', 'jsonschema', hexOf('{"name":"Ada"}'), { __SIDE_schema_id: '00 ID' }, ADA],
  ['confluent-guid-header', 'protobuf', PERSON, { __SIDE_schema_id: '01 GUID 0202' }, ADA],
  ['confluent-indexes', 'protobuf', `00 ID 0202 ${PERSON}`, {}, ADA],
  ['confluent-four-indexes', 'protobuf', `00 ID 0802000000 ${PERSON}`, {}, { deep: 'Ada' }],
  [
    'confluent-with-a-copied-header',
    'avro',
    `00 ID ${AVRO}`,
    { 'apicurio.SIDE.globalId': '00000000 00000001' },
    ADA,
  ],
  ['apicurio-global-id', 'avro', AVRO, { ...GLOBAL_ID, 'apicurio.SIDE.encoding': hexOf('BINARY') }, ADA],
  ['apicurio-content-id', 'jsonschema', hexOf('{"name":"Ada"}'), { 'apicurio.SIDE.contentId': LONG_ID }, ADA],
  ['apicurio-2-prefix', 'avro', `00 ${LONG_ID} ${AVRO}`, {}, ADA],
  [
    'apicurio-message-header',
    'protobuf',
    PERSON,
    {
      ...GLOBAL_ID,
      'apicurio.protobuf.type': hexOf('Person'),
      'apicurio.protobuf.type.key': hexOf('Person'),
    },
    ADA,
  ],
  ['apicurio-2-message-name', 'protobuf', `00 ${LONG_ID} ${PERSON_NAME} ${PERSON}`, {}, ADA],
  ['apicurio-3-name-and-indexes', 'protobuf', `00 ID ${PERSON_NAME} 0202 ${PERSON}`, {}, ADA],
  ['kafkajs-like-indexes', 'protobuf', '00 ID 0802 1004 1806', {}, { x: 2, y: 4, z: 6 }],
  ['kafkajs-empty', 'protobuf', '00 ID', {}, {}],
];

/** A long that schema 1 could decode, a timestamp, a windowed key of Kafka Streams, and a hash. */
const PLAIN_KEYS = [
  `00000000 01 04 ${hexOf('Al')}`,
  '00000194 f9f2a200',
  '00000000 00000005 00000194 f9f2a200',
  '01'.repeat(20),
];

let broker: Broker;
let loadedClone: Broker;
let directory: string;
let cloneOutput: string;

const declare = (all: Argv): Argv =>
  all
    .command('clone <topic...>', '', cloneCommand, (argv) => runClone(argv as never))
    .command('produce <topic>', '', produceCommand, (argv) => runProduce(argv as never))
    .command('consume <topic...>', '', consumeCommand, (argv) => runConsume(argv as never));
const cli = (target: Broker, ...args: string[]): Promise<string> =>
  runCommand(declare, [...args, '-b', target.bootstrapServers, '-r', target.registryUrl!]);
const consoleOf = (target: Broker) => new ConsoleClient(target.adminPort!);
const base64Of = (hex: string): string => Buffer.from(hex.replaceAll(' ', ''), 'hex').toString('base64');

function produce(topic: string, input: Buffer, ...options: string[]): Promise<string> {
  const stdin = jest.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([input]) as never);
  return cli(broker, 'produce', topic, ...options).finally(() => stdin.mockRestore());
}

async function http(url: string, body?: string | Buffer, type = 'application/json') {
  const response = await fetch(
    url,
    body === undefined ? {} : { method: 'POST', body, headers: { 'content-type': type } },
  );
  return JSON.parse(await response.text());
}

/** The metadata gives each subject a schema of its own, and is part of its GUID. */
const register = (subject: string, format: keyof typeof formats): Promise<{ id: number; guid: string }> =>
  http(
    `${broker.registryUrl}/subjects/${subject}/versions`,
    JSON.stringify({ ...formats[format], metadata: { properties: { subject } } }),
  );

async function writeFramed([topic, format, bytes, headers]: (typeof framings)[number]): Promise<void> {
  const record = { keyBase64: '', valueBase64: '', headers: [] as object[] };
  for (const side of ['key', 'value'] as const) {
    const { guid, id } = await register(`${topic}-${side}`, format);
    const fill = (hex: string): string =>
      base64Of(hex.replace('GUID', guid.replaceAll('-', '')).replace('ID', id.toString(16).padStart(8, '0')));
    record[`${side}Base64`] = fill(bytes);
    for (const [name, value] of Object.entries(headers))
      record.headers.push({ name: name.replace('SIDE', side), valueBase64: fill(value) });
  }
  await consoleOf(broker).call('produce', { topic, lines: `${JSON.stringify(record)}\n`.repeat(2) });
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-parity-'));
  const configs = { 'key.schema.validation': 'payload', 'value.schema.validation': 'payload' };
  const topics = framings.map(([topic]) => topic);
  const seed = [
    ...topics.map((topic) => ({ topic, partitions: 1, configs })),
    { topic: 'plain', partitions: 1 },
    { topic: 'people', partitions: 1 },
  ];
  broker = await Broker.start({ registry: true, rest: true, adminPort: 0, seed });
  await register('people-value', 'avro');
  for (const framing of framings) await writeFramed(framing);
  const lines = PLAIN_KEYS.map((key) => JSON.stringify({ keyBase64: base64Of(key), value: null })).join('\n');
  await consoleOf(broker).call('produce', { topic: 'plain', lines });
  cloneOutput = await cli(broker, 'clone', ...topics, '--to', join(directory, 'framed'));
  loadedClone = await Broker.start({ registry: true, seed: join(directory, 'framed') });
});
afterAll(async () => {
  await broker?.stop();
  await loadedClone?.stop();
  rmSync(directory, { recursive: true });
});

test.each(framings)(
  '%s passes validation, and every reader decodes it',
  async (topic, format, _bytes, _headers, json) => {
    const consumed = async (target: Broker) =>
      JSON.parse(await cli(target, 'consume', topic, '-e', '--num', '1', '--json'));
    const [row] = (await consoleOf(broker).call('records', { topic })).records;
    const readers = {
      consume: await consumed(broker),
      clone: await consumed(loadedClone),
      console: { key: JSON.parse(row!.key!.text), value: JSON.parse(row!.value!.text) },
      http: (await http(`${broker.restUrl}/topics/${topic}/records?format=${format}`)).records[0],
    };
    for (const [reader, { key, value }] of Object.entries(readers))
      expect({ reader, key, value }).toEqual({ reader, key: json, value: json });
  },
);

test.each(framings)(
  "the console's search finds %s by its decoded text",
  async (topic, _format, _bytes, _headers, json) => {
    const query = Object.keys(json)[0] ?? '{}';
    const lines = await consoleOf(broker).stream('search', { topics: [topic], query });
    expect(lines.flatMap((line) => line.records)).toHaveLength(2);
  },
);

test('the clone misses no schema', () => {
  expect(cloneOutput).not.toContain('does not have');
  const seeds = readFileSync(join(directory, 'framed', 'schemas.jsonl'), 'utf8')
    .trim()
    .split('\n');
  // The copied header names one more.
  expect(seeds).toHaveLength(2 * framings.length + 1);
});

test('the command that loads a clone with schemas turns the registry on', () => {
  expect(cloneOutput).toMatch(/pyralog start --seed .* --registry-port 8081\n/);
});

test('produce does not announce unencoded values when it refuses to write them', async () => {
  const output = await produce('plain', Buffer.from('1'));
  expect(output).toContain('The registry has no subject plain-value');
  expect(output).not.toContain('as they are');
});

test('every writer that encodes a value drops its copied schema headers, and no others', async () => {
  const { id } = await register('copies-value', 'avro');
  const kept = ['trace', '__key_schema_id'];
  const names = ['__value_schema_id', 'apicurio.value.globalId', ...kept];
  const copied = base64Of('00 00000001');
  const headers = names.map((name) => ({ name, value: copied }));
  const line = { value: ADA, headers: names.map((name) => ({ name, valueBase64: copied })) };
  await produce('copies', Buffer.from(JSON.stringify(line)), '--json');
  await http(
    `${broker.restUrl}/topics/copies`,
    JSON.stringify({ value_schema_id: id, records: [{ value: ADA, headers }] }),
    'application/vnd.kafka.avro.v2+json',
  );
  const [cluster] = (await http(`${broker.restUrl}/v3/clusters`)).data;
  const v3Url = `${broker.restUrl}/v3/clusters/${cluster.cluster_id}/topics/copies/records`;
  await http(v3Url, JSON.stringify({ value: { data: ADA }, headers }));
  await http(v3Url, JSON.stringify({ value: { type: 'BINARY', data: base64Of(AVRO) }, headers }));
  expect(await http(`${broker.restUrl}/topics/copies/records?format=avro`)).toMatchObject({
    records: [kept, kept, kept, names].map((list) => ({
      value: ADA,
      headers: list.map((name) => ({ name })),
    })),
  });
});

test('no reader takes a binary key for a frame', async () => {
  const sizes = PLAIN_KEYS.map((key) => `${key.replaceAll(' ', '').length / 2} `).join('');
  expect(await cli(broker, 'consume', 'plain', '-e', '--format', '%K ')).toBe(sizes);
  const { records } = await consoleOf(broker).call('records', { topic: 'plain' });
  expect(records.map(({ key }) => key!.problem ?? key!.schemaId ?? null)).toEqual(PLAIN_KEYS.map(() => null));
  expect((await http(`${broker.restUrl}/topics/plain/records?format=avro`)).message).toMatch(
    /does not begin with a schema id.*key_format/,
  );
  const cloned = await cli(broker, 'clone', 'plain', '--to', join(directory, 'plain keys'));
  expect(cloned).toContain(`pyralog start --seed '${join(directory, 'plain keys')}'\n`);
  expect([cloned.includes(' 0 schemas'), cloned.includes('does not have')]).toEqual([true, false]);
});

describe('text is stored as it was meant, or refused', () => {
  type Encode = (text: string) => Buffer;
  const value = { name: 'Müller' };
  const writers: Readonly<Record<string, (encode: Encode) => Promise<unknown>>> = {
    produce: (encode) => produce('people', encode(JSON.stringify(value))),
    'produce --json': (encode) => produce('people', encode(JSON.stringify({ value })), '--json'),
    console: (encode) =>
      consolePost(
        encode(
          JSON.stringify({ topic: 'people', value: { schema: { id: 1 }, text: JSON.stringify(value) } }),
        ),
      ),
    'console without a schema': (encode) =>
      consolePost(encode(JSON.stringify({ topic: 'people', value: { text: JSON.stringify(value) } }))),
    'console upload': (encode) =>
      consolePost(encode(JSON.stringify({ topic: 'people', lines: JSON.stringify({ value }) }))),
    'HTTP v2': (encode) =>
      http(
        `${broker.restUrl}/topics/people`,
        encode(JSON.stringify({ value_schema_id: 1, records: [{ value }] })),
        'application/vnd.kafka.avro.v2+json',
      ),
    async 'HTTP v3'(encode) {
      const [cluster] = (await http(`${broker.restUrl}/v3/clusters`)).data;
      return http(
        `${broker.restUrl}/v3/clusters/${cluster.cluster_id}/topics/people/records`,
        encode(JSON.stringify({ value: { data: value } })),
      );
    },
  };

  async function consolePost(body: Buffer): Promise<string> {
    const headers = { 'content-type': 'application/json', [TOKEN_HEADER]: '-' };
    return (
      await fetch(`http://127.0.0.1:${broker.adminPort}/console/api/produce`, {
        method: 'POST',
        headers,
        body,
      })
    ).text();
  }

  const stored = async () =>
    (await consoleOf(broker).call('records', { topic: 'people' })).records.map((row) => row.value!.text);

  describe.each<[string, Encode, boolean]>([
    ['UTF-8', (text) => Buffer.from(text), true],
    ['UTF-8 with a byte order mark and CRLF', (text) => Buffer.from(`\ufeff${text}\r\n`), true],
    ['escapes', (text) => Buffer.from(text.replace('ü', '\\u00fc')), true],
    ['Windows-1252', (text) => Buffer.from(text, 'latin1'), false],
    ['half of a surrogate pair', (text) => Buffer.from(text.replace('ü', '\\ud83d')), false],
  ])('%s', (_, encode, isAccepted) => {
    test.each(Object.entries(writers))('through %s', async (_name, write) => {
      const before = await stored();
      const response = JSON.stringify(await write(encode));
      expect(await stored()).toEqual(isAccepted ? [...before, JSON.stringify(value)] : before);
      if (!isAccepted) expect(response).toMatch(/UTF-8|surrogate/);
    });
  });
});
