import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { type DirectoryBroker, startInDirectory } from '../../../src/launch/directory-broker';
import { uuidToBase64 } from '../../../src/metadata/topic-id';
import { lineLogger } from '../../support/fixtures';
import { isLinux, testIf, unixTest } from '../../support/platform';
import { freePort } from '../../support/ports';

let work: string;
beforeAll(() => {
  work = mkdtempSync(join(tmpdir(), 'pyralog-directory-'));
});
afterAll(() => rmSync(work, { recursive: true, force: true }));

const start = (
  directory: string,
  overrides: Readonly<Record<string, string>> = {},
): Promise<DirectoryBroker> =>
  startInDirectory({
    directory,
    config: defaultBrokerConfig({
      listeners: 'PLAINTEXT://127.0.0.1:0',
      'journal.file.bytes': '1048576',
      ...overrides,
    }),
    logger: lineLogger(),
  });

test('the directory is created, reported by its absolute path, and unlocked after a stop', async () => {
  const directory = join(work, 'a', 'b');
  const broker = await start(relative(process.cwd(), directory));
  expect([broker.directory, existsSync(join(directory, 'identity'))]).toEqual([directory, true]);
  await expect(start(directory)).rejects.toMatchObject({ code: 'DIRECTORY_LOCKED' });
  await broker.stop();
  const again = await start(directory);
  expect(again.clusterId).toBe(broker.clusterId);
  await again.stop();
});

describe('a controller', () => {
  const asController = async (directory: string): Promise<DirectoryBroker> =>
    start(directory, {
      'node.id': '7',
      'process.roles': 'broker,controller',
      listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': '7@127.0.0.1:1',
    });
  const metaOf = (directory: string): string => readFileSync(join(directory, 'meta.properties'), 'utf8');

  test('keeps the id of its directory where the tools of Kafka read it', async () => {
    const directory = join(work, 'controller');
    for (let round = 0; round < 2; round++) {
      const { clusterId, services, stop } = await asController(directory);
      const id = uuidToBase64(services.metadata.image.nodes.get(7)!.incarnation);
      await stop();
      expect(metaOf(directory)).toBe(`node.id=7\ndirectory.id=${id}\nversion=1\ncluster.id=${clusterId}\n`);
      writeFileSync(join(directory, 'meta.properties'), 'directory.id=other');
    }
  });

  test('leaves the file of Kafka as it is', async () => {
    const directory = join(work, 'controller-of-kafka');
    mkdirSync(join(directory, '__cluster_metadata-0'), { recursive: true });
    writeFileSync(join(directory, 'meta.properties'), 'version=1');
    await (await asController(directory)).stop();
    expect(metaOf(directory)).toBe('version=1');
  });
});

test('a broker without the role of a controller has the file that start scripts look for', async () => {
  const port = await freePort();
  const quorum = {
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': `7@127.0.0.1:${port}`,
  };
  const controller = await start(join(work, 'voter'), {
    ...quorum,
    'node.id': '7',
    'process.roles': 'controller',
    listeners: `CONTROLLER://127.0.0.1:${port}`,
  });
  const broker = await start(join(work, 'broker'), { ...quorum, 'node.id': '8', 'process.roles': 'broker' });
  await broker.stop();
  await controller.stop();
  expect(readFileSync(join(work, 'broker/meta.properties'), 'utf8')).toContain(controller.clusterId);
});

test('errors about a directory name its path and leave it unlocked', async () => {
  const file = join(work, 'file');
  writeFileSync(file, '');
  await expect(start(file)).rejects.toMatchObject({
    code: 'DATA_DIRECTORY',
    message: expect.stringContaining(`Cannot create data directory ${file}: `),
  });
  const directory = join(work, 'newer');
  await (await start(directory)).stop();
  const identity = readFileSync(join(directory, 'identity'));
  const newer = Buffer.from(identity);
  newer.writeUInt32LE(99, 4);
  writeFileSync(join(directory, 'identity'), newer);
  await expect(start(directory)).rejects.toMatchObject({
    code: 'DATA_DIRECTORY',
    message: expect.stringContaining(`Data directory ${directory}: identity has format version 99`),
  });
  writeFileSync(join(directory, 'identity'), identity);
  await (await start(directory)).stop();
});

testIf(isLinux)('a place that takes no directories is named', async () => {
  await expect(start('/proc/no/data')).rejects.toMatchObject({
    code: 'DATA_DIRECTORY',
    message: expect.stringContaining('Cannot create data directory /proc/no/data: '),
  });
});

unixTest('a directory that may not be written is named with the reason', async () => {
  const directory = join(work, 'read-only');
  mkdirSync(directory);
  chmodSync(work, 0o755);
  chmodSync(directory, 0o555);
  // Root may write everywhere, so it becomes another user meanwhile.
  const isRoot = process.geteuid!() === 0;
  if (isRoot) process.seteuid!(65_534);
  try {
    await expect(start(directory)).rejects.toMatchObject({
      code: 'DATA_DIRECTORY',
      message: `Cannot write to data directory ${directory}: permission denied (EACCES)`,
    });
  } finally {
    if (isRoot) process.seteuid!(0);
  }
});

test.each([
  [/^ssl\.keystore\.location=/, { listeners: 'SSL://127.0.0.1:0', 'ssl.keystore.location': 'missing.pem' }],
  [
    /^(?!Data directory).*jaas/,
    { listeners: 'SASL_PLAINTEXT://127.0.0.1:0', 'sasl.enabled.mechanisms': 'PLAIN' },
  ],
])('a refused security setting is not blamed on the directory: %s', async (message, settings) => {
  await expect(start(join(work, 'refused'), settings)).rejects.toMatchObject({
    code: 'REFUSED_SETTING',
    message: expect.stringMatching(message),
  });
});
