import { errorName, RemoveRaftVoterRequest, RemoveRaftVoterResponse } from '../../../protocol';
import { MovingCluster } from '../../support/moving-cluster';

test('voters go one by one, the leader too, as long as a living majority stays', async () => {
  const cluster = await MovingCluster.with([[4]], { nodeIds: [1, 2, 3, 4] });
  const remove = async (nodeId: number) =>
    errorName(
      (await cluster.request(4, RemoveRaftVoterRequest, RemoveRaftVoterResponse, 0, cluster.voter(nodeId)))
        .errorCode,
    );
  expect(await remove(4)).toBe('VOTER_NOT_FOUND');
  await cluster.stop(3);
  await cluster.pass(500);
  expect(await remove(2)).toBe('INVALID_REQUEST');
  const { controllerId } = cluster.metadata;
  expect([await remove(3), await remove(controllerId)]).toEqual(['NONE', 'NONE']);
  cluster.crash(controllerId);
  await cluster.set('topic', { 'retention.ms': '1000' });
  expect(await cluster.voters()).toEqual([3 - controllerId]);
  expect(await remove(3 - controllerId)).toBe('VOTER_NOT_FOUND');
});
