import { loadBrokerConfig } from '../../../src/config/broker-config';
import { automaticTopic } from '../../../src/metadata/internal-topics';

const ONE = { 'controller.quorum.bootstrap.servers': 'one:9093' };

describe.each([
  ['__transaction_state', 'transaction.state.log.min.isr'],
  ['__share_group_state', 'share.coordinator.state.topic.min.isr'],
])('without a file, %s', (name, key) => {
  test.each([
    [ONE, 2, '1'],
    [ONE, 3, '2'],
    [{ ...ONE, [key]: '2' }, 2, '2'],
    [{ 'controller.quorum.voters': '1@one:9093,2@two:9093,3@three:9093' }, 2, '1'],
  ])('with %j and %i brokers needs %s in sync', (settings, brokerCount, value) => {
    const overrides = new Map([
      ['listeners', 'PLAINTEXT://:9092,CONTROLLER://:9093'],
      ['controller.listener.names', 'CONTROLLER'],
      ...Object.entries(settings),
    ]);
    const { config } = loadBrokerConfig({ file: null, overrides });
    expect(automaticTopic(name, config!, brokerCount).configs).toContainEqual({
      name: 'min.insync.replicas',
      value,
    });
  });
});
