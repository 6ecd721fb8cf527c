import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { useSites } from '../../../support/backup-sites';

const { run, start } = useSites();

test('offsets from several leader epochs are restored, and only one beyond its log is changed', async () => {
  const at = (partition: number, offset: number) => ({ topic: 't', partition, offset });
  const first = await start('data');
  await first.create('t', 4);
  for (const partition of [0, 1, 2, 3]) await first.write('t', ['a', 'b'], partition);
  await commitOffsets(first.cluster, 'g', [at(0, 0), at(1, 0), at(2, 2), at(3, 3)]);
  await run(`backup @backup -b ${first.address}`);
  const output = await run('restore @backup @second');
  expect(output.match(/committed offset .*?,/g)).toEqual(['committed offset 3 of t-3,']);
  expect(output).toContain('Running consumers will join their groups again');

  // Each restore begins a leader epoch, and the first partition gets the newest one.
  for (const [partition, from, to] of [
    [1, 'second', 'third'],
    [0, 'third', 'fourth'],
  ] as const) {
    const { address, cluster } = await start(from);
    await commitOffsets(cluster, 'g', [at(partition, 1)]);
    await run(`backup @of-${from} -b ${address}`);
    await run(`restore @of-${from} @${to}`);
  }
  expect(await committedOffsets((await start('fourth')).cluster, 'g')).toMatchObject([
    at(0, 1),
    at(1, 1),
    at(2, 2),
    at(3, 2),
  ]);
});
