/** Decides whether a record of `produce --json` keeps the partition that its input names. */
import type { Cluster } from '../../client/cluster';
import { partitionOf } from '../../client/produce/partitioner';
import { printable } from '../../text/printable';
import type { InputRecord } from './input-records';
import { tell } from './output';

export const PLACEMENTS = ['key', 'input'] as const;
const TOPIC_LENGTH_MAX = 249;

export interface PlacementArguments {
  readonly topic: string;
  readonly partition: number | undefined;
  readonly partitionBy: (typeof PLACEMENTS)[number] | undefined;
}

/** The returned function removes the partition from each record that the producer should place. */
export function recordPlacer(cluster: Cluster, argv: PlacementArguments, partitionCount: number) {
  const differing = new Map<string, boolean>();
  let hasWarned = false;

  /** The target's own name says nothing, because the records may come from another cluster. */
  async function hasOtherCount(source: string): Promise<boolean> {
    if (source === argv.topic || source.length > TOPIC_LENGTH_MAX) return false;
    const [found] = (await cluster.describe([source])).topics;
    if (found?.errorCode !== 0 || found.partitions.length === partitionCount) return false;
    tell(
      `Records are partitioned by key, because ${source} and ${argv.topic} have different numbers of partitions\n`,
    );
    return true;
  }

  function warnIfMisplaced({ key, line, partition }: InputRecord): void {
    if (hasWarned || partitionOf(key!, partitionCount) === partition) return;
    hasWarned = true;
    tell(
      `Warning: line ${line}: the record stays in partition ${partition}, but Kafka's default partitioner puts its key ` +
        `in partition ${partitionOf(key!, partitionCount)} of ${printable(argv.topic)}. Choose with --partition-by key or --partition-by input\n`,
    );
  }

  return async (batch: readonly InputRecord[]): Promise<readonly InputRecord[]> => {
    if (argv.partition !== undefined || batch.every(({ partition }) => partition === undefined)) return batch;
    const placed: InputRecord[] = [];
    for (const record of batch) {
      const { key, partition, source } = record;
      let keeps = (partition ?? 0) < partitionCount && (key === null || argv.partitionBy !== 'key');
      if (argv.partitionBy === undefined && key !== null && typeof partition === 'number' && source) {
        if (!differing.has(source)) differing.set(source, await hasOtherCount(source));
        if (differing.get(source)) keeps = false;
        if (keeps) warnIfMisplaced(record);
      }
      placed.push(keeps ? record : { ...record, partition: null });
    }
    return placed;
  };
}
