import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backUp } from '../../../src/data-dir/backup';
import { Broker } from '../../../src/embedded';
import { lockDirectory } from '../../../src/host/node/directory-lock';
import { numbersBelow, readNumbers, writeNumbers } from '../../support/numbered-records';
import { isWindows } from '../../support/platform';

const config = { 'journal.file.bytes': 1 << 20, 'offsets.topic.num.partitions': 1 };

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-rescue-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

test.each([10, 150_000])(
  'a copy made while records of %i bytes are written has all that was acknowledged before',
  async (sizeBytes) => {
    const [data, copy] = [join(folder, 'data'), join(folder, 'copy')];
    const broker = await Broker.start({ config, storage: { directory: data } });
    let backup: Promise<unknown> | undefined;
    let isOver = false;
    const onWritten = (count: number): boolean => {
      if (count === 20)
        backup = backUp(data, copy).finally(() => {
          isOver = true;
        });
      return !isOver && count < 200;
    };
    await writeNumbers(broker.bootstrapServers, 't', onWritten, sizeBytes);
    await backup;
    await broker.stop();
    await expect(backUp(data, copy)).rejects.toThrow('already exists');
    const restored = await Broker.start({ config, storage: { directory: copy } });
    const numbers = await readNumbers(restored.bootstrapServers, 't');
    await restored.stop();
    expect(numbers).toEqual(numbersBelow(Math.max(20, numbers.length)));
  },
);

test('a copy has the permissions of the original, and cannot be inside it', async () => {
  const [data, copy] = [join(folder, 'data'), join(folder, 'copy')];
  await (await Broker.start({ config, storage: { directory: data } })).stop();
  chmodSync(data, 0o700);
  await backUp(data, copy);
  if (!isWindows) expect(statSync(copy).mode & 0o777).toBe(0o700);
  await expect(backUp(data, join(data, 'copy'))).rejects.toThrow('choose a directory outside of it');
});

test('a damaged directory gives no copy', async () => {
  const data = join(folder, 'data');
  await expect(backUp(data, join(folder, 'copy'))).rejects.toThrow('is not a data directory');
  await (await Broker.start({ config, storage: { directory: data } })).stop();
  for (const log of readdirSync(join(data, 'logs'))) rmSync(join(data, 'logs', log), { recursive: true });
  await expect(backUp(data, join(folder, 'copy'))).rejects.toThrow('__cluster_metadata-0 is damaged');
  expect(readdirSync(folder)).toEqual(['data']);
});

test('a backup replaces what an interrupted one left, and keeps no segment that no log uses', async () => {
  const [data, copy] = [join(folder, 'data'), join(folder, 'copy')];
  await (await Broker.start({ config, storage: { directory: data } })).stop();
  const deleted = join('logs', readdirSync(join(data, 'logs'))[0]!, '0000009999.data');
  writeFileSync(join(data, deleted), 'deleted by retention');
  mkdirSync(join(`${copy}.unfinished`, 'copy', 'logs'), { recursive: true });
  writeFileSync(join(`${copy}.unfinished`, 'notes.txt'), '');
  await expect(backUp(data, copy)).rejects.toThrow('contains notes.txt, which no backup has written');
  rmSync(join(`${copy}.unfinished`, 'notes.txt'));
  const running = await lockDirectory(`${copy}.unfinished`);
  await expect(backUp(data, copy)).rejects.toThrow('Another backup is writing');
  running.release();
  expect((await backUp(data, copy)).isWhole).toBe(true);
  expect([readdirSync(folder), existsSync(join(copy, deleted))]).toEqual([['copy', 'data'], false]);
});
