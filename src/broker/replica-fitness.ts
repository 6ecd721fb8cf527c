/** Derives the limits on entries that wait for the local disk from the limit on requests in progress. */

import type { LogStore } from '../../storage';
import type { BrokerConfig } from '../config/broker-config';
import type { ReplicaFitness } from '../partition/context';
import type { FitnessView } from '../telemetry/unfit-reasons';
import { cannotWrite } from '../telemetry/unfit-reasons';

/** With a small `queued.request.bytes`, a disk that works must still absorb bursts of producers with `acks=0`. */
const OVERRUN_SIZE_BYTES_MIN = 256 << 20;

export function replicaFitness(
  fitness: FitnessView,
  store: Pick<LogStore, 'pendingSizeBytes'>,
  { queuedRequestSizeBytesMax }: Pick<BrokerConfig, 'queuedRequestSizeBytesMax'>,
): ReplicaFitness {
  const overrunSizeBytes = Math.max(OVERRUN_SIZE_BYTES_MIN, 3 * queuedRequestSizeBytesMax);
  return {
    isFit: (nodeId) => fitness.reasonOf(nodeId) === null,
    hasBrokenDisk: (nodeId) => {
      const reason = fitness.reasonOf(nodeId);
      return reason === 'disk-failed' || reason === 'disk-stalled';
    },
    cannotWrite: (nodeId) => cannotWrite(fitness.reasonOf(nodeId)),
    isMajorityFull: (nodeIds) => {
      let fullCount = 0;
      for (const nodeId of nodeIds) if (fitness.reasonOf(nodeId) === 'disk-full') fullCount++;
      return 2 * fullCount > nodeIds.length;
    },
    isBacklogged: (isBackground) =>
      store.pendingSizeBytes > queuedRequestSizeBytesMax / (isBackground ? 2 : 1),
    isOverrun: () => {
      const sizeBytes = store.pendingSizeBytes;
      if (sizeBytes <= queuedRequestSizeBytesMax) return false;
      return sizeBytes > overrunSizeBytes || fitness.reason === 'disk-stalled';
    },
  };
}
