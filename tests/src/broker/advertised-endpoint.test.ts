import { advertisedEndpoint } from '../../../src/broker/advertised-endpoint';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { startSimulatedBroker } from '../../support/simulated-broker';

test.each([
  ['localhost:9092', null, 'localhost:9092'],
  ['kafka.example:0', null, 'kafka.example:7000'],
  [':0', null, '10.1.1.1:7000'],
  ['0.0.0.0:7000', null, '10.1.1.1:7000'],
  ['[::]:7000', null, '10.1.1.1:7000'],
  ['localhost:7000', 'outside:19092', 'outside:19092'],
  [':7000', ':19092', '10.1.1.1:19092'],
])('the listener %s, advertised as %s, has the address %s', async (listener, advertised, expected) => {
  const { metadata } = (await startSimulatedBroker()).broker.services;
  const config = defaultBrokerConfig({
    listeners: `PLAINTEXT://${listener}`,
    ...(advertised === null ? {} : { 'advertised.listeners': `PLAINTEXT://${advertised}` }),
  });
  const connection = { listenerName: 'PLAINTEXT', localAddress: '10.1.1.1', localPort: 7000 };
  const { host, port } = advertisedEndpoint({ config, metadata }, null, 1, connection)!;
  expect(`${host}:${port}`).toBe(expected);
});
