import type { ClientMetric } from '../../../../protocol';
import { ClientMetrics, type ReportingClient } from '../../../../src/telemetry/client-metrics/client-metrics';
import { wantedOf } from '../../../../src/telemetry/client-metrics/subscriptions';

const client = (instanceId: string): ReportingClient => ({
  instanceId,
  connectionId: 1,
  properties: new Map([['client_id', instanceId]]),
});
const wanted = { metrics: ['*'], intervalMs: 1_000 };
const metric = (name: string): ClientMetric => ({
  name,
  kind: 'gauge',
  isDelta: false,
  value: 1,
  attributes: new Map(),
});

const names = (metrics: ClientMetrics): string[] =>
  Array.from(metrics.series(0), ({ client: { instanceId }, metric: { name } }) => `${instanceId} ${name}`);

test('of too many clients, and too many metrics, those of the longest silence go', () => {
  const metrics = new ClientMetrics({ clients: 2, series: 3 });
  for (const id of ['a', 'b', 'c']) {
    metrics.subscribe(client(id), wanted, 0);
    metrics.take(id, [metric('x')]);
  }
  expect(names(metrics)).toEqual(['b x', 'c x']);
  metrics.take('c', [metric('y'), metric('z')]);
  expect(names(metrics)).toEqual(['c x', 'c y', 'c z']);
  // A client that was forgotten has to subscribe again.
  metrics.take('a', [metric('x')]);
  expect(names(metrics)).toHaveLength(3);
});

test('all patterns of a subscription must match, the shortest interval counts', () => {
  const is = (expression: string, text: string): boolean => expression === text;
  const properties = new Map([
    ['client_id', 'app'],
    ['client_software_name', 'java'],
  ]);
  const of = (match: string, metrics: string, intervalMs: string) =>
    new Map(Object.entries({ match, metrics, 'interval.ms': intervalMs }));
  const all = [
    of('client_id=app, client_software_name=java', 'b, a', '5000'),
    of('client_id=app, client_software_name=go', '*', '100'),
    of('', 'c', '9000'),
  ];
  expect(wantedOf(all, properties, is)).toEqual({ metrics: ['a', 'b', 'c'], intervalMs: 5_000 });
});
