/** Requests that transactions send to the brokers of the cluster, this one included. */
import type {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  InputOf,
  WriteTxnMarkersRequest,
  WriteTxnMarkersResponse,
} from '../../../protocol';
import type { RespondWhen } from '../../replicated/machine';
import type { TopicPartition } from './types';

/**
 * Requests of the Kafka protocol to the leader or coordinator in charge. `done(null)`: no response will come,
 * and it is unknown if the request had an effect. `done` is called once, possibly before the call returns.
 */
export interface TransactionBrokers {
  /** Node id; -1 without a leader, null if this broker does not know the partition. */
  leaderOf(partition: TopicPartition): number | null;
  /** See `Elections.maybeWait`. A single broker leaves it out. */
  maybeAwaitElections?(partitions: readonly TopicPartition[], done: () => void): boolean;
  /** Of partitions that existed before this call, reports those that have certainly been deleted. */
  findDeleted(
    partitions: readonly TopicPartition[],
    done: (deleted: readonly TopicPartition[]) => void,
  ): void;
  /** Reports the partitions that were certainly mirrors after this call, and so have no records of local producers. */
  findMirrored(
    partitions: readonly TopicPartition[],
    done: (mirrored: readonly TopicPartition[]) => void,
  ): void;
  /** `Partition.isOnlyCopy` of a partition on this broker. */
  isOnlyHere(partition: TopicPartition): boolean;
  /** Number of partitions of a topic; 0 if it does not exist. */
  partitionCountOf(topic: string): number;
  writeTxnMarkers(
    nodeId: number,
    request: WriteTxnMarkersRequest,
    respondWhen: RespondWhen,
    done: (response: InputOf<typeof WriteTxnMarkersResponse> | null) => void,
  ): void;
  /** Version 5, which brokers use for several transactions at once. */
  addPartitionsToTxn(
    nodeId: number,
    request: AddPartitionsToTxnRequest,
    respondWhen: RespondWhen,
    done: (response: InputOf<typeof AddPartitionsToTxnResponse> | null) => void,
  ): void;
}
