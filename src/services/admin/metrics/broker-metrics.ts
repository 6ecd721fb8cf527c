/** State of the broker as a whole. */
import type { RunningBroker } from '../../../broker/broker';
import { type Family, single } from './exposition';
import { SPELLINGS } from './spellings';

/** Values of Kafka's BrokerState. */
const STARTING = 1;
const RUNNING = 3;
const SHUTTING_DOWN = 7;

/** @param broker  null until it serves clients. */
export function* brokerFamilies(broker: RunningBroker | null): Generator<Family> {
  const notReadyReason = broker?.notReadyReason() ?? null;
  const isStopping = notReadyReason === 'stopping';
  const state = broker === null ? STARTING : isStopping ? SHUTTING_DOWN : RUNNING;
  yield single('kafka_server_kafkaserver_brokerstate', 'gauge', '1 starting, 3 serving, 7 stopping', state);
  yield single(
    'kafka_log_logmanager_offlinelogdirectorycount',
    'gauge',
    '1 while writes to the disk fail',
    notReadyReason === null || isStopping ? 0 : 1,
  );
  const unclean = 'Partitions that were restarted empty by a request to this broker';
  const elections = broker?.services.counters.uncleanElections ?? 0;
  for (const [suffix, type] of SPELLINGS) {
    yield single(
      `kafka_controller_controllerstats_uncleanleaderelections${suffix}`,
      type,
      unclean,
      elections,
    );
  }
  // This cannot happen here, but dashboards and alerts expect the metric and need a healthy value.
  const errors = 'Always 0: a broker that cannot apply its metadata does not serve clients';
  yield single('kafka_controller_kafkacontroller_metadataerrorcount', 'gauge', errors, 0);
}
