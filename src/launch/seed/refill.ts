/** Appends seed records again to topics that were emptied, and whose offsets therefore continue. */
import { CompressionCode } from '../../../protocol/batch';
import { partitionKey } from '../../client/admin/offsets';
import type { Cluster } from '../../client/cluster';
import { Producer } from '../../client/produce/producer';
import type { Remains } from '../../test-controls/common/reseeding';
import { SeedBatches } from './batches';
import type { Seeds } from './seeds';

/** Returns the seeds that are left for `applySeeds`. */
export async function refill(
  cluster: Cluster,
  seeds: Seeds,
  { liveGroupIds, starts }: Remains,
): Promise<Seeds> {
  const producers = new Map<string, Producer>();
  for (const topic of seeds.records.keys()) {
    if (!starts.has(partitionKey({ topic, partition: 0 }))) continue;
    const producer = new Producer(cluster, {
      topic,
      acks: -1,
      compression: CompressionCode.none,
      partition: null,
      allowAutoTopicCreation: false,
    });
    await producer.start();
    producers.set(topic, producer);
  }
  const counts = new Map(Array.from(producers, ([topic, { partitionCount }]) => [topic, partitionCount]));
  // The first load has given the warnings.
  for (const round of counts.size === 0 ? [] : new SeedBatches(seeds, counts, () => {}, true).rounds())
    await Promise.all(round.map((batch) => producers.get(batch[0]!.topic)!.write(batch)));
  return {
    ...seeds,
    records: new Map([...seeds.records].filter(([topic]) => !producers.has(topic))),
    offsets: seeds.offsets
      .filter(({ group }) => !liveGroupIds.has(group))
      .map((seed) => ({ ...seed, offset: seed.offset + (starts.get(partitionKey(seed)) ?? 0) })),
  };
}
