import { commitOffsets, committedOffsets } from '../../../src/client/admin/groups';
import type { Cluster } from '../../../src/client/cluster';
import { useSites } from '../../support/backup-sites';
import { Members } from '../../support/surviving-members';

const { run, start } = useSites();

const commit = (cluster: Cluster, partition: number, offset: number) =>
  commitOffsets(cluster, 'g', [{ topic: 't', partition, offset }]);
const offsetsOf = async (cluster: Cluster): Promise<string[]> =>
  (await committedOffsets(cluster, 'g')).map(({ offset, partition }) => `${partition}: ${offset}`).sort();

test('a recovery removes members and limits older offsets, also in a later backup', async () => {
  const members = new Members();
  let site = await start('data', { nodes: 3 });
  await site.create('t', 2, 3);
  for (const partition of [0, 1]) await site.write('t', ['a', 'b'], partition);
  await commit(site.cluster, 1, 1);
  // Without node 0, node 2 must acknowledge every write.
  await site.broker.nodes[0]!.stop();
  for (const partition of [0, 1]) await site.write('t', ['c'], partition);
  await commit(site.cluster, 0, 4);
  await members.join(site.cluster);
  await site.stop();
  await run('recover @data/2 --lost 0,1 --yes');
  site = await start('data/2', { config: { 'node.id': 2 } });
  await members.expect(site.cluster, 'UNKNOWN_MEMBER_ID');
  for (const partition of [0, 1]) await site.write('t', ['d', 'e'], partition);
  expect(await offsetsOf(site.cluster)).toEqual(['0: 3', '1: 1']);

  await commit(site.cluster, 1, 5);
  await run(`backup @backup -b ${site.address}`);
  await run('restore @backup @restored --node-ids 2');
  site = await start('restored', { config: { 'node.id': 2 } });
  expect(await offsetsOf(site.cluster)).toEqual(['0: 3', '1: 5']);
});
