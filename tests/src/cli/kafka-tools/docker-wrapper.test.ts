import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ownTerminal } from '../../../../src/cli/kafka-tools/shell/terminal';
import { runNamed } from '../../../../src/cli/kafka-tools/tools';
import { parseProperties } from '../../../../src/config/properties';

let folder: string;
let file: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-wrapper-'));
  file = join(folder, 'server.properties');
  writeFileSync(file, 'mine=1');
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

async function setup(env: Readonly<Record<string, string>>) {
  jest.replaceProperty(process, 'env', env);
  let stderr = '';
  const tell = (text: string): void => {
    stderr += text;
  };
  const args = ['kafka.docker.KafkaDockerWrapper', 'setup', '--final-configs-dir', folder];
  const status = await runNamed('kafka-run-class', args, { ...ownTerminal, tell });
  return { status, stderr, settings: Object.fromEntries(parseProperties(readFileSync(file, 'utf8'))) };
}

test('the file has the values of the variables, what is derived from them, and the empty ones that must be refused', async () => {
  const text = 'line\\one\nzwölf';
  const { settings, status } = await setup({
    KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092',
    KAFKA_SSL_KEY_PASSWORD: text,
    KAFKA_AUTHORIZER_CLASS_NAME: '',
    KAFKA_NUM_PARTITIONS: '',
    KAFKA_LOG_DIRS: folder,
  });
  expect([status, settings]).toEqual([
    0,
    {
      'admin.port': '9644',
      'advertised.listeners': 'PLAINTEXT://kafka:9092',
      'authorizer.class.name': '',
      listeners: 'PLAINTEXT://0.0.0.0:9092',
      'log.dirs': folder,
      'ssl.key.password': text,
    },
  ]);
});

test("the user's file is kept, also after a second run", async () => {
  for (const _ of [1, 2]) await setup({ KAFKA_NODE_ID: '1' });
  expect(readFileSync(`${file}.original`, 'utf8')).toBe('mine=1');
});

test('the variables are read as those of the image that the command chose', async () => {
  const variables = {
    KAFKA_CFG_NODE_ID: '1',
    KAFKA_CFG_NUM_PARTITIONS: '2',
    KAFKA_NUM_PARTITIONS: '3',
    KAFKA_BROKER_RACK: 'a',
  };
  expect((await setup(variables)).settings['broker.rack']).toBeUndefined();
  expect((await setup({ ...variables, PYRALOG_GENERATED_FOR: 'apache' })).settings['broker.rack']).toBe('a');
});

test('variables that a broker would refuse write no file', async () => {
  expect(
    await setup({
      KAFKA_ADVERTISED_LISTENERS: 'SSL://kafka:9092',
      KAFKA_SSL_KEYSTORE_FILENAME: 'missing.jks',
    }),
  ).toEqual({
    status: 1,
    stderr: expect.stringContaining('file not found'),
    settings: { mine: '1' },
  });
});

test('a registry gets no settings of a broker', async () => {
  expect(await setup({ SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'kafka:9092' })).toMatchObject({
    status: 0,
    settings: { mine: '1' },
  });
});
