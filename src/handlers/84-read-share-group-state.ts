import type { ReadShareGroupStateRequest } from '../../protocol';
import { stateHandler } from './share-states';

type Requested = ReadShareGroupStateRequest['topics'][number]['partitions'][number];

/**
 * ReadShareGroupState: v0.
 *
 * Behaviour: returns the state of share partitions. The leader epoch in the request fences writes from
 * earlier leaders.
 */
export const readShareGroupState = stateHandler(
  84,
  'read',
  ({ leaderEpoch }: Requested) => ({ leaderEpoch }),
  (result, found) => ({
    ...result,
    stateEpoch: found?.stateEpoch ?? 0,
    startOffset: found?.startOffset ?? 0,
    stateBatches: [...(found?.batches ?? [])],
  }),
);
