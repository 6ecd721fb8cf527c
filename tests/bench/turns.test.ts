import { inRotation, inTurns, medianOf, ratioOf } from './turns';

test('the ratio is that of the medians, not the median of the ratios of the rounds', () => {
  const kafka = [{ ms: 10 }, { ms: 40 }, { ms: 20 }];
  const ours = [{ ms: 10 }, { ms: 30 }, { ms: 80 }];
  expect([medianOf(kafka, 'ms'), medianOf(ours, 'ms'), ratioOf(ours, kafka, 'ms')]).toEqual([20, 30, 1.5]);
});

test('the ratio is that of the medians as they are printed', () => {
  expect(ratioOf([{ ms: 8_004 }], [{ ms: 1_004 }], 'ms')).toBe(8);
});

test('what was not measured has neither', () => {
  expect([medianOf(undefined, 'ms'), medianOf([{ mb: 1 }], 'ms')]).toEqual([undefined, undefined]);
  expect([ratioOf([{ ms: 1 }], undefined, 'ms'), ratioOf([{ ms: 1 }], [{ ms: 0 }], 'ms')]).toEqual([
    undefined,
    undefined,
  ]);
});

test('sides alternate, the disk is idle before each turn, and the first round does not count', async () => {
  const order: string[] = [];
  const side = (name: string) => ({ name, measure: async () => ({ at: order.push(name) }) });
  const rest = async () => void order.push('-');
  const results = await inTurns(2, [side('k'), side('o')], rest);
  expect(order.join('')).toBe('ko-k-o-o-k');
  expect(results).toEqual({ k: [{ at: 4 }, { at: 10 }], o: [{ at: 6 }, { at: 8 }] });
});

test('copies of a side all warm up, and share the rounds', async () => {
  const trials: number[] = [];
  const copy = (number: number) => ({
    name: 'o',
    measure: async (isTrial: boolean) => {
      if (isTrial) trials.push(number);
      return { number };
    },
  });
  const results = await inTurns(4, [inRotation([1, 2, 3].map(copy))], async () => {});
  expect(trials).toEqual([1, 2, 3]);
  expect(results).toEqual({ o: [1, 2, 3, 1].map((number) => ({ number })) });
});
