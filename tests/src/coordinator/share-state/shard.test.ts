import { type KeptState, truncated } from '../../../../src/coordinator/share-state/shard';
import { DeliveryState, NO_START } from '../../../../src/coordinator/share-state/types';

const batches = [DeliveryState.available, DeliveryState.acknowledged, DeliveryState.archived].map(
  (deliveryState, at) => ({
    firstOffset: 10 + 5 * at,
    lastOffset: 14 + 5 * at,
    deliveryState,
    deliveryCount: 1,
  }),
);

test.each([
  [30, 10, [14, 19, 24], 10],
  [22, 10, [14, 19, 21], 7],
  [20, 10, [14, 19], 5],
  [5, 5, [], 0],
])(
  'truncated at %d, a state starts at %d, has batches up to %j and %d completed records',
  (end, ...expected) => {
    const state = truncated({ startOffset: 10, batches } as unknown as KeptState, end);
    expect([
      state.startOffset,
      state.batches.map(({ lastOffset }) => lastOffset),
      state.deliveryCompleteCount,
    ]).toEqual(expected);
  },
);

test('a state without a start offset keeps its unknown count', () => {
  const state = { startOffset: NO_START, batches: [], deliveryCompleteCount: -1 } as unknown as KeptState;
  expect(truncated(state, 5)).toEqual(state);
});
