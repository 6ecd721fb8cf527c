/** Blocks of producer ids (KIP-730): a broker assigns the ids of its block without asking the controller. */
import type { Random } from '../../host/host';
import { RECOVERY_TERM_GAP } from '../../partition/raft/recovered';
import type { ControllerOutcome, ControllerState } from './state';

export const PRODUCER_ID_BLOCK_SIZE = 1000;

/**
 * A recovered metadata log may lack blocks that were assigned, and a partition would drop the first batches of a
 * producer with a reused id as duplicates. So each recovery begins a new range of this size.
 */
export const IDS_PER_RECOVERY = 2 ** 36;

/**
 * Mirrored batches keep the producer ids of their source. After an export, Kafka rebuilds its producers from all batches,
 * and would take a running producer for the source's one with the same id. So a cluster that has had a mirror issues ids
 * far above Kafka's and below those of a recovery. The floor is random, because the source may have had a mirror too.
 */
export const mirrorTargetFloor = (random: Random): number =>
  IDS_PER_RECOVERY / 4 + random.below(IDS_PER_RECOVERY / 4);

export interface ProducerIdBlock {
  readonly firstProducerId: number;
  readonly size: number;
}

/** The block belongs to the broker for good: ids that it did not assign before it stops are never used. */
export function allocateProducerIdBlock(
  state: ControllerState,
  brokerId: number,
  brokerEpoch: number,
  producerIdMin = 0,
  controllerEpoch = 0,
): ControllerOutcome<ProducerIdBlock> {
  const recoveries = Math.floor(controllerEpoch / RECOVERY_TERM_GAP);
  const firstProducerId = Math.max(state.nextProducerId, producerIdMin, recoveries * IDS_PER_RECOVERY);
  const nextProducerId = firstProducerId + PRODUCER_ID_BLOCK_SIZE;
  return {
    records: [{ kind: 'producer-ids', brokerId, brokerEpoch, nextProducerId }],
    response: { firstProducerId, size: PRODUCER_ID_BLOCK_SIZE },
  };
}
