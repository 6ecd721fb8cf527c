// Exports of stores in states that a stopped broker may leave, and an import never does.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeGroupRecord, encodeGroupRecord } from '../../../../../protocol';
import {
  baseOffsetOf,
  buildBatch,
  leaderEpochOf,
  maxTimestampOf,
  nextOffsetOf,
  recordsOf,
  setLeaderEpoch,
} from '../../../../../protocol/batch';
import { type OpenedDirectory, offlineHost } from '../../../../../src/data-dir/directory';
import { promised, withStore } from '../../../../../src/data-dir/offline-store';
import { encodeMetadataRecord } from '../../../../../src/metadata/records';
import { METADATA_TOPIC_ID } from '../../../../../src/metadata/topic-names';
import { checkedBatches } from '../../../../../src/migration/common/batches';
import { exportKafka } from '../../../../../src/migration/kafka-dir/export/export';
import { StoredCluster } from '../../../../../src/migration/kafka-dir/export/stored-cluster';
import { importKafka } from '../../../../../src/migration/kafka-dir/import/import';
import { KraftMetadata } from '../../../../../src/migration/kafka-dir/kraft-metadata';
import { readLogDirectory } from '../../../../../src/migration/kafka-dir/log-directory';
import { segmentName } from '../../../../../src/migration/kafka-dir/segments';
import { encodeLogStart } from '../../../../../src/partition/log/log-start';
import { clockEpoch, RECOVERY_TERM_GAP } from '../../../../../src/partition/raft/recovered';
import { EntryKind, type LogEntry, type LogStore } from '../../../../../storage';
import { unixTest } from '../../../../support/platform';
import { logText } from '../../common/source';
import { setFreeSpace, watchOpenFiles, watchSyncs } from '../support/file-system';
import {
  batch,
  checkpoint,
  committed,
  inTransaction,
  recordBatch,
  topicIdOf,
  transactionState,
} from '../support/kafka-files';
import { create, warn, warnings } from '../support/work';

/** Batches, and the offsets of deletions of records that are not applied yet. */
type Log = readonly (Buffer | number)[];

const reporter = { warn, progress() {} };
const incarnation = topicIdOf('node');

async function writeLog(store: LogStore, topicId: string, log: Log, startOffset: number): Promise<void> {
  let nextOffset = 0;
  let term = 1;
  const entries = log.map((item, at): LogEntry => {
    if (typeof item !== 'number') term = Math.max(term, leaderEpochOf(item, 0));
    const position = { index: at + 1, term };
    if (typeof item === 'number')
      return {
        ...position,
        kind: EntryKind.logStart,
        baseOffset: nextOffset,
        nextOffset,
        maxTimestamp: -1,
        bytes: encodeLogStart(item),
      };
    setLeaderEpoch(item, 0, term);
    nextOffset = nextOffsetOf(item, 0);
    return {
      ...position,
      kind: EntryKind.batch,
      baseOffset: baseOffsetOf(item, 0),
      nextOffset,
      maxTimestamp: maxTimestampOf(item, 0),
      bytes: item,
    };
  });
  const rebuild = store
    .create(
      { topicId, partition: 0 },
      { segmentSizeBytesMax: 1 << 30, segmentAgeMsMax: Number.MAX_SAFE_INTEGER },
    )
    .rebuild({ index: 1, offset: 0, previousTerm: 0 });
  await promised((done) => rebuild.add(entries, done));
  const epochs = entries
    .filter((entry, at) => entry.term !== entries[at - 1]?.term)
    .map((entry) => ({ epoch: entry.term, startOffset: entry.baseOffset, startIndex: entry.index }));
  const edge = {
    index: log.length,
    term,
    nextOffset,
    startOffset,
    epochs,
    state: Buffer.alloc(1),
    stateIndex: log.length,
    compactedIndex: 0,
  };
  store.log({ topicId, partition: 0 })!.saveHardState({ term, votedFor: -1, votedForIncarnation: '' });
  store.flush();
  await promised((done) => rebuild.finish(edge, done));
}

