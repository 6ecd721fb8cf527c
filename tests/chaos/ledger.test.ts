import { Ledger } from './ledger';

// A checker that cannot fail proves nothing.
test.each([
  [[0, 1, 2, 3], { lost: 0, duplicated: 0, reordered: 0 }],
  // The last batch was never acknowledged: it may be there.
  [[0, 1, 2, 3, 4, 5], { lost: 0, duplicated: 0, reordered: 0 }],
  [[0, 1, 3], { lost: 1, duplicated: 0, reordered: 0 }],
  [[0, 1, 0, 1, 2, 3], { lost: 0, duplicated: 2, reordered: 0 }],
  [[0, 2, 1, 3], { lost: 0, duplicated: 0, reordered: 1 }],
  [[], { lost: 4, duplicated: 0, reordered: 0 }],
])('of four acknowledged records the log has %j', (numbers, expected) => {
  const ledger = new Ledger(1);
  ledger.acknowledge(0, 4);
  expect(ledger.check([numbers])).toEqual({ acknowledged: 4, ...expected });
});

test('a committed offset must lie between the acknowledged commit and the end of what was read', () => {
  const ledger = new Ledger(1);
  ledger.read[0] = 10;
  ledger.checkCommitted(0, 10, 10);
  expect(ledger.violations).toEqual([]);
  ledger.checkCommitted(0, 9, 10);
  ledger.checkCommitted(0, 11, 10);
  expect(ledger.violations).toEqual([
    'partition 0: offset 10 was committed, 9 is what is stored',
    'partition 0: 11 is stored, only 10 were read',
  ]);
});
