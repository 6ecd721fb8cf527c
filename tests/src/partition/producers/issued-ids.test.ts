import { highestIssuedId } from '../../../../src/partition/producers/issued-ids';

test.each([
  [-1, 7],
  [8, 8],
  [2 ** 52 - 1, 2 ** 52 - 1],
  [2 ** 52, 7],
])('after the producer ids 7 and %d, the highest issued one is %d', (producerId, expected) => {
  expect(highestIssuedId(7, producerId)).toBe(expected);
});
