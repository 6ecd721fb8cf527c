import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { strayCommand } from '../../../../src/cli/commands/stray';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { offlineHost } from '../../../../src/data-dir/directory';
import { NO_IDENTITY, withStore } from '../../../../src/data-dir/offline-store';
import { Broker } from '../../../../src/embedded';
import { strayMark } from '../../../../src/metadata/strays';
import { runCommand } from '../../../support/admin-broker';

const dataDir = mkdtempSync(join(tmpdir(), 'pyralog-stray-'));
afterAll(() => rmSync(dataDir, { recursive: true }));

test('a dry run neither restores nor drops a stray log, even with --yes', async () => {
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
