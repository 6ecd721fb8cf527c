import { deleteRecords } from '../../../../src/client/admin/topics';
import { useSites } from '../../../support/backup-sites';

const { start } = useSites();

test('the error for trimming a compacted topic names the setting', async () => {
  const { cluster, create, write } = await start('data');
  await create('t', 1, 1, 'compact');
  await write('t', ['a']);
  const [trimmed] = await deleteRecords(cluster, await cluster.topic('t'), new Map([[0, 1]]));
  expect(trimmed!.error!.message).toMatch(/only compacted.*cleanup\.policy=compact,delete/);
});
