/**
 * Bytes exchanged between brokers. All traffic shares the same connections, including replicated records and
 * the metadata log, so Kafka's separate counters for the two have the same value here.
 */
import type { LinkTraffic } from '../../../telemetry/counters';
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
