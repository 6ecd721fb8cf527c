import { presetOf } from './presets';

// A preset may choose its variant by a remainder of the seed, as `flood` chooses its obstacle.
test.each([2, 3, 4, 5, 7, 8, 10])('every preset gets seeds with each remainder of %d', (divisor) => {
  const seeds = Array.from({ length: 400 }, (_, seed) => seed);
  const lacking = Array.from(Map.groupBy(seeds, presetOf))
    .filter(([, own]) => new Set(own.map((seed) => seed % divisor)).size < divisor)
    .map(([{ name }]) => name);
  expect(lacking).toEqual([]);
});
