import { utimesSync } from 'node:fs';
import fs from 'node:fs/promises';
import { join } from 'node:path';
import { checkStopped } from '../../../../src/migration/kafka-dir/running';
import { outcomeOf } from './support/file-system';
import { create } from './support/work';

const NOW_MS = 1e12;
const WATERMARKS = 'replication-offset-checkpoint';
const [OLDER, NEWEST, INDEX] = ['1.log', '2.log', '2.timeindex'].map(
  (name) => `__cluster_metadata-0/${name}`,
) as [string, string, string];
const touch = (path: string, atMs: number): void => utimesSync(path, atMs / 1000, atMs / 1000);

test.each([
  [0x801n, '08:01:77', /Kafka is running/],
  [0x110305n, '103:105:77', /Kafka is running/],
  [0x801n, '08:01:777', /^accepted/],
  [0x801n, '08:02:77', /^accepted/],
  [0x801n, null, /^accepted/],
])('inode 77 of device %s, with a lock on %s, gives %s', async (dev, lock, expected) => {
  const directory = create();
  jest.spyOn(fs, 'stat').mockResolvedValueOnce({ dev, ino: 77n } as never);
  jest.spyOn(fs, 'readFile').mockImplementationOnce(async () => {
    if (lock === null) throw Object.assign(new Error('denied'), { code: 'EACCES' });
    return `1: POSIX  ADVISORY  WRITE 9 ${lock} 0 EOF\n`;
  });
  expect(await outcomeOf(checkStopped(directory))).toMatch(expected);
});

test.each([
  [6_000, null, 0, /^accepted/],
  [5_000, null, 1_000, /^accepted/],
  [-9_000, null, 6_000, /^accepted/],
  [5_000, WATERMARKS, 100, /Kafka is running/],
  [5_000, NEWEST, 100, /Kafka is running/],
  [5_000, OLDER, 1_000, /^accepted/],
  [5_000, INDEX, 1_000, /^accepted/],
])(
  'files that are %i ms old, with writes to %s, are watched for %i ms',
  async (ageMs, written, watchedMs, expected) => {
    const names = ['.lock', WATERMARKS, OLDER, NEWEST, INDEX];
    const directory = create(...names.map((name) => ({ [name]: '' })));
    for (const name of names) touch(join(directory, name), NOW_MS - ageMs);
    let nowMs = NOW_MS;
    jest.spyOn(Date, 'now').mockImplementation(() => nowMs);
    jest.spyOn(globalThis, 'setTimeout').mockImplementation(((run: () => void, delayMs: number) => {
      nowMs += delayMs;
      if (written !== null) touch(join(directory, written), nowMs);
      run();
    }) as never);
    expect(await outcomeOf(checkStopped(directory))).toMatch(expected);
    expect(nowMs - NOW_MS).toBe(watchedMs);
  },
);
