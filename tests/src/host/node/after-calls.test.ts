import { AfterCalls } from '../../../../src/host/node/after-calls';

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('callbacks run in order after the caller, and so do those that they add', async () => {
  const calls = new AfterCalls();
  const order: string[] = [];
  calls.add(() => calls.add(() => order.push('nested')));
  calls.add(() => order.push('second'));
  order.push('caller');
  await nextTurn();
  expect(order).toEqual(['caller', 'second', 'nested']);
});

test('run completes the added callbacks without a tick, and later ones get a tick again', async () => {
  const calls = new AfterCalls();
  const order: string[] = [];
  calls.run(() => {
    calls.add(() => order.push('added'));
    order.push('first');
  });
  expect(order).toEqual(['first', 'added']);
  calls.add(() => order.push('later'));
  await nextTurn();
  expect(order).toEqual(['first', 'added', 'later']);
});

test.each([0, 1, 2, 3])('each callback runs once if number %i throws', async (failing) => {
  const calls = new AfterCalls();
  const order: number[] = [];
  const step = (number: number): void => {
    order.push(number);
    if (number === failing) throw new Error('failed');
  };
  const first = (): void => {
    for (const number of [1, 2, 3]) calls.add(() => step(number));
    step(0);
  };
  expect(() => calls.run(first)).toThrow('failed');
  calls.add(() => step(4));
  await nextTurn();
  expect(order).toEqual([0, 1, 2, 3, 4]);
});
