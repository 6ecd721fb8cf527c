// Imports, and exports of their results, observed through the files and without a broker.
import {
  chmodSync,
  existsSync,
  fstatSync,
  readdirSync,
  readFileSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { encodeMetadataRecord } from '../../../../protocol';
import {
  IMPORT_FOLDER,
  IMPORT_STAGING,
  importedStore,
  ZOOKEEPER_IMPORT,
} from '../../../../src/data-dir/location';
import { checkedBatches } from '../../../../src/migration/common/batches';
import { exportKafka, importKafka } from '../../../../src/migration/kafka-dir/bundle/kafka-dir';
import { maybeResumeCommit } from '../../../../src/migration/kafka-dir/import/staging';
import { KraftMetadata } from '../../../../src/migration/kafka-dir/kraft-metadata';
import { readLogDirectory } from '../../../../src/migration/kafka-dir/log-directory';
import { isWindows } from '../../../support/platform';
import { logText } from '../common/source';
import {
  acl,
  batch,
  checkpoint,
  committed,
  type Files,
  kraftNode,
  partition,
  recordBatch,
  sampleBroker,
  topicIdOf,
  topicRecords,
  zooKeeperNode,
} from './support/kafka-files';
import { create, warn, warnings } from './support/work';

let progress: number[][] = [];
const reporter = { warn, progress: (...sizes: number[]) => void progress.push(sizes) };
const setting = (resourceType: number, resourceName: string, name: string, value: string): Buffer =>
  encodeMetadataRecord('ConfigRecord', { resourceType, resourceName, name, value });
const node = (nodeId = 1, replicas = [nodeId]): Files => ({
  ...kraftNode(topicRecords('t', {}, replicas), nodeId),
  ...partition('t', 0, { 0: [batch([0])] }),
});
const offsets = (...records: Parameters<typeof recordBatch>[1]): Files =>
  partition('__consumer_offsets', 0, { 0: [recordBatch(0, records)] });

function expectWarnings(...patterns: RegExp[]): void {
  expect(warnings.splice(0).sort()).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
}

async function imported(files: Files): Promise<string> {
  const directory = create(files);
  await importKafka({ directories: [directory] }, reporter);
  return directory;
}

async function exported(...directories: string[]) {
  progress = [];
  const result = await exportKafka({ directories, to: join(create(), 'new', 'parent', 'kafka') }, reporter);
  const { clusterId, metadata, partitions } = await readLogDirectory(result.directory);
  const csv = readFileSync(join(result.directory, 'group-offsets.csv'), 'utf8');
  return { ...result, clusterId, csv, partitions, metadata: await KraftMetadata.read(metadata!, warn) };
}

test('a broker keeps its records, offsets and settings, and both directions report what they change', async () => {
  const source = create(
    sampleBroker([
      setting(4, '', 'log.retention.ms', '999999999'),
      setting(4, '1', 'message.max.bytes', '9999'),
      setting(2, 'txn', 'write.caching', 'true'),
    ]),
  );
  chmodSync(source, 0o750);
  const dataDirectory = join(create(), 'new', 'parent', 'data');
  progress = [];
  const { nodes, summary } = await importKafka({ directories: [source], dataDirectory, nodeId: 4 }, reporter);
  const COUNTS =
    /ported 4 topics with 4 partitions \(\d\.\d kB\), 1 group, 1 ACL, 1 SCRAM credential, 1 quota\.$/;
  expect([nodes, summary]).toMatchObject([
    [{ nodeId: 4, directory: dataDirectory }],
    expect.stringMatching(COUNTS),
  ]);
  const total = Object.entries(sampleBroker()).reduce(
    (sum, [name, { length }]) => sum + (/^(?!__cluster).*\.log$/.test(name) ? length : 0),
    0,
  );
  expect([progress[0], progress.at(-1), existsSync(join(dataDirectory, ZOOKEEPER_IMPORT))]).toEqual([
    [0, total],
    [total, total],
    false,
  ]);
  expectWarnings(
    /^Aborted 2 transactions/,
    /of empty-0, which ends at 40/,
    /of compacted-0, which ends at 30/,
    /^Kafka had 1 ACL,/,
    /confluent.tier.enable/,
  );

  const result = await exported(dataDirectory);
  expect(result).toMatchObject({
    nodeId: 4,
    summary: expect.stringMatching(COUNTS),
    csv: 'g,compacted,0,30\ng,empty,0,40\ng,plain,0,11\ng,txn,0,5\n',
    metadata: { nextProducerId: 5_000 },
  });
  expectWarnings(/: message.max.bytes, write.caching$/);
  expect([progress[0]![0], progress.at(-1)![0]! / progress.at(-1)![1]!]).toEqual([0, expect.closeTo(1, 0)]);
  if (!isWindows)
    expect([dataDirectory, result.directory].map((path) => statSync(path).mode & 0o707)).toEqual([
      0o700, 0o700,
    ]);
  const logs = result.partitions
    .slice(1)
    .map(({ segments, startOffset }) =>
      [
        startOffset,
        ...segments.map(
          ({ baseOffset, path }) => `${baseOffset}[${logText(checkedBatches(readFileSync(path)))}]`,
        ),
      ].join(' '),
    );
  expect(logs.slice(1)).toEqual([
    '40 40[]',
    '10 9[9:_1011] 12[12:12]',
    '0 0[0:0/1 1:1/2 2:COMMIT/1 3:ABORT/2 4:4/3 5:5/4 6:6/5 7:7 8:ABORT/3 9:COMMIT/4 10:ABORT/5]',
  ]);
  const { configs, security, topics } = result.metadata;
  expect(
    [...topics.values()].map(({ name, partitions }) => `${name} ${partitions.get(0)!.leaderEpoch}`).sort(),
  ).toEqual(['__consumer_offsets 9', 'compacted 9', 'empty 9', 'plain 9', 'txn 9']);
  expect(
    [...configs.values()]
      .filter(({ name }) => !name.startsWith('__'))
      .map(({ name, values }) => `${name} ${[...values]}`)
      .sort(),
  ).toEqual([' log.retention.ms,999999999', 'compacted cleanup.policy,compact', 'plain retention.ms,-1']);
  expect([
    security.size,
    readFileSync(join(result.directory, 'log-start-offset-checkpoint'), 'utf8'),
  ]).toEqual([3, checkpoint('empty 0 40', 'plain 0 10')]);
  expect(readdirSync(result.directory).filter((name) => /lock|unfinished/.test(name))).toEqual([]);
});

test('with ZooKeeper, producer ids get a margin, and gaps and lost records are reported', async () => {
  const directory = await imported({
    'meta.properties': 'broker.id=1',
    'replication-offset-checkpoint': checkpoint('t 0 4', 'u 0 1'),
    ...partition('t', 0, {
      0: [batch([0], { producerId: 7, producerEpoch: 0, baseSequence: 0 }), batch([2])],
    }),
    ...partition('u', 0, { 0: [batch([0])] }),
    ...offsets(committed('a,"b"', 't', 3), committed('g', 'z', 1), committed('g', 'y', 1), {
      key: Buffer.from([0x7f, 0]),
      value: Buffer.alloc(2),
    }),
  });
  expectWarnings(
    /t-0 ends at offset 3, .* up to 4/,
    /t-0 lacks 1 offset/,
    /^Skipping 1 record of unknown/,
    /group offsets of y, z\./,
    /in ZooKeeper/,
  );
  expect(existsSync(join(importedStore(directory), ZOOKEEPER_IMPORT))).toBe(true);
  expect(await exported(directory)).toMatchObject({
    clusterId: expect.stringMatching(/^[\w-]{22}$/),
    csv: '"a,""b""",t,0,3\n',
    metadata: { nextProducerId: 1_000_008 },
  });
  expectWarnings();
});

test('an export needs a replica of every partition, and warns without a majority', async () => {
  const records = [...topicRecords('t', {}, [2, 3]), ...topicRecords('u', {}, [3])];
  const [two, three] = [
    create(node(), kraftNode(records, 2)),
    create(node(), kraftNode(records, 3), partition('u', 0, { 5: [] })),
  ];
  expect((await importKafka({ directories: [two, three] }, reporter)).summary).toBe(
    'Imported 2 topics with 2 partitions (70 B).',
  );
  expect([(await exported(two, three, two)).nodeId, warnings]).toEqual([1, []]);
  await exported(three);
  expectWarnings(/no majority of t-0, so/);
  await expect(exported(two)).rejects.toThrow('there is no replica of u-0');
  await expect(exported(two, await imported({ 'meta.properties': 'broker.id=1' }))).rejects.toThrow(
    'belongs to cluster',
  );
  await expect(importKafka({ directories: [two], dataDirectory: create() }, reporter)).rejects.toThrow(
    'is already imported',
  );
});

test('an export straight after an import has the empty partitions, if all their nodes are named', async () => {
  const names = ['t', '__consumer_offsets', '__transaction_state'];
  const directories = [1, 2].map((nodeId) =>
    create(
      kraftNode(
        names.flatMap((name) => topicRecords(name, {}, [1, 2])),
        nodeId,
      ),
      ...names.map((name) => partition(name, 0, { 0: [] })),
    ),
  );
  await importKafka({ directories }, reporter);
  const { directory, metadata } = await exported(...directories);
  expect(metadata.topics.get(topicIdOf('t'))!.partitions.get(0)!.leaderEpoch).toBeGreaterThan(8);
  const { summary } = await importKafka({ directories: [directory] }, reporter);
  expect([summary, warnings]).toEqual(['Imported 1 topic with 1 partition (0 B).', []]);
  await expect(exported(directories[0]!)).rejects.toThrow('there is no replica of');
});

test('producer ids that a client has chosen itself pass through imports and exports', async () => {
  const batches = [2 ** 52, 2 ** 52 + 8081, 2 ** 53 - 1].map((producerId, offset) =>
    batch([offset], { producerId, producerEpoch: 0, baseSequence: 0 }),
  );
  const { directory } = await exported(await imported({ ...node(), ...partition('t', 0, { 0: batches }) }));
  await importKafka({ directories: [directory] }, reporter);
  const { metadata, partitions } = await exported(directory);
  expect(partitions[0]!.segments[0]!.sizeBytes).toBe(Buffer.concat(batches).length);
  expect(metadata.nextProducerId).toBeLessThan(2 ** 52);
});

test('an export goes only into an empty directory outside of the data', async () => {
  const directory = await imported(node());
  const into = (to: string, from = directory) => exportKafka({ directories: [from], to }, reporter);
  await expect(into(join(directory, 'below'))).rejects.toThrow('the export cannot go there');
  await expect(into(create(), create(node()))).rejects.toThrow("It has Kafka's data");
  await expect(into(join(create({ file: '' }), 'file'))).rejects.toThrow('is a file');
  for (const files of [{ own: '' }, node()])
    await expect(into(create(files))).rejects.toThrow('is not empty');
  expect(readdirSync((await into(create({ 'lost+found/x': '' }))).directory)).toContain('lost+found');
});

test('an import goes only into an empty directory outside of the data, and names absent brokers', async () => {
  const source = create(node(1, [1, 2]));
  const into = (dataDirectory: string, from = source) =>
    importKafka({ directories: [from], dataDirectory }, reporter);
  await into(create({ 'lost+found/x': '' }));
  expectWarnings(/directories of broker 2 were not named/);
  await expect(into(join(source, 'below'))).rejects.toThrow('Kafka would not start');
  await expect(into(create(), join(source, 'missing'))).rejects.toThrow('does not exist');
  await expect(into(join(create({ file: '' }), 'file'))).rejects.toThrow('is a file');
  for (const name of ['own', 'identity']) {
    const target = create({ [name]: '' });
    await expect(into(target)).rejects.toThrow('is not empty');
    expect(readdirSync(target)).toEqual([name]);
  }
});

test.each<[RegExp, Files]>([
  [/impossible leader epoch 1073741824$/, { 't-0/leader-epoch-checkpoint': checkpoint(`${2 ** 30} 0`) }],
  [
    /producer id \d+ is above/,
    kraftNode([encodeMetadataRecord('ProducerIdsRecord', { brokerId: 1, nextProducerId: 2 ** 52 + 1 })]),
  ],
  [/already has Pyralog's data/, { identity: '' }],
])('an import fails with %s', async (message, files) => {
  await expect(imported({ ...node(), ...files })).rejects.toThrow(message);
});

test.each([
  ['same', true, true],
  ['other', true, false],
  ['same', false, false],
])(
  'a prepared store of the %s import, beside a committed one (%s), is committed: %s',
  async (id, isCommitted, expected) => {
    const prepared = (importId: string, suffix: string) =>
      create(zooKeeperNode(1), {
        [`${IMPORT_FOLDER}/import.json`]: JSON.stringify({ importId, ends: {} }),
        [`${importedStore('.')}${suffix}/identity`]: '',
      });
    const directories = [prepared('same', isCommitted ? '' : '.unfinished'), prepared(id, '.unfinished')];
    expect([await maybeResumeCommit(directories), existsSync(importedStore(directories[1]!))]).toEqual([
      expected,
      expected,
    ]);
  },
);

test('every file and directory of an export is synced, as are the directories that make an import visible', async () => {
  const handle = await open(__filename);
  const prototype: FileHandle = Object.getPrototypeOf(handle);
  await handle.close();
  const { sync } = prototype;
  const synced = new Set<string>();
  // A directory that has changed since its sync has another time.
  const versionOf = ({ ino, mtimeMs, size }: Stats): string => `${ino} ${mtimeMs} ${size}`;
  const spy = jest.spyOn(prototype, 'sync').mockImplementation(function (this: FileHandle) {
    synced.add(versionOf(fstatSync(this.fd)));
    return sync.call(this);
  });
  try {
    const source = await imported(sampleBroker());
    const { directory } = await exported(source);
    const below = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) =>
      join(directory, name),
    );
    const paths = [source, join(source, IMPORT_FOLDER, 'import.json'), dirname(directory), ...below];
    const syncable = paths.filter((path) => !isWindows || statSync(path).isFile());
    expect(syncable.filter((path) => !synced.has(versionOf(statSync(path))))).toEqual([]);
  } finally {
    spy.mockRestore();
  }
});

