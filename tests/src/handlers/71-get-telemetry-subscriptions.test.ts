import { ErrorCode, zeroUuid } from '../../../protocol';
import { type SimulatedBroker, startSimulatedBroker } from '../../support/simulated-broker';
import { request, subscribe } from '../../support/telemetry-client';

let broker: SimulatedBroker;

const pass = (ms: number): void => broker.machine.brokerTime.advance(ms);

beforeEach(async () => {
  broker = await startSimulatedBroker();
});

test('without a subscription a client is asked for nothing, and asks again after five minutes', async () => {
  const response = await request(broker);
  expect(response).toMatchObject({ errorCode: 0, requestedMetrics: [], pushIntervalMs: 300_000 });
  expect(response.acceptedCompressionTypes).toEqual([4, 3, 1, 2]);
  const { clientInstanceId } = response;
  expect(clientInstanceId).not.toBe(zeroUuid);
  expect((await request(broker, clientInstanceId)).errorCode).toBe(ErrorCode.THROTTLING_QUOTA_EXCEEDED);
  pass(300_000);
  expect(await request(broker, clientInstanceId)).toMatchObject({ errorCode: 0, clientInstanceId });
});

test('subscriptions that match a client are joined; a new one counts at once', async () => {
  await subscribe(broker, 'mine', {
    metrics: 'org.apache.kafka.producer.',
    'interval.ms': '1000',
    match: 'client_id=(?!other)m.*',
  });
  await subscribe(broker, 'not-mine', { metrics: '*', match: 'client_id=(?!m).*' });
  await subscribe(broker, 'other', { metrics: '*', 'interval.ms': '100', match: 'client_id=other' });
  const first = await request(broker);
  expect(first).toMatchObject({ pushIntervalMs: 1000, requestedMetrics: ['org.apache.kafka.producer.'] });
  await subscribe(broker, 'all', { metrics: '*' });
  expect(await request(broker, first.clientInstanceId)).toMatchObject({
    errorCode: 0,
    requestedMetrics: ['*'],
  });
});

test('patterns match the values that they match in Kafka', async () => {
  const id = '00000000-0000-4000-8000-000000000007';
  const patterns = {
    base64: 'client_instance_id=AAAAAAAAQACAAAAAAAAABw',
    dashes: `client_instance_id=${id}`,
    last: 'client_id=other,client_id=.*',
    none: 'client_id=.*,client_id=other',
    unknown: 'client_software_name=unknown,client_software_version=unknown',
  };
  for (const [name, match] of Object.entries(patterns))
    await subscribe(broker, name, { metrics: name, match });
  expect((await request(broker, id)).requestedMetrics).toEqual(['base64', 'dashes', 'last', 'unknown']);
});
