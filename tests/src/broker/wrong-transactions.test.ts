// Release 0.4.0 has moved three partitions to node 1, and given each of them a wrong list of aborted transactions.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { OffsetFetchRequest, OffsetFetchResponse } from '../../../protocol';
import { proposeLogStart } from '../../../src/partition/replica/commands';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { ClusterWorld } from '../../support/cluster-world';
import { restoreSnapshot } from '../../support/disk-snapshots';
import { PartitionClient } from '../../support/partition-world';
import { committedOffsets, compact } from '../../support/random-log';

const TOPICS = ['__consumer_offsets', 'compact', 'delete'];
const packed = readFileSync(join(__dirname, 'testdata', 'wrong-transactions', 'closed.json.gz'));
const files = Object.entries<string>(JSON.parse(gunzipSync(packed).toString()).files);

test('replicas that 0.4.0 has copied are repaired once, before they serve or compact', async () => {
  const nodeIds = [0, 1, 2];
  const cluster = new ClusterWorld({
    nodeIds,
    config: { 'cluster.balance': 'false', 'offsets.topic.replication.factor': '1' },
  });
  const client = new (class extends PartitionClient {
    until(isDone: () => boolean): void {
      expect(cluster.world.scheduler.runUntil(isDone, 100_000)).toBe(true);
    }
  })();
  for (const nodeId of nodeIds) {
    const own = files.filter(([path]) => path.startsWith(`${nodeId}/`));
    await restoreSnapshot(
      cluster,
      nodeId,
      own.map(([path, text]) => [path.slice(2), Buffer.from(text, 'base64')]),
    );
  }
  const replicaOf = (topic: string): PartitionReplica => {
    const { metadata, partitions } = cluster.broker(1).services;
    return partitions.get(metadata.image.topicsByName.get(topic)!.id, 0) as PartitionReplica;
  };
  const expectCommittedData = async (): Promise<void> => {
    await cluster.untilTrue(() => TOPICS.every((topic) => replicaOf(topic).isReady));
    await cluster.pass(500);
    for (const topic of ['compact', 'delete'])
      expect(committedOffsets(client, replicaOf(topic), 1)).toEqual([1, 7]);
    const request = { groupId: 'app', topics: [{ name: 'delete', partitionIndexes: [0] }] };
    const { topics } = await cluster.request(1, OffsetFetchRequest, OffsetFetchResponse, 7, request);
    expect(topics[0]!.partitions[0]!.committedOffset).toBe(500);
  };

  await cluster.start();
  await expectCommittedData();
  const rangesOf = (topic: string): string[] =>
    replicaOf(topic)
      .producers.allTransactions()
      .aborted.map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`);
  expect(TOPICS.map(rangesOf)).toEqual([['71-72'], ['3-4', '0-6'], ['3-4', '0-6']]);

  for (const replica of ['__consumer_offsets', 'compact'].map(replicaOf)) {
    replica.log.roll();
    proposeLogStart(replica, 0);
    await cluster.pass(100);
    await cluster.untilTrue(() => !replica.log.isCompacting);
    compact(client, cluster.node(1).machine.host, replica);
    expect(replica.log.cleanedOffset).toBe(replica.endOffset);
  }
  await cluster.stop(1);
  await cluster.until(cluster.launch(1));
  await expectCommittedData();
  const repaired = cluster.node(1).lines.flatMap((line) => /(\w+)-0 had a wrong list/.exec(line)?.[1] ?? []);
  expect(repaired.sort()).toEqual(TOPICS);
});
