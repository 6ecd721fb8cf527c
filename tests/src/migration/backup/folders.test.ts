import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { checkNoLayout, listFolders } from '../../../../src/migration/backup/folders';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-folders-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

test('backups are listed by the time of their newest file that is not empty', async () => {
  for (const [name, contents, seconds] of [
    ['a/identity', 'x', 1],
    ['a/logs/data', 'xx', 30],
    ['b/identity', 'x', 10],
    ['b/lock.file', '', 99],
    ['c/pyralog-backup.json', '{', 20],
    ['d.unfinished/identity', 'x', 5],
    ['e/notes', 'x', 5],
  ] as const) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, contents);
    utimesSync(path, seconds, seconds);
  }
  const list = async (path: string) =>
    (await listFolders(path)).map((one) => ({ ...one, id: basename(one.id) }));
  const newest = { id: 'a', kind: 'node', createdMs: 30_000, sizeBytes: 3, problems: [] };
  expect(await list(folder)).toEqual([
    { id: 'b', kind: 'node', createdMs: 10_000, sizeBytes: 1, problems: [] },
    {
      id: 'c',
      kind: 'cluster',
      createdMs: 20_000,
      sizeBytes: 1,
      problems: [expect.stringContaining('not JSON')],
    },
    newest,
  ]);
  expect(await list(join(folder, 'a'))).toEqual([newest]);
});

test('a manifest that fails in an unforeseen way is listed with a problem too', async () => {
  const nested = '['.repeat(100_000) + ']'.repeat(100_000);
  writeFileSync(join(folder, 'pyralog-backup.json'), `{"version":1,"records":${nested}}`);
  expect(await listFolders(folder)).toMatchObject([{ problems: [expect.any(String)] }]);
});

test.each([
  [{ brokerIds: [1] }, '--nodes or --node-ids'],
  [{ voterIds: [1] }, '--voters'],
  [{ replicationFactor: 1 }, '--replication-factor'],
])('the backup of one directory refuses %j', (options, flags) => {
  const absent = { brokerIds: undefined, voterIds: undefined, replicationFactor: undefined };
  expect(() => checkNoLayout(absent)).not.toThrow();
  expect(() => checkNoLayout({ ...absent, ...options })).toThrow(`cannot be chosen: leave out ${flags}`);
});
