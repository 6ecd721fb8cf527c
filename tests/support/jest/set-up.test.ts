import assert from 'node:assert/strict';
import * as topics from '../topics';

test('a matcher that does not hold throws, with the line of the test on top of its stack', () => {
  const failing = [
    () => expect(1).toBe(2),
    () => expect(1).not.toBe(1),
    () => expect({ a: 1 }).toEqual({ a: expect.any(String) }),
    () => expect(Buffer.from('a')).toEqual(Buffer.from('b')),
  ];
  const locations = failing.map((check) => {
    try {
      check();
      return 'passed';
    } catch (error) {
      return /^ +at .*?([\w.-]+:\d+):\d+\)?$/m.exec((error as Error).stack!)?.[1];
    }
  });
  // Not with `expect`, which is under test.
  assert.deepEqual(
    locations,
    [6, 7, 8, 9].map((line) => `set-up.test.ts:${line}`),
  );
});

test('a matcher of a promise that does not hold rejects', async () => {
  await assert.rejects(expect(Promise.resolve(1)).resolves.toBe(2));
  await assert.rejects(expect(Promise.resolve(1)).resolves.not.toBe(1));
  await assert.rejects(expect(Promise.resolve(1)).rejects.toThrow());
});

test('a module that has run before is evaluated anew in a new registry', () => {
  jest.isolateModules(() => {
    const again = require('../topics') as typeof topics;
    expect(again.batch).toBeInstanceOf(Function);
    expect(again.batch).not.toBe(topics.batch);
  });
});

test('a promise does not carry the stores of the test files that ran before', () => {
  const names = Object.getOwnPropertySymbols(Promise.resolve()).map(({ description }) => description);
  expect(names.filter((name) => name === 'kResourceStore').length).toBeLessThanOrEqual(1);
});
