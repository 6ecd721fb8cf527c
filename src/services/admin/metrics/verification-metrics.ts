/** Metrics of the comparison of replicas in the background. */
import type { VerificationCounters } from '../../../telemetry/counters';
import { type Family, single } from './exposition';

export function* verificationFamilies({
  divergentPartitions,
  results,
}: VerificationCounters): Generator<Family> {
  yield single(
    'pyralog_divergent_partitions',
    'gauge',
    'Partitions whose replicas this broker has found to differ: see pyralog cluster verify',
    divergentPartitions,
  );
  yield {
    name: 'pyralog_replica_verifications_total',
    type: 'counter',
    help: 'Background comparisons of the replicas of a partition, by result: equal, different or incomplete',
    samples: Object.entries(results).map(([result, value]) => ({ labels: { result }, value })),
  };
}
