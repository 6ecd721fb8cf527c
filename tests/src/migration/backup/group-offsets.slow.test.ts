import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { Members } from '../../../sim/copies/members';
import { useSites } from '../../../support/backup-sites';

const { run, start } = useSites();

test('a recovery removes the members of groups, and moves an offset beyond its log to the end', async () => {
  const members = new Members();
  const site = await start('data', { nodes: 3 });
  await site.create('t', 2, 3);
  for (const partition of [0, 1]) await site.write('t', ['a', 'b'], partition);
  await commitOffsets(site.cluster, 'g', [{ topic: 't', partition: 1, offset: 1 }]);
  // Without node 0, node 2 must acknowledge every write.
  await site.broker.nodes[0]!.stop();
  for (const partition of [0, 1]) await site.write('t', ['c'], partition);
  await commitOffsets(site.cluster, 'g', [{ topic: 't', partition: 0, offset: 7 }]);
  await members.join(site.cluster);
  await site.stop();
  const output = await run('recover @data/2 --lost 0,1 --yes');
  expect(output.match(/Group .*/g)).toEqual([
    'Group g had committed offset 7 of t-0, which ends at 3. It continues from there',
  ]);
  const { cluster } = await start('data/2', { config: { 'node.id': 2 } });
  await members.expect(cluster, 'UNKNOWN_MEMBER_ID');
  expect(
    (await committedOffsets(cluster, 'g')).map(({ offset, partition }) => `${partition}: ${offset}`).sort(),
  ).toEqual(['0: 3', '1: 1']);
});
