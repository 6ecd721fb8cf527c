/** Every writer edits a record of Debezium, and a sink with the source's converters reads its key and its value. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Payload, PayloadInput } from '../../src/services/console/server/api';
import { ConsoleClient } from '../../tests/support/console-client';
import { waitUntil } from '../../tests/support/wait';
import { connector } from '../connect/debezium';
import type { Config } from '../connect/worker';
import type { Suite } from '../suite';
import { type Pipeline, WAIT, withPipeline } from './pipeline';
import { converters, debeziumAvroSuite } from './suite';

const CONVERTERS: readonly (readonly [name: string, converter: string, options: Config])[] = [
  ['defaults', 'AvroConverter', {}],
  ['content_id', 'AvroConverter', { 'use-id': 'contentId' }],
  ['long_prefix', 'AvroConverter', { 'headers.enabled': 'false' }],
  ['confluent', 'AvroConverter', { 'as-confluent': 'true', 'headers.enabled': 'false' }],
  ['envelope', 'ExtJsonConverter', {}],
];

const JSON_CONVERTERS: Config = {
  'key.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'key.converter.schemas.enable': 'true',
  'value.converter.schemas.enable': 'true',
};

export const debeziumEditsSuite: Suite = {
  ...debeziumAvroSuite,
  name: 'debezium-edits',
  run: ({ report }) =>
    withPipeline(async (pipeline) => {
      await pipeline.database.run(`CREATE TABLE people (id int PRIMARY KEY, name text, balance numeric(8, 2), born date);
        CREATE PUBLICATION dbz_publication FOR TABLE people;
        INSERT INTO people VALUES (1, 'Ada', 12.50, '1970-01-03');`);
      const folder = mkdtempSync(join(tmpdir(), 'compat-edits-'));
      for (const [name, converter, options] of CONVERTERS)
        await report.case(`${name}: the sink reads the record of every writer`, () =>
          check(pipeline, name, converters(pipeline.registryUrl, converter, options), join(folder, name)),
        );
      await report.case('JsonConverter: the sink reads edited and new records', () =>
        check(pipeline, 'json', JSON_CONVERTERS, join(folder, 'json'), CONNECT_JSON_WRITERS),
      );
      rmSync(folder, { recursive: true });
    }),
};

/** Changes the key's id, and the row's id and name. */
type Edit = (json: string) => string;
type Writer = (pipeline: Pipeline, topic: string, edit: Edit) => Promise<unknown>;

async function viaConsole({ adminPort }: Pipeline, topic: string, edit: Edit, isNew: boolean) {
  const client = new ConsoleClient(adminPort);
  const record = await client.call('record', { topic, partition: 0, offset: 0 });
  const inputOf = ({ base64, format, framing, schemaId, text }: Payload, side: string): PayloadInput => {
    if (format === 'connect-json')
      return { text: edit(text), isConnectJson: true, ...(!isNew && { original: { base64: base64! } }) };
    const schema = isNew ? { subject: `${topic}-${side}` } : { id: schemaId!, framing: framing! };
    return { text: edit(text), schema };
  };
  const headers = isNew
    ? []
    : record.headers.map(({ name, value }) => ({ name, value: { base64: value!.base64! } }));
  return client.call('produce', {
    topic,
    key: inputOf(record.key!, 'key'),
    value: inputOf(record.value!, 'value'),
    headers,
  });
}

const firstOf = ({ pyralog }: Pipeline, topic: string, ...options: string[]): Promise<string> =>
  pyralog(['consume', topic, '-e', '--num', '1', ...options]);

async function http(url: string, body?: string, type = 'application/json') {
  const response = await fetch(
    url,
    body === undefined ? {} : { method: 'POST', body, headers: { 'content-type': type } },
  );
  const result = JSON.parse(await response.text());
  assert.equal(result.message, undefined);
  return result;
}

