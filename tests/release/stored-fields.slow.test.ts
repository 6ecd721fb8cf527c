/**
 * The stored state that releases 0.4.0 to 0.6.0 added, which no listing shows: their golden directories hold it, and it
 * still has its effect.
 *
 * @jest-environment ./tests/support/jest/broker-environment.cjs
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decodeGroupRecord } from '../../protocol';
import { recordsOf } from '../../protocol/batch';
import { describeFeatures } from '../../src/client/admin/features';
import { electPreferredLeaders, reassign } from '../../src/client/admin/membership';
import { Reader } from '../../src/client/consume/reader';
import { walked, withDirectory } from '../../src/data-dir/directory';
import { NO_IDENTITY, promised, withStore } from '../../src/data-dir/offline-store';
import { readSurvivor } from '../../src/data-dir/recovery-survey';
import { knownFloors } from '../../src/data-dir/rewind';
import { isCordoned } from '../../src/metadata/cordoned';
import { restoreFolder } from '../../src/migration/backup/folders';
import { decodeLogStart, deletionRuleOf } from '../../src/partition/log/log-start';
import { EntryKind, type Inspection, inspectDirectory, nodeDisk, readScanPosition } from '../../storage';
import { clusterAt, persist } from '../chaos/clients';
import { filesOf, unpack } from '../src/broker/golden-files';
import { startBrokerProcess } from '../support/broker-process';
import { Fleet } from '../support/fleet';
import { freePorts } from '../support/ports';
import { waitUntil } from '../support/wait';
import { watchBrokers } from '../support/watch-brokers';

watchBrokers();
const scratch = mkdtempSync(join(tmpdir(), 'pyralog-release-'));
afterAll(() => rmSync(scratch, { recursive: true }));

const unpacked = (name: string, version = '0.4.0'): string =>
  unpack(
    filesOf(join(__dirname, `../src/broker/testdata/release-${version}`, name)),
    mkdtempSync(join(scratch, name)),
  );

const inspect = (directory: string): Promise<Inspection> =>
  promised((done) =>
    inspectDirectory(
      nodeDisk(directory, () => 0),
      done,
    ),
  );

describe('fencedLeaderEpoch', () => {
  const fencedLeaderEpoch = 2;

  test.each([
    ['restored', 'states/.id-floors.json'],
    ['rewound', 'states/rewound.json'],
  ])('is read from %s/%s', (name, file) => {
    const directory = unpacked(name);
    const stored = JSON.parse(readFileSync(join(directory, file), 'utf8'));
    expect(stored).toMatchObject({ fencedLeaderEpoch, groupEpoch: 0 });
    expect(knownFloors(directory)).toMatchObject({ fencedLeaderEpoch });
  });

  test('is restored from the floors of a cluster backup', async () => {
    const [backup, directory] = [unpacked('second-backup'), join(scratch, 'target')];
    const { floors } = JSON.parse(readFileSync(join(backup, 'pyralog-backup.json'), 'utf8'));
    expect(floors).toMatchObject({ fencedLeaderEpoch, groupEpoch: 0 });
    await restoreFolder(backup, directory, {}, () => {});
    expect(knownFloors(directory)).toMatchObject({ fencedLeaderEpoch });
  });
});

test('a formatted directory founds its cluster alone, with its feature levels', async () => {
  const directory = unpacked('formatted');
  expect(
    readFileSync(join(directory, 'meta.properties'), 'utf8')
      .match(/^initial\..*/gm)
      ?.sort(),
  ).toEqual([
    'initial.controllers=standalone',
    'initial.feature.levels=transaction.version=1,share.version=1',
  ]);
  // Without initial.controllers, the node would wait for the other two.
  const [address, ...controllers] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const settings = [
    'node.id=1',
    `listeners=PLAINTEXT://${address},CONTROLLER://${controllers[0]}`,
    'controller.listener.names=CONTROLLER',
    `controller.quorum.bootstrap.servers=${controllers}`,
    'journal.file.bytes=1048576',
  ];
  const broker = await startBrokerProcess({
    args: [
      '--data-dir',
      directory,
      '--admin-port',
      '-1',
      ...settings.flatMap((each) => ['--override', each]),
    ],
  });
  const cluster = clusterAt(broker.address);
  try {
    const { features } = await persist(async () => describeFeatures(await cluster.any()));
    expect(Object.fromEntries(features.map(({ level, name }) => [name, level]))).toMatchObject({
      'transaction.version': 1,
      'share.version': 1,
    });
  } finally {
    await cluster.close();
    await broker.kill();
  }
});

test('the registration of a broker says that it is cordoned', async () => {
  const directory = join(unpacked('dropped'), '1');
  const { image } = (await readSurvivor({ directory, inspection: await inspect(directory) }))!;
  expect(image.brokers.get(3)!.isCordonedInFile).toBe(true);
  expect([1, 2, 3].filter((nodeId) => isCordoned(image, nodeId))).toEqual([3]);
});

