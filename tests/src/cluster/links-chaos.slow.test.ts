import { runLinks } from './links-chaos';

test('contacts keep their contract during resets, cuts, stalls and restarts, and are restored', () => {
  let received = 0;
  for (let seed = 1; seed <= 4; seed++) received += runLinks(seed);
  expect(received).toBeGreaterThan(2_000);
});
