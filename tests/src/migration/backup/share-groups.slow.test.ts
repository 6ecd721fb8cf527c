import { ShareFetchRequest, ShareFetchResponse } from '../../../../protocol';
import { moveShareGroup, shareOffsets } from '../../../../src/client/admin/share-groups';
import type { Cluster } from '../../../../src/client/cluster';
import { uuidOf } from '../../../../src/client/cluster';
import { useSites } from '../../../support/backup-sites';
import { waitUntil } from '../../../support/wait';

const { run, start } = useSites();
const ACCEPT = 1;

/** A member of the group `workers`. Each call accepts the given offsets, and returns the ranges that it acquires. */
async function memberOf(cluster: Cluster) {
  const topicId = uuidOf((await cluster.topic('jobs')).id);
  const connection = await cluster.any();
  let shareSessionEpoch = 0;
  return async (...accepted: number[]): Promise<string> => {
    const acknowledgementBatches = accepted.map((offset) => ({
      firstOffset: offset,
      lastOffset: offset,
      acknowledgeTypes: [ACCEPT],
    }));
    const { responses } = await connection.send(
      { request: ShareFetchRequest, response: ShareFetchResponse },
      {
        groupId: 'workers',
        memberId: 'worker',
        shareSessionEpoch: shareSessionEpoch++,
        maxWaitMs: 100,
        minBytes: 1,
        maxRecords: 10,
        batchSize: 10,
        topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
        forgottenTopicsData: [],
      },
    );
    return responses
      .flatMap(({ partitions }) => partitions[0]!.acquiredRecords)
      .map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`)
      .join(' ');
  };
}

test('a restored share group gets exactly the records that it had not accepted, and can accept them', async () => {
  const config = { 'share.coordinator.state.topic.num.partitions': 2 };
  const { address, cluster, create, write } = await start('data', { config });
  await create('jobs');
  await write('jobs', ['skipped', 'accepted', 'held', 'accepted', 'held']);
  await moveShareGroup(cluster, 'workers', [{ topic: 'jobs', partition: 0, offset: 1 }]);
  const before = await memberOf(cluster);
  expect(await waitUntil('the records', async () => (await before()) || null)).toBe('1-4');
  await before(1, 3);
  await run(`backup @all -b ${address}`);
  await run('backup @data @node');
  for (const name of ['all', 'node']) {
    expect(await run(`restore @${name} @new-${name}`)).not.toContain('exit');
    const site = await start(`new-${name}`);
    const after = await memberOf(site.cluster);
    expect(await waitUntil('the records', async () => (await after()) || null)).toBe('2-2 4-4');
    await after(2, 4);
    expect(await shareOffsets(site.cluster, 'workers')).toMatchObject([{ topic: 'jobs', lag: 0 }]);
  }
});