/** The directory of node 1, with one partition of each topic. */
async function stored(
  topics: Record<string, Log>,
  { clusterId = 'c', replicas = [1], startOffset = 0 } = {},
): Promise<string> {
  const directory = create();
  const records = Object.keys(topics).flatMap((name) => [
    encodeMetadataRecord({ kind: 'topic', name, topicId: topicIdOf(name) }),
    encodeMetadataRecord({
      kind: 'partition',
      topicId: topicIdOf(name),
      index: 0,
      replicas,
      directories: [incarnation],
      epochFloor: 1,
    }),
  ]);
  await withStore(offlineHost(directory), { clusterId, nodeId: 1, incarnation }, async (store) => {
    await writeLog(
      store,
      METADATA_TOPIC_ID,
      records.map((record, offset) => recordBatch(offset, [record])),
      0,
    );
    for (const [name, log] of Object.entries(topics))
      await writeLog(store, topicIdOf(name), log, startOffset);
  });
  return directory;
}

const exported = async (directory: string, to = create()): Promise<string> =>
  (await exportKafka({ directories: [directory], to }, reporter)).directory;
const read = (...path: string[]): Buffer => readFileSync(join(...path));

test('decided transactions are committed with their offsets, and open ones are aborted', async () => {
  const to = await exported(
    await stored({
      txn: [
        batch([0], inTransaction(3)),
        batch([1], inTransaction(4)),
        batch([2], { ...inTransaction(5), isTransactional: false }),
      ],
      __transaction_state: [
        recordBatch(0, [transactionState('open', 3, 1), transactionState('decided', 4, 2)]),
      ],
      __consumer_offsets: [
        recordBatch(0, [committed('open', 'txn', 1)], inTransaction(3)),
        recordBatch(1, [committed('decided', 'txn', 2)], inTransaction(4)),
      ],
    }),
  );
  expect(readdirSync(join(to, 'txn-0'))).toEqual([segmentName(0), 'partition.metadata']);
  expect(logText(checkedBatches(read(to, 'txn-0', segmentName(0))))).toMatch(/ 3:ABORT\/3 4:COMMIT\/4$/);
  const records = [...recordsOf(read(to, '__consumer_offsets-0', segmentName(0)), 0)];
  expect(records.map(({ key, value }) => decodeGroupRecord(key!, value))).toMatchObject([
    { name: 'GroupMetadata', key: { group: 'decided' }, value: { protocolType: 'consumer', members: [] } },
    { name: 'OffsetCommit', key: { group: 'decided', topic: 'txn' }, value: { offset: 2, metadata: 'note' } },
  ]);
  expect(warnings).toEqual(['Aborted 1 open transaction in the export']);
});

describe('with leader epochs ahead of the clock', () => {
  const jumped = { leaderEpoch: clockEpoch(Date.now()) + RECOVERY_TERM_GAP };
  const offsetsIn = (to: string): string[] => String(read(to, 'group-offsets.csv')).trim().split('\n');
  const t = () => [batch([0, 1]), batch([2, 3, 4], jumped)];

  test('an export limits the offsets that are older than the jump', async () => {
    const withEpoch = encodeGroupRecord(
      'OffsetCommit',
      { group: 'with-epoch', topic: 't', partition: 0 },
      { offset: 4, metadata: '', commitTimestamp: Date.now(), ...jumped },
      3,
    );
    const commits = [
      recordBatch(0, [committed('lost', 't', 4), committed('behind', 't', 1), withEpoch]),
      recordBatch(3, [committed('later', 't', 9)], jumped),
    ];
    const to = await exported(await stored({ t: t(), __consumer_offsets: commits }));
    expect(offsetsIn(to)).toEqual(['behind,t,0,1', 'later,t,0,9', 'lost,t,0,2', 'with-epoch,t,0,4']);
    const records = [...recordsOf(read(to, '__consumer_offsets-0', segmentName(0)), 0)];
    expect(decodeGroupRecord(records[4]!.key!, records[4]!.value)).toMatchObject({
      key: { group: 'lost' },
      value: { offset: 2 },
    });
  });

  test('an imported offset does not count as older than the jump', async () => {
    const commits = [recordBatch(0, [committed('g', 't', 4)], jumped)];
    const to = await exported(await stored({ t: t(), __consumer_offsets: commits }));
    const dataDirectory = create();
    await importKafka({ directories: [to], dataDirectory }, reporter);
    expect(offsetsIn(await exported(dataDirectory))).toEqual(['g,t,0,4']);
  });
});

test('deleted batches are left out, and the highest pending deletion sets the start offset', async () => {
  const to = await exported(
    await stored({ t: [batch([0]), batch([1]), batch([2]), batch([3]), 3, 2] }, { startOffset: 1 }),
  );
  expect(logText(checkedBatches(read(to, 't-0', segmentName(1))))).toBe('1:1 2:2 3:3');
  expect(String(read(to, 'log-start-offset-checkpoint'))).toBe(checkpoint('t 0 3'));
});

