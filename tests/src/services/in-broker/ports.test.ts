import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { apiHostOf } from '../../../../src/services/in-broker/ports';

test.each([
  [{ listeners: 'PLAINTEXT://:9092' }, ''],
  [{ listeners: 'PLAINTEXT://localhost:9092' }, 'localhost'],
  [{ listeners: 'PLAINTEXT://localhost:9092', 'registry.host': '0.0.0.0' }, '0.0.0.0'],
  [{ listeners: 'PLAINTEXT://:9092', 'registry.host': '10.0.0.1' }, '10.0.0.1'],
])('with %j the registry listens on "%s"', (settings, host) => {
  expect(apiHostOf('registry', defaultBrokerConfig(settings))).toBe(host);
});
