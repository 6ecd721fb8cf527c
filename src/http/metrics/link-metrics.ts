/**
 * Bytes between the brokers of the cluster. They exchange everything on the same connections, above all the
 * records of replicated partitions and those of the metadata log, so Kafka's counters of either are the same here.
 */
import type { LinkTraffic } from '../../telemetry/counters';
import { type Family, single } from './exposition';

export function* linkFamilies({ bytesIn, bytesOut }: LinkTraffic): Generator<Family> {
  for (const [direction, channel, help, sizeBytes] of [
    ['in', 'incoming', 'Bytes that other brokers sent to this one', bytesIn],
    ['out', 'outgoing', 'Bytes that this broker sent to others', bytesOut],
  ] as const) {
    const replication = `kafka_server_brokertopicmetrics_replicationbytes${direction}`;
    yield single(`${replication}_total`, 'counter', help, sizeBytes);
    yield single(`${replication}persec`, 'untyped', help, sizeBytes);
    yield single(`kafka_server_raftchannelmetrics_${channel}_byte_total`, 'counter', help, sizeBytes);
    yield single(`kafka_server_raft_channel_metrics_${channel}_byte`, 'untyped', help, sizeBytes);
  }
}
