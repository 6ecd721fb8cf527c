import { recoveryRows } from '../../../../src/cli/commands/rescue';

test('cluster recover prints one row for the partitions of an internal topic that share an outcome', () => {
  const rows = recoveryRows([
    { name: 'orders-0', endOffset: 7, outcome: 'kept' },
    { name: 'orders-1', endOffset: 8, outcome: 'kept' },
    { name: 'orders-2', endOffset: 9, outcome: 'moved' },
    { name: '__consumer_offsets-0', endOffset: 1, outcome: 'kept' },
    { name: '__consumer_offsets-1', endOffset: 2, outcome: 'dropped' },
    { name: '__consumer_offsets-2', endOffset: 3, outcome: 'kept' },
  ]);
  expect(rows.map(([name, endOffset]) => [name, endOffset])).toEqual([
    ['orders-0', 7],
    ['orders-1', 8],
    ['__consumer_offsets (2 partitions)', ''],
    ['__consumer_offsets-1', 2],
  ]);
});