test('the leftovers of an interrupted run are replaced, unless the directory has been used', async () => {
  const exportTo = async (files: Files) =>
    exportKafka({ directories: [source], to: create({ 'export.unfinished': 'old-0' }, files) }, reporter);
  const importTo = (files: Files) =>
    importKafka(
      { directories: [create(node())], dataDirectory: create({ [`${IMPORT_STAGING}/x`]: '' }, files) },
      reporter,
    );
  const source = (await importTo({ 'logs/x/y': '', [ZOOKEEPER_IMPORT]: '' })).nodes[0]!.directory;
  expect(
    [IMPORT_STAGING, ZOOKEEPER_IMPORT, 'logs/x', 'x'].filter((name) => existsSync(join(source, name))),
  ).toEqual([]);
  expect(readdirSync((await exportTo({ 'old-0/partition.metadata': '' })).directory)).not.toContain('old-0');
  for (const files of [node(), { 'notes.txt': '' }])
    await expect(exportTo(files)).rejects.toThrow('is not empty');
  for (const name of ['identity', 'own'])
    await expect(importTo({ [name]: '' })).rejects.toThrow('is not empty');
});

test('an export keeps tokens, and warns of what Kafka cannot use', async () => {
  const rule = {
    id: topicIdOf('acl'),
    resourceType: 2,
    resourceName: 't',
    patternType: 3,
    principal: 'User:a',
    host: '10.0.0.0/8',
    operation: 3,
    permissionType: 3,
  };
  const token = {
    tokenId: 't',
    owner: 'User:a',
    requester: 'User:a',
    renewers: [],
    issueTimestamp: 1,
    maxTimestamp: 2,
    expirationTimestamp: 2,
  };
  const records = [
    ...topicRecords('__share_group_state'),
    acl(1),
    encodeMetadataRecord('AccessControlEntryRecord', rule),
    encodeMetadataRecord('DelegationTokenRecord', token),
  ];
  const { summary } = await exported(
    await imported({ ...kraftNode(records), ...partition('__share_group_state', 0, {}) }),
  );
  expect(summary).toBe('Exported 0 topics with 0 partitions (0 B), 0 groups, 2 ACLs, 1 delegation token.');
  expectWarnings(/^Kafka had 2 ACLs/, /address ranges/, /share groups are not exported/);
});

test('an export of a damaged log fails, and leaves nothing', async () => {
  const directory = await imported({
    ...node(),
    ...partition('t', 0, { 0: [recordBatch(0, [Buffer.from('needle')])] }),
  });
  for (const name of readdirSync(importedStore(directory), { recursive: true, encoding: 'utf8' })) {
    const path = join(importedStore(directory), name);
    if (name.endsWith('.data'))
      writeFileSync(path, readFileSync(path, 'latin1').replace('needle', 'damage'), 'latin1');
  }
  const to = create();
  await expect(exportKafka({ directories: [directory], to }, reporter)).rejects.toThrow(
    'is damaged at offset 0',
  );
  expect(readdirSync(to)).toEqual([]);
});
