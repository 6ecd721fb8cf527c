/** Metrics of the background scan. */
import type { VerificationCounters } from '../../../telemetry/counters';
import { type Family, single } from './exposition';

export function* verificationFamilies({
  damagedPartitions,
  divergentPartitions,
  passes,
  results,
}: VerificationCounters): Generator<Family> {
  yield single(
    'pyralog_divergent_partitions',
    'gauge',
    'Partitions whose replicas this broker has found to differ; pyralog cluster verify has the details',
    divergentPartitions,
  );
  yield single(
    'pyralog_damaged_partitions',
    'gauge',
    'Partitions with only one replica, whose log the background scan has found damaged',
    damagedPartitions,
  );
  yield single(
    'pyralog_scan_passes_total',
    'counter',
    'Passes that the background scan has completed',
    passes,
  );
  yield {
    name: 'pyralog_replica_verifications_total',
    type: 'counter',
    help: 'Background comparisons of the replicas of a partition, by result: equal, different or incomplete',
    samples: Object.entries(results).map(([result, value]) => ({ labels: { result }, value })),
  };
}
