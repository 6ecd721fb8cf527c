/** What mirrors need of their broker. */
import type { BrokerServices } from '../../handlers/handler';
import type { Stream, StreamHandler } from '../../host/host';
import type { PartitionReplica } from '../../partition/replica/partition';
import type { Logger } from '../../telemetry/logger';

export interface MirrorContext {
  readonly services: Pick<BrokerServices, 'config' | 'endOffsets' | 'host' | 'metadata' | 'nodeId'>;
  readonly logger: Logger;
  replicaOf(topicId: string, index: number): PartitionReplica | undefined;
  /** Connects to a broker of this cluster, with the permissions of a broker. */
  connect(nodeId: number, stream: Stream): Promise<StreamHandler>;
}
