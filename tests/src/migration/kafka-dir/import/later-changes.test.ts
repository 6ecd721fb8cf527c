// Kafka runs again on a directory that was imported.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeMetadataRecord as encode } from '../../../../../protocol';
import { IMPORT_FOLDER } from '../../../../../src/data-dir/location';
import {
  exportKafka,
  importKafka,
  outdatedImport,
} from '../../../../../src/migration/kafka-dir/bundle/kafka-dir';
import { changesSinceImport } from '../../../../../src/migration/kafka-dir/import/later-changes';
import { segmentName } from '../../../../../src/migration/kafka-dir/segments';
import { logOf } from '../../common/source';
import {
  acl,
  batch,
  CLUSTER_ID,
  checkpoint,
  committed,
  type Files,
  marker,
  partition,
  recordBatch,
  sampleBroker,
  topicIdOf,
  topicRecords,
  transactionState,
  writeFiles,
  zooKeeperNode,
} from '../support/kafka-files';
import { create, warn, warnings } from '../support/work';

const reporter = { warn, progress() {} };
const RECEIPT = `${IMPORT_FOLDER}/import.json`;
const WATERMARKS = 'replication-offset-checkpoint';

/** Each case has a title, the new files, the expected changes, and the deleted files. */
function afterImportOf(files: Files, cases: [string, Files, string[], RegExp?][]): void {
  let receipt: Files;
  beforeAll(async () => {
    const directory = create(files);
    await importKafka({ directories: [directory] }, reporter);
    receipt = { [RECEIPT]: readFileSync(join(directory, RECEIPT)) };
  });
  for (const [title, changed, expected, deleted] of cases) {
    test(`${title} is ${expected.length === 0 ? 'no change' : 'a change'}`, async () => {
      const kept = Object.fromEntries(Object.entries(files).filter(([path]) => !deleted?.test(path)));
      expect(await changesSinceImport(create(kept, receipt, changed))).toEqual(expected);
    });
  }
}

describe('with KRaft', () => {
  const metadata = (...records: Buffer[]): Files => sampleBroker(records);
  const setting = (resourceType: number, resourceName: string, value: string | null): Files =>
    metadata(encode('ConfigRecord', { resourceType, resourceName, name: 'retention.ms', value }));
  const commit = (record: Parameters<typeof recordBatch>[1][0]): Files =>
    partition('__consumer_offsets', 0, { 6: [marker(6, 4, true), recordBatch(7, [record])] });
  const [topicId, key] = [topicIdOf('plain'), Buffer.alloc(32, 2)];
  const replicas = { replicas: [1], isr: [1], removingReplicas: [], addingReplicas: [] };
  const user = { name: 'ada', mechanism: 1, salt: key, storedKey: key, serverKey: key, iterations: 5_000 };
  const quota = {
    entity: [{ entityType: 'user', entityName: 'ada' }],
    key: 'producer_byte_rate',
    value: 2,
    remove: false,
  };

  afterImportOf(sampleBroker(), [
    ['an untouched directory', {}, []],
    ['an election', metadata(encode('PartitionChangeRecord', { topicId, partitionId: 0, leader: 1 }, 0)), []],
    [
      'a new internal topic',
      {
        ...metadata(...topicRecords('__share_group_state', { a: '1' })),
        ...partition('__share_group_state', 0, { 0: [] }),
      },
      [],
    ],
    [
      'a new transactional id',
      partition('__transaction_state', 0, { 2: [recordBatch(2, [transactionState('new', 9, 0)])] }),
      [],
    ],
    ['a repeated commit', commit(committed('g', 'plain', 11)), []],
    ['a repeated setting', setting(2, 'plain', '-1'), []],
    ['a rolled segment', partition('plain', 0, { 13: [] }), []],
    ['compaction', partition('compacted', 0, { 0: [batch([22])], 30: [] }), [], /^compacted/],
    ['the removal of folders by the user', {}, [], /^plain|^__c/],
    ['the removal of segments by the user', {}, [], /\.log$/],
    ['a new record', partition('plain', 0, { 13: [batch([13])] }), ['written to plain-0']],
    ['a truncation', partition('plain', 0, { 12: [] }), ['deleted records of plain-0']],
    [
      'DeleteRecords',
      { 'log-start-offset-checkpoint': checkpoint('plain 0 11') },
      ['deleted records of plain-0'],
    ],
    [
      'another topic id',
      { 'plain-0/partition.metadata': `version: 0\ntopic_id: ${CLUSTER_ID}` },
      ['replaced plain-0'],
    ],
    [
      'a deleted topic',
      metadata(encode('RemoveTopicRecord', { topicId: topicIdOf('txn') })),
      ['changed topic txn'],
      /^txn/,
    ],
    ['a topic on another broker', metadata(...topicRecords('new', {}, [2])), ['changed topic new']],
    [
      'a new partition',
      metadata(encode('PartitionRecord', { topicId, partitionId: 1, ...replicas }, 0)),
      ['changed topic plain'],
    ],
    ['another setting', setting(2, 'plain', '5'), ['changed the settings of topic plain']],
    ['a deleted setting', setting(2, 'plain', null), ['changed the settings of topic plain']],
    ['a setting of brokers', setting(4, '', '5'), ['changed the settings of brokers, groups or clients']],
    ['a new ACL', metadata(acl(3)), ['changed the ACLs']],
    [
      'a revoked ACL',
      metadata(encode('RemoveAccessControlEntryRecord', { id: topicIdOf('acl1') })),
      ['changed the ACLs'],
    ],
    [
      'a new password',
      metadata(encode('UserScramCredentialRecord', user)),
      ['changed the SCRAM credentials'],
    ],
    ['another quota', metadata(encode('ClientQuotaRecord', quota)), ['changed the quotas']],
    ['an unknown metadata record', metadata(Buffer.from([1, 99, 0, 0])), ['changed __cluster_metadata-0']],
    ['another group offset', commit(committed('g', 'plain', 12)), ['changed group offsets']],
    [
      'a deleted group offset',
      commit({ ...committed('g', 'plain', 0), value: null }),
      ['changed group offsets'],
    ],
  ]);
});

