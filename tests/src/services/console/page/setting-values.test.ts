import { parseSettings, plain, riskOf } from '../../../../../src/services/console/page/core/setting-values';

test.each([
  ['retention.ms', '1d', '86400000'],
  ['retention.ms', '-1', '-1'],
  ['retention.bytes', '1GB', '1000000000'],
  ['retention.bytes', '1.5 KiB', '1536'],
  ['segment.bytes', '512b', '512'],
  ['producer_byte_rate', '1MiB', '1048576'],
  ['cleanup.policy', '1d', '1d'],
])('%s=%s is sent as %s', (name, text, expected) => {
  expect(plain(name, text)).toBe(expected);
});

test.each([
  ['retention.ms', '1M'],
  ['retention.bytes', '1G'],
  ['retention.bytes', '1,5GB'],
  ['producer_byte_rate', '1.000'],
  ['retention.ms', ''],
])('%s=%s is refused with the forms that it can have', (name, text) => {
  expect(() => plain(name, text)).toThrow(/cannot read .* such as/);
});

test('a list of settings may be untidy, but sets each only once', () => {
  expect(parseSettings(' retention.ms = 1s \r\n\na=b=c')).toEqual({ 'retention.ms': '1000', a: 'b=c' });
  expect(() => parseSettings('a=1\n a =2')).toThrow('a is set twice');
  expect(() => parseSettings('a')).toThrow('name=value');
});

test.each([
  ['retention.ms', '1000', '999', true],
  ['retention.ms', '1000', '1001', false],
  ['retention.ms', '1000', '-1', false],
  ['retention.ms', '-1', '1000', true],
  ['retention.ms', '-1', null, true],
  ['log.retention.ms', null, '1000', true],
  ['log.total.retention.bytes', '-1', '1000', true],
  ['log.retention.check.interval.ms', '1000', '1', false],
  ['cleanup.policy', 'compact', 'compact,delete', true],
  ['cleanup.policy', 'delete', 'compact', true],
  ['cleanup.policy', 'compact,delete', 'compact', false],
  ['cleanup.policy', 'compact', null, true],
  ['max.connections', '100', '0', true],
  ['max.connections', '100', '100', false],
  ['listener.name.a.ssl.keystore.location', null, 'file', true],
  ['max.message.bytes', '1000', '1', false],
])('a change of %s from %s to %s needs a confirmation: %s', (name, before, after, expected) => {
  expect(riskOf(name, before, after) !== null).toBe(expected);
});
