import { selectByName } from './selection';

const items = new Map(Object.entries({ a: 1, b: 2, c: 3 }));

test.each([
  [[], undefined, [1, 2, 3]],
  [['c', 'a'], undefined, [3, 1]],
  [[], 'a,c', [2]],
  [['c', 'a'], 'a', [3]],
])('the names %j without %s select %j', (names, except, expected) => {
  expect(selectByName(items, names, except)).toEqual(expected);
});

test.each([
  [['d'], undefined, 'Unknown name "d". The names are: a, b, c'],
  [[], 'a,d', 'Unknown name "d". The names are: a, b, c'],
  [[], 'a,b,c', 'Nothing is left to run.'],
])('the names %j without %s are rejected', (names, except, message) => {
  expect(() => selectByName(items, names, except)).toThrow(message);
});
