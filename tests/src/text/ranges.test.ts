import { Ranges } from '../../../src/text/ranges';

test.each([
  ['7, 1-3,2-4\r\n31-\n', '1-4,7,31-'],
  ['5-,9,4', '4-'],
  ['', 'null'],
  ['3-1', 'null'],
  ['1,,2', 'null'],
  ['-3', 'null'],
  ['1 2', 'null'],
  ['1e3', 'null'],
])('%j is read as %s', (text, expected) => {
  expect(String(Ranges.parse(text))).toBe(expected);
});

test('the operations agree with those of plain lists', () => {
  const all = [0, 1, 2, 3, 4, 5];
  // The highest bit stands for all numbers from 4 on.
  const numbersOf = (bits: number) => all.filter((one) => bits & (1 << Math.min(one, 4)));
  const rangesOf = (bits: number) =>
    Ranges.of(numbersOf(bits)).union(bits & 16 ? Ranges.between(4, Number.POSITIVE_INFINITY) : Ranges.NONE);
  for (let left = 0; left < 32; left++) {
    expect(all.filter((one) => rangesOf(left).has(one))).toEqual(numbersOf(left));
    expect(rangesOf(left).count).toBe(left & 16 ? Number.POSITIVE_INFINITY : numbersOf(left).length);
    for (let right = 0; right < 32; right++) {
      expect(`${rangesOf(left).union(rangesOf(right))}`).toBe(`${rangesOf(left | right)}`);
      expect(`${rangesOf(left).without(rangesOf(right))}`).toBe(`${rangesOf(left & ~right)}`);
    }
  }
});
