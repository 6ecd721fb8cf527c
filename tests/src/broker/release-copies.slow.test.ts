// The cluster, the clone and the backups that a release has written. release.test.ts has its single brokers.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConfigResourceTypes, ConfigSource, Kafka, logLevel } from 'kafkajs';
import { listGroups } from '../../../src/client/admin/groups';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';
import type { Bucket } from '../../../src/data-dir/s3/bucket';
import { restoreBackup } from '../../../src/data-dir/s3/restore';
import { Broker, type BrokerOptions } from '../../../src/embedded';
import { restoreFolder } from '../../../src/migration/backup/folders';
import { earlierReleases } from '../../support/releases';
import { waitUntil } from '../../support/wait';
import { type Files, filesOf, unpack } from './golden-files';

const scratch = mkdtempSync(join(tmpdir(), 'pyralog-release-'));
afterAll(() => rmSync(scratch, { recursive: true }));

async function restore(files: Files, directory: string): Promise<string> {
  const readOnly = () => Promise.reject(new Error('the bucket is read-only'));
  const bucket: Bucket = {
    list: async (folder) =>
      new Map(
        [...files]
          .filter(([key]) => key.startsWith(folder))
          .map(([key, bytes]) => [key.slice(folder.length), bytes.length]),
      ),
    get: async (key) => files.get(key)!,
    put: readOnly,
    delete: readOnly,
    close: () => {},
  };
  await restoreBackup(bucket, directory, null);
  return directory;
}

async function fromBackup(files: Files, directory: string): Promise<BrokerOptions> {
  await restoreFolder(unpack(files, `${directory}-files`), directory, {}, () => {});
  return { storage: { directory } };
}

const fromDirectory = async (files: Files, directory: string): Promise<BrokerOptions> => ({
  storage: { directory: unpack(files, directory) },
});

const fromClone = async (files: Files, directory: string): Promise<BrokerOptions> => ({
  seed: unpack(files, directory),
});

const OPTIONS: Readonly<Record<string, (files: Files, directory: string) => Promise<BrokerOptions>>> = {
  cluster: async (files, directory) => ({ nodes: 3, storage: { directory: unpack(files, directory) } }),
  clone: fromClone,
  bucket: async (files, directory) => ({ storage: { directory: await restore(files, directory) } }),
  backup: async (files, directory) => ({ ...(await fromBackup(files, directory)), nodes: 3 }),
  restored: fromDirectory,
  'second-backup': fromBackup,
  rewound: fromDirectory,
  marked: fromDirectory,
  stated: fromDirectory,
  'stated-backup': fromBackup,
  guessed: fromDirectory,
  imported: fromDirectory,
  'inheriting-clone': fromClone,
};

const SINCE_0_2 = ['cluster', 'clone', 'bucket'];
const SINCE_0_3 = [...SINCE_0_2, 'backup', 'restored'];
const SINCE_0_4 = [...SINCE_0_3, 'second-backup', 'rewound'];

/** The kinds above that each release has. */
const KINDS: Readonly<Record<string, readonly string[]>> = {
  '0.2.0': SINCE_0_2,
  '0.3.0': SINCE_0_3,
  '0.4.0': SINCE_0_4,
  '0.5.0': SINCE_0_4,
  '0.6.0': SINCE_0_4,
  '0.7.0': [...SINCE_0_4, 'marked'],
  '0.8.0': [...SINCE_0_4, 'stated', 'stated-backup', 'guessed', 'imported'],
  '0.9.0': [...SINCE_0_4, 'inheriting-clone'],
};