test('a replica that has dropped its log gets a copy, and serves all rows as the leader', async () => {
  const overrides = { 'journal.file.bytes': '1048576' };
  const fleet = await Fleet.create({ size: 3, folder: unpacked('dropped'), overrides, isDirect: true });
  const { logs } = await inspect(fleet.directory(3));
  expect(logs.filter(({ isDropped }) => isDropped).map(({ sizeBytes }) => sizeBytes)).toEqual([0]);
  const cluster = clusterAt(fleet.addresses);
  try {
    await fleet.start(fleet.nodeIds);
    await waitUntil('broker 3 to lead', async () => {
      await reassign(cluster, 'table', 0, [3, 1, 2]);
      await electPreferredLeaders(cluster);
      return (await cluster.describe(['table'])).topics[0]!.partitions[0]!.leaderId === 3;
    });
    const range = { topic: 'table', partition: 0, offset: 160, endOffset: 240 };
    const reader = new Reader(cluster, [range], { isolation: 'read_committed', waitMs: 100 });
    const rows: string[] = [];
    while (!reader.isAtEnd)
      for (const { key, value } of await persist(() => reader.poll()))
        rows.push(`${key}=${String(value).replace(/\.+$/, (dots) => ` and ${dots.length} dots`)}`);
    expect(rows.filter((row) => !row.endsWith('draft'))).toEqual(
      Array.from({ length: 40 }, (_, row) => `row-${row}=new and 99997 dots`),
    );
  } finally {
    await cluster.close();
    await fleet.end();
  }
});

describe('release 0.5.0', () => {
  test('the position of the scan is read', async () => {
    const disk = nodeDisk(join(unpacked('copied', '0.5.0'), '1'), () => 0);
    expect(await new Promise((done) => readScanPosition(disk, done))).toEqual({
      topicId: expect.any(String),
      partition: 0,
      fromIndex: expect.any(Number),
      endIndex: expect.any(Number),
    });
  });

  test('a cluster backup has the epochs of its coordinators', () => {
    const manifest = JSON.parse(
      readFileSync(join(unpacked('backup', '0.5.0'), 'pyralog-backup.json'), 'utf8'),
    );
    expect(Object.keys(manifest.coordinatorEpochs)).not.toEqual([]);
  });

  test("a checked copy that awaits the leader's state serves the committed rows as the leader", async () => {
    const overrides = { 'journal.file.bytes': '1048576' };
    const folder = unpacked('copied', '0.5.0');
    const fleet = await Fleet.create({ size: 3, folder, overrides, isDirect: true });
    const awaiting: unknown[] = [];
    const disk = nodeDisk(join(unpacked('copied', '0.5.0'), '3'), () => 0);
    await withStore(
      { disk, monotonic: { nowMs: () => 0, after: () => ({ cancel() {} }) } },
      NO_IDENTITY,
      async (store) => {
        for (const { savedState } of store.logs())
          if (savedState?.awaited) awaiting.push(savedState.isChecked);
      },
    );
    expect(awaiting).toEqual([true]);
    const cluster = clusterAt(fleet.addresses);
    try {
      await fleet.start(fleet.nodeIds);
      await waitUntil('broker 3 to lead', async () => {
        await reassign(cluster, 'ledger', 0, [3, 1, 2]);
        await electPreferredLeaders(cluster);
        return (await cluster.describe(['ledger'])).topics[0]!.partitions[0]!.leaderId === 3;
      });
      const range = { topic: 'ledger', partition: 0, offset: 80, endOffset: 119 };
      const reader = new Reader(cluster, [range], { isolation: 'read_committed', waitMs: 100 });
      const keys: string[] = [];
      while (!reader.isAtEnd)
        for (const { key } of await persist(() => reader.poll())) keys.push(String(key));
      expect(keys).toEqual(Array.from({ length: 10 }, (_, at) => `new-${2 * at}`));
    } finally {
      await cluster.close();
      await fleet.end();
    }
  });
});

describe('release 0.6.0', () => {
  const idOf = (topic: string): Promise<string> =>
    withDirectory(
      unpacked('capped', '0.6.0'),
      async ({ names }) => [...names].find(([, name]) => name === topic)![0],
    );

  const entriesOf = (topic: string, kind: EntryKind): Promise<Buffer[]> =>
    withDirectory(unpacked('capped', '0.6.0'), async ({ inspection, names }) => {
      const entries: Buffer[] = [];
      for (const log of inspection.logs.filter(({ key }) => names.get(key.topicId) === topic))
        for await (const items of walked(inspection, log))
          for (const item of items)
            if (item.kind !== 'damage' && item.entry.kind === kind)
              entries.push(Buffer.from(item.entry.bytes));
      return entries;
    });

  test.each([
    ['archive', 'cap', 2],
    ['trimmed', 'request', 1],
  ])('the rule that moved the start of %s is read', async (topic, rule, startOffset) => {
    const entries = await entriesOf(topic, EntryKind.logStart);
    expect(entries.map((bytes) => [deletionRuleOf(bytes), decodeLogStart(bytes)])).toEqual([
      [rule, startOffset],
    ]);
  });

  test('the topic id of an offset with a retention time is read', async () => {
    const batches = await entriesOf('__consumer_offsets', EntryKind.batch);
    const records = batches.flatMap((bytes) => [...recordsOf(bytes, 0)]);
    expect(records.map(({ key, value }) => decodeGroupRecord(key!, value))).toMatchObject([
      { key: { group: 'expiring', topic: 'trimmed' }, value: { offset: 2, topicId: await idOf('trimmed') } },
    ]);
    // Later versions have a field for the id.
    expect(records[0]!.value!.readInt16BE(0)).toBe(1);
  });
});
