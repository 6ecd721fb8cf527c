/** `topic:0,topic:1-3,:5-`: topics by expression and partitions by number, as `kafka-get-offsets` takes them. */
import { JavaError } from './java/errors';
import { patternOf } from './topics/names';

export type PartitionFilter = (topic: string, partition: number) => boolean;

/** @throws JavaError */
export function partitionFilter(rules: string): PartitionFilter {
  const filters = rules.split(',').map((rule): PartitionFilter => {
    const match = /^([^:,]*)(?::(?:(\d*)|(?:(\d*)-(\d*))))?$/.exec(rule);
    if (match === null)
      throw new JavaError(
        'java.lang.RuntimeException',
        `org.apache.kafka.tools.TerseException: Invalid rule specification: ${rule}`,
      );
    const [, name, one, from, end] = match;
    const isTopic = name === '' ? () => true : patternOf(name!);
    const isPartition = (partition: number): boolean => {
      if (one) return partition === Number(one);
      // The upper bound is exclusive.
      return partition >= Number(from ?? 0) && (!end || partition < Number(end));
    };
    return (topic, partition) => isTopic(topic) && isPartition(partition);
  });
  return (topic, partition) => filters.some((filter) => filter(topic, partition));
}
