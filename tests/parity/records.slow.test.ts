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
  ['apicurio-3-first-message', 'protobuf', `00 ID 07 0a05 ${hexOf('Point')} 0802`, {}, { x: 2 }],
  [
    'apicurio-envelope',
    'jsonschema',
    `${hexOf('{"schemaId":')} NUMBER ${hexOf(',"payload":{"name":"Ada"}}')}`,
    {},
    ADA,
  ],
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
      base64Of(
        hex
          .replace('NUMBER', hexOf(`${id}`))
          .replace('GUID', guid.replaceAll('-', ''))
          .replace('ID', id.toString(16).padStart(8, '0')),
      );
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

test('every writer that encodes a value keeps one of its copied schema headers, with the new id', async () => {
  const { id } = await register('copies-value', 'avro');
  const kept = ['__value_schema_id', 'trace', '__key_schema_id'];
  const names = ['apicurio.value.globalId', ...kept];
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

const linesOf = (text: string) =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

async function storedIn(topic: string): Promise<{ key: string; value: string; headers: string[] }[]> {
  const { records } = await http(`${broker.restUrl}/topics/${topic}/records?format=binary`);
  return records.map(({ headers, key, value }: { key: string; value: string; headers: object[] }) => ({
    key,
    value,
    headers: [...new Set(headers.map((header) => JSON.stringify(header)))].sort(),
  }));
}

async function postV3(topic: string, record: object) {
  const [cluster] = (await http(`${broker.restUrl}/v3/clusters`)).data;
  return http(
    `${broker.restUrl}/v3/clusters/${cluster.cluster_id}/topics/${topic}/records`,
    JSON.stringify(record),
  );
}

test.each(framings)(
  'every writer frames new, edited and copied records as %s',
  async (topic, format, _bytes, headers, json) => {
    const [original] = await storedIn(topic);
    const expected = topic.endsWith('copied-header') ? { ...original, headers: [] } : original;
    const [row] = (await consoleOf(broker).call('records', { topic })).records;
    const { message } = row!.value!;
    const options = ['key', 'value'].flatMap((side) => [
      `--${side}-subject=${topic}-${side}`,
      ...(message ? [`--${side}-message=${message}`] : []),
    ]);
    const send = (to: string, isEdit: boolean) => {
      const [key, value] = [row!.key!, row!.value!].map(({ framing, schemaId, text }) => ({
        text,
        schema: { id: schemaId!, ...(message && { message }), ...(isEdit && { framing: framing! }) },
      }));
      return consoleOf(broker).call('produce', { topic: to, key: key!, value: value!, headers: [] });
    };

    const line = await cli(broker, 'consume', topic, '-e', '--num', '1', '--json');
    await produce(
      `${topic}-copy`,
      Buffer.from(line),
      '--json',
      ...options.filter((option) => !option.includes('-message=')),
    );
    await produce(`${topic}-edit`, Buffer.alloc(0), '--no-encode');
    await send(`${topic}-edit`, true);
    expect([await storedIn(`${topic}-copy`), await storedIn(`${topic}-edit`)]).toEqual([
      [expected],
      [expected],
    ]);

    await send(topic, false);
    await produce(topic, Buffer.from(JSON.stringify({ key: json, value: json })), '--json', ...options);
    // The HTTP API writes only the first message of a schema.
    const suitsHttp = (message ?? 'shop.Point') === 'shop.Point';
    if (suitsHttp) {
      const body = {
        key_schema_id: row!.key!.schemaId,
        value_schema_id: row!.value!.schemaId,
        records: [{ key: json, value: json }],
      };
      await http(
        `${broker.restUrl}/topics/${topic}`,
        JSON.stringify(body),
        `application/vnd.kafka.${format}.v2+json`,
      );
      await postV3(topic, { key: { data: json }, value: { data: json } });
    }
    expect((await storedIn(topic)).slice(2)).toEqual(Array(suitsHttp ? 4 : 2).fill(expected));
    const uploaded = await consoleOf(broker)
      .call('produce', { topic, lines: line })
      .then(async () => (await storedIn(topic)).at(-1), String);
    // Decoding does not change JSON whose schema is named in a header.
    const isAsStored = format === 'jsonschema' && Object.keys(headers).length > 0;
    expect(uploaded).toEqual(isAsStored ? expected : expect.stringContaining('is decoded JSON'));
  },
);

test('every writer applies a framing that is named, or refuses it', async () => {
  const topic = 'named';
  const { id } = await register('named-value', 'avro');
  const text = JSON.stringify(ADA);
  const writeAll = async (framing: string) => [
    await produce(topic, Buffer.from(text), '--value-framing', framing),
    (await postV3(topic, { value: { data: ADA, framing } })).message,
    (
      await http(
        `${broker.restUrl}/topics/${topic}`,
        JSON.stringify({ value_schema_id: id, value_framing: framing, records: [{ value: ADA }] }),
        'application/vnd.kafka.avro.v2+json',
      )
    ).message,
    await consoleOf(broker)
      .call('produce', {
        topic,
        key: null,
        value: { text, schema: { id, framing: framing as never } },
        headers: [],
      })
      .catch(String),
  ];
  await writeAll('apicurio');
  await writeAll('confluent-guid');
  expect(await writeAll('other')).toEqual(Array(4).fill(expect.stringContaining('one of confluent,')));
  expect(await writeAll('apicurio-json')).toEqual(Array(4).fill(expect.stringContaining('holds only JSON')));
  const lines = await cli(broker, 'consume', topic, '-e', '--json');
  expect(
    linesOf(lines)
      .map((line) => line.valueFraming)
      .sort(),
  ).toEqual([...Array(4).fill('apicurio'), ...Array(4).fill('confluent-guid')]);
  expect(await produce(topic, Buffer.from(lines), '--json', '--no-encode')).toContain('is written as JSON');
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
