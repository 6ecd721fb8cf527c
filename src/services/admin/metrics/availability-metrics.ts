/** Partitions that reject writes or have a single copy, with the reasons that `pyralog cluster status` shows. */
import type { RunningBroker } from '../../../broker/broker';
import { type Family, type Sample, single } from './exposition';

/** @param brokers  Those of this process; not empty. */
export function* availabilityFamilies(brokers: readonly RunningBroker[]): Generator<Family> {
  const { availability, metadata } = brokers[0]!.services;
  const counts = { 'no-writes': 0, 'one-copy': 0, degraded: 0, 'at-risk': 0 };
  function* samples(): Generator<Sample | null> {
    for (const problem of availability.problems()) {
      // Reported by one broker, so that sums are correct: the leader, else the controller. Without either, by
      // all.
      const reporter = problem === null || problem.leaderId < 0 ? metadata.controllerId : problem.leaderId;
      if (problem === null || (reporter >= 0 && !brokers.some(({ nodeId }) => nodeId === reporter))) {
        yield null;
        continue;
      }
      const { effect, partition, reason, topic } = problem;
      counts[effect]++;
      yield { labels: { topic, partition, effect, reason }, value: 1 };
    }
  }
  yield {
    name: 'pyralog_partition_problem',
    help: '1 for each partition that rejects writes or has too little redundancy; the labels say how and why',
    type: 'gauge',
    samples: samples(),
  };
  // The samples above have been consumed by now.
  yield single(
    'pyralog_unwritable_partitions',
    'gauge',
    'Partitions that reject writes',
    counts['no-writes'],
  );
  yield single(
    'pyralog_single_copy_partitions',
    'gauge',
    'Partitions that accept writes but have only one copy; always 0 on a single broker',
    counts['one-copy'],
  );
}
