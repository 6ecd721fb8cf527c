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
  metrics
    .clients(0)
    .flatMap(({ instanceId, series }) => Array.from(series.values(), ({ name }) => `${instanceId} ${name}`));

function subscribed(clientSizeBytesMax: number, sizeBytesMax: number, ...ids: string[]): ClientMetrics {
  const metrics = new ClientMetrics({ clientSizeBytesMax, sizeBytesMax });
  for (const id of ids) {
    metrics.subscribe(client(id), wanted, 0);
    metrics.take(id, [metric('x')]);
  }
  return metrics;
}

test('above the total limit the clients that were silent longest are dropped', () => {
  const metrics = subscribed(5_000, 5_000, 'a', 'b', 'c');
  expect(names(metrics)).toEqual(['b x', 'c x']);
  metrics.take('c', [metric('y'), metric('z')]);
  expect(names(metrics)).toEqual(['c x', 'c y', 'c z']);
  // A client that was forgotten has to subscribe again.
  metrics.take('a', [metric('x')]);
  expect(names(metrics)).toHaveLength(3);
});

test('above its own limit a client loses its oldest series, and other clients none', () => {
  const metrics = subscribed(2_700, 100_000, 'a', 'b');
  metrics.take('b', [metric('y'), metric('z')]);
  expect(names(metrics)).toEqual(['a x', 'b y', 'b z']);
  expect(metrics.truncatedCount).toBe(1);
});

test.each([
  ['distinct series', (at: number) => metric(`m${at}`), 100],
  ['the same series', () => metric('m'), 100],
  ['a long label', () => ({ ...metric('m'), attributes: new Map([['note', 'x'.repeat(5_000)]]) }), 3],
])('a report that repeats %s is read only up to the limit of a client', (_name, metricAt, countMax) => {
  const metrics = subscribed(20_000, 1_000_000, 'a');
  let count = 0;
  metrics.take(
    'a',
    (function* () {
      while (count < 1_000) yield metricAt(count++);
    })(),
  );
  expect(count).toBeLessThan(countMax);
  expect(metrics.sizeBytes).toBeLessThanOrEqual(20_000);
  expect(metrics.truncatedCount).toBe(1);
});

test('clients without any series count towards the total limit', () => {
  const metrics = subscribed(20_000, 20_000, 'first');
  for (let count = 0; count < 20; count++) metrics.subscribe(client(`c${count}`), wanted, 0);
  expect(names(metrics)).toEqual([]);
  expect(metrics.sizeBytes).toBeLessThanOrEqual(20_000);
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
