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