test('a large segment stays one, and its newest record decides about retention', async () => {
  const t = [1, 1, Date.now(), 1].map((timestamp, baseOffset) =>
    buildBatch({ baseOffset, records: [{ timestamp, key: null, value: Buffer.alloc(1 << 20) }] }),
  );
  const to = await exported(await stored({ t }));
  expect([readdirSync(join(to, 't-0')), warnings]).toEqual([[segmentName(0), 'partition.metadata'], []]);
});

test('an export has the chosen node id, any cluster id, and a producer id above all that a broker can issue', async () => {
  const clusterId = 'a\\b €';
  const t = [2 ** 52 - 1, 2 ** 52, 3].map((producerId, offset) =>
    batch([offset], { producerId, producerEpoch: 0, baseSequence: 0 }),
  );
  const to = create();
  await exportKafka({ directories: [await stored({ t }, { clusterId })], to, nodeId: 0 }, reporter);
  const result = await readLogDirectory(to);
  expect(result).toMatchObject({ clusterId, nodeId: 0 });
  expect((await KraftMetadata.read(result.metadata!, warn)).nextProducerId).toBe(2 ** 52);
});

test('the log of a partition that has moved to another node is not exported', async () => {
  await expect(exported(await stored({ t: [batch([0])] }, { replicas: [2] }))).rejects.toThrow(
    'no replica of t-0',
  );
});

describe('the target directory', () => {
  let source: string;
  beforeAll(async () => {
    source = await stored({ t: [batch([0])] });
  });

  unixTest('is synced before it gets its identity, and after it loses its mark', async () => {
    const to = create();
    const syncs = watchSyncs(to);
    await exported(source, to);
    expect(syncs.map((names) => names.filter((name) => /meta|unfinished/.test(name)))).toEqual([
      ['__cluster_metadata-0', 'export.unfinished'],
      ['__cluster_metadata-0', 'meta.properties'],
    ]);
  });

  test('must have enough space', async () => {
    setFreeSpace(69);
    await expect(exported(source)).rejects.toThrow('the copy needs');
  });

  test('is empty, and no file is open, after a failure in a partition', async () => {
    const to = create();
    const openFiles = watchOpenFiles();
    const progress = (doneSizeBytes: number): void => {
      if (doneSizeBytes > 0) throw new Error('failed');
    };
    await expect(exportKafka({ directories: [source], to }, { warn, progress })).rejects.toThrow('failed');
    expect([readdirSync(to), openFiles()]).toEqual([[], []]);
  });
});

describe('StoredCluster', () => {
  const opened = (log: object, inspection: object = {}) => {
    const logs = [{ key: { topicId: 't', partition: 0 }, hardState: { votedForIncarnation: '' }, ...log }];
    return {
      directory: 'data',
      inspection: { identity: {}, isWhole: true, logs, ...inspection },
    } as unknown as OpenedDirectory;
  };

  test.each([{ identity: null }, { isWhole: false }])('refuses a directory with %j', (inspection) => {
    expect(() => new StoredCluster([opened({}, inspection)])).toThrow('data is damaged');
  });

  test.each([
    [
      { lastTerm: 3, lastIndex: 1 },
      { lastTerm: 2, lastIndex: 9 },
    ],
    [
      { lastTerm: 2, lastIndex: 9 },
      { lastTerm: 2, lastIndex: 8 },
    ],
  ])('prefers %j to %j', (newer, older) => {
    for (const logs of [
      [newer, older],
      [older, newer],
    ])
      expect(new StoredCluster(logs.map((log) => opened(log))).replicasOf('t', 0)).toMatchObject([
        { log: newer },
        { log: older },
      ]);
  });

  test('ignores a stray log', () => {
    expect(
      new StoredCluster([opened({ hardState: { votedForIncarnation: 'stray:t' } })]).replicasOf('t', 0),
    ).toEqual([]);
  });

  test('does not read a log in quarantine', async () => {
    const [replica] = new StoredCluster([
      opened({ quarantine: { offset: 4, reason: 'checksum' } }),
    ]).replicasOf('t', 0);
    await expect(replica!.chunks().next()).rejects.toThrow(
      'the log in data is damaged at offset 4: checksum',
    );
  });

  test('needs a metadata log', async () => {
    await expect(new StoredCluster([opened({})]).metadata()).rejects.toThrow(
      'the metadata log: none of the directories has it',
    );
  });
});
