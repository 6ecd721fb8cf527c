import type { ReadShareGroupStateRequest } from '../../protocol';
import { stateHandler } from './share-states';

type Asked = ReadShareGroupStateRequest['topics'][number]['partitions'][number];

/**
 * ReadShareGroupState: v0.
 *
 * Behaviour: returns what share groups have done with partitions. The epoch of the leader that asks keeps earlier leaders
 * from changing it.
 */
export const readShareGroupState = stateHandler(
  84,
  'read',
  ({ leaderEpoch }: Asked) => ({ leaderEpoch }),
  (result, found) => ({
    ...result,
    stateEpoch: found?.stateEpoch ?? 0,
    startOffset: found?.startOffset ?? 0,
    stateBatches: [...(found?.batches ?? [])],
  }),
);
