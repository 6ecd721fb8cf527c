import type { FetchPark } from '../../../../src/partition/log/purgatory';
import { textBatch } from '../../../support/fixtures';
import { PartitionWorld } from '../../../support/partition-world';

const BATCH_BYTES = textBatch('a=1').length;

test.each([
  ['no limit', undefined, [false, false, true, true]],
  ['a limit of min_bytes', 3 * BATCH_BYTES, [false, false, true, true]],
  ['a lower limit', 3 * BATCH_BYTES - 1, [false, false, false, false]],
])(
  'a partition with %s counts towards min_bytes only what the fetch can return',
  (_, sizeBytesMax, expected) => {
    const world = new PartitionWorld();
    const partition = world.create();
    const positions = [
      sizeBytesMax === undefined ? { partition, offset: 0 } : { partition, offset: 0, sizeBytesMax },
    ];
    const request = {
      positions,
      isolation: 'read_uncommitted',
      sizeBytesMin: 3 * BATCH_BYTES,
      waitMs: 5_000,
    } as const;
    let isFirstWoken = false;
    world.partitions.parkFetch(request, () => (isFirstWoken = true));
    for (const isDue of expected) {
      world.append(partition, textBatch('a=1'));
      world.pass(10);
      let isNewWoken = false;
      world.partitions.parkFetch(request, () => (isNewWoken = true));
      expect([isFirstWoken, isNewWoken]).toEqual([isDue, isDue]);
    }
  },
);

const WAITING = { isolation: 'read_uncommitted', sizeBytesMin: 1_000, waitMs: 5_000 } as const;

test.each([
  [1, 101, 101],
  [0, 101, 50],
  [0, 1, 1],
])(
  'for a fetch at offset 1, new batches from offset %i with %i bytes count as %i',
  (fromOffset, sizeBytes, countedBytes) => {
    const world = new PartitionWorld();
    const partition = world.create();
    world.append(partition, textBatch('a=1'));
    const park = world.partitions.parkFetch(
      { ...WAITING, positions: [{ partition, offset: 1 }] },
      () => {},
    ) as FetchPark;
    partition.watchers.grew('read_uncommitted', fromOffset, 2, sizeBytes, []);
    expect(park.missingSizeBytes).toBe(1_000 - countedBytes);
  },
);

test.each([
  [32, 40],
  [33, 31],
  [100, 10],
])('of 40 fetches of %i partitions, %i wake in the first turn', (length, firstCount) => {
  const world = new PartitionWorld();
  const partition = world.create();
  const positions = Array.from({ length }, () => ({ partition, offset: 0 }));
  const wake = jest.fn();
  for (let count = 0; count < 40; count++)
    (world.partitions.parkFetch({ ...WAITING, positions }, wake) as FetchPark).wake();
  const wokenAgain: FetchPark[] = [];
  partition.watchers.changed(wokenAgain);
  expect([wake.mock.calls.length, wokenAgain.length]).toEqual([firstCount, 0]);
  world.pass(100);
  expect(wake).toHaveBeenCalledTimes(40);
});
