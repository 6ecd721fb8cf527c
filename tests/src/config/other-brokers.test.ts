import { loadBrokerConfig } from '../../../src/config/broker-config';

function errorsOf(
  file: Readonly<Record<string, string>>,
  emptyVariables = new Map<string, string>(),
): string {
  return (
    loadBrokerConfig({
      file: new Map(Object.entries(file)),
      overrides: new Map(),
      emptyVariables,
    }).errors?.join() ?? ''
  );
}

const ZOOKEEPER = { 'zookeeper.connect': 'zoo:2181' };

test.each([
  ['broker.id', '3'],
  ['zookeeper.connect', 'a:2181,b:2181'],
  ['default.replication.factor', '2'],
  ['offsets.topic.replication.factor', '3'],
  ['transaction.state.log.replication.factor', '3'],
  ['min.insync.replicas', '2'],
])('a file for ZooKeeper with %s=%s starts only with voters', (key, value) => {
  const file = { ...ZOOKEEPER, [key]: value };
  expect(errorsOf(file)).toContain(`${key}=${value}: this is one of several brokers`);
  expect(errorsOf({ ...file, 'controller.quorum.voters': '1@a:9093' })).toBe('');
});

test.each([
  { ...ZOOKEEPER, 'broker.id': '0', 'offsets.topic.replication.factor': '1' },
  { ...ZOOKEEPER, 'broker.id': '1001' },
  { 'broker.id': '3', 'default.replication.factor': '3' },
  { 'process.roles': 'broker,controller' },
])('%j is a single broker', (file) => {
  expect(errorsOf(file)).toBe('');
});

test('a node that is only a broker needs a quorum', () => {
  expect(errorsOf({ 'process.roles': 'broker' })).toContain('this broker needs a controller');
});

test('an empty variable for the voters does not make a controller a single broker', () => {
  const empty = new Map([['controller.quorum.voters', 'KAFKA_CONTROLLER_QUORUM_VOTERS']]);
  expect(errorsOf({ 'process.roles': 'broker,controller' }, empty)).toContain(
    'KAFKA_CONTROLLER_QUORUM_VOTERS is empty',
  );
});
