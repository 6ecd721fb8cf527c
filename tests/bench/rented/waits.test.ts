import { Waits } from './waits';

test('a wait belongs to the phase in which its record was due', () => {
  const waits = new Waits(5_000, 10, [3, 1, 2, 900, 80, 7]);
  expect([waits.quantileMs(1, 0, 5_300), waits.quantileMs(0.5, 5_300, 9_000)]).toEqual([3, 80]);
  expect(waits.quantileMs(0.99, 5_250, 9_000)).toBe(900);
  expect(() => waits.quantileMs(1, 6_000, 7_000)).toThrow('No record was due');
});
