import { withoutNamingOptions } from '../../../../src/cli/parse/kafka-options';

test.each([
  ['consume --topic orders --from-beginning', 'consume --from-beginning orders'],
  ['consume --topic=a --topic b -e', 'consume -e a b'],
  ['topic create --topic orders --partitions 3', 'topic create --partitions 3 orders'],
  ['group describe --group shipping', 'group describe shipping'],
  ['consume orders --group shipping', 'consume orders --group shipping'],
  ['group seek shipping --topic orders --to end', 'group seek shipping --topic orders --to end'],
  ['log dump data --topic orders', 'log dump data --topic orders'],
  ['produce --topic a -- --topic', 'produce a -- --topic'],
  ['produce --topic', 'produce'],
  ['', ''],
])('%s', (given, own) => {
  expect(withoutNamingOptions(given.split(' ')).join(' ')).toBe(own);
});
