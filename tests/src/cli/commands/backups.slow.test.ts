import { useSites } from '../../../support/backup-sites';
import { useS3Server } from '../../../support/s3-server';
import { Members } from '../../../support/surviving-members';

const { run, start } = useSites();
const server = useS3Server();
const { calls, objects } = server;

test.each(['cluster', 'directory'])('no member survives the restore of a %s from a bucket', async (kind) => {
  const members = new Members();
  const { address, cluster } = await start('data');
  await members.join(cluster);
  await run(kind === 'cluster' ? `backup s3://b -b ${address}` : 'backup @data s3://b');
  expect(await run('restore s3://b @new')).toContain('may get records twice');
  await members.expect((await start('new')).cluster, 'UNKNOWN_MEMBER_ID');
  await members.expect(cluster, 'NONE');
});

test('the backups of a cluster are uploaded, listed, verified, restored and pruned', async () => {
  const original = await start('data');
  const backUp = async (): Promise<string> =>
    JSON.parse(await run(`backup s3://b -b ${original.address} --json`)).id;
  await original.create('t');
  await original.write('t', ['precious']);
  const ids = [await backUp(), await backUp()];
  expect(calls.filter(({ action, key }) => action === 'get' && key.startsWith('chunks/'))).toEqual([]);
  [...objects.values()].find((bytes) => bytes.includes('precious'))!.fill(0);
  expect(await run('backups verify s3://b')).toMatch(/is damaged.*\n.*is damaged.*\nexit 1\n$/);
  ids.push(await backUp());
  expect(await run('backups verify s3://b')).toBe(ids.map((id) => `${id}: complete\n`).join(''));

  expect(await run('restore s3://b @trial')).toContain(`Backup ${ids[2]} is restored and verified`);
  const trial = await start('trial');
  expect(await trial.read('t')).toEqual(['precious']);
  expect(await run(`backup s3://b -b ${trial.address} --keep 1 --dry-run`)).toContain('deleted: none');
  expect(await run(`backup s3://b -b ${trial.address} --keep 1`)).toMatch(/deleted: 0\n$/);
  expect(await run('restore s3://b @next')).toMatch(new RegExp(`--backup ${ids[2]}.*\nexit 1\n$`));
  expect(await run(`restore s3://b @next --backup ${ids[2]}`)).toContain('restored and verified');

  expect(await run('backups prune s3://b --keep 1 --dry-run')).toContain(`deleted: ${ids[0]}, ${ids[1]}\n`);
  expect(await run('backups prune s3://b --keep 2')).toBe(`Backups that were deleted: ${ids[0]}\n`);
  await run(`backups prune s3://b --backup ${ids[2]}`);
  expect(JSON.parse(await run('backups list s3://b --json'))).toMatchObject([
    { id: ids[1], kind: 'cluster', history: 1, problems: [] },
    { history: 2, problems: [] },
  ]);
});

test.each([
  ['cluster', 'damaged'],
  ['cluster', 'missing'],
  ['directory', 'damaged'],
])('--skip-damaged restores a %s without the partition whose chunk is %s', async (kind, fault) => {
  const original = await start('data');
  for (const topic of ['good', 'bad']) {
    await original.create(topic);
    await original.write(topic, [`${topic} record`]);
  }
  if (kind === 'directory') await original.stop();
  await run(kind === 'cluster' ? `backup s3://b -b ${original.address}` : 'backup @data s3://b');
  const [key, bytes] = [...objects].find(
    ([, one]) => one.includes('bad record') && !one.includes('good record'),
  )!;

  server.respond = (call, serve) => (call.key === key ? { status: 403, body: '' } : serve(call));
  expect(await run('restore s3://b @new --skip-damaged')).toMatch(/^! pyralog: Cannot read.*\nexit 1\n$/);
  server.respond = null;

  bytes.fill(0);
  expect(await run('restore s3://b @new')).toMatch(/add --skip-damaged\nexit 1\n$/);
  if (fault === 'missing') objects.delete(key);
  expect(await run('restore s3://b @new --skip-damaged')).toMatch(/is damaged or missing.*bad-0.*exit 1\n$/s);
  expect(await (await start('new')).read('good')).toEqual(['good record']);
});

test.each([
  ['backup', 'Name a new directory'],
  ['restore @a @b --nodes 0', '--nodes 0: expected a whole number'],
  ['restore @a @b --node-ids 1,1', 'different ids'],
  ['restore @a @b --backup 1', 'need an s3:// address'],
  ['backups prune @a --keep 1', 'delete that directory'],
  ['backups prune s3://b', 'Specify --keep or --backup'],
  ['backups verify s3://b/empty', 'no finished backup'],
])('%s is refused', async (line, message) => {
  expect(await run(line)).toMatch(new RegExp(`${message}.*\nexit 1\n$`));
});
