import { AddRaftVoterRequest, AddRaftVoterResponse, errorName, zeroUuid } from '../../../protocol';
import { MovingCluster } from '../../support/moving-cluster';

test('a node that follows the metadata log gets a vote, and has it after a snapshot and a restart', async () => {
  const cluster = await MovingCluster.with([[1]], {
    config: { 'metadata.log.max.record.bytes.between.snapshots': '4096' },
  });
  const add = async (nodeId: number, rest = {}) => {
    const request = { ...cluster.voter(nodeId), timeoutMs: 5_000, listeners: [], ...rest };
    return errorName(
      (await cluster.request(2, AddRaftVoterRequest, AddRaftVoterResponse, 1, request)).errorCode,
    );
  };
  expect(await add(1)).toBe('DUPLICATE_VOTER');
  expect(await add(4, { clusterId: 'other' })).toBe('INCONSISTENT_CLUSTER_ID');
  expect(await add(4, { voterDirectoryId: zeroUuid })).toBe('INVALID_REQUEST');
  expect(await add(4, { voterId: 5 })).toBe('REQUEST_TIMED_OUT');
  expect([await add(4), await add(5)]).toEqual(['NONE', 'NONE']);
  expect(await cluster.voters()).toEqual([1, 2, 3, 4, 5]);
  for (let count = 0; count < 60; count++) await cluster.set('topic', { 'retention.ms': `${1e9 + count}` });
  for (const { nodeId } of cluster.running) cluster.crash(nodeId);
  await cluster.until(Promise.all([3, 4, 5].map((nodeId) => cluster.launch(nodeId))));
  expect(cluster.metadata.image.voterIds).toEqual([1, 2, 3, 4, 5]);
});

test('voters that the configuration does not name find each other after a power cut', async () => {
  const cluster = await MovingCluster.with([[4]]);
  for (const [nodeId, isVoter] of [
    [4, true],
    [5, true],
    [1, false],
    [2, false],
  ] as const) {
    const change = { nodeId, incarnation: cluster.voter(nodeId).voterDirectoryId, isVoter, timeoutMs: 5_000 };
    await cluster.until(new Promise((resolve) => cluster.metadata.changeVoter(change, resolve)));
  }
  await cluster.pass(500);
  for (const { nodeId } of cluster.running) cluster.crash(nodeId);
  await cluster.until(Promise.all([4, 5].map((nodeId) => cluster.launch(nodeId))));
  expect(await cluster.write('a')).toBe('NONE');
});
