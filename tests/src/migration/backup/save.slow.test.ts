import { readdirSync } from 'node:fs';
import { crcOf } from '../../../../protocol/batch';
import { sendBatch } from '../../../../src/client/produce/send-batch';
import { partitionFolder, readBackupManifest } from '../../../../src/migration/backup/manifest';
import { useSites } from '../../../support/backup-sites';
import { batch } from '../../../support/topics';

const { path, run, start } = useSites();

/** One in about 1,000 batches of this size has a checksum that starts a file. */
function findBoundary(): Buffer {
  for (let attempt = 0; ; attempt++) {
    const found = batch([String(attempt).padEnd(64 << 10)]);
    if (crcOf(found, 0) % (64 << 20) < found.length) return found;
  }
}

test('the contents of a batch decide whether it starts a file, wherever it is in a fetch', async () => {
  const { address, cluster, create } = await start('data', { config: { 'log.retention.ms': -1 } });
  await create('t');
  for (const records of [batch(['a']), batch(['b']), findBoundary(), batch(['c'])])
    await sendBatch(cluster, { topic: 't', partition: 0, records });
  await run(`backup @backup -b ${address}`);
  const saved = (await readBackupManifest(path('backup'))).partitions.find(({ topic }) => topic === 't')!;
  expect(readdirSync(partitionFolder(path('backup'), saved)).map(Number.parseFloat)).toEqual([0, 2]);
});
