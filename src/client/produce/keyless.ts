/** Places records that have neither a key nor a partition. */
import { isOffline, type TopicPartition } from '../cluster';

/** The partitions take turns. As in Kafka, offline ones are left out unless there are no others. */
export function keylessPartition(partitions: readonly TopicPartition[], turn: number): number {
  const online = partitions.some(isOffline) ? partitions.filter((one) => !isOffline(one)) : partitions;
  return online.length === 0 ? turn % partitions.length : online[turn % online.length]!.index;
}
