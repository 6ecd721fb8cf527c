// A broker of a cluster with damaged files repairs them from the other replicas.
import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  errorName,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import { buildBatch, type PlainRecord, recordsOf } from '../../../protocol/batch';
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import type { MachinePartition } from '../../../src/partition/types';
import { EntryKind, type LogEntry } from '../../../storage';
import { ClusterWorld } from '../../support/cluster-world';

async function create(cluster: ClusterWorld, via: number, name: string): Promise<string> {
  const { topics } = await cluster.request(via, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name, numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }],
    timeoutMs: 30_000,
    validateOnly: false,
  });
  return errorName(topics[0]!.errorCode);
}

async function topicsKnownTo(cluster: ClusterWorld, via: number): Promise<string> {
  const { topics } = await cluster.request(via, MetadataRequest, MetadataResponse, 9, { topics: null });
  return topics
    .map(({ name }) => name)
    .sort()
    .join(' ');
}

async function metadataRecords(cluster: ClusterWorld, nodeId: number): Promise<PlainRecord[]> {
  const { log } = cluster.broker(nodeId).services.partitions.get(METADATA_TOPIC_ID, 0) as PartitionReplica;
  const records: PlainRecord[] = [];
  for (let index = log.firstIndex; index <= log.lastIndex;) {
    const entries = await cluster.until(
      new Promise<readonly LogEntry[]>((resolve) =>
        log.readEntries(index, 1 << 20, (_error, read) => resolve(read)),
      ),
    );
    for (const { bytes, kind } of entries) if (kind === EntryKind.batch) records.push(...recordsOf(bytes));
    index = entries.at(-1)!.index + 1;
  }
  return records;
}

test('a broker with a damaged metadata log gets it from the others and starts', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  for (const name of ['a', 'b', 'c']) expect(await create(cluster, 1, name)).toBe('NONE');
  await cluster.stop(3);
  const { machine, lines } = cluster.node(3);
  const isMetadata = (path: string): boolean => path.includes(METADATA_TOPIC_ID) && path.endsWith('.data');
  const [path] = machine.disk.files().find(([name, { sizeBytes }]) => isMetadata(name) && sizeBytes > 0)!;
  expect(machine.disk.damage.flipBit(path, 100, 1)).toBe(true);
  expect(await create(cluster, 1, 'd')).toBe('NONE');
  await cluster.until(cluster.launch(3));
  expect(await topicsKnownTo(cluster, 3)).toBe('a b c d');
  expect(
    lines.filter((line) => /damaged here|whole again/.test(line)).map((line) => line.replace(/: .*/, '')),
  ).toMatchInlineSnapshot(`
[
  "warn __cluster_metadata-0 is damaged here and takes no part in its Raft group until it has a new copy of the log",
  "info __cluster_metadata-0 is whole again, up to offset 21",
]
`);
  expect(await create(cluster, 3, 'e')).toBe('NONE');
  await cluster.pass(1_000);
  expect(await topicsKnownTo(cluster, 3)).toBe('a b c d e');
  const [intact, repaired] = [await metadataRecords(cluster, 1), await metadataRecords(cluster, 3)];
  expect(repaired).toEqual(intact);
  expect(repaired.map(({ offset }) => offset)).toEqual([...repaired.keys()]);
});

test('a starting broker logs why it cannot read the metadata log', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  await cluster.pass(1_000);
  const metadataLog = (): MachinePartition | undefined =>
    cluster.running
      .map(({ broker }) => broker!.services.partitions.get(METADATA_TOPIC_ID, 0) as MachinePartition)
      .find(({ isReady }) => isReady);
  await cluster.untilTrue(() => metadataLog() !== undefined);
  metadataLog()!.propose(buildBatch({ records: [{ timestamp: 0, key: null, value: null }] }), () => {});
  await cluster.pass(100);
  for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
  cluster.node(3).lines.length = 0;
  for (const nodeId of [1, 2, 3]) cluster.launch(nodeId).catch(() => {});
  await cluster.pass(2_000);
  expect(cluster.node(3).lines).toContainEqual(expect.stringMatching(/^error .*a record without a value/));
});
