import { stateHandler } from './share-states';

/**
 * ReadShareGroupStateSummary: v0-1.
 *
 * Behaviour: tells where partitions begin for a share group.
 * Versions: v1 how many records behind the start need no delivery (KIP-1226).
 */
export const readShareGroupStateSummary = stateHandler(
  87,
  'summarize',
  () => null,
  (result, found) => ({
    ...result,
    stateEpoch: found?.stateEpoch ?? 0,
    leaderEpoch: found?.leaderEpoch ?? 0,
    startOffset: found?.startOffset ?? 0,
    deliveryCompleteCount: found?.deliveryCompleteCount ?? -1,
  }),
);
