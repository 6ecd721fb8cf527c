/** When a transaction hangs. The broker's warning and the command-line tools share this rule. */

/** The transaction of a producer in one partition. */
export interface PartitionTransaction {
  readonly topic: string;
  readonly partition: number;
  readonly producerId: number;
}

const keyOf = ({ partition, producerId, topic }: PartitionTransaction): string =>
  `${producerId} ${topic}-${partition}`;

/**
 * The open transactions that no coordinator will end. One that has just ended is among them too, so the caller must
 * check afterwards that they are still open.
 *
 * @param known  From all coordinators: the partitions that are still to get a marker.
 */
export function unknownToCoordinators<Open extends PartitionTransaction>(
  open: readonly Open[],
  known: readonly PartitionTransaction[],
): Open[] {
  const keys = new Set(known.map(keyOf));
  return open.filter((one) => !keys.has(keyOf(one)));
}
