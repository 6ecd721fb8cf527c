import { recordLossOf } from '../../../src/text/record-loss';

test.each([
  ['retention.ms', '2000', '1000', 'limit'],
  ['retention.ms', '1000', '2000', null],
  ['retention.bytes', '-1', '1000', 'limit'],
  ['log.retention.hours', '1', '-1', null],
  ['retention.ms', '1000', null, 'limit'],
  ['cleanup.policy', 'delete', 'compact', 'compact'],
  ['cleanup.policy', 'compact', 'compact,delete', 'delete'],
  ['cleanup.policy', 'compact,delete', 'compact', null],
  ['max.message.bytes', '2000', '1000', null],
])('changing %s from %s to %s loses records through: %s', (name, before, after, loss) => {
  expect(recordLossOf(name, before, after)).toBe(loss);
});
