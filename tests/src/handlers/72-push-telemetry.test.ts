import { gzipSync } from 'node:zlib';
import { type PushTelemetryRequest, zeroUuid } from '../../../protocol';
import { labelsOfSeries } from '../../../src/telemetry/client-metrics/client-metrics';
import { type SimulatedBroker, startSimulatedBroker } from '../../support/simulated-broker';
import { gauge, metricsData, sum } from '../../support/telemetry';
import { push, request, subscribe } from '../../support/telemetry-client';

let broker: SimulatedBroker;

const reported = (): string[] => {
  const { clientMetrics, host } = broker.broker.services;
  return clientMetrics
    .clients(host.brokerTime.elapsedMs())
    .flatMap(({ series }) => [...series.values()])
    .map((series) => `${series.name} ${labelsOfSeries(series).join(';')} ${series.value}`);
};

const pass = (ms: number): void => broker.machine.brokerTime.advance(ms);

beforeEach(async () => {
  broker = await startSimulatedBroker();
});

test('what a client reports is there, the latest value of each metric, until it is silent', async () => {
  await subscribe(broker, 'all', { metrics: '*', 'interval.ms': '1000' });
  const { clientInstanceId, subscriptionId } = await request(broker);
  const report = (...metrics: Buffer[]) =>
    push(broker, { clientInstanceId, subscriptionId, metrics: metricsData({ client_rack: 'a' }, metrics) });
  expect(
    await report(
      gauge('queue', 7.5, { partition: '3' }),
      sum('records', 10n, 'total'),
      sum('errors', 2n, 'delta'),
    ),
  ).toBe('NONE');
  expect(await report()).toBe('THROTTLING_QUOTA_EXCEEDED');
  pass(1000);
  expect(
    await report(
      gauge('queue', 8, { partition: '3' }),
      sum('records', 12n, 'total'),
      sum('errors', 1n, 'delta'),
    ),
  ).toBe('NONE');
  expect(reported()).toEqual([
    'queue client_rack,a;partition,3 8',
    'records client_rack,a 12',
    'errors client_rack,a 3',
  ]);
  pass(61_000);
  expect(reported()).toEqual([]);
});

test('each kind of invalid report gets its own error code', async () => {
  broker = await startSimulatedBroker({ 'telemetry.max.bytes': '100' });
  await subscribe(broker, 'all', { metrics: '*', 'interval.ms': '100' });
  expect(await push(broker, { clientInstanceId: zeroUuid })).toBe('INVALID_REQUEST');
  const { clientInstanceId, subscriptionId } = await request(broker);
  const attempt = async (body: Partial<PushTelemetryRequest>): Promise<string> => {
    pass(100);
    return push(broker, { clientInstanceId, subscriptionId, ...body });
  };
  expect(await attempt({ subscriptionId: subscriptionId + 1 })).toBe('UNKNOWN_SUBSCRIPTION_ID');
  expect(await attempt({ compressionType: 9 })).toBe('UNSUPPORTED_COMPRESSION_TYPE');
  expect(await attempt({ metrics: Buffer.alloc(101) })).toBe('TELEMETRY_TOO_LARGE');
  expect(await attempt({ metrics: Buffer.from([0x0a, 0x7f, 1]) })).toBe('INVALID_RECORD');
  expect(await attempt({ compressionType: 4, metrics: Buffer.from('no zstd') })).toBe('INVALID_RECORD');
  const bomb = gzipSync(Buffer.alloc(10_000));
  expect(bomb.length).toBeLessThan(100);
  expect(await attempt({ compressionType: 1, metrics: bomb })).toBe('TELEMETRY_TOO_LARGE');
  expect(await attempt({ terminating: true })).toBe('NONE');
  expect(await attempt({})).toBe('INVALID_REQUEST');
});

test('only the metrics that the current subscriptions ask for are kept', async () => {
  const metrics = metricsData({}, [gauge('app.queue', 1), gauge('jvm.heap', 2)]);
  const { clientInstanceId } = await request(broker);
  const report = async (): Promise<string[]> => {
    pass(300_000);
    const { subscriptionId } = await request(broker, clientInstanceId);
    expect(await push(broker, { clientInstanceId, subscriptionId, metrics })).toBe('NONE');
    return reported();
  };
  expect(await report()).toEqual([]);
  await subscribe(broker, 'some', { metrics: 'app.' });
  expect(await report()).toEqual(['app_queue  1']);
  await subscribe(broker, 'some', { metrics: 'jvm.' });
  expect(await report()).toEqual(['jvm_heap  2']);
});
