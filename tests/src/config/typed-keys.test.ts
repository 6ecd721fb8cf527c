import { defaultBrokerConfig, LiveBrokerConfig } from '../../../src/config/broker-config';

test.each([
  { text: ' +42 ', expected: 42 },
  { text: '9223372036854775807', expected: Number.MAX_SAFE_INTEGER },
])('int reads "$text" as $expected', ({ text, expected }) => {
  const config = defaultBrokerConfig({ 'replica.lag.time.max.ms': text });
  expect(config.int('replica.lag.time.max.ms')).toBe(expected);
});

test.each(['false', 'FALSE', ' False '])('bool reads "%s" as false, as Kafka does', (text) => {
  const config = defaultBrokerConfig({ 'transaction.partition.verification.enable': text });
  expect(config.bool('transaction.partition.verification.enable')).toBe(false);
});

test('int returns the default until a dynamic setting overrides it', () => {
  const live = new LiveBrokerConfig(defaultBrokerConfig());
  expect(live.config.int('min.insync.replicas')).toBe(1);
  live.apply({ broker: new Map(), cluster: new Map([['min.insync.replicas', '2']]) });
  expect(live.config.int('min.insync.replicas')).toBe(2);
});
