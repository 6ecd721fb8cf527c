import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clusterCommand } from '../../../../src/cli/commands/cluster';
import { logCommand } from '../../../../src/cli/commands/log';
import { strayCommand } from '../../../../src/cli/commands/stray';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { offlineHost } from '../../../../src/data-dir/directory';
import { NO_IDENTITY, promised, withStore } from '../../../../src/data-dir/offline-store';
import { Broker } from '../../../../src/embedded';
import { type StrayLog, strayMark, strayTopicId } from '../../../../src/metadata/strays';
import { METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../../../../src/metadata/topic-names';
import { copyLog } from '../../../../src/partition/copies/local-copy';
import { runCommand } from '../../../support/admin-broker';

const root = mkdtempSync(join(tmpdir(), 'pyralog-stray-'));
afterAll(() => rmSync(root, { recursive: true }));

test('a dry run neither restores nor drops a stray log, even with --yes', async () => {
  const dataDir = join(root, 'dry-run');
  const broker = await Broker.start({
    storage: { directory: dataDir },
    seed: [
      { topic: 'old', value: 'v' },
      { topic: 'new', partitions: 1 },
    ],
  });
  const [{ id }] = JSON.parse(
    await runCommand(topicCommand, ['describe', 'old', '--json', '-b', broker.bootstrapServers]),
  );
  await broker.stop();
  const topicId = Buffer.from(id, 'base64url')
    .toString('hex')
    .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  await withStore(offlineHost(dataDir), NO_IDENTITY, async (store) => {
    const log = store.log({ topicId, partition: 0 })!;
    log.saveHardState(strayMark(log.hardState, 'old'));
  });
  const stray = (what: string, ...options: string[]) =>
    runCommand(strayCommand, [what, dataDir, topicId, ...options]);
  expect(await stray('drop', '--yes', '--dry-run')).toContain('Nothing was changed');
  expect(await stray('restore', '-t', 'new', '--dry-run')).toContain('new-0 would have offsets 0 to 0');
  expect(await stray('restore', '-t', 'new')).toBe('new-0 has offsets 0 to 0 again\n');
});

test('cluster status lists the histories that are set aside, and log dump reads them', async () => {
  const directory = join(root, 'status');
  await (await Broker.start({ storage: { directory }, seed: [{ topic: 't', value: 'lost' }] })).stop();
  await withStore(offlineHost(directory), NO_IDENTITY, async (store) => {
    for (const from of [...store.logs()]) {
      const name = from.key.topicId === METADATA_TOPIC_ID ? METADATA_TOPIC_NAME : 't';
      const to = store.create({ ...from.key, topicId: strayTopicId(from, 1) }, from.config);
      to.saveHardState(strayMark(from.hardState, name));
      store.flush();
      await promised((done) => copyLog({ from, to }, null, done));
    }
  });
  const broker = await Broker.start({ storage: { directory } });
  const status = ['status', '-b', broker.bootstrapServers];
  const text = await runCommand(clusterCommand, status);
  const json = await runCommand(clusterCommand, [...status, '--json']);
  await broker.stop();
  const strays: StrayLog[] = JSON.parse(json).strays;
  const idOf = (name: string): string => strays.find(({ topic }) => topic === name)!.topicId;
  expect(text).toMatch(new RegExp(`^ *\\d+ +t +0 +${idOf('t')} +0 +1 `, 'm'));
  const dump = (name: string) =>
    runCommand(logCommand, ['dump', directory, '--topic', idOf(name), '--records']);
  expect(await dump('t')).toContain('lost');
  expect(await dump(METADATA_TOPIC_NAME)).toMatch(/TopicRecord .*"name":"t"/);
});
