import { decodeClientMetrics } from '../../../../../protocol';
import { clientMetricFamilies } from '../../../../../src/services/admin/metrics/client-metrics';
import { expositionOf } from '../../../../../src/services/admin/metrics/exposition';
import { ClientMetrics } from '../../../../../src/telemetry/client-metrics/client-metrics';
import { createWorld, SimulatedMachine } from '../../../../sim/host';
import { expositionProblems } from '../../../../support/exposition';
import { gauge, metricsData, sum } from '../../../../support/telemetry';

const { host } = new SimulatedMachine(createWorld(1));

function brokerWith(metrics: readonly Buffer[], laterMs = 0) {
  const clientMetrics = new ClientMetrics({ clientSizeBytesMax: 100_000, sizeBytesMax: 100_000 });
  const client = { instanceId: 'i', connectionId: 1, properties: new Map([['client_id', 'a"\n']]) };
  clientMetrics.subscribe(
    client,
    { metrics: ['*'], intervalMs: 1_000 },
    host.brokerTime.elapsedMs() + laterMs,
  );
  clientMetrics.take('i', decodeClientMetrics(metricsData({}, metrics)));
  return { clientMetrics, host };
}

function samples(...brokers: ReturnType<typeof brokerWith>[]): string[] {
  const text = [...expositionOf(clientMetricFamilies(brokers))].join('');
  expect(expositionProblems(text)).toEqual([]);
  return text
    .split('\n')
    .filter((line) => line.startsWith('kafka_client_'))
    .map((line) =>
      line.replace('kafka_client_', '').replace('client_id="a\\"\\n",client_instance_id="i"', '..'),
    );
}

test('invalid and reserved label names get a prefix, and those of the broker cannot be replaced', () => {
  const labels = { '1st': 'a', '': 'b', __name__: 'c', le: 'd', 'client.id': 'e', constructor: 'f' };
  expect(samples(brokerWith([gauge('m', 1, labels)]))).toEqual([
    'm{..,constructor="f",key_="b",key_1st="a",key___name__="c",key_le="d"} 1',
  ]);
});

test('data points that are the same series in Prometheus give one sample', () => {
  const metrics = [
    gauge('a.b', 1, { 'x.y': '1', z: '2' }),
    gauge('org.apache.kafka.a-b', 2, { z: '2', x_y: '1' }),
    gauge('a_b', 3, { x_y: '1', z: '2', empty: '', client_id: 'other' }),
  ];
  expect(samples(brokerWith(metrics))).toEqual(['a_b{..,x_y="1",z="2"} 3']);
});

test('values that are not finite, negative counters and metrics without a name are left out', () => {
  const metrics = [
    gauge('a', Number.NaN),
    gauge('b', 1 / 0),
    sum('c', -1n, 'total'),
    gauge('', 1),
    gauge('d', -1),
  ];
  expect(samples(brokerWith(metrics))).toEqual(['d{..} -1']);
});

test('a client that has reported to two brokers of one process appears once, with its latest report', () => {
  const brokers = [brokerWith([gauge('m', 1)]), brokerWith([gauge('m', 2)], 5), brokerWith([gauge('m', 3)])];
  expect(samples(...brokers)).toEqual(['m{..} 2']);
});
