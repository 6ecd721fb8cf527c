import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { sendBatch } from '../../../../src/client/produce/send-batch';
import { useSites } from '../../../support/backup-sites';
import { batch } from '../../../support/topics';

const { path, start } = useSites();
const BATCH_SIZE_BYTES = 4_000_000;

/** Reports a container of 256 MiB to the command, and prints the most buffers that were in use at a write to a file. */
const PRELOAD = `process.constrainedMemory = () => 256 << 20;
let peakBytes = 0;
require('node:fs/promises').open(__filename).then((file) => {
  const prototype = Object.getPrototypeOf(file);
  const { appendFile } = prototype;
  prototype.appendFile = function (bytes) {
    gc();
    gc();
    peakBytes = Math.max(peakBytes, process.memoryUsage().arrayBuffers);
    return appendFile.call(this, bytes);
  };
  return file.close();
});
process.on('exit', () => process.stderr.write(String(peakBytes)));`;

test('in a small container, a backup holds only the large batch that it is writing', async () => {
  const config = { 'log.retention.ms': -1, 'message.max.bytes': 2 * BATCH_SIZE_BYTES };
  const { address, cluster, create } = await start('data', { config });
  await create('t', 4);
  const records = batch(['x'.repeat(BATCH_SIZE_BYTES)]);
  for (let count = 0; count < 8; count++)
    await sendBatch(cluster, { topic: 't', partition: count % 4, records });
  writeFileSync(path('preload.cjs'), PRELOAD);
  const { stderr, stdout } = await promisify(execFile)(process.execPath, [
    '--expose-gc',
    '--require',
    path('preload.cjs'),
    'dist/pyralog.js',
    'cluster',
    'backup',
    path('backup'),
    '-b',
    address,
  ]);
  expect(stdout).toContain(`${8 * records.length} bytes are copied and verified`);
  expect(Math.floor(Number(stderr) / BATCH_SIZE_BYTES)).toBe(1);
});
