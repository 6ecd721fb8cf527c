import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { useSites } from '../../../support/backup-sites';
import { Members } from '../../../support/surviving-members';

const { run, start } = useSites();
const objects = new Map<string, Buffer>();
const downloads: string[] = [];
const md5 = (bytes: Buffer): Buffer => createHash('md5').update(bytes).digest();

// Like a bucket with Object Lock, it refuses uploads without a checksum. `npm run compat -- s3` has a real server.
const server = createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url!, 'http://127.0.0.1');
  const [key, body] = [pathname.slice('/b/'.length), await buffer(request)];
  if (searchParams.has('prefix')) {
    const contents = [...objects]
      .filter(([name]) => name.startsWith(searchParams.get('prefix')!))
      .map(
        ([name, bytes]) =>
          `<Contents><Key>${name}</Key><Size>${bytes.length}</Size><ETag>"${md5(bytes).toString('hex')}"</ETag></Contents>`,
      );
    response.write(`<ListBucketResult>${contents.join('')}</ListBucketResult>`);
  } else if (request.method === 'GET') {
    downloads.push(key);
    response.write(objects.get(key));
  } else if (request.method === 'DELETE') objects.delete(key);
  else if (request.headers['content-md5'] === md5(body).toString('base64')) objects.set(key, body);
  else response.statusCode = 400;
  response.end();
});

beforeEach(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  jest.replaceProperty(process, 'env', {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'secret',
    AWS_EC2_METADATA_DISABLED: 'true',
  });
});
afterEach(async () => {
  objects.clear();
  downloads.length = 0;
  jest.restoreAllMocks();
  await once(server.close(), 'close');
});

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
  expect(downloads.filter((key) => key.startsWith('chunks/'))).toEqual([]);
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
