/** Which replica a consumer should read from (KIP-392). */

import { ErrorCode } from '../../protocol';
import { isRackAwareSelector } from '../config/built-in-classes';
import type { FetchOutcome, Partition } from '../partition/types';
import type { BrokerServices } from './handler';

/**
 * Node id of an in-sync replica in the consumer's rack. Null if the consumer should read here: this replica
 * is not the leader, is in that rack, or `replica.selector.class` does not select by rack.
 */
export function nearbyReplica(partition: Partition, rackId: string, broker: BrokerServices): number | null {
  if (rackId === '' || !partition.isLeader || partition.replicas.length === 1) return null;
  const { config, fitness, metadata, nodeId } = broker;
  if (config.rack === rackId || !isRackAwareSelector(config.value('replica.selector.class') ?? ''))
    return null;
  const { brokers } = metadata.image;
  const isNearby = (id: number): boolean => id !== nodeId && brokers.get(id)?.rack === rackId;
  return partition.caughtUpReplicas.find((id) => isNearby(id) && fitness.reasonOf(id) === null) ?? null;
}

/** An empty result, so that the consumer fetches from the other replica at once. */
export function sentNearby({ highWatermark, lastStableOffset, startOffset }: Partition): FetchOutcome {
  return {
    errorCode: ErrorCode.NONE,
    highWatermark,
    lastStableOffset,
    logStartOffset: startOffset,
    abortedTransactions: null,
    divergingEpoch: null,
    buffers: [],
    sizeBytes: 0,
    release() {},
  };
}
