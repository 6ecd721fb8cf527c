import { freePort } from '../../compat-tests/broker';

// Among the some thousands of ports that Linux chooses from, 500 draws all but surely repeat one.
test('ports that are chosen before anything listens on them differ', async () => {
  const ports: number[] = [];
  while (ports.length < 500) ports.push(await freePort());
  expect(new Set(ports).size).toBe(500);
});
