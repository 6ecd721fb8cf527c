import { median } from './statistics';

test.each([
  { name: 'an odd count is the middle value', values: [10, 2, 9], expected: 9 },
  { name: 'an even count is the mean of the two middle values', values: [10, 2, 1, 4], expected: 3 },
])('the median of $name', ({ values, expected }) => {
  expect(median(values)).toBe(expected);
});
