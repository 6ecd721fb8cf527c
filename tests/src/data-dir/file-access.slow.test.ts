// Whatever stores records keeps other users of the machine from reading them, also in a directory that is open to all.

import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runOk } from '../../../compat-tests/process';
import { closeToOthers } from '../../../src/data-dir/file-access';
import { Broker } from '../../../src/embedded';
import { isLockName } from '../../../src/host/node/directory-lock';
import { writeNumbers } from '../../support/numbered-records';
import { unixTest } from '../../support/platform';

const config = { 'journal.file.bytes': 1 << 20, 'offsets.topic.num.partitions': 1 };

let folder: string;
let umask: number;
beforeEach(() => {
  umask = process.umask(0o022);
  folder = mkdtempSync(join(tmpdir(), 'pyralog-access-'));
});
afterEach(() => {
  process.umask(umask);
  rmSync(folder, { recursive: true });
});

const pyralog = (...args: readonly string[]) => runOk(process.execPath, ['dist/pyralog.js', ...args]);
const at = (name: string): string => join(folder, name);

/** The files below `path` that the class of users with these three permission bits can read. */
function readable(path: string, bits: number): string[] {
  const stats = lstatSync(path);
  if (stats.isFile()) return stats.mode & bits & 0o444 ? [path] : [];
  if (!stats.isDirectory() || (stats.mode & bits & 0o111) === 0) return [];
  return readdirSync(path)
    .filter((name) => !isLockName(name))
    .flatMap((name) => readable(join(path, name), bits));
}

function expectOnlyOwnerAndGroup(name: string): void {
  expect(readable(at(name), 0o007)).toEqual([]);
  expect(readable(at(name), 0o700)).not.toEqual([]);
  // No broker runs on the backup of a cluster, so the group needs no access to it.
  expect(readable(at(name), 0o070)).toEqual(name === 'cluster-backup' ? [] : readable(at(name), 0o700));
}

unixTest(
  'a data directory and every copy of it are closed to other users, and open to the group',
  async () => {
    for (const name of ['data', 'export-into-existing', 'import-into-existing']) mkdirSync(at(name));
    const broker = await Broker.start({ config, storage: { directory: at('data') } });
    try {
      await writeNumbers(broker.bootstrapServers, 't', (count) => count < 3, 10);
      await pyralog('clone', 't', '--to', at('clone'), '-b', broker.bootstrapServers);
      await pyralog('cluster', 'backup', at('cluster-backup'), '-b', broker.bootstrapServers);
    } finally {
      await broker.stop();
    }
    await pyralog('cluster', 'backup', at('data'), at('backup'));
    for (const name of ['backup', 'cluster-backup'])
      await pyralog('cluster', 'restore', at(name), at(`from-${name}`));
    for (const name of ['export', 'export-into-existing'])
      await pyralog('export', at('data'), '--to', at(name));
    for (const name of ['import', 'import-into-existing'])
      await pyralog('import', at('export'), '--data-dir', at(name));
    expect(readdirSync(folder)).toHaveLength(10);
    for (const name of readdirSync(folder)) expectOnlyOwnerAndGroup(name);
  },
);

unixTest('a start closes the files of an existing directory, and leaves all others alone', async () => {
  const start = async () => (await Broker.start({ config, storage: { directory: at('data') } })).stop();
  await start();
  for (const name of ['', ...readdirSync(at('data'), { recursive: true, encoding: 'utf8' })])
    chmodSync(join(at('data'), name), 0o2755);
  await start();
  expectOnlyOwnerAndGroup('data');
  expect(lstatSync(at('data/logs')).mode & 0o7777).toBe(0o2750);
  writeFileSync(at('data/notes.txt'), '');
  symlinkSync('notes.txt', at('data/journal-99'));
  expect(closeToOthers(at('data'))).toEqual([]);
  expect(readable(at('data'), 0o007)).toEqual([at('data/notes.txt')]);
});
