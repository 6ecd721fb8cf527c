// When the state of an earlier release is compared with the log, and what happens if the log cannot be read.
import {
  decodeSavedState,
  encodeSavedState,
  type SavedState,
} from '../../../../src/partition/log/saved-state';
import { proposeLogStart } from '../../../../src/partition/replica/commands';
import { textBatch } from '../../../support/fixtures';
import { PartitionWorld, TOPIC_ID } from '../../../support/partition-world';
import { compact, endMarker, RANDOM_LOG_CONFIG } from '../../../support/random-log';

/** Opens a compacted log with transactions and an unchecked state, of which the first `errorCount` reads fail. */
function upgraded(errorCount: number, ...changes: ((state: SavedState) => void)[]) {
  const world = new PartitionWorld();
  const before = world.create(0, RANDOM_LOG_CONFIG);
  for (let sequence = 0; sequence < 6; sequence++) {
    world.append(before, textBatch('k=v', { producer: `7/0/${sequence}`, isTransactional: true }));
    world.append(before, endMarker(7, sequence > 0), { origin: 'coordinator' });
  }
  proposeLogStart(before, 2);
  world.pass(100);
  compact(world, world.machine.host, before);
  world.restart();
  const log = world.store.log({ topicId: TOPIC_ID, partition: 0 })!;
  const state = decodeSavedState(log.savedState!.bytes);
  for (const change of changes) change(state);
  log.saveState(log.savedState!.index, encodeSavedState(state));
  const { failNext } = world.machine.disk.faults;
  for (let count = 0; count < errorCount; count++)
    failNext.push({ operation: 'read', path: /logs/, code: 'EIO' });
  return { failNext, partition: world.create(0, RANDOM_LOG_CONFIG), world };
}

function moved({ memberships }: SavedState): void {
  memberships[0] = { ...memberships[0]!, index: 2 };
}

test('a broker that has always run alone does not scan its log', () => {
  const { failNext, partition } = upgraded(1);
  expect([failNext.length, partition.log.savedState!.isChecked]).toEqual([1, true]);
});

test.each([
  [2, true],
  [3, false],
])(
  'after %i read errors the only replica serves; it is checked and compacts: %s',
  (errorCount, isChecked) => {
    const { failNext, partition, world } = upgraded(errorCount, moved);
    const { cleanedOffset } = partition.log;
    for (let count = 0; count < 8; count++) world.append(partition, textBatch('k=v'));
    expect([failNext.length, partition.highWatermark]).toEqual([0, 20]);
    compact(world, world.machine.host, partition);
    expect(partition.log.cleanedOffset > cleanedOffset).toBe(isChecked);
    expect(partition.membership.appliedState!.isChecked).toBe(isChecked);
  },
);

test.each([
  [1, false],
  [3, true],
])(
  'a surplus aborted transaction that ends at %i, in a log from 2, causes a warning: %s',
  (lastOffset, isWrong) => {
    const aborted = [{ producerId: 7, firstOffset: 0, lastOffset, lastStableOffset: lastOffset + 1 }];
    const { partition, world } = upgraded(0, moved, ({ producers }) =>
      producers.replaceTransactions({ aborted, open: [] }),
    );
    expect(partition.producers.allTransactions().aborted).toEqual([]);
    expect(world.lines.some((line) => line.includes('wrong list'))).toBe(isWrong);
  },
);

test('the scan includes the last entry of the state, here the marker of an abort', () => {
  const world = new PartitionWorld();
  const before = world.create(0, RANDOM_LOG_CONFIG);
  world.append(before, textBatch('k=v', { producer: '7/0/0', isTransactional: true }));
  world.append(before, endMarker(7, false), { origin: 'coordinator' });
  world.restart();
  const log = world.store.log({ topicId: TOPIC_ID, partition: 0 })!;
  const state = decodeSavedState(log.savedState!.bytes);
  const aborted = { producerId: 7, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 };
  state.producers.replaceTransactions({ aborted: [aborted, aborted], open: [] });
  log.saveState(log.lastIndex, encodeSavedState(state));
  const { producers } = world.create(0, RANDOM_LOG_CONFIG);
  expect(producers.allTransactions()).toEqual({ aborted: [aborted], open: [] });
});
