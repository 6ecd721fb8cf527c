import { loadLeniently } from '../../../../src/cli/start/lenient';
import { brokerKeys } from '../../../../src/config/broker-config';

const load = (overrides: Readonly<Record<string, string>>) =>
  loadLeniently({ file: null, overrides: new Map(Object.entries(overrides)) });

test.each([
  ['group.id', 'test', 'test', 'Unknown configuration key group.id is ignored'],
  ['num.io.threads', '2', '2', 'num.io.threads has no effect'],
  ['log.segment.bytes', '10', '1048576', 'log.segment.bytes=10 is out of range, so 1048576 is used'],
  ['compression.lz4.level', '99', '17', 'so 17 is used'],
  ['log.retention.ms', '0', null, 'log.retention.ms is ignored. Invalid value 0'],
  ['compression.type', 'none', 'producer', 'compression.type is ignored'],
  ['inter.broker.listener.name', 'EXTERNAL', null, 'inter.broker.listener.name is ignored'],
  ['advertised.listeners', 'SSL://localhost:1', null, 'advertised.listeners is ignored'],
  ['authorizer.class.name', 'shop.Authorizer', '', 'the Java class shop.Authorizer cannot be loaded'],
  ['listener.name.other.ssl.client.auth', 'required', null, 'there is no such listener'],
])('%s=%s becomes %j, with one warning', (key, value, effective, warning) => {
  const { config, warnings } = load({ 'num.partitions': '7', [key]: value });
  expect([config?.value(key), config?.numPartitions]).toEqual([effective, 7]);
  expect(warnings).toEqual([expect.stringContaining(warning)]);
});

test("Kafka's own authorizer is applied", () => {
  const name = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
  const { config, warnings } = load({ 'authorizer.class.name': name });
  expect([config?.value('authorizer.class.name'), warnings]).toEqual([name, []]);
});

test.each([
  ['num.partitions', 'many'],
  ['listeners', 'OTHER://:0'],
  ['log.dirs', 'a,b'],
])('%s=%s remains an error', (key, value) => {
  expect(load({ [key]: value }).errors).toEqual([expect.stringContaining(key)]);
});

test.each(['-2', '0', '32767'])('any numeric setting may be %s', (value) => {
  const refused = [...brokerKeys.values()]
    .filter(({ name, type }) => /SHORT|INT|LONG|DOUBLE/.test(type) && !/^(?:node|broker)\.id$/.test(name))
    .flatMap(({ name }) => load({ [name]: value }).errors ?? []);
  expect(refused).toEqual([]);
});

test("a listener's setting is adjusted to the range of its base key", () => {
  expect(load({ 'listener.name.plaintext.max.connections': '-1' }).warnings).toContainEqual(
    expect.stringContaining('so 0 is used'),
  );
});
