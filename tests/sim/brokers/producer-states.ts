/** Compares what a replica knows of its producers with the batches of its log. */
import {
  baseOffsetOf,
  batchPositions,
  isControl,
  lastSequenceOf,
  producerEpochOf,
  producerIdOf,
} from '../../../protocol/batch';
import type { ProducerEntry } from '../../../src/partition/producers/producer-entry';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { check } from '../violation';
import type { Scene } from './scene';

export const mayForgetProducers = (scene: Scene): boolean =>
  scene.has('producerExpiry') || scene.plan.fullNodeIds !== undefined;

export const producersOf = ({ producers }: PartitionReplica): ProducerEntry[] =>
  Array.from(producers.describe(), ({ producerId }) =>
    structuredClone(producers.inspect().table.get(producerId)!),
  );

/**
 * Compaction must keep the last batch of each known producer, if only as a header: an export or a rebuilt state has no other
 * source for its sequence.
 *
 * @param log  The whole log from `startOffset` on.
 */
export function checkLastBatches(
  where: string,
  producers: readonly ProducerEntry[],
  log: readonly Buffer[],
  startOffset: number,
): void {
  const lastInLog = new Map<number, string>();
  for (const bytes of log) {
    for (const at of batchPositions(bytes)) {
      if (isControl(bytes, at)) continue;
      const text = describe(producerEpochOf(bytes, at), lastSequenceOf(bytes, at), baseOffsetOf(bytes, at));
      lastInLog.set(producerIdOf(bytes, at), text);
    }
  }
  for (const { batches, producerEpoch, producerId } of producers) {
    const last = batches.at(-1);
    if (last === undefined || last.firstOffset < startOffset) continue;
    const known = describe(producerEpoch, last.lastSequence, last.firstOffset);
    const found = lastInLog.get(producerId) ?? 'no batch';
    check(
      found === known,
      () => `producers: ${where}: producer ${producerId} has ${known}, and its log has ${found}`,
    );
  }
}

const describe = (epoch: number, sequence: number, offset: number): string =>
  `epoch ${epoch} and sequence ${sequence} at offset ${offset}`;
