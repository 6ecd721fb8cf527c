/** What clients report of themselves, under names that begin with `kafka_client_`. */
import type { BrokerServices } from '../../handlers/handler';
import type { Family, Sample } from './exposition';

const KAFKA_PREFIX = /^org\.apache\.kafka\./;

const nameOf = (text: string): string => text.replace(/[^A-Za-z0-9_]/g, '_');

/** @param brokers  A client may report to any of them. */
export function* clientMetricFamilies(brokers: readonly BrokerServices[]): Generator<Family> {
  const families = new Map<string, { readonly type: Family['type']; readonly samples: Sample[] }>();
  const reported = brokers.flatMap(({ clientMetrics, host }) => [
    ...clientMetrics.series(host.brokerTime.elapsedMs()),
  ]);
  for (const { client, metric } of reported) {
    const name = `kafka_client_${nameOf(metric.name.replace(KAFKA_PREFIX, ''))}`;
    const family = families.get(name) ?? { type: metric.kind === 'sum' ? 'counter' : 'gauge', samples: [] };
    families.set(name, family);
    const labels: Record<string, string> = {
      client_id: client.properties.get('client_id')!,
      client_instance_id: client.instanceId,
    };
    for (const [key, value] of metric.attributes) labels[nameOf(key)] ??= value;
    family.samples.push({ labels, value: metric.value });
  }
  for (const [name, { samples, type }] of families)
    yield { name, help: 'Reported by clients', type, samples };
}
