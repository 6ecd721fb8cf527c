/** Blocks of producer ids (KIP-730): a broker assigns the ids of its block without asking the controller. */
import type { ControllerOutcome, ControllerState } from './state';

export const PRODUCER_ID_BLOCK_SIZE = 1000;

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
): ControllerOutcome<ProducerIdBlock> {
  const firstProducerId = Math.max(state.nextProducerId, producerIdMin);
  const nextProducerId = firstProducerId + PRODUCER_ID_BLOCK_SIZE;
  return {
    records: [{ kind: 'producer-ids', brokerId, brokerEpoch, nextProducerId }],
    response: { firstProducerId, size: PRODUCER_ID_BLOCK_SIZE },
  };
}
