import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { IMPORT_FOLDER, IMPORT_STAGING, importedStore } from '../../../../../src/data-dir/location';
import { lockDirectory } from '../../../../../src/host/node/directory-lock';
import { readReceipt } from '../../../../../src/migration/kafka-dir/import/receipt';
import {
  maybeResumeCommit,
  stageBeside,
  stageIn,
} from '../../../../../src/migration/kafka-dir/import/staging';
import { readLogDirectory } from '../../../../../src/migration/kafka-dir/log-directory';
import { unixTest } from '../../../../support/platform';
import { watchSyncs } from '../support/file-system';
import { type Files, writeFiles, zooKeeperNode } from '../support/kafka-files';
import { create } from '../support/work';

const NOTHING = { logs: {}, metadata: {} };
const sourceOf = (nodeId: number, files: Files = {}) =>
  readLogDirectory(create(zooKeeperNode(nodeId), files));

test.each([
  ['beside', false],
  ['beside', true],
  ['apart from', false],
  ['apart from', true],
])(
  "closing a staging %s Kafka's files unlocks it, and keeps it only if it is prepared (%s)",
  async (where, isPrepared) => {
    const source = await sourceOf(1, { [`${importedStore('.')}.unfinished/old`]: '' });
    const staging = await (where === 'beside'
      ? stageBeside(source.path, [source])
      : stageIn(create(), [source]));
    expect(readdirSync(staging.path)).toEqual([]);
    if (isPrepared) await staging.prepare('id', NOTHING);
    await staging.close();
    const parent = join(staging.path, '..');
    expect([existsSync(staging.path), existsSync(parent)]).toEqual([
      isPrepared,
      isPrepared || where !== 'beside',
    ]);
    if (existsSync(parent)) (await lockDirectory(parent)).release();
  },
);

test('a directory that another import has completed meanwhile is refused', async () => {
  const source = await sourceOf(1, { [`${importedStore('.')}/identity`]: '' });
  await expect(stageBeside(source.path, [source])).rejects.toThrow('is already imported');
});

unixTest(
  'the receipt is durable before the commit, and names only the other directories of its node',
  async () => {
    const sources = [await sourceOf(2), await sourceOf(1), await sourceOf(1)];
    const { path } = sources[1]!;
    const staging = await stageBeside(path, sources);
    const syncs = watchSyncs(join(path, IMPORT_FOLDER));
    await staging.prepare('id', NOTHING);
    await staging.close();
    expect(await readReceipt(path)).toEqual({
      importId: 'id',
      ends: {},
      otherPaths: [sources[2]!.path],
      state: { ...NOTHING, folders: {} },
    });
    expect(syncs).toEqual([['import.json', 'pyralog.unfinished']]);
  },
);

unixTest('a data directory gets its identity only after all else is durable', async () => {
  const directory = create();
  const staging = await stageIn(directory, [await sourceOf(1)]);
  writeFiles(staging.path, { identity: '', 'logs/x': '' });
  const syncs = watchSyncs(directory);
  await staging.prepare('id', NOTHING);
  await staging.commit();
  await staging.close();
  expect(syncs).toEqual([
    [IMPORT_STAGING, 'logs'],
    ['identity', IMPORT_STAGING, 'logs'],
    ['identity', 'logs'],
  ]);
});

test('the files of a store are not taken for leftovers without the mark of an import', async () => {
  await expect(stageIn(create({ 'logs/x': '' }), [await sourceOf(1)])).rejects.toThrow('is not empty');
});

test.each(['', '.unfinished'])(
  'a store without a receipt is not committed beside pyralog%s',
  async (suffix) => {
    const directories = [suffix, '.unfinished'].map((end) =>
      create({ [`${importedStore('.')}${end}/identity`]: '' }),
    );
    expect(await maybeResumeCommit(directories)).toBe(false);
  },
);
