import { AssertionError } from 'node:assert';
import { isBug } from '../../../src/base/is-bug';

test.each([
  [Object.assign(new Error('the port is in use'), { code: 'EADDRINUSE' }), false],
  [new TypeError('undefined is not a function'), true],
  [new AssertionError({ message: 'an invariant does not hold' }), true],
  [null, true],
])('whether %s is a bug: %s', (error, expected) => {
  expect(isBug(error)).toBe(expected);
});