const CONSOLE_WRITERS: Readonly<Record<string, Writer>> = {
  'edit and resend': (pipeline, topic, edit) => viaConsole(pipeline, topic, edit, false),
  'new in the console': (pipeline, topic, edit) => viaConsole(pipeline, topic, edit, true),
};

const CONNECT_JSON_WRITERS: Readonly<Record<string, Writer>> = {
  ...CONSOLE_WRITERS,
  async produce(pipeline, topic, edit) {
    const envelopes = (await firstOf(pipeline, topic, '-f', '%k|%v')).split('|');
    const line = envelopes.map((json) => JSON.stringify(JSON.parse(json).payload)).join('|');
    await pipeline.pyralog(['produce', topic, '--encode', '-K', '|'], edit(line));
  },
};

const WRITERS: Readonly<Record<string, Writer>> = {
  ...CONSOLE_WRITERS,
  produce: async (pipeline, topic, edit) =>
    pipeline.pyralog(['produce', topic, '-K', '|'], edit(await firstOf(pipeline, topic, '-f', '%k|%v'))),
  'copy to an empty topic': async (pipeline, topic, edit) =>
    pipeline.pyralog(
      ['produce', `${topic}.copy`, '--json', `--key-subject=${topic}-key`, `--value-subject=${topic}-value`],
      edit(await firstOf(pipeline, topic, '--json')),
    ),
  async 'HTTP v2'(pipeline, topic, edit) {
    const latest = (side: string) =>
      http(`${pipeline.registryUrl}/subjects/${topic}-${side}/versions/latest`);
    const [key, value] = [await latest('key'), await latest('value')];
    const format = `{"key_schema_id":${key.id},"value_schema_id":${value.id},"records":[{"key":%k,"value":%v}]}`;
    const body = edit(await firstOf(pipeline, topic, '--json-style=wire', '-f', format));
    await http(
      `${pipeline.restUrl}/topics/${topic}`,
      body,
      `application/vnd.kafka.${value.schemaType === 'JSON' ? 'jsonschema' : 'avro'}.v2+json`,
    );
  },
  async 'HTTP v3'(pipeline, topic, edit) {
    const [cluster] = (await http(`${pipeline.restUrl}/v3/clusters`)).data;
    const body = edit(
      await firstOf(pipeline, topic, '--json-style=wire', '-f', '{"key":{"data":%k},"value":{"data":%v}}'),
    );
    await http(`${pipeline.restUrl}/v3/clusters/${cluster.cluster_id}/topics/${topic}/records`, body);
  },
};

async function check(
  pipeline: Pipeline,
  name: string,
  config: Config,
  file: string,
  writers = WRITERS,
): Promise<void> {
  const { database, pyralog, worker } = pipeline;
  const topic = `${name}.public.people`;
  await pyralog(['topic', 'create', topic, `${topic}.copy`, '--partitions', '1']);
  await worker.connect(name, { ...connector(name, database), 'slot.name': name, ...config });
  await worker.connect(`${name}-sink`, {
    'connector.class': 'FileStreamSink',
    file,
    topics: `${topic},${topic}.copy`,
    ...config,
  });
  const expectRow = async (id: number, text: string): Promise<void> => {
    const row = `after=Struct{id=${id},name=${text},balance=12.50,born=2}`;
    const read = (): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');
    const state = () => worker.untilRunning(`${name}-sink`).then(read, String);
    await waitUntil(row, () => read().includes(row), { ...WAIT, state });
  };
  await expectRow(1, 'Ada');
  const withoutId: Edit = (json) => json.replaceAll('"id":1', '"id":null');
  await assert.rejects(viaConsole(pipeline, topic, withoutId, false), /\bid\b/);
  for (const [at, [title, write]] of Object.entries(writers).entries()) {
    await write(pipeline, topic, (json) =>
      json.replaceAll('"id":1', `"id":${at + 2}`).replace('"Ada"', `"${title}"`),
    );
    await expectRow(at + 2, title);
  }
}
