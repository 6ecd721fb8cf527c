import { existsSync, truncateSync, writeFileSync } from 'node:fs';
import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { readBackupManifest, writeBackupManifest } from '../../../../src/migration/backup/manifest';
import { damageLargest, useSites } from '../../../support/backup-sites';

const { path, run, start } = useSites();

async function backUpTwoTopics(): Promise<void> {
  const { address, cluster, create, stop, write } = await start('data');
  for (const topic of ['logs', 'orders']) await create(topic);
  await write('orders', ['precious']);
  await write('logs', Array(3).fill('x'.repeat(150_000)));
  await commitOffsets(cluster, 'g', [{ topic: 'logs', partition: 0, offset: 3 }]);
  await run(`backup @all/cluster -b ${address}`);
  await stop();
}

test('the list shows the problems of local backups of both kinds', async () => {
  await backUpTwoTopics();
  expect(await run('backups list @all')).toMatch(/PROBLEMS\n.* 0\n$/);
  const manifest = await readBackupManifest(path('all/cluster'));
  await writeBackupManifest(path('all/cluster'), { ...manifest, problems: ['t-0 is missing'] });
  damageLargest(path('data'), '.data', 200_000);
  await run('backup @data @all/node');
  expect(await run('backups list @all')).toMatch(/PROBLEMS\n.* 1\n.* 1\n$/);
  expect(JSON.parse(await run('backups list @all --json'))).toMatchObject([
    { problems: ['t-0 is missing'] },
    { problems: [expect.stringContaining('logs-0')] },
  ]);
  writeFileSync(path('all/cluster/pyralog-backup.json'), '{');
  expect(JSON.parse(await run('backups list @all/cluster --json'))).toMatchObject([
    { problems: [expect.stringContaining('is not JSON')] },
  ]);
});

test('--skip-damaged restores all but the partition with a truncated file', async () => {
  await backUpTwoTopics();
  expect(await run('restore @all/cluster @whole --skip-damaged')).toContain('restored and verified');
  truncateSync(damageLargest(path('all'), '.log', 100_000), 100_000);
  expect(await run('restore @all/cluster @new')).toMatch(/add --skip-damaged.*logs-0.*\nexit 1\n$/);
  expect(existsSync(path('new'))).toBe(false);
  // The damage must not hide an error that --skip-damaged would not solve.
  expect(await run('restore @all/cluster @whole')).toMatch(
    /whole already exists: .* subdirectory\nexit 1\n$/,
  );
  expect(await run('restore @all/cluster @new --skip-damaged')).toMatch(
    /logs-0.*lacks offsets 0 to 2.*exit 1\n$/s,
  );
  const { cluster, read, write } = await start('new');
  await write('logs', ['next']);
  expect([await read('orders'), await read('logs')]).toEqual([['precious'], ['next']]);
  expect(await committedOffsets(cluster, 'g')).toMatchObject([{ offset: 3 }]);
});

test.each(['restore @nope @new', 'backups verify @nope', 'backups list @nope'])(
  '%s says that the path does not exist',
  async (line) => {
    expect(await run(line)).toMatch(/nope does not exist\nexit 1\n$/);
  },
);
