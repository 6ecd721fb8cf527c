// The directories of three nodes, written by commit 631af836. Node 2 ran on an empty disk for a while, and has its own
// again. Never make them again: a later format gets a folder of its own.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { FetchRequest, FetchResponse, ShareFetchRequest, ShareFetchResponse } from '../../../protocol';
import { batchPositions, crc32c, recordsOf } from '../../../protocol/batch';
import { promised } from '../../../src/data-dir/offline-store';
import { listStrays } from '../../../src/data-dir/strays';
import { decoyKeyOf } from '../../../src/security/sasl/scram-decoys';
import { type Generations, type Inspection, inspectDirectory, readGenerations } from '../../../storage';
import { ClusterWorld } from '../../support/cluster-world';
import { type DiskSnapshot, restoreSnapshot } from '../../support/disk-snapshots';

const NODE_IDS = [0, 1, 2];
const DECOY_KEY = 'b56a37d484ec96bd4df17a425ad73ca77e8f21b73549fbe8f72252cb7fdbcf1e';
const packed = readFileSync(join(__dirname, 'testdata', 'repaired-cluster', 'crashed.json.gz'));
const files = Object.entries<string>(JSON.parse(gunzipSync(packed).toString()));

const filesOf = (nodeId: number): DiskSnapshot =>
  files
    .filter(([path]) => path.startsWith(`${nodeId}/`))
    .map(([path, text]) => [path.slice(2), Buffer.from(text, 'base64')]);

const fileOf = (nodeId: number, name: string): Buffer => new Map(filesOf(nodeId)).get(name)!;

async function restored(): Promise<ClusterWorld> {
  const cluster = new ClusterWorld({ nodeIds: NODE_IDS, config: { 'cluster.balance': 'false' } });
  for (const nodeId of NODE_IDS) await restoreSnapshot(cluster, nodeId, filesOf(nodeId));
  return cluster;
}

async function valuesOf(cluster: ClusterWorld, nodeId: number, topic: string): Promise<string[]> {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }];
  const request = { maxWaitMs: 0, minBytes: 0, topics };
  const { responses } = await cluster.request(nodeId, FetchRequest, FetchResponse, 11, request);
  const { errorCode, records } = responses[0]!.partitions[0]!;
  expect(errorCode).toBe(0);
  return [...batchPositions(records!)].flatMap((at) =>
    [...recordsOf(records!, at)].map(({ value }) => String(value)),
  );
}

test('the small files and the stray log are as docs/internals/storage-format.md describes them', async () => {
  const cluster = await restored();
  const bytes = fileOf(0, 'generations');
  const end = bytes.length - 4;
  expect([bytes.toString('latin1', 0, 4), bytes.readUInt32LE(4), bytes.readUInt32LE(end)]).toEqual([
    'PYGE',
    1,
    crc32c(bytes, 0, end),
  ]);
  const generations = await cluster.until(
    new Promise<Generations>((resolve) => readGenerations(cluster.node(0).machine.disk, resolve)),
  );
  expect(generations).toEqual(JSON.parse(bytes.toString('utf8', 8, end)));
  const page = readFileSync('docs/internals/storage-format.md', 'utf8');
  const fields = [...Object.keys(generations), ...Object.keys(generations.peers[0]!)];
  expect(fields.filter((field) => !page.includes(`\`${field}\``))).toEqual([]);
  expect(generations.peers.map(({ nodeId }) => nodeId).sort()).toEqual([1, 2]);
  expect(fileOf(0, 'cluster').toString('latin1')).toMatch(/^PYCU.*\[\{"nodeId":0,"incarnation":"/s);

  const { disk } = cluster.node(2).machine;
  const inspection = await cluster.until(promised<Inspection>((done) => inspectDirectory(disk, done)));
  const strays = listStrays({ directory: '2', inspection });
  expect(strays).toMatchObject([{ topic: 'orders', partition: 0, startOffset: 0, endOffset: 2 }]);
  expect(inspection.logs.find(({ key }) => key.topicId === strays[0]!.topicId)!.hardState).toMatchObject({
    votedFor: 2_147_483_647,
    votedForIncarnation: 'stray:orders',
  });
});

test('the cluster keeps its stray log and its SCRAM key, and writes the pending dead letters', async () => {
  const cluster = await restored();
  await cluster.start();
  await cluster.pass(500);
  expect(cluster.node(2).lines.join()).toMatch(/stray log \S+ of orders-0 is set aside .* offsets 0 to 1/);
  expect(cluster.running.flatMap(({ lines }) => lines).join()).not.toMatch(/rolled back|fenced/);
  expect(await valuesOf(cluster, 2, 'dlq.jobs')).toEqual(['first']);
  const { topicsByName, users } = cluster.broker(0).services.metadata.image;
  expect(decoyKeyOf(users)?.toString('hex')).toBe(DECOY_KEY);

  const topicId = topicsByName.get('jobs')!.id;
  const { responses } = await cluster.request(0, ShareFetchRequest, ShareFetchResponse, 1, {
    groupId: 'workers',
    memberId: 'worker',
    shareSessionEpoch: 0,
    maxWaitMs: 1_000,
    minBytes: 1,
    maxRecords: 10,
    batchSize: 10,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }],
    forgottenTopicsData: [],
  });
  expect(responses.flatMap(({ partitions }) => partitions[0]!.acquiredRecords)).toEqual([]);
  expect(await valuesOf(cluster, 2, 'dlq.jobs')).toEqual(['first', 'job 0', 'job 1']);
});
