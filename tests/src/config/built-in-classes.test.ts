import { loadBrokerConfig } from '../../../src/config/broker-config';
import { ignoredClasses } from '../../../src/config/built-in-classes';

test.each([
  ['group.consumer.assignors', 'uniform,org.apache.kafka.coordinator.group.assignor.RangeAssignor'],
  ['replica.selector.class', 'org.apache.kafka.common.replica.RackAwareReplicaSelector'],
])("%s warns of any class but Kafka's own", (key, builtIn) => {
  const warnings = (value: string) =>
    loadBrokerConfig({ file: null, overrides: new Map([[key, value]]) }).warnings;
  expect(warnings(builtIn)).toEqual([]);
  expect(warnings('shop.Own')).toEqual([`shop.Own in ${key} is ignored: Java classes cannot be loaded.`]);
});

test('an empty element names no class', () => {
  expect(ignoredClasses(new Map([['group.consumer.assignors', 'uniform,,range']]))).toEqual([]);
});
