import { asOffset, type WriteShareGroupStateRequest } from '../../protocol';
import { stateHandler } from './share-states';

type Asked = WriteShareGroupStateRequest['topics'][number]['partitions'][number];

/**
 * WriteShareGroupState: v0-1.
 *
 * Behaviour: adds to what a share group has done with partitions.
 * Versions: v1 how many records behind the start need no delivery (KIP-1226).
 */
export const writeShareGroupState = stateHandler(
  85,
  'write',
  ({ deliveryCompleteCount, leaderEpoch, startOffset, stateBatches, stateEpoch }: Asked) => ({
    stateEpoch,
    leaderEpoch,
    startOffset: asOffset(startOffset),
    deliveryCompleteCount,
    batches: stateBatches.map((batch) => ({
      ...batch,
      firstOffset: asOffset(batch.firstOffset),
      lastOffset: asOffset(batch.lastOffset),
    })),
  }),
  (result) => result,
);