async function topicLines({ bootstrapServers }: Broker): Promise<string[]> {
  const retry = { retries: 100, initialRetryTime: 50, maxRetryTime: 500 };
  const admin = new Kafka({
    brokers: bootstrapServers.split(','),
    logLevel: logLevel.NOTHING,
    retry,
  }).admin();
  const cluster = new Cluster({
    bootstrap: parseBootstrap(bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 60_000,
  });
  const lines: string[] = [];
  try {
    await admin.connect();
    for (const topic of (await admin.listTopics()).filter((name) => !name.startsWith('_')).sort()) {
      const resources = [{ type: ConfigResourceTypes.TOPIC, name: topic }];
      const configs = (
        await admin.describeConfigs({ resources, includeSynonyms: false })
      ).resources[0]!.configEntries.filter(
        ({ configSource }) => configSource === ConfigSource.TOPIC_CONFIG,
      ).map(({ configName, configValue }) => `${configName}=${configValue}`);
      lines.push(`topic ${topic} ${configs.sort().join(' ')}`);
      const { partitions } = (await admin.fetchTopicMetadata({ topics: [topic] })).topics[0]!;
      // After a rewind, the coordinator waits for the leaders, and KafkaJS's admin client does not retry that error.
      const [fetched] = await waitUntil('the committed offsets', () =>
        admin.fetchOffsets({ groupId: 'shipping', topics: [topic] }),
      );
      const committed = fetched!.partitions;
      const ranges = (await admin.fetchTopicOffsets(topic)).sort((a, b) => a.partition - b.partition);
      for (const { high, low, partition } of ranges) {
        const { replicas } = partitions.find(({ partitionId }) => partitionId === partition)!;
        const { offset } = committed.find((each) => each.partition === partition)!;
        lines.push(`  partition ${partition} on ${replicas} from ${low} to ${high}, committed ${offset}`);
        const range = { topic, partition, offset: Number(low), endOffset: Number(high) };
        const reader = new Reader(cluster, [range], { isolation: 'read_committed', waitMs: 100 });
        while (!reader.isAtEnd)
          for (const { key, offset, timestamp, value } of await reader.poll())
            lines.push(`    ${offset} time ${timestamp} ${key} ${value?.toString('hex')}`);
      }
    }
  } finally {
    await admin.disconnect();
    await cluster.close();
  }
  return lines;
}

async function schemaLines({ registryUrl }: Broker): Promise<string[]> {
  const get = async <T>(path: string): Promise<T> => (await fetch(`${registryUrl}${path}`)).json() as T;
  const fields = ['subject', 'version', 'id', 'guid', 'schemaType', 'schema', 'references', 'metadata'];
  const schemas = await get<Record<string, unknown>[]>('/schemas?deleted=true&subjectPrefix=:*:');
  const lines = schemas.map((schema) => `schema ${JSON.stringify(fields.map((name) => schema[name]))}`);
  for (const path of [
    '/subjects',
    '/config/avro-value?defaultToGlobal=true',
    '/mode/money?defaultToGlobal=true',
  ])
    lines.push(`${path} ${JSON.stringify(await get(path))}`);
  return lines;
}

async function servedText(options: BrokerOptions): Promise<string> {
  // These brokers run on the real clock, long after the offsets were committed.
  const config = { 'offsets.retention.minutes': 2 ** 31 - 1, 'journal.file.bytes': 1 << 20 };
  const broker = await Broker.start({ ...options, registry: true, config });
  try {
    return `${[...(await topicLines(broker)), ...(await schemaLines(broker))].join('\n')}\n`;
  } finally {
    await broker.stop();
  }
}

// Release 0.1.0 had neither clones nor backups in a bucket.
describe.each(earlierReleases().filter(({ version }) => version !== '0.1.0'))(
  'release $version',
  ({ goldenDirectory, version }) => {
    test.each(KINDS[version]!)('its %s is served completely', async (name) => {
      const path = join(goldenDirectory!, name);
      const text = await servedText(await OPTIONS[name]!(filesOf(path), join(scratch, version, name)));
      if (process.env.UPDATE === 'golden') writeFileSync(`${path}.txt`, text);
      expect(text).toBe(readFileSync(`${path}.txt`, 'utf8'));
    });
  },
);

test("version 1 of a cluster's backup is restored completely", async () => {
  const backup = unpack(
    filesOf(join(__dirname, 'testdata/cluster-backup-1/backup')),
    join(scratch, 'backup'),
  );
  const directory = join(scratch, 'restored');
  await restoreFolder(backup, directory, {}, () => {});
  expect(await servedText({ nodes: 3, storage: { directory } })).toBe(
    readFileSync(join(__dirname, 'testdata/release-0.2.0/cluster.txt'), 'utf8'),
  );
});

test.each([
  ['release-0.9.0/backup', 5],
  ['release-0.8.0/backup', 5],
  ['release-0.7.0/backup', 5],
  ['release-0.6.0/backup', 5],
  ['release-0.5.0/backup', 5],
  ['release-0.4.0/backup', 5],
  ['release-0.3.0/backup', 5],
  ['release-0.2.0/crashed', 6],
])('no member in %s survives its restore', async (name, groupCount) => {
  const directory = join(scratch, `${name}-restored`);
  const backup = unpack(filesOf(join(__dirname, 'testdata', name)), join(scratch, name));
  const { layout } = await restoreFolder(backup, directory, {}, () => {});
  // Some of the directories have ACLs.
  const config = { 'authorizer.class.name': 'none' };
  const broker = await Broker.start({ nodes: layout?.nodeIds.length, storage: { directory }, config });
  const cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 60_000,
  });
  try {
    const groups = await waitUntil('all groups', async () => {
      const listed = await listGroups(cluster);
      return listed.length === groupCount ? listed : null;
    });
    expect(groups.filter(({ state }) => state !== 'Empty')).toEqual([]);
  } finally {
    await cluster.close();
    await broker.stop();
  }
});

test('a restored backup of 0.8.0 keeps its stated retention', async () => {
  const files = filesOf(join(__dirname, 'testdata/release-0.8.0/stated-backup'));
  const broker = await Broker.start(await fromBackup(files, join(scratch, 'stated-restored')));
  const admin = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING }).admin();
  try {
    const resources = [{ type: ConfigResourceTypes.TOPIC, name: 'history', configNames: ['retention.ms'] }];
    const described = await admin.describeConfigs({ resources, includeSynonyms: false });
    expect(described.resources[0]!.configEntries).toMatchObject([{ configValue: '3153600000000' }]);
  } finally {
    await admin.disconnect();
    await broker.stop();
  }
});
