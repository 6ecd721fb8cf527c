import { ErrorCode } from '../../../../protocol';
import { buildBatch } from '../../../../protocol/batch';
import type { FetchRequest } from '../../../../src/partition/types';
import { textBatch } from '../../../support/fixtures';
import { PartitionWorld, recordsIn } from '../../../support/partition-world';

/** Fetches from a partition of three records that a test has cleared up to `clearedOffset`. */
function fetchCleared(clearedOffset: number, offset: number, request: Partial<FetchRequest> = {}) {
  const world = new PartitionWorld();
  const partition = world.create();
  for (const text of 'abc') world.append(partition, textBatch(text));
  Object.assign(world.machine.host, { clearedOffset: () => clearedOffset });
  return world.fetch(partition, offset, request);
}

test.each([
  [2, 0, '2:c'],
  [2, 2, '2:c'],
  [1, 2, '2:c'],
  [2, -1, 'OFFSET_OUT_OF_RANGE'],
])('after a clear up to offset %i, a fetch at %i gets %s', (clearedOffset, offset, expected) => {
  expect(recordsIn(fetchCleared(clearedOffset, offset))).toBe(expected);
});

test('if no record follows the clear, an empty batch moves the consumer to the end', () => {
  const filler = buildBatch({ baseOffset: 2, lastOffsetDelta: 0, leaderEpoch: 1, records: [] });
  const { buffers, sizeBytes } = fetchCleared(3, 0);
  expect([buffers, sizeBytes]).toEqual([[filler], filler.length]);
  expect(fetchCleared(3, 3).buffers).toEqual([]);
});

test('a fetch before the clear that fails gets no empty batch', () => {
  expect(fetchCleared(3, 0, { currentLeaderEpoch: 9 })).toMatchObject({
    errorCode: ErrorCode.UNKNOWN_LEADER_EPOCH,
    buffers: [],
  });
});
