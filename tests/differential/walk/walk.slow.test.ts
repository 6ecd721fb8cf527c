import { walked } from './two-brokers';

test('two equal brokers show no difference', async () => {
  const [text, isWell] = await walked(1_000, {});
  expect(isWell ? 'well' : text).toBe('well');
  expect(text).toMatch(/^walks of seed 7: \d+ with \d{4} steps, \d\d % of them successful/m);
});

test('a planted difference is found and reduced to a few steps', async () => {
  const [text, isWell] = await walked(1_000, { 'offset.metadata.max.bytes': 3 });
  expect(isWell).toBe(false);
  // Several walks find it; some of them need a group of two.
  const found = text.matchAll(/as a scenario, after \d+ replays:\n([\s\S]*?)\n\n/g);
  const [shortest = text] = [...found].map(([, steps]) => steps!).sort((a, b) => a.length - b.length);
  expect(shortest).toMatch(/OffsetCommit|TxnOffsetCommit/);
  expect(shortest.split('\n').length).toBeLessThan(8);
});

test('a single walk can be replayed, and finds the planted difference', async () => {
  const [text, isWell] = await walked(1, { 'offset.metadata.max.bytes': 3 }, 7);
  expect(isWell).toBe(false);
  expect(text).toMatch(/as a scenario, after \d+ replays:\n[\s\S]*OffsetCommit/);
});
