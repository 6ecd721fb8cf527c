import { advertisedEndpoint } from '../../../src/broker/advertised-endpoint';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { IN_PROCESS_LISTENER, inProcessEndpoint } from '../../../src/config/in-process-listener';
import type { Metadata } from '../../../src/metadata/types';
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

/** What node 1 tells a client while node 2 is registered with `host`. */
function endpointOf(nodeId: number, listenerName: string, host: string, settings: Record<string, string>) {
  const endpoints = [
    { listenerName: 'OTHER', host: 'other', port: 1 },
    { listenerName: 'PLAINTEXT', host, port: 2 },
  ];
  const metadata = { image: { nodes: new Map([[2, { endpoints }]]) } } as unknown as Metadata;
  const config = defaultBrokerConfig({ listeners: 'PLAINTEXT://:7000', ...settings });
  return advertisedEndpoint({ config, metadata }, null, nodeId, {
    listenerName,
    localAddress: '10.1.1.1',
    localPort: 7000,
  });
}

test.each<[string, Record<string, string>, string]>([
  ['localhost', {}, 'localhost'],
  ['127.0.0.1', {}, '10.1.1.1'],
  ['127.0.0.1', { listeners: 'PLAINTEXT://localhost:7000' }, '127.0.0.1'],
  ['127.0.0.1', { 'advertised.listeners': 'PLAINTEXT://:7000' }, '127.0.0.1'],
])('another broker at %s is advertised by one with %j as %s', (registered, settings, host) => {
  expect(endpointOf(2, 'PLAINTEXT', registered, settings)).toEqual({ host, port: 2 });
});

test.each([
  [IN_PROCESS_LISTENER, [inProcessEndpoint(1), inProcessEndpoint(2), null]],
  ['OTHER', [null, { host: 'other', port: 1 }, null]],
])('only known nodes with the listener %s have an address for it', (listenerName, expected) => {
  expect([1, 2, 3].map((nodeId) => endpointOf(nodeId, listenerName, 'two', {}))).toEqual(expected);
});
