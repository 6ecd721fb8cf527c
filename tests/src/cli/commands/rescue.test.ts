import { recoveryRows } from '../../../../src/cli/commands/rescue';

test('cluster recover prints one row for the partitions of an internal topic that share an outcome', () => {
  const rows = recoveryRows([
    { name: 'orders-0', endOffset: 7, fate: 'kept' },
    { name: 'orders-1', endOffset: 8, fate: 'kept' },
    { name: 'orders-2', endOffset: 9, fate: 'moved' },
    { name: '__consumer_offsets-0', endOffset: 1, fate: 'kept' },
    { name: '__consumer_offsets-1', endOffset: 2, fate: 'dropped' },
    { name: '__consumer_offsets-2', endOffset: 3, fate: 'kept' },
  ]);
  expect(rows.map(([name, endOffset]) => [name, endOffset])).toEqual([
    ['orders-0', 7],
    ['orders-1', 8],
    ['__consumer_offsets (2 partitions)', ''],
    ['__consumer_offsets-1', 2],
  ]);
});