describe('with ZooKeeper and without topic ids', () => {
  const log = (topic: string, text: string, sizeBytes?: number): Files => ({
    [`${topic}-0/${segmentName(0)}`]: Buffer.concat(logOf(text), sizeBytes),
  });

  afterImportOf(
    {
      ...zooKeeperNode(1),
      ...log('t', '0:a 1:b'),
      ...log('u', '0:a', 500),
      [WATERMARKS]: checkpoint('t 0 2', 'u 0 1'),
    },
    [
      ['a trimmed preallocated segment', log('u', '0:a'), []],
      ['the removal of a folder by the user', {}, [], /^t-0/],
      ['the removal of a folder and the checkpoint', {}, [], /^t-0|checkpoint/],
      ['compaction', { ...log('t', '1:b'), 'cleaner-offset-checkpoint': checkpoint('t 0 2') }, []],
      ['an empty offsets topic', log('__consumer_offsets', ''), []],
      [
        'a write to a preallocated segment',
        { ...log('u', '0:a 1:b', 500), [WATERMARKS]: checkpoint('u 0 2') },
        ['written to u-0'],
      ],
      ['a deleted topic', { [WATERMARKS]: checkpoint('u 0 1') }, ['deleted t-0'], /^t-0/],
      ['a new topic of the same size', log('t', '0:x 1:y'), ['replaced t-0']],
      ['a new, empty topic of the same name', log('t', ''), ['deleted records of t-0']],
      ['an empty topic', log('v', ''), ['created v-0']],
      ['a topic with records', log('v', '0:a'), ['written to v-0']],
    ],
  );
});

test('an outdated import names the command that resolves it, and is exported only on request', async () => {
  const directories = [create(sampleBroker())];
  await importKafka({ directories }, reporter);
  writeFiles(directories[0]!, sampleBroker([acl(3)]));
  expect((await outdatedImport(directories[0]!))!.advice).toMatch(/: rm -r .+__cluster_metadata-1['"]?$/);
  await expect(exportKafka({ directories, to: create() }, reporter)).rejects.toThrow(
    /changed the ACLs .* add --ignore-foreign-data/,
  );
  await exportKafka({ directories, to: create(), ignoresForeignData: true }, reporter);
  expect(warnings.at(-1)).toContain('an export does not have those changes');
});
