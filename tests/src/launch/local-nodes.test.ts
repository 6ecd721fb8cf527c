import { loadBrokerConfig } from '../../../src/config/broker-config';
import { localNodeOverrides } from '../../../src/launch/local-nodes';

// Three replicas by default, so that the cluster survives the loss of a broker.
test('each of several nodes knows the others, and topics have three replicas', () => {
  const overrides = new Map([
    ...localNodeOverrides(3, [9092, 9093, 9094, 9095]),
    ['listeners', 'PLAINTEXT://:9095'],
  ]);
  const { config } = loadBrokerConfig({ file: null, overrides });
  expect(config).toMatchObject({
    nodeId: 3,
    defaultReplicationFactor: 3,
    cluster: {
      voters: [9092, 9093, 9094].map((port, nodeId) => ({ nodeId, host: '127.0.0.1', port })),
      isVoter: false,
      peerListener: null,
    },
  });
});
