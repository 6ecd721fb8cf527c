import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { infoOf } from '../../../src/test-controls/common/request-info';
import { Faults } from '../../../src/test-controls/faults';

function faultsOf(nodeIds: readonly number[], settings: Readonly<Record<string, string>> = {}): Faults {
  const faults = new Faults();
  const config = defaultBrokerConfig(settings);
  faults.nodes = nodeIds.map((nodeId) => ({ ...config, nodeId }));
  return faults;
}

const close = true;

test.each([
  [{ node: 7, close }, 'node: there is no node 7 in this process, only 0, 1, 2'],
  [{ node: 7, disk: 'full' }, 'node: there is no node 7'],
  [{ link: [0, 3], silence: true }, 'link: there is no node 3'],
  [{ link: [1, 1], silence: true }, 'expected two different nodes'],
  [{ topic: 'ord*', close }, 'topic: "ord*": expected the exact name of one topic, without wildcards'],
  [{ topic: '', close }, 'cannot be empty'],
  [{ group: '', close }, 'group: the id is empty'],
  [{ api: [], close }, 'api: the list is empty'],
  [{ times: 0, close }, 'times: 0: the fault would never hit'],
  [{ probability: 0, close }, 'probability: 0: the fault would never hit'],
  [{ partition: 2 ** 31, close }, 'expected at most 2147483647'],
  [{ throttle: '30d' }, 'throttle: 30d: expected at most 24d'],
  [{ error: 'NONE' }, 'error: NONE is not an error'],
  [{ api: 'SaslHandshake', throttle: 5 }, 'SaslHandshake responses have no throttle time'],
  [{ api: 'Fetch', group: 'g', close }, 'group: Fetch requests cannot be selected by group'],
  [{ api: ['Heartbeat', 'JoinGroup'], topic: 't', close }, 'JoinGroup requests cannot be selected by topic'],
  [{ api: 'Metadata', partition: 0, close }, 'Metadata requests cannot be selected by partition'],
  [{ api: 'Heartbeat', transaction: 'x', close }, 'cannot be selected by transaction'],
  [{ api: 'FindCoordinator', group: 'g', transaction: 'x', close }, 'request has only one of them'],
])('the fault %j is rejected', (rule, reason) => {
  expect(() => faultsOf([0, 1, 2]).add(rule)).toThrow(reason);
});

test.each([
  { api: ['Produce', 'Fetch', 'ListOffsets', 'ShareFetch'], topic: 't', partition: 3, close },
  { api: 'TxnOffsetCommit', topic: 't', partition: 0, group: 'g', transaction: 'x', close },
  { api: ['FindCoordinator', 'AddPartitionsToTxn'], transaction: 'x', close },
  { api: ['FindCoordinator', 'DescribeGroups', 'OffsetFetch'], group: 'g', close },
  { api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', throttle: '1.1s', node: 2 },
  { link: [2, 0], delay: 5 },
  { delay: '30d' },
])('the fault %j is accepted', (rule) => {
  const faults = faultsOf([0, 1, 2]);
  expect(faults.warningsOf(faults.add(rule))).toEqual([]);
});

test.each([
  [{ throttle: 5, close }, 'throttle: with close there is no response'],
  [{ api: 'SaslHandshake', throttle: 5, delay: 5 }, 'SaslHandshake responses have no throttle time'],
  [{ api: ['Produce', 'SaslHandshake'], throttle: 5 }, 'SaslHandshake responses have no throttle time'],
  [{ api: ['Produce', 'JoinGroup'], topic: 't', close }, 'JoinGroup requests cannot be selected by topic'],
])('the fault %j can hit, and has a warning about its idle part', (rule, reason) => {
  const faults = faultsOf([0, 1, 2]);
  expect(faults.warningsOf(faults.add(rule))).toEqual([expect.stringContaining(reason)]);
});

test('a file that the processes of a cluster share may name the node of another', () => {
  const rule = { node: 2, close };
  const reason = 'node: there is no node 2 in this process, only 1';
  const member = faultsOf([1], {
    'node.id': '1',
    'controller.quorum.voters': '1@localhost:9092,2@localhost:9093,3@localhost:9094',
  });
  expect(member.warningsOf(member.add(rule, true))).toEqual([reason]);
  expect(() => member.add(rule)).toThrow(reason);
  expect(() => faultsOf([1]).add(rule, true)).toThrow(reason);
});

test.each([
  [{ clientId: 'app-*' }, ['clientId: "app-*" is matched literally; there are no wildcards']],
  [{ group: 'g*' }, ['group: "g*" is matched literally; there are no wildcards']],
  [{ topic: 't', partition: 2 }, ['partition: 2: topic t has only 2 partitions now, numbered from 0']],
  [{ topic: 't', partition: 1 }, []],
  [{ topic: 'later', partition: 9 }, []],
])('the selector %j is accepted with the warnings %j', (selector, warnings) => {
  const faults = faultsOf([1]);
  faults.partitionCountOf = (topic) => (topic === 't' ? 2 : undefined);
  expect(faults.warningsOf(faults.add({ ...selector, close }))).toEqual(warnings);
});

test('a link fault needs several brokers', () => {
  expect(() => faultsOf([1]).add({ link: [0, 1], silence: true })).toThrow(
    'this process has only one broker',
  );
});

test('a fault is checked against the release of as.version', () => {
  const faults = faultsOf([1], { 'as.version': '3.1' });
  expect(() => faults.add({ api: 'ShareFetch', close })).toThrow('Kafka 3.1 (as.version) has no ShareFetch');
  expect(() => faults.add({ api: 'DescribeLogDirs', error: 'KAFKA_STORAGE_ERROR' })).toThrow('no error code');
});

test('the transactional id of an AddPartitionsToTxn from a client is found', () => {
  const { transactions } = infoOf(24, { transactions: [], v3AndBelowTransactionalId: 'x' }, () => undefined);
  expect([...transactions]).toEqual(['x']);
});
