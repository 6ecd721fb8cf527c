import fs from 'node:fs';
import os from 'node:os';
import { Volume } from '../../../storage/disk/volume';

const ROOT = os.tmpdir();
const real = fs.statfsSync(ROOT);
const spaceOf = (volume: Volume): Promise<readonly [number, number]> =>
  new Promise((resolve, reject) =>
    volume.space((error, totalBytes, usableBytes) =>
      error === null ? resolve([totalBytes, usableBytes]) : reject(error),
    ),
  );

/** What Node says of a volume: the counts of the real one, with other sizes. */
function found(sizes: { readonly bsize: number; readonly frsize?: number }): void {
  const { frsize: _, ...older } = real as fs.StatsFs & { readonly frsize?: number };
  jest.spyOn(fs, 'statfs').mockImplementation(((
    _path: string,
    done: (error: null, stats: object) => void,
  ) => {
    setImmediate(() => done(null, { ...older, ...sizes }));
  }) as unknown as typeof fs.statfs);
}

afterEach(() => jest.restoreAllMocks());

test('space is counted in fragments, not in blocks', async () => {
  found({ bsize: 1 << 20, frsize: 512 });
  expect(await spaceOf(new Volume(ROOT))).toEqual([real.blocks * 512, real.bavail * 512]);
});

test('without a fragment size, small blocks are taken for it', async () => {
  found({ bsize: 1024 });
  expect(await spaceOf(new Volume(ROOT))).toEqual([real.blocks * 1024, real.bavail * 1024]);
});

// Folders that Docker Desktop shares with a container name 1 MiB, and mean 4 KiB.
const onLinux = process.platform === 'linux' ? test : test.skip;
onLinux('if the runtime does not name it for large blocks, the system does', async () => {
  found({ bsize: 1 << 20 });
  const volume = new Volume(ROOT);
  for (let count = 0; count < 2; count++)
    expect(await spaceOf(volume)).toEqual([real.blocks * real.bsize, real.bavail * real.bsize]);
});
